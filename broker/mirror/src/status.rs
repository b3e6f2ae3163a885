//! Combines the reports of all brokers into the progress of a mirror.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_core::metadata::{LinkState, Mirror};
use headwater_core::names::TopicName;
use headwater_record::Offset;

use crate::ends::{Leaders, leaders};
use crate::error::MirrorError;
use crate::host::Host;
use crate::links::{self, Linked};
use crate::report::total_lag;
use crate::state::bounded;

/// The status of a mirror. `mirror_service.proto` describes the fields of this and the following
/// types.
#[derive(Clone, Debug)]
pub struct MirrorStatus {
    pub mirror: Arc<Mirror>,
    pub checkpoint_time_ms: Option<i64>,
    pub topics: Vec<TopicStatus>,
    pub problems: Vec<String>,
    pub ignored: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct TopicStatus {
    pub topic: TopicName,
    pub source_topic: String,
    pub state: TopicState,
    pub error: Option<String>,
    pub lag: Option<u64>,
    pub caught_up_time_ms: Option<i64>,
    pub needs_verification: bool,
    /// In the order of the partition indexes.
    pub partitions: Vec<PartitionStatus>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TopicState {
    FirstCopy,
    Mirroring,
    Paused,
    Failed,
    Promoted,
}

#[derive(Clone, Copy, Debug)]
pub struct PartitionStatus {
    pub end: Option<Offset>,
    pub source_end: Option<Offset>,
}

pub async fn describe(host: &dyn Host, name: &str) -> Result<MirrorStatus, MirrorError> {
    let image = host.image();
    let mirror = image.mirror(name)?;
    let topics: Vec<_> = image.linked_topics(name).collect();
    let reports = host.reports(name, &links::ids(&topics)).await;
    let problems: BTreeSet<_> = reports.iter().flat_map(|it| it.problems.clone()).collect();
    let ignored = reports.iter().flat_map(|it| it.ignored.clone()).collect();
    let checkpoint_time_ms = reports.iter().filter_map(|it| it.checkpoint_time_ms).max();
    let leaders = leaders(reports);
    let now_ms = host.now().wall_ms;
    Ok(MirrorStatus {
        mirror: mirror.clone(),
        checkpoint_time_ms: checkpoint_time_ms.max(mirror.checkpoint_time_ms),
        topics: topics
            .into_iter()
            .map(|it| topic_status(mirror, it, &leaders, now_ms))
            .collect(),
        problems: bounded(problems.into_iter().collect()),
        ignored,
    })
}

fn topic_status(
    mirror: &Mirror,
    (topic, link): Linked<'_>,
    leaders: &Leaders,
    now_ms: i64,
) -> TopicStatus {
    let reports = || topic.keyed_partitions().map(|(key, _)| leaders.get(&key));
    let error = reports().flatten().find_map(|it| it.progress.error.clone());
    let (state, error) = match &link.state {
        LinkState::Promoted { .. } => (TopicState::Promoted, None),
        LinkState::Failed(cause) => (TopicState::Failed, Some(cause.clone())),
        LinkState::Paused => (TopicState::Paused, None),
        LinkState::Mirroring if mirror.is_paused => (TopicState::Paused, None),
        LinkState::Mirroring if link.phase.is_checkpointed() => (TopicState::Mirroring, error),
        LinkState::Mirroring => (TopicState::FirstCopy, error),
    };
    let mut partitions: Vec<_> = reports()
        .map(|report| PartitionStatus {
            end: report.map(|it| it.leader.last_stable_offset),
            source_end: report.and_then(|it| it.progress.source_end),
        })
        .collect();
    if let LinkState::Promoted { ends } = &link.state {
        partitions.truncate(ends.len());
        for (partition, end) in partitions.iter_mut().zip(ends) {
            partition.end = Some(*end);
        }
    }
    let is_active = matches!(state, TopicState::FirstCopy | TopicState::Mirroring);
    TopicStatus {
        topic: topic.name.clone(),
        source_topic: link.source_name.clone(),
        state,
        error,
        lag: total_lag(reports()).filter(|_| is_active),
        caught_up_time_ms: reports()
            .map(|it| it?.progress.caught_up_time_ms)
            .min()
            .flatten(),
        needs_verification: links::needs_verification((topic, link), now_ms),
        partitions,
    }
}
