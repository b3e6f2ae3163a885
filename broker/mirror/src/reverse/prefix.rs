//! Fills a successor with the records of the replaced topic that its source has too. The mirror
//! fetches only the remaining records from the source.

use std::sync::Arc;

use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::metadata::Image;
use headwater_log::PartitionKey;
use headwater_record::{Offset, source_batches};

use crate::convert::Converted;
use crate::ends::{Leaders, leaders};
use crate::error::MirrorError;
use crate::host::{Host, blocking};
use crate::limits::{BATCH_BYTES_MAX, POLL_INTERVAL_MS, READ_BYTES_MAX};
use crate::report::LeaderState;
use crate::source::Memory;

/// One call of [`copy`] makes at most this many reads. Only a few partitions may start at once, so
/// a long copy would delay the others.
const READS_PER_CALL_MAX: usize = 64;

/// The records of a replaced partition that its successor copies.
struct Prefix {
    key: PartitionKey,
    end: Offset,
}

impl Prefix {
    /// Returns the end of the records that `log` can still get from `replaced`, if there are any.
    fn remaining_end(&self, log: LeaderState, replaced: LeaderState) -> Option<Offset> {
        let end = self.end.min(replaced.last_stable_offset);
        (log.log_end.max(replaced.log_start) < end).then_some(end)
    }
}

/// Whether [`copy`] can still add records to the partition `key`. `leaders` has the reports of both
/// the successor and the replaced topic.
pub(super) fn is_pending(image: &Image, leaders: &Leaders, key: PartitionKey) -> bool {
    let log = |key| Some(leaders.get(&key)?.leader);
    let prefix = find(image, key);
    let end = prefix.and_then(|it| it.remaining_end(log(key)?, log(it.key)?));
    end.is_some()
}

/// Copies some of the replaced topic's records to the partition `key`, whose log is settled.
/// Returns `false` if none is left, so that the caller can start to fetch from the source. That
/// start compares the last copied record with the source.
pub(crate) async fn copy(
    host: &dyn Host,
    key: PartitionKey,
    log: LeaderState,
) -> Result<bool, MirrorError> {
    let prefix = find(&host.image(), key);
    let Some(prefix) = prefix.filter(|it| log.log_end < it.end) else {
        return Ok(false);
    };
    let reports = leaders(host.reports("", &[TopicId(prefix.key.topic)]).await);
    let no_leader = || MirrorError::Local("the replaced partition has no leader".to_owned());
    let replaced = reports.get(&prefix.key).ok_or_else(no_leader)?.leader;
    let Some(end) = prefix.remaining_end(log, replaced) else {
        return Ok(false);
    };
    if log.log_end < replaced.log_start {
        let fillers = Converted::gap(log.log_end..replaced.log_start);
        append(host, key, fillers, Arc::new(())).await?;
        return Ok(true);
    }
    if log.log_start < replaced.log_start {
        // The source may still have the records that the fillers stand for. A reader must see them
        // as deleted, not as absent.
        host.move_start(key, replaced.log_start);
        host.sleep(POLL_INTERVAL_MS).await;
        return Ok(true);
    }
    let mut position = log.log_end;
    for _ in 0..READS_PER_CALL_MAX {
        let read = host.read(prefix.key, position, READ_BYTES_MAX).await?;
        let next = read.next.min(end);
        let batches = read.batches;
        let converted = blocking(host, move || convert(batches, position, next)).await?;
        if converted.end == position && converted.error.is_none() {
            let message = format!("the replaced partition has returned nothing at {position}");
            return Err(MirrorError::Local(message));
        }
        position = converted.end;
        append(host, key, converted, read.memory).await?;
        if position >= end {
            break;
        }
    }
    Ok(true)
}

/// A compacted topic has no prefix, and is copied from the source in full. Its uncopied records may
/// have removed earlier values here, and the source may have removed tombstones meanwhile. Finding
/// that out would read as much from the source as the copy does.
fn find(image: &Image, key: PartitionKey) -> Option<Prefix> {
    let successor = image.topic_by_id(TopicId(key.topic))?;
    let replaced = image.predecessor(successor)?;
    if replaced.config.has_compacting_policy() || successor.config.has_compacting_policy() {
        return None;
    }
    let ends = &replaced.replacement.as_deref()?.shared_ends;
    Some(Prefix {
        key: replaced.id.partition(PartitionIdx(key.index)),
        end: *ends.get(key.index as usize)?,
    })
}

/// Converts a local read, which has no aborted batch, into batches that cover `start..end`.
fn convert(batches: bytes::Bytes, start: Offset, end: Offset) -> Converted {
    let batches = source_batches(batches, BATCH_BYTES_MAX);
    let batches = batches.take_while(|it| !it.as_ref().is_ok_and(|it| end <= it.offsets.start));
    let batches = batches.map(|batch| {
        let offset = start;
        let mut batch = batch.map_err(|source| MirrorError::Batch { offset, source })?;
        let has_records = batch.has_records();
        if has_records && end < batch.offsets.end {
            let message = format!("offset {end} lies inside a batch of the replaced partition");
            return Err(MirrorError::Mismatch(message));
        }
        batch.offsets.end = batch.offsets.end.min(end);
        Ok((batch, has_records))
    });
    let mut converted = Converted::response(batches, start);
    if converted.error.is_none() && converted.end < end {
        let aborted = Converted::gap(converted.end..end);
        converted.batches.extend(aborted.batches);
        converted.end = aborted.end;
        converted.error = aborted.error;
    }
    converted
}

async fn append(
    host: &dyn Host,
    key: PartitionKey,
    converted: Converted,
    memory: Memory,
) -> Result<(), MirrorError> {
    let appended = host.append(key, converted.batches, memory).await;
    appended.map_err(|rejection| MirrorError::Local(format!("cannot append: {rejection}")))?;
    converted.error.map_or(Ok(()), Err)
}
