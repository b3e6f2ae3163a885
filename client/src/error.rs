//! What can go wrong, with the facts.

use std::collections::BTreeMap;
use std::time::Duration;

pub use tonic::Code;

/// What went wrong. The text says what, why and what to do; the fields are for programs.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The broker answered, with an error.
    #[error("{0}")]
    Broker(Box<BrokerError>),
    /// No connection came about.
    #[error("cannot connect to {endpoint}: {cause}; is a broker running there?")]
    Connect {
        /// Where to.
        endpoint: String,
        /// Why not.
        cause: String,
    },
    /// The connection broke during a call; whether the call had an effect is unknown.
    #[error("the connection to {endpoint} broke: {cause}")]
    Connection {
        /// Where to.
        endpoint: String,
        /// What was seen.
        cause: String,
    },
    /// No answer in time; whether the call had an effect is unknown.
    #[error("no answer from {endpoint} within {after:?}")]
    Timeout {
        /// Where to.
        endpoint: String,
        /// The bound.
        after: Duration,
    },
    /// A consumer's position cannot be read.
    #[error(
        "{topic}/{partition}: offset {offset} is out of range, offsets {log_start_offset} to \
         {high_watermark} can be read; seek, or choose earliest or latest for this case"
    )]
    OffsetOutOfRange {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// The position.
        offset: u64,
        /// The oldest offset that can be read.
        log_start_offset: u64,
        /// The end of what can be read.
        high_watermark: u64,
    },
    /// The broker's or the tier's copy of these records is damaged and there is no other.
    #[error(
        "{topic}/{partition}: offsets {start_offset} to {end_offset} (exclusive) are damaged {}; \
         seek past them, or choose to skip such ranges",
        place(object.as_deref())
    )]
    DataLoss {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// First damaged offset.
        start_offset: u64,
        /// First offset behind the damage.
        end_offset: u64,
        /// The object of the tier that is missing or not what it was; absent: the damage is on
        /// the broker's disk.
        object: Option<String>,
    },
    /// What the broker sent of a partition is damaged.
    #[error(
        "{topic}/{partition}: the batch read at offset {offset} is damaged: {cause}; read it \
         again, or seek past it"
    )]
    Unreadable {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// The position.
        offset: u64,
        /// What is wrong.
        cause: String,
    },
    /// A batch takes more memory than the consumer may use to open it.
    #[error(
        "{topic}/{partition}: offsets {start_offset} to {end_offset} (exclusive) are one batch \
         that decompresses to more than the consumer's decoded_bytes_max of {limit} bytes; raise \
         that, or seek past them"
    )]
    DecodedTooLarge {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// First offset of the batch.
        start_offset: u64,
        /// First offset behind the batch.
        end_offset: u64,
        /// The limit in bytes.
        limit: usize,
    },
    /// A batch was sent and its answer never came within the delivery timeout, or the broker has
    /// forgotten this producer. The records may be stored or not; they are not sent again.
    #[error(
        "{topic}/{partition}: it is unknown whether records were stored, {records} in all: {cause}; read \
         the partition to find out before sending them again"
    )]
    OutcomeUnknown {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// How many records.
        records: u32,
        /// Why it is unknown.
        cause: String,
    },
    /// A batch could not be stored within the delivery timeout. It certainly is not stored.
    #[error("{topic}/{partition}: not stored within {after:?}: {cause}")]
    DeliveryTimeout {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// The delivery timeout.
        after: Duration,
        /// What stood in the way.
        cause: String,
    },
    /// An earlier batch has failed, and the producer was asked to
    /// [stop there](crate::ProducerConfig::stop_on_failure). The record certainly is not stored.
    #[error("not sent, since an earlier batch has failed: {cause}")]
    NotSent {
        /// Why the earlier batch has failed.
        cause: String,
    },
    /// Somebody else has taken this producer's name, and it has stopped for good.
    #[error(
        "this producer was fenced: another producer took the name {name}; give each producer a \
         unique name, then restart this one"
    )]
    Fenced {
        /// The name.
        name: String,
    },
    /// A record is larger than a batch may be, or than the producer's buffer.
    #[error("a record of {bytes} bytes is larger than the limit of {limit} bytes ({limit_name})")]
    RecordTooLarge {
        /// Its size.
        bytes: usize,
        /// The limit.
        limit: usize,
        /// Which limit.
        limit_name: &'static str,
    },
    /// There is no such topic.
    #[error("topic {topic} does not exist; create it, or check the name")]
    NoSuchTopic {
        /// What was asked for.
        topic: String,
    },
    /// The topic has no such partition.
    #[error("{topic} has {partitions} partitions, there is no partition {partition}")]
    NoSuchPartition {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// How many there are, numbered from 0.
        partitions: u32,
    },
    /// A record cannot be encoded.
    #[error("{0}")]
    Record(#[from] headwater_record::RecordError),
    /// A setting cannot work.
    #[error("{message}")]
    InvalidConfig {
        /// Which, and why.
        message: String,
    },
    /// The broker said something that the contract does not allow.
    #[error("the broker broke the protocol: {message}")]
    Protocol {
        /// What it said.
        message: String,
    },
    /// The producer or consumer was closed.
    #[error("closed")]
    Closed,
}

/// What the broker said, from gRPC status and `google.rpc` details.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}{}", if reason.is_empty() { String::new() } else { format!(" ({reason})") })]
pub struct BrokerError {
    /// The gRPC code.
    pub code: Code,
    /// Stable, UPPER_SNAKE; empty if the answer had none (not a Headwater broker).
    pub reason: String,
    /// For people.
    pub message: String,
    /// Facts by name: the limit, the actual offset, the bounds.
    pub metadata: BTreeMap<String, String>,
    /// Whether the very same request may succeed later.
    pub retriable: bool,
    /// How long the broker asks to wait first.
    pub retry_after: Option<Duration>,
}

/// Where a record was damaged, for people.
fn place(object: Option<&str>) -> String {
    match object {
        Some(object) => format!("in the tier, in object {object}"),
        None => "on the broker".to_owned(),
    }
}

impl Error {
    /// Whether the same request may succeed later. False when the outcome is unknown.
    pub fn retriable(&self) -> bool {
        match self {
            Error::Broker(broker) => broker.retriable,
            Error::Connect { .. } | Error::DeliveryTimeout { .. } => true,
            _ => false,
        }
    }

    /// Whether a call that has no effect, or the same effect twice, may be tried again.
    pub(crate) fn is_transient(&self) -> bool {
        self.retriable() || matches!(self, Error::Connection { .. } | Error::Timeout { .. })
    }

    /// Stable, UPPER_SNAKE: the broker's reason, or one of this crate.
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
            Error::OutcomeUnknown { .. } => "OUTCOME_UNKNOWN",
            Error::DeliveryTimeout { .. } => "DELIVERY_TIMEOUT",
            Error::NotSent { .. } => "NOT_SENT",
            Error::Fenced { .. } => "FENCED",
            Error::RecordTooLarge { .. } => "RECORD_TOO_LARGE",
            Error::NoSuchTopic { .. } => "TOPIC_NOT_FOUND",
            Error::NoSuchPartition { .. } => "PARTITION_NOT_FOUND",
            Error::Record(_) => "INVALID_RECORD",
            Error::InvalidConfig { .. } => "INVALID_CONFIG",
            Error::Protocol { .. } => "PROTOCOL",
            Error::Closed => "CLOSED",
        }
    }

    /// What the broker said, if it did.
    pub fn broker(&self) -> Option<&BrokerError> {
        match self {
            Error::Broker(broker) => Some(broker),
            _ => None,
        }
    }

    /// Where the broker is that should have been asked, if this one said so.
    pub(crate) fn leader(&self) -> Option<&str> {
        let broker = self.broker()?;
        if !matches!(&*broker.reason, "NOT_LEADER" | "NOT_COORDINATOR") {
            return None;
        }
        let address = broker.metadata.get("leader_address")?;
        Some(address.as_str()).filter(|address| !address.is_empty())
    }

    /// The topic and the partition that it is about, if it is about one.
    pub(crate) fn place(&self) -> Option<(&str, u32)> {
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
