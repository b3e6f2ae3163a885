//! Loads what a reader is going to read next, across objects and partitions (ADR 45).
//!
//! A reader has one *window* for all its partitions: the number of bytes that may be loaded ahead
//! of it. With few partitions, the window reaches far into each. With many, it holds one read for
//! each of the partitions that the reader will visit next.

mod pacer;
mod positions;

use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

use futures::future::join_all;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::pacer::Pacer;
use self::positions::Positions;
use crate::error::TierError;
use crate::limits::{CHUNK_BYTES, INDEX_INTERVAL_BYTES, READ_AHEAD_GROWTH, READ_AHEADS_MAX};
use crate::manifest::Entry;
use crate::tier::Tier;

type Clock<'a> = &'a (dyn Fn() -> u64 + Send + Sync);

/// The offsets that a reader has yet to read from a partition's objects.
#[derive(Clone, Debug)]
pub struct ReadPosition {
    pub key: PartitionKey,
    pub manifest: u64,
    pub offsets: Range<Offset>,
}

/// The partitions in a reader's window, each with the number of bytes to load.
#[derive(Debug)]
pub struct ReadAheadPlan(Vec<(ReadPosition, u64)>);

/// The state that all readers of a tier share.
#[derive(Default)]
pub(crate) struct ReadAhead {
    positions: Mutex<Positions>,
    pacer: Pacer,
}

impl ReadAhead {
    /// Notes that a read starts at `from`. Returns the number of bytes that its reader has read in
    /// sequence up to there.
    pub(crate) fn begin_read(&self, key: PartitionKey, from: Offset) -> u64 {
        let mut positions = self.positions();
        let position = positions.get_or_insert(key, from);
        position.turn = None;
        position.sequential_bytes
    }

    pub(crate) fn end_read(&self, key: PartitionKey, next: Offset, sequential_bytes: u64) {
        self.positions().get_or_insert(key, next).sequential_bytes = sequential_bytes;
    }

    fn positions(&self) -> MutexGuard<'_, Positions> {
        self.positions
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

impl Tier {
    /// Returns the turn of a position: its number in the order in which read-ahead began to load
    /// the positions. Returns `None` unless the position's data was loaded ahead and is still
    /// unread. A reader that can choose among partitions should read the lowest turn first.
    /// Otherwise the data loaded for that reader would outgrow the cache.
    pub fn read_ahead_turn(&self, key: PartitionKey, offset: Offset) -> Option<u64> {
        self.read_ahead.positions().get(key, offset)?.turn
    }

    /// Divides a reader's read-ahead window among its partitions. The reader will read `read_bytes`
    /// at each of `positions`, in that order.
    pub fn plan_read_ahead(
        &self,
        positions: &mut dyn Iterator<Item = ReadPosition>,
        read_bytes: u64,
    ) -> ReadAheadPlan {
        let window = self
            .read_ahead
            .pacer
            .window_bytes()
            .min(self.chunks.share_bytes());
        let depth_min = read_bytes
            .min(window)
            .clamp(INDEX_INTERVAL_BYTES, CHUNK_BYTES);
        let width = READ_AHEADS_MAX.min((window / depth_min).max(1) as usize);
        let positions: Vec<_> = positions
            .filter(|it| !it.offsets.is_empty())
            .take(width)
            .collect();
        // If the window cannot hold all of the reader's partitions, load only one read's worth of
        // each. Loading more would take space that the partitions still outside the window need
        // next.
        let depth_max = if positions.len() < width {
            window / positions.len().max(1) as u64
        } else {
            depth_min
        };
        let mut known = self.read_ahead.positions();
        let plan = positions.into_iter().map(|position| {
            let sequential_bytes = known.enter_window(position.key, position.offsets.start);
            let wanted = read_bytes.max(READ_AHEAD_GROWTH * sequential_bytes);
            (position, wanted.min(depth_max).max(depth_min))
        });
        ReadAheadPlan(plan.collect())
    }

    /// Loads those parts of a plan that no reader has requested yet. Best effort.
    pub async fn read_ahead(&self, ReadAheadPlan(plan): ReadAheadPlan, now_ms: Clock<'_>) {
        let objects_max = (READ_AHEADS_MAX / plan.len().max(1)).max(2);
        let mut loads = Vec::new();
        for (position, bytes) in &plan {
            loads.push(self.read_partition_ahead(position, *bytes, objects_max, now_ms));
        }
        if let Some(error) = join_all(loads).await.into_iter().find_map(Result::err) {
            tracing::debug!(%error, "read-ahead failed");
        }
    }

    async fn read_partition_ahead(
        &self,
        position: &ReadPosition,
        bytes: u64,
        objects_max: usize,
        now_ms: Clock<'_>,
    ) -> Result<(), TierError> {
        let key = position.key;
        let manifest = self.manifest(key, position.manifest).await?;
        let mut at = position.offsets.start;
        let mut planned = 0;
        let mut loads = Vec::new();
        while at < position.offsets.end.min(manifest.end) && loads.len() < objects_max {
            let entry = self.entry_at(&manifest, at).await?;
            // A read from the start of an object does not need the index in its footer. Do not wait
            // for the footer then, so that the footers of further objects can load concurrently.
            let mut start = 0;
            if at != entry.base_offset {
                start = u64::from(self.footer(key, &entry).await?.locate(at).0.position);
            }
            let rest = entry.segment_bytes.saturating_sub(start);
            if planned >= INDEX_INTERVAL_BYTES && planned + rest.min(CHUNK_BYTES) > bytes {
                break;
            }
            let range = start..start + bytes.saturating_sub(planned);
            loads.push(self.read_object_ahead(key, entry, range, now_ms));
            at = entry.end;
            planned += rest;
        }
        join_all(loads).await.into_iter().collect()
    }

    /// Loads the chunks of an object that lie within the byte range `range`. The first chunk is
    /// loaded even if it ends beyond the range.
    async fn read_object_ahead(
        &self,
        key: PartitionKey,
        entry: Entry,
        range: Range<u64>,
        now_ms: Clock<'_>,
    ) -> Result<(), TierError> {
        let footer = self.footer(key, &entry).await?;
        let chunk_bytes = CHUNK_BYTES.min(range.end - range.start);
        let mut at = range.start;
        let mut loads = Vec::new();
        while at < entry.segment_bytes.min(range.end) {
            if let Some(chunk) = self.chunks.get(entry.upload_id, at) {
                at = chunk.range.end;
                continue;
            }
            let end = footer.chunk_end(at, chunk_bytes, entry.segment_bytes);
            if at > range.start && end > range.end {
                break;
            }
            let Some(permit) = self.read_ahead.pacer.try_acquire() else {
                break;
            };
            let Ok(chunk) = self.chunks.get_or_insert(entry.upload_id, at..end) else {
                break;
            };
            at = chunk.range.end;
            loads.push(async move {
                let _request = permit.start(now_ms);
                self.load_chunk(key, &entry, &chunk).await?;
                Ok(())
            });
        }
        join_all(loads).await.into_iter().collect()
    }
}
