//! Authorises and audits the steps that prepare a former primary's topics for a reverse mirror.

use headwater_boxed::boxed;
use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::Rejected;
use headwater_core::names::NameFilter;
use headwater_core::security::{Permission, ResourceKind};
use headwater_mirror::reverse::{self, Saved, Step, Uncopied};
use headwater_proto::v1;
use headwater_record::Offset;

use super::check_patterns;
use super::host::MirrorHost;
use crate::facade::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

impl Broker {
    #[boxed]
    pub async fn plan_reversal(
        &self,
        principal: &Principal,
        request: v1::PlanReversalRequest,
    ) -> Result<v1::PlanReversalResponse, BrokerError> {
        self.authorize_mirror_change(principal).await?;
        let id = topic_id(&request.topic_id)?;
        let ends = promoted_ends(&request.promoted_ends)?;
        let config = request.config.unwrap_or_default();
        check_patterns(&config.include_topics)?;
        check_patterns(&config.exclude_topics)?;
        let selection = NameFilter {
            include: config.include_topics,
            exclude: config.exclude_topics,
        };
        let plan = reverse::plan(&MirrorHost(self), id, &selection, &ends).await?;
        self.authorize_planned_step(principal, id, plan.step)?;
        let step = match plan.step {
            Step::Skip => v1::ReversalStep::Skip,
            Step::Continue => v1::ReversalStep::Continue,
            Step::Replace => v1::ReversalStep::Replace,
            Step::Replaced => v1::ReversalStep::Replaced,
            Step::Keep => v1::ReversalStep::Keep,
        };
        let uncopied = |it: &Uncopied| v1::UncopiedOffsets {
            start_offset: it.offsets.start.to_i64(),
            end_offset: it.offsets.end.to_i64(),
            unsettled: it.is_unsettled,
        };
        Ok(v1::PlanReversalResponse {
            step: step.into(),
            revision: plan.revision.0 as i64,
            stopped: plan.is_stopped,
            partitions: plan.partitions.iter().map(uncopied).collect(),
        })
    }

    /// Checks the permissions that the later calls of a reversal need, so that it does not stop
    /// halfway. The caller plans the topics that it can list, so a hidden one would stay unsaved.
    fn authorize_planned_step(
        &self,
        principal: &Principal,
        id: TopicId,
        step: Step,
    ) -> Result<(), BrokerError> {
        let (image, identity) = (self.image(), principal.identity());
        let permission = image
            .security()
            .decide_for_all_topics(&identity, Action::Describe);
        if !permission.is_allowed() {
            return Err(BrokerError::Denied {
                principal: principal.to_string(),
                action: Action::Describe.name(),
                kind: ResourceKind::Topic,
                resource: "all topics".to_owned(),
                has_deny_rule: matches!(permission, Permission::Rule(..)),
            });
        }
        let replaced = image.topic_by_id(id).filter(|_| step == Step::Replace);
        match replaced.map(|it| Resource::Topic(&it.name)) {
            // `authorize` would also audit an allowed deletion, although a plan deletes nothing.
            Some(topic) if !self.allows(principal, Action::Delete, topic) => {
                self.authorize(principal, Action::Delete, topic)
            }
            _ => Ok(()),
        }
    }

    /// The replaced topic is deleted later, so the caller must also be allowed to delete it.
    #[boxed]
    pub async fn replace_topic(
        &self,
        principal: &Principal,
        request: v1::ReplaceTopicRequest,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_change(principal).await?;
        let id = topic_id(&request.topic_id)?;
        let image = self.image();
        let topic = image.topic_by_id(id);
        let topic = topic.ok_or(Rejected::TopicNotFound { id })?;
        self.authorize(principal, Action::Delete, Resource::Topic(&topic.name))?;
        let ends = promoted_ends(&request.promoted_ends)?;
        let mut saved = Saved {
            revision: Revision(request.revision as u64),
            offsets: Vec::new(),
        };
        for offsets in &request.saved {
            let start = offset("saved", offsets.start_offset)?;
            saved
                .offsets
                .push(start..offset("saved", offsets.end_offset)?);
        }
        reverse::replace(&MirrorHost(self), &request.name, id, &ends, &saved).await?;
        if topic.replacement.is_none() {
            let change = format!("ReplaceTopic {} mirror={}", topic.name, request.name);
            self.audit_change(principal, &change);
        }
        Ok(())
    }
}

fn topic_id(text: &str) -> Result<TopicId, BrokerError> {
    let id = text.parse().map(TopicId);
    id.map_err(|_| BrokerError::invalid("topic_id", "give the topic's UUID"))
}

fn promoted_ends(ends: &[i64]) -> Result<Vec<Offset>, BrokerError> {
    ends.iter().map(|it| offset("promoted_ends", *it)).collect()
}

fn offset(field: &'static str, value: i64) -> Result<Offset, BrokerError> {
    let value = u64::try_from(value).map(Offset::new);
    value.map_err(|_| BrokerError::invalid(field, "give offsets of 0 or more"))
}
