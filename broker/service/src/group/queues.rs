//! Helpers that describe a queue. Both the responses to clients and the periodic lag samples use
//! them.

use std::collections::BTreeMap;

pub(crate) use headwater_core::group::queue::REDRIVE_SUFFIX;
use headwater_core::group::queue::{self, PartitionStatus, Position};
use headwater_core::group::{GroupKind, GroupSummary, Response};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Image, ResetPolicy};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

pub(crate) type Statuses = BTreeMap<PartitionKey, PartitionStatus>;

/// Whether the group is a helper queue that stores the progress of redrives. Lists and metrics omit
/// these.
pub(crate) fn is_redrive_progress(group: &GroupSummary) -> bool {
    group.kind == GroupKind::Queue
        && group.member_count == 0
        && group.key.name().ends_with(REDRIVE_SUFFIX)
}

pub(crate) async fn queue_topics<E, F>(
    call: impl Fn(queue::Request) -> F,
) -> Result<Vec<TopicId>, E>
where
    F: Future<Output = Result<Response, E>>,
{
    Ok(match call(queue::Request::Topics).await? {
        Response::Queue(queue::Response::Topics(topics)) => topics,
        _ => Vec::new(),
    })
}

/// For each of a queue's partitions that has no start offset, returns the status that it would have
/// after a first fetch.
///
/// For the reset policy `by_duration`, this assumes the log start, which may overstate the backlog.
/// An autoscaler then starts a worker, and the worker's first fetch sets the real start offset.
pub(crate) async fn unstarted_partitions<E, F>(
    image: &Image,
    key: &GroupKey,
    topics: &[TopicId],
    started: &Statuses,
    call: impl Fn(queue::Request) -> F,
) -> Result<Statuses, E>
where
    F: Future<Output = Result<Response, E>>,
{
    let mut partitions = Vec::new();
    for topic in topics.iter().filter_map(|it| image.topic_by_id(*it)) {
        let keys = topic.keyed_partitions().map(|it| it.0);
        partitions.extend(keys.filter(|it| !started.contains_key(it)));
    }
    let mut starts = vec![Offset::ZERO; partitions.len()];
    if !partitions.is_empty()
        && image.group_settings(key).queue().reset_policy == ResetPolicy::Latest
        && let Response::Queue(queue::Response::Positions(positions)) =
            call(queue::Request::Positions(partitions.clone())).await?
    {
        for (start, position) in starts.iter_mut().zip(positions) {
            *start = match position {
                Position::NewPartition => Offset::ZERO,
                Position::At { offset, .. } => offset,
                Position::NoOffset | Position::Unknown | Position::Full => Offset::MAX,
            };
        }
    }
    let status = |start| PartitionStatus {
        start,
        end: start,
        ..PartitionStatus::default()
    };
    Ok(partitions
        .into_iter()
        .zip(starts.into_iter().map(status))
        .collect())
}
