//! Reconciles the members' current partitions with the target assignment, step by step.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::assignor::{Assignor, SubscribedTopic, TargetAssignment};
use super::coordinator::GroupCoordinator;
use super::key::{GroupEpoch, MemberId};
use super::messages::Output;
use super::state::{Change, Group, GroupKind, MemberProtocol, Ownership};
use super::topology::Topology;
use crate::names::{GroupKey, TopicName};

impl Group {
    /// Returns the subscribers of each existing topic, as indexes into `members`.
    pub(super) fn subscribers_by_topic<'t>(
        &'t self,
        members: &[&MemberId],
        topology: &'t Topology,
    ) -> BTreeMap<&'t TopicName, Vec<usize>> {
        let mut topics: BTreeMap<_, Vec<_>> = BTreeMap::new();
        // Cache the matches: most members share a subscription, and a pattern is tested against
        // every topic.
        let mut matches = BTreeMap::new();
        for (index, id) in members.iter().enumerate() {
            let member = self.members.get(*id).expect("the ids come from this group");
            let subscription = &member.membership.subscription;
            let matching = matches
                .entry(subscription)
                .or_insert_with(|| subscription.matching(topology));
            for name in matching {
                topics.entry(*name).or_default().push(index);
            }
        }
        topics
    }

    /// Returns the members sorted by instance id if they have one, because it survives restarts,
    /// and otherwise by member id.
    fn sorted_members(&self) -> Vec<&MemberId> {
        let mut members: Vec<_> = self.members.iter().collect();
        members.sort_by_key(|(id, member)| {
            let instance = member.membership.instance.as_ref();
            (
                instance.map_or(id.as_str(), |instance| instance.as_str()),
                id.as_str(),
            )
        });
        members.into_iter().map(|(id, _)| id).collect()
    }

    /// Returns the assignor that most members prefer. Ties go to the first variant.
    pub(super) fn assignor(&self) -> Assignor {
        let mut votes: BTreeMap<_, usize> = BTreeMap::new();
        for assignor in self
            .members
            .values()
            .filter_map(|it| it.membership.assignor)
        {
            *votes.entry(assignor).or_default() += 1;
        }
        votes
            .into_iter()
            .rev()
            .max_by_key(|(_, count)| *count)
            .map_or(Assignor::default(), |(assignor, _)| assignor)
    }

    /// Returns the current target owner of each partition.
    fn target_assignment(&self, members: &[&MemberId]) -> TargetAssignment {
        let indexes: BTreeMap<_, _> = members.iter().copied().zip(0..).collect();
        let mut target_assignment = TargetAssignment::new();
        for (id, member) in &self.members {
            for (&partition, ownership) in &member.membership.owned {
                let owner = match ownership.revoked {
                    None => Some(id),
                    Some(_) => self.next_owners.get(&partition),
                };
                if let Some(index) = owner.and_then(|owner| indexes.get(owner)) {
                    target_assignment.insert(partition, *index);
                }
            }
        }
        target_assignment
    }
}

impl GroupCoordinator<'_> {
    /// Rebalances a group if the topology has changed since its last assignment.
    pub(super) fn rebalance_if_topology_changed(&mut self, key: &GroupKey) {
        let Some(group) = self.state.groups.get(key) else {
            return;
        };
        if group.assigned_topology_version == Some(self.state.topology_version)
            || self.context.storage_full
        {
            return;
        }
        let deleted = group
            .topics
            .keys()
            .filter(|id| self.state.topology.name(**id).is_none());
        for topic in deleted.copied().collect::<Vec<_>>() {
            self.write(key, Change::TopicRemoved(topic));
        }
        self.rebalance(key);
    }

    /// Recomputes the target assignment and starts reconciling towards it.
    pub(super) fn rebalance(&mut self, key: &GroupKey) {
        let group = self
            .state
            .groups
            .get(key)
            .expect("only existing groups are rebalanced");
        if !group.members.is_empty() && group.kind == GroupKind::Queue {
            self.rebalance_queue(key);
        } else if !group.members.is_empty() {
            self.rebalance_members(key);
        } else if group.empty_since_ms.is_none() && self.state.classic.member_count(key) == 0 {
            // Keep the empty group even if it has no committed offsets. Its `initial_partitions`
            // counts record which partitions were added later and must be consumed from their first
            // record.
            let now_ms = self.context.now.wall_ms;
            self.write(key, Change::group(group.kind, group.epoch, Some(now_ms)));
        }
        if let Some(group) = self.state.groups.get_mut(key) {
            group.assigned_topology_version = Some(self.state.topology_version);
        }
        self.schedule_timer(key);
    }

    fn rebalance_members(&mut self, key: &GroupKey) {
        let group = self.state.groups.get(key).expect("the group has members");
        let members = group.sorted_members();
        let subscribed = group
            .subscribers_by_topic(&members, &self.state.topology)
            .into_iter();
        let topics: Vec<_> = subscribed
            .filter_map(|(name, members)| {
                let topic_info = self.state.topology.topic(name)?;
                Some(SubscribedTopic {
                    topic: topic_info.id,
                    partition_count: topic_info.partition_count,
                    members,
                })
            })
            .collect();
        let assignment = group
            .assignor()
            .assign(&topics, &group.target_assignment(&members));
        let member = |index: usize| members.get(index).copied().cloned();
        let owners: BTreeMap<_, _> = assignment
            .into_iter()
            .filter_map(|(partition, index)| Some((partition, member(index)?)))
            .collect();
        // The group subscribed to these topics before they existed. An initial partition count of 0
        // makes it consume all their partitions from the first record.
        let new_topics = topics
            .iter()
            .map(|subscribed_topic| subscribed_topic.topic)
            .filter(|topic| !group.topics.contains_key(topic));
        for topic in new_topics.collect::<Vec<_>>() {
            self.write(key, Change::topic(topic, 0));
        }
        self.reconcile(key, owners);
    }

    /// Revokes partitions that have another target owner, and grants those that have no current
    /// owner.
    fn reconcile(&mut self, key: &GroupKey, mut owners: BTreeMap<PartitionKey, MemberId>) {
        let group = self
            .state
            .groups
            .get_mut(key)
            .expect("the group is being rebalanced");
        let epoch = group.epoch.next();
        let mut changes: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut next_owners = BTreeMap::new();
        for (id, member) in &group.members {
            for (&partition, &ownership) in &member.membership.owned {
                let owner = owners.remove(&partition);
                let revoked = match (owner.as_ref() == Some(id), ownership.revoked) {
                    // A Kafka member's report of the release may be on its way.
                    (true, Some(_)) if member.membership.protocol == MemberProtocol::Grpc => None,
                    (false, None) => Some(epoch),
                    _ => ownership.revoked,
                };
                if revoked != ownership.revoked {
                    let change = (
                        partition,
                        Ownership {
                            revoked,
                            ..ownership
                        },
                    );
                    changes.entry(id.clone()).or_default().push(change);
                }
                if let Some(owner) = owner.filter(|_| revoked.is_some()) {
                    next_owners.insert(partition, owner);
                }
            }
        }
        if planted::substitute(Bug::GroupGrantUnreleased, false, true) {
            owners.append(&mut next_owners);
        }
        group.next_owners = next_owners;
        for (partition, owner) in owners {
            changes
                .entry(owner)
                .or_default()
                .push((partition, Ownership::granted(epoch)));
        }
        self.assign(key, epoch, changes);
    }

    /// Releases the member's partitions that are revoked and for which `is_released` is true, and grants
    /// them to their next owners. `is_released` gets the epochs of the grant and of the revocation.
    pub(super) fn release_revoked_partitions(
        &mut self,
        key: &GroupKey,
        id: &MemberId,
        is_released: impl Fn(&PartitionKey, GroupEpoch, GroupEpoch) -> bool,
    ) {
        let group = self
            .state
            .groups
            .get_mut(key)
            .expect("the group has a member");
        let member = group.members.get_mut(id).expect("the caller was validated");
        if member.revoking_since_ms.is_none() || self.context.storage_full {
            return;
        }
        let owned = member.membership.owned.iter();
        let released: Vec<_> = owned
            .filter(|(key, it)| {
                it.revoked
                    .is_some_and(|revoked| is_released(key, it.since, revoked))
            })
            .map(|(partition, _)| *partition)
            .collect();
        if released.is_empty() {
            return;
        }
        let mut membership = member.membership.clone();
        for partition in &released {
            membership.owned.remove(partition);
        }
        // The member is making progress, so restart the timeout for its remaining revocations.
        member.revoking_since_ms = None;
        let next_epoch = group.epoch.next();
        let mut changes: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for partition in released {
            if let Some(owner) = group.next_owners.remove(&partition) {
                changes
                    .entry(owner)
                    .or_default()
                    .push((partition, Ownership::granted(next_epoch)));
            }
        }
        self.write(key, Change::Member(id.clone(), membership));
        self.update_revocation_timer(key, id);
        self.assign(key, next_epoch, changes);
    }

    /// Writes the members' new assignments and notifies them once committed.
    fn assign(
        &mut self,
        key: &GroupKey,
        epoch: GroupEpoch,
        changes: BTreeMap<MemberId, Vec<(PartitionKey, Ownership)>>,
    ) {
        let mut assigned = Vec::new();
        for (id, owned) in changes {
            let group = self.state.groups.get(key).expect("the group has members");
            let member = group
                .members
                .get(&id)
                .expect("partitions go to members only");
            let mut membership = member.membership.clone();
            membership.epoch = epoch;
            membership.owned.extend(owned);
            self.write(key, Change::Member(id.clone(), membership));
            self.update_revocation_timer(key, &id);
            assigned.push(id);
        }
        for member in assigned {
            let group = key.clone();
            let output = Output::Assigned {
                group,
                member,
                epoch,
            };
            self.outbox.release_after(self.outbox.end(), output);
        }
    }

    /// Starts or clears the member's revocation timer.
    pub(super) fn update_revocation_timer(&mut self, key: &GroupKey, id: &MemberId) {
        let now_ms = self.context.now.monotonic_ms;
        let group = self.state.groups.get_mut(key);
        if let Some(member) = group.and_then(|group| group.members.get_mut(id)) {
            let revoking = member.membership.revoking().next().is_some();
            member.revoking_since_ms = revoking.then(|| member.revoking_since_ms.unwrap_or(now_ms));
        }
    }
}
