//! A monotonic clock that keeps running during system suspend, which `Instant` does not guarantee.

use std::time::Duration;

use rustix::time::ClockId;

/// On Linux, `CLOCK_MONOTONIC` stops during suspend and `CLOCK_BOOTTIME` does not.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

/// Time since an arbitrary point before this process started, including time spent in suspend. The
/// delivery timeout is measured with this clock, so that a laptop that wakes up after an hour does
/// not resend expired batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BootTime(pub(crate) Duration);

impl BootTime {
    pub(crate) fn now() -> BootTime {
        let now = rustix::time::clock_gettime(CLOCK);
        // Neither value is negative, and the nanoseconds are below one second.
        BootTime(Duration::new(now.tv_sec as u64, now.tv_nsec as u32))
    }

    /// Returns the time since `earlier`, or zero if `earlier` is later.
    pub(crate) fn since(self, earlier: BootTime) -> Duration {
        self.0.saturating_sub(earlier.0)
    }

    pub(crate) fn after(self, duration: Duration) -> BootTime {
        BootTime(self.0.saturating_add(duration))
    }
}

/// Milliseconds since the Unix epoch, for record timestamps.
pub(crate) fn wall_clock_ms() -> i64 {
    std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .map_or(0, |since| {
            i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
        })
}
