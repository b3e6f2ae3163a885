//! All limits of the engine, each with its rationale.

/// Largest batch that the engine stores. The broker's own limit is far lower; this one only stops a
/// damaged length field from causing a huge allocation.
pub const BATCH_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Largest segment: positions in the offset index are 32 bits wide.
pub const SEGMENT_BYTES_MAX: u64 = u32::MAX as u64;

/// Maximum number of offsets in a segment: relative offsets in the indexes are 32 bits wide.
pub const SEGMENT_OFFSETS_MAX: u64 = u32::MAX as u64;

/// Maximum in-memory index entries of an active segment (256 KiB). At the limit, every second entry
/// is dropped and the interval doubles, so a 1 GiB segment is indexed every 64 KiB.
pub(crate) const INDEX_ENTRIES_MAX: usize = 16 * 1024;

/// Batches remembered per producer to detect duplicates: the most that a producer may have in
/// flight.
pub(crate) const PRODUCER_BATCHES_MAX: usize = 16;

/// Minimum idle time before a producer expires. Far above the delivery timeout (2 minutes), after
/// which a batch is never retried.
pub(crate) const PRODUCER_IDLE_MS_MIN: i64 = 15 * 60 * 1000;

/// Maximum number of producers per partition. It allows 220 new producers per second for the 15
/// minutes until they expire. Each takes 39 bytes in a snapshot.
pub const PRODUCERS_MAX: usize = 200_000;

/// The most recently active producers of a partition, up to this number, never expire. In older
/// releases this was the maximum number of producers.
pub const PRODUCERS_RETAINED_MIN: usize = 1_000;

/// Maximum number of older batches remembered per partition, not counting each producer's newest
/// batch. Each takes 28 bytes in a producer snapshot, so this limit keeps the snapshot below
/// [`SMALL_FILE_BYTES_MAX`].
pub(crate) const PRODUCER_HISTORY_MAX: usize = 200_000;

/// Number of producer snapshots kept. A truncation below all of them rebuilds the state from the
/// log.
pub(crate) const PRODUCER_SNAPSHOTS_MAX: usize = 3;

/// Lower bound on the age at which a segment is rolled because of a short retention time. Rolling
/// more often would fill the directory with small files.
pub(crate) const RETENTION_ROLL_MS_MIN: u64 = 60 * 1000;

/// Minimum time between two append time markers.
pub const APPEND_MARKER_MS_MIN: i64 = 60 * 1000;

/// Minimum time between two recent append time markers. These finer markers are kept only in
/// memory.
pub(crate) const RECENT_MARKER_MS_MIN: i64 = 1000;

/// Maximum number of append time markers that a partition keeps in memory for its latest appends
/// (2 KiB). With these markers, a short consumer lag can be measured to the second.
pub(crate) const RECENT_MARKERS_MAX: usize = 128;

/// Maximum number of append time markers per partition (32 KiB). At the limit, some old markers are
/// removed. Retention may then delete records later than configured, but never earlier.
pub(crate) const APPEND_MARKERS_MAX: usize = 2048;

/// Maximum size of a small file (epochs, producers, marks, state) that is read into memory. A
/// larger file is treated as damaged.
pub(crate) const SMALL_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Read size of a scan.
pub(crate) const SCAN_CHUNK_BYTES: usize = 1024 * 1024;

/// Read size of a verification. It is small because some file systems block appends to a file
/// during a direct read of it.
pub(crate) const VERIFY_CHUNK_BYTES_MAX: usize = 128 * 1024;

/// Maximum size of a non-blocking read from the page cache. Verifying and copying it takes about 50
/// µs.
pub const READ_NOWAIT_BYTES_MAX: usize = 256 * 1024;

/// Maximum unsynced bytes of a partition that are journaled. Above this, syncing the segment
/// directly is just as fast.
pub const JOURNAL_RUN_BYTES_MAX: u64 = 64 * 1024;

/// The journal aims for a checkpoint each time that it holds this many bytes per unsynced segment.
/// In measurements, a value four times as large nearly doubled the p99 latency of appends.
pub(crate) const JOURNAL_CHECKPOINT_BYTES_PER_SEGMENT: u64 = 64 * 1024;

/// A round bypasses the journal if it has this many bytes per segment. A lower value saves more bytes,
/// but costs throughput on a disk that keeps up. Only Linux can sync several segments together.
pub(crate) const JOURNAL_BYPASS_BYTES_PER_SEGMENT: u64 = if cfg!(target_os = "linux") {
    44 * 1024
} else {
    u64::MAX
};

/// A round with more segments keeps the journal, because each segment's sync flushes the disk's cache,
/// and producers wait for all those flushes.
pub(crate) const JOURNAL_BYPASS_SEGMENTS_MAX: usize = 8;

/// A checkpoint writes this many segments at once, and the journal's syncs wait behind those writes.
/// With [`JOURNAL_CHECKPOINT_BYTES_PER_SEGMENT`] each, that is 1 MiB, or 8 ms on a disk with 125 MiB/s.
pub(crate) const SEGMENTS_SYNCED_TOGETHER_MAX: usize = 16;

/// The step in which the journal is filled with zeros. One step takes 2 ms on a disk with 125
/// MiB/s.
pub(crate) const JOURNAL_ZERO_FILL_BYTES: u64 = 256 * 1024;

/// Size at which a group of appends is split into several journal frames, to bound the memory used.
pub(crate) const JOURNAL_FRAME_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Maximum number of passes whose time is remembered. Above it, the removal of tombstones is
/// delayed by about an eighth of the delete retention time.
pub const COMPACTION_PASSES_MAX: usize = 16;

/// A batch that compaction compresses again may grow up to this size, the largest that a topic
/// may allow.
pub(crate) const FILTERED_BATCH_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Lower bound on the age at which a segment is rolled because of the maximum compaction lag. It
/// can be short, because compaction merges small segments.
pub(crate) const COMPACTION_ROLL_MS_MIN: u64 = 1000;

/// A pass syncs its output after this many bytes, so that the syncs of appends never queue behind a
/// whole segment.
pub(crate) const COMPACTION_UNSYNCED_BYTES_MAX: u64 = 1024 * 1024;

/// Maximum number of open transactions in a partition. Each takes 26 bytes in a producer snapshot.
pub const OPEN_TRANSACTIONS_MAX: usize = 20_000;

/// Maximum number of producers whose last marker is remembered. Each takes 26 bytes in a producer
/// snapshot.
pub(crate) const LAST_MARKERS_MAX: usize = 50_000;

/// Maximum number of transaction markers that are tracked above the high watermark. Beyond this
/// number, the oldest are merged, which only makes the last stable offset advance later.
pub(crate) const UNCOMMITTED_MARKERS_MAX: usize = 1024;

/// A segment rolls once it has aborted this many transactions, which keeps its abort index within
/// 384 KiB.
pub(crate) const SEGMENT_ABORTS_MAX: usize = 16 * 1024;

/// The abort index of a sealed segment stays in memory if it has at most this many entries.
pub(crate) const ABORTS_CACHED_MAX: usize = 64;

/// The memory that one idle partition should stay within, including the state of
/// [`PRODUCERS_ADMITTED_MIN`] producers.
pub const IDLE_PARTITION_BYTES: usize = 8 << 10;

/// A partition accepts this many producers even if the memory for producer state is full.
pub const PRODUCERS_ADMITTED_MIN: usize = 8;

/// The number of batches that are remembered for a producer even when memory is short. A Kafka
/// client never has more in flight.
pub(crate) const PRODUCER_BATCHES_RESERVED: usize = 5;

/// Memory of one producer in one partition, including `PRODUCER_BATCHES_RESERVED` remembered
/// batches.
pub const PRODUCER_BYTES: usize = 160 + PRODUCER_BATCHES_RESERVED * PRODUCER_BATCH_BYTES;
/// Memory of each remembered batch of a producer.
pub(crate) const PRODUCER_BATCH_BYTES: usize = 40;
/// Memory for remembering a producer's last transaction marker.
pub(crate) const LAST_MARKER_BYTES: usize = 100;

/// Maximum number of batches that are skipped in search of the next record. For each live producer,
/// compaction can leave 16 consecutive fillers (batches without records), so this covers a few
/// producers.
pub const SKIPPED_BATCHES_MAX: usize = 64;

/// The brokers' clocks differ a little. A stored time counts as wrong only if it lies further in the
/// future than this.
pub(crate) const FUTURE_TOLERANCE_MS: i64 = 600_000;
