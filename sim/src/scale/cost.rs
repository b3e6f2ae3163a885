//! The cost of one phase, as a row of a table.

use std::fmt;
use std::time::Duration;

/// All durations are CPU time.
#[derive(Clone, Copy, Debug, Default)]
pub struct Cost {
    /// Committed entries of the metadata log.
    pub entries: u64,
    /// Bytes of all quorum messages.
    pub(super) sent_bytes: usize,
    pub(super) message_bytes_max: usize,
    /// All steps of the quorum's leader.
    pub(super) leader: Duration,
    /// The leader sends no heartbeat during a step.
    pub(super) leader_step_max: Duration,
    pub(super) follower_step_max: Duration,
    pub(super) reconcile_max: Duration,
    pub(super) planning: Duration,
}

impl Cost {
    pub const HEADER: &str = "entries  sent KiB  largest KiB  leader ms  leader step ms  follower step ms  reconcile ms  plan ms";
}

impl fmt::Display for Cost {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{:>7}{:>10}{:>13}{:>11}{:>16}{:>18}{:>14}{:>9}",
            self.entries,
            self.sent_bytes >> 10,
            self.message_bytes_max >> 10,
            self.leader.as_millis(),
            self.leader_step_max.as_millis(),
            self.follower_step_max.as_millis(),
            self.reconcile_max.as_millis(),
            self.planning.as_millis(),
        )
    }
}
