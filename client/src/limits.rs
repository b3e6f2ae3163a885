//! The limits and timeouts of this crate, each with its rationale.

use std::time::Duration;

/// HTTP/2 flow-control window of one stream. It is larger than a batch and than the bandwidth-delay
/// product of a fast network, and it bounds the data buffered for a slow consumer.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 8 << 20;

/// HTTP/2 flow-control window of a connection, enough for several streams at full speed. The `h2`
/// crate also uses half of this value as its memory budget for small unread frames.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 64 << 20;

/// Maximum HTTP/2 frame size accepted. At the default of 16 KiB, a 1 MiB batch would take 64
/// frames.
pub(crate) const FRAME_BYTES_MAX: u32 = 1 << 20;

/// Maximum size of a decoded message: the largest batch that a broker can be configured to store
/// (64 MiB), plus its envelope.
pub(crate) const MESSAGE_BYTES_MAX: usize = (64 << 20) + (64 << 10);

/// Default limit on the bytes decompressed at once. It equals the largest uncompressed batch that a
/// broker can be configured to store. Decoding a batch temporarily takes twice its size.
pub(crate) const DECODED_BYTES_DEFAULT: usize = 64 << 20;

/// Maximum records plus headers decoded at once. Each takes over a hundred bytes of memory,
/// regardless of its content.
pub(crate) const DECODED_RECORDS_MAX: usize = 500_000;

/// Default limit on the memory of a table, which fits in a laptop or a small container.
pub(crate) const TABLE_BYTES_DEFAULT: usize = 256 << 20;

/// Default batch size before compression. Larger batches add little throughput.
pub(crate) const BATCH_BYTES_DEFAULT: usize = 256 << 10;

/// Default size of a producer's buffer: 32 batches of 1 MiB.
pub(crate) const BUFFER_BYTES_DEFAULT: usize = 32 << 20;

/// Maximum size of a producer's buffer.
pub(crate) const BUFFER_BYTES_MAX: usize = 2 << 30;

/// Limits one partition's share of the producer's buffer. A partition accepts no more records while
/// it holds more than this multiple of the buffer's free space. With a ratio of 4, `n` stalled
/// partitions leave about `1 / (4n + 1)` of the buffer to the others.
pub(crate) const PARTITION_BUFFER_RATIO: usize = 4;

/// Time for which a dropped producer's buffer and connections are kept for a new producer to take
/// over. It is long enough for a loop that creates a producer in each iteration.
pub(crate) const PRODUCER_REUSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum failures that a flush lists. Further ones are only counted.
pub(crate) const FAILURES_LISTED_MAX: usize = 100;

/// A producer remembers each task's failed records, to report them when that task flushes. This is
/// the maximum number of such tasks. A task that never flushes leaves an entry of a few hundred
/// bytes.
pub(crate) const FAILED_CALLERS_MAX: usize = 10_000;

/// Minimum interval between a producer's log lines for one topic and reason.
pub(crate) const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(1);

/// Maximum unacknowledged batches per partition. A leader remembers this many batches per producer,
/// which lets it distinguish a retried batch from a gap in the sequence.
pub(crate) const BATCHES_IN_FLIGHT_MAX: usize = 16;

/// If acknowledgements take at least this long, a producer adds a linger to space out its batches.
/// Direct replication is usually faster than this, and replication through the bucket slower.
pub(crate) const PACING_LATENCY_MIN: Duration = Duration::from_millis(50);

/// Maximum linger that a producer adds because acknowledgements are slow. Without this limit, a
/// single very slow acknowledgement would delay later records for long.
pub(crate) const PACING_LINGER_MAX: Duration = Duration::from_millis(20);

/// Maximum delivery timeout. Batches older than this are never resent. Leaders forget idle
/// producers after 15 minutes and can then no longer detect duplicates, so this stays far below
/// that.
pub(crate) const DELIVERY_TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// Time for which a consumer excludes an unreadable partition while it has other partitions to
/// read. Each attempt to read the failed partition may block the others for a full read timeout.
pub(crate) const PARTITION_RETRY_DELAY: Duration = Duration::from_secs(5);

/// The connection is closed if a keepalive ping is not acknowledged within this time.
pub(crate) const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval between leader lookups while a leader is unreachable. It is short compared with a
/// failover, which takes seconds.
pub(crate) const LEADER_LOOKUP_INTERVAL: Duration = Duration::from_millis(100);

/// If a leader leaves requests unanswered for this long, the client checks with other brokers
/// whether it still leads.
pub(crate) const LEADER_SUSPECT_AFTER: Duration = Duration::from_secs(2);

/// If a leader does not respond at its advertised address within this time, requests are forwarded
/// through another broker.
pub(crate) const LEADER_DIAL_TIMEOUT: Duration = Duration::from_millis(300);

/// Interval between attempts to reach a leader at its advertised address.
pub(crate) const LEADER_DIAL_INTERVAL: Duration = Duration::from_secs(1);

/// If a broker does not return metadata within this time, another one is queried too.
pub(crate) const METADATA_HEDGE_DELAY: Duration = Duration::from_millis(500);

/// Maximum duration of a lookup of the nearest replicas. The consumer reads nothing meanwhile.
pub(crate) const FOLLOWER_LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// Maximum topics in one metadata lookup.
pub(crate) const TOPICS_MAX: usize = 1_000;

/// Maximum number of times that a member retries its first join or its leave request while the
/// group has no coordinator. The retries are [`LEADER_LOOKUP_INTERVAL`] apart. Together they last
/// long enough for a change of coordinator, but not for an outage.
pub(crate) const HANDOVER_RETRIES_MAX: u32 = 30;

/// Deadline of a mirror's verification or promotion, which can read whole partitions from both
/// clusters. Keepalive pings detect a dead broker meanwhile.
pub(crate) const MIRROR_SCAN_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// Default number of jobs that a queue's worker prefetches. It is enough to hide a round trip, and
/// small enough that one worker does not take all of a short backlog.
pub(crate) const PREFETCH_DEFAULT: u32 = 4;

/// Maximum prefetch of a queue's worker. A broker allows no more credit than this on a stream.
pub(crate) const PREFETCH_MAX: u32 = 10_000;

/// A prefetched job that has not started within this time is returned to the queue, because another
/// worker may be idle.
pub(crate) const PREFETCH_AGE_MAX: Duration = Duration::from_secs(10);

/// Interval at which a queue's worker checks whether its locks need renewal. It is a tenth of the
/// shortest lock duration that a queue can have.
pub(crate) const LOCK_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Maximum `Acknowledge` calls in flight per worker. Each waits for a replicated write.
pub(crate) const ACKNOWLEDGE_CALLS_MAX: usize = 4;

/// Maximum acknowledgements per `Acknowledge` call. It keeps a request below 1 MiB, even if every
/// acknowledgement has a reason of [`REASON_BYTES_MAX`].
pub(crate) const ACKNOWLEDGEMENTS_PER_CALL_MAX: usize = 2_500;

/// While an `Acknowledge` call is in flight, further acknowledgements normally wait for its end.
/// Once this many are waiting, they are sent in a concurrent call.
pub(crate) const ACKNOWLEDGEMENTS_PIPELINED_MIN: usize = 256;

/// A worker gives a reason when it releases or rejects a job. The broker truncates that text to
/// this length.
pub(crate) const REASON_BYTES_MAX: usize = 256;

/// Maximum warnings that a worker keeps until the application takes them.
pub(crate) const WORKER_WARNINGS_MAX: usize = 64;
