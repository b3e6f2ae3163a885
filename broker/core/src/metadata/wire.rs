//! The persisted form of commands and images: protobuf of a package of their own, never the wire
//! contract's. Tags and numbers are frozen; `docs/format/metadata.md` describes them.
//!
//! Reading never trusts: ids, names, numbers and references are checked again.

mod command;
mod duty;
#[cfg(test)]
mod golden;
mod image;
mod impairment;
mod in_sync;
mod log_ends;
mod moves;
mod repair;
#[cfg(test)]
mod tests;
mod tier;
mod topic;

use std::collections::BTreeMap;

pub(crate) use command::{decode_command, encode_command};
use headwater_record::{LeaderEpoch, Offset};
use headwater_settings::topic_settings;
pub(crate) use image::{decode_image, encode_image};

use super::kafka_config::KafkaValues;
use super::tier::TierHead;
use super::topic_config::{TopicConfig, Value};
use crate::names::{ProducerName, TopicName};

/// Why persisted bytes are not what they should be, although their checksum is right.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// A newer program wrote it.
    #[error("{what} {found} is newer than {known}")]
    Newer {
        /// What is newer.
        what: &'static str,
        /// What stands there.
        found: u64,
        /// What this program knows.
        known: u64,
    },
    /// It makes no sense.
    #[error("{0}")]
    Malformed(String),
}

impl From<prost::DecodeError> for WireError {
    fn from(error: prost::DecodeError) -> WireError {
        WireError::Malformed(error.to_string())
    }
}

fn malformed(what: &str, value: impl std::fmt::Debug) -> WireError {
    WireError::Malformed(format!("{what} is {value:?}"))
}

/// Reads a persisted UUID.
fn id<T>(what: &str, bytes: &[u8], read: fn(&[u8]) -> Option<T>) -> Result<T, WireError> {
    read(bytes).ok_or_else(|| malformed(what, bytes))
}

fn topic_name(text: &str) -> Result<TopicName, WireError> {
    TopicName::parse(text, "").map_err(|error| WireError::Malformed(error.to_string()))
}

fn producer_name(text: &str) -> Result<ProducerName, WireError> {
    ProducerName::parse(text, "").map_err(|error| WireError::Malformed(error.to_string()))
}

/// The head of a partition in the tier.
#[derive(Clone, Copy, PartialEq, prost::Message)]
struct HeadMessage {
    #[prost(uint64, tag = "1")]
    number: u64,
    #[prost(uint32, tag = "2")]
    leader_epoch: u32,
    #[prost(uint64, tag = "3")]
    start: u64,
    #[prost(uint64, tag = "4")]
    end: u64,
}

impl From<&TierHead> for HeadMessage {
    fn from(head: &TierHead) -> HeadMessage {
        HeadMessage {
            number: head.number,
            leader_epoch: head.leader_epoch.0,
            start: head.start.get(),
            end: head.end.get(),
        }
    }
}

impl HeadMessage {
    /// What was written; whether it can be a head is for the reader to judge.
    fn read(self) -> TierHead {
        TierHead {
            number: self.number,
            leader_epoch: LeaderEpoch(self.leader_epoch),
            start: Offset::new(self.start),
            end: Offset::new(self.end),
        }
    }
}

macro_rules! message {
    ($($name:ident: $type:ident = $tag:tt, $help:tt $columns:tt)*) => {
        /// Settings of a topic as numbers. Absent is absent; retention is -1 without a bound.
        #[derive(Clone, PartialEq, prost::Message)]
        struct ConfigMessage {
            $(#[prost(int64, optional, tag = $tag)] $name: Option<i64>,)*
            #[prost(btree_map = "string, string", tag = "100")]
            kafka: BTreeMap<String, String>,
        }

        impl From<&TopicConfig> for ConfigMessage {
            fn from(config: &TopicConfig) -> ConfigMessage {
                let kafka = config.kafka.iter().map(|(key, value)| (key.into(), value.into())).collect();
                let mut message = ConfigMessage { $($name: config.$name.map(Value::number),)* kafka };
                message.compression = message.compression.map(|number| number - 1);
                message
            }
        }

        impl ConfigMessage {
            fn read(message: Option<ConfigMessage>) -> Result<TopicConfig, WireError> {
                let mut message = message.unwrap_or_default();
                // Kafka's numbers, which are those of the API less 1.
                message.compression = message.compression.map(|number| number.saturating_add(1));
                let kafka = KafkaValues::read(message.kafka).map_err(|key| malformed("invalid Kafka key", key))?;
                Ok(TopicConfig { $($name: setting(stringify!($name), message.$name)?,)* kafka })
            }
        }
    };
}
topic_settings!(message);

fn setting<T: Value>(what: &str, number: Option<i64>) -> Result<Option<T>, WireError> {
    let read = |number| T::from_number(number).ok_or_else(|| malformed(what, number));
    number.map(read).transpose()
}
