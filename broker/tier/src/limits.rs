//! All limits of the tier, each with its rationale.

/// Number of entries in a sealed page, and the maximum in a manifest's tail.
pub const PAGE_ENTRIES: usize = 1_000;

/// Maximum pages per manifest: a hundred million segments. Bounds the allocation that a damaged
/// manifest can cause.
pub const PAGES_MAX: usize = 100_000;

/// Largest frame that is read into memory: a manifest with [`PAGES_MAX`] pages. A larger one is
/// treated as damaged.
pub const FRAME_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// Largest footer: two index entries per 64 KiB of the largest segment, append time markers and a
/// producer snapshot.
pub const FOOTER_BYTES_MAX: u64 = 24 * 1024 * 1024;

/// Segment bytes between two index entries: the most that a reader skips to find its batch.
pub const INDEX_INTERVAL_BYTES: u64 = 64 * 1024;

/// Unit of caching and of ranged reads. Large enough that the store's latency does not dominate,
/// and small enough that reading one record stays cheap.
pub const CHUNK_BYTES: u64 = 1024 * 1024;

/// Maximum chunks of one read that are fetched concurrently.
pub const CHUNK_CONCURRENCY: usize = 8;

/// Size of the pieces in which a local segment is read, verified and written to the store.
pub const UPLOAD_PIECE_BYTES: usize = 1024 * 1024;

/// Size of the pieces in which an object is read back for verification.
pub const VERIFY_PIECE_BYTES: u64 = 4 * 1024 * 1024;

/// Page size of a listing: the maximum that S3 returns.
pub const LIST_PAGE_SIZE: usize = 1_000;

/// Maximum numbers tried for one manifest. A number is only taken by an attempt whose response was
/// lost, so this many in a row do not occur.
pub const MANIFEST_NUMBERS_TRIED_MAX: u64 = 1_000;

/// Maximum concurrent segment uploads per partition.
pub const PARTITION_UPLOADS_MAX: usize = 2;

/// Initial backoff after a store failure. It doubles with each further failure.
pub const RETRY_MS_MIN: u64 = 500;

/// Maximum backoff after store failures.
pub const RETRY_MS_MAX: u64 = 30_000;

/// Minimum interval at which the tier applies a log start moved by delete-records.
pub const TRIM_INTERVAL_MS: u64 = 60_000;

/// Maximum age, by the local clock, of the last check for a fence and a newer owner when a head is
/// committed or an object deleted. Also applies to the last check for holds before a deletion. Must
/// not exceed [`GRACE_MS_MIN`], so that the grace period protects the objects of a hold or an owner
/// that appeared since.
pub const FENCE_AGE_MS_MAX: u64 = 60_000;

/// Maximum age, by the local clock, of the quorum's last confirmation of a broker's leaderships
/// when it deletes an object. Must not exceed [`GRACE_MS_MIN`], so that the grace period protects
/// objects that a new leader has written since.
pub const CONFIRMED_AGE_MS_MAX: u64 = 60_000;

/// Number of owner objects kept. More than the processes that could start while a listing lags, so
/// that no number is reused.
pub const OWNERS_KEPT: u64 = 100;

/// Additional owner objects kept per broker. A process loses the tier when the last owner object
/// that it read is deleted, and all other brokers may restart between two of its reads.
pub const OWNERS_KEPT_PER_BROKER: u64 = 4;

/// Time that an adopter waits after writing its fence before it scans the objects: ten times
/// [`FENCE_AGE_MS_MAX`].
pub const ADOPT_WAIT_MS: u64 = 10 * FENCE_AGE_MS_MAX;

/// Interval between checks for holds. They run even if there is nothing to delete, so that
/// operators see the holds.
pub const HOLD_CHECK_INTERVAL_MS: u64 = 60_000;

/// Minimum grace period: longer than any fetch may keep using a head.
pub const GRACE_MS_MIN: u64 = 60_000;

/// A record in an object of an older release, in a batch with an unset maximum timestamp, is assumed to be at most this far
/// ahead of its append time. A time lookup reads this much more data.
pub const UNSET_AHEAD_MS_MAX: i64 = 60_000;

/// Bytes that a timestamp lookup reads at one position of an older release's object before it
/// concludes that no batch there has an unset maximum timestamp.
pub const UNSET_PROBE_BYTES: u64 = 2 * CHUNK_BYTES;

/// Maximum number of [`UNSET_PROBE_BYTES`] probes per lookup, so that a lookup over many objects
/// ends within its deadline.
pub const UNSET_PROBES_MAX: u32 = 16;
