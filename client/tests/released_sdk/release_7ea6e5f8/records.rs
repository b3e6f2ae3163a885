//! The record types.

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;

use bytes::Bytes;
use headwater_client::{Batch, BatchBuilder, Compression, Header, Record, RecordError};
use headwater_record::{
    BatchHeader, DecodedBatch, Decoding, LeaderEpoch, Marker, Offset, ProducerIdentity, RecordKey,
    Records, Retained, StoredRecord, TransactionOutcome, Validated,
};

use crate::any;

fn batch() {
    implements!(Batch: Clone, PartialEq, Eq, Debug, Send);
    let _: Result<Batch, RecordError> = Batch::verify_produced(any::<Bytes>(), any::<usize>());
    let _: Batch = Batch::filler(
        any::<Range<Offset>>(),
        any::<LeaderEpoch>(),
        any::<Option<ProducerIdentity>>(),
    );
    let _: Option<Batch> = any::<&Batch>().filler_from(any::<Offset>());
    let _: Option<Marker> = any::<&Batch>().marker();
    let _: Batch = any::<&Batch>().with_transactional(any::<bool>());
    let _: Result<DecodedBatch, RecordError> = any::<&Batch>().decode(any::<usize>());
    let _: i64 = any::<&Batch>().max_timestamp_ms();
    let _: Option<(Offset, i64)> =
        any::<&Batch>().find_time(any::<i64>(), any::<Range<Offset>>(), any::<usize>());
    let _: Result<Validated, RecordError> = any::<&Batch>().validate(any::<Decoding>());
    let _: Result<Validated, RecordError> =
        any::<&Batch>().validate_with(any::<Decoding>(), any::<fn(u32)>());
    let _: Batch = any::<&Batch>().with_create_time();
    let _: Batch = any::<&Batch>().with_append_time(any::<i64>());
    let _: bool = any::<&Batch>().is_retry_of(any::<&Batch>());
}

fn batch_builder() {
    implements!(BatchBuilder: Debug, Send);
}

fn batch_header() {
    implements!(BatchHeader: Clone, Copy, PartialEq, Eq, Debug, Send);
    let _ = BatchHeader {
        base_offset: any::<Offset>(),
        size_bytes: any::<usize>(),
        leader_epoch: any::<LeaderEpoch>(),
        crc: any::<u32>(),
        attributes: any::<u16>(),
        last_offset_delta: any::<u32>(),
        base_timestamp_ms: any::<i64>(),
        max_timestamp_ms: any::<i64>(),
        producer: any::<Option<ProducerIdentity>>(),
        record_count: any::<u32>(),
    };
    let _: bool = any::<&BatchHeader>().is_filler();
    let _: bool = any::<&BatchHeader>().has_gaps();
    let _: bool = any::<&BatchHeader>().is_marker();
    let _: bool = any::<&BatchHeader>().needs_marker();
    let _: bool = any::<&BatchHeader>().has_unset_max_timestamp();
}

fn compression() {
    implements!(Compression: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Send);
    let (Compression::None
    | Compression::Gzip
    | Compression::Snappy
    | Compression::Lz4
    | Compression::Zstd) = any::<Compression>();
}

fn decoded_batch() {
    implements!(DecodedBatch: Debug, Send);
    let _: Option<RecordKey<'_>> = any::<&DecodedBatch>().keys().next();
    let _: Result<Retained, RecordError> =
        any::<&DecodedBatch>().retain(any::<fn(RecordKey<'_>) -> bool>());
}

fn decoding() {
    implements!(Decoding: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = Decoding::Buffered {
        bytes_max: any::<usize>(),
    };
    let _ = Decoding::Streamed {
        window_bytes_max: any::<usize>(),
    };
    let (Decoding::Buffered { .. } | Decoding::Streamed { .. }) = any::<Decoding>();
}

fn header() {
    implements!(Header: Clone, PartialEq, Eq, Debug, Send);
    let _ = Header {
        name: any::<String>(),
        value: any::<Option<Bytes>>(),
    };
}

fn leader_epoch() {
    let _ = LeaderEpoch(any::<u32>());
}

fn marker() {
    implements!(Marker: Clone, Copy, PartialEq, Eq, Debug, Send);
    let _ = Marker {
        producer_id: any::<i64>(),
        producer_epoch: any::<i16>(),
        outcome: any::<TransactionOutcome>(),
        serial: any::<u64>(),
        first_offset: any::<Option<Offset>>(),
        oldest_open: any::<Option<Offset>>(),
    };
    let _: Batch = any::<&Marker>().to_batch(any::<i64>());
}

fn producer_identity() {
    implements!(ProducerIdentity: Clone, Copy, PartialEq, Eq, Hash, Debug, Send);
    let _ = ProducerIdentity {
        id: any::<i64>(),
        epoch: any::<i16>(),
        base_sequence: any::<i32>(),
    };
}

fn record() {
    implements!(Record: Clone, PartialEq, Eq, Debug, Default, Send);
    let _ = Record {
        key: any::<Option<Bytes>>(),
        value: any::<Option<Bytes>>(),
        headers: any::<Vec<Header>>(),
        timestamp_ms: any::<i64>(),
    };
}

fn record_error() {
    implements!(RecordError: Debug, Clone, PartialEq, Eq, std::error::Error, Send);
    let _ = RecordError::Truncated {
        needed: any::<usize>(),
        got: any::<usize>(),
    };
    let _ = RecordError::Trailing {
        size: any::<usize>(),
        extra: any::<usize>(),
    };
    let _ = RecordError::Magic { got: any::<u8>() };
    let _ = RecordError::Crc {
        stored: any::<u32>(),
        computed: any::<u32>(),
    };
    let _ = RecordError::TooLarge {
        got: any::<usize>(),
        max: any::<usize>(),
    };
    let _ = RecordError::Length { got: any::<i32>() };
    let _ = RecordError::OffsetRange {
        base_offset: any::<i64>(),
        record_count: any::<i32>(),
    };
    let _ = RecordError::Attributes { got: any::<u16>() };
    let _ = RecordError::Counts {
        record_count: any::<i32>(),
        last_offset_delta: any::<i32>(),
    };
    let _ = RecordError::Producer {
        id: any::<i64>(),
        epoch: any::<i16>(),
        base_sequence: any::<i32>(),
    };
    let _ = RecordError::Compressed {
        codec: any::<Compression>(),
        reason: any::<String>(),
    };
    let _ = RecordError::DecodedTooLarge {
        max: any::<usize>(),
    };
    let _ = RecordError::Record {
        index: any::<u32>(),
        what: any::<&'static str>(),
    };
    let _ = RecordError::OffsetDelta {
        index: any::<u32>(),
        got: any::<i32>(),
        codec: any::<Compression>(),
    };
    let _ = RecordError::TimestampOverflow {
        index: any::<u32>(),
    };
    let _ = RecordError::TrailingRecords {
        extra: any::<usize>(),
    };
    let _ = RecordError::Empty;
    let _ = RecordError::TimestampRange {
        timestamp_ms: any::<i64>(),
        base_timestamp_ms: any::<i64>(),
    };
    let _ = RecordError::Compressor {
        codec: any::<Compression>(),
        reason: any::<String>(),
    };
}

fn record_key() {
    implements!(RecordKey<'static>: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = RecordKey {
        offset: any::<Offset>(),
        key: any::<Option<&[u8]>>(),
        is_tombstone: any::<bool>(),
    };
}

fn records() {
    implements!(Records: Debug, Send);
}

fn retained() {
    implements!(Retained: Clone, Debug, PartialEq, Eq, Send);
    let _ = Retained::Some(any::<Batch>());
    let (Retained::All | Retained::Some(..) | Retained::None) = any::<Retained>();
}

fn stored_record() {
    implements!(StoredRecord: Clone, PartialEq, Eq, Debug, Send);
    let _ = StoredRecord {
        offset: any::<Offset>(),
        record: any::<Record>(),
    };
}

fn transaction_outcome() {
    implements!(TransactionOutcome: Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Send);
    let (TransactionOutcome::Abort | TransactionOutcome::Commit) = any::<TransactionOutcome>();
}

fn validated() {
    implements!(Validated: Clone, Debug, PartialEq, Eq, Send);
    let _ = Validated {
        batch: any::<Batch>(),
        decoded_bytes: any::<usize>(),
    };
}
