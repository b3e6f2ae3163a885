//! Log ends that brokers report after their disks may have lost records.

use headwater_log::PartitionKey;

use super::entities::LogEnd;
use crate::ids::Peer;

/// See [`super::Command::ReportLogEnds`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReportLogEnds {
    /// The reporting broker.
    pub broker: Peer,
    /// At most [`crate::limits::LOG_ENDS_PER_COMMAND_MAX`]. Ends that no partition is waiting for
    /// are ignored.
    pub ends: Vec<(PartitionKey, LogEnd)>,
}
