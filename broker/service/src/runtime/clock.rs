//! System clocks. Only the drivers read them. The state machines take the time as a [`Now`]
//! argument, which keeps them deterministic.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{ClockEvent, ClockRepair, Command, Image};
use headwater_core::node::AnomalyDetector;
use headwater_log::Now;
use parking_lot::Mutex;
use rustix::time::ClockId;

/// `CLOCK_BOOTTIME` keeps running while the machine is suspended, so a lease expires during a
/// suspend. `CLOCK_MONOTONIC`, which `Instant` reads, does not.
#[cfg(target_os = "linux")]
const MONOTONIC: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const MONOTONIC: ClockId = ClockId::Monotonic;

/// Reads the monotonic and wall clocks, and tracks whether the wall clock can be trusted for
/// retention. All clones share the same anomaly state.
#[derive(Clone, Debug)]
pub struct Clock {
    /// Start time on the monotonic clock.
    started: Duration,
    detector: Arc<Mutex<AnomalyDetector>>,
}

impl Clock {
    /// Starts the monotonic clock at 0. `last_wall_ms` is the last wall time recorded in the data
    /// directory.
    pub fn start(last_wall_ms: Option<i64>) -> Clock {
        Clock {
            started: monotonic(),
            detector: Arc::new(Mutex::new(AnomalyDetector::start(wall_ms(), last_wall_ms))),
        }
    }

    /// Reads both clocks.
    pub fn now(&self) -> Now {
        let elapsed = monotonic().saturating_sub(self.started);
        Now {
            monotonic_ms: elapsed.as_millis() as u64,
            wall_ms: wall_ms(),
        }
    }

    /// See [`AnomalyDetector::observe`].
    pub fn observe(&self, image: &Image, broker: BrokerId) -> Option<Command> {
        self.detector.lock().observe(image, broker, self.now())
    }

    /// See [`AnomalyDetector::is_suspect`].
    pub fn is_suspect(&self) -> bool {
        self.detector.lock().is_suspect(self.now())
    }

    pub fn repair(&self) -> ClockRepair {
        self.detector.lock().repair()
    }

    /// See [`AnomalyDetector::trusted_wall_ms`].
    pub fn trusted_wall_ms(&self) -> i64 {
        self.detector.lock().trusted_wall_ms(self.now())
    }

    /// See [`AnomalyDetector::time_to_report`].
    pub fn time_to_report(&self) -> Option<i64> {
        self.detector.lock().time_to_report(self.now())
    }

    /// See [`AnomalyDetector::unrecorded_event`].
    pub fn unrecorded_event(&self) -> Option<ClockEvent> {
        self.detector.lock().unrecorded_event(self.now())
    }
}

fn monotonic() -> Duration {
    let now = rustix::time::clock_gettime(MONOTONIC);
    // Monotonic time is never negative, and `tv_nsec` is less than one second.
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

/// Wall time in milliseconds since the Unix epoch.
pub fn wall_ms() -> i64 {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}

/// Formats a time in RFC 3339.
pub fn format_timestamp(ms: i64) -> String {
    let (seconds, nanos) = (ms.div_euclid(1_000), 0);
    prost_types::Timestamp { seconds, nanos }.to_string()
}
