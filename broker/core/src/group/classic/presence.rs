//! Heartbeats and leave requests of classic members.

use super::effect::{Answer, Caller, Leaver};
use super::group::{ClassicGroup, Phase};
use super::join::{fenced, unknown};
use crate::group::coordinator::Coordinator;
use crate::group::effect::Refusal;
use crate::group::key::{GroupKey, MemberId};

impl Coordinator {
    pub(super) fn heartbeat_classic(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<Answer, Refusal> {
        match self.hear_classic(key, caller)? {
            Phase::Preparing { .. } => Err(Refusal::RebalanceInProgress { group: key.clone() }),
            Phase::Completing | Phase::Stable => Ok(Answer::Done),
        }
    }

    /// Validates the caller, renews its session and returns the group's phase.
    pub(super) fn hear_classic(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<Phase, Refusal> {
        let now_ms = self.context.now.monotonic_ms;
        let group = self.classic.get_mut(key);
        let group = group.ok_or_else(|| unknown(key, &caller.member))?;
        group.check_caller(key, caller)?;
        let member = group.members.get_mut(&caller.member);
        member.expect("the caller was validated").heard_ms = now_ms;
        Ok(group.phase)
    }

    pub(super) fn leave_classic(
        &mut self,
        key: &GroupKey,
        leavers: Vec<Leaver>,
    ) -> Result<Answer, Refusal> {
        self.check_storage()?;
        let mut group = self.classic.take(key);
        let members = group.members.len();
        let left = leavers.into_iter().map(|leaver| {
            let id = group.leaver(key, leaver)?;
            group.named.remove(&id);
            let gone = group.members.remove(&id);
            if let Some(ticket) = gone.and_then(|member| member.waiting) {
                self.end_waiting(key, ticket, Err(unknown(key, &id)));
            }
            Ok(())
        });
        let left: Vec<_> = left.collect();
        if group.members.len() < members {
            self.call_together(key, &mut group);
        }
        self.meet(key, &mut group);
        self.classic.put(key, group);
        self.arm(key);
        Ok(Answer::Left(left))
    }
}

impl ClassicGroup {
    /// Resolves a leaving member to its member id.
    fn leaver(&self, key: &GroupKey, leaver: Leaver) -> Result<MemberId, Refusal> {
        let (id, instance) = match leaver {
            Leaver::Instance(instance) => {
                let current = self.instance(&instance).cloned();
                let group = key.clone();
                return current.ok_or(Refusal::UnknownInstance { group, instance });
            }
            Leaver::Member { id, instance } => (id, instance),
        };
        let current = instance
            .as_ref()
            .and_then(|instance| self.instance(instance));
        match (&instance, current) {
            (Some(instance), Some(current)) if *current != id => Err(fenced(instance, current)),
            (Some(_), None) => Err(unknown(key, &id)),
            _ if self.members.contains_key(&id) || self.named.contains_key(&id) => Ok(id),
            _ => Err(unknown(key, &id)),
        }
    }
}
