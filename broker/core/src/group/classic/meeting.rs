//! The join phase of a rebalance: all members must rejoin, and the next generation starts once they
//! have or the rebalance timeout expires.

use headwater_log::planted::{self, Bug};

use super::effect::Answer;
use super::group::{ClassicGroup, Phase};
use crate::group::coordinator::Coordinator;
use crate::group::effect::{self, Refusal};
use crate::group::key::GroupKey;
use crate::group::state::{Change, GroupKind};
use crate::replica::Ticket;

impl Coordinator {
    /// Responds to a parked join or sync.
    pub(super) fn end_waiting(
        &mut self,
        key: &GroupKey,
        ticket: Ticket,
        result: Result<Answer, Refusal>,
    ) {
        self.classic.end_waiting(ticket);
        self.answer(ticket, key, result.map(effect::Answer::Classic));
    }

    /// Starts a rebalance, which requires all members to rejoin.
    pub(super) fn call_together(&mut self, key: &GroupKey, group: &mut ClassicGroup) {
        let now_ms = self.context.now.monotonic_ms;
        if matches!(group.phase, Phase::Preparing { .. }) {
            return;
        }
        for member in group.members.values_mut() {
            member.tolerated_until_ms = None;
            if let Some(ticket) = member.waiting.take() {
                member.heard_ms = now_ms;
                let refusal = Refusal::RebalanceInProgress { group: key.clone() };
                self.end_waiting(key, ticket, Err(refusal));
            }
        }
        group.phase = Phase::Preparing {
            until_ms: now_ms + group.rebalance_timeout_ms(),
            first_until_ms: None,
        };
    }

    /// Starts the next generation if all members have joined or the deadline has passed.
    pub(super) fn meet(&mut self, key: &GroupKey, group: &mut ClassicGroup) {
        let now_ms = self.context.now.monotonic_ms;
        let Phase::Preparing {
            until_ms,
            first_until_ms,
        } = group.phase
        else {
            return;
        };
        let mut members = group.members.values();
        let all_there = group.named.is_empty() && members.all(|member| member.waiting.is_some());
        let is_over = until_ms <= now_ms || (first_until_ms.is_none() && all_there);
        if !is_over && !group.members.is_empty() {
            return;
        }
        // Static members are kept until their session times out.
        group
            .members
            .retain(|_, member| member.waiting.is_some() || member.profile.instance.is_some());
        if group.members.is_empty() {
            self.end_generations(key, group);
        } else if group.elect_leader() {
            self.begin_generation(key, group);
        } else {
            group.phase = Phase::Preparing {
                until_ms: now_ms + group.rebalance_timeout_ms(),
                first_until_ms: None,
            };
        }
    }

    fn begin_generation(&mut self, key: &GroupKey, group: &mut ClassicGroup) {
        let now_ms = self.context.now.monotonic_ms;
        // Persist the epoch before any member sees it, so that no later coordinator reuses it.
        let epoch = self.epoch(key).next();
        if planted::instead(Bug::ClassicGenerationUnwritten, true, false) {
            self.write(key, Change::group(GroupKind::Classic, epoch, None));
        }
        group.epoch = epoch;
        group.protocol = group.elected_protocol();
        group.phase = Phase::Completing;
        let tolerated_until_ms = now_ms + group.rebalance_timeout_ms();
        let mut joined = Vec::new();
        for (id, member) in &mut group.members {
            if let Some(ticket) = member.waiting.take() {
                member.heard_ms = now_ms;
                member.knows_its_id = true;
                member.tolerated_until_ms = Some(tolerated_until_ms);
                joined.push((ticket, id.clone()));
            }
        }
        for (ticket, id) in joined {
            let answer = Answer::Joined(Box::new(group.joined(&id)));
            self.end_waiting(key, ticket, Ok(answer));
        }
    }

    /// Marks the group as empty after its last member has left.
    fn end_generations(&mut self, key: &GroupKey, group: &mut ClassicGroup) {
        group.phase = Phase::Stable;
        group.leader = None;
        let (epoch, now_ms) = (self.epoch(key).next(), self.context.now.wall_ms);
        self.write(key, Change::group(GroupKind::Classic, epoch, Some(now_ms)));
    }

    /// Handles a group's expired sessions and deadlines.
    pub(in crate::group) fn look_after_classic(&mut self, key: &GroupKey) {
        let now_ms = self.context.now.monotonic_ms;
        let heard_from_ms = self.heard_from_ms;
        let mut group = self.classic.take(key);
        group.named.retain(|_, until_ms| *until_ms > now_ms);
        let members = group.members.len();
        group.members.retain(|_, member| {
            let gone_ms = member.gone_ms(heard_from_ms);
            gone_ms.is_none_or(|gone_ms| gone_ms > now_ms)
        });
        if group.members.len() < members {
            self.call_together(key, &mut group);
        }
        self.meet(key, &mut group);
        self.classic.put(key, group);
    }

    /// Handles the cancellation of a parked request.
    pub(in crate::group) fn give_up(&mut self, ticket: Ticket) {
        let Some((key, id)) = self.classic.end_waiting(ticket) else {
            return;
        };
        let now_ms = self.context.now.monotonic_ms;
        let mut group = self.classic.take(&key);
        if let Some(member) = group.members.get_mut(&id) {
            member.waiting = None;
            member.heard_ms = now_ms;
            if !member.knows_its_id {
                member.tolerated_until_ms = Some(now_ms);
            }
        }
        self.classic.put(&key, group);
        self.arm(&key);
    }
}
