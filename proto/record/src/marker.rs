//! Markers: the control batches that end a transaction (`docs/internals/format/record-batch.md`).

use bytes::{Buf as _, BufMut as _, Bytes};

use crate::header::{CONTROL, TRANSACTIONAL};
use crate::{Batch, BatchBuilder, BatchHeader, Compression, Offset, ProducerIdentity, Record};

/// The value of a Kafka marker: a version and a coordinator epoch, both 0 here.
const KAFKA_VALUE: [u8; 6] = [0; 6];
const VALUE_BYTES: usize = KAFKA_VALUE.len() + 3 * size_of::<u64>();

/// The end of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum TransactionOutcome {
    /// Its records stay hidden from readers of committed records.
    Abort,
    /// Its records become visible.
    Commit,
}

/// The contents of a marker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Marker {
    /// The transaction's producer. Never negative.
    pub producer_id: i64,
    /// Batches with a lower epoch are fenced from here on. Never negative.
    pub producer_epoch: i16,
    /// Applies to the producer's batches from `first_offset` up to the marker.
    pub outcome: TransactionOutcome,
    /// Increases with each transaction of the producer.
    pub serial: u64,
    /// The transaction's first offset in this partition, if it has written to it.
    pub first_offset: Option<Offset>,
    /// The first offset of the oldest transaction that remains open.
    pub oldest_open: Option<Offset>,
}

impl TransactionOutcome {
    /// Version 0 and the control type.
    const fn key(self) -> &'static [u8] {
        match self {
            TransactionOutcome::Abort => &[0, 0, 0, 0],
            TransactionOutcome::Commit => &[0, 0, 0, 1],
        }
    }
}

impl Marker {
    /// Encodes the marker. Panics if the producer's id or epoch is negative.
    pub fn to_batch(&self, timestamp_ms: i64) -> Batch {
        let mut value = KAFKA_VALUE.to_vec();
        value.put_u64(self.serial);
        for offset in [self.first_offset, self.oldest_open] {
            value.put_i64(offset.map_or(-1, Offset::to_i64));
        }
        self.encode(value.into(), timestamp_ms)
    }

    /// Like [`Marker::to_batch`], but with only the fields that Kafka's markers have.
    pub fn to_kafka_batch(&self, timestamp_ms: i64) -> Batch {
        self.encode(Bytes::from_static(&KAFKA_VALUE), timestamp_ms)
    }

    fn encode(&self, value: Bytes, timestamp_ms: i64) -> Batch {
        let record = Record {
            key: Some(Bytes::from_static(self.outcome.key())),
            value: Some(value),
            timestamp_ms,
            ..Record::default()
        };
        let mut builder = BatchBuilder::new(Compression::None);
        builder.push(&record).expect("the record is small");
        let batch = builder.build().expect("the batch has a record");
        let producer = ProducerIdentity {
            id: self.producer_id,
            epoch: self.producer_epoch,
            base_sequence: -1,
        };
        batch.with_header(BatchHeader {
            attributes: CONTROL | TRANSACTIONAL,
            producer: Some(producer.check(CONTROL).expect("the producer is valid")),
            ..*batch.header()
        })
    }
}

impl BatchHeader {
    /// Returns whether the batch ends a transaction.
    pub fn is_marker(&self) -> bool {
        self.is_control() && self.is_transactional()
    }

    /// Returns whether the batch has records whose visibility depends on a marker.
    pub fn needs_marker(&self) -> bool {
        self.is_transactional() && !self.is_control()
    }
}

impl Batch {
    /// Decodes the batch as a marker. Returns `None` for any other batch.
    pub fn marker(&self) -> Option<Marker> {
        let producer = self
            .header()
            .producer
            .filter(|_| self.header().is_marker())?;
        let mut records = self.iter_records(self.header().size_bytes).ok()?;
        let Record { key, value, .. } = records.next()?.ok()?.record;
        let outcomes = [TransactionOutcome::Abort, TransactionOutcome::Commit];
        let outcome = outcomes
            .into_iter()
            .find(|it| key.as_deref() == Some(it.key()))?;
        let mut fields = value.as_deref()?.get(KAFKA_VALUE.len()..VALUE_BYTES)?;
        Some(Marker {
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            outcome,
            serial: fields.get_u64(),
            first_offset: Offset::from_i64(fields.get_i64()),
            oldest_open: Offset::from_i64(fields.get_i64()),
        })
    }

    /// Returns the batch with the transactional flag set or cleared.
    pub fn with_transactional(&self, is_transactional: bool) -> Batch {
        let flag = if is_transactional { TRANSACTIONAL } else { 0 };
        self.with_header(BatchHeader {
            attributes: self.header().attributes & !TRANSACTIONAL | flag,
            ..*self.header()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LeaderEpoch;

    #[test]
    fn a_marker_round_trips_and_starts_like_kafkas() {
        for (outcome, control_type) in [
            (TransactionOutcome::Abort, 0),
            (TransactionOutcome::Commit, 1),
        ] {
            let marker = Marker {
                producer_id: 7,
                producer_epoch: 3,
                outcome,
                serial: 41,
                first_offset: Some(Offset::new(5)),
                oldest_open: None,
            };
            let batch = Batch::verify(marker.to_batch(1_000).bytes().clone(), 200).unwrap();
            assert_eq!(batch.marker(), Some(marker));
            let record = batch.records(200).unwrap().remove(0).record;
            assert_eq!(record.key.unwrap(), [0, 0, 0, control_type][..]);
            assert_eq!(record.value.unwrap()[..6], [0; 6]);
        }
        let filler = Batch::filler(Offset::ZERO..Offset::new(1), LeaderEpoch(0), None);
        assert_eq!(filler.marker(), None);
    }
}
