//! The log end offsets of a cluster's tiered partitions, which are stored with each backup of
//! committed offsets.
//!
//! An application appends its output before it commits its input offsets. So if a restore recovers
//! all logs up to these ends, the output that belongs to the commits in the backup is complete.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};
use prost::Message as _;
use uuid::Uuid;

use crate::ids::Revision;
use crate::metadata::{EffectiveConfig, Image, WireError};
use crate::pb::group as pb;

/// The end of a leader's log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PartitionEnd {
    /// The log end offset, or 0 if the log has no records.
    pub offset: Offset,
    /// The epoch of the leader that reported `offset`. A later leader's log may hold different
    /// records below `offset`.
    pub leader_epoch: LeaderEpoch,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogEnds {
    /// The highest metadata revision of the brokers that reported.
    pub revision: Revision,
    /// The log end of each tiered partition, or `None` if no leader reported it.
    pub partitions: BTreeMap<PartitionKey, Option<PartitionEnd>>,
}

impl LogEnds {
    /// Lists every tiered partition. `leader_end` returns the ends of those that this broker leads.
    pub fn local(
        image: &Image,
        defaults: &EffectiveConfig,
        is_tier_private: bool,
        leader_end: impl Fn(PartitionKey) -> Option<PartitionEnd>,
    ) -> LogEnds {
        let partitions = image
            .topics()
            .filter(|topic| image.effective_config(topic, defaults).tiering)
            .flat_map(|topic| topic.keyed_partitions())
            .filter(|(_, partition)| partition.may_use_tier(is_tier_private));
        LogEnds {
            revision: image.revision(),
            partitions: partitions.map(|(key, _)| (key, leader_end(key))).collect(),
        }
    }

    /// Merges another broker's report into this one. If both reports have an end for a partition,
    /// the end from the later leader epoch is kept.
    pub fn merge(&mut self, other: LogEnds) {
        self.revision = self.revision.max(other.revision);
        for (key, reported) in other.partitions {
            let known = self.partitions.entry(key).or_default();
            if reported.map(|end| end.leader_epoch) > known.map(|end| end.leader_epoch) {
                *known = reported;
            }
        }
    }

    /// Encodes a report for another broker, which needs only the known ends.
    pub fn into_report(mut self) -> Vec<u8> {
        self.partitions.retain(|_, end| end.is_some());
        pb::LogEnds::from(&self).encode_to_vec()
    }

    /// # Errors
    /// Fails if an id or offset is invalid.
    pub fn from_report(bytes: &[u8]) -> Result<LogEnds, WireError> {
        pb::LogEnds::decode(bytes)?.try_into()
    }
}

impl From<&LogEnds> for pb::LogEnds {
    fn from(ends: &LogEnds) -> pb::LogEnds {
        let mut topics: BTreeMap<Uuid, Vec<pb::PartitionEnd>> = BTreeMap::new();
        for (key, end) in &ends.partitions {
            topics.entry(key.topic).or_default().push(pb::PartitionEnd {
                partition: key.index,
                offset: end.map(|end| end.offset.get()),
                leader_epoch: end.map_or(0, |end| end.leader_epoch.0),
            });
        }
        let topics = topics.into_iter().map(|(topic, partitions)| pb::TopicEnds {
            topic: topic.into(),
            partitions,
        });
        pb::LogEnds {
            revision: ends.revision.0,
            topics: topics.collect(),
        }
    }
}

impl TryFrom<pb::LogEnds> for LogEnds {
    type Error = WireError;

    fn try_from(message: pb::LogEnds) -> Result<LogEnds, WireError> {
        let mut partitions = BTreeMap::new();
        for ends in message.topics {
            let topic =
                Uuid::from_slice(&ends.topic).map_err(|error| malformed("topic", &error))?;
            for end in ends.partitions {
                let known = end
                    .offset
                    .map(read_offset)
                    .transpose()?
                    .map(|offset| PartitionEnd {
                        offset,
                        leader_epoch: LeaderEpoch(end.leader_epoch),
                    });
                partitions.insert(
                    PartitionKey {
                        topic,
                        index: end.partition,
                    },
                    known,
                );
            }
        }
        Ok(LogEnds {
            revision: Revision(message.revision),
            partitions,
        })
    }
}

pub(super) fn read_offset(number: u64) -> Result<Offset, WireError> {
    let offset = i64::try_from(number).ok().and_then(Offset::from_i64);
    offset.ok_or_else(|| malformed("offset", &number))
}

pub(super) fn malformed(field: &str, value: &dyn std::fmt::Display) -> WireError {
    WireError::Malformed(format!("{field}: {value}"))
}
