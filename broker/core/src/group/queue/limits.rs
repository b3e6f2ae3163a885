//! Limits of queues, with their rationale.

pub use crate::limits::QUEUE_DELAY_MS_MAX;

/// Longest wait of a [`Request::Watch`](super::Request::Watch). Freed memory and changed settings
/// do not wake a watch, so it notices them only after this time.
pub const WATCH_MS_MAX: u32 = 5_000;
/// A worker's reason for a failure is truncated to this length.
pub const REASON_BYTES_MAX: usize = 256;
/// Maximum total size of the failure reasons that one partition keeps for its pending dead letters.
/// Each write of the partition includes them all. Beyond the limit, dead letters get the default
/// message.
pub const PARTITION_REASON_BYTES_MAX: usize = 128 << 10;
/// Records per [`DeadLetterCall`](super::DeadLetterCall). After a failover, up to this many dead
/// letters may be written twice.
pub const DEAD_LETTERS_PER_CALL_MAX: u64 = 500;
/// A dead-letter call that has no result is repeated after this long. The broker reports its
/// progress within half of this time.
pub const DEAD_LETTER_TIMEOUT_MS: u64 = 30_000;
/// Delay before a failed dead-letter call is repeated.
pub const DEAD_LETTER_RETRY_MS: u64 = 1_000;
