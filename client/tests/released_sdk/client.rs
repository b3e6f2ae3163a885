//! The crate root, without the record types.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_client::types::{
    Broker, DeletedRecords, GetClusterResponse, GetGroupResponse, GetHealthResponse,
    GetQuorumResponse, GetTierStatusResponse, Group, GroupOffset, Metadata, Partition,
    PartitionOffset, Plan, ReplaceBrokerResponse, ResetOffset, TierEvent, Topic, TopicConfig,
};
use headwater_client::{
    Acks, Admin, Batch, BatchAck, BatchDelivery, BrokerError, Client, ClientConfig, Code,
    Compression, Consumer, ConsumerBatch, ConsumerBuilder, ConsumerRecord, Delivery, Error,
    GroupBuilder, GroupConsumer, GroupEvent, GroupPartition, Header, OnOutOfRange,
    PartitionProgress, Position, Producer, ProducerConfig, ProducerRecord, RawBatches, Record,
    RecordError, RecordMetadata, ResetTo,
};

use crate::{any, item, output};

fn admin() {
    implements!(Admin: Clone, Debug, Send, Sync, Unpin);
    let _: Result<Topic, Error> = output(any::<&Admin>().create_topic(
        any::<&str>(),
        any::<u32>(),
        any::<TopicConfig>(),
        any::<bool>(),
    ));
    let _: Result<Topic, Error> =
        output(any::<&Admin>().create_topic_as(any::<Topic>(), any::<bool>()));
    let _: Result<Topic, Error> = output(any::<&Admin>().get_topic(any::<&str>()));
    let _: Result<Vec<Topic>, Error> = output(any::<&Admin>().list_topics(any::<Option<&str>>()));
    let _: Result<Topic, Error> =
        output(any::<&Admin>().update_topic(any::<Topic>(), any::<&[&str]>(), any::<bool>()));
    let _: Result<(), Error> =
        output(any::<&Admin>().delete_topic(any::<&str>(), any::<Option<&str>>()));
    let _: Result<Topic, Error> =
        output(any::<&Admin>().add_partitions(any::<&str>(), any::<u32>()));
    let _: Result<GetClusterResponse, Error> = output(any::<&Admin>().cluster());
    let _: Result<Vec<Broker>, Error> = output(any::<&Admin>().brokers());
    let _: Result<Metadata, Error> = output(any::<&Admin>().metadata(any::<&[&str]>()));
    let _: Result<Result<Metadata, Error>, Error> =
        output(any::<&Admin>().watch_metadata(any::<&[&str]>())).map(item);
    let _: Result<GetHealthResponse, Error> = output(any::<&Admin>().health());
    let _: Result<GetTierStatusResponse, Error> =
        output(any::<&Admin>().tier_status(any::<&[&str]>()));
    let _: Result<Result<TierEvent, Error>, Error> =
        output(any::<&Admin>().verify_tier(any::<&[&str]>(), any::<bool>())).map(item);
    let _: Result<Vec<Group>, Error> = output(any::<&Admin>().list_groups(any::<Option<&str>>()));
    let _: Result<GetGroupResponse, Error> = output(any::<&Admin>().get_group(any::<&str>()));
    let _: Result<(), Error> = output(any::<&Admin>().delete_group(any::<&str>()));
    let _: Result<Vec<GroupOffset>, Error> = output(any::<&Admin>().group_offsets(any::<&str>()));
    let _: Result<Vec<ResetOffset>, Error> = output(any::<&Admin>().reset_offsets(
        any::<&str>(),
        any::<&[(String, Vec<u32>)]>(),
        any::<ResetTo>(),
        any::<bool>(),
    ));
    let _: Result<GetQuorumResponse, Error> = output(any::<&Admin>().quorum());
    let _: Result<Plan, Error> = output(any::<&Admin>().drain_broker(any::<i32>(), any::<bool>()));
    let _: Result<Plan, Error> =
        output(any::<&Admin>().undrain_broker(any::<i32>(), any::<bool>()));
    let _: Result<Plan, Error> =
        output(any::<&Admin>().decommission_broker(any::<i32>(), any::<bool>()));
    let _: Result<ReplaceBrokerResponse, Error> = output(any::<&Admin>().replace_broker(
        any::<i32>(),
        any::<Option<i32>>(),
        any::<bool>(),
        any::<bool>(),
    ));
    let _: Result<Plan, Error> = output(any::<&Admin>().rebalance_partitions(any::<bool>()));
    let _: Result<Plan, Error> = output(any::<&Admin>().move_partition(
        any::<&str>(),
        any::<u32>(),
        any::<&[i32]>(),
        any::<bool>(),
    ));
    let _: Result<Plan, Error> = output(any::<&Admin>().elect_leader_with_loss(
        any::<&str>(),
        any::<u32>(),
        any::<i32>(),
        any::<bool>(),
    ));
    let _: Result<Vec<Partition>, Error> = output(any::<&Admin>().list_partitions(any::<&str>()));
    let _: Result<Vec<PartitionOffset>, Error> =
        output(any::<&Admin>().list_offsets(any::<&str>(), any::<&[(u32, Position)]>()));
    let _: Result<Vec<DeletedRecords>, Error> =
        output(any::<&Admin>().delete_records(any::<&str>(), any::<&[(u32, Option<u64>)]>()));
}

fn reset_to() {
    implements!(ResetTo: Clone, Copy, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = ResetTo::Position(any::<Position>());
    let _ = ResetTo::Shift(any::<i64>());
    let (ResetTo::Position(_) | ResetTo::Shift(_)) = any::<ResetTo>();
}

fn client<S: Into<String>>() {
    implements!(Client: Clone, Debug, Send, Sync, Unpin);
    let _: Result<Client, Error> = output(Client::connect(any::<ClientConfig>()));
    let _: Result<Client, Error> = Client::connect_lazy(any::<ClientConfig>());
    let _: &ClientConfig = any::<&Client>().config();
    let _: Admin = any::<&Client>().admin();
    let _: Result<Producer, Error> = any::<&Client>().producer(any::<ProducerConfig>());
    let _: ConsumerBuilder = any::<&Client>().consumer();
    let _: GroupBuilder = any::<&Client>().group(any::<S>());
    let _: Result<BatchAck, Error> = output(any::<&Client>().append(
        any::<&str>(),
        any::<u32>(),
        any::<Option<u64>>(),
        any::<Vec<Record>>(),
    ));
}

fn client_config<S: Into<String>>() {
    implements!(ClientConfig: Clone, Debug, PartialEq, Eq, Default, Send, Sync, Unpin);
    let _: String = any::<ClientConfig>().endpoint;
    let _: String = any::<ClientConfig>().client_id;
    let _: Duration = any::<ClientConfig>().connect_timeout;
    let _: Duration = any::<ClientConfig>().request_timeout;
    let _: Duration = any::<ClientConfig>().keepalive_interval;
    let _: Duration = any::<ClientConfig>().backoff_initial;
    let _: Duration = any::<ClientConfig>().backoff_max;
    let _: ClientConfig = ClientConfig::new(any::<S>());
    let _: ClientConfig = ClientConfig::from_env();
    let _: ClientConfig = any::<ClientConfig>().client_id(any::<S>());
    let _: ClientConfig = any::<ClientConfig>().connect_timeout(any::<Duration>());
    let _: ClientConfig = any::<ClientConfig>().request_timeout(any::<Duration>());
    let _: ClientConfig = any::<ClientConfig>().backoff(any::<Duration>(), any::<Duration>());
    let _: Result<String, Error> = any::<&ClientConfig>().address();
    let _: Result<Vec<String>, Error> = any::<&ClientConfig>().addresses();
}

fn on_out_of_range() {
    implements!(OnOutOfRange: Clone, Copy, Debug, Default, PartialEq, Eq, Send, Sync, Unpin);
    let (OnOutOfRange::Error | OnOutOfRange::Earliest | OnOutOfRange::Latest) =
        any::<OnOutOfRange>();
}

fn consumer_builder<S: Into<String>>() {
    implements!(ConsumerBuilder: Clone, Debug, Send, Sync, Unpin);
    let _: ConsumerBuilder = any::<ConsumerBuilder>().topic(any::<S>(), any::<Position>());
    let _: ConsumerBuilder =
        any::<ConsumerBuilder>().partition(any::<S>(), any::<u32>(), any::<Position>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().until_latest(any::<bool>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().on_out_of_range(any::<OnOutOfRange>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().skip_data_loss(any::<bool>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().buffer_bytes_max(any::<u32>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().message_bytes_max(any::<u32>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().decoded_bytes_max(any::<usize>());
    let _: ConsumerBuilder = any::<ConsumerBuilder>().refresh_interval(any::<Duration>());
    let _: Result<Consumer, Error> = output(any::<ConsumerBuilder>().build());
}

fn consumer() {
    implements!(Consumer: Debug, Send, Sync, Unpin);
    let _: Result<Option<ConsumerBatch>, Error> = output(any::<&mut Consumer>().next_batch());
    let _: Result<Option<RawBatches>, Error> = output(any::<&mut Consumer>().next_raw());
    let _: Result<ConsumerRecord, Error> = item(any::<Consumer>().into_stream());
    let _: Result<(), Error> =
        output(any::<&mut Consumer>().seek(any::<&str>(), any::<u32>(), any::<Position>()));
    let _: Vec<PartitionProgress> = any::<&Consumer>().partitions();
    let _: Option<u64> = any::<&Consumer>().position(any::<&str>(), any::<u32>());
}

fn consumer_batch() {
    implements!(ConsumerBatch: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = ConsumerBatch {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        records: any::<Vec<ConsumerRecord>>(),
        next_offset: any::<u64>(),
        high_watermark: any::<u64>(),
    };
}

fn raw_batches() {
    implements!(RawBatches: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = RawBatches {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        batches: any::<Vec<Batch>>(),
        next_offset: any::<u64>(),
        high_watermark: any::<u64>(),
    };
}

fn partition_progress() {
    implements!(PartitionProgress: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = PartitionProgress {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        position: any::<u64>(),
        log_start_offset: any::<Option<u64>>(),
        high_watermark: any::<Option<u64>>(),
    };
}

fn error() {
    implements!(Error: Clone, Debug, std::error::Error, From<RecordError>, Send, Sync, Unpin);
    let _ = Error::Broker(any::<Box<BrokerError>>());
    let _ = Error::Connect {
        endpoint: any::<String>(),
        cause: any::<String>(),
    };
    let _ = Error::Connection {
        endpoint: any::<String>(),
        cause: any::<String>(),
    };
    let _ = Error::Timeout {
        endpoint: any::<String>(),
        after: any::<Duration>(),
    };
    let _ = Error::OffsetOutOfRange {
        topic: any::<String>(),
        partition: any::<u32>(),
        offset: any::<u64>(),
        log_start_offset: any::<u64>(),
        high_watermark: any::<u64>(),
    };
    let _ = Error::DataLoss {
        topic: any::<String>(),
        partition: any::<u32>(),
        start_offset: any::<u64>(),
        end_offset: any::<u64>(),
        object: any::<Option<String>>(),
    };
    let _ = Error::Unreadable {
        topic: any::<String>(),
        partition: any::<u32>(),
        offset: any::<u64>(),
        cause: any::<String>(),
    };
    let _ = Error::DecodedTooLarge {
        topic: any::<String>(),
        partition: any::<u32>(),
        start_offset: any::<u64>(),
        end_offset: any::<u64>(),
        limit: any::<usize>(),
    };
    let _ = Error::OutcomeUnknown {
        topic: any::<String>(),
        partition: any::<u32>(),
        records: any::<u32>(),
        cause: any::<String>(),
    };
    let _ = Error::DeliveryTimeout {
        topic: any::<String>(),
        partition: any::<u32>(),
        after: any::<Duration>(),
        cause: any::<String>(),
    };
    let _ = Error::NotSent {
        cause: any::<String>(),
    };
    let _ = Error::Fenced {
        name: any::<String>(),
    };
    let _ = Error::RecordTooLarge {
        bytes: any::<usize>(),
        limit: any::<usize>(),
        limit_name: any::<&'static str>(),
    };
    let _ = Error::NoSuchTopic {
        topic: any::<String>(),
    };
    let _ = Error::NoSuchPartition {
        topic: any::<String>(),
        partition: any::<u32>(),
        partitions: any::<u32>(),
    };
    let _ = Error::Record(any::<RecordError>());
    let _ = Error::InvalidConfig {
        message: any::<String>(),
    };
    let _ = Error::Protocol {
        message: any::<String>(),
    };
    let _ = Error::Closed;
    let _: bool = any::<&Error>().retriable();
    let _: &str = any::<&Error>().reason();
    let _: Option<&BrokerError> = any::<&Error>().broker();
}

fn broker_error() {
    implements!(BrokerError: Clone, Debug, PartialEq, Eq, std::error::Error, Send, Sync, Unpin);
    let _ = BrokerError {
        code: any::<Code>(),
        reason: any::<String>(),
        message: any::<String>(),
        metadata: any::<BTreeMap<String, String>>(),
        retriable: any::<bool>(),
        retry_after: any::<Option<Duration>>(),
    };
}

fn group_builder<S: Into<String>>() {
    implements!(GroupBuilder: Clone, Debug, Send, Sync, Unpin);
    let _: GroupBuilder = any::<GroupBuilder>().topic(any::<S>());
    let _: GroupBuilder = any::<GroupBuilder>().pattern(any::<S>());
    let _: GroupBuilder = any::<GroupBuilder>().start(any::<Position>());
    let _: GroupBuilder = any::<GroupBuilder>().instance_id(any::<S>());
    let _: GroupBuilder = any::<GroupBuilder>().session_timeout(any::<Duration>());
    let _: GroupBuilder = any::<GroupBuilder>().rebalance_timeout(any::<Duration>());
    let _: GroupBuilder = any::<GroupBuilder>().auto_commit(any::<Option<Duration>>());
    let _: GroupBuilder = any::<GroupBuilder>().processing_max(any::<Duration>());
    let _: GroupBuilder = any::<GroupBuilder>().buffer_bytes_max(any::<u32>());
    let _: GroupBuilder = any::<GroupBuilder>().decoded_bytes_max(any::<usize>());
    let _: Result<GroupConsumer, Error> = output(any::<GroupBuilder>().build());
}

fn group_event() {
    implements!(GroupEvent: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = GroupEvent::Batch(any::<ConsumerBatch>());
    let _ = GroupEvent::Assigned(any::<Vec<GroupPartition>>());
    let _ = GroupEvent::Revoked(any::<Vec<GroupPartition>>());
    let _ = GroupEvent::Lost(any::<Vec<GroupPartition>>());
    let (GroupEvent::Batch(_)
    | GroupEvent::Assigned(_)
    | GroupEvent::Revoked(_)
    | GroupEvent::Lost(_)) = any::<GroupEvent>();
}

fn group_partition() {
    implements!(GroupPartition: Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Send, Sync, Unpin);
    let _ = GroupPartition {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
    };
}

fn group_consumer() {
    implements!(GroupConsumer: Debug, Send, Sync, Unpin);
    let _: Result<ConsumerBatch, Error> = output(any::<&mut GroupConsumer>().next_batch());
    let _: Result<GroupEvent, Error> = output(any::<&mut GroupConsumer>().next_event());
    any::<&mut GroupConsumer>().mark(any::<&ConsumerRecord>());
    let _: Result<(), Error> = output(any::<&mut GroupConsumer>().commit());
    let _: Result<(), Error> =
        output(any::<&mut GroupConsumer>().seek(any::<&str>(), any::<u32>(), any::<Position>()));
    any::<&mut GroupConsumer>().pause(any::<Vec<GroupPartition>>());
    let _: Vec<GroupPartition> = any::<&GroupConsumer>().partitions();
    let _: String = any::<&GroupConsumer>().member_id();
    let _: Result<(), Error> = output(any::<GroupConsumer>().close());
}

fn acks() {
    implements!(Acks: Clone, Copy, Debug, Default, PartialEq, Eq, Send, Sync, Unpin);
    let (Acks::None | Acks::Leader | Acks::All) = any::<Acks>();
}

fn producer_config<S: Into<String>>() {
    implements!(ProducerConfig: Clone, Debug, PartialEq, Eq, Default, Send, Sync, Unpin);
    let _: Acks = any::<ProducerConfig>().acks;
    let _: Compression = any::<ProducerConfig>().compression;
    let _: usize = any::<ProducerConfig>().batch_bytes_max;
    let _: Duration = any::<ProducerConfig>().linger;
    let _: usize = any::<ProducerConfig>().buffer_bytes_max;
    let _: Duration = any::<ProducerConfig>().delivery_timeout;
    let _: bool = any::<ProducerConfig>().idempotent;
    let _: Option<String> = any::<ProducerConfig>().name;
    let _: usize = any::<ProducerConfig>().batches_in_flight_max;
    let _: bool = any::<ProducerConfig>().stop_on_failure;
    let _: Duration = any::<ProducerConfig>().refresh_interval;
    let _: ProducerConfig = ProducerConfig::new();
    let _: ProducerConfig = any::<ProducerConfig>().acks(any::<Acks>());
    let _: ProducerConfig = any::<ProducerConfig>().compression(any::<Compression>());
    let _: ProducerConfig = any::<ProducerConfig>().batch_bytes_max(any::<usize>());
    let _: ProducerConfig = any::<ProducerConfig>().linger(any::<Duration>());
    let _: ProducerConfig = any::<ProducerConfig>().buffer_bytes_max(any::<usize>());
    let _: ProducerConfig = any::<ProducerConfig>().delivery_timeout(any::<Duration>());
    let _: ProducerConfig = any::<ProducerConfig>().idempotent(any::<bool>());
    let _: ProducerConfig = any::<ProducerConfig>().name(any::<S>());
    let _: ProducerConfig = any::<ProducerConfig>().batches_in_flight_max(any::<usize>());
    let _: ProducerConfig = any::<ProducerConfig>().stop_on_failure(any::<bool>());
    let _: ProducerConfig = any::<ProducerConfig>().refresh_interval(any::<Duration>());
}

fn batch_delivery() {
    implements!(BatchDelivery: Clone, Debug, Future<Output = Result<BatchAck, Error>>, Send, Sync, Unpin);
}

fn delivery() {
    implements!(Delivery: Clone, Debug, Future<Output = Result<RecordMetadata, Error>>, Send, Sync, Unpin);
}

fn producer() {
    implements!(Producer: Clone, Debug, Send, Sync, Unpin);
    let _: Result<Delivery, Error> = output(any::<&Producer>().send(any::<ProducerRecord>()));
    let _: Result<BatchDelivery, Error> =
        output(any::<&Producer>().send_batch(any::<&str>(), any::<u32>(), any::<Batch>()));
    let _: Result<(), Error> = output(any::<&Producer>().flush());
    let _: Result<(), Error> = output(any::<Producer>().close());
}

fn producer_record<S: Into<String>, B: Into<Bytes>, A: Into<Arc<str>>>() {
    implements!(ProducerRecord: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = ProducerRecord {
        topic: any::<Arc<str>>(),
        partition: any::<Option<u32>>(),
        key: any::<Option<Bytes>>(),
        value: any::<Option<Bytes>>(),
        headers: any::<Vec<Header>>(),
        timestamp_ms: any::<Option<i64>>(),
    };
    let _: ProducerRecord = ProducerRecord::new(any::<A>(), any::<B>());
    let _: ProducerRecord = any::<ProducerRecord>().key(any::<B>());
    let _: ProducerRecord = any::<ProducerRecord>().partition(any::<u32>());
    let _: ProducerRecord = any::<ProducerRecord>().header(any::<S>(), any::<B>());
    let _: ProducerRecord = any::<ProducerRecord>().timestamp_ms(any::<i64>());
}

fn record_metadata() {
    implements!(RecordMetadata: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = RecordMetadata {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        offset: any::<Option<u64>>(),
        append_time_ms: any::<i64>(),
        duplicate: any::<bool>(),
    };
}

fn batch_ack() {
    implements!(BatchAck: Clone, Copy, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = BatchAck {
        partition: any::<u32>(),
        base_offset: any::<Option<u64>>(),
        last_offset: any::<Option<u64>>(),
        append_time_ms: any::<i64>(),
        duplicate: any::<bool>(),
    };
}

fn consumer_record() {
    implements!(ConsumerRecord: Clone, Debug, PartialEq, Eq, Send, Sync, Unpin);
    let _ = ConsumerRecord {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        offset: any::<u64>(),
        timestamp_ms: any::<i64>(),
        key: any::<Option<Bytes>>(),
        value: any::<Option<Bytes>>(),
        headers: any::<Vec<Header>>(),
    };
}

fn position() {
    implements!(Position: Clone, Copy, Debug, PartialEq, Eq, Into<headwater_proto::v1::Position>, Send, Sync, Unpin);
    let _ = Position::Offset(any::<u64>());
    let _ = Position::Timestamp(any::<i64>());
    let _ = Position::LastN(any::<u64>());
    let (Position::Offset(_)
    | Position::Timestamp(_)
    | Position::Earliest
    | Position::Latest
    | Position::LastN(_)) = any::<Position>();
}
