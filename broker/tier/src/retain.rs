//! Total retention across the local disk and the tier: computes the new log start.

use headwater_log::planted::{self, Bug};
use headwater_log::{Now, PartitionKey, SealedSegment};
use headwater_record::Offset;

use crate::error::TierError;
use crate::manifest::{Entry, Head, bytes_above};
use crate::tier::Tier;

/// Retention limits of a partition, across the local disk and the tier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    /// Records older than this may be deleted; `None` retains them forever.
    pub ms: Option<u64>,
    /// The oldest data may be deleted as long as at least this many bytes remain; `None` retains
    /// all.
    pub bytes: Option<u64>,
}

/// The inputs of a retention check.
#[derive(Clone, Debug)]
pub struct RetainJob {
    pub key: PartitionKey,
    /// Its head, if it has one.
    pub head: Option<Head>,
    /// First readable offset.
    pub log_start: Offset,
    /// First offset on the local disk.
    pub local_start: Offset,
    /// Sealed local segments, oldest first. A segment that is also in the tier is counted only
    /// once, as tiered data.
    pub sealed: Vec<SealedSegment>,
    /// Bytes of the segments after those in `sealed`.
    pub active_bytes: u64,
    /// An upper bound on the append time of all records, if the local log knows one.
    pub latest_append_ms: Option<i64>,
    /// The high watermark. Nothing above it is deleted.
    pub high_watermark: Offset,
    pub retention: Retention,
    pub now: Now,
}

/// A range of a partition that is deleted as a unit. `bytes` is a lower bound on its size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RetentionUnit {
    end: Offset,
    bytes: u64,
    latest_append_ms: Option<i64>,
}

impl RetainJob {
    /// Like [`Tier::retain`], for a partition that has no manifest in the tier, so that only its
    /// local segments count.
    pub fn retain_local(&self) -> Option<Offset> {
        let units: Vec<_> = self.local_units(Offset::ZERO).collect();
        let total_bytes = units.iter().map(|unit| unit.bytes).sum::<u64>() + self.active_bytes;
        deletable_prefix(&units, total_bytes, self).0
    }

    fn local_units(&self, tier_end: Offset) -> impl Iterator<Item = RetentionUnit> {
        self.sealed
            .iter()
            .filter(move |segment| segment.end_offset > tier_end)
            .map(move |segment| RetentionUnit {
                end: segment.end_offset,
                bytes: bytes_above(tier_end, segment.base_offset, segment.size_bytes),
                latest_append_ms: segment.latest_append_ms,
            })
    }

    /// Returns the size of the unsealed segments, or 0 if the tier already covers part of them, so
    /// that no bytes are counted twice. That happens when a restart makes an uploaded segment
    /// active again because no segment follows it, or before a new leader's high watermark has
    /// caught up.
    fn active_bytes(&self, tier_end: Offset) -> u64 {
        let base = self
            .sealed
            .last()
            .map_or(self.local_start, |last| last.end_offset);
        bytes_above(tier_end, base, self.active_bytes)
    }
}

impl Tier {
    /// Returns the new log start, if retention moves it. Reads the manifest, and at most one page:
    /// the one whose entries may be only partly deletable.
    pub async fn retain(&self, job: &RetainJob) -> Result<Option<Offset>, TierError> {
        if job.retention == Retention::default() {
            return Ok(None);
        }
        let mut tiered: Vec<RetentionUnit> = Vec::new();
        let mut pages = Vec::new();
        if let Some(head) = job.head {
            let manifest = self.manifest(job.key, head.number).await?;
            for page in &manifest.pages {
                pages.push(*page);
                tiered.push(RetentionUnit {
                    end: page.end,
                    bytes: page.segment_bytes,
                    latest_append_ms: page.latest_append_ms,
                });
            }
            tiered.extend(manifest.entries.iter().map(|entry| RetentionUnit {
                end: entry.end,
                bytes: entry.counted_bytes(),
                latest_append_ms: entry.latest_append_ms,
            }));
        }
        let tier_end = job.head.map_or(Offset::ZERO, |head| head.end);
        // Data that is both on the local disk and in the tier is counted only as tiered.
        let counted_end = planted::substitute(Bug::RetainCountsTwice, tier_end, Offset::ZERO);
        let local = job.local_units(counted_end);
        let mut remaining: Vec<RetentionUnit> = tiered.into_iter().chain(local).collect();
        remaining.retain(|unit| unit.end > job.log_start);
        redate_future_units(&mut remaining, job.latest_append_ms, job.now);
        let total_bytes =
            remaining.iter().map(|unit| unit.bytes).sum::<u64>() + job.active_bytes(tier_end);
        let (mut start, remaining_bytes) = deletable_prefix(&remaining, total_bytes, job);
        // A page that cannot be deleted whole may still have deletable entries.
        let from = start.unwrap_or(job.log_start);
        let page = pages
            .iter()
            .find(|page| page.start <= from && from < page.end);
        if let Some(page) = page {
            let entries = self.page(job.key, page).await?;
            let mut units: Vec<RetentionUnit> = entries
                .iter()
                .filter(|entry| entry.end > from)
                .map(|entry| RetentionUnit {
                    end: entry.end,
                    bytes: entry.counted_bytes(),
                    latest_append_ms: entry.latest_append_ms,
                })
                .collect();
            let whole_page = remaining.iter().find(|unit| unit.end == page.end);
            let page_ms = whole_page.and_then(|unit| unit.latest_append_ms);
            redate_future_units(&mut units, page_ms, job.now);
            // The page was counted in full, so subtract its already deleted entries.
            let deleted = entries.iter().filter(|entry| entry.end <= from);
            let deleted_bytes: u64 = deleted.map(Entry::counted_bytes).sum();
            let deleted_bytes = planted::substitute(Bug::RetainCountsGone, deleted_bytes, 0);
            let remaining_bytes = remaining_bytes.saturating_sub(deleted_bytes);
            start = deletable_prefix(&units, remaining_bytes, job).0.or(start);
        }
        Ok(start)
    }
}

/// Gives each unit that a wrong clock has dated in the future the time of the unit after it, which is
/// an upper bound. The last one gets `later_ms`. Objects are immutable, so such a date would
/// otherwise stop retention until it is reached.
fn redate_future_units(units: &mut [RetentionUnit], mut later_ms: Option<i64>, now: Now) {
    for unit in units.iter_mut().rev() {
        if unit.latest_append_ms.is_some_and(|ms| now.is_future(ms)) {
            unit.latest_append_ms = later_ms.or(unit.latest_append_ms);
        }
        later_ms = unit.latest_append_ms.or(later_ms);
    }
}

/// Returns the end of the deletable prefix, and the bytes that remain.
fn deletable_prefix(
    units: &[RetentionUnit],
    total_bytes: u64,
    job: &RetainJob,
) -> (Option<Offset>, u64) {
    let mut remaining_bytes = total_bytes;
    let mut start = None;
    for unit in units {
        let exceeds_size_limit = job.retention.bytes.is_some_and(|retention_bytes| {
            remaining_bytes.saturating_sub(unit.bytes) >= retention_bytes
        });
        let expired = job.now.is_expired(unit.latest_append_ms, job.retention.ms);
        if !(exceeds_size_limit || expired) || unit.end > job.high_watermark {
            break;
        }
        remaining_bytes -= unit.bytes;
        start = Some(unit.end);
    }
    (start, remaining_bytes)
}
