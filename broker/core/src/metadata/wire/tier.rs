//! The persisted form of tier head commits.

use super::{WireError, id, malformed};
use crate::ids::{BrokerId, PartitionIdx, TopicId};
use crate::metadata::tier::{CommitTierHeads, TierHeadCommit};
use crate::pb::metadata as pb;

impl From<&CommitTierHeads> for pb::CommitTierHeads {
    fn from(commit: &CommitTierHeads) -> pb::CommitTierHeads {
        pb::CommitTierHeads {
            broker: commit.broker.0,
            heads: commit.heads.iter().map(Into::into).collect(),
        }
    }
}

impl pb::CommitTierHeads {
    pub(super) fn read(self) -> Result<CommitTierHeads, WireError> {
        let heads = self.heads.into_iter().map(pb::TierHeadCommit::read);
        Ok(CommitTierHeads {
            broker: BrokerId(self.broker),
            heads: heads.collect::<Result<_, _>>()?,
        })
    }
}

impl From<&TierHeadCommit> for pb::TierHeadCommit {
    fn from(commit: &TierHeadCommit) -> pb::TierHeadCommit {
        pb::TierHeadCommit {
            topic: commit.partition.topic.into(),
            partition: commit.partition.index,
            parent: commit.parent,
            head: Some((&commit.head).into()),
        }
    }
}

impl pb::TierHeadCommit {
    fn read(self) -> Result<TierHeadCommit, WireError> {
        let topic = id("topic id", &self.topic, TopicId::from_slice)?;
        let head = self.head.ok_or_else(|| malformed("tier head", "absent"))?;
        Ok(TierHeadCommit {
            partition: topic.partition(PartitionIdx(self.partition)),
            parent: self.parent,
            head: head.read(),
        })
    }
}
