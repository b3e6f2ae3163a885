//! Membership: join, heartbeat and leave.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::coordinator::Coordinator;
use super::key::{GroupEpoch, GroupKey, MemberId};
use super::limits::{MEMBERS_MAX, REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS};
use super::messages::{Assignment, Caller, Join, Rejection, Response};
use super::state::{Change, GroupKind, Membership, Ownership};
use super::subscription::Subscription;

impl Coordinator {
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
        if self.classic.member_count(key) > 0 {
            return Err(Rejection::GroupKindMismatch { group: key.clone() });
        }
        self.check_join_limits(key, &join)?;
        // Apply topology changes before adding the member. A newly created topic that existing
        // members already subscribe to is then consumed from its first record, instead of being
        // treated as first subscribed to by this join.
        self.rebalance_if_topology_changed(key);
        let kind = self.groups.get(key).map(|group| group.kind);
        if kind != Some(GroupKind::Consumer) {
            self.classic.remove(key);
            let group_change = Change::group(GroupKind::Consumer, self.epoch(key), None);
            self.write(key, group_change);
        }
        self.track_new_topics(key, &join.subscription);

        let (member, previous_epoch) = (join.member.clone(), join.epoch);
        let (replaced, owned) = self.inherited_partitions(key, &join);
        if let Some(replaced) = replaced {
            self.write(key, Change::MemberRemoved(replaced));
        }
        let join_epoch = self.epoch(key).next();
        self.write(
            key,
            Change::Member(member.clone(), membership(join, join_epoch, owned)),
        );
        let group = self.groups.get_mut(key);
        group
            .and_then(|group| group.members.get_mut(&member))
            .expect("the member has just joined")
            .last_heartbeat_ms = self.context.now.monotonic_ms;
        self.rebalance(key);

        let group = self.groups.get(key).expect("the group has a member");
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

    pub(super) fn heartbeat(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<Response, Rejection> {
        self.renew_session(key, caller)?;
        self.rebalance_if_topology_changed(key);
        self.release_revoked_partitions(key, &caller.member, caller.epoch);
        let group = self.groups.get(key);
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
        let now_ms = self.context.now.monotonic_ms;
        let group = self.groups.get_mut(key);
        let unknown_member_error = || Rejection::UnknownMember {
            group: key.clone(),
            member: caller.member.clone(),
        };
        let group = group.ok_or_else(unknown_member_error)?;
        let Some(member) = group.members.get_mut(&caller.member) else {
            let instance = caller.instance.as_ref();
            return Err(
                match instance
                    .and_then(|instance| Some((instance, group.member_with_instance_id(instance)?)))
                {
                    Some((instance, current)) => Rejection::FencedInstance {
                        instance: instance.clone(),
                        current: current.clone(),
                    },
                    None => unknown_member_error(),
                },
            );
        };
        if member.membership.join_epoch != caller.join_epoch
            && !planted::substitute(Bug::GroupAnyConnection, false, true)
        {
            return Err(Rejection::StaleConnection {
                member: caller.member.clone(),
                joined: caller.join_epoch,
                current: member.membership.join_epoch,
            });
        }
        member.last_heartbeat_ms = now_ms;
        Ok(())
    }

    /// Rejects a join that would exceed the member limit or the coordinator's memory limit. A
    /// member that rejoins, or that replaces a static member with the same instance id, does not
    /// count as a new member.
    fn check_join_limits(&self, key: &GroupKey, join: &Join) -> Result<(), Rejection> {
        let Some(group) = self.groups.get(key) else {
            return self.admit_group();
        };
        let static_member = join
            .instance
            .as_ref()
            .and_then(|instance| group.member_with_instance_id(instance));
        let existing = group
            .members
            .get(&join.member)
            .or_else(|| group.members.get(static_member?));
        let existing_bytes = existing.map_or(0, |member| member.membership.subscription.bytes());
        if existing_bytes < join.subscription.bytes() {
            self.admit_member()?;
        }
        if existing.is_none() && group.members.len() >= MEMBERS_MAX {
            Err(Rejection::TooManyMembers { group: key.clone() })
        } else {
            Ok(())
        }
    }

    /// Records the current partition count of each subscribed topic that is new to the group.
    fn track_new_topics(&mut self, key: &GroupKey, subscription: &Subscription) {
        let tracked = self.groups.get(key).map(|group| &group.topics);
        let names = subscription.matching(&self.topology);
        let topic_infos = names
            .into_iter()
            .filter_map(|name| self.topology.topic(name));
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
        join: &Join,
    ) -> (Option<MemberId>, BTreeMap<PartitionKey, Ownership>) {
        let Some(group) = self.groups.get(key) else {
            return (None, BTreeMap::new());
        };
        let static_member = join
            .instance
            .as_ref()
            .and_then(|instance| group.member_with_instance_id(instance));
        let replaced = static_member.filter(|id| **id != join.member).cloned();
        let owned = |id: &MemberId| {
            group
                .members
                .get(id)
                .map(|member| member.membership.owned.clone())
        };
        if let Some(owned) = owned(&join.member) {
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

/// Builds the persistent state of a member that has just joined.
fn membership(
    join: Join,
    join_epoch: GroupEpoch,
    owned: BTreeMap<PartitionKey, Ownership>,
) -> Membership {
    Membership {
        instance: join.instance,
        client: join.client.truncated(),
        subscription: join.subscription,
        assignor: join.assignor,
        session_timeout_ms: join.session_timeout_ms,
        rebalance_timeout_ms: join.rebalance_timeout_ms,
        join_epoch,
        epoch: join_epoch,
        owned,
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
