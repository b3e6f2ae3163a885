//! Listing, describing and deleting groups.

use headwater_log::PartitionKey;

use super::classic::ClassicGroup;
use super::coordinator::Coordinator;
use super::description::{GroupDescription, GroupState, GroupSummary, MemberDescription};
use super::effect::{Answer, Refusal};
use super::key::GroupKey;
use super::state::{CommittedOffset, Group};

impl Group {
    pub(super) fn offsets(&self) -> impl Iterator<Item = (PartitionKey, &CommittedOffset)> {
        self.topics.iter().flat_map(|(topic, known)| {
            let offsets = known.offsets.iter();
            offsets.map(|(index, offset)| (topic.partition(*index), offset))
        })
    }

    fn state(&self) -> GroupState {
        let mut members = self.members.values();
        match members.any(|member| member.revoking_ms.is_some()) {
            _ if self.members.is_empty() => GroupState::Empty,
            true => GroupState::Reconciling,
            false => GroupState::Stable,
        }
    }

    fn describe(&self, key: &GroupKey, classic: Option<&ClassicGroup>) -> GroupDescription {
        let members = self.members.iter().map(|(id, member)| MemberDescription {
            id: id.clone(),
            instance: member.kept.instance.clone(),
            client: member.kept.client.clone(),
            subscription: member.kept.subscription.clone(),
            session_timeout_ms: member.kept.session_timeout_ms,
            rebalance_timeout_ms: member.kept.rebalance_timeout_ms,
            epoch: member.kept.epoch,
            assigned: member.kept.assigned().collect(),
            revoking: member.kept.revoking().collect(),
            classic: None,
        });
        let (summary, members) = match classic {
            None => (self.summary(key), members.collect()),
            Some(classic) => (classic.summary(self.summary(key)), classic.describe()),
        };
        GroupDescription {
            summary,
            members,
            offsets: self
                .offsets()
                .filter(|(_, offset)| offset.sentinel.is_none())
                .map(|(at, offset)| (at, offset.clone()))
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
            members: self.members.len(),
            empty_since_ms: self.empty_since_ms,
            agreed: None,
        }
    }
}

impl Coordinator {
    pub(super) fn list(
        &self,
        namespace: Option<&str>,
        after: Option<&GroupKey>,
        max: usize,
    ) -> Vec<GroupDescription> {
        let groups = self.groups.behind(after);
        let wanted =
            groups.filter(|(key, _)| namespace.is_none_or(|wanted| key.namespace() == wanted));
        wanted
            .take(max)
            .map(|(key, group)| group.describe(key, self.classic.get(key)))
            .collect()
    }

    pub(super) fn describe(&mut self, key: &GroupKey) -> Result<Answer, Refusal> {
        self.refresh(key);
        let group = self
            .groups
            .get(key)
            .ok_or_else(|| Refusal::GroupNotFound { group: key.clone() })?;
        let description = group.describe(key, self.classic.get(key));
        Ok(Answer::Group(Box::new(description)))
    }

    pub(super) fn delete(&mut self, key: &GroupKey) -> Result<Answer, Refusal> {
        self.check_empty(key)?;
        self.check_storage()?;
        if self.groups.get(key).is_none() {
            return Err(Refusal::GroupNotFound { group: key.clone() });
        }
        self.remove(key);
        Ok(Answer::Done)
    }
}
