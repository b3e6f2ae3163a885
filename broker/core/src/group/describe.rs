//! Listing, describing and deleting groups.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use super::coordinator::{GroupCoordinator, State};
use super::description::{
    ClassicPayloads, GroupDescription, GroupState, GroupSummary, MemberDescription,
};
use super::messages::{Rejection, Response};
use super::state::{CommittedOffset, Group, GroupKind};
use crate::names::GroupKey;

impl Group {
    pub(super) fn offsets(&self) -> impl Iterator<Item = (PartitionKey, &CommittedOffset)> {
        self.topics.iter().flat_map(|(topic, state)| {
            state
                .offsets
                .iter()
                .map(|(index, offset)| (topic.partition(*index), offset))
        })
    }

    fn state(&self) -> GroupState {
        let mut members = self.members.values();
        match members.any(|member| member.revoking_since_ms.is_some()) {
            _ if self.members.is_empty() => GroupState::Empty,
            true => GroupState::Reconciling,
            false => GroupState::Stable,
        }
    }

    fn describe(&self, key: &GroupKey, state: &State) -> GroupDescription {
        let mut incoming: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (partition, owner) in &self.next_owners {
            incoming.entry(owner).or_default().push(*partition);
        }
        let members = self.members.iter().map(|(id, member)| MemberDescription {
            id: id.clone(),
            instance: member.membership.instance.clone(),
            client: member.membership.client.clone(),
            subscription: member.membership.subscription.clone(),
            session_timeout_ms: member.membership.session_timeout_ms,
            rebalance_timeout_ms: member.membership.rebalance_timeout_ms,
            epoch: member.membership.epoch,
            assigned: match self.kind {
                GroupKind::Queue => member.membership.subscribed_partitions(&state.topology),
                _ => member.membership.assigned().collect(),
            },
            revoking: member.membership.revoking().collect(),
            incoming: incoming.remove(id).unwrap_or_default(),
            classic: member
                .membership
                .is_classic()
                .then(ClassicPayloads::default),
        });
        let (summary, members) = match state.classic.get(key) {
            None => (self.summary(key), members.collect()),
            Some(classic) => (classic.summary(self.summary(key)), classic.describe()),
        };
        GroupDescription {
            summary,
            members,
            queue: state.queues.describe(key, self),
            offsets: self
                .offsets()
                .filter(|(_, offset)| offset.sentinel.is_none())
                .map(|(partition, offset)| (partition, offset.clone()))
                .collect(),
        }
    }

    fn summary(&self, key: &GroupKey) -> GroupSummary {
        GroupSummary {
            key: key.clone(),
            kind: self.kind,
            state: self.state(),
            epoch: self.epoch,
            assignor: self.assignor(),
            member_count: self.members.len(),
            empty_since_ms: self.empty_since_ms,
            classic_protocol: None,
        }
    }
}

impl State {
    pub(crate) fn list(
        &self,
        namespace: Option<&str>,
        after: Option<&GroupKey>,
        max: usize,
        is_brief: bool,
    ) -> Vec<GroupDescription> {
        self.groups
            .after(after)
            .filter(|(key, _)| namespace.is_none_or(|wanted| key.namespace() == wanted))
            .take(max)
            .map(|(key, group)| match self.classic.get(key) {
                classic if is_brief => GroupDescription {
                    summary: classic
                        .map_or_else(|| group.summary(key), |it| it.summary(group.summary(key))),
                    members: Vec::new(),
                    offsets: Default::default(),
                    queue: Vec::new(),
                },
                _ => group.describe(key, self),
            })
            .collect()
    }
}

impl GroupCoordinator<'_> {
    pub(super) fn describe(&mut self, key: &GroupKey) -> Result<Response, Rejection> {
        self.rebalance_if_topology_changed(key);
        let group = self
            .state
            .groups
            .get(key)
            .ok_or_else(|| Rejection::GroupNotFound { group: key.clone() })?;
        let description = group.describe(key, self.state);
        Ok(Response::Group(Box::new(description)))
    }

    pub(super) fn delete(&mut self, key: &GroupKey) -> Result<Response, Rejection> {
        self.check_empty(key)?;
        self.check_storage()?;
        if self.state.groups.get(key).is_none() {
            return Err(Rejection::GroupNotFound { group: key.clone() });
        }
        self.remove_group(key);
        Ok(Response::Done)
    }
}
