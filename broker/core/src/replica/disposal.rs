//! The decision to delete a replica's files.

use headwater_log::planted::{self, Bug};

use super::LogMatch;
use crate::ids::BrokerId;
use crate::metadata::Partition;

/// The action to take on a follower's files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Disposal {
    Keep,
    /// The replica was removed, and its records are safe on other brokers.
    Delete,
    /// The replica was removed, but it may hold the only copy of some records.
    Quarantine,
    /// Replace the files with an empty log, which then replicates from the leader.
    Reset,
}

impl Disposal {
    /// Decides what to do with `broker`'s log of a partition. `log_match` must be from the same
    /// leader epoch as `partition`.
    pub fn decide(partition: &Partition, broker: BrokerId, log_match: LogMatch) -> Disposal {
        let is_replica = partition.replicas.contains(&broker);
        let is_complete = partition.isr.contains(&broker) || partition.eligible.contains(&broker);
        match log_match {
            LogMatch::Confirmed | LogMatch::MustCopyAgain if !is_replica => Disposal::Delete,
            LogMatch::HoldsLostRecords if !is_replica => Disposal::Quarantine,
            LogMatch::MustCopyAgain if !is_complete => Disposal::Reset,
            _ if planted::substitute(Bug::StaleFetchAfterMove, false, !is_replica) => {
                Disposal::Delete
            }
            _ => Disposal::Keep,
        }
    }
}
