//! Offset commits by the Kafka clients in a mixed group.

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::messages::MemberEpoch;
use crate::group::classic::Caller;
use crate::group::coordinator::GroupCoordinator;
use crate::group::key::{GroupEpoch, MemberId};
use crate::group::messages::Rejection;
use crate::group::offsets::Committer;
use crate::group::state::{CommittedOffset, Group, MemberProtocol};
use crate::names::GroupKey;

impl GroupCoordinator<'_> {
    pub(in crate::group) fn commit_mixed(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Rejection>>, Rejection> {
        let epoch = self.committer_epoch(key, caller)?;
        self.store_offsets(key, &Committer::Kafka(&caller.member, epoch), offsets)
    }

    /// Kafka's commit request has one field for a classic member's generation and a consumer's epoch.
    pub(in crate::group) fn committer_epoch(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<GroupEpoch, Rejection> {
        let id = &caller.member;
        let membership = &self
            .member_mut(key, id, caller.instance.as_ref())?
            .membership;
        Ok(match membership.protocol {
            MemberProtocol::Consumer { is_away } => MemberEpoch(caller.generation.0)
                .unfold(membership)
                .filter(|_| !is_away)
                .ok_or_else(|| Rejection::StaleMemberEpoch { member: id.clone() })?,
            // A partition is released only by a join, which starts a new generation.
            _ => {
                self.renew_classic_member_session(key, caller)?
                    .membership
                    .epoch
            }
        })
    }
}

impl Group {
    /// Checks that the member has owned the partition continuously since `epoch`. As in Kafka, a member
    /// with the current epoch may also commit partitions that it does not read, but not those of others.
    pub(in crate::group) fn check_kafka_commit(
        &self,
        id: &MemberId,
        epoch: GroupEpoch,
        partition: PartitionKey,
    ) -> Result<(), Rejection> {
        let membership = &self.members.get(id).expect("the member exists").membership;
        let is_allowed = match membership.owned.get(&partition) {
            Some(ownership) => ownership.since <= epoch,
            None => {
                let mut members = self.members.values();
                epoch == membership.epoch
                    && members.all(|other| !other.membership.owned.contains_key(&partition))
            }
        };
        let member = id.clone();
        match membership.protocol {
            _ if planted::substitute(Bug::GroupCommitUnchecked, is_allowed, true) => Ok(()),
            MemberProtocol::Consumer { .. } => Err(Rejection::StaleMemberEpoch { member }),
            _ => Err(Rejection::IllegalGeneration {
                member,
                generation: membership.join_epoch.into(),
                current: self.epoch.into(),
            }),
        }
    }
}
