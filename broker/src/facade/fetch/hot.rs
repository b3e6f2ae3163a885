//! Reads from the local disk.

use super::{FetchedPartition, Read, Traffic};
use crate::error::BrokerError;
use crate::limits::READ_NOW_PARTITIONS_MAX;
use crate::partition::tail::TailCache;

/// Reads each partition once, within `bytes_max` in total. The response holds at least one batch if
/// any is available.
pub(super) fn read_all(mut reads: Vec<Read>, bytes_max: usize) -> (Vec<Read>, Traffic) {
    let mut total = Traffic::default();
    for read in &mut reads {
        let left = bytes_max.saturating_sub(total.bytes);
        if total.bytes > 0 && left == 0 {
            break;
        }
        match read_one(read, left, total.bytes > 0) {
            Some(Ok((fetched, traffic))) => {
                total = total.plus(traffic);
                read.fetched = fetched;
            }
            Some(Err(error)) => read.fetched.result = Err(error),
            None => {}
        }
    }
    (reads, total)
}

fn read_one(
    read: &Read,
    left: usize,
    may_be_empty: bool,
) -> Option<Result<(FetchedPartition, Traffic), BrokerError>> {
    let (entry, from) = read.entry.as_ref()?;
    let bytes_max = left.min(entry.bytes_max);
    Some(
        entry
            .partition
            .read(*from, bytes_max)
            .map(|(slice, bounds)| {
                if may_be_empty && slice.bytes.len() > bytes_max {
                    // The batch does not fit in the remaining space.
                    let nothing = FetchedPartition::nothing(*from, Some(bounds));
                    return (nothing, Traffic::default());
                }
                let traffic = Traffic::of(&slice.bytes);
                (FetchedPartition::of(slice, bounds), traffic)
            }),
    )
}

/// Non-blocking variant of `read_all` for readers at the end of the log. Reads only from memory,
/// and only amounts too small to justify a blocking thread. Returns `None`, leaving `reads`
/// unchanged, if that is not enough.
pub(super) fn read_now(reads: &mut [Read], bytes_max: usize, tails: &TailCache) -> Option<Traffic> {
    let mut slices = Vec::with_capacity(reads.len());
    let (mut taken, mut places) = (0, 0);
    for read in &*reads {
        let Some((entry, from)) = &read.entry else {
            slices.push(None);
            continue;
        };
        let is_at_end = entry.partition.bounds().ok()?.high_watermark == *from;
        places += usize::from(!is_at_end);
        if places > READ_NOW_PARTITIONS_MAX {
            return None;
        }
        let share = entry.bytes_max.min(bytes_max.saturating_sub(taken));
        let (slice, bounds) = entry.partition.read_now(*from, share, tails)?;
        taken += slice.bytes.len();
        // More data may have arrived since the check, and may not fit.
        if !slice.bytes.is_empty() && taken > bytes_max {
            return None;
        }
        slices.push(Some((slice, bounds)));
    }
    let mut total = Traffic::default();
    for (read, slice) in reads.iter_mut().zip(slices) {
        if let Some((slice, bounds)) = slice {
            total = total.plus(Traffic::of(&slice.bytes));
            read.fetched = FetchedPartition::of(slice, bounds);
        }
    }
    Some(total)
}
