//! Backups of committed offsets, for the tier and for data directories restored from it.
//! `docs/format/groups.md` describes the format.

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};
use prost::Message as _;
use uuid::Uuid;

use super::description::GroupDescription;
use super::key::GroupKey;
use super::state::CommittedOffset;
use crate::metadata::WireError;
use crate::pb::group as pb;

/// The committed offsets of a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupOffsets {
    pub key: GroupKey,
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
}

impl From<&GroupDescription> for GroupOffsets {
    fn from(group: &GroupDescription) -> GroupOffsets {
        GroupOffsets {
            key: group.summary.key.clone(),
            offsets: group.offsets.clone(),
        }
    }
}

impl GroupOffsets {
    /// Encodes the offsets of groups. The encoding is deterministic.
    pub fn encode(groups: &[GroupOffsets]) -> Vec<u8> {
        let offset = |(partition, committed): &(PartitionKey, CommittedOffset)| pb::OffsetBackup {
            topic: partition.topic.into(),
            partition: partition.index,
            offset: committed.offset.get(),
            leader_epoch: committed.leader_epoch.map(|epoch| epoch.0),
            metadata: committed.metadata.to_string(),
        };
        let group = |group: &GroupOffsets| pb::GroupBackup {
            group: group.key.to_string(),
            offsets: group.offsets.iter().map(offset).collect(),
        };
        let groups = groups.iter().map(group).collect();
        pb::Backup { groups }.encode_to_vec()
    }

    /// Decodes the output of [`GroupOffsets::encode`].
    ///
    /// # Errors
    /// Fails if a name, id or offset is invalid.
    pub fn decode(bytes: &[u8]) -> Result<Vec<GroupOffsets>, WireError> {
        let malformed = |field: &str, value: &dyn std::fmt::Display| {
            WireError::Malformed(format!("{field}: {value}"))
        };
        let message = pb::Backup::decode(bytes).map_err(|error| malformed("offsets", &error))?;
        let offset = |message: pb::OffsetBackup| {
            let topic =
                Uuid::from_slice(&message.topic).map_err(|error| malformed("topic", &error))?;
            let offset = i64::try_from(message.offset)
                .ok()
                .and_then(Offset::from_i64);
            let partition = PartitionKey {
                topic,
                index: message.partition,
            };
            let committed = CommittedOffset {
                offset: offset.ok_or_else(|| malformed("offset", &message.offset))?,
                leader_epoch: message.leader_epoch.map(LeaderEpoch),
                metadata: message.metadata.into(),
                sentinel: None,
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
            Ok(GroupOffsets { key, offsets })
        };
        message.groups.into_iter().map(group).collect()
    }
}

#[cfg(test)]
mod tests {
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
        };
        let groups = [GroupOffsets {
            key: GroupKey::new("shop", "billing/eu").unwrap(),
            offsets: vec![(partition, committed)],
        }];
        let bytes = GroupOffsets::encode(&groups);
        assert_eq!(GroupOffsets::decode(&bytes).unwrap(), groups);
        assert!(GroupOffsets::decode(&bytes[..bytes.len() - 1]).is_err());
        assert!(
            GroupOffsets::decode(b"\x0a\x03\x0a\x01x").is_err(),
            "no namespace"
        );
    }
}
