//! Limits and defaults of consumer groups, with their rationale.

use std::ops::RangeInclusive;

pub use crate::limits::{CONSUMER_SESSION_TIMEOUT_MS, HEARTBEAT_INTERVAL_MS, SESSION_TIMEOUT_MS};

/// Maximum length of a member id or instance id. Kafka's brokers build ids from a client id (in
/// practice at most 249 bytes) and a UUID.
pub const MEMBER_ID_BYTES_MAX: usize = 512;
/// Client ids, addresses and racks are truncated to this length.
pub const CLIENT_BYTES_MAX: usize = 256;
/// Maximum length of an offset's metadata. Kafka's default of `offset.metadata.max.bytes`.
pub const METADATA_BYTES_MAX: usize = 4_096;

/// Maximum number of topics that a member can list. Larger subscriptions need a pattern.
pub const SUBSCRIPTION_TOPICS_MAX: usize = 10_000;
/// Maximum length of a subscription pattern.
pub const PATTERN_BYTES_MAX: usize = 1_024;
/// Maximum length of a Kafka client's pattern, into which some clients join many.
pub const KAFKA_PATTERN_BYTES_MAX: usize = 16 << 10;
/// Maximum size of a compiled pattern, which exists only while topics are matched against it.
pub const PATTERN_COMPILED_BYTES_MAX: usize = 1 << 20;

/// Maximum number of members per group. A single change may write a record for each of them.
pub const MEMBERS_MAX: usize = 1_000;

/// Maximum number of protocols per classic member. Kafka's clients ship with five.
pub const CLASSIC_PROTOCOLS_MAX: usize = 32;
/// Maximum total size of the protocol names and metadata in one classic member's join. A Kafka
/// client cannot fit more into one request.
pub const CLASSIC_MEMBER_BYTES_MAX: usize = 1 << 20;
/// Maximum total size, over all members of a classic group, of their details (such as ids and
/// client address) and their metadata for one protocol. These are stored in the same record as the
/// assignments, and a batch must stay below 16 MiB.
pub const CLASSIC_METADATA_BYTES_MAX: usize = 6 << 20;
/// Maximum total size of a classic group's assignments.
pub const CLASSIC_ASSIGNMENTS_BYTES_MAX: usize = 6 << 20;
/// Time that a new classic group waits for more members, so that each arrival does not start a
/// generation. Kafka's default.
pub const FIRST_REBALANCE_DELAY_MS_DEFAULT: u64 = 3_000;

/// Default session timeout, which is how long a partition stays unconsumed after its consumer dies.
/// Kafka waits 45 s because its rebalances are expensive; here only the dead member's partitions
/// move.
pub const SESSION_TIMEOUT_MS_DEFAULT: u32 = 10_000;
/// Allowed rebalance timeouts. The timeout bounds the processing of records already read from a
/// revoked partition.
pub const REBALANCE_TIMEOUT_MS: RangeInclusive<u32> = 1_000..=3_600_000;
/// Used when a member specifies no rebalance timeout.
pub const REBALANCE_TIMEOUT_MS_DEFAULT: u32 = 60_000;
/// The heartbeat interval while partitions move.
pub const HEARTBEAT_INTERVAL_RECONCILING_MS: u32 = 500;
/// If this much time passes between two steps, the coordinator itself has stalled, because the
/// driver steps it at least once a second. Heartbeats may have queued up during the stall, so the
/// session timers of all members are restarted.
pub const STALL_THRESHOLD_MS: u64 = 3_000;
/// Minimum and maximum delay before an empty group's expiry is checked again. Expiry uses the wall
/// clock, which may jump, so a single long timer would not be reliable.
pub const EXPIRY_CHECK_MS: RangeInclusive<u64> = 1_000..=3_600_000;
/// How many times per retention period a group is checked for abandoned topics, which no member
/// uses any more. [`EXPIRY_CHECK_MS`] bounds the interval between checks. The number is small,
/// because each check matches a group's patterns against all topics.
pub const ABANDONMENT_CHECKS: u64 = 20;

/// Retention of an empty group's offsets. Kafka's default.
pub const OFFSETS_RETENTION_MS_DEFAULT: u64 = 7 * 24 * 60 * 60 * 1_000;
/// Memory limit for group state in tests and simulations: enough for about 10,000 groups, each with
/// one member and a few partitions. A real broker derives this limit from its overall memory limit.
pub const STATE_BYTES_MAX_DEFAULT: usize = 32 << 20;

/// Maximum number of offsets per record, which keeps a record within 4 MiB even with the longest
/// metadata.
pub const OFFSETS_PER_RECORD_MAX: usize = 1_000;
