//! Membership: join, heartbeat and leave.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::coordinator::GroupCoordinator;
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::limits::{MEMBERS_MAX, REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS};
use super::messages::{Assignment, Caller, Join, Rejection, Response};
use super::state::{Change, Client, GroupKind, Member, MemberProtocol, Membership, Ownership};
use super::subscription::Subscription;
use crate::names::GroupKey;

impl GroupCoordinator<'_> {
    pub(super) fn join(&mut self, key: &GroupKey, join: Join) -> Result<Response, Rejection> {
        check_timeout(
            "session_timeout_ms",
            join.session_timeout_ms,
            &SESSION_TIMEOUT_MS,
        )?;
        check_timeout(
            "rebalance_timeout_ms",
            join.rebalance_timeout_ms,
            &REBALANCE_TIMEOUT_MS,
        )?;
        self.check_storage()?;
        if self.state.classic.member_count(key) > 0 {
            return Err(Rejection::GroupKindMismatch { group: key.clone() });
        }
        let (member, previous_epoch) = (join.member.clone(), join.epoch);
        let membership = membership(join);
        self.check_join_limits(key, &member, &membership)?;
        let kind = self.state.groups.get(key).map(|group| group.kind);
        if !matches!(kind, Some(GroupKind::Consumer | GroupKind::Mixed)) {
            self.rebalance_if_topology_changed(key);
            self.set_kind(key, GroupKind::Consumer);
        }
        let join_epoch = self.add_member(key, &member, membership, |_| true);

        let group = self.state.groups.get(key).expect("the group has a member");
        let membership = &group
            .members
            .get(&member)
            .expect("the member has just joined")
            .membership;
        let is_retained = |ownership: &Ownership| {
            ownership.revoked.is_none() && ownership.since <= previous_epoch
        };
        let owned = membership
            .owned
            .iter()
            .filter(|(_, ownership)| is_retained(ownership));
        Ok(Response::Joined {
            join_epoch,
            assignment: assignment(membership),
            retained: owned.map(|(partition, _)| *partition).collect(),
        })
    }

    /// Reduces a Kafka client's description to what may be stored in the log: truncates the
    /// strings, and drops the rack if the feature level is too low for it.
    pub(super) fn storable_client(&self, mut client: Client) -> Client {
        if self.state.topology.is_below_recovery_level {
            client.rack = None;
        }
        client.truncated()
    }

    /// Creates a group or changes its kind, before a member is added.
    pub(super) fn set_kind(&mut self, key: &GroupKey, kind: GroupKind) {
        self.state.classic.remove(key);
        self.write(key, Change::group(kind, self.epoch(key), None));
        if let Some(group) = self.state.groups.get_mut(key) {
            // A rebalance before the member is added would take the group for empty.
            group.assigned_topology_version = group
                .assigned_topology_version
                .or(Some(self.state.topology_version));
        }
    }

    /// Adds a member or replaces it, rebalances, and returns the epoch of the join. Of its revoked
    /// partitions, the member keeps those for which `may_be_reading` is true.
    pub(super) fn add_member(
        &mut self,
        key: &GroupKey,
        id: &MemberId,
        mut membership: Membership,
        may_be_reading: impl Fn(&PartitionKey) -> bool,
    ) -> GroupEpoch {
        // Apply topology changes before adding the member. A newly created topic that existing
        // members already subscribe to is then consumed from its first record, instead of being
        // treated as first subscribed to by this join.
        self.rebalance_if_topology_changed(key);
        self.track_new_topics(key, &membership.subscription);
        let (replaced, mut owned) =
            self.inherited_partitions(key, id, membership.instance.as_ref());
        if let Some(replaced) = replaced {
            self.write(key, Change::MemberRemoved(replaced));
        }
        owned.retain(|partition, it| it.revoked.is_none() || may_be_reading(partition));
        let join_epoch = self.epoch(key).next();
        (membership.join_epoch, membership.epoch) = (join_epoch, join_epoch);
        membership.owned = owned;
        self.write(key, Change::Member(id.clone(), membership));
        self.renew(key, id).known_epoch = None;
        self.update_revocation_timer(key, id);
        self.rebalance(key);
        join_epoch
    }

    pub(super) fn heartbeat(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<Response, Rejection> {
        self.renew_session(key, caller)?;
        self.rebalance_if_topology_changed(key);
        self.release_revoked_partitions(key, &caller.member, |_, _, revoked| {
            planted::substitute(Bug::GroupReleaseUnconfirmed, revoked <= caller.epoch, true)
        });
        let group = self.state.groups.get(key);
        let member = group.and_then(|group| group.members.get(&caller.member));
        let membership = &member.expect("the caller was validated").membership;
        Ok(Response::Heartbeat(
            (membership.epoch != caller.epoch).then(|| assignment(membership)),
        ))
    }

    pub(super) fn leave(&mut self, key: &GroupKey, caller: &Caller) -> Result<Response, Rejection> {
        self.renew_session(key, caller)?;
        self.check_storage()?;
        self.write(key, Change::MemberRemoved(caller.member.clone()));
        self.rebalance(key);
        Ok(Response::Done)
    }

    /// Validates the caller and renews its session.
    pub(super) fn renew_session(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<(), Rejection> {
        let member = self.member_mut(key, &caller.member, caller.instance.as_ref())?;
        if member.membership.join_epoch != caller.join_epoch
            && !planted::substitute(Bug::GroupAnyConnection, false, true)
        {
            return Err(Rejection::StaleConnection {
                member: caller.member.clone(),
                joined: caller.join_epoch,
                current: member.membership.join_epoch,
            });
        }
        self.renew(key, &caller.member);
        Ok(())
    }

    /// Looks up the member that sends a request.
    pub(super) fn member_mut(
        &mut self,
        key: &GroupKey,
        id: &MemberId,
        instance: Option<&InstanceId>,
    ) -> Result<&mut Member, Rejection> {
        let unknown = || Rejection::unknown_member(key, id);
        let group = self.state.groups.get_mut(key).ok_or_else(unknown)?;
        if !group.members.contains_key(id)
            && let Some(instance) = instance
            && let Some(current) = group.member_with_instance_id(instance)
        {
            return Err(Rejection::FencedInstance {
                instance: instance.clone(),
                current: current.clone(),
            });
        }
        group
            .members
            .get_mut(id)
            .map(Box::as_mut)
            .ok_or_else(unknown)
    }

    /// Returns a member that the request has validated or added.
    pub(super) fn existing_member(&mut self, key: &GroupKey, id: &MemberId) -> &mut Member {
        self.member_mut(key, id, None).expect("the member exists")
    }

    /// Restarts the session timeout of an existing member.
    pub(super) fn renew(&mut self, key: &GroupKey, id: &MemberId) -> &mut Member {
        let now_ms = self.context.now.monotonic_ms;
        let member = self.existing_member(key, id);
        member.last_heartbeat_ms = now_ms;
        member
    }

    /// Rejects a join that would exceed the member limit or the coordinator's memory limit. A
    /// member that rejoins, or that replaces a static member with the same instance id, does not
    /// count as a new member.
    pub(super) fn check_join_limits(
        &self,
        key: &GroupKey,
        id: &MemberId,
        membership: &Membership,
    ) -> Result<(), Rejection> {
        let Some(group) = self.state.groups.get(key) else {
            return self.admit_group(key);
        };
        let static_member = membership
            .instance
            .as_ref()
            .and_then(|instance| group.member_with_instance_id(instance));
        let existing = group
            .members
            .get(id)
            .or_else(|| group.members.get(static_member?));
        let existing_bytes = existing.map_or(0, |member| member.membership.subscription.bytes());
        if existing.is_none() || existing_bytes < membership.subscription.bytes() {
            self.admit_member(key)?;
        }
        if existing.is_none() && group.members.len() >= MEMBERS_MAX {
            Err(Rejection::TooManyMembers { group: key.clone() })
        } else {
            Ok(())
        }
    }

    /// Records the current partition count of each subscribed topic that is new to the group.
    pub(super) fn track_new_topics(&mut self, key: &GroupKey, subscription: &Subscription) {
        let tracked = self.state.groups.get(key).map(|group| &group.topics);
        let names = subscription.matching(&self.state.topology);
        let topic_infos = names
            .into_iter()
            .filter_map(|name| self.state.topology.topic(name));
        let new_topics = topic_infos.filter(|topic_info| {
            !tracked.is_some_and(|tracked| tracked.contains_key(&topic_info.id))
        });
        for topic_info in new_topics.copied().collect::<Vec<_>>() {
            self.write(
                key,
                Change::topic(topic_info.id, topic_info.partition_count),
            );
        }
    }

    /// Returns the static member that this join replaces, if any, and the partitions that the
    /// joining member keeps or inherits. Partitions that were being revoked from the replaced
    /// member are not inherited: they count as released, as they do when any member is removed.
    fn inherited_partitions(
        &self,
        key: &GroupKey,
        id: &MemberId,
        instance: Option<&InstanceId>,
    ) -> (Option<MemberId>, BTreeMap<PartitionKey, Ownership>) {
        let Some(group) = self.state.groups.get(key) else {
            return (None, BTreeMap::new());
        };
        let static_member = instance.and_then(|instance| group.member_with_instance_id(instance));
        let replaced = static_member.filter(|it| *it != id).cloned();
        let owned = |id: &MemberId| {
            group
                .members
                .get(id)
                .map(|member| member.membership.owned.clone())
        };
        if let Some(owned) = owned(id) {
            return (replaced, owned);
        }
        let since = group.epoch.next();
        let mut owned = replaced.as_ref().and_then(owned).unwrap_or_default();
        owned.retain(|_, ownership| ownership.revoked.is_none());
        owned
            .values_mut()
            .for_each(|ownership| ownership.since = since);
        (replaced, owned)
    }
}

/// Builds the persistent state of a joining member, without epochs and partitions.
fn membership(join: Join) -> Membership {
    Membership {
        protocol: MemberProtocol::Grpc,
        instance: join.instance,
        client: join.client.truncated(),
        subscription: join.subscription,
        assignor: Some(join.assignor),
        session_timeout_ms: join.session_timeout_ms,
        rebalance_timeout_ms: join.rebalance_timeout_ms,
        join_epoch: GroupEpoch::default(),
        epoch: GroupEpoch::default(),
        owned: BTreeMap::new(),
    }
}

/// Returns a member's current assignment.
fn assignment(membership: &Membership) -> Assignment {
    Assignment {
        epoch: membership.epoch,
        partitions: membership.assigned().collect(),
    }
}

pub(super) fn check_timeout(
    field: &'static str,
    got_ms: u32,
    allowed: &std::ops::RangeInclusive<u32>,
) -> Result<(), Rejection> {
    if allowed.contains(&got_ms) {
        Ok(())
    } else {
        Err(Rejection::InvalidTimeout {
            field: field.into(),
            got_ms,
            min_ms: *allowed.start(),
            max_ms: *allowed.end(),
        })
    }
}
