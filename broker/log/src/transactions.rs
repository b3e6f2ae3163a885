//! The transactions of a partition: which are open, and each producer's last marker. Derived only
//! from batches, and stored in the producer snapshot.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use headwater_record::{BatchHeader, LeaderEpoch, Marker, Offset};

use crate::Log;
use crate::files::FieldReader;
use crate::limits::{LAST_MARKERS_MAX, UNCOMMITTED_MARKERS_MAX};
use crate::planted::{self, Bug};

/// A transaction that has batches in the log, but no marker yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenTransaction {
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub first_offset: Offset,
    /// Base offset of its newest batch.
    pub last_offset: Offset,
}

/// A producer's newest marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastMarker {
    pub producer_epoch: i16,
    /// All transactions of the producer up to this serial have ended.
    pub serial: u64,
    pub offset: Offset,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transactions {
    open: BTreeMap<i64, OpenTransaction>,
    open_by_offset: BTreeSet<(Offset, i64)>,
    markers: BTreeMap<i64, LastMarker>,
    markers_by_offset: BTreeSet<(Offset, i64)>,
    /// Markers that may not be committed yet, each with the first offset that it keeps unstable. Both
    /// increase.
    uncommitted: VecDeque<(Offset, Offset)>,
    /// The newest run of consecutive markers.
    marker_run: Range<Offset>,
}

impl Transactions {
    pub fn open(&self, producer_id: i64) -> Option<&OpenTransaction> {
        self.open.get(&producer_id)
    }

    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// Iterates over the open transactions, oldest first.
    pub fn oldest_first(&self) -> impl Iterator<Item = &OpenTransaction> {
        self.open_by_offset
            .iter()
            .filter_map(|(_, id)| self.open.get(id))
    }

    pub fn last_marker(&self, producer_id: i64) -> Option<&LastMarker> {
        self.markers.get(&producer_id)
    }

    /// Whether no batch or marker of a transaction is remembered.
    pub fn is_empty(&self) -> bool {
        self.open.is_empty() && self.markers.is_empty()
    }

    pub(crate) fn marker_count(&self) -> usize {
        self.markers.len()
    }

    /// Applies a stored batch. `marker` is its contents, if it is one.
    pub(crate) fn apply(&mut self, header: &BatchHeader, marker: Option<Marker>) {
        if let Some(marker) = marker {
            return self.apply_marker(&marker, header.base_offset);
        }
        let Some(producer) = header.producer.filter(|_| header.needs_marker()) else {
            return;
        };
        let first_offset = self
            .open(producer.id)
            .map_or(header.base_offset, |it| it.first_offset);
        self.insert_open(OpenTransaction {
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            first_offset,
            last_offset: header.base_offset,
        });
    }

    fn apply_marker(&mut self, marker: &Marker, offset: Offset) {
        let id = marker.producer_id;
        let open = self.remove_open(id).map(|it| it.first_offset);
        if let Some(first) = open.into_iter().chain(marker.first_offset).min() {
            while self
                .uncommitted
                .pop_back_if(|(_, other)| *other >= first)
                .is_some()
            {}
            self.uncommitted.push_back((offset, first));
        }
        if self.uncommitted.len() > UNCOMMITTED_MARKERS_MAX
            && let Some((_, first)) = self.uncommitted.pop_front()
            && let Some((_, next_first)) = self.uncommitted.front_mut()
        {
            *next_first = first;
        }
        let previous = self.markers.get(&id);
        let last = LastMarker {
            producer_epoch: previous
                .map_or(0, |it| it.producer_epoch)
                .max(marker.producer_epoch),
            serial: previous.map_or(0, |it| it.serial).max(marker.serial),
            offset,
        };
        self.insert_marker(id, last);
        self.evict_markers(LAST_MARKERS_MAX, offset);
        if self.marker_run.end != offset {
            self.marker_run.start = offset;
        }
        self.marker_run.end = offset.plus(1);
    }

    fn insert_open(&mut self, open: OpenTransaction) {
        if self.open.insert(open.producer_id, open).is_none() {
            self.open_by_offset
                .insert((open.first_offset, open.producer_id));
        }
    }

    fn remove_open(&mut self, producer_id: i64) -> Option<OpenTransaction> {
        let open = self.open.remove(&producer_id)?;
        self.open_by_offset
            .remove(&(open.first_offset, producer_id));
        Some(open)
    }

    fn insert_marker(&mut self, producer_id: i64, marker: LastMarker) {
        if let Some(previous) = self.markers.insert(producer_id, marker) {
            self.markers_by_offset
                .remove(&(previous.offset, producer_id));
        }
        self.markers_by_offset.insert((marker.offset, producer_id));
    }

    /// Forgets the oldest markers below `below`, until `count_max` remain. A producer with an open
    /// transaction keeps its marker, so that a late copy of it cannot end that transaction.
    pub(crate) fn evict_markers(&mut self, count_max: usize, below: Offset) {
        let surplus = self.markers.len().saturating_sub(count_max);
        let old = self.markers_by_offset.range(..(below, i64::MIN));
        let idle = old.filter(|(_, id)| !self.open.contains_key(id));
        let evicted: Vec<(Offset, i64)> = idle.take(surplus).copied().collect();
        for (offset, id) in evicted {
            self.markers_by_offset.remove(&(offset, id));
            self.markers.remove(&id);
        }
    }

    /// Forgets the open transactions that start below `tombstone_removal_offset`. They have ended,
    /// but compaction may have removed their markers.
    pub(crate) fn forget_erased(&mut self, tombstone_removal_offset: Offset) {
        while let Some(&(first_offset, id)) = self.open_by_offset.first()
            && first_offset < tombstone_removal_offset
        {
            self.remove_open(id);
        }
    }

    /// Returns the state without the batches at or above `end`.
    pub(crate) fn truncated_to(self, end: Offset) -> Transactions {
        let mut kept = Transactions::default();
        let is_kept = |open: &OpenTransaction| {
            planted::substitute(
                Bug::SnapshotKeepsLaterTransactions,
                open.first_offset < end,
                true,
            )
        };
        for open in self.open.into_values().filter(is_kept) {
            kept.insert_open(open);
        }
        for (id, marker) in self.markers.into_iter().filter(|(_, it)| it.offset < end) {
            kept.insert_marker(id, marker);
        }
        kept
    }

    /// Returns for each producer the offset from which compaction must keep its markers, so that a
    /// new replica learns the last serial.
    pub(crate) fn markers_needed_from(&self, committed: Offset) -> BTreeMap<i64, Offset> {
        let needed = |(id, marker): (&i64, &LastMarker)| {
            (
                *id,
                Some(marker.offset)
                    .filter(|it| *it < committed)
                    .unwrap_or_default(),
            )
        };
        self.markers.iter().map(needed).collect()
    }

    pub(crate) fn encode(&self, payload: &mut Vec<u8>) {
        let mut put =
            |numbers: &[u64]| payload.extend(numbers.iter().flat_map(|it| it.to_le_bytes()));
        put(&[self.marker_run.start.get(), self.marker_run.end.get()]);
        put(&[self.uncommitted.len() as u64]);
        for (marker, first) in &self.uncommitted {
            put(&[marker.get(), first.get()]);
        }
        let open = self.open.iter();
        let open = open.map(|(id, it)| {
            (
                *id,
                it.producer_epoch,
                it.first_offset.get(),
                it.last_offset,
            )
        });
        put_producers(payload, open);
        let markers = self.markers.iter();
        put_producers(
            payload,
            markers.map(|(id, it)| (*id, it.producer_epoch, it.serial, it.offset)),
        );
    }

    pub(crate) fn decode(fields: &mut FieldReader<'_>) -> Option<Transactions> {
        let mut state = Transactions {
            marker_run: fields.offset()?..fields.offset()?,
            ..Transactions::default()
        };
        for _ in 0..fields.u64()? {
            state
                .uncommitted
                .push_back((fields.offset()?, fields.offset()?));
        }
        for _ in 0..fields.u64()? {
            state.insert_open(OpenTransaction {
                producer_id: fields.i64()?,
                producer_epoch: i16::from_le_bytes(fields.array()?),
                first_offset: fields.offset()?,
                last_offset: fields.offset()?,
            });
        }
        for _ in 0..fields.u64()? {
            let id = fields.i64()?;
            let marker = LastMarker {
                producer_epoch: i16::from_le_bytes(fields.array()?),
                serial: fields.u64()?,
                offset: fields.offset()?,
            };
            state.insert_marker(id, marker);
        }
        Some(state)
    }
}

fn put_producers(
    payload: &mut Vec<u8>,
    entries: impl ExactSizeIterator<Item = (i64, i16, u64, Offset)>,
) {
    payload.extend_from_slice(&(entries.len() as u64).to_le_bytes());
    for (id, epoch, number, offset) in entries {
        payload.extend_from_slice(&id.to_le_bytes());
        payload.extend_from_slice(&epoch.to_le_bytes());
        payload.extend_from_slice(&number.to_le_bytes());
        payload.extend_from_slice(&offset.get().to_le_bytes());
    }
}

impl Log {
    pub fn transactions(&self) -> &Transactions {
        &self.producers.transactions
    }

    /// Returns the leader epoch of the batch at `offset`, if the log has that batch or remembers it.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs.at(offset).filter(|_| offset < self.end)
    }

    /// Returns the last stable offset: all transactions that start below it have a marker below
    /// `high_watermark`.
    pub fn last_stable_offset(&self, high_watermark: Offset) -> Offset {
        let state = self.transactions();
        let open = state.open_by_offset.first().map(|(first, _)| *first);
        let ending = state
            .uncommitted
            .iter()
            .find(|(marker, _)| *marker >= high_watermark);
        let ending = planted::substitute(Bug::StableBeforeCommit, ending, None);
        let unstable = open
            .into_iter()
            .chain(ending.map(|(_, first)| *first))
            .min();
        unstable.map_or(high_watermark, |first| {
            first.max(self.log_start).min(high_watermark)
        })
    }

    /// Returns the local offsets from the first to the last damaged batch that a replay has skipped.
    /// Any of them may have started or ended a transaction.
    pub fn unreplayed(&self) -> Option<Range<Offset>> {
        let ranges = self.unreplayed.iter().cloned();
        ranges
            .filter(|it| it.end > self.local_start)
            .reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))
    }

    /// Forgets the oldest open transactions, as long as all their batches are below `end` and in removed
    /// segments.
    ///
    /// The first segment may have batches below the log start, or one that spans it. Their
    /// transactions stay open, because compaction and readers would otherwise take them as committed.
    pub fn forget_removed_transactions(&mut self, end: Offset) {
        let end = end.min(self.first_base_from(self.durable_local_start()));
        let state = &mut self.producers.transactions;
        loop {
            let oldest = state.oldest_first().next().copied();
            match oldest.filter(|open| open.last_offset < end) {
                Some(open) => state.remove_open(open.producer_id),
                None => return,
            };
        }
    }

    /// Frees the state of the markers below `high_watermark`.
    pub fn commit_markers(&mut self, high_watermark: Offset) {
        let uncommitted = &mut self.producers.transactions.uncommitted;
        while uncommitted
            .pop_front_if(|(marker, _)| *marker < high_watermark)
            .is_some()
        {}
    }

    /// Returns the log end offset without the markers at the end of the log.
    pub fn end_before_markers(&self) -> Offset {
        let run = &self.transactions().marker_run;
        if run.end == self.end {
            run.start
        } else {
            self.end
        }
    }
}
