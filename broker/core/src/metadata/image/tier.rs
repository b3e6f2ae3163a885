//! Commands for tier heads, tier deletion and adoption.

use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::Image;
use crate::ids::{BrokerId, ClusterId, TopicId};
use crate::limits::TIER_HEADS_PER_COMMAND_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::feature_level::{COMPACTION_LEVEL, OUTCOMES_LEVEL};
use crate::metadata::rejected::Rejected;
use crate::metadata::tier::{
    CommitTierHeads, TierHead, TierHeadCommit, TierHeadRejected, TierHeadResults,
};

impl Image {
    pub(super) fn commit_tier_heads(
        &mut self,
        commit: &CommitTierHeads,
    ) -> Result<TierHeadResults, Rejected> {
        if commit.heads.len() > TIER_HEADS_PER_COMMAND_MAX {
            return Err(Rejected::LimitExceeded {
                what: "tier heads in one command".into(),
                limit: TIER_HEADS_PER_COMMAND_MAX as u64,
                remedy: "send several commands".into(),
            });
        }
        let (mut committed, mut rejected) = (Vec::new(), Vec::new());
        for item in &commit.heads {
            match self.validate_tier_head(commit.broker, item) {
                Ok(()) => {
                    self.store_tier_head(item.partition, item.head);
                    committed.push(item.partition);
                }
                Err(reason) => rejected.push((item.partition, reason)),
            }
        }
        Ok(TierHeadResults {
            committed,
            rejected,
        })
    }

    fn validate_tier_head(
        &self,
        broker: BrokerId,
        commit: &TierHeadCommit,
    ) -> Result<(), TierHeadRejected> {
        let TierHeadCommit {
            partition,
            parent,
            head,
        } = commit;
        let Some(partition) = self.partition(*partition) else {
            return Err(TierHeadRejected::TopicDeleted);
        };
        if partition.leader != Some(broker) {
            return Err(TierHeadRejected::NotLeader);
        }
        let current = partition.leader_epoch;
        if planted::substitute(Bug::HeadOfAnyEpoch, head.leader_epoch != current, false) {
            return Err(TierHeadRejected::StaleEpoch { current });
        }
        let existing = partition.tier;
        let current = existing.map(|head| head.number);
        let (parent, current) =
            planted::substitute(Bug::HeadOfAnyParent, (*parent, current), (None, None));
        if parent != current {
            return Err(TierHeadRejected::WrongParent { current });
        }
        if current.is_some_and(|number| head.number <= number) {
            return Err(TierHeadRejected::NumberNotIncreasing);
        }
        let head = self.storable_head(*head);
        let regresses = |existing: TierHead| {
            head.start < existing.start
                || head.end < existing.end
                || head.first_dirty_offset < existing.first_dirty_offset
        };
        if !head.is_ordered() || existing.is_some_and(regresses) {
            return Err(TierHeadRejected::OffsetsRegress);
        }
        Ok(())
    }

    fn store_tier_head(&mut self, key: PartitionKey, head: TierHead) {
        let head = self.storable_head(head);
        self.partition_mut(key)
            .expect("the head was validated")
            .tier = Some(head);
    }

    /// Clears the fields of a tier head (the metadata's summary of a partition's tiered records)
    /// that the cluster's feature level does not support. Older brokers drop those fields, and all
    /// brokers must have the same metadata.
    pub(super) fn storable_head(&self, mut head: TierHead) -> TierHead {
        head.record_epoch
            .take_if(|_| self.feature_level < OUTCOMES_LEVEL);
        if self.feature_level < COMPACTION_LEVEL {
            head.first_dirty_offset = Offset::ZERO;
        }
        head
    }

    pub(super) fn confirm_tier_deleted(&mut self, id: TopicId) -> Applied {
        let Some(deleted) = self.deleted_topics.get_mut(&id).map(Arc::make_mut) else {
            return Applied::NoChange;
        };
        if !deleted.tiered {
            return Applied::NoChange;
        }
        deleted.tiered = false;
        deleted.heads.clear();
        self.drop_if_confirmed(id)
    }

    pub(super) fn adopt_tier(&mut self, cluster: ClusterId) -> Result<Applied, Rejected> {
        match &mut self.restored_from {
            Some(from) if from.cluster == cluster && from.adopted => Ok(Applied::NoChange),
            Some(from) if from.cluster == cluster => {
                from.adopted = true;
                Ok(Applied::TierAdopted)
            }
            _ => Err(Rejected::NotRestoredFrom { cluster }),
        }
    }
}
