//! Leader elections that an administrator requests.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;

/// See [`super::Command::ElectLeaders`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ElectLeaders {
    /// Applies to all of the partitions.
    pub kind: ElectionKind,
    /// At most [`crate::limits::MOVES_PER_COMMAND_MAX`]. Partitions that no longer exist are
    /// ignored.
    pub partitions: Vec<PartitionKey>,
}

/// Kafka's election types.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ElectionKind {
    /// The first replica leads, if it is in sync.
    Preferred,
    /// A partition without a leader gets a live replica as its leader. Records that this replica lacks are lost.
    Unclean,
}

/// The result that an election would have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ElectionOutcome {
    /// The partition already has a leader of the requested kind.
    NotNeeded,
    /// No replica qualifies.
    NoCandidate,
    /// This broker becomes the leader.
    Winner(BrokerId),
}
