//! Backups of committed offsets. They are stored in the tier, and in a data directory that is
//! restored from the tier. `docs/internals/format/groups.md` describes the format.

use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;
use prost::Message as _;
use uuid::Uuid;

use super::description::GroupDescription;
use super::log_ends::{LogEnds, malformed, read_offset};
use super::messages::{CommitCondition, Request};
use super::mirrored::LOWEST_SERIAL;
use super::queue;
use super::state::{CommittedOffset, GroupKind};
use crate::metadata::WireError;
use crate::names::GroupKey;
use crate::pb::group as pb;

/// The committed offsets of one coordinator's groups.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Backup {
    pub groups: Vec<GroupOffsets>,
    /// The log end offsets of the tiered partitions. They were read after the committed offsets, so
    /// every record that a group produced before its commits lies below these ends. `None` if a
    /// broker of the cluster did not support feature level 13.
    pub log_ends: Option<Arc<LogEnds>>,
}

impl Backup {
    pub fn encode(&self) -> Vec<u8> {
        let groups = GroupOffsets::write_all(&self.groups);
        let log_ends = self.log_ends.as_deref().map(Into::into);
        pb::Backup { groups, log_ends }.encode_to_vec()
    }

    /// # Errors
    /// Fails if a name, id or offset is invalid.
    pub fn decode(bytes: &[u8]) -> Result<Backup, WireError> {
        let message = pb::Backup::decode(bytes)?;
        let log_ends = message.log_ends.map(LogEnds::try_from).transpose()?;
        Ok(Backup {
            groups: GroupOffsets::read_all(message.groups)?,
            log_ends: log_ends.map(Arc::new),
        })
    }
}

/// The committed offsets of a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupOffsets {
    pub key: GroupKey,
    pub is_queue: bool,
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
}

impl From<&GroupDescription> for GroupOffsets {
    fn from(group: &GroupDescription) -> GroupOffsets {
        GroupOffsets {
            key: group.summary.key.clone(),
            is_queue: group.summary.kind == GroupKind::Queue,
            offsets: group.offsets.clone(),
        }
    }
}

impl GroupOffsets {
    /// Returns the request that restores the offsets.
    pub fn into_request(self) -> (GroupKey, Request) {
        let request = if self.is_queue {
            let starts = self
                .offsets
                .into_iter()
                .map(|(partition, it)| (partition, it.offset));
            Request::Queue(queue::Request::Reset(starts.collect()))
        } else {
            Request::Commit {
                caller: None,
                offsets: self.offsets,
                condition: CommitCondition::Always,
            }
        };
        (self.key, request)
    }

    pub(super) fn write_all(groups: &[GroupOffsets]) -> Vec<pb::GroupBackup> {
        let offset = |(partition, committed): &(PartitionKey, CommittedOffset)| pb::OffsetBackup {
            topic: partition.topic.into(),
            partition: partition.index,
            offset: committed.offset.get(),
            leader_epoch: committed.leader_epoch.map(|epoch| epoch.0),
            metadata: committed.metadata.to_string(),
            is_mirrored: committed.checkpoint.is_some(),
        };
        let group = |group: &GroupOffsets| pb::GroupBackup {
            group: group.key.to_string(),
            is_queue: group.is_queue,
            offsets: group.offsets.iter().map(offset).collect(),
        };
        groups.iter().map(group).collect()
    }

    pub(super) fn read_all(groups: Vec<pb::GroupBackup>) -> Result<Vec<GroupOffsets>, WireError> {
        let offset = |message: pb::OffsetBackup| {
            let topic =
                Uuid::from_slice(&message.topic).map_err(|error| malformed("topic", &error))?;
            let partition = PartitionKey {
                topic,
                index: message.partition,
            };
            let committed = CommittedOffset {
                offset: read_offset(message.offset)?,
                leader_epoch: message.leader_epoch.map(LeaderEpoch),
                metadata: message.metadata.into(),
                sentinel: None,
                checkpoint: message.is_mirrored.then_some(LOWEST_SERIAL),
                baseline: None,
            };
            Ok((partition, committed))
        };
        let group = |message: pb::GroupBackup| {
            let key =
                GroupKey::parse(&message.group).map_err(|error| malformed("group", &error))?;
            let offsets = message
                .offsets
                .into_iter()
                .map(offset)
                .collect::<Result<_, WireError>>()?;
            Ok(GroupOffsets {
                key,
                is_queue: message.is_queue,
                offsets,
            })
        };
        groups.into_iter().map(group).collect()
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::Offset;

    use super::*;

    #[test]
    fn offsets_round_trip() {
        let partition = PartitionKey {
            topic: Uuid::from_u128(7),
            index: 3,
        };
        let committed = CommittedOffset {
            offset: Offset::new(40),
            leader_epoch: Some(LeaderEpoch(2)),
            metadata: "as far as Tuesday".into(),
            sentinel: None,
            checkpoint: None,
            baseline: None,
        };
        let groups = [GroupOffsets {
            key: GroupKey::new("shop", "billing/eu").unwrap(),
            is_queue: true,
            offsets: vec![(partition, committed)],
        }];
        let backup = Backup {
            groups: groups.into(),
            log_ends: None,
        };
        let bytes = backup.encode();
        assert_eq!(Backup::decode(&bytes).unwrap(), backup);
        assert!(Backup::decode(&bytes[..bytes.len() - 1]).is_err());
        assert!(
            Backup::decode(b"\x0a\x03\x0a\x01x").is_err(),
            "no namespace"
        );
    }
}
