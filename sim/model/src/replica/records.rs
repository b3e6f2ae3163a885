//! Records, identified by the append that wrote them.

use std::fmt;

use bytes::Bytes;
use headwater_log::LogView;
use headwater_record::{Batch, BatchBuilder, Compression, LeaderEpoch, Offset, Record, batches};

/// The wall clock of every broker, and the timestamp of every record.
pub(super) const WALL_MS: i64 = 1_700_000_000_000;

/// More than any scenario appends.
const RECORDS_MAX: usize = 8;

/// The value of a record. Each append uses a new one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct RecordId(pub(super) u8);

impl RecordId {
    pub(super) fn batch(self) -> Batch {
        let record = Record {
            value: Some(Bytes::from(vec![self.0])),
            timestamp_ms: WALL_MS,
            ..Record::default()
        };
        let mut builder = BatchBuilder::new(Compression::None);
        builder.push(&record).expect("the record is small");
        builder.build().expect("the batch has a record")
    }

    fn of(batch: &Batch) -> RecordId {
        let records = batch.records(1 << 10).expect("the batch is valid");
        RecordId(
            records[0]
                .record
                .value
                .as_ref()
                .expect("the record has a value")[0],
        )
    }
}

/// Records in the order of their offsets, followed by the unused slots. An offset is stored as a
/// `u16` to save memory, because every state of the search holds several `Records`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Records([Option<(u16, RecordId)>; RECORDS_MAX]);

impl Records {
    /// Reads the records on the local disk.
    pub(super) fn read(view: &LogView) -> Records {
        let (mut records, mut offset) = (Records::default(), view.local_start());
        while offset < view.end() {
            let batch = read_batch(view, offset).expect("the offset is below the log end");
            if !batch.header().is_filler() {
                records.add(offset, RecordId::of(&batch));
            }
            offset = batch.header().end_offset();
        }
        records
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Offset, RecordId)> {
        let slots = self.0.iter().flatten();
        slots.map(|&(offset, record)| (Offset::new(offset.into()), record))
    }

    pub(super) fn count(&self) -> usize {
        self.iter().count()
    }

    pub(super) fn get(&self, offset: Offset) -> Option<RecordId> {
        let found = self.iter().find(|(it, _)| *it == offset);
        found.map(|(_, record)| record)
    }

    /// Whether each of `records` is here too, at the same offset.
    pub(super) fn includes(&self, records: &Records) -> bool {
        records
            .iter()
            .all(|(offset, record)| self.get(offset) == Some(record))
    }

    /// Does nothing if the offset has a record already.
    pub(super) fn add(&mut self, offset: Offset, record: RecordId) {
        if self.get(offset).is_none() {
            let position = self.iter().take_while(|(it, _)| *it < offset).count();
            let count = self.count();
            let offset = offset.get().try_into().expect("the gaps are short");
            self.0[count] = Some((offset, record));
            self.0[position..=count].rotate_right(1);
        }
    }

    /// Returns the records for which `keep` is true.
    pub(super) fn filter(&self, keep: impl Fn(Offset, RecordId) -> bool) -> Records {
        let mut kept = Records::default();
        for (offset, record) in self.iter().filter(|it| keep(it.0, it.1)) {
            kept.add(offset, record);
        }
        kept
    }
}

/// Returns the leader epoch of the record before `end`.
pub(super) fn epoch_before(view: &LogView, end: Offset) -> Option<LeaderEpoch> {
    let batch = read_batch(view, Offset::new(end.get().checked_sub(1)?))?;
    Some(batch.header().leader_epoch)
}

/// Returns the batch at `offset`, or `None` at the log end.
fn read_batch(view: &LogView, offset: Offset) -> Option<Batch> {
    let slice = view.read_copy(offset, 1).expect("the offset is in the log");
    batches(slice.bytes)
        .next()
        .map(|batch| batch.expect("the log is intact"))
}

impl fmt::Debug for Records {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = self.iter().map(|(offset, record)| (offset.get(), record.0));
        f.debug_map().entries(entries).finish()
    }
}
