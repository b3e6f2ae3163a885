//! Every bound of groups, with its reason.

use std::ops::RangeInclusive;

/// Bytes of a group's name. Kafka has no bound; names are written with every commit.
pub const GROUP_NAME_BYTES_MAX: usize = 1_024;
/// Bytes of a member's id or static name. Kafka's brokers make ids of a client's name (249 bytes at
/// most, as it is used in practice) and a UUID.
pub const MEMBER_ID_BYTES_MAX: usize = 512;
/// Bytes of what a client calls itself and of its address: more is cut off.
pub const CLIENT_BYTES_MAX: usize = 256;
/// Bytes of the text that goes with an offset. Kafka's default of `offset.metadata.max.bytes`.
pub const METADATA_BYTES_MAX: usize = 4_096;

/// Topics that one member names. Who wants more uses a pattern.
pub const SUBSCRIPTION_TOPICS_MAX: usize = 10_000;
/// Bytes of a pattern.
pub const PATTERN_BYTES_MAX: usize = 1_024;
/// Bytes of a compiled pattern, which lives while topics are compared with it.
pub const PATTERN_COMPILED_BYTES_MAX: usize = 1 << 20;

/// Members of one group. Each change may write a record for all of them.
pub const MEMBERS_MAX: usize = 1_000;

/// Protocols that a member of a classic group knows. Kafka's clients come with five.
pub const CLASSIC_PROTOCOLS_MAX: usize = 32;
/// Bytes of all protocols that one such member knows: more does not fit into one request of a Kafka client.
pub const CLASSIC_MEMBER_BYTES_MAX: usize = 1 << 20;
/// Bytes of what all members of a classic group say for one protocol, with who they are. It is written in one record with
/// their assignments, and a batch of records has less than 16 MiB.
pub const CLASSIC_METADATA_BYTES_MAX: usize = 6 << 20;
/// Bytes of all assignments of a classic group.
pub const CLASSIC_ASSIGNMENTS_BYTES_MAX: usize = 6 << 20;
/// How long a classic group waits for further members after the first ones, in milliseconds: without it each of them would
/// begin a generation. Kafka's default.
pub const FIRST_REBALANCE_DELAY_MS_DEFAULT: u64 = 3_000;

/// Allowed session timeouts in milliseconds: a second, so that a heartbeat may get lost, to Kafka's
/// half an hour.
pub const SESSION_TIMEOUT_MS: RangeInclusive<u32> = 1_000..=1_800_000;
/// How long a partition stays unread after its reader died. Kafka waits 45 s, since its clients
/// take a rebalance hard; here only the partitions of that member move.
pub const SESSION_TIMEOUT_MS_DEFAULT: u32 = 10_000;
/// Allowed rebalance timeouts in milliseconds: how long records may take that were read when their
/// partition is taken away.
pub const REBALANCE_TIMEOUT_MS: RangeInclusive<u32> = 1_000..=3_600_000;
/// The rebalance timeout of who gives none.
pub const REBALANCE_TIMEOUT_MS_DEFAULT: u32 = 60_000;
/// A coordinator that had no turn for so long stood still itself, in milliseconds: heartbeats may wait
/// outside, and all sessions begin anew. Its driver gives it a turn every second or more often.
pub const STANDSTILL_MS: u64 = 3_000;
/// How often a timer looks at what the wall clock decides, in milliseconds: that clock may jump.
pub const EXPIRY_CHECK_MS: RangeInclusive<u64> = 1_000..=3_600_000;

/// How long the offsets of a group without members are kept. Kafka's default.
pub const OFFSETS_RETENTION_MS_DEFAULT: u64 = 7 * 24 * 60 * 60 * 1_000;
/// Memory limit of groups in tests and simulations: about 10,000 groups of one member and a few partitions. A broker
/// derives its own from its memory limit.
pub const STATE_BYTES_MAX_DEFAULT: usize = 32 << 20;

/// A batch of records ends with the one that takes it past so many bytes.
pub const BATCH_BYTES: usize = 1 << 20;
/// Offsets in one record: with the longest metadata it stays within 4 MiB.
pub const OFFSETS_PER_RECORD_MAX: usize = 1_000;
/// Groups are written again once the log is longer than this and three times what the groups take.
/// Replaying so much takes about 50 ms.
pub const LOG_BYTES_REWRITE_DEFAULT: u64 = 4 << 20;
/// Groups are written again in at most so many turns, so that none takes long.
pub const REWRITE_TURNS_MAX: u64 = 16;
