//! Committed offsets.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::coordinator::Coordinator;
use super::effect::{Answer, Caller, Progress, Refusal};
use super::key::GroupKey;
use super::limits::METADATA_BYTES_MAX;
use super::state::{Change, CommittedOffset, Group, GroupKind};
use crate::ids::{PartitionIdx, TopicId};

/// The origin of an offset commit.
pub(super) enum Committer<'c> {
    /// A member whose partitions the coordinator assigns.
    Consumer(&'c Caller),
    /// A member of a classic group, in which only the leader knows the assignment.
    Classic,
    /// A client that is not a member.
    Outsider,
}

impl Group {
    fn committed(&self, partition: PartitionKey) -> Option<&CommittedOffset> {
        let topic = self.topics.get(&TopicId(partition.topic))?;
        topic.offsets.get(&PartitionIdx(partition.index))
    }

    fn progress(&self, partition: PartitionKey) -> Progress {
        let topic = self.topics.get(&TopicId(partition.topic));
        match self.committed(partition) {
            Some(committed) => Progress::Committed(committed.clone()),
            None if planted::instead(Bug::GroupAddedIsNowhere, false, true) => Progress::Nowhere,
            None if topic.is_some_and(|topic| partition.index >= topic.partitions_at_first) => {
                Progress::Added
            }
            None => Progress::Nowhere,
        }
    }
}

impl Coordinator {
    pub(super) fn commit(
        &mut self,
        key: &GroupKey,
        by: Option<&Caller>,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Answer, Refusal> {
        let committer = match by {
            Some(caller) => {
                self.hear(key, caller)?;
                Committer::Consumer(caller)
            }
            None => {
                self.check_empty(key)?;
                Committer::Outsider
            }
        };
        let results = self.store_offsets(key, &committer, offsets)?;
        Ok(Answer::Partitions(results))
    }

    /// Validates each offset separately and writes the valid ones.
    pub(super) fn store_offsets(
        &mut self,
        key: &GroupKey,
        by: &Committer<'_>,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Refusal>>, Refusal> {
        self.check_storage()?;
        self.refresh(key);
        let group = self.groups.get(key);
        let judged = offsets.iter().map(|(partition, offset)| {
            self.check_offset(*partition, offset)?;
            if let Committer::Consumer(caller) = by {
                self.check_reader(key, caller, *partition)?;
            }
            // Checked per offset, so that a new partition does not fail the commit of the others.
            match group.map(|group| group.committed(*partition)) {
                Some(Some(known)) if known.metadata.len() >= offset.metadata.len() => Ok(()),
                Some(_) => self.check_growth(),
                None => Ok(()),
            }
        });
        let results: Vec<Result<(), Refusal>> = judged.collect();

        let accepted = offsets
            .into_iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok());
        let mut topics: BTreeMap<TopicId, Vec<_>> = BTreeMap::new();
        for ((partition, offset), _) in accepted {
            let offsets = topics.entry(TopicId(partition.topic)).or_default();
            offsets.push((PartitionIdx(partition.index), Some(offset)));
        }
        if group.is_none() && !topics.is_empty() {
            self.check_new_group()?;
        }
        if matches!(by, Committer::Outsider) && !topics.is_empty() {
            // Restart the group's retention period.
            let now_ms = self.context.now.wall_ms;
            let kind = group.map_or(GroupKind::Consumer, |group| group.kind);
            self.write(key, Change::group(kind, self.epoch(key), Some(now_ms)));
            self.arm(key);
        }
        for (topic, offsets) in topics {
            let partitions_at_first = self.partitions_at_first(key, topic);
            for change in Change::offsets(topic, partitions_at_first, &offsets) {
                self.write(key, change);
            }
        }
        Ok(results)
    }

    /// Returns the topic's partition count when the group first used it, or the current count if
    /// the topic is new to the group.
    fn partitions_at_first(&self, key: &GroupKey, topic: TopicId) -> u32 {
        let known = self
            .groups
            .get(key)
            .and_then(|group| group.topics.get(&topic));
        let now = || {
            let name = self.topology.name(topic)?;
            Some(self.topology.topic(name)?.partitions)
        };
        let first = known.map(|known| known.partitions_at_first);
        first.or_else(now).unwrap_or_default()
    }

    fn check_offset(
        &self,
        partition: PartitionKey,
        offset: &CommittedOffset,
    ) -> Result<(), Refusal> {
        let bytes = offset.metadata.len();
        if bytes > METADATA_BYTES_MAX {
            return Err(Refusal::MetadataTooLong { bytes });
        }
        match self.topology.partition(partition) {
            Some(_) => Ok(()),
            None => Err(Refusal::UnknownPartition { partition }),
        }
    }

    /// Checks that the member has owned the partition continuously since the epoch it sent.
    fn check_reader(
        &self,
        key: &GroupKey,
        caller: &Caller,
        partition: PartitionKey,
    ) -> Result<(), Refusal> {
        let (topic, index) = self
            .topology
            .partition(partition)
            .ok_or(Refusal::UnknownPartition { partition })?;
        let group = self.groups.get(key);
        let member = group.and_then(|group| group.members.get(&caller.member));
        match member.and_then(|member| member.kept.holds.get(&partition)) {
            _ if planted::instead(Bug::GroupCommitUnchecked, false, true) => Ok(()),
            Some(hold) if hold.since <= caller.epoch => Ok(()),
            Some(hold) => Err(Refusal::StaleEpoch {
                topic: topic.clone(),
                partition: index,
                epoch: caller.epoch,
                since: hold.since,
            }),
            None => Err(Refusal::NotAssigned {
                topic: topic.clone(),
                partition: index,
                member: caller.member.clone(),
            }),
        }
    }

    pub(super) fn fetch_offsets(
        &mut self,
        key: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
    ) -> Answer {
        self.refresh(key);
        let Some(group) = self.groups.get(key) else {
            let asked = partitions.unwrap_or_default().into_iter();
            return Answer::Offsets(
                asked
                    .map(|partition| (partition, Progress::Nowhere))
                    .collect(),
            );
        };
        let partitions = partitions.unwrap_or_else(|| group.offsets().map(|(at, _)| at).collect());
        let progress = partitions
            .into_iter()
            .map(|partition| (partition, group.progress(partition)));
        Answer::Offsets(progress.collect())
    }

    pub(super) fn delete_offsets(
        &mut self,
        key: &GroupKey,
        partitions: &[PartitionKey],
    ) -> Result<Answer, Refusal> {
        self.check_storage()?;
        self.refresh(key);
        let group = self
            .groups
            .get(key)
            .ok_or_else(|| Refusal::GroupNotFound { group: key.clone() })?;
        let members: Vec<_> = group.members.keys().collect();
        let subscribed = group.subscribed(&members, &self.topology);
        let subscribed: BTreeSet<_> = match self.classic.get(key) {
            Some(classic) => classic.subscribed(),
            None => subscribed.into_keys().collect(),
        };
        let judged = partitions.iter().map(|partition| {
            let topic = self.topology.name(TopicId(partition.topic));
            match topic.filter(|name| subscribed.contains(name)) {
                None => Ok(()),
                Some(topic) => Err(Refusal::TopicSubscribed {
                    group: key.clone(),
                    topic: topic.clone(),
                }),
            }
        });
        let results: Vec<Result<(), Refusal>> = judged.collect();

        let mut topics: BTreeMap<TopicId, BTreeSet<_>> = BTreeMap::new();
        for (partition, _) in partitions
            .iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok())
        {
            if group.committed(*partition).is_some() {
                let offsets = topics.entry(TopicId(partition.topic)).or_default();
                offsets.insert(PartitionIdx(partition.index));
            }
        }
        for (topic, deleted) in topics {
            let known = self
                .groups
                .get(key)
                .and_then(|group| group.topics.get(&topic));
            let known = known.expect("the topic has offsets");
            if known.offsets.len() == deleted.len() {
                // No offsets remain, so the topic counts as new to the group again.
                self.write(key, Change::TopicForgotten(topic));
                continue;
            }
            let partitions_at_first = known.partitions_at_first;
            let deleted: Vec<_> = deleted
                .into_iter()
                .map(|partition| (partition, None))
                .collect();
            for change in Change::offsets(topic, partitions_at_first, &deleted) {
                self.write(key, change);
            }
        }
        Ok(Answer::Partitions(results))
    }

    /// Rejects changes from outside the group while it has members.
    pub(super) fn check_empty(&self, key: &GroupKey) -> Result<(), Refusal> {
        let members = self.groups.get(key).map_or(0, |group| group.members.len());
        match members + self.classic.members(key) {
            0 => Ok(()),
            members => Err(Refusal::GroupNotEmpty {
                group: key.clone(),
                members,
            }),
        }
    }
}
