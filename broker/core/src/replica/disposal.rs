//! The decision to delete a replica's files.

use super::Agreement;
use crate::ids::BrokerId;
use crate::metadata::Partition;

/// The action to take on a follower's files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Disposal {
    Keep,
    /// The replica was removed, and its records are safe on other brokers.
    Delete,
    /// Replace them with an empty log, which replicates from the leader.
    Reset,
}

impl Disposal {
    /// Decides for one broker's log of a partition. `agreement` must be from the same leader epoch
    /// as `partition`.
    pub fn of(partition: &Partition, own: BrokerId, agreement: Agreement) -> Disposal {
        let is_replica = partition.replicas.contains(&own);
        let is_complete = partition.isr.contains(&own) || partition.eligible.contains(&own);
        match agreement {
            Agreement::Confirmed | Agreement::DiffersBelowStart if !is_replica => Disposal::Delete,
            Agreement::DiffersBelowStart if !is_complete => Disposal::Reset,
            _ => Disposal::Keep,
        }
    }
}
