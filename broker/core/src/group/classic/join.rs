//! Joining a classic group.

use super::effect::{Answer, Join};
use super::group::{ClassicGroup, Member, Phase};
use crate::group::coordinator::Coordinator;
use crate::group::effect::Refusal;
use crate::group::key::{GroupKey, InstanceId, MemberId};
use crate::group::limits::{
    CLASSIC_MEMBER_BYTES_MAX, CLASSIC_METADATA_BYTES_MAX, CLASSIC_PROTOCOLS_MAX, MEMBERS_MAX,
    SESSION_TIMEOUT_MS,
};
use crate::group::members::check_timeout;
use crate::group::state::{Change, GroupKind};
use crate::replica::Ticket;

/// How a joining member relates to the group.
enum Who {
    New,
    Known(MemberId),
    /// Replaces this static member, which has the same instance id.
    InPlaceOf(MemberId),
}

impl Coordinator {
    /// Handles a join. Returns `None` if the response must wait for the other members.
    pub(super) fn join_classic(
        &mut self,
        key: &GroupKey,
        join: Join,
        new_id: MemberId,
        ticket: Ticket,
    ) -> Result<Option<Answer>, Refusal> {
        check_session_timeout(join.session_timeout_ms)?;
        if let Some(member) = &join.member
            && self.groups.get(key).is_none()
        {
            return Err(unknown(key, member));
        }
        check_protocol_list(&join)?;
        self.check_storage()?;
        self.make_classic(key, &join)?;
        let mut group = self.classic.take(key);
        let answer = self.join_group(key, &mut group, join, new_id, ticket);
        self.classic.put(key, group);
        self.arm(key);
        answer
    }

    /// Creates a classic group, or converts an empty group into one.
    fn make_classic(&mut self, key: &GroupKey, join: &Join) -> Result<(), Refusal> {
        let known = self.groups.get(key);
        if known.is_some_and(|group| !group.members.is_empty()) {
            return Err(Refusal::OtherKind { group: key.clone() });
        }
        if known.is_some_and(|group| group.kind == GroupKind::Classic) {
            return Ok(());
        }
        if let Some(member) = &join.member {
            return Err(unknown(key, member));
        }
        match known {
            Some(_) => self.check_growth()?,
            None => self.check_new_group()?,
        }
        let (epoch, now_ms) = (self.epoch(key), self.context.now.wall_ms);
        self.write(key, Change::group(GroupKind::Classic, epoch, Some(now_ms)));
        Ok(())
    }

    fn join_group(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        join: Join,
        new_id: MemberId,
        ticket: Ticket,
    ) -> Result<Option<Answer>, Refusal> {
        let who = group.who(key, &join)?;
        let itself = match &who {
            Who::New => None,
            Who::Known(id) | Who::InPlaceOf(id) => Some(id),
        };
        group.check_protocols(key, &join, itself)?;
        self.check_size(group, &join, itself)?;
        match who {
            Who::New => {
                let now_ms = self.context.now.monotonic_ms;
                let id = match &join.member {
                    Some(named) => named.clone(),
                    None => new_id,
                };
                let is_named = group.named.contains_key(&id);
                if !is_named && group.members.len() + group.named.len() >= MEMBERS_MAX {
                    return Err(Refusal::TooManyMembers { group: key.clone() });
                }
                if join.id_first && join.member.is_none() && join.instance.is_none() {
                    let until_ms = now_ms + u64::from(join.session_timeout_ms);
                    group.named.insert(id.clone(), until_ms);
                    return Ok(Some(Answer::IdGiven(id)));
                }
                self.enter(key, group, id, join, ticket);
            }
            Who::Known(id) => {
                let member = group.members.get(&id).expect("the member exists");
                let is_alike = member.protocols == join.protocols;
                let has_missed_answer = match group.phase {
                    Phase::Preparing { .. } => false,
                    Phase::Completing => is_alike,
                    // A leader rejoins to trigger a new assignment, because topics have changed.
                    Phase::Stable => is_alike && !group.leads(&id),
                };
                if has_missed_answer {
                    let member = group.members.get_mut(&id).expect("the member exists");
                    member.heard_ms = self.context.now.monotonic_ms;
                    return Ok(Some(Answer::Joined(Box::new(group.joined(&id)))));
                }
                self.join_again(key, group, id, join, ticket);
            }
            Who::InPlaceOf(old) => return Ok(self.replace(key, group, old, new_id, join, ticket)),
        }
        self.meet(key, group);
        Ok(None)
    }

    /// Rejects a member whose metadata would exceed the group's size limit or the coordinator's
    /// memory limit.
    fn check_size(
        &self,
        group: &ClassicGroup,
        join: &Join,
        itself: Option<&MemberId>,
    ) -> Result<(), Refusal> {
        let new = Member::new(join.clone(), 0);
        let bytes = group.metadata_bytes(itself) + new.metadata_bytes();
        if bytes > CLASSIC_METADATA_BYTES_MAX {
            return Err(Refusal::MetadataTooLarge { bytes });
        }
        let known = itself.and_then(|id| group.members.get(id));
        match known {
            None => self.check_growth(),
            Some(known) if known.bytes() < new.bytes() => self.check_rejoin(),
            Some(_) => Ok(()),
        }
    }

    /// Adds a new member, which then waits for the join phase to complete.
    fn enter(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        id: MemberId,
        join: Join,
        ticket: Ticket,
    ) {
        let now_ms = self.context.now.monotonic_ms;
        let delay_ms = self.config.first_rebalance_delay_ms;
        let knows_its_id = group.named.remove(&id).is_some();
        let is_first = group.members.is_empty();
        let protocol_type = join.protocol_type.clone();
        let mut member = Member::new(join, now_ms);
        member.knows_its_id = knows_its_id;
        group.members.insert(id.clone(), member);
        if is_first {
            group.protocol_type = protocol_type;
            let first_until_ms = now_ms + group.rebalance_timeout_ms();
            group.phase = Phase::Preparing {
                until_ms: first_until_ms.min(now_ms + delay_ms),
                first_until_ms: Some(first_until_ms),
            };
        } else if let Phase::Preparing {
            until_ms,
            first_until_ms: Some(first_until_ms),
        } = &mut group.phase
        {
            // Extend the initial delay, since more members are likely to follow.
            *until_ms = (now_ms + delay_ms).min(*first_until_ms);
        } else {
            self.call_together(key, group);
        }
        self.wait(key, group, &id, ticket);
    }

    fn join_again(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        id: MemberId,
        join: Join,
        ticket: Ticket,
    ) {
        let now_ms = self.context.now.monotonic_ms;
        let member = group.members.get_mut(&id).expect("the member exists");
        member.update(join, now_ms);
        self.call_together(key, group);
        self.wait(key, group, &id, ticket);
    }

    /// Replaces the static member with the same instance id. The new member inherits the
    /// assignment, and no rebalance starts if its subscription and the protocol are unchanged.
    fn replace(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        old: MemberId,
        id: MemberId,
        join: Join,
        ticket: Ticket,
    ) -> Option<Answer> {
        let now_ms = self.context.now.monotonic_ms;
        let can_skip_assignment = join.can_skip_assignment;
        let mut member = group.members.remove(&old).expect("the member exists");
        if let Some(waiting) = member.waiting.take() {
            let instance = join
                .instance
                .clone()
                .expect("a static member has an instance id");
            let current = id.clone();
            let fenced = Refusal::FencedInstance { instance, current };
            self.end_waiting(key, waiting, Err(fenced));
        }
        let is_same = member.profile.subscription == join.subscription;
        member.update(join, now_ms);
        member.knows_its_id = true;
        member.tolerated_until_ms = None;
        group.members.insert(id.clone(), member);
        let leads = group.leads(&old);
        if leads {
            group.leader = Some(id.clone());
        }
        if group.phase == Phase::Stable && is_same && group.elected_protocol() == group.protocol {
            self.write(key, Change::Generation(Box::new(group.generation())));
            let mut joined = group.joined(&id);
            joined.skip_assignment = leads && can_skip_assignment;
            if leads && !can_skip_assignment {
                // The client must not compute a new assignment, so hide from it that it is the
                // leader.
                joined.leader = old;
                joined.members.clear();
            }
            return Some(Answer::Joined(Box::new(joined)));
        }
        self.call_together(key, group);
        self.wait(key, group, &id, ticket);
        self.meet(key, group);
        None
    }

    /// Parks a member's join or sync until it can be completed. An earlier pending request came
    /// from a connection that has since closed, and is rejected.
    pub(super) fn wait(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        id: &MemberId,
        ticket: Ticket,
    ) {
        self.classic.wait(ticket, key, id);
        let member = group.members.get_mut(id).expect("the member exists");
        if let Some(before) = member.waiting.replace(ticket) {
            let refusal = Refusal::RebalanceInProgress { group: key.clone() };
            self.end_waiting(key, before, Err(refusal));
        }
    }
}

impl ClassicGroup {
    fn who(&self, key: &GroupKey, join: &Join) -> Result<Who, Refusal> {
        let same_name = join
            .instance
            .as_ref()
            .and_then(|instance| Some((instance, self.instance(instance)?)));
        match (&join.member, same_name) {
            (None, None) => Ok(Who::New),
            (None, Some((_, current))) => Ok(Who::InPlaceOf(current.clone())),
            (Some(id), Some((instance, current))) => match id == current {
                true => Ok(Who::Known(id.clone())),
                false => Err(fenced(instance, current)),
            },
            (Some(id), None) if self.named.contains_key(id) => Ok(Who::New),
            (Some(id), None) if join.instance.is_none() && self.members.contains_key(id) => {
                Ok(Who::Known(id.clone()))
            }
            (Some(id), None) => Err(unknown(key, id)),
        }
    }

    /// Rejects a member that shares no protocol with the other members.
    fn check_protocols(
        &self,
        key: &GroupKey,
        join: &Join,
        itself: Option<&MemberId>,
    ) -> Result<(), Refusal> {
        if self.members.is_empty()
            || (self.protocol_type == join.protocol_type
                && self.has_common(&join.protocols, itself))
        {
            return Ok(());
        }
        let names = join.protocols.iter().map(|protocol| protocol.name.clone());
        Err(Refusal::NoCommonProtocol {
            group: key.clone(),
            protocol_type: self.protocol_type.clone(),
            protocols: names.collect(),
        })
    }
}

/// Validates the session timeout. Kafka does this on any broker, before the coordinator lookup.
pub fn check_session_timeout(timeout_ms: u32) -> Result<(), Refusal> {
    check_timeout("session_timeout_ms", timeout_ms, &SESSION_TIMEOUT_MS)
}

fn check_protocol_list(join: &Join) -> Result<(), Refusal> {
    let count = join.protocols.len();
    if join.protocol_type.is_empty() || count == 0 {
        return Err(Refusal::NoProtocol);
    }
    if count > CLASSIC_PROTOCOLS_MAX {
        return Err(Refusal::TooManyProtocols { count });
    }
    let protocols = join.protocols.iter();
    let bytes = protocols.map(|protocol| protocol.name.len() + protocol.metadata.len());
    let bytes = join.protocol_type.len() + bytes.sum::<usize>();
    match bytes > CLASSIC_MEMBER_BYTES_MAX {
        true => Err(Refusal::MemberTooLarge { bytes }),
        false => Ok(()),
    }
}

pub(super) fn unknown(key: &GroupKey, member: &MemberId) -> Refusal {
    Refusal::UnknownMember {
        group: key.clone(),
        member: member.clone(),
    }
}

pub(super) fn fenced(instance: &InstanceId, current: &MemberId) -> Refusal {
    Refusal::FencedInstance {
        instance: instance.clone(),
        current: current.clone(),
    }
}
