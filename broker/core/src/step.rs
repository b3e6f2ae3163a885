//! The arguments that the steps of the state machines share.

use headwater_log::Now;
use headwater_log::planted::{self, Bug};

use crate::metadata::ClockRepair;

/// The time and broker state for one step.
#[derive(Clone, Copy, Debug)]
pub struct StepContext {
    /// Both clocks, read once.
    pub now: Now,
    /// The disk guard rejects new records.
    pub storage_full: bool,
    /// The wall clock is currently too unreliable for time-based retention.
    pub wall_clock_suspect: bool,
    pub clock_repair: ClockRepair,
    /// The broker's lease from the quorum has expired, so other brokers may have taken over the
    /// partitions that it leads.
    pub lease_expired: bool,
    /// Whether the broker's last confirmed exchange with the quorum is recent enough to keep
    /// acknowledging `acks=all` appends although the lease has expired.
    pub within_lease_grace_period: bool,
}

impl StepContext {
    /// Returns the time against which to test whether something has outlived `retention_ms`. While
    /// the wall clock is suspect, it is so early that nothing has. After a correction of the clock,
    /// it lags by the possible error of the stored times.
    pub(crate) fn expiry_time(&self, retention_ms: u64) -> Now {
        let delay_ms = if self.wall_clock_suspect {
            u64::MAX
        } else {
            self.clock_repair.delay_ms(retention_ms, self.now.wall_ms)
        };
        Now {
            wall_ms: self.now.wall_ms.saturating_sub_unsigned(delay_ms),
            ..self.now
        }
    }

    /// Whether a stored time comes from a clock that was ahead, and is to be replaced by the current
    /// time.
    pub(crate) fn must_redate(&self, time_ms: i64) -> bool {
        let may_redate =
            planted::substitute(Bug::FutureDatesKept, self.clock_repair.may_redate, false);
        may_redate && !self.wall_clock_suspect && self.now.is_future(time_ms)
    }
}

/// Identifies a pending request. The driver creates tickets; a state machine only returns them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Ticket(pub u64);
