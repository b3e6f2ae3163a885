//! Finds the end of a partition at a point in time.
//!
//! Once a minute, the log records an append time, called a mark. Between the two marks around the
//! requested time, the records' timestamps decide. Producers choose timestamps and may get them
//! wrong, so a batch is kept unless it is clearly later than the requested time.
//!
//! A mark that a follower recorded is only an upper bound of the append time. It can prove that a
//! batch was appended before the requested time, but never that it was appended after it.

use headwater_log::planted::{self, Bug};
use headwater_record::{Offset, headers};

use crate::{Entry, Manifest, Tier, TierError};

/// Read size for the search by timestamp.
const READ_BYTES: usize = 1 << 20;
/// A timestamp that is older by more than this says nothing about when its batch was appended.
const PLAUSIBLE_MS: i64 = 120_000;

/// The search for the first batch that is later, and that no earlier batch follows.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Cut {
    /// `None` keeps everything.
    pub(super) end: Option<Offset>,
    /// Whether the last batches that stay may be later.
    pub(super) is_uncertain: bool,
    /// The newest timestamp seen so far that is not after the requested time.
    newest_earlier_ms: Option<i64>,
}

impl Cut {
    fn observe(&mut self, offset: Offset, timestamp_ms: i64, until_ms: i64) {
        let earlier = until_ms.saturating_sub(PLAUSIBLE_MS)..=until_ms;
        if earlier.contains(&timestamp_ms) {
            self.end = None;
            self.is_uncertain = false;
        } else if timestamp_ms > until_ms {
            self.end.get_or_insert(offset);
            return;
        } else if self.end.is_none() || self.newest_earlier_ms <= Some(timestamp_ms) {
            // This timestamp is far older than the requested time, so it does not show when its
            // batch was appended. Suppose that the requested time is 500, and the timestamps are
            // 10, 900 and now 11. `end` points at the batch with 900. But 10 and 11 are in order,
            // so the 900 may come from a producer with a wrong clock. Keep all batches so far, and
            // report the uncertainty.
            self.end = None;
            self.is_uncertain = true;
        }
        self.newest_earlier_ms = self.newest_earlier_ms.max(Some(timestamp_ms));
    }
}

/// An unreadable object that may hold a later batch ends the partition.
pub(super) async fn cut_at(
    tier: &Tier,
    manifest: &Manifest,
    entries: &[Entry],
    until_ms: i64,
) -> Result<Cut, TierError> {
    let mut cut = Cut::default();
    let may_be_later = |entry: &&Entry| entry.latest_append_ms.is_some_and(|ms| ms > until_ms);
    for entry in entries.iter().filter(may_be_later) {
        let limit = match scan(tier, manifest, entry, until_ms, &mut cut).await {
            Ok(marked) => marked,
            Err(error) if error.is_store_failure() => return Err(error),
            Err(_) => Some(entry.start),
        };
        if limit.is_some() {
            cut.end = cut.end.or(limit);
            break;
        }
    }
    Ok(cut)
}

/// Rounds an offset up to the end of its batch. If a restored partition ended inside a batch, new
/// records would reuse that batch's last offsets, and its readers would skip them.
pub(super) async fn batch_boundary(
    tier: &Tier,
    manifest: &Manifest,
    offset: Offset,
) -> Result<Offset, TierError> {
    if offset <= manifest.start || offset >= manifest.end {
        return Ok(offset);
    }
    let read = tier.read(manifest.key, manifest.number, offset, offset.plus(1), 1);
    match read.await {
        Ok(slice) => {
            let split = headers(&slice.bytes).find(|header| header.base_offset < offset);
            Ok(split.map_or(offset, |header| header.end_offset()))
        }
        Err(error) if error.is_store_failure() => Err(error),
        Err(_) => Ok(offset),
    }
}

/// Reads the batches between the marks. Returns the later mark, if the object has it.
async fn scan(
    tier: &Tier,
    manifest: &Manifest,
    entry: &Entry,
    until_ms: i64,
    cut: &mut Cut,
) -> Result<Option<Offset>, TierError> {
    let footer = tier.footer(manifest.key, entry).await?;
    let markers = &footer.append_markers;
    let (earlier, later) = markers.split_at(markers.partition_point(|(_, ms)| *ms <= until_ms));
    let start = entry.start.max(manifest.start);
    // A mark (a recorded append time) is exact only if the uploading broker was the leader when it
    // appended that batch. A follower appends a batch later than its leader.
    let is_exact = |(offset, _): &&(Offset, i64)| {
        let is_own = footer.epochs.at(*offset) == Some(entry.leader_epoch);
        planted::substitute(Bug::UntilTrustsAppendTime, is_own, true)
    };
    let marked = later
        .iter()
        .find(is_exact)
        .map(|(offset, _)| start.max(*offset));
    let marked = marked.filter(|offset| *offset < entry.end);
    let end = marked.unwrap_or(entry.end);
    let mut from = earlier
        .last()
        .map_or(start, |(offset, _)| start.max(*offset));
    if from > start {
        *cut = Cut::default();
    }
    while from < end {
        let slice = tier
            .read(manifest.key, manifest.number, from, end, READ_BYTES)
            .await?;
        // Skip fillers (batches without records), because they have no timestamp.
        for header in headers(&slice.bytes).filter(|it| !it.is_filler()) {
            cut.observe(
                header.base_offset.max(start),
                header.max_timestamp_ms,
                until_ms,
            );
        }
        from = slice.next_offset.max(from.plus(1));
    }
    Ok(marked)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_producers_clock_removes_no_earlier_batch() {
        let cut = |seconds: &[i64]| {
            let mut cut = Cut::default();
            (0..)
                .zip(seconds)
                .for_each(|(offset, it)| cut.observe(Offset::new(offset), it * 1_000, 0));
            (cut.end.map(Offset::get), cut.is_uncertain)
        };
        assert_eq!(cut(&[-2, 0, 1, 2]), (Some(2), false));
        assert_eq!(cut(&[-9, 60, -8, -7, 1]), (Some(4), false));
        assert_eq!(cut(&[-9, 1, -9_999]), (Some(1), false));
        assert_eq!(cut(&[-9, -9_999, 1]), (Some(2), true));
        assert_eq!(cut(&[-900, 60, -800, 1]), (Some(3), true));
        assert_eq!(cut(&[-9_999, -9]), (None, false));
    }
}
