//! For each producer and partition, keeps the receipt that the leader issued for the last
//! transaction marker. The coordinator returns it later, so that the leader can detect a lost
//! marker.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use super::change::Change;
use crate::transaction::{Participant, Receipt};

/// An upper bound on the memory of one receipt.
const RECEIPT_BYTES: usize = 256;

/// A producer id and a partition.
type Key = (i64, PartitionKey);

#[derive(Debug, Default)]
pub(super) struct Receipts {
    /// Each receipt, with the key under which `by_age` lists it.
    entries: BTreeMap<Key, (u64, Receipt)>,
    by_age: BTreeMap<u64, Key>,
}

impl Receipts {
    pub(super) fn set(&mut self, producer_id: i64, receipts: Vec<(PartitionKey, Receipt)>) {
        for (partition, receipt) in receipts {
            let key = (producer_id, partition);
            let number = self.by_age.last_key_value().map_or(0, |(last, _)| last + 1);
            self.by_age.insert(number, key);
            if let Some((replaced, _)) = self.entries.insert(key, (number, receipt)) {
                self.by_age.remove(&replaced);
            }
        }
    }

    pub(super) fn get(&self, producer_id: i64, participant: Participant) -> Option<Receipt> {
        let Participant::Partition(partition) = participant else {
            return None;
        };
        let (_, receipt) = self.entries.get(&(producer_id, partition))?;
        Some(*receipt)
    }

    /// Forgets the oldest receipts until the rest fit into `bytes_max`. The eviction is not written
    /// to the log, so a replay brings some receipts back, which is harmless.
    pub(super) fn evict(&mut self, bytes_max: usize) {
        while self.bytes() > bytes_max
            && let Some((_, key)) = self.by_age.pop_first()
        {
            self.entries.remove(&key);
        }
    }

    /// Returns the changes that recreate the receipts, oldest first, so that a replay restores
    /// their order of eviction.
    pub(super) fn changes(&self) -> impl Iterator<Item = Change> {
        self.by_age
            .values()
            .filter_map(|&(producer_id, partition)| {
                let receipt = self.get(producer_id, Participant::Partition(partition))?;
                Some(Change::Receipts(producer_id, vec![(partition, receipt)]))
            })
    }

    pub(super) fn bytes(&self) -> usize {
        self.entries.len() * RECEIPT_BYTES
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::{LeaderEpoch, Offset};

    use super::*;
    use crate::group::testing::partition;
    use crate::transaction::{Position, Serial};

    #[test]
    fn the_least_recently_replaced_receipt_is_evicted() {
        let marker = Position {
            epoch: LeaderEpoch(1),
            offset: Offset::ZERO,
        };
        let receipt = Receipt {
            marker,
            serial: Serial(1),
            commits: None,
        };
        let mut receipts = Receipts::default();
        let stored = vec![(partition(1, 0), receipt)];
        for producer_id in [1, 2, 3, 1] {
            receipts.set(producer_id, stored.clone());
        }
        receipts.evict(2 * RECEIPT_BYTES);
        let kept = [3, 1].map(|producer_id| Change::Receipts(producer_id, stored.clone()));
        assert_eq!(Vec::from_iter(receipts.changes()), kept);
    }
}
