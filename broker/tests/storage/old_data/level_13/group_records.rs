//! Reads the fields of stored group records that no API shows.

use std::fs;
use std::path::Path;

use headwater_core::ids::TopicId;
use prost::Message;

#[derive(Message)]
pub(super) struct Record {
    #[prost(message, optional, tag = "7")]
    pub(super) topic_offsets: Option<TopicOffsets>,
    #[prost(message, optional, tag = "10")]
    pub(super) transaction: Option<TransactionRecord>,
    #[prost(message, optional, tag = "11")]
    pub(super) queue_partition: Option<QueuePartition>,
}

#[derive(Message)]
pub(super) struct TopicOffsets {
    #[prost(int64, optional, tag = "4")]
    pub(super) abandoned_since_ms: Option<i64>,
}

#[derive(Message)]
pub(super) struct TransactionRecord {
    #[prost(message, optional, tag = "1")]
    pub(super) state: Option<Transaction>,
}

#[derive(Message)]
pub(super) struct Transaction {
    #[prost(message, optional, tag = "3")]
    pub(super) previous_producer: Option<Producer>,
    #[prost(message, repeated, tag = "9")]
    pub(super) participants: Vec<Participant>,
    #[prost(bool, tag = "10")]
    pub(super) has_lost_records: bool,
}

#[derive(Message)]
pub(super) struct Producer {
    #[prost(int64, tag = "1")]
    pub(super) id: i64,
    #[prost(int32, tag = "2")]
    pub(super) epoch: i32,
}

#[derive(Message)]
pub(super) struct Participant {
    #[prost(uint32, optional, tag = "3")]
    pub(super) loss_epoch: Option<u32>,
}

#[derive(Message)]
pub(super) struct QueuePartition {
    #[prost(message, optional, tag = "8")]
    pub(super) copied: Option<CopiedStart>,
}

#[derive(Message)]
pub(super) struct CopiedStart {
    #[prost(uint64, tag = "1")]
    pub(super) offset: u64,
}

/// Also returns the records that later ones have replaced.
pub(super) fn read(data_dir: &Path, groups_topic: TopicId) -> impl Iterator<Item = Record> {
    let list = |dir: &Path| fs::read_dir(dir).unwrap().map(|it| it.unwrap().path());
    let partitions = list(&data_dir.join(format!("topics/{groups_topic}")));
    let directories = partitions.filter(|it| it.is_dir());
    let files = directories.flat_map(move |it| list(&it));
    let segments = files.filter(|it| it.extension().is_some_and(|it| it == "log"));
    segments
        .flat_map(|it| {
            headwater_record::batches(fs::read(it).unwrap().into()).map_while(Result::ok)
        })
        .flat_map(|batch| batch.records(usize::MAX).unwrap())
        .filter_map(|it| Some(Record::decode(it.record.value?).unwrap()))
}
