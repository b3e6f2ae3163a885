//! The decision to delete a replica's files.

use super::Agreement;
use crate::ids::BrokerId;
use crate::metadata::Partition;

/// The fate of a follower's files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Disposal {
    /// They stay.
    Keep,
    /// The replica was removed, and its records are safe elsewhere.
    Delete,
    /// An empty log takes their place and copies the leader's.
    Reset,
}

impl Disposal {
    /// Decides for a broker's log of a partition. `agreement` must stem from the same leader epoch as `partition`.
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
