//! Records, identified by the append that wrote them.

use std::fmt;
use std::ops::{Index, IndexMut};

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

/// Records by offset, possibly with gaps.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Records([Option<RecordId>; RECORDS_MAX]);

impl Records {
    /// Reads the records on the local disk.
    pub(super) fn read(view: &LogView) -> Records {
        let mut records = Records::default();
        for offset in (view.local_start().get()..view.end().get()).map(Offset::new) {
            records[offset] = read_batch(view, offset).as_ref().map(RecordId::of);
        }
        records
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Offset, RecordId)> {
        let slots = (0..).zip(&self.0);
        slots.filter_map(|(offset, record)| Some((Offset::new(offset), (*record)?)))
    }

    pub(super) fn count(&self) -> usize {
        self.iter().count()
    }

    pub(super) fn retain(&mut self, keep: impl Fn(Offset, RecordId) -> bool) {
        for (offset, slot) in (0..).zip(&mut self.0) {
            *slot = slot.filter(|record| keep(Offset::new(offset), *record));
        }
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

impl Index<Offset> for Records {
    type Output = Option<RecordId>;

    fn index(&self, offset: Offset) -> &Option<RecordId> {
        &self.0[offset.get() as usize]
    }
}

impl IndexMut<Offset> for Records {
    fn index_mut(&mut self, offset: Offset) -> &mut Option<RecordId> {
        &mut self.0[offset.get() as usize]
    }
}

impl fmt::Debug for Records {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = self.iter().map(|(offset, record)| (offset.get(), record.0));
        f.debug_map().entries(entries).finish()
    }
}
