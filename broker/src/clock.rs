//! The clocks, read by drivers only; everything behind them takes [`Now`] as an argument.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_log::Now;
use parking_lot::Mutex;
use rustix::time::ClockId;

use crate::limits::{CLOCK_DOUBT, CLOCK_JUMP_MAX, CLOCK_OFF_MAX};

/// It goes on while the machine is suspended: a lease does not outlast a closed lid. Linux has two monotonic clocks, and the
/// other one, which `Instant` reads, stands still.
#[cfg(target_os = "linux")]
const MONOTONIC: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const MONOTONIC: ClockId = ClockId::Monotonic;

/// Monotonic and wall clock, and whether the wall clock can be trusted for retention. Clones share that.
#[derive(Clone, Debug)]
pub struct Clock {
    /// By the monotonic clock.
    started: Duration,
    trust: Arc<Mutex<Trust>>,
}

/// Why time retention waits for an hour, in which somebody can look whether the wall clock is right.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The data directory was unused for more than a day.
    LongOff,
    /// The wall clock has jumped against the monotonic one: it was set, or a virtual machine was paused by its host, which
    /// stops both until somebody sets the wall clock right.
    Jump,
}

/// What is believed of the wall clock.
#[derive(Debug)]
struct Trust {
    /// What it showed when the monotonic clock was at 0.
    started_wall_ms: i64,
    /// Why it is not trusted, and until when by the monotonic clock.
    doubt: Option<(Doubt, u64)>,
}

impl Trust {
    /// `last_wall_ms` is the last wall time that the data directory saw.
    fn start(started_wall_ms: i64, last_wall_ms: Option<i64>) -> Trust {
        let off_ms = last_wall_ms.map_or(0, |last| started_wall_ms.abs_diff(last));
        let is_long = off_ms > CLOCK_OFF_MAX.as_millis() as u64;
        Trust {
            started_wall_ms,
            doubt: is_long.then_some((Doubt::LongOff, CLOCK_DOUBT.as_millis() as u64)),
        }
    }

    fn look(&mut self, now: Now) -> Option<Doubt> {
        let expected_ms = self
            .started_wall_ms
            .saturating_add_unsigned(now.monotonic_ms);
        if now.wall_ms.abs_diff(expected_ms) > CLOCK_JUMP_MAX.as_millis() as u64 {
            self.started_wall_ms = now.wall_ms.saturating_sub_unsigned(now.monotonic_ms);
            let until_ms = now.monotonic_ms + CLOCK_DOUBT.as_millis() as u64;
            self.doubt = Some((Doubt::Jump, until_ms));
        }
        self.doubt
            .take_if(|(_, until_ms)| now.monotonic_ms >= *until_ms);
        self.doubt.map(|(doubt, _)| doubt)
    }
}

impl Clock {
    /// Starts the monotonic clock at 0. `last_wall_ms` is the last wall time that the data
    /// directory saw.
    pub fn start(last_wall_ms: Option<i64>) -> Clock {
        Clock {
            started: monotonic(),
            trust: Arc::new(Mutex::new(Trust::start(wall_ms(), last_wall_ms))),
        }
    }

    /// Both clocks.
    pub fn now(&self) -> Now {
        let elapsed = monotonic().saturating_sub(self.started);
        Now {
            monotonic_ms: elapsed.as_millis() as u64,
            wall_ms: wall_ms(),
        }
    }

    /// Why time retention must not act now.
    pub fn doubt(&self) -> Option<Doubt> {
        let mut trust = self.trust.lock();
        trust.look(self.now())
    }

    /// Whether time retention must not act now.
    pub fn is_suspect(&self) -> bool {
        self.doubt().is_some()
    }
}

fn monotonic() -> Duration {
    let now = rustix::time::clock_gettime(MONOTONIC);
    // It is never negative, and nanoseconds are below a second.
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

/// Milliseconds since the epoch, by the wall clock.
pub fn wall_ms() -> i64 {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}

/// The kernel's name for the time since the host was booted; empty where there is none.
pub(crate) fn boot_id() -> String {
    let text = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    text.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_MS: i64 = 1_800_000_000_000;
    const MINUTE_MS: i64 = 60_000;

    /// Looks when so much time has passed by the two clocks.
    fn look(trust: &mut Trust, monotonic_minutes: i64, wall_minutes: i64) -> Option<Doubt> {
        trust.look(Now {
            monotonic_ms: (monotonic_minutes * MINUTE_MS) as u64,
            wall_ms: START_MS + wall_minutes * MINUTE_MS,
        })
    }

    #[test]
    fn a_clock_that_runs_evenly_is_trusted() {
        assert!(!Clock::start(Some(wall_ms())).is_suspect());
        let mut trust = Trust::start(START_MS, None);
        assert_eq!(look(&mut trust, 0, 0), None);
        assert_eq!(look(&mut trust, 100_000, 100_009), None);
    }

    #[test]
    fn retention_waits_for_an_hour_after_a_day_off() {
        let mut trust = Trust::start(START_MS, Some(START_MS - 25 * 60 * MINUTE_MS));
        assert_eq!(look(&mut trust, 59, 59), Some(Doubt::LongOff));
        assert_eq!(look(&mut trust, 60, 60), None);
    }

    #[test]
    fn retention_waits_for_an_hour_after_each_jump() {
        let mut trust = Trust::start(START_MS, None);
        // A paused virtual machine whose clock is set right when it goes on.
        assert_eq!(look(&mut trust, 5, 5), None);
        assert_eq!(look(&mut trust, 6, 126), Some(Doubt::Jump));
        assert_eq!(look(&mut trust, 65, 185), Some(Doubt::Jump));
        assert_eq!(look(&mut trust, 66, 186), None);
        assert_eq!(look(&mut trust, 67, 67), Some(Doubt::Jump), "back again");
        assert_eq!(look(&mut trust, 127, 127), None);
    }
}
