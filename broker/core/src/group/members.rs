//! Membership: join, heartbeat and leave.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::coordinator::Coordinator;
use super::effect::{Answer, Assignment, Caller, Join, Refusal};
use super::key::{GroupEpoch, GroupKey, MemberId};
use super::limits::{MEMBERS_MAX, REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS};
use super::state::{Change, GroupKind, Hold, Membership};
use super::subscription::Subscription;

impl Coordinator {
    pub(super) fn join(&mut self, key: &GroupKey, join: Join) -> Result<Answer, Refusal> {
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
        if self.classic.members(key) > 0 {
            return Err(Refusal::OtherKind { group: key.clone() });
        }
        self.check_member(key, &join)?;
        // Refresh first, so that newly created topics count as new to the group, not just to this
        // member.
        self.refresh(key);
        let kind = self.groups.get(key).map(|group| group.kind);
        if kind != Some(GroupKind::Consumer) {
            self.classic.forget(key);
            let made = Change::group(GroupKind::Consumer, self.epoch(key), None);
            self.write(key, made);
        }
        self.know_topics(key, &join.subscription);

        let (member, came_with) = (join.member.clone(), join.epoch);
        let (replaced, holds) = self.inheritance(key, &join);
        if let Some(replaced) = replaced {
            self.write(key, Change::MemberRemoved(replaced));
        }
        let joined = self.epoch(key).next();
        self.write(
            key,
            Change::Member(member.clone(), membership(join, joined, holds)),
        );
        let group = self.groups.get_mut(key);
        let present = group.and_then(|group| group.members.get_mut(&member));
        present.expect("the member has just joined").heard_ms = self.context.now.monotonic_ms;
        self.divide(key);

        let group = self.groups.get(key).expect("the group has a member");
        let kept = &group
            .members
            .get(&member)
            .expect("the member has just joined")
            .kept;
        let unbroken = |hold: &Hold| hold.revoked.is_none() && hold.since <= came_with;
        let holds = kept.holds.iter().filter(|(_, hold)| unbroken(hold));
        Ok(Answer::Joined {
            joined,
            assignment: assignment(kept),
            kept: holds.map(|(partition, _)| *partition).collect(),
        })
    }

    pub(super) fn heartbeat(&mut self, key: &GroupKey, caller: &Caller) -> Result<Answer, Refusal> {
        self.hear(key, caller)?;
        self.refresh(key);
        self.release(key, &caller.member, caller.epoch);
        let group = self.groups.get(key);
        let member = group.and_then(|group| group.members.get(&caller.member));
        let kept = &member.expect("the caller was validated").kept;
        Ok(Answer::Heartbeat(
            (kept.epoch != caller.epoch).then(|| assignment(kept)),
        ))
    }

    pub(super) fn leave(&mut self, key: &GroupKey, caller: &Caller) -> Result<Answer, Refusal> {
        self.hear(key, caller)?;
        self.check_storage()?;
        self.write(key, Change::MemberRemoved(caller.member.clone()));
        self.divide(key);
        Ok(Answer::Done)
    }

    /// Validates the caller and renews its session.
    pub(super) fn hear(&mut self, key: &GroupKey, caller: &Caller) -> Result<(), Refusal> {
        let now_ms = self.context.now.monotonic_ms;
        let group = self.groups.get_mut(key);
        let unknown = || Refusal::UnknownMember {
            group: key.clone(),
            member: caller.member.clone(),
        };
        let group = group.ok_or_else(unknown)?;
        let Some(member) = group.members.get_mut(&caller.member) else {
            let instance = caller.instance.as_ref();
            return Err(
                match instance.and_then(|instance| Some((instance, group.instance(instance)?))) {
                    Some((instance, current)) => Refusal::FencedInstance {
                        instance: instance.clone(),
                        current: current.clone(),
                    },
                    None => unknown(),
                },
            );
        };
        if member.kept.joined != caller.joined
            && !planted::instead(Bug::GroupAnyConnection, false, true)
        {
            return Err(Refusal::StaleConnection {
                member: caller.member.clone(),
                joined: caller.joined,
                current: member.kept.joined,
            });
        }
        member.heard_ms = now_ms;
        Ok(())
    }

    /// Rejects a join that would exceed the member limit or the coordinator's memory limit.
    /// Rejoining members and static replacements do not count as new.
    fn check_member(&self, key: &GroupKey, join: &Join) -> Result<(), Refusal> {
        let Some(group) = self.groups.get(key) else {
            return self.check_new_group();
        };
        let named = join
            .instance
            .as_ref()
            .and_then(|instance| group.instance(instance));
        let known = group.members.get(&join.member);
        let known = known.or_else(|| group.members.get(named?));
        let known_bytes = known.map_or(0, |member| member.kept.subscription.bytes());
        if known_bytes < join.subscription.bytes() {
            self.check_growth()?;
        }
        match known.is_none() && group.members.len() >= MEMBERS_MAX {
            true => Err(Refusal::TooManyMembers { group: key.clone() }),
            false => Ok(()),
        }
    }

    /// Records the current partition count of each subscribed topic that is new to the group.
    fn know_topics(&mut self, key: &GroupKey, subscription: &Subscription) {
        let known = self.groups.get(key).map(|group| &group.topics);
        let names = subscription.matching(&self.topology);
        let shapes = names
            .into_iter()
            .filter_map(|name| self.topology.topic(name));
        let new = shapes.filter(|shape| !known.is_some_and(|known| known.contains_key(&shape.id)));
        for shape in new.copied().collect::<Vec<_>>() {
            self.write(key, Change::topic(shape.id, shape.partitions));
        }
    }

    /// Returns the static member that this join replaces, if any, and the partitions that the
    /// member keeps or inherits. The replaced member's revoked partitions count as released, as for
    /// any removed member.
    fn inheritance(
        &self,
        key: &GroupKey,
        join: &Join,
    ) -> (Option<MemberId>, BTreeMap<PartitionKey, Hold>) {
        let Some(group) = self.groups.get(key) else {
            return (None, BTreeMap::new());
        };
        let named = join
            .instance
            .as_ref()
            .and_then(|instance| group.instance(instance));
        let replaced = named.filter(|id| **id != join.member).cloned();
        let holds = |id: &MemberId| {
            group
                .members
                .get(id)
                .map(|member| member.kept.holds.clone())
        };
        if let Some(holds) = holds(&join.member) {
            return (replaced, holds);
        }
        let since = group.epoch.next();
        let mut holds = replaced.as_ref().and_then(holds).unwrap_or_default();
        holds.retain(|_, hold| hold.revoked.is_none());
        holds.values_mut().for_each(|hold| hold.since = since);
        (replaced, holds)
    }
}

/// Builds the persistent state of a member that has just joined.
fn membership(join: Join, joined: GroupEpoch, holds: BTreeMap<PartitionKey, Hold>) -> Membership {
    Membership {
        instance: join.instance,
        client: join.client.cut(),
        subscription: join.subscription,
        assignor: join.assignor,
        session_timeout_ms: join.session_timeout_ms,
        rebalance_timeout_ms: join.rebalance_timeout_ms,
        joined,
        epoch: joined,
        holds,
    }
}

/// Returns a member's current assignment.
fn assignment(kept: &Membership) -> Assignment {
    Assignment {
        epoch: kept.epoch,
        partitions: kept.assigned().collect(),
    }
}

pub(super) fn check_timeout(
    field: &'static str,
    got_ms: u32,
    allowed: &std::ops::RangeInclusive<u32>,
) -> Result<(), Refusal> {
    match allowed.contains(&got_ms) {
        true => Ok(()),
        false => Err(Refusal::Timeout {
            field: field.into(),
            got_ms,
            min_ms: *allowed.start(),
            max_ms: *allowed.end(),
        }),
    }
}
