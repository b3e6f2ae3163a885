//! Limits and timeouts of transactions.

/// The default limit of a transaction's timeout, as in Kafka.
pub const TIMEOUT_MS_MAX_DEFAULT: u32 = 15 * 60 * 1_000;
/// Producers get epochs up to this one. The last epoch is kept for the marker that fences them.
pub const EPOCH_MAX: i16 = i16::MAX - 1;

/// Maximum time that a request waits for the markers of the producer's last transaction.
pub const MARKERS_WAIT_MS: u64 = 5_000;
/// A call without a result counts as failed after this time. It exceeds [`MARKERS_WAIT_MS`].
pub const CALL_TIMEOUT_MS: u64 = 8_000;
/// Delay before a failed marker is sent again.
pub const MARKER_RETRY_MS: u64 = 100;
/// Interval at which a participant verifies that a coordinator still owns its open transactions.
pub const OWNER_CHECK_MS: u64 = 60_000;
/// A partition's leader periodically asks whether a coordinator still owns an open transaction.
/// This is the first interval for a transaction from an earlier leader epoch, whose marker may be
/// lost. It doubles up to [`OWNER_CHECK_MS`].
pub const INHERITED_CHECK_MS: u64 = 3_000;
/// Maximum number of a partition's transactions that are verified at a time.
pub const OWNER_CHECKS_MAX: usize = 16;

/// An idle transactional id is forgotten after this time, as in Kafka.
pub const ID_RETENTION_MS: i64 = 7 * 24 * 60 * 60 * 1_000;
/// An id that has been idle this long is forgotten early if a new one needs its memory.
pub const ID_IDLE_MS_MIN: i64 = 15 * 60 * 1_000;
/// A group coordinator rejects late offsets of an ended transaction for this long.
pub const ENDED_SERIAL_RETENTION_MS: i64 = 15 * 60 * 1_000;
/// Maximum number of receipts per record, which keeps a record far below the size of a batch.
pub const RECEIPTS_PER_RECORD_MAX: usize = 1_000;
/// Maximum number of entries that one step expires.
pub const EXPIRATIONS_PER_STEP_MAX: usize = 256;
/// A coordinator rejects new transactional ids once its ids use 1/32 of the memory limit for
/// groups. For all 16 coordinators together, that is half of the limit. A coordinator's marker
/// receipts have a separate allowance of the same size, which does not count against the limit for
/// groups.
pub const MEMORY_DIVISOR: usize = 32;
