//! The re-exported record types, and the types in their signatures.

use std::fmt::Debug;
use std::fmt::Display;
use std::hash::Hash;

use bytes::Bytes;
use headwater_client::{Batch, BatchBuilder, Compression, Header, Record, RecordError};
use headwater_record::{BatchHeader, LeaderEpoch, Offset, ProducerIdentity, Records, StoredRecord};

use crate::any;

fn compression() {
    implements!(Compression: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Display, Send, Sync, Unpin);
    const _: () = assert!(Compression::None as i32 == 0);
    const _: () = assert!(Compression::Gzip as i32 == 1);
    const _: () = assert!(Compression::Snappy as i32 == 2);
    const _: () = assert!(Compression::Lz4 as i32 == 3);
    const _: () = assert!(Compression::Zstd as i32 == 4);
    let (Compression::None
    | Compression::Gzip
    | Compression::Snappy
    | Compression::Lz4
    | Compression::Zstd) = any::<Compression>();
}

fn batch() {
    implements!(Batch: Clone, PartialEq, Eq, Debug, Send, Sync, Unpin);
    let _: Result<Batch, RecordError> = Batch::verify(any::<Bytes>(), any::<usize>());
    let _: &BatchHeader = any::<&Batch>().header();
    let _: &Bytes = any::<&Batch>().bytes();
    let _: [u8; 16] = any::<&Batch>().stamp(any::<Offset>(), any::<LeaderEpoch>());
    let _: Batch = any::<&Batch>().stamped(any::<Offset>(), any::<LeaderEpoch>());
    let _: Result<Vec<StoredRecord>, RecordError> = any::<&Batch>().records(any::<usize>());
    let _: Result<Records, RecordError> = any::<&Batch>().iter_records(any::<usize>());
    let _: Batch = any::<&Batch>().produced_by(any::<ProducerIdentity>());
}

fn records() {
    implements!(Records: Debug, Iterator<Item = Result<StoredRecord, RecordError>>, Send, Sync, Unpin);
    let _: usize = any::<&Records>().decoded_bytes();
}

fn batch_builder() {
    implements!(BatchBuilder: Debug, Send, Sync, Unpin);
    let _: BatchBuilder = BatchBuilder::new(any::<Compression>());
    let _: BatchBuilder = any::<BatchBuilder>().producer(any::<ProducerIdentity>());
    let _: Result<(), RecordError> = any::<&mut BatchBuilder>().push(any::<&Record>());
    let _: usize = any::<&BatchBuilder>().len();
    let _: bool = any::<&BatchBuilder>().is_empty();
    let _: usize = any::<&BatchBuilder>().size_bytes();
    let _: Result<Batch, RecordError> = any::<BatchBuilder>().build();
}

fn record_error() {
    implements!(RecordError: Debug, Clone, PartialEq, Eq, std::error::Error, Send, Sync, Unpin);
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

fn producer_identity() {
    implements!(ProducerIdentity: Clone, Copy, PartialEq, Eq, Hash, Debug, Send, Sync, Unpin);
    let _ = ProducerIdentity {
        id: any::<i64>(),
        epoch: any::<i16>(),
        base_sequence: any::<i32>(),
    };
    let _: i32 = any::<&ProducerIdentity>().sequence_after(any::<u32>());
}

fn batch_header() {
    implements!(BatchHeader: Clone, Copy, PartialEq, Eq, Debug, Send, Sync, Unpin);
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
    let _: usize = BatchHeader::SIZE_BYTES;
    let _: usize = BatchHeader::PREFIX_BYTES;
    let _: Result<BatchHeader, RecordError> = BatchHeader::decode(any::<&[u8]>());
    let _: Offset = any::<&BatchHeader>().last_offset();
    let _: Offset = any::<&BatchHeader>().end_offset();
    let _: Compression = any::<&BatchHeader>().compression();
    let _: bool = any::<&BatchHeader>().has_append_time();
    let _: bool = any::<&BatchHeader>().is_transactional();
    let _: bool = any::<&BatchHeader>().is_control();
    let _: Option<i32> = any::<&BatchHeader>().last_sequence();
}

fn offset() {
    implements!(Offset: Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Display, Send, Sync, Unpin);
    let _: Offset = Offset::ZERO;
    let _: Offset = Offset::MAX;
    let _: Offset = Offset::new(any::<u64>());
    let _: u64 = any::<Offset>().get();
    let _: i64 = any::<Offset>().to_i64();
    let _: Option<Offset> = Offset::from_i64(any::<i64>());
    let _: Offset = any::<Offset>().plus(any::<u64>());
    let _: u64 = any::<Offset>().since(any::<Offset>());
}

fn leader_epoch() {
    implements!(LeaderEpoch: Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Send, Sync, Unpin);
    let _ = LeaderEpoch(any::<u32>());
    let _: LeaderEpoch = LeaderEpoch::UNSTAMPED;
}

fn header() {
    implements!(Header: Clone, PartialEq, Eq, Debug, Send, Sync, Unpin);
    let _ = Header {
        name: any::<String>(),
        value: any::<Option<Bytes>>(),
    };
}

fn record() {
    implements!(Record: Clone, PartialEq, Eq, Debug, Default, Send, Sync, Unpin);
    let _ = Record {
        key: any::<Option<Bytes>>(),
        value: any::<Option<Bytes>>(),
        headers: any::<Vec<Header>>(),
        timestamp_ms: any::<i64>(),
    };
}

fn stored_record() {
    implements!(StoredRecord: Clone, PartialEq, Eq, Debug, Send, Sync, Unpin);
    let _ = StoredRecord {
        offset: any::<Offset>(),
        record: any::<Record>(),
    };
}
