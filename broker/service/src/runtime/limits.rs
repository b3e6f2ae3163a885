//! Limits, timeouts and intervals, each with its rationale.

use std::time::Duration;

use headwater_core::limits::IMAGE_BYTES_MAX;

pub use headwater_settings::MESSAGE_BYTES_MAX;

/// Maximum number of storage threads. Each owns partitions and runs one sync at a time; a disk
/// gains nothing from more.
pub const SHARDS_MAX: usize = 64;

/// Default port for gRPC clients.
pub const CLIENT_PORT: u16 = 7650;
/// Default port for Kafka clients, the same as Kafka's.
pub const KAFKA_PORT: u16 = 9092;
/// Default port of the web console.
pub const WEB_PORT: u16 = 7690;

pub const KIB: u64 = 1 << 10;
pub const MIB: u64 = 1 << 20;
pub const GIB: u64 = 1 << 30;
pub const TIB: u64 = 1 << 40;

/// Default low water mark: the free disk space below which produce requests are rejected. It is
/// several times what a broker can write between two disk checks.
pub const LOW_WATER_BYTES_MAX: u64 = 256 * MIB;

/// Default disk space reserved for metadata changes and deletions, so that they still work on a
/// full disk. It is several times what they write.
pub const RESERVE_BYTES_MAX: u64 = 64 * MIB;

/// The default low water mark and the default reserve are each capped at the disk size divided by
/// this. Most of a 1 GiB volume, the smallest that a Kubernetes `Cluster` allows, thus remains
/// usable.
pub const DISK_GUARD_DIVISOR: u64 = 8;

/// Maximum request size: the largest batch plus its enclosing fields.
pub const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX as usize + 64 * 1024;

/// Maximum size of a read request: the names and positions of [`REQUEST_PARTITIONS_MAX`]
/// partitions.
pub const READ_REQUEST_BYTES_MAX: usize = 4 << 20;

/// Interval at which all groups are sampled for metrics and findings.
pub const GROUP_SAMPLE_INTERVAL: Duration = Duration::from_secs(15);
/// Timeout for backing up committed offsets to the tier.
pub const GROUP_BACKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// Number of groups that a coordinator lists in one step during sampling.
pub const GROUP_SAMPLE_PAGE_SIZE: usize = 50;

/// Maximum number of group and topic pairs in the metrics. Each pair adds time series that the
/// monitoring system must store.
pub const GROUP_SERIES_MAX: usize = 10_000;
/// Length of the window over which groups are observed before they are evaluated.
pub const GROUP_WINDOW: Duration = Duration::from_secs(300);
/// More rebalances than this in one [`GROUP_WINDOW`] raise a finding.
pub const GROUP_REBALANCES_PER_WINDOW_MAX: u64 = 30;
/// Maximum number of reported group findings.
pub const GROUP_FINDINGS_MAX: usize = 100;

/// If a queue's unfinished records are removed from the log, a health finding reports the removal
/// for this long.
pub const QUEUE_REMOVAL_REPORT: Duration = Duration::from_secs(3_600);
/// Maximum number of queues on one page of a list. Each queue's backlog needs a lookup in all of
/// its partitions.
pub const QUEUE_LIST_PAGE_SIZE_MAX: usize = 100;
/// Maximum deliveries of a `Pull` or an `Acknowledge`, and maximum credit of a `Receive` stream.
pub const DELIVERIES_MAX: usize = 10_000;
/// Maximum deliveries in one `Receive` message. With their topics and receipts, this many stay
/// below the 4 MiB that clients accept by default.
pub const RECEIVE_DELIVERIES_PER_MESSAGE_MAX: usize = 1_000;
/// Upper bound of the headers that a dead letter adds: two names, a reason and three numbers.
pub const DEAD_LETTER_HEADERS_BYTES: u32 = 4 << 10;
/// Maximum number of records that one call of `Redrive` appends.
pub const REDRIVE_RECORDS_MAX: u64 = 10_000;
/// A call of `Redrive` starts no append after this long, so that it ends before its client's timeout.
pub const REDRIVE_TIME_MAX: Duration = Duration::from_secs(2);
/// A redrive reads this many bytes of dead letters at once. If it is interrupted, the next redrive
/// may append the letters of that read again.
pub const REDRIVE_READ_BYTES: usize = 256 << 10;

/// HTTP/2 window of one stream on the internal listener. A stalled stream holds this much of its
/// connection's window.
pub const INTERNAL_STREAM_WINDOW_BYTES: u32 = 1 << 20;
/// Connections to the HTTP port. Separate from `limits.connections_max`, so that clients cannot crowd out probes.
pub const HTTP_CONNECTIONS_MAX: usize = 128;
/// Connections to the console's port.
pub const CONSOLE_CONNECTIONS_MAX: usize = 128;
/// Lifetime of a connection to the HTTP port: three times the default scrape timeout of Prometheus.
pub const HTTP_CONNECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// Time in which a TLS handshake must complete, in which a gRPC connection must start HTTP/2, and in
/// which a connection must log in if that is required.
pub const ADMISSION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the gRPC port waits for the first bytes of a TLS handshake or an HTTP/1 request, before
/// it assumes plain HTTP/2. It must be short: when the SDK of version 0.1 is given several
/// addresses, it waits for the server to speak first, and gives up after a second.
pub const TLS_SILENCE_MAX: Duration = Duration::from_millis(250);
/// Replaces [`TLS_SILENCE_MAX`] for loopback connections if logins are required. A connection
/// through a tunnel to the pod arrives on loopback. Version 0.1 of the command line uses such a
/// tunnel, and waits only 5 s for the server's first bytes, so this value must be shorter.
pub const TLS_SILENCE_IN_TUNNEL_MAX: Duration = Duration::from_secs(3);
/// Bytes that are read from a connection before it has logged in. They hold the largest token.
/// A TLS handshake has the same limit.
pub const ADMISSION_BYTES_MAX: usize = 24 << 10;
/// Concurrent gRPC calls of a connection that has not logged in. Further ones wait unread.
pub const ADMISSION_CALLS_MAX: usize = 2;
/// Maximum size of a health check's request, which needs no login.
pub const HEALTH_REQUEST_BYTES_MAX: usize = 1 << 10;
/// Minimum time until a wrong credential is rejected, as in Kafka.
pub const LOGIN_FAILURE_DELAY: Duration = Duration::from_millis(100);
/// Maximum concurrent password checks. Each takes milliseconds of a core.
pub const PASSWORD_CHECKS_MAX: usize = 2;
/// Time that a Kafka connection stays open after its credential is revoked, so that a user who
/// changes their own password gets the response.
pub const REVOCATION_GRACE: Duration = Duration::from_secs(1);
/// Minimum interval between two fetches of an issuer's keys by one broker.
pub const ISSUER_FETCH_INTERVAL: Duration = Duration::from_secs(60);
/// Timeout for fetching an issuer's keys. A login can wait for it.
pub const ISSUER_FETCH_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum time for which a throttled request waits before it reads its quota again.
pub const THROTTLE_STEP: Duration = Duration::from_secs(1);
/// Maximum size of the received `Produce` calls of one principal that wait for its quota.
pub const THROTTLED_BYTES_MAX: usize = 16 << 20;
/// A fetch returns at most this many seconds of a quota, so that its debt ends before a client times out.
pub const FETCH_QUOTA_SECONDS: u64 = 2;
/// Interval at which the counts of repeated audit events are written.
pub const AUDIT_FLUSH_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum distinct audit events whose repeats are counted in one interval.
pub const AUDIT_EVENTS_MAX: usize = 2_000;
/// The number of distinct denials per principal that the audit log writes even after its overall
/// limit is reached. These extra lines may at most double that limit.
pub const AUDIT_EVENTS_PER_PRINCIPAL_MIN: usize = 100;
/// Maximum anonymous clients that a broker remembers.
pub const ANONYMOUS_CLIENTS_MAX: usize = 1_000;
/// Maximum topics that are remembered of one anonymous client.
pub const ANONYMOUS_TOPICS_MAX: usize = 16;
/// Characters that are remembered of a client id.
pub const CLIENT_ID_CHARS_MAX: usize = 100;
/// A page of principals ends once it has this many principals and rules.
pub const PRINCIPAL_PAGE_ENTRIES: usize = 2_000;
/// Interval between reads of the TLS files.
pub const TLS_RELOAD_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum size of a `BrokerService` request on the internal listener. A configuration file takes a
/// few thousand bytes.
pub const INTERNAL_REQUEST_BYTES_MAX: usize = 1 << 20;

/// Maximum number of partitions in one request or subscription. Bounds the work and the response of
/// one call; a client with more uses several calls.
pub const REQUEST_PARTITIONS_MAX: usize = 10_000;

/// Maximum partitions of one request whose records are deleted concurrently. Each waits up to half a
/// second for idle followers.
pub const CONCURRENT_DELETIONS_MAX: usize = 256;

/// Maximum number of partitions that one produce stream writes to. Each keeps its ordering state
/// until the stream ends.
pub const STREAM_PARTITIONS_MAX: usize = 20_000;

/// Maximum number of unacknowledged batches on one produce stream; beyond it the broker stops
/// reading. The value is high enough for ten thousand partitions with one batch in flight each, and
/// low enough that a client that never reads its acks holds only a few MiB.
pub const STREAM_BATCHES_UNACKED_MAX: usize = 16_384;

/// Maximum number of acks in one message.
pub const STREAM_ACKS_PER_MESSAGE_MAX: usize = 1_024;

/// Maximum number of headers of a record that the broker encodes into a batch.
pub const HEADERS_MAX: usize = 1_000;

/// Maximum number of entries on one page of a listing.
pub const LIST_PAGE_SIZE_MAX: usize = 500;

/// Maximum decoded size of one response's records, and of a single batch. Equals the largest batch
/// size, so that a highly compressed batch cannot exhaust the memory.
pub const DECODED_BYTES_MAX: usize = MESSAGE_BYTES_MAX as usize;

/// Maximum number of batches decoded concurrently for responses. Each decode needs extra memory
/// outside the response budget: its decoded size once more plus the codec's memory, at most 28 MiB
/// in total. A low limit costs little, because encoding a response takes longer than decoding its
/// batches.
pub const CONCURRENT_DECODES_MAX: usize = 2;

/// Maximum reads with which one fetch passes fillers before it responds without records. A read
/// ends at the end of a segment, and the next fetch resumes after the fillers.
pub const FETCH_GAP_READS_MAX: usize = 64;

/// Size of one read of a search for the last records of a compacted partition.
pub const SEARCH_READ_BYTES: usize = MIB as usize;

/// Maximum reads of that search. It then assumes that every earlier offset has a record.
pub const SEARCH_READS_MAX: usize = 128;

/// Maximum number of those searches at a time. Each holds one read outside the response budget.
pub const CONCURRENT_SEARCHES_MAX: usize = 4;

/// Maximum wait for a partition's last record. A group's lag then counts up to the high watermark.
pub const RECORD_END_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum decompressed size of a produced batch that is validated directly on an async worker
/// thread. Validating this much takes at most about a millisecond.
pub const VALIDATE_INLINE_BYTES_MAX: usize = 256 << 10;
/// Expected compression ratio. A batch that would exceed [`VALIDATE_INLINE_BYTES_MAX`] at this
/// ratio goes straight to a blocking thread.
pub const VALIDATE_INLINE_RATIO: usize = 8;
/// Number of validated bytes that consume one unit of Tokio's cooperative scheduling budget. A task
/// has 128 units, so it yields after 1 MiB.
pub const VALIDATE_BUDGET_BYTES: usize = 8 << 10;
/// Maximum decompressed size of a produced batch that is validated in one buffer. Larger batches
/// are streamed, one at a time.
pub const VALIDATE_BUFFERED_BYTES_MAX: usize = 8 << 20;
/// Maximum number of concurrent buffered validations. Each takes up to twice the buffer plus its
/// codec's memory, outside the budget.
pub const VALIDATIONS_MAX: usize = 4;
/// The codec's window in a streamed validation is at most the memory limit divided by this. Zstd's
/// largest is 128 MiB.
pub const VALIDATE_WINDOW_DIVISOR: u64 = 4;

/// Maximum time that a response may stay unread while others wait for its memory. Time in which its
/// client reads at [`READER_BYTES_PER_SECOND_MIN`] or faster does not count.
pub const UNREAD_RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// A client that reads more slowly than this could hold memory at almost no cost to itself.
pub const READER_BYTES_PER_SECOND_MIN: u32 = 16 << 10;
/// Maximum age of a response while others wait for its memory, even if its client reads. Progress
/// is known only for a whole connection, so it may be that of another HTTP/2 stream. By default,
/// Kafka's clients have given up by then: Java's after 30 s, and librdkafka after 60 s.
pub const RESPONSE_AGE_MAX: Duration = Duration::from_secs(60);
/// Stalled readers may also be among the requests that wait for memory, and each would hold it for
/// another [`UNREAD_RESPONSE_TIMEOUT`]. So once a request has waited this long, it also disconnects
/// readers that have not begun to read, and whose sockets are blocked for [`BLOCKED_WRITE_TIMEOUT`].
pub const LONG_MEMORY_WAIT: Duration = Duration::from_secs(5);
/// A client's kernel accepts further data only after the client has read about 64 KiB, which takes
/// two seconds at 32 KB/s.
pub const BLOCKED_WRITE_TIMEOUT: Duration = Duration::from_millis(2_500);
/// A client has begun to read a response once its transfer has taken this long. A shorter wait for
/// the socket can also end without a read, when a delayed acknowledgement arrives.
pub const READING_TIME_MIN: Duration = Duration::from_millis(500);
/// Interval at which a request that waits for memory looks for responses that have stayed unread
/// too long.
pub const UNREAD_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum time that a fetch or a gRPC message waits for memory. It is longer than
/// [`UNREAD_RESPONSE_TIMEOUT`], after which stalled readers lose their memory, and shorter than the
/// timeouts of clients' requests and keepalive pings.
pub const MEMORY_WAIT_MAX: Duration = Duration::from_secs(20);
/// The broker allows one concurrent disk read per this many bytes of its memory limit, within the
/// bounds below.
pub const MEMORY_PER_DISK_READ_BYTES: u64 = 32 * MIB;
pub const DISK_READS_MIN: usize = 4;
pub const DISK_READS_MAX: usize = 128;
/// Maximum number of concurrent disk reads that have no memory reservation. Each can return a batch
/// of any size.
pub const STARVED_READS_MAX: usize = 2;
/// Maximum number of concurrent fetches from other brokers that have no memory reservation.
pub const STARVED_FORWARDED_READS_MAX: usize = 8;
/// Divide the response budget by this to get the part that is set aside for responses of up to
/// [`FETCH_STARVED_BYTES`].
pub const SMALL_BUDGET_DIVISOR: u64 = 32;
/// Divide the response budget by this to get the part that is set aside for lists and descriptions.
pub const LIST_BUDGET_DIVISOR: u64 = 8;
/// Memory that a list response reserves until its real size is known. It is enough for about 5,000
/// entries.
pub const LIST_RESPONSE_BYTES: usize = 1 << 20;
/// Interval at which the resident memory is compared with its limit.
pub const PRESSURE_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Minimum interval between two warnings about nearly full memory.
pub const PRESSURE_WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// A socket read of at least this size makes a connection's buffers grow, so the connection then
/// counts as having large buffers.
pub const LARGE_READ_BYTES: usize = 4 << 10;
/// A write of at least this size can stay in the socket's send buffer, so the connection then counts
/// as having large buffers.
pub const LARGE_WRITE_BYTES: usize = 32 << 10;
/// A client's socket takes no further data while it holds this much that is not yet sent. The rest
/// of a response stays in the broker, where the response budget counts it. Data in flight does not
/// count, so this does not limit a distant client's throughput.
pub const SOCKET_UNSENT_BYTES_MAX: u32 = 64 << 10;
/// The same limit for a fast reader. With a quarter of it or less, a bulk read took a fifth more CPU
/// time in the kernel.
pub const FAST_SOCKET_UNSENT_BYTES_MAX: u32 = 1 << 20;
/// A reader is fast once its socket has taken this much within [`FAST_READER_TIME`]. It is far more
/// than the kernel's default buffers take from a client that does not read.
pub const FAST_READER_BYTES: usize = 2 << 20;
pub const FAST_READER_TIME: Duration = Duration::from_secs(1);
/// Divide the memory limit by this to get the total of [`FAST_SOCKET_UNSENT_BYTES_MAX`].
pub const SOCKET_SEND_BUDGET_DIVISOR: u64 = 32;
/// Every client's receive buffer may have this size, including the kernel's overhead. Kafka's
/// default for `socket.receive.buffer.bytes` results in the same size.
pub const SOCKET_RECEIVE_BYTES: usize = 200 << 10;
/// Divide the memory limit by this to get the total by which all receive buffers may exceed
/// [`SOCKET_RECEIVE_BYTES`].
pub const SOCKET_RECEIVE_BUDGET_DIVISOR: u64 = 8;
/// The kernel enlarges a receive buffer only when it is read. Its size is checked after this many
/// bytes.
pub const SOCKET_RECEIVE_CHECK_BYTES: usize = 16 << 10;
/// The kernel may enlarge a receive buffer only a round trip after a large read, during a later read
/// of any size. So after a single read of [`SOCKET_RECEIVE_CHECK_BYTES`] or more, the buffer's size is
/// checked after every read. That ends with the first read that comes at least this much later.
pub const SOCKET_RECEIVE_GROWTH_DELAY: Duration = Duration::from_secs(1);
/// A finding about memory stays for this long after its cause has ended, so that an operator or an
/// alert can still see it.
pub const MEMORY_FINDING_LIFETIME: Duration = Duration::from_secs(300);
/// When memory is nearly full, the broker closes connections. Each tenant keeps at least this many
/// connections with large buffers, and the same number of connections with small buffers.
pub const PRESSURE_CONNECTIONS_MIN: usize = 100;
/// Memory of an open gRPC call: its tasks, its HTTP/2 stream and [`CALL_UNRESERVED_BYTES`].
pub const CALL_BYTES: usize = 12 << 10;
/// A gRPC call may buffer this many bytes of unprocessed messages without reserving memory, so that
/// heartbeats never wait for memory.
pub const CALL_UNRESERVED_BYTES: usize = 2 << 10;
/// Memory of one partition of a subscription.
pub const CURSOR_BYTES: usize = 256;
/// The number of connections that are accepted beyond `limits.connections_max`. Such a connection
/// may only log in. It stays open if it can then replace a connection of another tenant.
pub const SPARE_CONNECTIONS: usize = 64;
/// Interval at which the logs of namespaces with a storage quota are measured.
pub const STORAGE_QUOTA_INTERVAL: Duration = Duration::from_secs(1);

/// Maximum number of plain records and headers in one message, in either direction. Each takes a
/// hundred bytes of memory, regardless of its content.
pub const PLAIN_RECORDS_MAX: usize = 100_000;
/// Records without a key rotate through a topic's partitions, separately for each client rack. A
/// broker remembers the next partition for at most this many pairs of a topic and a rack.
pub const KEYLESS_TURNS_MAX: usize = 1_024;

/// Size of a fetch when the response budget is exhausted: small, but enough to make progress.
pub const FETCH_STARVED_BYTES: usize = 16 * 1024;

/// Default size of a response with records. By default, clients reject more than 4 MiB.
pub const RESPONSE_BYTES_DEFAULT: usize = MIB as usize;

/// Default heartbeat interval of a subscription.
pub const HEARTBEAT_DEFAULT: Duration = Duration::from_secs(5);

/// Minimum heartbeat interval that a client may request, because a heartbeat lists every partition.
pub const HEARTBEAT_MIN: Duration = Duration::from_millis(100);

/// Interval at which a subscription checks that its followers may still serve. It is short compared
/// with the broker's lease.
pub const FOLLOWER_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A long poll ends a tenth of the caller's timeout early, and at least this much, so that the
/// response arrives in time.
pub const DEADLINE_MARGIN: Duration = Duration::from_millis(50);

/// Time that a client should wait before it reconnects to a draining broker.
pub const DRAIN_RECONNECT: Duration = Duration::from_millis(500);

/// Interval between a broker's self-checks.
pub const MONITOR_INTERVAL: Duration = Duration::from_millis(500);
/// Size of a network probe: several packets, even with jumbo frames.
pub const PROBE_BYTES: usize = 32 << 10;
/// Timeout of a network probe, including its connection. Two of them must fit well within the ISR's
/// lag limit.
pub const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Size of one replication response, over all partitions. It always holds at least one batch,
/// however large.
pub const REPLICATION_BYTES: usize = MIB as usize;
/// Maximum number of partitions in one replication response.
pub const REPLICATION_PARTITIONS_PER_RESPONSE: usize = 1_024;
/// Maximum size of a replication response: the largest batch after other batches, plus the
/// per-partition fields.
pub const REPLICATION_RESPONSE_BYTES_MAX: usize = REQUEST_BYTES_MAX + 2 * REPLICATION_BYTES;
/// Maximum number of responses from one leader that the replicas have not yet processed. Two allow
/// the next response to be received while the previous one is written to disk.
pub const REPLICATION_RESPONSES_IN_FLIGHT: usize = 2;

/// A replication fetcher thread appends responses of up to this size itself. It hands larger ones
/// to the storage threads, so that it can read the next response meanwhile.
pub(crate) const FETCHER_APPEND_BYTES_MAX: usize = 256 * 1024;
/// If receiving a fetch response takes longer than this, its memory reservation is released, so
/// that a slow leader does not block the responses of other leaders.
pub const REPLICATION_RECEIVE_STALL: Duration = Duration::from_millis(250);
/// The smallest HTTP/2 window for fetch responses, which allows 128 MiB/s at a round trip of 1 ms.
pub const REPLICATION_WINDOW_BYTES_MIN: u32 = 128 << 10;
/// Maximum number of partition fetches in one replication request, about 50 bytes each.
pub const REPLICATION_FETCHES_PER_MESSAGE: usize = 4_096;
/// Maximum size of a replication request.
pub const REPLICATION_REQUEST_BYTES_MAX: usize = 1 << 20;
/// Maximum number of replication requests queued while the follower does not read its responses.
pub const REPLICATION_REQUESTS_WAITING_MAX: usize = 64;
/// Maximum number of download results that a follower reports in one replication request. For
/// comparison, a leader offers ten transfer objects per second.
pub const TRANSFER_DOWNLOADS_PER_MESSAGE: usize = 64;
/// Initial backoff before a closed replication stream is reopened.
pub const REPLICATION_BACKOFF_MIN: Duration = Duration::from_millis(20);
/// Maximum backoff before a closed replication stream is reopened.
pub const REPLICATION_BACKOFF_MAX: Duration = Duration::from_secs(1);

/// Maximum size of a response to a forwarded request, sized for a group's members with their
/// metadata.
pub const FORWARD_RESPONSE_BYTES_MAX: usize = 64 << 20;
/// Maximum size of a forwarded group request. It fits a classic group's 6 MiB of assignments even
/// in the legacy JSON encoding, which needs up to four characters per byte.
pub const FORWARD_GROUP_REQUEST_BYTES_MAX: usize = 32 << 20;
/// Time that a stream waits for a partition's next leader before it reports an error. An election
/// takes a few seconds.
pub const LEADER_WAIT: Duration = Duration::from_secs(15);
/// Polling interval during [`LEADER_WAIT`].
pub const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Delay before a unary call retries a request that failed because of a failover.
pub const FAILOVER_RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Default number of records in a `Poll` response, as for Kafka's `max.poll.records`.
pub const POLL_RECORDS_DEFAULT: usize = 500;
/// Default time for which a `Poll` waits, so that a plain loop does not spin.
pub const POLL_WAIT_DEFAULT: Duration = Duration::from_secs(5);
/// Default time that a `Poll` client may spend between two calls. A crashed member also keeps its
/// partitions for this long.
pub const POLL_PROCESSING_MS_DEFAULT: u32 = 60_000;
/// `Poll` estimates how many bytes it must read to get `max_records` records. The estimate may be
/// too low, so it reads at least this many bytes.
pub const POLL_READ_BYTES_MIN: usize = 16 << 10;
/// Maximum number of partitions for which a `Poll` response has a warning.
pub const POLL_WARNINGS_MAX: usize = 16;
/// Maximum size of a JSON request, not counting its records. Once parsed, it can take a hundred
/// times as much memory.
pub const JSON_FIELDS_BYTES_MAX: usize = 256 << 10;
/// Concurrent conversions between large JSON and protobuf messages.
pub const JSON_CONVERSIONS_MAX: usize = 2;
/// A message of up to this size is converted between JSON and protobuf directly, instead of on a
/// blocking thread.
pub const JSON_INLINE_BYTES_MAX: usize = 8 << 10;
/// An idle HTTP/1 connection is closed after this time, because it has no keepalive pings. A load
/// balancer must give the connection up first, or it may send a request just as the broker closes
/// it. Google's load balancer waits for 600 s.
pub const HTTP1_IDLE_TIMEOUT: Duration = Duration::from_secs(620);
/// Time for the last call of an HTTP/1 connection that the broker closes.
pub const HTTP1_CLOSE_TIMEOUT: Duration = Duration::from_secs(60);
/// An HTTP/1 connection of this age ends after its next response. If no response completes, it is
/// closed after the idle timeout. Without this limit, a client that has stopped reading would keep
/// its connection forever.
pub const HTTP1_LIFETIME: Duration = Duration::from_secs(3_600);
/// Buffer of an HTTP/1 connection, which must hold a request's headers with the largest token.
pub const HTTP1_BUFFER_BYTES: usize = 32 << 10;
/// Timeout of a forwarded request, in addition to the requested wait for data.
pub const FORWARD_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of messages that a shard receives before it steps its replicas. Bounds the
/// latency of the first one.
pub const SHARD_MESSAGES_PER_STEP_MAX: usize = 1_024;

/// Maximum number of concurrent tier reads, over all fetches. This is enough for hundreds of MiB
/// per second from a store with 50 ms latency.
///
/// Each read holds its share of the response budget, or one batch if that is larger. It temporarily
/// needs the same amount again for the chunks from which the result is assembled, whatever size was
/// requested.
pub const TIER_READS_MAX: usize = 16;

/// Maximum number of tasks that read ahead from the tier. Each read starts one, which lives until
/// its requests to the store have ended.
pub const TIER_READ_AHEADS_MAX: usize = 128;

/// A fetch divides its response evenly among at most this many partitions that need the tier. If
/// there are more, they take turns, because smaller shares would multiply the requests to the
/// store.
pub const COLD_PARTITIONS_SHARED_MAX: usize = 32;

/// A fetch starts no further tier read after this time, so that it ends before a client's request
/// timeout of 30 s even if the last read times out.
pub const COLD_FETCH_TIME_MAX: Duration = Duration::from_secs(10);

/// Timeout of a tier read, after which the reader gets a retryable error. It is far below the
/// shortest garbage collection grace period (`headwater_tier::limits::GRACE_MS_MIN`), so no object
/// is deleted while it is being read.
pub const TIER_READ_TIMEOUT: Duration = Duration::from_secs(15);

/// Tier reads may use at most the response budget divided by this, so that the rest stays available
/// for other reads while they wait for the store.
pub const COLD_BUDGET_DIVISOR: u64 = 4;

/// Kafka's fetch sessions may hold at most the response budget divided by this.
pub const FETCH_SESSION_BUDGET_DIVISOR: u64 = 4;

/// A fetch of fewer partitions gets no session, because it would save little.
pub const FETCH_SESSION_PARTITIONS_MIN: usize = 16;

/// Interval at which a fetch session checks its idle partitions for changes that they do not
/// publish, such as a revoked permission.
pub const FETCH_SESSION_RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Timeout at startup for checking that the object store is usable as a tier.
pub const TIER_PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum time that a cluster-wide report waits for another broker, or for an uncached manifest.
pub const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The report timeout for a fenced broker. It is probably down, and should not delay every report.
pub const REPORT_FENCED_TIMEOUT: Duration = Duration::from_millis(500);
/// Time for which a page of the console waits for other brokers.
pub const LIST_REPORT_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum size of one broker's part of a report. The tier status of a partition takes less than 1
/// KiB.
pub const REPORT_BYTES_MAX: usize = 32 << 20;
/// Bounds of the time between two checks of the balancer, which is a tenth of `balance.delay`. Each
/// check collects the size of every replica.
pub const BALANCE_INTERVAL_MIN: Duration = Duration::from_millis(500);
pub const BALANCE_INTERVAL_MAX: Duration = Duration::from_secs(30);
/// The upper bound while the balancer's moves run, so that its next round starts soon after them.
pub const BALANCE_INTERVAL_MOVING: Duration = Duration::from_secs(3);
/// Time for which a rebalance collects the loads again. A broker reports a new replica only once it
/// has applied the metadata change.
pub const LOAD_WAIT: Duration = Duration::from_secs(3);
pub const LOAD_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Maximum size of a request to `MirrorService`. It allows a thousand of the longest topic names in
/// each list. The limit is low because a list of empty patterns takes twelve times as much memory
/// once decoded.
pub const MIRROR_REQUEST_BYTES_MAX: usize = 1 << 20;
/// Maximum concurrent verifications of mirrored partitions. Each has a table of keys, whose memory
/// no budget counts.
pub const MIRROR_VERIFICATIONS_MAX: usize = 2;
/// Maximum concurrent planned promotions, each of which may run a verification. They have their own
/// limit so that they never wait for other verifications: applications are stopped during a
/// promotion.
pub const MIRROR_PROMOTIONS_MAX: usize = 2;
/// Timeout of a mirror's request to this cluster. It exceeds [`MEMORY_WAIT_MAX`].
pub const MIRROR_LOCAL_TIMEOUT: Duration = Duration::from_secs(60);

/// Maximum concurrent manifest writes, retention checks and garbage collections, over all
/// partitions.
pub const TIER_SMALL_REQUESTS_MAX: usize = 32;

/// A health finding is raised once requests to the object store have been failing for this long.
/// Even an idle broker sends a request every 10 s, so it reports a hanging store within 30 s.
pub const TIER_FAILING_TOLERATED: Duration = Duration::from_secs(15);

/// A request to the object store counts as failing once it has had no response for this long.
pub const TIER_SILENCE_TOLERATED: Duration = Duration::from_secs(10);

/// Age of the upload backlog after which a finding is raised.
pub const TIER_BACKLOG_TOLERATED: Duration = Duration::from_secs(15 * 60);

/// Determines the size of a journal block: the disk size divided by this and by the number of
/// shards, clamped to the two bounds below. Each shard's journal has two blocks. Whenever a block
/// fills up, the segments that it covers must be synced, so larger blocks mean fewer syncs.
pub const JOURNAL_DISK_DIVISOR: u64 = 128;
/// See [`JOURNAL_DISK_DIVISOR`].
pub const JOURNAL_BLOCK_BYTES_MIN: u64 = 1 << 20;
/// See [`JOURNAL_DISK_DIVISOR`].
pub const JOURNAL_BLOCK_BYTES_MAX: u64 = 64 << 20;

/// Upper bound for the limit on segment files that a shard's journal keeps open until its next
/// checkpoint. The limit itself is derived from the process's file descriptor limit. A checkpoint
/// starts at half the limit.
pub const JOURNAL_FILES_MAX: usize = 8192;
/// Lower bound for the limit on a journal's open segment files; see [`JOURNAL_FILES_MAX`].
pub const JOURNAL_FILES_MIN: usize = 64;

/// Maximum number of partitions with data that one fetch reads from memory without moving to a
/// blocking thread. At most 2 MiB are scanned.
pub const READ_NOW_PARTITIONS_MAX: usize = 8;

/// Size of the cache of recent reads at the ends of partitions, counted in the process's baseline
/// memory. All readers that wait for a new batch read it within milliseconds of each other, so a
/// small cache is enough.
pub const TAIL_CACHE_BYTES: u64 = 4 * MIB;

/// Number of segments that a journal checkpoint syncs sequentially before it uses another thread.
pub const CHECKPOINT_SYNCS_PER_THREAD: usize = 64;

/// Delay before a shard retries a write that failed on a full disk. Its other syncs wait as long.
pub const FULL_RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Interval between checks of the disk's free space.
pub const DISK_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Interval at which the data directory records that the broker is running, with the wall time.
pub const INCARNATION_CONFIRM_INTERVAL: Duration = Duration::from_secs(60);

/// Maximum size of a Kafka produce request, which holds batches for many partitions. Clients send
/// at most 1 MiB by default. Kafka has the same limit.
pub const KAFKA_PRODUCE_BYTES_MAX: u64 = 100 * MIB;
/// The produce request limit of a broker with too little memory for the maximum: two of the largest
/// batches.
pub const KAFKA_PRODUCE_BYTES_MIN: u64 = 2 * MESSAGE_BYTES_MAX;

/// Partitions in one response to `DescribeTopicPartitions`. This is the default of Kafka's
/// `max.request.partition.size.limit`.
pub const KAFKA_PAGE_PARTITIONS_MAX: i32 = 2_000;

/// A Kafka login that is too large is read and discarded up to this size, so that its client can be
/// sent the cause. This is the default of Kafka's `sasl.server.max.receive.size`.
pub const KAFKA_DISCARDED_LOGIN_BYTES_MAX: usize = 512 << 10;

/// Bytes of a Kafka request that are read before memory is reserved. They count as part of each
/// connection's cost.
pub const KAFKA_UNRESERVED_BYTES: usize = 16 << 10;

/// Idle timeout of a Kafka connection; a live client can reconnect. Kafka's own clients close idle
/// connections a minute earlier.
pub const KAFKA_IDLE_MAX: Duration = Duration::from_secs(600);

/// Maximum concurrent offset lookups for one Kafka request. Each may wait for the tier.
pub const KAFKA_CONCURRENT_LOOKUPS_MAX: usize = 256;

/// Timeout for receiving the rest of a request. Until it has arrived, other requests cannot use the
/// memory reserved for it. The value equals the clients' default request timeout.
pub const REQUEST_STALL_MAX: Duration = Duration::from_secs(30);

/// Maximum number of responses queued on a Kafka connection. Beyond it the broker stops reading
/// requests.
pub const KAFKA_RESPONSES_WAITING_MAX: usize = 1_024;

/// A Kafka connection remembers each producer and partition for which a batch was rejected. This is
/// the maximum number of such pairs, which take about 64 bytes each.
pub const KAFKA_REJECTED_PRODUCERS_MAX: usize = REQUEST_PARTITIONS_MAX;

/// Maximum number of records without a key that one Kafka response lists. A compressed batch can
/// hold millions. This is librdkafka's default for the records in a batch.
pub const RECORD_ERRORS_MAX: usize = 10_000;

/// HTTP/2 stream window, large enough never to stall a batch of ordinary size.
pub const HTTP2_STREAM_WINDOW_BYTES: u32 = 8 << 20;

/// HTTP/2 connection window. Also keeps h2's budget for small frames large; see its changelog for
/// 0.4.16.
pub const HTTP2_CONNECTION_WINDOW_BYTES: u32 = 64 << 20;

/// Maximum HTTP/2 frame size for clients and peers, so that a batch of ordinary size fits in one frame.
pub const HTTP2_FRAME_BYTES: u32 = 1 << 20;
/// The frame size of a connection that gets no memory for large frames. It is HTTP/2's default.
pub const HTTP2_SMALL_FRAME_BYTES: u32 = 16 << 10;

/// Maximum size of a quorum message. The largest is a snapshot of the metadata image, sent to a
/// broker that lags far behind.
pub const QUORUM_REQUEST_BYTES_MAX: usize = IMAGE_BYTES_MAX + (1 << 20);

/// Time that a stopping broker waits for the leadership of its partitions to be transferred.
pub const LEADERSHIP_TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

/// Time for a stopping broker to transfer the quorum's leadership. An election would take no longer.
pub const RESIGN_TIMEOUT: Duration = Duration::from_secs(2);

/// Interval at which a broker checks whether it is fenced.
pub const FENCED_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Timeout of a join request to one broker, after which the next broker is tried.
pub const JOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Backoff before a joining broker retries.
pub const JOIN_RETRY: Duration = Duration::from_secs(1);

/// Interval at which a broker queries the fenced brokers whether one of them has retired it with
/// `headwater quorum recover`.
pub const RETIREMENT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Timeout of one retirement check.
pub const RETIREMENT_CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum time that an admin request waits for this broker to catch up with the quorum, after
/// which it uses the local metadata. Catching up normally takes one round trip of a few
/// milliseconds.
pub const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

/// Minimum average time between two barriers. A barrier is a metadata entry that a broker commits
/// before it answers a reader, to confirm that it still leads.
pub const SHARED_BARRIER_INTERVAL: Duration = Duration::from_millis(100);
/// The number of barriers that may be committed in a row before [`SHARED_BARRIER_INTERVAL`]
/// applies. It is high because a client may fetch its offsets one partition at a time, and each of
/// those requests can need a barrier.
pub const SHARED_BARRIER_BURST: u32 = 200;
/// Timeout for retrying a change that keeps conflicting with other changes of the same topic. Below
/// the 30 s that Kafka clients wait.
pub const CONFLICT_RETRY_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum number of missing topics with a finding. Clients choose the names, so this also bounds
/// the log lines per period.
pub const MISSING_TOPICS_MAX: usize = 50;
/// Lifetime of a missing topic's finding after the last request. Kafka clients refresh their metadata every 5 minutes.
pub const MISSING_TOPIC_MS: u64 = 6 * 60 * 1_000;
/// Maximum number of producers in one `DescribeProducers` response, about 8 MiB. Further partitions
/// get an error.
pub const DESCRIBED_PRODUCERS_MAX: usize = 200_000;

/// Timeout for the quorum's leader to append a command to its log, which involves no other broker.
pub const QUORUM_PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for another broker to report its cluster and id, which it has in memory. Includes [`PEER_CONNECT_TIMEOUT`].
pub const PEER_IDENTIFY_TIMEOUT: Duration = Duration::from_secs(2);

/// Minimum time between repetitions of a log line in a retry loop.
pub const REPEATED_LOG_INTERVAL: Duration = Duration::from_secs(30);

/// Backoff before reconnecting to an unreachable broker. A failover starts only at a refused attempt,
/// usually the fourth. It should end before a default Java producer retries, after about 320 ms.
pub const QUORUM_RECONNECT_BACKOFF: Duration = Duration::from_millis(60);

/// A broker replaces its stream of quorum messages after this time. That deposes a quorum leader
/// that accepts no new streams, for example behind a draining proxy: it stops receiving its
/// followers' responses. Such a leader must not stay, because a follower needs a new stream for
/// each proposal, and so could change nothing.
pub const QUORUM_STREAM_LIFETIME: Duration = Duration::from_secs(5);

/// Attempts to reconnect to a broker without a message for it. They last an election timeout.
pub const QUORUM_IDLE_RECONNECTS_MAX: u32 = 17;

/// Maximum number of quorum messages queued for one broker. Further ones are dropped; Raft resends
/// them.
pub const QUORUM_MESSAGES_WAITING_MAX: usize = 64;

/// Keepalive ping interval of an idle connection.
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);

/// Timeout for the response to a keepalive ping.
pub const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Timeout for connecting to another broker. It must not outlast a session.
pub const PEER_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Keepalive ping interval of a connection to another broker, which detects a dead machine.
pub const PEER_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for the response to such a ping; see [`PEER_KEEPALIVE_INTERVAL`].
pub const PEER_KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Interval between checks of this broker's contact with the quorum.
pub const CONTACT_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A voter that does not respond within this time counts as unresponsive.
pub const CONTACT_PROBE_TIMEOUT: Duration = PEER_CONNECT_TIMEOUT;
/// A broker that is isolated from the quorum closes a Kafka connection that has fetched no records
/// for this long. The delay gives a new client time to learn the other brokers' addresses first.
pub const KAFKA_ISOLATED_IDLE_MAX: Duration = Duration::from_secs(2);

/// Bytes of a segment between two entries of its sparse indexes. A lookup scans at most this much.
pub const INDEX_INTERVAL_BYTES: u32 = 16 * 1024;

/// Minimum HTTP/2 connection window when memory is scarce: one batch of ordinary size.
pub const HTTP2_CONNECTION_WINDOW_BYTES_MIN: u32 = 1 << 20;

/// Maximum number of metadata commands that share one sync round. Bounds the latency of the first
/// one.
pub const METADATA_COMMANDS_PER_GROUP_MAX: usize = 128;

/// Length of the listen backlog. After a restart all clients reconnect at once, and one that does
/// not fit waits a second or more to retry. The system may allow less (`net.core.somaxconn`).
pub const ACCEPT_BACKLOG: u32 = 4_096;

/// Time that an operator-managed broker waits for another process to release its data directory. A
/// process that was told to stop and has not exited by then is assumed to be stuck.
pub const DIRECTORY_WAIT: Duration = Duration::from_secs(120);
/// Polling interval during [`DIRECTORY_WAIT`].
pub const DIRECTORY_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Time that a stopping embedded broker waits for its last threads to release the data directory.
/// They may be starved of CPU.
pub const RELEASE_WAIT: Duration = Duration::from_secs(30);

/// Maximum time that a gRPC member waits for pending offsets before its stream fails. It is short,
/// because the member sends no heartbeats meanwhile.
pub(crate) const PENDING_OFFSETS_WAIT: Duration = Duration::from_millis(500);
pub(crate) const PENDING_OFFSETS_POLL: Duration = Duration::from_millis(20);

/// Maximum number of transactional ids that one coordinator lists at a time.
pub const TRANSACTIONS_PAGE_MAX: usize = 1_000;

/// Upper bound on the memory of a queue's cursor in one partition, including its entries in the
/// watches but not its buffers.
pub(crate) const QUEUE_CURSOR_BYTES: usize = 1024;

/// Maximum length of a client's rack, which stays in memory during its call. Zone names on
/// Kubernetes have at most 63 bytes.
pub const CLIENT_RACK_BYTES_MAX: usize = 255;

/// A read of records that are at least this old is a replay, and yields to live traffic.
pub const REPLAY_AGE_MS_MIN: u64 = 10_000;
/// The size of a replay's response beside live traffic. Verifying and sending it occupies a thread
/// for about a millisecond, and pacing cannot shorten that.
pub const REPLAY_RESPONSE_BYTES_MAX: usize = 1 << 20;
