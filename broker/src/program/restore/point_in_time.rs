//! Finds the end of a partition at a point in time.
//!
//! The log marks append times once a minute. Between the marks around that time, the timestamps of
//! the records decide.

use headwater_record::{Offset, headers};
use headwater_tier::{Entry, Manifest, Tier, TierError};

/// Read size for the search by timestamp.
const READ_BYTES: usize = 1 << 20;

/// Returns the offset of the first batch after `until_ms`, or the manifest's end. An unreadable
/// object that may hold such a batch ends the partition.
pub(super) async fn end_at(
    tier: &Tier,
    manifest: &Manifest,
    entries: &[Entry],
    until_ms: i64,
) -> Result<Offset, TierError> {
    let may_be_later = |entry: &&Entry| entry.latest_append_ms.is_some_and(|ms| ms > until_ms);
    for entry in entries.iter().filter(may_be_later) {
        match first_later(tier, manifest, entry, until_ms).await {
            Ok(None) => {}
            Ok(Some(offset)) => return Ok(offset),
            Err(error) if error.is_store_failure() => return Err(error),
            Err(_) => return Ok(entry.start),
        }
    }
    Ok(manifest.end)
}

async fn first_later(
    tier: &Tier,
    manifest: &Manifest,
    entry: &Entry,
    until_ms: i64,
) -> Result<Option<Offset>, TierError> {
    let footer = tier.footer(manifest.key, entry).await?;
    let markers = &footer.append_markers;
    let (earlier, later) = markers.split_at(markers.partition_point(|(_, ms)| *ms <= until_ms));
    let start = entry.start.max(manifest.start);
    let marked = later.first().map(|(offset, _)| start.max(*offset));
    let marked = marked.filter(|offset| *offset < entry.end);
    let end = marked.unwrap_or(entry.end);
    let mut from = earlier
        .last()
        .map_or(start, |(offset, _)| start.max(*offset));
    while from < end {
        let slice = tier
            .read(manifest.key, manifest.number, from, end, READ_BYTES)
            .await?;
        if let Some(header) = headers(&slice.bytes).find(|it| it.max_timestamp_ms > until_ms) {
            return Ok(Some(header.base_offset.max(start)));
        }
        from = slice.next_offset.max(from.plus(1));
    }
    Ok(marked)
}
