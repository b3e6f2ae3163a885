//! Resolves topics and start positions to partitions and offsets.
//!
//! Positions such as "latest" are resolved to concrete offsets before the first fetch. If the
//! connection breaks before the first record arrives, the consumer then resumes at the same offset
//! instead of resolving the position again.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::partition::PartitionCursor;
use crate::admin::Admin;
use crate::brokers::{Leader, leaders};
use crate::error::Error;
use crate::record::Position;
use crate::types::PartitionOffset;

/// Name and partitions of a topic.
#[derive(Clone, Debug)]
pub(super) struct Topic {
    /// The topic name as given by the application.
    pub(super) name: Arc<str>,
    /// The broker's name for the topic: `namespace/name`.
    pub(super) full_name: Arc<str>,
    /// Distinguishes a recreated topic of the same name.
    pub(super) id: Arc<str>,
    pub(super) partitions: u32,
    /// The leader of each partition at the time of the lookup, indexed by partition number.
    leaders: Vec<Leader>,
}

/// Looks up a topic's partitions and leaders.
pub(super) async fn lookup_topic(admin: &Admin, name: &str) -> Result<Topic, Error> {
    let metadata = admin.metadata(&[name]).await?;
    let Some(entry) = metadata.topics.first() else {
        return Err(Error::NoSuchTopic {
            topic: name.to_owned(),
        });
    };
    Ok(Topic {
        name: name.into(),
        full_name: entry.name.as_str().into(),
        id: entry.topic_id.as_str().into(),
        partitions: u32::try_from(entry.partitions.len()).unwrap_or(u32::MAX),
        leaders: leaders(&metadata.brokers, entry),
    })
}

/// Creates cursors for a topic's partitions at their start positions. With `until_latest`, each
/// ends at the current high watermark.
pub(super) async fn create_cursors(
    admin: &Admin,
    topic: &Topic,
    starts: &BTreeMap<u32, Position>,
    until_latest: bool,
) -> Result<Vec<PartitionCursor>, Error> {
    if let Some((partition, _)) = starts.range(topic.partitions..).next() {
        return Err(Error::NoSuchPartition {
            topic: topic.name.to_string(),
            partition: *partition,
            partitions: topic.partitions,
        });
    }
    let queries: Vec<_> = starts
        .iter()
        .map(|(it, position)| (*it, *position))
        .collect();
    let positions = resolve_offsets(admin, &topic.name, &queries).await?;
    let ends = if until_latest {
        let queries: Vec<_> = starts.keys().map(|it| (*it, Position::Latest)).collect();
        resolve_offsets(admin, &topic.name, &queries)
            .await?
            .into_iter()
            .map(Some)
            .collect()
    } else {
        vec![None; positions.len()]
    };
    let ranges = starts.keys().zip(positions).zip(ends);
    let cursors = ranges.map(|((partition, position), until)| PartitionCursor {
        topic: Arc::clone(&topic.name),
        full_name: Arc::clone(&topic.full_name),
        topic_id: Arc::clone(&topic.id),
        partition: *partition,
        leader: topic.leaders[*partition as usize].clone(),
        follower: None,
        position,
        end_offset: until,
        log_start_offset: None,
        high_watermark: None,
        stop_error: None,
        is_excluded: false,
    });
    Ok(cursors.collect())
}

/// Returns the log start offset and high watermark of each cursor's partition. The cursors belong
/// to one topic.
pub(super) async fn bounds(
    admin: &Admin,
    cursors: &[PartitionCursor],
) -> Result<Vec<(u64, u64)>, Error> {
    let [first, ..] = cursors else {
        return Ok(Vec::new());
    };
    let all = |position| {
        cursors
            .iter()
            .map(move |it| (it.partition, position))
            .collect::<Vec<_>>()
    };
    let log_starts = resolve_offsets(admin, &first.full_name, &all(Position::Earliest)).await?;
    let high_watermarks = resolve_offsets(admin, &first.full_name, &all(Position::Latest)).await?;
    Ok(log_starts.into_iter().zip(high_watermarks).collect())
}

/// Resolves positions to offsets. An explicit offset is returned without validation: it may be in
/// range by the time it is fetched, and otherwise the fetch reports the error.
async fn resolve_offsets(
    admin: &Admin,
    topic: &str,
    queries: &[(u32, Position)],
) -> Result<Vec<u64>, Error> {
    let unresolved: Vec<_> = queries
        .iter()
        .copied()
        .filter(|(_, position)| !matches!(position, Position::Offset(_)))
        .collect();
    let responses = if unresolved.is_empty() {
        Vec::new()
    } else {
        admin.list_offsets(topic, &unresolved).await?
    };
    let mut responses = responses.into_iter();
    let mut offset_of = |position: &Position| match position {
        Position::Offset(offset) => Ok(*offset),
        _ => responses
            .next()
            .ok_or_else(|| Error::protocol("the response does not have one entry for each request"))
            .and_then(offset_from_response),
    };
    queries
        .iter()
        .map(|(_, position)| offset_of(position))
        .collect()
}

fn offset_from_response(response: PartitionOffset) -> Result<u64, Error> {
    match response.error {
        Some(error) => Err(error.into()),
        None => u64::try_from(response.offset)
            .map_err(|_| Error::protocol("ListOffsets returned a negative offset")),
    }
}
