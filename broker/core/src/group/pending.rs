//! The offsets that wait for their transactions' markers.

mod commit;
mod record;

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

pub(crate) use self::record::{decode, encode};
use super::limits::OFFSETS_PER_RECORD_MAX;
use super::state::CommittedOffset;
use crate::coordinator::Ledger;
use crate::names::{GroupKey, TransactionalId};
use crate::transaction::Serial;

/// Upper bounds on the memory of one item, excluding its strings.
const PENDING_BYTES: usize = 512;
const OFFSET_BYTES: usize = 224;
const ENDED_BYTES: usize = 96;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    /// Partitions that are not listed are unchanged. `None` cancels a pending offset.
    Pending {
        transaction: VerifiedTransaction,
        group: GroupKey,
        offsets: Vec<(PartitionKey, Option<PendingOffset>)>,
    },
    OffsetsEnded {
        producer_id: i64,
        serial: Serial,
        time_ms: i64,
    },
}

/// A transaction whose coordinator has confirmed that the groups' coordinator takes part in it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VerifiedTransaction {
    pub id: TransactionalId,
    pub producer_id: i64,
    pub serial: Serial,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PendingOffset {
    pub(crate) offset: CommittedOffset,
    /// The log end when it was first stored. A commit cancels the pending offsets from before its own.
    pub(crate) written_at: Offset,
}

/// The pending offsets of one transaction.
#[derive(Debug)]
struct Pending {
    transaction: VerifiedTransaction,
    groups: BTreeMap<GroupKey, BTreeMap<PartitionKey, PendingOffset>>,
    /// End offset of its first record.
    first_end: Offset,
    /// Whether the producer has sent offsets to this coordinator itself. False if all its offsets
    /// come from the replay of the log.
    is_received: bool,
    bytes: usize,
}

#[derive(Debug, Default)]
pub(super) struct PendingOffsets {
    by_producer: BTreeMap<i64, Pending>,
    /// Each pending offset, with its producer id.
    by_partition: BTreeSet<(GroupKey, PartitionKey, i64)>,
    /// Each producer's last ended serial, with the wall-clock time of its marker.
    ended: BTreeMap<i64, (Serial, i64)>,
    ended_by_time: BTreeSet<(i64, i64)>,
    /// The memory of the pending offsets, counted by transactional id.
    pub(super) ledger: Ledger,
}

impl PendingOffsets {
    /// `end` is the offset after the change's record.
    pub(super) fn apply(&mut self, change: Change, end: Offset) {
        match change {
            Change::Pending {
                transaction,
                group,
                offsets,
            } => self.set(transaction, &group, offsets, end),
            Change::OffsetsEnded {
                producer_id,
                serial,
                time_ms,
            } => self.end(producer_id, serial, time_ms),
        }
    }

    fn set(
        &mut self,
        transaction: VerifiedTransaction,
        group: &GroupKey,
        offsets: Vec<(PartitionKey, Option<PendingOffset>)>,
        end: Offset,
    ) {
        let producer_id = transaction.producer_id;
        self.discard_if(producer_id, |serial| serial != transaction.serial);
        let before = self.get(producer_id).map_or(0, |it| it.bytes);
        let pending = self
            .by_producer
            .entry(producer_id)
            .or_insert_with(|| Pending {
                bytes: PENDING_BYTES + transaction.id.as_str().len(),
                transaction,
                groups: BTreeMap::new(),
                first_end: end,
                is_received: false,
            });
        let bytes_of = |it: &PendingOffset| OFFSET_BYTES + it.offset.metadata.len();
        let stored = pending.groups.entry(group.clone()).or_insert_with(|| {
            pending.bytes += PENDING_BYTES + group.as_str().len();
            BTreeMap::new()
        });
        for (partition, offset) in offsets {
            let key = (group.clone(), partition, producer_id);
            pending.bytes -= stored.remove(&partition).as_ref().map_or(0, bytes_of);
            self.by_partition.remove(&key);
            if let Some(offset) = offset {
                pending.bytes += bytes_of(&offset);
                stored.insert(partition, offset);
                self.by_partition.insert(key);
            }
        }
        self.ledger
            .change(pending.transaction.id.as_str(), pending.bytes, before);
    }

    fn end(&mut self, producer_id: i64, serial: Serial, time_ms: i64) {
        self.discard_if(producer_id, |pending| pending <= serial);
        if let Some((_, previous_ms)) = self.ended.insert(producer_id, (serial, time_ms)) {
            self.ended_by_time.remove(&(previous_ms, producer_id));
        }
        self.ended_by_time.insert((time_ms, producer_id));
    }

    fn discard_if(&mut self, producer_id: i64, is_over: impl Fn(Serial) -> bool) {
        if self
            .get(producer_id)
            .is_some_and(|it| is_over(it.transaction.serial))
            && let Some(pending) = self.by_producer.remove(&producer_id)
        {
            self.ledger
                .change(pending.transaction.id.as_str(), 0, pending.bytes);
            for (group, offsets) in pending.groups {
                for partition in offsets.into_keys() {
                    self.by_partition
                        .remove(&(group.clone(), partition, producer_id));
                }
            }
        }
    }

    /// Forgets the ended serials up to `time_ms`. This needs no record: a replay only remembers more.
    fn expire_ended(&mut self, time_ms: i64) {
        while let Some(&(ended_ms, producer_id)) = self.ended_by_time.first()
            && ended_ms <= time_ms
        {
            self.ended_by_time.pop_first();
            self.ended.remove(&producer_id);
        }
    }

    fn has_ended(&self, producer_id: i64, serial: Serial) -> bool {
        self.ended
            .get(&producer_id)
            .is_some_and(|(ended, _)| *ended >= serial)
    }

    fn get(&self, producer_id: i64) -> Option<&Pending> {
        self.by_producer.get(&producer_id)
    }

    fn all(&self) -> impl Iterator<Item = &Pending> {
        self.by_producer.values()
    }

    /// Returns the group's partitions that have a pending offset, once per producer.
    pub(super) fn partitions<'s>(
        &'s self,
        group: &'s GroupKey,
    ) -> impl Iterator<Item = PartitionKey> {
        let first = PartitionKey {
            topic: Uuid::nil(),
            index: 0,
        };
        let entries = self.by_partition.range((group.clone(), first, i64::MIN)..);
        entries
            .take_while(move |(other, ..)| other == group)
            .map(|(_, partition, _)| *partition)
    }

    /// Returns the transactions that have a pending offset for the partition, each with that offset.
    fn of_partition<'s>(
        &'s self,
        group: &'s GroupKey,
        partition: PartitionKey,
    ) -> impl Iterator<Item = (&'s VerifiedTransaction, &'s PendingOffset)> {
        let key = |producer_id| (group.clone(), partition, producer_id);
        self.by_partition
            .range(key(i64::MIN)..=key(i64::MAX))
            .filter_map(move |(.., producer_id)| {
                let pending = self.get(*producer_id)?;
                Some((
                    &pending.transaction,
                    pending.groups.get(group)?.get(&partition)?,
                ))
            })
    }

    pub(super) fn is_pending(&self, group: &GroupKey, partition: PartitionKey) -> bool {
        self.of_partition(group, partition).next().is_some()
    }

    fn is_empty(&self) -> bool {
        self.by_partition.is_empty()
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = Change> {
        let ended =
            self.ended
                .iter()
                .map(|(&producer_id, &(serial, time_ms))| Change::OffsetsEnded {
                    producer_id,
                    serial,
                    time_ms,
                });
        let pending = self.all().flat_map(|pending| {
            pending.groups.iter().flat_map(|(group, offsets)| {
                let offsets = offsets
                    .iter()
                    .map(|(partition, it)| (*partition, Some(it.clone())));
                pending_changes(&pending.transaction, group, &offsets.collect::<Vec<_>>())
            })
        });
        ended.chain(pending)
    }

    pub(super) fn bytes(&self) -> usize {
        self.ledger.total() + self.ended.len() * ENDED_BYTES
    }
}

/// Splits offsets into changes that each fit in a record.
fn pending_changes(
    transaction: &VerifiedTransaction,
    group: &GroupKey,
    offsets: &[(PartitionKey, Option<PendingOffset>)],
) -> Vec<Change> {
    let change = |offsets: &[(PartitionKey, Option<PendingOffset>)]| Change::Pending {
        transaction: transaction.clone(),
        group: group.clone(),
        offsets: offsets.to_vec(),
    };
    offsets.chunks(OFFSETS_PER_RECORD_MAX).map(change).collect()
}
