//! Committed offsets.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::coordinator::GroupCoordinator;
use super::key::{GroupEpoch, MemberId};
use super::limits::METADATA_BYTES_MAX;
use super::messages::{Caller, CommitCondition, Progress, Rejection, Response};
use super::state::{Change, CommittedOffset, Group, GroupKind};
use crate::ids::{PartitionIdx, TopicId};
use crate::names::GroupKey;

/// The origin of an offset commit.
pub(super) enum Committer<'c> {
    /// A gRPC member, with the epoch of its assignment.
    Consumer(&'c MemberId, GroupEpoch, CommitCondition),
    /// A Kafka member of a mixed group, with the epoch of its assignment.
    Kafka(&'c MemberId, GroupEpoch),
    /// A member of a classic group, in which only the leader knows the assignment.
    Classic,
    /// A client that is not a member.
    NonMember,
}

impl Group {
    pub(super) fn committed(&self, partition: PartitionKey) -> Option<&CommittedOffset> {
        let topic = self.topics.get(&TopicId(partition.topic))?;
        topic.offsets.get(&PartitionIdx(partition.index))
    }

    fn progress(&self, partition: PartitionKey) -> Progress {
        let topic = self.topics.get(&TopicId(partition.topic));
        match self.committed(partition) {
            Some(committed) => Progress::Committed(committed.clone()),
            None if planted::substitute(Bug::GroupAddedIsNowhere, false, true) => {
                Progress::NoOffset
            }
            None if topic.is_some_and(|topic| partition.index >= topic.initial_partitions) => {
                Progress::NewPartition
            }
            None => Progress::NoOffset,
        }
    }
}

fn check_condition(
    condition: CommitCondition,
    stored: Option<&CommittedOffset>,
    new: Offset,
) -> Result<(), Rejection> {
    let stored = stored.filter(|stored| stored.sentinel.is_none());
    let is_met = stored.is_none_or(|stored| match condition {
        CommitCondition::Always => true,
        CommitCondition::NotBehind => stored.offset <= new,
        CommitCondition::First => false,
    });
    planted::substitute(Bug::CommitConditionIgnored, is_met, true)
        .then_some(())
        .ok_or(Rejection::OffsetSuperseded)
}

impl GroupCoordinator<'_> {
    pub(super) fn commit(
        &mut self,
        key: &GroupKey,
        member: Option<&Caller>,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
        condition: CommitCondition,
    ) -> Result<Response, Rejection> {
        let committer = match member {
            Some(caller) => {
                self.renew_session(key, caller)?;
                Committer::Consumer(&caller.member, caller.epoch, condition)
            }
            // During a restore, do not require an empty group. After a quorum recovery, the log on
            // the surviving broker still lists the members from before the recovery.
            None if self.memory.context.is_restoring => Committer::NonMember,
            None => {
                self.check_empty(key)?;
                Committer::NonMember
            }
        };
        let results = self.store_offsets(key, &committer, offsets)?;
        Ok(Response::Partitions(results))
    }

    /// Validates each offset separately and writes the valid ones.
    pub(super) fn store_offsets(
        &mut self,
        key: &GroupKey,
        committer: &Committer<'_>,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Rejection>>, Rejection> {
        let results = self.check_offsets(key, committer, &offsets)?;
        let accepted = offsets
            .into_iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok());
        let accepted: Vec<_> = accepted.map(|(offset, _)| offset).collect();
        if self.state.groups.get(key).is_none() && !accepted.is_empty() {
            self.admit_group(key)?;
        }
        let partitions: Vec<_> = accepted.iter().map(|(it, _)| (*it, Offset::MAX)).collect();
        self.write_offsets(key, matches!(committer, Committer::NonMember), accepted);
        self.cancel_pending(key, partitions);
        Ok(results)
    }

    pub(super) fn check_offsets(
        &mut self,
        key: &GroupKey,
        committer: &Committer<'_>,
        offsets: &[(PartitionKey, CommittedOffset)],
    ) -> Result<Vec<Result<(), Rejection>>, Rejection> {
        self.check_storage()?;
        self.rebalance_if_topology_changed(key);
        let group = self.state.groups.get(key);
        let validated = offsets.iter().map(|(partition, offset)| {
            self.check_offset(*partition, offset)?;
            match (committer, group) {
                (Committer::Consumer(id, epoch, condition), _) => {
                    self.check_owner(key, id, *epoch, *partition)?;
                    let stored = group.and_then(|group| group.committed(*partition));
                    check_condition(*condition, stored, offset.offset)?
                }
                (Committer::Kafka(id, epoch), Some(group)) => {
                    group.check_kafka_commit(id, *epoch, *partition)?
                }
                _ => {}
            }
            // The memory limit is checked per offset. If the first offset for a partition is
            // rejected, the offsets that need no more memory are still committed.
            match group.map(|group| group.committed(*partition)) {
                Some(Some(stored_offset))
                    if stored_offset.metadata.len() >= offset.metadata.len() =>
                {
                    Ok(())
                }
                Some(_) => self.admit_offset(key),
                None => Ok(()),
            }
        });
        Ok(validated.collect())
    }

    /// `is_empty` means that the group has no members. It is then created if necessary.
    pub(super) fn write_offsets(
        &mut self,
        key: &GroupKey,
        is_empty: bool,
        offsets: impl IntoIterator<Item = (PartitionKey, CommittedOffset)>,
    ) {
        let mut topics: BTreeMap<TopicId, Vec<_>> = BTreeMap::new();
        for (partition, mut offset) in offsets {
            offset.baseline = match offset.checkpoint {
                Some(_) => None,
                None => self.next_baseline(key, partition),
            };
            let offsets = topics.entry(TopicId(partition.topic)).or_default();
            offsets.push((PartitionIdx(partition.index), Some(offset)));
        }
        if is_empty && !topics.is_empty() {
            // Restart the group's retention period.
            let now_ms = self.context.now.wall_ms;
            let kind = self
                .state
                .groups
                .get(key)
                .map_or(GroupKind::Consumer, |group| group.kind);
            self.write(key, Change::group(kind, self.epoch(key), Some(now_ms)));
            self.schedule_timer(key);
        }
        for (topic, offsets) in topics {
            let initial_partitions = self.initial_partitions(key, topic);
            for change in Change::offsets(topic, initial_partitions, &offsets) {
                self.write(key, change);
            }
        }
    }

    /// Returns the topic's partition count when the group first used it, or the current count if
    /// the topic is new to the group.
    pub(super) fn initial_partitions(&self, key: &GroupKey, topic: TopicId) -> u32 {
        // A queue applies its reset policy to the partitions that existed when it subscribed, and
        // reads newer partitions from the log start. A backup does not say which partitions are
        // newer. So a restore treats all of them as newer: otherwise the reset policy `latest`
        // could skip the records of a new partition.
        if self.memory.context.is_restoring && self.is_queue(key) {
            return 0;
        }
        let tracked = self
            .state
            .groups
            .get(key)
            .and_then(|group| group.topics.get(&topic));
        let current = || {
            let name = self.state.topology.name(topic)?;
            Some(self.state.topology.topic(name)?.partition_count)
        };
        tracked
            .map(|tracked| tracked.initial_partitions)
            .or_else(current)
            .unwrap_or_default()
    }

    fn check_offset(
        &self,
        partition: PartitionKey,
        offset: &CommittedOffset,
    ) -> Result<(), Rejection> {
        let bytes = offset.metadata.len();
        if bytes > METADATA_BYTES_MAX {
            return Err(Rejection::MetadataTooLong { bytes });
        }
        match self.state.topology.partition(partition) {
            Some(_) => Ok(()),
            None => Err(Rejection::UnknownPartition { partition }),
        }
    }

    /// Checks that the member has owned the partition continuously since the epoch it sent.
    fn check_owner(
        &self,
        key: &GroupKey,
        id: &MemberId,
        epoch: GroupEpoch,
        partition: PartitionKey,
    ) -> Result<(), Rejection> {
        let (topic, index) = self
            .state
            .topology
            .partition(partition)
            .ok_or(Rejection::UnknownPartition { partition })?;
        let group = self.state.groups.get(key);
        let member = group.and_then(|group| group.members.get(id));
        match member.and_then(|member| member.membership.owned.get(&partition)) {
            _ if planted::substitute(Bug::GroupCommitUnchecked, false, true) => Ok(()),
            Some(ownership) if ownership.since <= epoch => Ok(()),
            Some(ownership) => Err(Rejection::StaleEpoch {
                topic: topic.clone(),
                partition: index,
                epoch,
                since: ownership.since,
            }),
            None => Err(Rejection::NotAssigned {
                topic: topic.clone(),
                partition: index,
                member: id.clone(),
            }),
        }
    }

    pub(super) fn fetch_offsets(
        &mut self,
        key: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
        requires_stable: bool,
    ) -> Response {
        self.rebalance_if_topology_changed(key);
        let group = self.state.groups.get(key);
        let pending = &self.state.pending;
        let requires_stable =
            planted::substitute(Bug::PendingOffsetsIgnored, requires_stable, false);
        let partitions = partitions.unwrap_or_else(|| {
            let committed = group
                .iter()
                .flat_map(|group| group.offsets())
                .map(|(it, _)| it);
            let pending = pending.partitions(key).filter(|_| requires_stable);
            committed
                .chain(pending)
                .collect::<BTreeSet<_>>()
                .into_iter()
                .collect()
        });
        let progress = |partition| match group {
            _ if requires_stable && pending.is_pending(key, partition) => Progress::Pending,
            Some(group) => group.progress(partition),
            None => Progress::NoOffset,
        };
        Response::Offsets(
            partitions
                .into_iter()
                .map(|it| (it, progress(it)))
                .collect(),
        )
    }

    pub(super) fn delete_offsets(
        &mut self,
        key: &GroupKey,
        partitions: &[PartitionKey],
    ) -> Result<Response, Rejection> {
        self.check_storage()?;
        self.rebalance_if_topology_changed(key);
        let group = self
            .state
            .groups
            .get(key)
            .ok_or_else(|| Rejection::GroupNotFound { group: key.clone() })?;
        let members: Vec<_> = group.members.keys().collect();
        let subscribed = group.subscribers_by_topic(&members, &self.state.topology);
        let subscribed: BTreeSet<_> = match self.state.classic.get(key) {
            Some(classic) => classic.subscribed_topics(),
            None => subscribed.into_keys().collect(),
        };
        let validated = partitions.iter().map(|partition| {
            let topic = self.state.topology.name(TopicId(partition.topic));
            match topic.filter(|name| subscribed.contains(name)) {
                None => Ok(()),
                Some(topic) => Err(Rejection::TopicSubscribed {
                    group: key.clone(),
                    topic: topic.clone(),
                }),
            }
        });
        let results: Vec<Result<(), Rejection>> = validated.collect();

        let mut topics: BTreeMap<TopicId, BTreeSet<_>> = BTreeMap::new();
        for (partition, _) in partitions
            .iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok())
        {
            let topic = TopicId(partition.topic);
            if group.committed(*partition).is_some() {
                let offsets = topics.entry(topic).or_default();
                offsets.insert(PartitionIdx(partition.index));
            } else if group.kind == GroupKind::Queue
                && group
                    .topics
                    .get(&topic)
                    .is_some_and(|it| it.offsets.is_empty())
            {
                // A topic belongs to a queue even before it has any offsets, so keep its entry.
                topics.entry(topic).or_default();
            }
        }
        for (topic, deleted) in topics {
            let tracked = self
                .state
                .groups
                .get(key)
                .and_then(|group| group.topics.get(&topic))
                .expect("the group has the topic");
            if tracked.offsets.len() == deleted.len() {
                // No offsets remain, so the topic counts as new to the group again.
                self.write(key, Change::TopicRemoved(topic));
                continue;
            }
            let initial_partitions = tracked.initial_partitions;
            let deleted: Vec<_> = deleted
                .into_iter()
                .map(|partition| (partition, None))
                .collect();
            for change in Change::offsets(topic, initial_partitions, &deleted) {
                self.write(key, change);
            }
        }
        let deleted = partitions
            .iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok());
        self.cancel_pending(key, deleted.map(|(it, _)| (*it, Offset::MAX)));
        Ok(Response::Partitions(results))
    }

    /// Rejects changes from outside the group while it has members.
    pub(super) fn check_empty(&self, key: &GroupKey) -> Result<(), Rejection> {
        let member_count = self
            .state
            .groups
            .get(key)
            .map_or(0, |group| group.members.len());
        match member_count + self.state.classic.member_count(key) {
            0 => Ok(()),
            member_count => Err(Rejection::GroupNotEmpty {
                group: key.clone(),
                members: member_count,
            }),
        }
    }
}
