//! The additions to producers, group consumers and records.

use std::ops::Range;

use headwater_client::{
    Batch, Error, GroupConsumer, GroupPartition, ProducerConfig, RecordError, TransactionConfig,
};
use headwater_record::{BatchHeader, Decoding, Marker, Offset};

use crate::{any, output};

fn group_consumer() {
    let () = any::<&mut GroupConsumer>().mark_before(any::<&GroupPartition>(), any::<u64>());
    let _: Option<u64> = any::<&GroupConsumer>().position(any::<&GroupPartition>());
    let _: Result<(), Error> = output(any::<GroupConsumer>().abort());
}

fn producer_config() {
    let _: bool = any::<ProducerConfig>().rack_aware;
    let _: ProducerConfig = any::<ProducerConfig>().rack_aware(any::<bool>());
}

fn transaction_config() {
    let _: bool = any::<TransactionConfig>().rack_aware;
    let _: TransactionConfig = any::<TransactionConfig>().rack_aware(any::<bool>());
}

fn records() {
    let _: [u8; BatchHeader::SIZE_BYTES] = any::<&BatchHeader>().to_empty_kafka_batch();
    let _: Batch = any::<&Marker>().to_kafka_batch(any::<i64>());
    let _: Result<Option<(Offset, i64)>, RecordError> =
        any::<&Batch>().try_find_time(any::<i64>(), any::<Range<Offset>>(), any::<Decoding>());
    let _: Result<(), RecordError> =
        any::<&Batch>().check_record_sizes(any::<Decoding>(), any::<usize>());
    let _: Result<Vec<Batch>, RecordError> =
        any::<&Batch>().records_from(any::<Offset>(), any::<usize>());
    let _ = RecordError::RecordTooLarge {
        size: any::<usize>(),
        max: any::<usize>(),
    };
}
