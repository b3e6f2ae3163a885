//! Why the broker refuses a request, in its own words, with all that clients are told of it. Each protocol only maps codes.

use std::collections::HashMap;
use std::ops::Range;

use headwater_core::group;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{KafkaConfigError, Refused};
use headwater_core::names::NameError;
use headwater_core::reason::{Facts, Reason};
use headwater_core::replica::Refusal;
use headwater_log::LogError;
use headwater_record::{LeaderEpoch, Offset, RecordError};
use headwater_tier::TierError;
use uuid::Uuid;

use crate::auth::ResourceKind;

/// Why a request, or one entry of it, was refused.
#[derive(Debug, thiserror::Error)]
pub enum BrokerError {
    /// A field of the request is wrong.
    #[error("{field}: {message}")]
    Invalid {
        /// Path of the field, as in the proto.
        field: String,
        /// What is wrong, the limit, what to do.
        message: String,
    },
    /// A setting is wrong.
    #[error("{name} {problem}")]
    Setting {
        /// The setting, as the protocol calls it.
        name: String,
        /// What is wrong, the limit, what to do; read after the name.
        problem: String,
    },
    /// A name is wrong.
    #[error("{field}: {source}")]
    Name {
        /// Path of the field, as in the proto.
        field: &'static str,
        /// What is wrong with it.
        source: NameError,
    },
    /// Kafka rejects a new topic whose name differs from an existing one only in `.` and `_`.
    #[error(
        "topic {name} differs from the existing topic {other} only in . and _; choose another name"
    )]
    SimilarTopicName {
        /// The new topic.
        name: String,
        /// The existing topic.
        other: String,
    },
    /// Bytes are not a batch, or records do not make one.
    #[error("the batch is not valid: {0}")]
    Batch(#[from] RecordError),
    /// No such topic.
    #[error("topic {topic} does not exist{}", suggestion(nearest))]
    TopicNotFound {
        /// What was asked for.
        topic: String,
        /// Names that look like it.
        nearest: Vec<String>,
    },
    /// The topic that was meant is gone, and another one has its name.
    #[error("topic {topic} was deleted and created again, with id {id}")]
    TopicReplaced {
        /// The topic.
        topic: String,
        /// The present one's.
        id: Uuid,
    },
    /// No such partition.
    #[error("topic {topic} has partitions 0 to {}, not {partition}", partitions - 1)]
    PartitionNotFound {
        /// The topic.
        topic: String,
        /// What was asked for.
        partition: i32,
        /// How many there are.
        partitions: u32,
    },
    /// The partition is there, but its log could not be opened.
    #[error("partition {partition} of topic {topic} is offline; GetHealth says why")]
    PartitionOffline {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
    },
    /// Another broker leads the partition.
    #[error("partition {partition} of topic {topic} is led by broker {leader}")]
    LedElsewhere {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// Who leads it.
        leader: BrokerId,
        /// Where clients connect to that one; empty if it is not known.
        address: String,
    },
    /// The replica has refused.
    #[error("{refusal} (topic {topic}, partition {partition})")]
    Refused {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// Why.
        refusal: Refusal,
    },
    /// Another broker has refused what was handed on to it.
    #[error("{message}")]
    Told {
        /// Its reason.
        reason: Reason,
        /// Its words, with what to do.
        message: String,
        /// Facts by name.
        facts: HashMap<String, String>,
        /// The records that cannot be read, if that is what is wrong.
        lost: Option<Range<Offset>>,
    },
    /// The reader's leader epoch is not the leader's.
    #[error("leader epoch is {}, the request says {}", actual.0, asked.0)]
    WrongEpoch {
        /// What the reader knows.
        asked: LeaderEpoch,
        /// What is so.
        actual: LeaderEpoch,
    },
    /// The offset cannot be read.
    #[error(
        "offset {asked} of topic {topic}, partition {partition} is out of range: valid offsets \
         are {start} to {end}"
    )]
    OffsetOutOfRange {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// What was asked for.
        asked: i64,
        /// The log start offset.
        start: Offset,
        /// The high watermark.
        end: Offset,
    },
    /// Reading from the log failed.
    #[error("reading topic {topic}, partition {partition} failed: {source}")]
    Read {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// Why.
        source: LogError,
    },
    /// A batch is whole and cannot be opened.
    #[error("a batch of topic {topic}, partition {partition} cannot be decoded: {source}")]
    Unreadable {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// Its records.
        range: Range<Offset>,
        /// Why.
        source: RecordError,
    },
    /// Reading from the tier failed.
    #[error("reading topic {topic}, partition {partition} failed: {source}")]
    Tier {
        /// The topic.
        topic: String,
        /// The partition.
        partition: u32,
        /// Why.
        source: TierError,
    },
    /// There is no tier.
    #[error("this cluster has no tier; set tier.url to upload sealed segments to object storage")]
    TierNotConfigured,
    /// The metadata has refused a change.
    #[error(transparent)]
    Metadata(#[from] Refused),
    /// No majority of the quorum can be reached.
    #[error("the metadata quorum has no leader")]
    NoQuorum,
    /// The quorum's leader was lost while it had the command.
    #[error("the quorum lost its leader; the change may or may not be applied")]
    CommandUnknown,
    /// Another broker coordinates the group.
    #[error("the group is coordinated by broker {leader}")]
    CoordinatedElsewhere {
        /// Who does.
        leader: BrokerId,
        /// Where clients connect to that one; empty if it is not known.
        address: String,
    },
    /// The coordinator of a group has refused.
    #[error(transparent)]
    Group(Box<group::Refusal>),
    /// The client has sent more than its credit.
    #[error("{unacked} bytes are unacknowledged on this stream, the credit is {credit}")]
    CreditExceeded {
        /// Bytes in flight.
        unacked: usize,
        /// The bound.
        credit: usize,
    },
    /// The broker is about to stop.
    #[error("the broker is about to stop")]
    Draining,
    /// The disk is full; the metadata could not grow.
    #[error("storage is full")]
    StorageFull,
    /// The data directory has failed.
    #[error("the data directory has failed: {0}")]
    StorageFailed(String),
    /// The authoriser says no.
    #[error("{principal} may not {action} {resource}")]
    Denied {
        /// Who.
        principal: String,
        /// What.
        action: &'static str,
        /// On what kind of thing.
        kind: ResourceKind,
        /// On what.
        resource: String,
    },
}

impl From<group::Refusal> for BrokerError {
    fn from(refusal: group::Refusal) -> BrokerError {
        BrokerError::Group(Box::new(refusal))
    }
}

impl BrokerError {
    /// A field of the request is wrong.
    pub fn invalid(field: impl Into<String>, message: impl Into<String>) -> BrokerError {
        BrokerError::Invalid {
            field: field.into(),
            message: message.into(),
        }
    }
}

impl From<KafkaConfigError> for BrokerError {
    fn from(error: KafkaConfigError) -> BrokerError {
        BrokerError::Setting {
            name: error.key,
            problem: error.problem,
        }
    }
}

impl BrokerError {
    /// The stable reason.
    pub fn reason(&self) -> Reason {
        match self {
            BrokerError::Invalid { .. } => Reason::InvalidField,
            BrokerError::Setting { .. } => Reason::InvalidConfig,
            BrokerError::Name { .. } => Reason::InvalidName,
            BrokerError::SimilarTopicName { .. } => Reason::TopicNameCollides,
            BrokerError::Batch(_) => Reason::InvalidBatch,
            BrokerError::TopicNotFound { .. } => Reason::TopicNotFound,
            BrokerError::TopicReplaced { .. } => Reason::TopicReplaced,
            BrokerError::PartitionNotFound { .. } => Reason::PartitionNotFound,
            BrokerError::PartitionOffline { .. } => Reason::PartitionOffline,
            BrokerError::LedElsewhere { .. } => Reason::NotLeader,
            BrokerError::Refused { refusal, .. } => refusal.reason(),
            BrokerError::Told { reason, .. } => *reason,
            BrokerError::WrongEpoch { asked, actual } if asked < actual => {
                Reason::FencedLeaderEpoch
            }
            BrokerError::WrongEpoch { .. } => Reason::UnknownLeaderEpoch,
            BrokerError::OffsetOutOfRange { .. } => Reason::OffsetOutOfRange,
            BrokerError::Read { source, .. } => match source {
                LogError::DataLoss { .. } => Reason::DataLoss,
                _ => Reason::ReadFailed,
            },
            BrokerError::Tier { source, .. } => match source {
                TierError::DataLoss { .. } => Reason::DataLoss,
                TierError::Damaged { .. } => Reason::TierManifestDamaged,
                _ => Reason::TierUnavailable,
            },
            BrokerError::Unreadable { .. } => Reason::DataLoss,
            BrokerError::TierNotConfigured => Reason::TierNotConfigured,
            BrokerError::Metadata(refused) => refused.reason(),
            BrokerError::NoQuorum => Reason::QuorumLost,
            BrokerError::CommandUnknown => Reason::ChangeUnknown,
            BrokerError::CoordinatedElsewhere { .. } => Reason::NotCoordinator,
            BrokerError::Group(refusal) => refusal.reason(),
            BrokerError::CreditExceeded { .. } => Reason::CreditExceeded,
            BrokerError::Draining => Reason::Draining,
            BrokerError::StorageFull => Reason::StorageFull,
            BrokerError::StorageFailed(_) => Reason::StorageFailed,
            BrokerError::Denied { .. } => Reason::Denied,
        }
    }

    /// What is wrong, and what to do.
    pub fn message(&self) -> String {
        match self.reason().remedy() {
            _ if matches!(self, BrokerError::Told { .. }) => self.to_string(),
            "" => self.to_string(),
            remedy => format!("{self}: {remedy}"),
        }
    }

    /// Path of the field that is at fault, if one is.
    pub fn field(&self) -> Option<&str> {
        match self {
            BrokerError::Invalid { field, .. } => Some(field),
            BrokerError::Setting { name, .. } => Some(name),
            BrokerError::Name { field, .. } => Some(field),
            BrokerError::Batch(_) => Some("batch"),
            BrokerError::Refused { refusal, .. } => refusal.field(),
            BrokerError::Metadata(refused) => refused.field(),
            BrokerError::Group(refusal) => refusal.field(),
            _ => None,
        }
    }

    /// The records that cannot be read, if that is what is wrong. Readers can go on after them.
    pub fn lost(&self) -> Option<&Range<Offset>> {
        match self {
            BrokerError::Unreadable { range, .. }
            | BrokerError::Read {
                source: LogError::DataLoss { range },
                ..
            }
            | BrokerError::Tier {
                source: TierError::DataLoss { range, .. },
                ..
            } => Some(range),
            BrokerError::Told { lost, .. } => lost.as_ref(),
            _ => None,
        }
    }

    /// The facts by name, for programs.
    pub fn facts(&self) -> Facts {
        let mut facts = match self {
            BrokerError::TopicNotFound { topic, nearest } => {
                vec![("topic", topic.clone()), ("nearest", nearest.join(","))]
            }
            BrokerError::TopicReplaced { topic, id } => {
                vec![("topic", topic.clone()), ("topic_id", id.to_string())]
            }
            BrokerError::PartitionNotFound {
                topic,
                partition,
                partitions,
            } => vec![
                ("topic", topic.clone()),
                ("partition", partition.to_string()),
                ("partitions", partitions.to_string()),
            ],
            BrokerError::LedElsewhere {
                leader, address, ..
            }
            | BrokerError::CoordinatedElsewhere { leader, address } => vec![
                ("leader", leader.to_string()),
                ("leader_address", address.clone()),
            ],
            BrokerError::Refused { refusal, .. } => refusal.facts(),
            BrokerError::WrongEpoch { actual, .. } => vec![("leader_epoch", actual.0.to_string())],
            BrokerError::OffsetOutOfRange { start, end, .. } => vec![
                ("log_start_offset", start.to_string()),
                ("high_watermark", end.to_string()),
            ],
            BrokerError::Tier {
                source: TierError::DataLoss { object, .. } | TierError::Damaged { object, .. },
                ..
            } => vec![("object", object.clone())],
            BrokerError::Metadata(refused) => refused.facts(),
            BrokerError::CreditExceeded { credit, .. } => {
                vec![("credit_bytes", credit.to_string())]
            }
            _ => Vec::new(),
        };
        if let BrokerError::Told { .. } = self {
            return facts;
        }
        if let Some(range) = self.lost() {
            facts.push(("from_offset", range.start.to_string()));
            facts.push(("to_offset", range.end.to_string()));
        }
        if let BrokerError::PartitionOffline { topic, partition }
        | BrokerError::LedElsewhere {
            topic, partition, ..
        }
        | BrokerError::Refused {
            topic, partition, ..
        }
        | BrokerError::OffsetOutOfRange {
            topic, partition, ..
        }
        | BrokerError::Read {
            topic, partition, ..
        }
        | BrokerError::Unreadable {
            topic, partition, ..
        }
        | BrokerError::Tier {
            topic, partition, ..
        } = self
        {
            facts.push(("topic", topic.clone()));
            facts.push(("partition", partition.to_string()));
        }
        facts
    }
}

fn suggestion(nearest: &[String]) -> String {
    match nearest {
        [] => String::new(),
        names => format!("; did you mean {}?", names.join(" or ")),
    }
}
