//! Retry backoff.

use std::time::Duration;

use crate::config::ClientConfig;

/// Capped exponential backoff with jitter.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backoff {
    initial: Duration,
    max: Duration,
    failures: u32,
}

impl Backoff {
    pub(crate) fn new(config: &ClientConfig) -> Backoff {
        Backoff {
            initial: config.backoff_initial,
            max: config.backoff_max,
            failures: 0,
        }
    }

    /// Resets the delay after a success.
    pub(crate) fn reset(&mut self) {
        self.failures = 0;
    }

    /// Records a failure and returns the delay before the next attempt. The delay is jittered to
    /// between 50% and 100% of its nominal value, so that clients do not all retry at once.
    pub(crate) fn next_delay(&mut self) -> Duration {
        // Cap the exponent at 20 so that the shift cannot overflow. By then, any realistic initial
        // delay has grown past the maximum.
        let delay = self
            .initial
            .saturating_mul(1 << self.failures.min(20))
            .min(self.max);
        self.failures = self.failures.saturating_add(1);
        delay.mul_f64(rand::random_range(0.5..=1.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_doubles_up_to_the_maximum_and_resets_after_a_success() {
        let (initial, max) = (Duration::from_millis(10), Duration::from_millis(50));
        let mut backoff = Backoff::new(&ClientConfig::new("x").backoff(initial, max));
        let mut check = |pause_ms: u64| {
            let (got, pause) = (backoff.next_delay(), Duration::from_millis(pause_ms));
            assert!(
                got <= pause && got >= pause / 2,
                "{got:?} is not within half of {pause:?}"
            );
        };
        for pause_ms in [10, 20, 40, 50, 50] {
            check(pause_ms);
        }
        backoff.reset();
        assert!(backoff.next_delay() <= initial);
    }
}
