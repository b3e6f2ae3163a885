//! Replicas whose logs are damaged or cannot be opened, and the steps that repair them.

use headwater_log::PartitionKey;

use crate::ids::Peer;

/// See [`super::Command::ReportReplicas`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReportReplicas {
    /// The broker that holds the replicas.
    pub broker: Peer,
    /// At most [`crate::limits::REPLICA_REPORTS_PER_COMMAND_MAX`].
    pub conditions: Vec<(PartitionKey, ReplicaHealth)>,
}

/// The state of a replica's log, as far as its broker knows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaHealth {
    /// No fault is known.
    Healthy,
    /// Some synced records cannot be read.
    Damaged,
    /// The log could not be opened. Its files are never discarded, because the data may be intact
    /// and the cause harmless.
    OpenFailed,
}

/// The next step for a replica, see [`super::Image::next_repair_step`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RepairAction {
    /// Report the replica's health to the quorum. Another replica then becomes the leader, and this
    /// one stays in the ISR.
    YieldLeadership,
    /// Report the replica's health to the quorum. The replica then leaves the ISR, and another one
    /// becomes the leader.
    TakeOffline,
    /// Delete the replica's files and open an empty log, which replicates from the leader.
    Discard,
    /// Report the replica's health to the quorum. The replica may then rejoin the ISR.
    BringOnline,
    /// Report the replica's health to the quorum. It records whether the replica is damaged, and
    /// changes nothing else.
    Record,
    /// Report the replica's health to the quorum. The report proves that this broker is running, so
    /// a move to this broker may go on to remove other in-sync replicas.
    ConfirmMove,
}
