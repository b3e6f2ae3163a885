//! Bounds and intervals of mirroring. Those that tests shorten are in [`Timers`](crate::Timers).

use headwater_settings::MESSAGE_BYTES_MAX;

/// Largest batch that is copied, as for producers.
pub const BATCH_BYTES_MAX: usize = MESSAGE_BYTES_MAX as usize;
/// Limit of a batch's decompressed records, where they are held in memory. The copy itself streams
/// larger ones, with a window of this size.
pub const DECODED_BYTES_MAX: usize = 2 * BATCH_BYTES_MAX;
/// Largest gap in the source's offsets that a mirror fills. Such a gap needs 2,049 filler batches,
/// and about half as many segments.
pub const GAP_OFFSETS_MAX: u64 = 1 << 42;

/// Size of a fetch response, which allows 160 MiB/s per pair of brokers at a round trip of 50 ms.
pub const FETCH_BYTES_MAX: usize = 8 << 20;
/// Size of one read of `verify`, on each side.
pub const READ_BYTES_MAX: usize = 1 << 20;
/// Longest wait of a fetch at the source. A partition that becomes ready during a fetch from the
/// same broker is delayed by at most this long.
pub const FETCH_WAIT_MS_MAX: u32 = 500;
/// Least time between fetches while there is no backlog. Each fetch lists all partitions, so
/// fetching once per new record would cost more than copying it.
pub const FETCH_INTERVAL_MS_MIN: u64 = 50;
/// Interval at which tasks look for changes of the metadata and of local logs.
pub const POLL_INTERVAL_MS: u64 = 100;
/// First delay after an error. It doubles up to [`RETRY_MS_MAX`].
pub const RETRY_MS_MIN: u64 = 250;
pub const RETRY_MS_MAX: u64 = 8_000;
/// A source that lacks copied records fails the topic only after this long. It may just have a new
/// leader, whose high watermark still lags.
pub const TRUNCATION_GRACE_MS: u64 = 60_000;
/// Lifetime of the finding about missed records.
pub const MISSED_FINDING_MS: u64 = 24 * 3_600_000;

/// A checkpoint fails after this long if it waits for a partition that is not being copied. It also
/// bounds the time between two polls of a waiting checkpoint.
pub const CHECKPOINT_IDLE_MS_MAX: u64 = 5_000;
/// Least time between two updates of the checkpoint time in the metadata. Each change of the
/// metadata is sent to every broker and to the bucket.
pub const CHECKPOINT_RECORD_INTERVAL_MS: u64 = 60_000;
/// Unchanged offsets are written again after this long, because a group may have been deleted locally.
pub const OFFSET_REFRESH_MS: u64 = 60_000;
/// Limit of a checkpoint's offsets in memory: about 250,000 without metadata.
pub const CHECKPOINT_BYTES_MAX: usize = 16 << 20;
/// A topic that differs from its source is compared again after this long, or when it changes.
pub const ADOPTION_RETRY_MS: u64 = 3_600_000;
/// A promotion waits this long for the leaders to stop.
pub const STOP_WAIT_MS_MAX: u64 = 30_000;
/// `verify` fails if one side returns nothing for this long.
pub const READ_WAIT_MS_MAX: u64 = 30_000;

/// Topics or groups per request to the source.
pub const NAMES_PER_REQUEST_MAX: usize = 200;
/// Concurrent offset commits, which then share their syncs.
pub const CONCURRENT_COMMITS_MAX: usize = 32;
/// Keys per pass over a compacted partition, at about 80 bytes each.
pub const VERIFIED_KEYS_MAX: usize = 1 << 18;
/// Entries in a list of problems, blockers or ignored items.
pub const MESSAGES_MAX: usize = 100;
/// Least time between a fetcher's requests for the source's leaders.
pub const METADATA_INTERVAL_MS_MIN: u64 = 500;
/// Maximum number of partitions that look for their last record at the same time. Each holds one
/// batch in memory.
pub const CONCURRENT_STARTS_MAX: usize = 8;
/// Records that `verify` holds for each side, at 48 bytes each.
pub const BUFFERED_RECORDS_MAX: usize = 1 << 16;
/// Interval at which a broker looks for new, changed and deleted mirrors.
pub const MIRROR_POLL_INTERVAL_MS: u64 = 500;
