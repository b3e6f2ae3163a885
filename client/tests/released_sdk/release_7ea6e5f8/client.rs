//! The crate root, without the record types.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_client::types::{
    Action, CheckPermissionResponse, GetClusterResponse, GetHealthResponse, GetIdentityResponse,
    GetSecurityResponse, ListPartitionsResponse, Principal, ResourceKind, SecurityChange,
    TransactionDescription, UpgradePlan,
};
use headwater_client::{
    Acks, Admin, Batch, BatchAck, BatchDelivery, BrokerError, Client, ClientConfig, Code,
    CommitOutcome, Compression, Consumer, ConsumerBatch, ConsumerBuilder, ConsumerRecord,
    Credentials, Delivery, Error, GroupBuilder, GroupConsumer, GroupEvent, GroupPartition, Header,
    OnOutOfRange, PartitionProgress, Position, Producer, ProducerConfig, ProducerRecord,
    RawBatches, RecordMetadata, ResetTo, Table, TableBuilder, Transaction, TransactionConfig,
    TransactionalProducer,
};
use headwater_proto::v1;

use crate::{any, output};

fn acks() {
    implements!(Acks: Clone, Copy, Debug, Default, PartialEq, Eq, Send);
    let (Acks::None | Acks::Leader | Acks::All) = any::<Acks>();
}

fn admin() {
    implements!(Admin: Clone, Debug, Send);
    let _: Result<GetHealthResponse, Error> = output(any::<&Admin>().broker_health());
    let _: Result<v1::GetOverviewResponse, Error> = output(any::<&Admin>().overview(any::<u16>()));
    let _: Result<UpgradePlan, Error> =
        output(any::<&Admin>().upgrade_cluster(any::<Option<i32>>(), any::<bool>()));
    let _: Result<ListPartitionsResponse, Error> =
        output(any::<&Admin>().describe_partitions(any::<&str>()));
    let _: Result<(Admin, GetClusterResponse), Error> = output(any::<&Admin>().reporter());
    let _: Result<GetIdentityResponse, Error> = output(any::<&Admin>().identity());
    let _: Result<v1::CreateConsoleLinkResponse, Error> = output(any::<&Admin>().console_link());
    let _: Result<CheckPermissionResponse, Error> = output(any::<&Admin>().check_permission(
        any::<Option<&str>>(),
        any::<Action>(),
        any::<ResourceKind>(),
        any::<&str>(),
    ));
    let _: Result<GetSecurityResponse, Error> = output(any::<&Admin>().security());
    let _: Result<Vec<Principal>, Error> =
        output(any::<&Admin>().list_principals(any::<Option<&str>>()));
    let _: Result<bool, Error> =
        output(any::<&Admin>().change_security(any::<Vec<SecurityChange>>()));
    let _: Result<SecurityChange, Error> =
        output(any::<&Admin>().password_change(any::<&str>(), any::<&str>(), any::<Duration>()));
    let _: Result<Vec<TransactionDescription>, Error> =
        output(any::<&Admin>().list_transactions(any::<Option<&str>>(), any::<bool>()));
    let _: Result<TransactionDescription, Error> =
        output(any::<&Admin>().describe_transaction(any::<&str>()));
    let _: Result<(), Error> = output(any::<&Admin>().abort_transaction(any::<&str>()));
}

fn batch_ack() {
    implements!(BatchAck: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = BatchAck {
        partition: any::<u32>(),
        base_offset: any::<Option<u64>>(),
        last_offset: any::<Option<u64>>(),
        append_time_ms: any::<i64>(),
        duplicate: any::<bool>(),
    };
}

fn batch_delivery() {
    implements!(BatchDelivery: Clone, Send);
}

fn broker_error() {
    implements!(BrokerError: Clone, Debug, PartialEq, Eq, std::error::Error, Send);
    let _ = BrokerError {
        code: any::<Code>(),
        reason: any::<String>(),
        message: any::<String>(),
        metadata: any::<BTreeMap<String, String>>(),
        retriable: any::<bool>(),
        retry_after: any::<Option<Duration>>(),
    };
}

fn client() {
    implements!(Client: Clone, Debug, Send);
    let _: Result<TransactionalProducer, Error> =
        output(any::<&Client>().transactional_producer(any::<TransactionConfig>()));
    let _: TableBuilder = any::<&Client>().table(any::<&str>());
}

fn client_config() {
    implements!(ClientConfig: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<ClientConfig>().endpoint;
    let _: Option<PathBuf> = any::<ClientConfig>().ca_file;
    let _: Option<(PathBuf, PathBuf)> = any::<ClientConfig>().client_certificate;
    let _: Option<Credentials> = any::<ClientConfig>().credentials;
    let _: bool = any::<ClientConfig>().tls_terminated_elsewhere;
    let _: bool = any::<ClientConfig>().internal_listener;
    let _: String = any::<ClientConfig>().client_id;
    let _: Option<String> = any::<ClientConfig>().rack;
    let _: bool = any::<ClientConfig>().read_uncommitted;
    let _: Duration = any::<ClientConfig>().connect_timeout;
    let _: Duration = any::<ClientConfig>().request_timeout;
    let _: Duration = any::<ClientConfig>().keepalive_interval;
    let _: Duration = any::<ClientConfig>().backoff_initial;
    let _: Duration = any::<ClientConfig>().backoff_max;
    let _: ClientConfig = any::<ClientConfig>().ca_file(any::<&Path>());
    let _: ClientConfig = any::<ClientConfig>().client_certificate(any::<&Path>(), any::<&Path>());
    let _: ClientConfig = any::<ClientConfig>().credentials(any::<Credentials>());
    let _: ClientConfig = any::<ClientConfig>().rack(any::<&str>());
    let _: ClientConfig = any::<ClientConfig>().read_uncommitted(any::<bool>());
    let _: bool = any::<&ClientConfig>().uses_tls();
}

fn commit_outcome() {
    implements!(CommitOutcome: Clone, Debug, Send);
    let _ = CommitOutcome::Aborted(any::<Error>());
    let _ = CommitOutcome::Unknown(any::<Error>());
    let (CommitOutcome::Committed | CommitOutcome::Aborted(..) | CommitOutcome::Unknown(..)) =
        any::<CommitOutcome>();
    let _: Result<(), Error> = any::<CommitOutcome>().into_result();
}

fn consumer() {
    implements!(Consumer: Debug, Send);
    let _: Result<Option<ConsumerBatch>, Error> = output(any::<&mut Consumer>().next_progress());
}

fn consumer_batch() {
    implements!(ConsumerBatch: Clone, Debug, PartialEq, Eq, Send);
    let _ = ConsumerBatch {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        records: any::<Vec<ConsumerRecord>>(),
        next_offset: any::<u64>(),
        high_watermark: any::<u64>(),
    };
}

fn consumer_builder() {
    implements!(ConsumerBuilder: Clone, Debug, Send);
}

fn consumer_record() {
    implements!(ConsumerRecord: Clone, Debug, PartialEq, Eq, Send);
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

fn credentials() {
    implements!(Credentials: Clone, Send);
    let _: Credentials = Credentials::password(any::<&str>(), any::<&str>());
    let _: Credentials = Credentials::password_file(any::<&str>(), any::<&Path>());
    let _: Credentials = Credentials::token_file(any::<&Path>());
    let _: Credentials = Credentials::token_source(any::<fn() -> String>());
    let _: Result<String, Error> = Credentials::read_secret(any::<&Path>());
}

fn delivery() {
    implements!(Delivery: Clone, Debug, Send);
}

fn error() {
    implements!(Error: Clone, Debug, std::error::Error, Send);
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
    let _ = Error::TableTooLarge {
        topic: any::<String>(),
        keys: any::<usize>(),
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
    let _ = Error::Record(any::<headwater_record::RecordError>());
    let _ = Error::InvalidConfig {
        message: any::<String>(),
    };
    let _ = Error::Protocol {
        message: any::<String>(),
    };
    let _ = Error::Closed;
}

fn group_builder() {
    implements!(GroupBuilder: Clone, Debug, Send);
}

fn group_consumer() {
    implements!(GroupConsumer: Debug, Send);
}

fn group_event() {
    implements!(GroupEvent: Clone, Debug, PartialEq, Eq, Send);
    let _ = GroupEvent::Batch(any::<ConsumerBatch>());
    let _ = GroupEvent::Assigned(any::<Vec<GroupPartition>>());
    let _ = GroupEvent::Revoked(any::<Vec<GroupPartition>>());
    let _ = GroupEvent::Lost(any::<Vec<GroupPartition>>());
    let (GroupEvent::Batch(..)
    | GroupEvent::Assigned(..)
    | GroupEvent::Revoked(..)
    | GroupEvent::Lost(..)) = any::<GroupEvent>();
}

fn group_partition() {
    implements!(GroupPartition: Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Send);
    let _ = GroupPartition {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
    };
}

fn on_out_of_range() {
    implements!(OnOutOfRange: Clone, Copy, Debug, Default, PartialEq, Eq, Send);
    let (OnOutOfRange::Error | OnOutOfRange::Earliest | OnOutOfRange::Latest) =
        any::<OnOutOfRange>();
}

fn partition_progress() {
    implements!(PartitionProgress: Clone, Debug, PartialEq, Eq, Send);
    let _ = PartitionProgress {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        position: any::<u64>(),
        log_start_offset: any::<Option<u64>>(),
        high_watermark: any::<Option<u64>>(),
    };
}

fn position() {
    implements!(Position: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = Position::Offset(any::<u64>());
    let _ = Position::Timestamp(any::<i64>());
    let _ = Position::LastN(any::<u64>());
    let (Position::Offset(..)
    | Position::Timestamp(..)
    | Position::Earliest
    | Position::Latest
    | Position::LastN(..)) = any::<Position>();
}

fn producer() {
    implements!(Producer: Clone, Debug, Send);
}

fn producer_config() {
    implements!(ProducerConfig: Clone, Debug, PartialEq, Eq, Send);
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
}

fn producer_record() {
    implements!(ProducerRecord: Clone, Debug, PartialEq, Eq, Send);
    let _ = ProducerRecord {
        topic: any::<Arc<str>>(),
        partition: any::<Option<u32>>(),
        key: any::<Option<Bytes>>(),
        value: any::<Option<Bytes>>(),
        headers: any::<Vec<Header>>(),
        timestamp_ms: any::<Option<i64>>(),
    };
}

fn raw_batches() {
    implements!(RawBatches: Clone, Debug, PartialEq, Eq, Send);
    let _ = RawBatches {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        batches: any::<Vec<Batch>>(),
        next_offset: any::<u64>(),
        high_watermark: any::<u64>(),
    };
}

fn record_metadata() {
    implements!(RecordMetadata: Clone, Debug, PartialEq, Eq, Send);
    let _ = RecordMetadata {
        topic: any::<Arc<str>>(),
        partition: any::<u32>(),
        offset: any::<Option<u64>>(),
        append_time_ms: any::<i64>(),
        duplicate: any::<bool>(),
    };
}

fn reset_to() {
    implements!(ResetTo: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = ResetTo::Position(any::<Position>());
    let _ = ResetTo::Shift(any::<i64>());
    let (ResetTo::Position(..) | ResetTo::Shift(..)) = any::<ResetTo>();
}

fn table() {
    implements!(Table: Debug, Send);
    let _: Option<&ConsumerRecord> = any::<&Table>().get(any::<&str>());
    let _: Option<&ConsumerRecord> = any::<&Table>().iter().next();
    let _: usize = any::<&Table>().len();
    let _: bool = any::<&Table>().is_empty();
    let _: u64 = any::<&Table>().keyless_records();
    let _: Result<Vec<ConsumerRecord>, Error> = output(any::<&mut Table>().next_changes());
}

fn table_builder() {
    implements!(TableBuilder: Clone, Debug, Send);
    let _: TableBuilder = any::<TableBuilder>().partitions(any::<Vec<u32>>());
    let _: TableBuilder = any::<TableBuilder>().bytes_max(any::<usize>());
    let _: Result<Table, Error> = output(any::<TableBuilder>().build());
}

fn transaction() {
    implements!(Transaction<'static>: Debug, Send);
    let _: Result<(), Error> = output(any::<&mut Transaction>().send(any::<ProducerRecord>()));
    let _: Result<(), Error> =
        any::<&mut Transaction>().consumed(any::<&GroupConsumer>(), any::<&ConsumerBatch>());
    let _: CommitOutcome = output(any::<Transaction>().commit());
    let _: Result<(), Error> = output(any::<Transaction>().abort());
}

fn transaction_config() {
    implements!(TransactionConfig: Clone, Debug, Send);
    let _: String = any::<TransactionConfig>().id;
    let _: Duration = any::<TransactionConfig>().timeout;
    let _: Compression = any::<TransactionConfig>().compression;
    let _: TransactionConfig = TransactionConfig::new(any::<&str>());
    let _: TransactionConfig = any::<TransactionConfig>().timeout(any::<Duration>());
    let _: TransactionConfig = any::<TransactionConfig>().compression(any::<Compression>());
}

fn transactional_producer() {
    implements!(TransactionalProducer: Debug, Send);
    let _: Result<Transaction<'_>, Error> = output(any::<&mut TransactionalProducer>().begin());
}
