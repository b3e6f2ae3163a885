//! A partition's committed records, as first reported by any replica.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::BrokerId;
use headwater_core::replica::{Acks, Replica};
use headwater_record::{Batch, LeaderEpoch, Offset, batches};

use crate::cluster::broker::ProcessId;
use crate::cluster::clients::{Produce, batch_name};
use crate::cluster::storage::Slot;

#[derive(Default)]
pub(in crate::cluster) struct Committed {
    batches: BTreeMap<Offset, Batch>,
    pub(in crate::cluster) end: Offset,
    /// Offset of each batch, by producer and first record.
    places: BTreeMap<(u64, u64), Offset>,
    /// The next sequence of each idempotent producer.
    sequences: BTreeMap<i64, i32>,
    /// Producer ids with the nonzero sequences at which their first batch may start.
    pub(super) resume_points: BTreeSet<(i64, i32)>,
    /// Acknowledged offsets, by producer and first record.
    heard: BTreeMap<(usize, u64), Offset>,
    /// The latest leader epoch that a replica has started.
    led: LeaderEpoch,
    /// The last leader epoch that may have begun without some committed records.
    pub(super) loss_epoch: LeaderEpoch,
    /// The process that acknowledges in each leader epoch.
    confirms: BTreeMap<LeaderEpoch, ProcessId>,
    /// Records below may have been deleted.
    pub(in crate::cluster) deleted: Offset,
}

impl Committed {
    /// Returns the last batch, unless a loss may have removed it and no leader has started since.
    pub(in crate::cluster) fn last(&self, loss_epoch: LeaderEpoch) -> Option<Batch> {
        self.batches
            .values()
            .next_back()
            .filter(|_| loss_epoch <= self.led)
            .cloned()
    }

    /// Checks the records that a replica has committed since the last check.
    pub(super) fn compare(&mut self, broker: BrokerId, slot: &mut Slot) {
        let (view, end) = (slot.replica.view(), slot.replica.high_watermark());
        assert!(
            view.log_start() <= self.deleted,
            "{broker} begins behind what was deleted"
        );
        slot.compared = slot.compared.min(end).max(view.local_start());
        while slot.compared < end {
            let slice = view.read(slot.compared, end, 1 << 20).expect("it is there");
            for batch in batches(slice.bytes) {
                self.take(broker, batch.expect("it is well"));
            }
            slot.compared = slice.next_offset;
        }
    }

    /// Records a batch that a broker reports as committed.
    fn take(&mut self, broker: BrokerId, batch: Batch) {
        let offset = batch.header().base_offset;
        if let Some(known) = self.batches.get(&offset) {
            let agree = known.bytes() == batch.bytes();
            assert!(agree, "{broker} has another batch at {offset}");
            return;
        }
        assert_eq!(offset, self.end, "{broker} has a batch where none begins");
        let header = batch.header();
        if let Some(producer) = header.producer {
            let resumed = self
                .resume_points
                .get(&(producer.id, producer.base_sequence));
            let first = resumed.map_or(0, |(_, sequence)| *sequence);
            let next = self.sequences.entry(producer.id).or_insert(first);
            assert_eq!(
                producer.base_sequence, *next,
                "the order of producer {}",
                producer.id
            );
            *next += header.record_count as i32;
        }
        let name = batch_name(&batch);
        let before = self.places.insert(name, offset);
        assert_eq!(before, None, "batch {name:?} is there again at {offset}");
        self.end = header.end_offset();
        self.batches.insert(offset, batch);
    }

    /// Checks a new leader's log. Returns the first committed batch that it has lost, where that is
    /// allowed.
    pub(super) fn is_led(&mut self, epoch: LeaderEpoch, replica: &Replica) -> Option<Batch> {
        if epoch <= self.led {
            return None;
        }
        let may_lose = self.loss_epoch > self.led;
        self.led = epoch;
        let last_first = self.batches.values().rev();
        let lost = last_first.take_while(|batch| !has(replica, batch)).last();
        let lost = lost?.clone();
        let (from, end) = (lost.header().base_offset, replica.log().end());
        assert!(
            may_lose,
            "the new leader lacks {from}..{} and ends at {end}",
            self.end
        );
        self.cut(from);
        Some(lost)
    }

    fn cut(&mut self, end: Offset) {
        self.batches.split_off(&end);
        self.end = end;
        self.places.retain(|_, offset| *offset < end);
        self.heard.retain(|_, offset| *offset < end);
        self.sequences.clear();
        for batch in self.batches.values() {
            let header = batch.header();
            if let Some(producer) = header.producer {
                let next = producer.base_sequence + header.record_count as i32;
                self.sequences.insert(producer.id, next);
            }
        }
    }

    /// Checks a process's acknowledgement of a batch at an offset.
    pub(super) fn is_confirmed(
        &mut self,
        by: ProcessId,
        epoch: LeaderEpoch,
        produce: &Produce,
        offset: Offset,
    ) {
        let confirms = *self.confirms.entry(epoch).or_insert(by);
        assert_eq!(confirms, by, "both confirm under epoch {}", epoch.0);
        if produce.acks == Acks::All {
            let place = self.places.get(&batch_name(&produce.batch));
            assert_eq!(
                place,
                Some(&offset),
                "where the confirmed batch is committed"
            );
        }
    }

    /// Checks that a producer's acknowledged records are in the order in which it sent them.
    pub(super) fn is_heard(&mut self, produce: &Produce, offset: Offset) {
        let name = (produce.producer, produce.first);
        if produce.acks != Acks::All || offset >= self.end {
            return;
        }
        let before = self.heard.range((produce.producer, 0)..name).next_back();
        let behind = self
            .heard
            .range(name..)
            .next()
            .filter(|((producer, _), _)| *producer == produce.producer);
        let is_ordered = before.is_none_or(|(_, before)| *before < offset)
            && behind.is_none_or(|(_, behind)| offset <= *behind);
        assert!(
            is_ordered,
            "{name:?} is at {offset}, between {before:?} and {behind:?}"
        );
        self.heard.insert(name, offset);
    }

    /// Checks a batch delivered to a consumer at position `next`.
    pub(in crate::cluster) fn is_read(&self, batch: &Batch, next: Offset) {
        let header = batch.header();
        let known = self.batches.get(&header.base_offset);
        let agree = known.is_some_and(|known| known.bytes() == batch.bytes());
        assert!(
            agree,
            "a consumer reads what is not committed at {}",
            header.base_offset
        );
        let follows = (header.base_offset..header.end_offset()).contains(&next);
        assert!(follows, "a consumer at {next} gets {}", header.base_offset);
    }

    /// Checks that the records a consumer skips were deleted.
    pub(in crate::cluster) fn may_skip_to(&self, start: Offset) {
        assert!(start <= self.deleted, "a consumer skips to {start}");
    }
}

/// Whether a replica holds a batch, or dropped it because it was deleted.
pub(in crate::cluster) fn has(replica: &Replica, batch: &Batch) -> bool {
    let (view, header) = (replica.view(), batch.header());
    let read = view.read_copy(header.base_offset, 1);
    let held = read.map(|read| batches(read.bytes).next());
    header.end_offset() <= view.local_start()
        || matches!(held, Ok(Some(Ok(held))) if held.bytes() == batch.bytes())
}
