//! Creates queues, and manages their topics and members. Only Kafka clients are members; gRPC
//! workers fetch without joining.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::error::QueueError;
use crate::group::consumer::{Heartbeat, HeartbeatResponse, MemberEpoch};
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::{CommitCondition, Rejection, Request, Response};
use crate::group::state::{Change, CommittedOffset, GroupKind, MemberProtocol, Membership};
use crate::group::subscription::Subscription;
use crate::group::topology::Topology;
use crate::ids::{PartitionIdx, TopicId};
use crate::names::GroupKey;

impl Membership {
    /// Returns the member's assignment. A queue's member reads all partitions of its topics, so the
    /// assignment is derived and not stored.
    pub(in crate::group) fn subscribed_partitions(&self, topology: &Topology) -> Vec<PartitionKey> {
        let topics = self
            .subscription
            .topics()
            .iter()
            .filter_map(|name| topology.topic(name));
        let mut partitions: Vec<_> = topics
            .flat_map(|topic| {
                (0..topic.partition_count).map(|index| topic.id.partition(PartitionIdx(index)))
            })
            .collect();
        partitions.sort();
        partitions
    }
}

impl GroupCoordinator<'_> {
    /// Rejects a queue request if the group is a consumer group, and a consumer group request if
    /// the group is a queue. A group never changes between these types, because their offsets mean
    /// different things.
    pub(in crate::group) fn check_group_type(
        &self,
        key: &GroupKey,
        request: &Request,
    ) -> Result<(), QueueError> {
        let exists = || {
            self.state.groups.get(key).is_some()
                || self.state.pending.partitions(key).next().is_some()
        };
        match request {
            // During a restore, the log on a surviving disk may already have this group, with a
            // different type than in the backup. That is not an error: the group keeps its type.
            _ if self.memory.context.is_restoring => Ok(()),
            Request::Queue(_) if !self.is_queue(key) && exists() => {
                Err(QueueError::IsConsumerGroup { group: key.clone() })
            }
            Request::Join(_)
            | Request::Heartbeat(_)
            | Request::Leave(_)
            | Request::Commit {
                caller: Some(_), ..
            }
            | Request::CommitInTransaction(_)
            | Request::Classic(_)
            | Request::Consumer(_)
                if self.is_queue(key) =>
            {
                Err(QueueError::IsQueue { group: key.clone() })
            }
            _ => Ok(()),
        }
    }

    pub(super) fn create_queue(&mut self, key: &GroupKey) -> Result<(), Rejection> {
        self.check_storage()?;
        if self.state.groups.get(key).is_none() {
            self.admit_group(key)?;
            let empty_since_ms = Some(self.context.now.wall_ms);
            self.write(
                key,
                Change::group(GroupKind::Queue, self.epoch(key), empty_since_ms),
            );
        }
        Ok(())
    }

    pub(super) fn subscribe_queue(
        &mut self,
        key: &GroupKey,
        topics: &[TopicId],
    ) -> Result<Response, Rejection> {
        let name = |id: &TopicId| {
            let partition = id.partition(PartitionIdx(0));
            self.state
                .topology
                .name(*id)
                .cloned()
                .ok_or(Rejection::UnknownPartition { partition })
        };
        let names = topics.iter().map(name).collect::<Result<_, _>>()?;
        let subscription =
            Subscription::allowing_empty(names, None).map_err(|_| Rejection::TooManyTopics {
                count: topics.len(),
            })?;
        self.create_queue(key)?;
        if self
            .state
            .groups
            .get(key)
            .is_some_and(|group| topics.iter().any(|it| !group.topics.contains_key(it)))
        {
            self.admit_offset(key)?;
            self.track_new_topics(key, &subscription);
        }
        Ok(Response::Done)
    }

    pub(super) fn reset_queue(
        &mut self,
        key: &GroupKey,
        offsets: Vec<(PartitionKey, Offset)>,
    ) -> Result<Response, Rejection> {
        self.create_queue(key)?;
        let offsets = offsets
            .into_iter()
            .map(|(partition, it)| (partition, CommittedOffset::at(it)));
        self.commit(key, None, offsets.collect(), CommitCondition::Always)
    }

    pub(super) fn share_heartbeat(
        &mut self,
        key: &GroupKey,
        heartbeat: Heartbeat,
    ) -> Result<HeartbeatResponse, Rejection> {
        let id = heartbeat.member.clone();
        let settings = self.queue_settings(key);
        let mut response = HeartbeatResponse {
            epoch: heartbeat.epoch,
            interval_ms: 0,
            assignment: None,
            revoking: Vec::new(),
        };
        if heartbeat.epoch == MemberEpoch::LEAVE {
            self.member_mut(key, &id, None)?;
            self.check_storage()?;
            self.write(key, Change::MemberRemoved(id));
            self.rebalance(key);
            return Ok(response);
        }
        // After an error, a client sends a full heartbeat, which includes its topics. Such a client
        // may have missed its last assignment, so the response repeats the assignment.
        let is_full = heartbeat.topics.is_some();
        if let Some(membership) =
            self.changed_membership(key, heartbeat, settings.session_timeout_ms)?
        {
            self.check_join_limits(key, &id, &membership)?;
            self.create_queue(key)?;
            self.track_new_topics(key, &membership.subscription);
            self.write(key, Change::Member(id.clone(), membership));
            self.renew(key, &id);
            self.rebalance(key);
        }
        let topology = self.state.topology.clone();
        let member = self.renew(key, &id);
        let is_known = member
            .known_epoch
            .replace(member.membership.epoch)
            .is_some();
        response.epoch = member.membership.epoch.into();
        response.interval_ms = settings.heartbeat_interval_ms;
        response.assignment =
            (is_full || !is_known).then(|| member.membership.subscribed_partitions(&topology));
        Ok(response)
    }

    /// Validates a heartbeat, and returns the membership to store, if any.
    fn changed_membership(
        &mut self,
        key: &GroupKey,
        heartbeat: Heartbeat,
        session_timeout_ms: u32,
    ) -> Result<Option<Membership>, Rejection> {
        let topics = heartbeat.topics.clone().unwrap_or_default();
        let count = topics.len();
        let subscription = Subscription::allowing_empty(topics, None)
            .map_err(|_| Rejection::TooManyTopics { count })?;
        let epoch = self.epoch(key).next();
        if heartbeat.epoch == MemberEpoch::JOIN {
            return Ok(Some(Membership {
                protocol: MemberProtocol::Consumer { is_away: false },
                instance: None,
                client: heartbeat.client.truncated(),
                subscription,
                assignor: None,
                session_timeout_ms,
                rebalance_timeout_ms: 0,
                join_epoch: epoch,
                epoch,
                owned: BTreeMap::new(),
            }));
        }
        let current = &self.member_mut(key, &heartbeat.member, None)?.membership;
        if heartbeat.epoch.unfold(current).is_none() {
            return Err(Rejection::FencedMemberEpoch {
                member: heartbeat.member,
            });
        }
        let mut updated = Membership {
            session_timeout_ms,
            ..current.clone()
        };
        if heartbeat.topics.is_some() && subscription != current.subscription {
            updated.subscription = subscription;
            updated.epoch = epoch;
        }
        Ok((updated != *current).then_some(updated))
    }

    /// Makes each member's next heartbeat response repeat its assignment. Also adds to the queue
    /// any subscribed topic that did not exist yet when the member subscribed.
    pub(in crate::group) fn rebalance_queue(&mut self, key: &GroupKey) {
        let Some(group) = self.state.groups.get_mut(key) else {
            return;
        };
        let mut new_topics = BTreeSet::new();
        for member in group.members.values_mut() {
            member.known_epoch = None;
            let names = member.membership.subscription.topics().iter();
            let ids = names.filter_map(|name| Some(self.state.topology.topic(name)?.id));
            new_topics.extend(ids.filter(|id| !group.topics.contains_key(id)));
        }
        for topic in new_topics {
            self.write(key, Change::topic(topic, 0));
        }
    }
}
