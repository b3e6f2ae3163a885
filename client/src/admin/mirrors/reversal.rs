//! The calls that prepare a former primary's topics for a mirror in the reverse direction.

use std::ops::Range;

use headwater_proto::v1;

use super::{Mirror, MirrorState};
use crate::admin::Admin;
use crate::error::Error;
use crate::wire::unsigned;

/// The result of [`Admin::plan_reversal`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReversalPlan {
    /// The topic's UUID.
    pub topic_id: String,
    /// The next step.
    pub step: ReversalStep,
    /// Whether the ends are final: every leader rejects writes, and no partition is unsettled.
    pub stopped: bool,
    /// Ordered by partition index. Empty if the step needs no saved records.
    pub partitions: Vec<UncopiedOffsets>,
    revision: i64,
    promoted_ends: Vec<i64>,
}

/// The step that prepares a former primary's topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReversalStep {
    /// The topic is not selected, or has no records that clients have written to this cluster.
    Skip,
    /// The new primary has all records, so a mirror can continue the topic.
    Continue,
    /// Save the uncopied records, and call [`Admin::replace_topic`].
    Replace,
    /// [`Admin::replace_topic`] has succeeded for this topic.
    Replaced,
    /// The new primary has no promoted copy of the topic. All records count as uncopied, and the
    /// topic stays as it is.
    Keep,
}

/// The part of one partition that the new primary lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UncopiedOffsets {
    /// The offsets, up to the end of the log.
    pub offsets: Range<u64>,
    /// Whether the log ends in an open transaction, or in records that are not replicated yet.
    pub unsettled: bool,
}

impl Admin {
    /// Compares a topic of this cluster with `mirror`, which another cluster has promoted. It
    /// changes nothing.
    pub async fn plan_reversal(
        &self,
        topic_id: &str,
        mirror: &Mirror,
    ) -> Result<ReversalPlan, Error> {
        let promoted_ends = promoted_ends(topic_id, mirror)?;
        let request = self.transport().unary_request(v1::PlanReversalRequest {
            topic_id: topic_id.to_owned(),
            promoted_ends: promoted_ends.clone(),
            config: Some(mirror.config.clone().into_wire()),
        });
        let mut service = self.transport().mirror_service();
        let response = self.unwrap_response(service.plan_reversal(request).await)?;
        let step = match response.step() {
            v1::ReversalStep::Skip => ReversalStep::Skip,
            v1::ReversalStep::Continue => ReversalStep::Continue,
            v1::ReversalStep::Replace => ReversalStep::Replace,
            v1::ReversalStep::Replaced => ReversalStep::Replaced,
            v1::ReversalStep::Keep => ReversalStep::Keep,
            v1::ReversalStep::Unspecified => {
                return Err(Error::protocol("the broker has planned an unknown step"));
            }
        };
        let partitions = response.partitions.iter().map(|it| UncopiedOffsets {
            offsets: unsigned(it.start_offset)..unsigned(it.end_offset),
            unsettled: it.unsettled,
        });
        Ok(ReversalPlan {
            topic_id: topic_id.to_owned(),
            step,
            stopped: response.stopped,
            partitions: partitions.collect(),
            revision: response.revision,
            promoted_ends,
        })
    }

    /// Replaces a topic with an empty one, which this cluster's mirror `name` fills with the records
    /// that both clusters share. The mirror then deletes the uncopied records, so save all offsets
    /// of the plan first. Fails if the topic has changed since the plan.
    pub async fn replace_topic(&self, name: &str, saved: &ReversalPlan) -> Result<(), Error> {
        let offsets = saved.partitions.iter().map(|it| v1::UncopiedOffsets {
            start_offset: signed(it.offsets.start),
            end_offset: signed(it.offsets.end),
            unsettled: it.unsettled,
        });
        let request = self.transport().unary_request(v1::ReplaceTopicRequest {
            name: name.to_owned(),
            topic_id: saved.topic_id.clone(),
            promoted_ends: saved.promoted_ends.clone(),
            revision: saved.revision,
            saved: offsets.collect(),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.replace_topic(request).await)?;
        Ok(())
    }
}

/// Returns the offsets at which `mirror` has promoted its copy of a topic, or none.
fn promoted_ends(topic_id: &str, mirror: &Mirror) -> Result<Vec<i64>, Error> {
    let promoted = mirror.topics.iter().find(|it| {
        it.state == MirrorState::Promoted && it.source_topic_id.as_deref() == Some(topic_id)
    });
    let partitions = promoted.iter().flat_map(|it| &it.partitions);
    let ends: Option<Vec<i64>> = partitions.map(|it| it.end_offset.map(signed)).collect();
    ends.ok_or_else(|| Error::protocol("a promoted partition has no end offset"))
}

fn signed(offset: u64) -> i64 {
    offset.try_into().unwrap_or(i64::MAX)
}
