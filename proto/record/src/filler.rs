//! A filler is a control batch that takes the place of offsets whose records compaction has
//! removed. With fillers, the batches of a log cover its offsets without gaps
//! (`docs/internals/format/record-batch.md`).

use std::ops::Range;

use bytes::{Bytes, BytesMut};

use crate::encode::{body_size, put_body, write_header};
use crate::header::CONTROL;
use crate::limits::FILLER_OFFSETS_MAX;
use crate::{Batch, BatchHeader, LeaderEpoch, Offset, ProducerIdentity, Record, varint};

/// The key of a filler's control record: version 0 and type 100. Kafka does not use that type.
const CONTROL_KEY: &[u8] = &[0, 0, 0, 100];

impl BatchHeader {
    /// Encodes a batch without records at this batch's last offset, like those that Kafka's cleaner
    /// leaves behind. The result is only for Kafka's clients: [`BatchHeader::decode`] rejects it.
    pub fn to_empty_kafka_batch(&self) -> [u8; BatchHeader::SIZE_BYTES] {
        let mut header = BatchHeader {
            base_offset: self.last_offset(),
            attributes: 0,
            last_offset_delta: 0,
            base_timestamp_ms: -1,
            producer: None,
            record_count: 0,
            ..*self
        };
        let mut bytes = [0; BatchHeader::SIZE_BYTES];
        write_header(&mut header, &mut bytes).expect("a header without a producer is valid");
        bytes
    }
}

impl Batch {
    /// Returns a filler without timestamps. With `producer`, it stands for one batch of that
    /// producer, so that a follower learns the producer's sequence.
    ///
    /// Panics unless `offsets` has 1 to [`FILLER_OFFSETS_MAX`] offsets, or if the identity is
    /// invalid.
    pub fn filler(
        offsets: Range<Offset>,
        leader_epoch: LeaderEpoch,
        producer: Option<ProducerIdentity>,
    ) -> Batch {
        let count = offsets.end.since(offsets.start);
        assert!(
            (1..=FILLER_OFFSETS_MAX).contains(&count),
            "a filler cannot cover {offsets:?}"
        );
        // Some clients advance only past records, so the record is at the last offset.
        let last_offset_delta = (count - 1) as u32;
        let record = Record {
            key: Some(Bytes::from_static(CONTROL_KEY)),
            value: Some(Bytes::new()),
            ..Record::default()
        };
        let mut bytes = BytesMut::zeroed(BatchHeader::SIZE_BYTES);
        let body_bytes = body_size(&record, 0, last_offset_delta.into());
        varint::put(&mut bytes, body_bytes as i64);
        put_body(&mut bytes, &record, 0, last_offset_delta.into());
        let mut header = BatchHeader {
            base_offset: offsets.start,
            size_bytes: 0,
            leader_epoch,
            crc: 0,
            attributes: CONTROL,
            last_offset_delta,
            base_timestamp_ms: -1,
            max_timestamp_ms: -1,
            producer,
            record_count: 1,
        };
        write_header(&mut header, &mut bytes).expect("the producer identity is valid");
        Batch::from_encoded(header, bytes.freeze())
    }

    /// Returns the part of this filler from `start` on. Returns `None` if the batch is no filler,
    /// or unless `start` is inside it and above its base offset.
    pub fn filler_from(&self, start: Offset) -> Option<Batch> {
        let header = self.header();
        let end = header.end_offset();
        (header.is_filler() && header.base_offset < start && start < end)
            .then(|| Batch::filler(start..end, header.leader_epoch, None))
    }
}
