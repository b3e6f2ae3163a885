//! The sync phase: distributes the leader's assignments to the members.

use std::collections::BTreeMap;

use super::effect::{Answer, Assigned, Sync};
use super::group::{ClassicGroup, Phase};
use super::join::unknown;
use crate::group::coordinator::Coordinator;
use crate::group::effect::Refusal;
use crate::group::key::{GroupKey, MemberId};
use crate::group::limits::CLASSIC_ASSIGNMENTS_BYTES_MAX;
use crate::group::state::Change;
use crate::replica::Ticket;

impl Coordinator {
    /// Returns a member's assignment, or `None` if the response must wait for the leader.
    pub(super) fn sync_classic(
        &mut self,
        key: &GroupKey,
        sync: Sync,
        ticket: Ticket,
    ) -> Result<Option<Answer>, Refusal> {
        self.check_storage()?;
        if self.classic.get(key).is_none() {
            return Err(unknown(key, &sync.by.member));
        }
        let mut group = self.classic.take(key);
        let answer = self.sync_group(key, &mut group, sync, ticket);
        self.classic.put(key, group);
        self.arm(key);
        answer
    }

    fn sync_group(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        sync: Sync,
        ticket: Ticket,
    ) -> Result<Option<Answer>, Refusal> {
        group.check_caller(key, &sync.by)?;
        group.check_protocol(key, &sync)?;
        let id = &sync.by.member;
        match group.phase {
            Phase::Preparing { .. } => Err(Refusal::RebalanceInProgress { group: key.clone() }),
            Phase::Stable => {
                self.hear_sync(group, id);
                let member = group.members.get(id).expect("the caller was validated");
                Ok(Some(Answer::Synced(group.synced(&member.assigned))))
            }
            Phase::Completing if group.leads(id) => {
                check_assignments(&sync.assignments)?;
                self.hear_sync(group, id);
                self.divide_classic(key, group, sync.assignments);
                let member = group.members.get(id).expect("the caller was validated");
                Ok(Some(Answer::Synced(group.synced(&member.assigned))))
            }
            Phase::Completing => {
                self.hear_sync(group, id);
                self.wait(key, group, id, ticket);
                Ok(None)
            }
        }
    }

    fn hear_sync(&self, group: &mut ClassicGroup, id: &MemberId) {
        let member = group.members.get_mut(id).expect("the caller was validated");
        member.heard_ms = self.context.now.monotonic_ms;
        member.tolerated_until_ms = None;
    }

    /// Stores the leader's assignments. Waiting members receive theirs once the record is
    /// committed.
    fn divide_classic(
        &mut self,
        key: &GroupKey,
        group: &mut ClassicGroup,
        assignments: Vec<(MemberId, Assigned)>,
    ) {
        let now_ms = self.context.now.monotonic_ms;
        let mut assignments: BTreeMap<_, _> = assignments.into_iter().collect();
        let mut waiting = Vec::new();
        for (id, member) in &mut group.members {
            member.assigned = assignments.remove(id).unwrap_or_default();
            member.assigned.partitions.sort();
            member.assigned.partitions.dedup();
            if let Some(ticket) = member.waiting.take() {
                member.heard_ms = now_ms;
                waiting.push((ticket, member.assigned.clone()));
            }
        }
        group.phase = Phase::Stable;
        self.write(key, Change::Generation(Box::new(group.generation())));
        for (ticket, assigned) in waiting {
            let answer = Answer::Synced(group.synced(&assigned));
            self.end_waiting(key, ticket, Ok(answer));
        }
    }
}

impl ClassicGroup {
    fn check_protocol(&self, key: &GroupKey, sync: &Sync) -> Result<(), Refusal> {
        let is_ours =
            |said: &Option<String>, ours: &String| said.as_ref().is_none_or(|it| it == ours);
        if is_ours(&sync.protocol_type, &self.protocol_type)
            && is_ours(&sync.protocol, &self.protocol)
        {
            return Ok(());
        }
        Err(Refusal::NoCommonProtocol {
            group: key.clone(),
            protocol_type: self.protocol_type.clone(),
            protocols: sync.protocol.iter().cloned().collect(),
        })
    }
}

fn check_assignments(assignments: &[(MemberId, Assigned)]) -> Result<(), Refusal> {
    let bytes = assignments
        .iter()
        .map(|(_, assigned)| assigned.size())
        .sum();
    match bytes > CLASSIC_ASSIGNMENTS_BYTES_MAX {
        true => Err(Refusal::AssignmentsTooLarge { bytes }),
        false => Ok(()),
    }
}
