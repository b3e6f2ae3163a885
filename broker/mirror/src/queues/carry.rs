//! Moves this cluster's queues from a replaced topic to its successor, when a mirror is reversed.

use std::collections::BTreeSet;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use headwater_core::group::Request;
use headwater_core::group::queue::{self, CopyStarts};
use headwater_core::ids::{PartitionIdx, Revision, TopicId};
use headwater_core::metadata::Replacement;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::LocalQueue;
use crate::ends::{Offsets, of_topic};
use crate::error::MirrorError;
use crate::host::Host;
use crate::limits::CONCURRENT_COMMITS_MAX;

/// Lets each queue of the topic `replaced` continue in the successor, so that a queue which the new
/// primary lacks keeps its topic and position. Idempotent.
pub(crate) async fn carry(
    host: &dyn Host,
    replaced: TopicId,
    replacement: &Replacement,
) -> Result<(), MirrorError> {
    stream::iter(host.queue_keys().await?)
        .map(|key| carry_queue(host, key, replaced, replacement))
        .buffered(CONCURRENT_COMMITS_MAX)
        .try_collect()
        .await
}

/// Lowers each carried start offset that lies beyond its partition's end.
pub(crate) async fn lower_to_ends(host: &dyn Host, ends: &Offsets) -> Result<(), MirrorError> {
    stream::iter(host.queue_keys().await?)
        .map(|key| lower_queue(host, key, ends))
        .buffered(CONCURRENT_COMMITS_MAX)
        .try_collect()
        .await
}

async fn lower_queue(host: &dyn Host, key: GroupKey, ends: &Offsets) -> Result<(), MirrorError> {
    let local = LocalQueue::read(host, &key).await?;
    let starts = local.0.iter().filter_map(|(partition, status)| {
        let end = *ends.get(partition)?;
        (end < status.start).then_some((*partition, end))
    });
    let starts: Vec<_> = starts.collect();
    if starts.is_empty() {
        return Ok(());
    }
    write(host, &key, starts).await
}

async fn carry_queue(
    host: &dyn Host,
    key: GroupKey,
    replaced: TopicId,
    replacement: &Replacement,
) -> Result<(), MirrorError> {
    let local = LocalQueue::read(host, &key).await?;
    if of_topic(&local.0, replaced).next().is_none() {
        return Ok(());
    }
    // From the shared end on, the successor has other records, which the queue has not delivered.
    let starts = (0..)
        .zip(&replacement.shared_ends)
        .map(|(index, shared_end)| {
            let index = PartitionIdx(index);
            let start = local.start(replaced.partition(index)).unwrap_or_default();
            (
                replacement.successor.partition(index),
                start.min(*shared_end),
            )
        });
    write(host, &key, starts.collect()).await?;
    local
        .remove_topics(host, &key, &BTreeSet::from([replaced]))
        .await
}

/// With the lowest serial, these offsets never replace a checkpoint's, and any checkpoint replaces
/// them.
async fn write(
    host: &dyn Host,
    key: &GroupKey,
    starts: Vec<(PartitionKey, Offset)>,
) -> Result<(), MirrorError> {
    let request = queue::Request::CopyStarts(CopyStarts {
        mirror: Revision(0),
        serial: Revision(0),
        starts,
    });
    host.call_queue(key, Request::Queue(request)).await?;
    Ok(())
}
