//! The SDK's error types.

use std::collections::BTreeMap;
use std::time::Duration;

pub use tonic::Code;

use crate::producer::FailedRecords;

/// The error type of all client operations.
///
/// The `Display` text describes the problem and, where possible, the remedy. Programs should match
/// on the variant or on [`reason`](Error::reason), not on the text.
///
/// # Examples
///
/// ```no_run
/// use headwater_client::Error;
///
/// # async fn example(admin: headwater_client::Admin) -> Result<(), Error> {
/// match admin.get_topic("orders").await {
///     Ok(topic) => println!("{} partitions", topic.partitions),
///     Err(error) if error.reason() == "TOPIC_NOT_FOUND" => println!("no such topic"),
///     Err(error) if error.retriable() => println!("try again later: {error}"),
///     Err(error) => return Err(error),
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The broker responded with an error.
    #[error("{0}")]
    Broker(Box<BrokerError>),
    /// No connection could be established.
    #[error("cannot connect to {endpoint}: {cause}{}", connect_hint(cause))]
    Connect {
        /// The address that was dialed.
        endpoint: String,
        /// The underlying error.
        cause: String,
    },
    /// The connection broke during a request. The request may or may not have taken effect.
    #[error("the connection to {endpoint} broke: {cause}")]
    Connection {
        /// The broker's address.
        endpoint: String,
        /// The underlying error.
        cause: String,
    },
    /// No response arrived in time. The request may or may not have taken effect.
    #[error("no answer from {endpoint} within {after:?}")]
    Timeout {
        /// The broker's address.
        endpoint: String,
        /// The timeout that expired.
        after: Duration,
    },
    /// A consumer's position is outside the partition's readable range.
    ///
    /// See [`OnOutOfRange`](crate::OnOutOfRange) for resetting it automatically.
    #[error(
        "{topic}/{partition}: offset {offset} is out of range, offsets {log_start_offset} to \
         {high_watermark} can be read; seek, or choose earliest or latest for this case"
    )]
    OffsetOutOfRange {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The consumer's position.
        offset: u64,
        /// The oldest readable offset.
        log_start_offset: u64,
        /// The exclusive end of the readable range.
        high_watermark: u64,
    },
    /// A range of records is damaged on the broker or in the tier, and no intact copy exists.
    ///
    /// See [`ConsumerBuilder::skip_data_loss`](crate::ConsumerBuilder::skip_data_loss) for skipping
    /// such ranges.
    #[error(
        "{topic}/{partition}: offsets {start_offset} to {end_offset} (exclusive) are damaged {}; \
         seek past them, or choose to skip such ranges",
        damage_location(object.as_deref())
    )]
    DataLoss {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The first damaged offset.
        start_offset: u64,
        /// The first offset after the damaged range.
        end_offset: u64,
        /// The tier object that is missing or corrupt. `None` if the damage is on the broker's
        /// disk.
        object: Option<String>,
    },
    /// A batch received from the broker is corrupt.
    #[error(
        "{topic}/{partition}: the batch read at offset {offset} is damaged: {cause}; read it \
         again, or seek past it"
    )]
    Unreadable {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The consumer's position.
        offset: u64,
        /// The decoding error.
        cause: String,
    },
    /// A batch decompresses to more than the consumer's
    /// [`decoded_bytes_max`](crate::ConsumerBuilder::decoded_bytes_max).
    #[error(
        "{topic}/{partition}: offsets {start_offset} to {end_offset} (exclusive) are one batch \
         that decompresses to more than the consumer's decoded_bytes_max of {limit} bytes; raise \
         that, or seek past them"
    )]
    DecodedTooLarge {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The first offset of the batch.
        start_offset: u64,
        /// The first offset after the batch.
        end_offset: u64,
        /// The limit in bytes.
        limit: usize,
    },
    /// The live records of a [`Table`](crate::Table) exceed its
    /// [`bytes_max`](crate::TableBuilder::bytes_max).
    #[error(
        "{topic}: the table exceeds its bytes_max of {limit} bytes at {keys} keys; raise that, or \
         read fewer partitions"
    )]
    TableTooLarge {
        /// The topic name.
        topic: String,
        /// The number of keys in the table when it reached the limit.
        keys: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// The records may or may not have been stored, and the producer will not resend them.
    ///
    /// Either a batch was sent but not acknowledged within the delivery timeout, or the broker no
    /// longer has this producer's state.
    #[error(
        "{topic}/{partition}: it is unknown whether records were stored, {records} in all: {cause}; read \
         the partition to find out before sending them again"
    )]
    OutcomeUnknown {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The number of affected records.
        records: u32,
        /// The reason the outcome is unknown.
        cause: String,
    },
    /// A batch was not stored within the delivery timeout. It is guaranteed not to be stored, so it
    /// is safe to send again.
    #[error("{topic}/{partition}: not stored within {after:?}: {cause}")]
    DeliveryTimeout {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The delivery timeout.
        after: Duration,
        /// The last error that prevented delivery.
        cause: String,
    },
    /// The record was not sent, because an earlier batch failed and
    /// [`stop_on_failure`](crate::ProducerConfig::stop_on_failure) is set. It is guaranteed not to
    /// be stored.
    #[error("not sent, since an earlier batch has failed: {cause}")]
    NotSent {
        /// The error of the earlier batch.
        cause: String,
    },
    /// Some of the records that [`flush_within`](crate::Producer::flush_within) waited for have
    /// failed. The [`reason`](Error::reason) is that of the first failure.
    #[error("records have failed, {records} in all{}", first_failure(failures))]
    #[non_exhaustive]
    RecordsFailed {
        /// The number of failed records, including those that are not listed.
        records: u64,
        /// The first failures, at most 100.
        failures: Vec<FailedRecords>,
    },
    /// [`flush_within`](crate::Producer::flush_within) has reached its deadline.
    #[error(
        "records are pending after {after:?}, {pending} in all; they are still being sent, so flush \
         again instead of sending them again"
    )]
    #[non_exhaustive]
    FlushTimeout {
        /// The timeout that expired.
        after: Duration,
        /// The number of records without an outcome.
        pending: u64,
    },
    /// A group member cannot commit, because it no longer has the partition.
    #[error(
        "{topic}/{partition}: the offset is not committed, because the partition is no longer \
         assigned to this member; its next owner receives the records again"
    )]
    #[non_exhaustive]
    PartitionLost {
        /// The full topic name.
        topic: String,
        /// The partition number.
        partition: u32,
    },
    /// A value cannot be encoded as JSON, or decoded from it.
    #[error("{message}")]
    #[non_exhaustive]
    InvalidJson {
        /// A description of the record and of the problem.
        message: String,
    },
    /// Another producer has taken over this producer's name. This producer has stopped permanently.
    #[error(
        "this producer was fenced: another producer took the name {name}; give each producer a \
         unique name, then restart this one"
    )]
    Fenced {
        /// The producer name.
        name: String,
    },
    /// A [`Job`](crate::Job) no longer holds the lock of its record, so its outcome is not confirmed.
    /// The record may be delivered again.
    #[error(
        "{topic}/{partition}: the lock of offset {offset} is lost: {cause}; the record may be delivered again"
    )]
    #[non_exhaustive]
    LockLost {
        /// The topic name.
        topic: String,
        /// The partition number.
        partition: u32,
        /// The record's offset.
        offset: u64,
        /// The reason that the lock has ended.
        cause: String,
    },
    /// A record exceeds the topic's `message_bytes_max` or the producer's `buffer_bytes_max`.
    #[error("a record of {bytes} bytes is larger than the limit of {limit} bytes ({limit_name})")]
    RecordTooLarge {
        /// The size of the record in bytes.
        bytes: usize,
        /// The limit in bytes.
        limit: usize,
        /// The name of the limit that was exceeded.
        limit_name: &'static str,
    },
    /// The topic does not exist.
    #[error("topic {topic} does not exist; create it, or check the name")]
    NoSuchTopic {
        /// The requested topic name.
        topic: String,
    },
    /// The topic exists, but the partition does not.
    #[error("{topic} has {partitions} partitions, there is no partition {partition}")]
    NoSuchPartition {
        /// The topic name.
        topic: String,
        /// The requested partition.
        partition: u32,
        /// The topic's partition count. Partitions are numbered from 0.
        partitions: u32,
    },
    /// A record cannot be encoded.
    #[error("{0}")]
    Record(#[from] headwater_record::RecordError),
    /// A setting or argument is invalid.
    #[error("{message}")]
    InvalidConfig {
        /// A description of the problem.
        message: String,
    },
    /// The broker's response violates the protocol.
    #[error("the broker violated the protocol: {message}")]
    Protocol {
        /// A description of the violation.
        message: String,
    },
    /// The producer, consumer or worker was closed.
    #[error("closed")]
    Closed,
}

/// An error returned by a broker, decoded from the gRPC status and its `google.rpc` details.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}{}", if reason.is_empty() { String::new() } else { format!(" ({reason})") })]
pub struct BrokerError {
    /// The gRPC status code.
    pub code: Code,
    /// A stable identifier in `UPPER_SNAKE_CASE`, such as `TOPIC_NOT_FOUND`. Empty if the response
    /// had none, which means that the server is not a Headwater broker.
    pub reason: String,
    /// A human-readable description.
    pub message: String,
    /// Machine-readable details, such as a limit, an offset or a range.
    pub metadata: BTreeMap<String, String>,
    /// Whether the same request may succeed later.
    pub retriable: bool,
    /// The delay that the broker requests before a retry.
    pub retry_after: Option<Duration>,
}

/// The errors of TLS name their own remedy.
fn connect_hint(cause: &str) -> &'static str {
    if cause.contains("; ") {
        ""
    } else {
        "; is a broker running there?"
    }
}

fn first_failure(failures: &[FailedRecords]) -> String {
    failures.first().map_or_else(String::new, |it| {
        format!(
            "; the first for {}/{}: {}",
            it.topic, it.partition, it.error
        )
    })
}

/// Describes the location of damaged records, for the error message.
fn damage_location(object: Option<&str>) -> String {
    match object {
        Some(object) => format!("in the tier, in object {object}"),
        None => "on the broker".to_owned(),
    }
}

impl Error {
    /// Returns whether the same request may succeed later.
    ///
    /// This is `false` if the request's outcome is unknown, because a retry could apply it twice.
    pub fn retriable(&self) -> bool {
        match self {
            Error::Broker(broker) => broker.retriable,
            Error::Connect { .. } | Error::DeliveryTimeout { .. } => true,
            _ => false,
        }
    }

    /// Whether an idempotent request may be retried.
    pub(crate) fn is_transient(&self) -> bool {
        self.retriable() || matches!(self, Error::Connection { .. } | Error::Timeout { .. })
    }

    /// Returns a stable identifier of the error in `UPPER_SNAKE_CASE`: the broker's reason, or one
    /// defined by this crate.
    pub fn reason(&self) -> &str {
        match self {
            Error::Broker(broker) => &broker.reason,
            Error::Connect { .. } => "CONNECT",
            Error::Connection { .. } => "CONNECTION",
            Error::Timeout { .. } => "TIMEOUT",
            Error::OffsetOutOfRange { .. } => "OFFSET_OUT_OF_RANGE",
            Error::DataLoss { .. } => "DATA_LOSS",
            Error::Unreadable { .. } => "UNREADABLE",
            Error::DecodedTooLarge { .. } => "DECODED_TOO_LARGE",
            Error::TableTooLarge { .. } => "TABLE_TOO_LARGE",
            Error::OutcomeUnknown { .. } => "OUTCOME_UNKNOWN",
            Error::DeliveryTimeout { .. } => "DELIVERY_TIMEOUT",
            Error::NotSent { .. } => "NOT_SENT",
            Error::RecordsFailed { failures, .. } => {
                failures.first().map_or("", |it| it.error.reason())
            }
            Error::FlushTimeout { .. } => "FLUSH_TIMEOUT",
            Error::PartitionLost { .. } => "NOT_ASSIGNED",
            Error::InvalidJson { .. } => "INVALID_JSON",
            Error::Fenced { .. } => "FENCED",
            Error::LockLost { .. } => "RECORD_NOT_LOCKED",
            Error::RecordTooLarge { .. } => "RECORD_TOO_LARGE",
            Error::NoSuchTopic { .. } => "TOPIC_NOT_FOUND",
            Error::NoSuchPartition { .. } => "PARTITION_NOT_FOUND",
            Error::Record(_) => "INVALID_RECORD",
            Error::InvalidConfig { .. } => "INVALID_CONFIG",
            Error::Protocol { .. } => "PROTOCOL",
            Error::Closed => "CLOSED",
        }
    }

    /// Returns the broker's error if this is [`Error::Broker`].
    pub fn broker(&self) -> Option<&BrokerError> {
        match self {
            Error::Broker(broker) => Some(broker),
            _ => None,
        }
    }

    /// The address of the correct leader or coordinator, if the broker named one.
    pub(crate) fn leader(&self) -> Option<&str> {
        let broker = self.broker()?;
        if !matches!(&*broker.reason, "NOT_LEADER" | "NOT_COORDINATOR") {
            return None;
        }
        let address = broker.metadata.get("leader_address")?;
        Some(address.as_str()).filter(|address| !address.is_empty())
    }

    /// The topic and partition that the error refers to, if any.
    pub(crate) fn topic_partition(&self) -> Option<(&str, u32)> {
        match self {
            Error::DataLoss {
                topic, partition, ..
            }
            | Error::Unreadable {
                topic, partition, ..
            }
            | Error::DecodedTooLarge {
                topic, partition, ..
            } => Some((topic, *partition)),
            Error::Broker(broker) => {
                let partition = broker.metadata.get("partition")?.parse().ok()?;
                Some((broker.metadata.get("topic")?, partition))
            }
            _ => None,
        }
    }

    /// The error for a commit that the broker has turned into an abort.
    pub(crate) fn transaction_aborted() -> Error {
        Error::Broker(Box::new(BrokerError {
            code: Code::Aborted,
            reason: "TRANSACTION_ABORTED".to_owned(),
            message:
                "the transaction was aborted by its timeout, an administrator or a loss of records"
                    .to_owned(),
            metadata: BTreeMap::new(),
            retriable: false,
            retry_after: None,
        }))
    }

    pub(crate) fn protocol(message: impl Into<String>) -> Error {
        Error::Protocol {
            message: message.into(),
        }
    }

    pub(crate) fn invalid_config(message: impl Into<String>) -> Error {
        Error::InvalidConfig {
            message: message.into(),
        }
    }
}
