//! Prepares the topics of a former primary for a mirror in the reverse direction (ADR 68).
//!
//! For each topic, the caller makes it read-only, calls [`plan`] until the ends are final, and saves
//! the uncopied records. If the step is [`Step::Replace`], it then calls [`replace`]. Only after
//! that may a mirror select the topic.

pub(crate) mod prefix;
pub(crate) mod promotion;
pub(crate) mod retirement;
#[cfg(test)]
mod tests;

use std::ops::Range;

use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::{Image, MirrorChange, Rejected, ReplaceTopic, Replacement, Topic};
use headwater_core::names::NameFilter;
use headwater_record::Offset;

use crate::ends::leaders;
use crate::error::MirrorError;
use crate::host::Host;
use crate::queues;
use crate::selection::selects_name;

/// The step that prepares a topic. `mirror_service.proto` describes the values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    Skip,
    Continue,
    Replace,
    Replaced,
    Keep,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    pub step: Step,
    pub revision: Revision,
    /// Whether the ends are final: every leader rejects writes, and no partition is unsettled.
    pub is_stopped: bool,
    /// In the order of the partition indexes. Empty if the step needs no saved records.
    pub partitions: Vec<Uncopied>,
}

/// The part of one partition that the new primary lacks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Uncopied {
    /// Ends at the log's end, not at the last stable offset: committed records can follow an open
    /// transaction.
    pub offsets: Range<Offset>,
    /// Whether the log ends in an open transaction, or in records that are not replicated yet.
    pub is_unsettled: bool,
}

/// The offsets whose records the caller has saved.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Saved {
    /// The [`Plan::revision`] of the plan that named the offsets.
    pub revision: Revision,
    /// In the order of the partition indexes.
    pub offsets: Vec<Range<Offset>>,
}

/// Returns the next step for a topic. `selection` is that of the new primary's mirror.
/// `promoted_ends` has the offsets at which that mirror has promoted its copy of this topic id, and
/// is empty if there is no such copy.
pub async fn plan(
    host: &dyn Host,
    id: TopicId,
    selection: &NameFilter,
    promoted_ends: &[Offset],
) -> Result<Plan, MirrorError> {
    let image = host.image();
    let topic = find(&image, id)?;
    let finished = |step| Plan {
        step,
        revision: topic.revision,
        is_stopped: true,
        partitions: Vec::new(),
    };
    if topic.replacement.is_some() {
        return Ok(finished(Step::Replaced));
    }
    let is_selected = selects_name(selection, &topic.name.for_kafka(host.default_namespace()));
    if !is_selected || topic.unpromoted_link().is_some() {
        return Ok(finished(Step::Skip));
    }
    let plan = inspect(host, topic, promoted_ends).await?;
    let is_empty = plan.partitions.iter().all(|it| it.offsets.is_empty());
    let is_successor = topic.is_read_only && image.predecessor(topic).is_some();
    if plan.step == Step::Keep && is_empty && is_successor {
        return Ok(finished(Step::Skip));
    }
    if plan.step == Step::Replace {
        // A reversal plans all topics first, so a refusal here precedes its first change.
        let replacement = replacement_of(host, topic, promoted_ends);
        image.check_replacement(id, replacement, host.default_namespace())?;
    }
    Ok(plan)
}

/// Gives the topic's name to an empty successor, if `saved` covers every record that the new
/// primary lacks. `mirror` is the name of a local mirror of the new primary. Idempotent.
pub async fn replace(
    host: &dyn Host,
    mirror: &str,
    id: TopicId,
    promoted_ends: &[Offset],
    saved: &Saved,
) -> Result<(), MirrorError> {
    let image = host.image();
    let mirror = image.mirror(mirror)?;
    let topic = find(&image, id)?;
    if let Some(replacement) = &topic.replacement {
        return queues::carry(host, id, replacement).await;
    }
    if mirror.source_cluster.is_none() {
        let allowed = "give a mirror that has reached its source";
        return Err(invalid("name", &mirror.name, allowed));
    }
    let plan = inspect(host, topic, promoted_ends).await?;
    if let Some(objection) = objection(&plan, saved) {
        return Err(invalid("topic", topic.name.as_str(), &objection));
    }
    let replacement = replacement_of(host, topic, promoted_ends);
    let change = MirrorChange::ReplaceTopic(ReplaceTopic {
        id,
        expected_revision: saved.revision,
        replacement: replacement.clone(),
        default_namespace: host.default_namespace().to_owned(),
        create_time_ms: host.now().wall_ms,
    });
    host.propose(mirror.command(change)).await?;
    queues::carry(host, id, &replacement).await
}

fn replacement_of(host: &dyn Host, topic: &Topic, promoted_ends: &[Offset]) -> Replacement {
    Replacement {
        successor: host.new_topic_id(),
        shared_ends: shared_ends(topic, promoted_ends),
    }
}

/// Asks the topic's leaders for their logs' ends, and compares those with `promoted_ends`.
async fn inspect(
    host: &dyn Host,
    topic: &Topic,
    promoted_ends: &[Offset],
) -> Result<Plan, MirrorError> {
    let leaders = leaders(host.reports("", &[topic.id]).await);
    let shared_ends = shared_ends(topic, promoted_ends);
    let mut plan = Plan {
        step: Step::Continue,
        revision: topic.revision,
        is_stopped: topic.is_read_only,
        partitions: Vec::new(),
    };
    for (key, partition) in topic.keyed_partitions() {
        let log = leaders.get(&key).map(|it| it.leader);
        let Some(log) = log.filter(|it| it.leader_epoch == partition.leader_epoch) else {
            return Err(MirrorError::Local(format!(
                "partition {}/{} has no leader that serves reads; see `headwater cluster health`",
                topic.name, key.index
            )));
        };
        let shared_end = shared_ends.get(key.index as usize).copied();
        if shared_end.is_none_or(|end| end < log.log_end) {
            plan.step = Step::Replace;
        }
        let start = shared_end.unwrap_or_default().max(log.log_start);
        plan.is_stopped &= log.is_settled() && log.stopped_revision == Some(topic.revision);
        plan.partitions.push(Uncopied {
            offsets: start.min(log.log_end)..log.log_end,
            is_unsettled: !log.is_settled(),
        });
    }
    if promoted_ends.is_empty() {
        plan.step = Step::Keep;
    }
    Ok(plan)
}

/// Returns, for each promoted partition, the offset below which both clusters have the same records.
fn shared_ends(topic: &Topic, promoted_ends: &[Offset]) -> Vec<Offset> {
    let partitions = topic.partitions.iter().zip(promoted_ends);
    partitions
        .map(|(partition, end)| shared_end(*end, partition.gaps()))
        .collect()
}

/// If the offset of a promotion lies inside a gap of either cluster, that cluster has lost records
/// that the mirror had copied. The clusters then agree only below that gap.
pub(crate) fn shared_end(
    promoted_end: Offset,
    mut gaps: impl Iterator<Item = Range<Offset>>,
) -> Offset {
    let gap = gaps.find(|gap| gap.start < promoted_end && promoted_end < gap.end);
    gap.map_or(promoted_end, |gap| gap.start)
}

/// Returns the reason why replacing the topic could discard a record that is not saved.
fn objection(plan: &Plan, saved: &Saved) -> Option<String> {
    if plan.step != Step::Replace {
        return Some("give a promoted topic that has uncopied offsets or partitions".to_owned());
    }
    if !plan.is_stopped {
        return Some("make it read-only, and wait until its transactions have ended".to_owned());
    }
    if plan.revision != saved.revision || plan.partitions.len() != saved.offsets.len() {
        return Some("it has changed since its records were saved; save them again".to_owned());
    }
    let mut partitions = plan.partitions.iter().zip(&saved.offsets).enumerate();
    partitions.find_map(|(index, (uncopied, saved))| {
        let Range { start, end } = uncopied.offsets;
        let is_covered = saved.start <= start && saved.end == end;
        (!is_covered).then(|| format!("save offsets {start} to {end} of partition {index} first"))
    })
}

fn find(image: &Image, id: TopicId) -> Result<&Topic, Rejected> {
    let topic = image.topic_by_id(id);
    let topic = topic.filter(|_| image.groups_topic() != Some(id));
    topic.ok_or(Rejected::TopicNotFound { id })
}

fn invalid(field: &'static str, given: &str, allowed: &str) -> MirrorError {
    MirrorError::Rejected(Rejected::Invalid {
        field: field.into(),
        given: given.to_owned(),
        allowed: allowed.to_owned(),
    })
}
