//! After a transfer through the bucket has failed, the leader replicates directly for a while. That
//! time doubles with each failure.

use std::collections::BTreeMap;

use crate::ids::BrokerId;
use crate::limits::{TRANSFER_BACKOFF_MS_MAX, TRANSFER_BACKOFF_MS_MIN, TRANSFER_RECOVERY_MS};

/// A step of a transfer that can fail. A failed upload affects all followers, and a failed download
/// only the follower that it names.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Step {
    Upload,
    Download(BrokerId),
}

/// A step that has failed again after a backoff.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    pub step: Step,
    pub error: String,
}

#[derive(Default)]
pub(super) struct Backoffs {
    steps: BTreeMap<Step, Backoff>,
    pub(super) started_count: u64,
}

struct Backoff {
    duration_ms: u64,
    until_ms: u64,
    error: String,
}

impl Backoffs {
    pub(super) fn fail(&mut self, step: Step, error: String, now_ms: u64) {
        self.expire(now_ms);
        let duration_ms = match self.steps.get(&step) {
            Some(current) if now_ms < current.until_ms => return,
            Some(last) => TRANSFER_BACKOFF_MS_MAX.min(2 * last.duration_ms),
            None => TRANSFER_BACKOFF_MS_MIN,
        };
        tracing::info!(
            ?step,
            error,
            duration_ms,
            "a transfer has failed; replicating directly"
        );
        self.started_count += 1;
        self.steps.insert(
            step,
            Backoff {
                duration_ms,
                until_ms: now_ms + duration_ms,
                error,
            },
        );
    }

    pub(super) fn allows(&self, follower: BrokerId, now_ms: u64) -> bool {
        let is_over = |step| self.steps.get(&step).is_none_or(|it| it.until_ms <= now_ms);
        is_over(Step::Upload) && is_over(Step::Download(follower))
    }

    /// Returns the steps that have failed repeatedly. Even a healthy store fails now and then, so
    /// single failures are omitted.
    pub(super) fn failures(&mut self, now_ms: u64) -> Vec<Failure> {
        self.expire(now_ms);
        let repeated = self
            .steps
            .iter()
            .filter(|(_, it)| it.duration_ms > TRANSFER_BACKOFF_MS_MIN);
        repeated
            .map(|(step, it)| Failure {
                step: *step,
                error: it.error.clone(),
            })
            .collect()
    }

    fn expire(&mut self, now_ms: u64) {
        self.steps
            .retain(|_, it| now_ms < it.until_ms + TRANSFER_RECOVERY_MS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_failures_double_the_backoff_and_are_reported_until_they_end() {
        let mut backoffs = Backoffs::default();
        let mut now_ms = 0;
        let follower = BrokerId(2);
        for seconds in [2, 4, 8, 16, 32, 64, 64] {
            for delay_ms in [0, 900] {
                backoffs.fail(Step::Download(follower), String::new(), now_ms + delay_ms);
            }
            assert!(backoffs.allows(BrokerId(3), now_ms));
            now_ms += seconds * 1_000;
            assert!(!backoffs.allows(follower, now_ms - 1) && backoffs.allows(follower, now_ms));
            assert_eq!(backoffs.failures(now_ms).len(), usize::from(seconds > 2));
        }
        assert_eq!(backoffs.failures(now_ms + TRANSFER_RECOVERY_MS), []);
    }
}
