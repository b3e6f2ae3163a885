//! Replicas whose logs are damaged or cannot be opened, and the steps that repair them.

use headwater_log::PartitionKey;

use crate::ids::Peer;

/// See [`super::Command::ReportReplicas`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReportReplicas {
    /// The broker that holds them.
    pub broker: Peer,
    /// At most [`crate::limits::REPLICA_REPORTS_PER_COMMAND_MAX`].
    pub conditions: Vec<(PartitionKey, Condition)>,
}

/// The state of a replica's log, as far as its broker knows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Condition {
    /// No fault is known.
    Sound,
    /// Some synced records cannot be read.
    Damaged,
    /// The log could not be opened. Its files are never discarded, because the cause may be harmless.
    Unopened,
}

/// The next step for a replica, see [`super::Image::repair`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Repair {
    /// Report it: another replica then leads, and it stays in sync.
    GiveWay,
    /// Report it: it then leaves the in-sync set, and another replica leads.
    TakeOffline,
    /// Delete its files and open an empty log, which copies the leader's.
    Discard,
    /// Report it: it may then join the in-sync set again.
    BringOnline,
}
