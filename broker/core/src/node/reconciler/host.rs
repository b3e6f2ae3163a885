//! The interface between the reconciler and the broker's shards.

use std::sync::Arc;

use headwater_log::{LogError, PartitionKey, RecoveryReport};
use headwater_record::Offset;

use crate::metadata::{Image, LogEnd};
use crate::node::{OpenReplica, PublishedState};
use crate::replica::Input;
use crate::role::Role;

/// A broker's replicas. Calls for one partition take effect in order.
pub trait ReplicaHost {
    /// Adds and opens replicas, and waits for the results.
    fn open(
        &mut self,
        requests: Vec<OpenReplica>,
    ) -> Vec<(PartitionKey, Result<RecoveryReport, LogError>)>;

    /// Closes and removes replicas, and waits until their files are released.
    fn close(&mut self, keys: &[PartitionKey]);

    /// Whether the replica was added, even if it could not be opened.
    fn contains(&self, key: PartitionKey) -> bool;

    fn set_role(&mut self, key: PartitionKey, role: Role);

    /// Sends an input. Ignored if the replica is not open.
    fn send(&mut self, key: PartitionKey, input: Input);

    /// Returns the state of all open replicas. It may not reflect the latest calls yet.
    fn published(&self) -> Vec<(PartitionKey, Arc<PublishedState>)>;

    /// Returns the log ends of those replicas that are open, after all earlier calls.
    fn log_ends(&mut self, keys: &[PartitionKey]) -> Vec<(PartitionKey, LogEnd)>;

    fn report(&mut self, image: &Image, event: ReconcileEvent);
}

/// An event that an operator may need to know of.
#[derive(Debug)]
pub enum ReconcileEvent {
    Opened(PartitionKey, RecoveryReport),
    /// The log cannot be opened.
    Offline(PartitionKey, LogError),
    /// A damaged replica was deleted, to be copied from the leader.
    Rebuilt(PartitionKey),
    /// A removed replica holds records that the partition lost in an unclean election. The
    /// replica's files are now in quarantine under this name.
    Quarantined(PartitionKey, String),
    /// A replica that may have lost acknowledged records was elected, because all of them may have.
    LossPossible(PartitionKey),
    /// All logs that currently hold committed records which their leader lacks.
    Conflicts(Vec<Conflict>),
}

/// Committed records that this broker holds and the leader does not.
#[derive(Debug)]
pub struct Conflict {
    pub key: PartitionKey,
    pub from: Offset,
    pub committed: Offset,
    /// Whether the replica has moved away.
    pub is_removed: bool,
}
