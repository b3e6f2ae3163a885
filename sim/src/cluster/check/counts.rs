//! Coverage counters. A run in which nothing happened proves nothing.

use std::collections::BTreeMap;
use std::fmt;

use clap::ValueEnum;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::Partition;
use headwater_log::PartitionKey;

use crate::cluster::faults::Fault;

/// Minimum leader changes of one partition for a seed to count.
const LEADER_CHANGES_MIN: u64 = 3;
/// Minimum acknowledged records for a seed to count.
const ACKED_RECORDS_MIN: u64 = 1_000;

/// Event counts of a run.
#[derive(Clone, Default, Debug)]
pub struct Counts {
    faults: BTreeMap<Fault, u64>,
    /// Processes that were started.
    pub(in crate::cluster) starts: u64,
    /// Records whose acknowledgement reached a producer.
    pub acked_records: u64,
    /// The last leader of each partition.
    leaders: BTreeMap<PartitionKey, BrokerId>,
    leader_changes: BTreeMap<PartitionKey, u64>,
    in_sync_shrank: u64,
    in_sync_grew: u64,
    /// Logs that were truncated or reset.
    pub(in crate::cluster) cuts: u64,
    /// Leaders that began without some committed records, where that is allowed.
    pub(in crate::cluster) losses: u64,
    producer_ids: i64,
}

impl Counts {
    pub(in crate::cluster) fn struck(&mut self, fault: Fault) {
        *self.faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn next_producer_id(&mut self) -> i64 {
        self.producer_ids += 1;
        self.producer_ids
    }

    /// Counts a change to a partition's metadata.
    pub(super) fn partition(
        &mut self,
        key: PartitionKey,
        before: Option<&Partition>,
        after: &Partition,
    ) {
        if let Some(leader) = after.leader {
            let former = self.leaders.insert(key, leader);
            let is_other = former.is_some_and(|former| former != leader);
            *self.leader_changes.entry(key).or_default() += u64::from(is_other);
        }
        let in_sync = before.map_or(after.isr.len(), |before| before.isr.len());
        self.in_sync_shrank += u64::from(after.isr.len() < in_sync);
        self.in_sync_grew += u64::from(after.isr.len() > in_sync);
    }

    /// Returns the highest number of leader changes of any partition.
    pub fn leader_changes(&self) -> u64 {
        self.leader_changes.values().copied().max().unwrap_or(0)
    }

    /// Whether enough has happened for the run to prove anything.
    pub fn are_enough(&self) -> bool {
        self.leader_changes() >= LEADER_CHANGES_MIN && self.acked_records >= ACKED_RECORDS_MIN
    }

    /// Returns the faults that were never injected.
    pub(in crate::cluster) fn missing_faults(&self) -> Vec<Fault> {
        Fault::value_variants()
            .iter()
            .copied()
            .filter(|fault| !self.faults.contains_key(fault))
            .collect()
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Counts) {
        for (fault, count) in &other.faults {
            *self.faults.entry(*fault).or_default() += count;
        }
        for (key, count) in &other.leader_changes {
            *self.leader_changes.entry(*key).or_default() += count;
        }
        self.starts += other.starts;
        self.acked_records += other.acked_records;
        self.in_sync_shrank += other.in_sync_shrank;
        self.in_sync_grew += other.in_sync_grew;
        self.cuts += other.cuts;
        self.losses += other.losses;
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rest = [
            (self.starts, "starts of a broker"),
            (self.acked_records, "acknowledged records"),
            (self.leader_changes.values().sum(), "changes of leader"),
            (self.in_sync_shrank, "in-sync sets that shrank"),
            (self.in_sync_grew, "in-sync sets that grew"),
            (self.cuts, "logs that were truncated or reset"),
            (self.losses, "losses that durability `replicated` allows"),
        ];
        for (fault, count) in &self.faults {
            writeln!(f, "{count:>10}  {fault:?}")?;
        }
        for (count, what) in rest {
            writeln!(f, "{count:>10}  {what}")?;
        }
        Ok(())
    }
}
