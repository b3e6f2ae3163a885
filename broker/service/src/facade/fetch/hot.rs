//! Reads from the local disk.

use super::{FetchedPartition, PartitionRead, ReadTotals};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::READ_NOW_PARTITIONS_MAX;
use crate::storage::partition::tail::TailCache;

/// A batch that does not fit into the response is discarded after it is read. Once this many bytes
/// are discarded, the response counts as full.
const DISCARDED_BYTES_MAX: usize = 1 << 20;

/// Reads each partition once, within `bytes_max` in total. The response holds at least one batch if
/// any is available.
pub(super) fn read_all(
    mut reads: Vec<PartitionRead>,
    bytes_max: usize,
) -> (Vec<PartitionRead>, ReadTotals) {
    let mut total = ReadTotals::default();
    let mut discarded_bytes = 0;
    for read in &mut reads {
        let remaining = bytes_max.saturating_sub(total.bytes);
        // Stop once the response is full or nearly full. A nearly full response would otherwise
        // read a batch from every remaining partition, only to discard it.
        if total.bytes > 0 && (remaining == 0 || discarded_bytes > DISCARDED_BYTES_MAX) {
            break;
        }
        match read_one(read, remaining, total.bytes > 0, &mut discarded_bytes) {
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
    read: &PartitionRead,
    remaining: usize,
    may_be_empty: bool,
    discarded_bytes: &mut usize,
) -> Option<Result<(FetchedPartition, ReadTotals), BrokerError>> {
    let (entry, from) = read.entry.as_ref()?;
    let bytes_max = remaining.min(entry.bytes_max);
    Some(
        entry
            .partition
            .read(*from, bytes_max)
            .map(|(slice, bounds)| {
                if may_be_empty && slice.bytes.len() > bytes_max {
                    // The batch does not fit in the remaining space.
                    if slice.bytes.len() > remaining {
                        *discarded_bytes += slice.bytes.len();
                    }
                    let empty = FetchedPartition::empty(*from, Some(bounds));
                    return (empty, ReadTotals::default());
                }
                let traffic = ReadTotals::from_batches(&slice.bytes);
                (FetchedPartition::from_slice(slice, bounds), traffic)
            }),
    )
}

/// Non-blocking variant of `read_all` for readers at the end of the log. Reads only from memory,
/// and only amounts too small to justify a blocking thread. Returns `None` and leaves `reads`
/// unchanged if the fetch cannot be served this way.
pub(super) fn read_now(
    reads: &mut [PartitionRead],
    bytes_max: usize,
    tails: &TailCache,
) -> Option<ReadTotals> {
    let mut slices = Vec::with_capacity(reads.len());
    let mut bytes_read = 0;
    let mut partitions_read = 0;
    for read in &*reads {
        let Some((entry, from)) = &read.entry else {
            slices.push(None);
            continue;
        };
        let is_at_end = entry
            .partition
            .is_at_end(*from, entry.partition.bounds().ok()?);
        partitions_read += usize::from(!is_at_end);
        if partitions_read > READ_NOW_PARTITIONS_MAX {
            return None;
        }
        let share = entry.bytes_max.min(bytes_max.saturating_sub(bytes_read));
        let (slice, bounds) = entry.partition.try_read(*from, share, tails)?;
        bytes_read += slice.bytes.len();
        // Records may have been appended since the high watermark was checked above, and they may
        // exceed the response size limit.
        if !slice.bytes.is_empty() && bytes_read > bytes_max {
            return None;
        }
        slices.push(Some((slice, bounds)));
    }
    let mut total = ReadTotals::default();
    for (read, slice) in reads.iter_mut().zip(slices) {
        if let Some((slice, bounds)) = slice {
            total = total.plus(ReadTotals::from_batches(&slice.bytes));
            read.fetched = FetchedPartition::from_slice(slice, bounds);
        }
    }
    Some(total)
}
