//! Bounds on what settings and clients can ask for, each with its reason.

use std::time::Duration;

use headwater_core::limits::IMAGE_BYTES_MAX;

pub use headwater_settings::MESSAGE_BYTES_MAX;

/// Storage threads. Each owns partitions and one sync at a time; beyond this a disk gains nothing.
pub const SHARDS_MAX: usize = 64;

/// The port of gRPC clients, unless configured otherwise.
pub const CLIENT_PORT: u16 = 7650;
/// The port of Kafka clients, which is Kafka's own.
pub const KAFKA_PORT: u16 = 9092;

/// 1,024 bytes.
pub const KIB: u64 = 1 << 10;
/// 1,024 KiB.
pub const MIB: u64 = 1 << 20;
/// 1,024 MiB.
pub const GIB: u64 = 1 << 30;
/// 1,024 GiB.
pub const TIB: u64 = 1 << 40;

/// Low water where nobody sets it: what a broker may write between two looks at the disk, several times.
pub const LOW_WATER_BYTES_MAX: u64 = 256 * MIB;

/// What is kept for metadata and deletions where nobody says how much: several times what they write.
pub const RESERVE_BYTES_MAX: u64 = 64 * MIB;

/// Both are at most this part of the disk: the smallest volume of Kubernetes' Clusters, 1 GiB, is of use for the most part.
pub const DISK_GUARD_DIVISOR: u64 = 8;

/// The most bytes of one request: the largest batch, and room for the fields around it.
pub const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX as usize + 64 * 1024;

/// The most bytes of a request to read: names and places of [`REQUEST_PARTITIONS_MAX`] partitions.
pub const READ_REQUEST_BYTES_MAX: usize = 4 << 20;

/// Questions that wait for one coordinator of groups, and that it takes in one turn.
pub const COORDINATOR_QUESTIONS_MAX: usize = 1_024;
/// How often a coordinator looks at the time. Sessions last a second at least.
pub const COORDINATOR_TICK: Duration = Duration::from_millis(250);
/// How long a question waits for a coordinator that is about to start.
pub const COORDINATOR_WAIT: Duration = Duration::from_secs(5);
/// How long a coordinator that could not write or read its records sends everybody away before it tries again.
pub const COORDINATOR_PAUSE: Duration = Duration::from_millis(200);
/// How much of its log a coordinator reads at once.
pub const COORDINATOR_READ_BYTES: usize = 4 << 20;

/// How often all groups are looked at, for metrics and findings.
pub const GROUP_LOOK_INTERVAL: Duration = Duration::from_secs(15);
/// How long the tier's store may take for what groups have committed.
pub const GROUP_BACKUP_TIMEOUT: Duration = Duration::from_secs(10);
/// Once the disk is full, the records of groups may take this part of its reserve: positions of those who go on reading
/// are worth the room, and the rest stays for what makes room.
pub const GROUPS_RESERVE_SHARE: u64 = 4;

/// Minimum time between a coordinator's warnings about the groups' memory limit.
pub const GROUP_MEMORY_WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Groups that a coordinator shows in one turn.
pub const GROUPS_PER_LOOK: usize = 500;
/// What a topic of `cleanup_policy: compact` may take of this disk before that is a finding.
pub const COMPACT_BYTES_TOLERATED: u64 = 10 * GIB;

/// Pairs of a group and a topic that metrics show; dashboards and their storage pay for each.
pub const GROUP_SERIES_MAX: usize = 10_000;
/// How long groups are watched before they are judged.
pub const GROUP_WINDOW: Duration = Duration::from_secs(300);
/// More changes of who reads what than this, in one [`GROUP_WINDOW`], are a finding.
pub const GROUP_ASSIGNMENTS_PER_WINDOW_MAX: u64 = 30;
/// Findings about groups that are told.
pub const GROUP_FINDINGS_MAX: usize = 100;

/// Window of one stream on the internal listener. A stream that is not read holds this much of its connection's window.
pub const INTERNAL_STREAM_WINDOW_BYTES: u32 = 1 << 20;
/// Connections to the internal listener for the operator and joining brokers. Each registered broker adds its own.
pub const INTERNAL_CONNECTIONS_MAX: usize = 256;
/// Connections to the HTTP port. Separate from `limits.connections_max`, so that clients cannot crowd out probes.
pub const HTTP_CONNECTIONS_MAX: usize = 128;
/// Lifetime of a connection to the HTTP port: three times the default scrape timeout of Prometheus.
pub const HTTP_CONNECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// Bytes of one request to the broker's own service on the internal listener; a configuration file
/// is a few thousand.
pub const INTERNAL_REQUEST_BYTES_MAX: usize = 1 << 20;

/// Partitions that one request or subscription may name. Bounds the work and the answer of one
/// call; a client with more opens another.
pub const REQUEST_PARTITIONS_MAX: usize = 10_000;

/// Partitions that one produce stream may write to: each keeps its order's state until the end.
pub const STREAM_PARTITIONS_MAX: usize = 20_000;

/// Unacknowledged batches of one produce stream; the broker reads no further until some are taken.
/// Ten thousand partitions with one batch each go on at full speed, and a client that never reads
/// its acks holds a few MiB.
pub const STREAM_BATCHES_UNACKED_MAX: usize = 16_384;

/// Acks that travel in one message.
pub const STREAM_ACKS_PER_MESSAGE_MAX: usize = 1_024;

/// Headers of one record that the broker puts into a batch.
pub const HEADERS_MAX: usize = 1_000;

/// Topics on one page of a listing.
pub const LIST_PAGE_SIZE_MAX: usize = 500;

/// Bytes of opened records in one answer, and what a single batch may open to: what a batch of the
/// largest size may hold, and no more, so that a well compressed one cannot fill the memory.
pub const DECODED_BYTES_MAX: usize = MESSAGE_BYTES_MAX as usize;

/// Batches that are opened for answers at once. While one is, it takes as much again as it opens to and what its codec
/// needs, 28 MiB at most, beyond the budget for answers. Encoding an answer takes longer than opening it.
pub const OPENINGS_MAX: usize = 2;

/// Decompressed bytes of a produced batch that are validated on the async runtime, in about a millisecond at most.
pub const VALIDATE_INLINE_BYTES_MAX: usize = 256 << 10;
/// Expected compression ratio. Batches that would exceed [`VALIDATE_INLINE_BYTES_MAX`] by it go to a thread at once.
pub const VALIDATE_INLINE_RATIO: usize = 8;
/// Validated bytes per unit of a task's budget. Tokio grants 128 units, so a task yields after 1 MiB.
pub const VALIDATE_BUDGET_BYTES: usize = 8 << 10;
/// Decompressed bytes of a produced batch that are validated in one buffer. Larger batches are streamed, one at a time.
pub const VALIDATE_BUFFERED_BYTES_MAX: usize = 8 << 20;
/// Threads that validate in a buffer. Each takes up to twice the buffer and what its codec needs, beyond the budget.
pub const VALIDATIONS_MAX: usize = 4;
/// The codec's window in a streamed validation takes at most this part of the memory limit. Zstd's largest is 128 MiB.
pub const VALIDATE_WINDOW_SHARE: u64 = 4;

/// How long a reader may leave an answer that goes beyond the memory for answers, while another waits for the turn. A
/// healthy one takes the largest in a second.
pub const BEYOND_TAKEN_MAX: Duration = Duration::from_secs(10);

/// Records, and their headers, that one message carries outside of batches, in either direction: each takes a hundred
/// bytes of memory, whatever is in it.
pub const PLAIN_RECORDS_MAX: usize = 100_000;

/// What a fetch reads when the budget for answers is used up: little, but progress.
pub const FETCH_STARVED_BYTES: usize = 16 * 1024;

/// One answer with records, if the client does not say. Clients refuse more than 4 MiB, unless they are told otherwise.
pub const ANSWER_BYTES: usize = MIB as usize;

/// Sign of life of a subscription, if the client does not say.
pub const HEARTBEAT_DEFAULT: Duration = Duration::from_secs(5);

/// The least that a client may ask for: a heartbeat names every partition.
pub const HEARTBEAT_MIN: Duration = Duration::from_millis(100);

/// A long poll ends a tenth before the caller's deadline, and at least this much, so that the answer is in time.
pub const DEADLINE_MARGIN: Duration = Duration::from_millis(50);

/// How long a client should wait before it connects again to a broker that stops.
pub const DRAIN_RECONNECT: Duration = Duration::from_millis(500);

/// Pause between two checks of a broker by itself.
pub const MONITOR_INTERVAL: Duration = Duration::from_millis(500);
/// Size of a network probe: several packets, even with jumbo frames.
pub const PROBE_BYTES: usize = 32 << 10;
/// Time for a network probe, including its connection. Two of them must end well within the ISR's lag limit.
pub const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How often a broker looks for replicas to repair.
pub const REPAIR_INTERVAL: Duration = Duration::from_secs(1);

/// What one answer to a follower's broker carries, over all partitions: at least one batch, however large.
pub const REPLICATION_BYTES: usize = MIB as usize;
/// Partitions that one such answer is about.
pub const REPLICATION_PARTITIONS_PER_ANSWER: usize = 1_024;
/// The most bytes of one: the largest batch behind others, and what is said of each partition.
pub const REPLICATION_ANSWER_BYTES_MAX: usize = REQUEST_BYTES_MAX + 2 * REPLICATION_BYTES;
/// Answers of one leader's broker that replicas have not taken. One is read while the other is written.
pub const REPLICATION_ANSWERS_AT_ONCE: usize = 2;
/// A fetch response that takes longer to arrive releases its memory to other leaders' responses.
pub const REPLICATION_RECEIVE_STALL: Duration = Duration::from_millis(250);
/// The smallest HTTP/2 window for fetch responses, which allows 128 MiB/s at a round trip of 1 ms.
pub const REPLICATION_WINDOW_BYTES_MIN: u32 = 128 << 10;
/// Partitions of which a follower's broker says in one message what they need, about 50 bytes each.
pub const REPLICATION_FETCHES_PER_MESSAGE: usize = 4_096;
/// The most bytes of one such message.
pub const REPLICATION_REQUEST_BYTES_MAX: usize = 1 << 20;
/// Such messages that wait while the follower's broker does not take its answers.
pub const REPLICATION_REQUESTS_WAITING_MAX: usize = 64;
/// How soon followers are told of another high watermark or log start where no records come that say so.
pub const REPLICATION_HIGH_WATERMARK_DELAY: Duration = Duration::from_millis(500);
/// How long after an answer a follower that could not take it, for want of room on its disk, asks again.
pub const REPLICATION_ASK_AGAIN: Duration = Duration::from_secs(1);
/// How soon a stream that has ended is opened again.
pub const REPLICATION_PAUSE_MIN: Duration = Duration::from_millis(20);
/// The same after many attempts.
pub const REPLICATION_PAUSE_MAX: Duration = Duration::from_secs(1);

/// What one answer to what was handed on to another broker carries: members of groups with what they say of themselves.
pub const FORWARD_ANSWER_BYTES_MAX: usize = 64 << 20;
/// Fits a classic group's 6 MiB of assignments even in the legacy JSON encoding, which needs up to four bytes for one.
pub const FORWARD_GROUP_REQUEST_BYTES_MAX: usize = 32 << 20;
/// How long a stream waits for a partition's next leader before it says that there is none, and how often it looks. An
/// election takes some seconds.
pub const LEADER_WAIT: Duration = Duration::from_secs(15);
/// See [`LEADER_WAIT`].
pub const LEADER_LOOK_INTERVAL: Duration = Duration::from_millis(200);
/// How long another broker may take to answer what was handed on to it, beyond the time that it was asked to wait for data.
pub const FORWARD_TIMEOUT: Duration = Duration::from_secs(10);

/// Messages that a shard takes before its replicas take their turns: bounds the time until the
/// first of them is answered.
pub const SHARD_MESSAGES_PER_TURN_MAX: usize = 1_024;

/// How long a shard sleeps when nothing happens.
pub const SHARD_TICK: Duration = Duration::from_millis(100);

/// How often a leader looks at followers that are behind, and asks again for what the metadata has not decided.
pub const SHARD_TICK_FOLLOWERS: Duration = Duration::from_secs(1);

/// How often a shard looks at its partitions while the disk is full, so that what the tier holds makes room soon.
pub const SHARD_TICK_FULL: Duration = Duration::from_secs(1);

/// Reads of the tier at once, over all fetches. Each holds its part of a budgeted answer, or the one batch that it
/// reads at least if that is larger, and on the way to it the chunks that it is joined from: as much again, whatever is
/// asked. Enough for hundreds of MiB a second from a store that takes 50 ms.
pub const TIER_READS_MAX: usize = 16;

/// Reads ahead of readers at once. More would only throw each other out of the cache.
pub const TIER_READ_AHEADS_MAX: usize = 4;

/// How long a reader waits for the tier before it is told to try again. Far less than the shortest grace
/// (`headwater_tier::limits::GRACE_MS_MIN`), for which what the reader is about to read stays.
pub const TIER_READ_TIMEOUT: Duration = Duration::from_secs(15);

/// Of the memory for answers, the part that cold reads share: as long as they wait for a store, the rest is there for
/// all others.
pub const COLD_BUDGET_PART: u64 = 4;

/// How long a broker that starts waits for the tier's store to show that it can be a tier's.
pub const TIER_PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// How often a store is asked whether it is well again, where nobody else asks it for anything.
pub const TIER_PROBE_INTERVAL: Duration = Duration::from_secs(10);

/// How often the tier looks for partitions with something to do, at least.
pub const TIER_TICK_MAX: Duration = Duration::from_secs(1);

/// How soon it looks again at a partition of which something has come back. Others that come back by then are looked
/// at together.
pub const TIER_WAKE_DELAY: Duration = Duration::from_millis(20);

/// Partitions that are looked at in one tick: bounds what a tick holds and how long it takes. The others' turn comes.
pub const TIER_PARTITIONS_PER_TICK_MAX: usize = 1_000;

/// Partitions whose shards are asked at once.
pub const TIER_VIEWS_AT_ONCE: usize = 128;

/// Segments that are uploaded or wait for one of the few places, over all partitions: bounds the memory of a broker
/// that takes over many partitions.
pub const TIER_UPLOADS_WAITING_MAX: usize = 256;

/// The longest that a cluster-wide report waits for another broker, or for a manifest that is not in memory.
pub const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The same for a fenced broker. It is probably down, and should not delay every report.
pub const REPORT_FENCED_TIMEOUT: Duration = Duration::from_millis(500);
/// One broker's part of a report. The tier status of a partition takes less than 1 KiB.
pub const REPORT_BYTES_MAX: usize = 32 << 20;

/// Manifests, looks at retention and sweeps at once, over all partitions.
pub const TIER_SMALL_REQUESTS_MAX: usize = 16;

/// Objects of a deleted topic that are deleted in one step.
pub const TIER_OBJECTS_PER_STEP: usize = 1_000;

/// How often the tier looks at a partition where nothing seems to happen: settings, retention and sweeps.
pub const TIER_LOOK_INTERVAL: Duration = Duration::from_secs(10);

/// How long the tier's store may fail before that is a finding.
pub const TIER_FAILING_TOLERATED: Duration = Duration::from_secs(30);

/// How long sealed segments may wait for their upload before that is a finding.
pub const TIER_BACKLOG_TOLERATED: Duration = Duration::from_secs(15 * 60);

/// Sync marks that no later round carries along are synced after this long.
pub const SYNC_MARKS_IDLE: Duration = Duration::from_millis(50);

/// A block of a shard's journal, of which there are two, takes this part of the disk over the number of shards, between
/// these bounds. What fits into
/// one is synced together with all the segments it belongs to once more, so that larger blocks are fewer syncs.
pub const JOURNAL_DISK_SHARE: u64 = 128;
/// See [`JOURNAL_DISK_SHARE`].
pub const JOURNAL_BLOCK_BYTES_MIN: u64 = 1 << 20;
/// See [`JOURNAL_DISK_SHARE`].
pub const JOURNAL_BLOCK_BYTES_MAX: u64 = 64 << 20;

/// Segments that may wait for a checkpoint of a shard's journal, at most and at least: their descriptors are held. It
/// begins at half.
pub const JOURNAL_FILES_MAX: usize = 8192;
/// See [`JOURNAL_FILES_MAX`].
pub const JOURNAL_FILES_MIN: usize = 64;

/// Partitions with data that one fetch reads on the thread that serves it, from memory: 2 MiB are looked at, at most.
pub const READ_NOW_PARTITIONS_MAX: usize = 8;

/// What the last reads at the ends of partitions may hold for other readers: a part of what the process itself has.
/// Readers that wait ask within milliseconds, so little is enough.
pub const TAIL_CACHE_BYTES: u64 = 4 * MIB;

/// Segments that a checkpoint of the journal syncs one after the other before it takes another thread.
pub const CHECKPOINT_SYNCS_PER_THREAD: usize = 64;

/// What the journal holds is synced where it belongs after this long: deleted segments are held until then.
pub const JOURNAL_CHECKPOINT_INTERVAL: Duration = Duration::from_secs(10);

/// Threads that sync the files of one round side by side.
pub const SYNC_THREADS_PER_ROUND_MAX: usize = 8;

/// How soon a shard tries again what a full disk had no room for. Its other syncs wait as long.
pub const FULL_RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// How often the disk's space is looked at.
pub const DISK_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How often the data directory records that the broker runs, and the wall clock with it.
pub const INCARNATION_CONFIRM_INTERVAL: Duration = Duration::from_secs(60);

/// A wall clock that has moved further than this against the monotonic one is not trusted.
pub const CLOCK_JUMP_MAX: Duration = Duration::from_secs(600);

/// A lone broker that was off for longer does not trust its wall clock at once.
pub const CLOCK_OFF_MAX: Duration = Duration::from_secs(24 * 3600);

/// How long time retention waits after either, so that somebody can look.
pub const CLOCK_DOUBT: Duration = Duration::from_secs(3600);

/// The most bytes of a Kafka client's produce request: it holds a batch for each of many partitions. Clients send 1 MiB,
/// unless they are told otherwise. Kafka has the same limit.
pub const KAFKA_PRODUCE_BYTES_MAX: u64 = 100 * MIB;
/// The limit of a broker whose memory is too small for that: two of the largest batches.
pub const KAFKA_PRODUCE_BYTES_MIN: u64 = 2 * MESSAGE_BYTES_MAX;

/// What is read of a Kafka client's request before it asks for memory: part of what each connection may cost.
pub const KAFKA_FREE_BYTES: usize = 16 << 10;

/// A Kafka client that asks nothing for so long is gone, or can connect again. Kafka's own clients close their idle
/// connections a minute earlier.
pub const KAFKA_IDLE_MAX: Duration = Duration::from_secs(600);

/// Partitions of a Kafka client's request whose offsets are looked up side by side: each may wait for the tier.
pub const KAFKA_LOOKUPS_AT_ONCE: usize = 256;

/// How long the rest of a request may take once it has its memory, which others need. Clients give up after as long.
pub const KAFKA_STALL_MAX: Duration = Duration::from_secs(30);

/// Answers that wait for those before them on a Kafka client's connection. The broker reads no further until some are
/// sent.
pub const KAFKA_ANSWERS_WAITING_MAX: usize = 1_024;

/// Pairs of a producer and a partition with a refused batch that one Kafka connection tracks, 33 bytes each.
pub const KAFKA_REFUSED_PRODUCERS_MAX: usize = REQUEST_PARTITIONS_MAX;

/// Window of one HTTP/2 stream: never stalls a batch of ordinary size.
pub const HTTP2_STREAM_WINDOW_BYTES: u32 = 8 << 20;

/// Window of a connection. Also keeps h2's budget for small frames large, see its changelog of
/// 0.4.16.
pub const HTTP2_CONNECTION_WINDOW_BYTES: u32 = 64 << 20;

/// Largest frame that clients may send: one batch of ordinary size is one frame.
pub const HTTP2_FRAME_BYTES: u32 = 1 << 20;

/// Bytes of one message between brokers of the quorum: a whole image, for one that is far behind.
pub const QUORUM_REQUEST_BYTES_MAX: usize = IMAGE_BYTES_MAX + (1 << 20);

/// How long a broker that stops waits for others to lead in its place.
pub const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(3);

/// Time for a stopping broker to transfer the quorum's leadership. An election would take no longer.
pub const RESIGN_TIMEOUT: Duration = Duration::from_secs(2);

/// How often a broker looks whether it is fenced.
pub const FENCED_LOOK_INTERVAL: Duration = Duration::from_millis(250);

/// Before a broker tells the metadata again how far its logs reach, if that has failed.
pub const LOG_ENDS_RETRY: Duration = Duration::from_secs(1);

/// How long a broker that is asked to let another one in may take to answer. Then the next one is asked.
pub const JOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Before a broker that wants to join a cluster asks again.
pub const JOIN_RETRY: Duration = Duration::from_secs(1);

/// Between two checks whether a fenced broker has recovered the quorum without this one.
pub const RETIREMENT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Deadline of one such check.
pub const RETIREMENT_CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// How often the quorum gets a turn when nothing comes.
pub const QUORUM_TICK: Duration = Duration::from_millis(50);

/// How long a command waits for a quorum: as long as it takes to elect a leader, a few times over.
pub const QUORUM_WAIT: Duration = Duration::from_secs(10);
/// An admin request's wait for the newest metadata, after which it uses this broker's. One round trip takes milliseconds.
pub const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for retrying a change while other changes of the same topic win. Below the 30 s that Kafka clients wait.
pub const CONFLICT_RETRY_TIMEOUT: Duration = Duration::from_secs(20);
/// Missing topics that have a finding at once. Clients choose the names, so this also bounds the log lines for each period.
pub const MISSING_TOPICS_MAX: usize = 50;
/// Lifetime of a missing topic's finding after the last request. Kafka clients refresh their metadata every 5 minutes.
pub const MISSING_TOPIC_MS: u64 = 6 * 60 * 1_000;
/// Producers in one `DescribeProducers` response, after which further partitions get an error. About 8 MiB.
pub const DESCRIBED_PRODUCERS_MAX: usize = 200_000;

/// How long the quorum's leader may take to put a command into its log, which waits for no other broker.
pub const QUORUM_PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for another broker to report its cluster and id, which it has in memory. Includes [`PEER_CONNECT_TIMEOUT`].
pub const PEER_IDENTIFY_TIMEOUT: Duration = Duration::from_secs(2);

/// Minimum time between warnings about brokers of another cluster, which redial every [`QUORUM_REDIAL`].
pub const FOREIGN_WARNING_INTERVAL: Duration = Duration::from_secs(30);

/// Before a broker that could not be reached is tried again.
pub const QUORUM_REDIAL: Duration = Duration::from_millis(100);

/// Messages for one broker that wait for the connection. Later ones are dropped: the quorum says everything again.
pub const QUORUM_MESSAGES_WAITING_MAX: usize = 64;

/// Decisions that are remembered for commands which another broker has put into the log.
pub const QUORUM_DECISIONS_KEPT: usize = 1_024;

/// How often an idle connection is asked for a sign of life.
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);

/// How long it has to answer.
pub const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a connection to another broker may take to come about: as long as a session lasts nobody waits longer.
pub const PEER_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a connection to another broker is asked for a sign of life, and how long it has to answer: a machine that is
/// gone says nothing.
pub const PEER_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// See [`PEER_KEEPALIVE_INTERVAL`].
pub const PEER_KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Pause between two checks of this broker's contact with the quorum.
pub const CONTACT_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A voter that does not respond within this time counts as silent.
pub const CONTACT_PROBE_TIMEOUT: Duration = PEER_CONNECT_TIMEOUT;
/// An isolated broker closes a Kafka connection that has fetched no records for this long: time to bootstrap from it.
pub const KAFKA_ISOLATED_IDLE_MAX: Duration = Duration::from_secs(2);

/// Files of deleted topics that are unlinked between two commands of the metadata.
pub const TRASH_FILES_PER_STEP: usize = 64;

/// Bytes of a segment between two entries of its sparse indexes: a lookup scans at most this much.
pub const INDEX_INTERVAL_BYTES: u32 = 16 * 1024;

/// The least window of a connection, where memory is short: one batch of ordinary size.
pub const HTTP2_CONNECTION_WINDOW_BYTES_MIN: u32 = 1 << 20;

/// Commands of the metadata that share one round of syncs: bounds the time until the first of
/// them is answered.
pub const METADATA_COMMANDS_PER_GROUP_MAX: usize = 128;

/// Connections that wait to be accepted: after a restart all clients come back at once, and whoever does not fit in waits
/// for a second or more until it tries again. The system may allow less (`net.core.somaxconn`).
pub const ACCEPT_BACKLOG: u32 = 4_096;

/// How long a broker that is operated waits for another one to let go of its data directory: a
/// process that was told to stop has ended by then, or will not.
pub const DIRECTORY_WAIT: Duration = Duration::from_secs(120);
/// How often it looks.
pub const DIRECTORY_LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// Wait of an embedded broker's stop for its last threads to release the data directory. They may be starved of CPU.
pub const RELEASE_WAIT: Duration = Duration::from_secs(30);
