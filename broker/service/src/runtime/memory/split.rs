//! The memory limit and its division.
//!
//! [`MemoryLimit::detect`] finds the limit. [`MemorySplit::divide`] is a pure function of the limit
//! and of the settings that need memory.

use std::fmt;
use std::path::PathBuf;

use headwater_log::compact::CompactionLimits;
use headwater_log::limits::IDLE_PARTITION_BYTES;

use crate::runtime::limits::{
    HTTP2_FRAME_BYTES, KAFKA_PRODUCE_BYTES_MAX, KAFKA_PRODUCE_BYTES_MIN, KIB, MIB,
};

/// Memory of the process itself: code, runtime, metadata and allocator slack. The target for an
/// idle broker is 40 MB resident, of which the code pages are shared and can be evicted.
pub const BASELINE_BYTES: u64 = 32 * MIB;

/// Target memory of one idle partition, including all its state.
pub const PARTITION_BYTES: u64 = IDLE_PARTITION_BYTES as u64;

/// Memory of one idle connection: HTTP/2 state, its task, and socket buffers charged to the cgroup.
pub const CONNECTION_BYTES: u64 = 32 * KIB;
/// Further memory of an idle connection with TLS: keys and record buffers, measured at 8 KiB.
const TLS_CONNECTION_BYTES: u64 = 12 * KIB;

/// Memory that each concurrent upload adds to the broker's minimum. An upload's peak is higher; the
/// difference comes out of the memory left for the page cache.
pub const UPLOAD_BYTES: u64 = 16 * MIB;

/// Peak memory of one upload: two parts in flight, two that wait, and a piece that is being read.
const UPLOAD_PEAK_BYTES: u64 = 21 * MIB;

/// With `auto`, the tier's cache and its uploads get these percentages of the memory above the
/// minimums. The cache's memory is taken from the share for fetches, and the uploads' from the
/// share for produce requests.
const TIER_CACHE_PERCENT: u64 = 12;
const TIER_UPLOADS_PERCENT: u64 = 18;

/// Minimum budget for produced bytes and for fetched bytes. Below it, a few clients with large
/// batches would wait for each other.
pub const IN_FLIGHT_BYTES_MIN: u64 = 16 * MIB;

/// The fraction of the request memory, as a divisor, that is reserved for requests between brokers.
/// Half of it is for replication, and half for forwarded requests.
const PEERS_DIVISOR: u64 = 4;

/// The shares of the memory that remains once all minimums are met, in percent.
const PRODUCE_PERCENT: u64 = 26;
const FETCH_PERCENT: u64 = 22;
const PRODUCERS_PERCENT: u64 = 5;
const GRPC_PERCENT: u64 = 10;

/// The minimum memory for open gRPC calls, regardless of the connection limit.
const CALLS_BYTES_MIN: u64 = 16 * MIB;

/// The minimum for consumer groups, about 1,000 small ones. Part of [`BASELINE_BYTES`].
const GROUPS_BYTES_MIN: u64 = 4 * MIB;

/// The groups' percentage of the memory above the minimums.
const GROUPS_PERCENT: u64 = 15;

/// The minimum for this broker's followers: enough to fetch from two leaders, with an HTTP/2
/// receive window and an ordinary response for each. Part of [`BASELINE_BYTES`].
const FOLLOWERS_BYTES_MIN: u64 = 4 * MIB;

/// The followers' percentage of the memory above the minimums.
const FOLLOWERS_PERCENT: u64 = 5;

/// The minimum for a pass of compaction. Part of [`BASELINE_BYTES`].
const COMPACTION_BYTES_MIN: u64 = 6 * MIB;

/// The percentage of the memory above the minimums for a pass of compaction. Between passes, the page
/// cache has it.
const COMPACTION_PERCENT: u64 = 15;

/// Enough to map 3.6 million keys in one pass.
const COMPACTION_BYTES_MAX: u64 = 384 * MIB;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemoryLimit {
    /// Bytes that this process may use.
    pub bytes: u64,
    pub source: LimitSource,
}

/// The origin of a memory limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LimitSource {
    /// The setting `memory.limit_bytes`.
    Setting,
    /// A cgroup, with the path of its limit file.
    Cgroup(PathBuf),
    /// No limit is set, so half of the machine's memory is used. The other half is left for other
    /// processes and for the page cache, which serves the broker's reads.
    HalfOfMachine,
}

impl fmt::Display for LimitSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LimitSource::Setting => f.write_str("memory.limit_bytes"),
            LimitSource::Cgroup(path) => path.display().fmt(f),
            LimitSource::HalfOfMachine => f.write_str("half of this machine's memory"),
        }
    }
}

/// The settings that determine the minimum memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemoryNeeds {
    /// Maximum number of partitions on this broker.
    pub partitions_max: u64,
    /// Maximum number of concurrent client connections.
    pub connections_max: u64,
    /// Whether connections may use TLS.
    pub has_tls: bool,
    /// The largest batch that new topics accept by default.
    pub message_bytes_max: u64,
    /// Maximum size of a fetch response.
    pub fetch_bytes_max: u64,
    /// The smallest cache and number of uploads that the tier gets. Both are 0 if the broker has no
    /// tier.
    pub tier_min: TierSize,
    /// The largest cache and number of uploads that the tier gets. Up to this size, both grow with
    /// the memory limit.
    pub tier_max: TierSize,
}

/// The tier's settings that take memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TierSize {
    pub cache_bytes: u64,
    /// Number of concurrent segment uploads.
    pub uploads: u64,
}

impl TierSize {
    /// The smallest size that `auto` selects. `AUTO_MAX` is the largest.
    pub const AUTO_MIN: TierSize = TierSize {
        cache_bytes: 16 * MIB,
        uploads: 2,
    };
    pub const AUTO_MAX: TierSize = TierSize {
        cache_bytes: 512 * MIB,
        uploads: 32,
    };
}

/// The memory limit, divided. The parts add up to `limit.bytes`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemorySplit {
    pub limit: MemoryLimit,
    /// The process itself.
    pub baseline_bytes: u64,
    /// Partition state: the partition limit times [`PARTITION_BYTES`].
    pub partitions_bytes: u64,
    /// Memory for producer state. That state may also use the part of `partitions_bytes` that no
    /// partition needs.
    pub producers_bytes: u64,
    /// Memory for gRPC: half for large HTTP/2 frames, a quarter for interleaved messages, and a
    /// quarter for open calls.
    pub grpc_bytes: u64,
    /// Idle connections: the connection limit times [`CONNECTION_BYTES`], and more with TLS.
    pub connections_bytes: u64,
    /// The tier's cache and uploads.
    pub tier_bytes: u64,
    /// The size of the cache and the number of concurrent uploads that fit into `tier_bytes`.
    pub tier: TierSize,
    /// Batches received and not yet acknowledged, over all connections.
    pub produce_bytes: u64,
    /// In-flight requests between brokers.
    pub peers_bytes: u64,
    /// Batches read and not yet sent to the client, over all connections.
    pub fetch_bytes: u64,
    /// Fetch responses from leaders, until their batches are appended.
    pub followers_bytes: u64,
    /// Members and offsets of the consumer groups that this broker coordinates.
    pub groups_bytes: u64,
    /// The key map and the buffers of a pass of compaction.
    pub compaction_bytes: u64,
    /// Left free for the page cache.
    pub unassigned_bytes: u64,
}

/// The memory limit is smaller than what the settings need.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the memory limit of {} MiB ({}) is too small: these settings need at least {} MiB ({} MiB for \
     the process, {} MiB for limits.partitions_max, {} MiB for limits.connections_max, {} MiB for \
     batches in flight, {} MiB for the tier). Raise the limit, or lower limits.partitions_max, \
     limits.connections_max, topics.message_bytes_max, limits.fetch_bytes_max, tier.cache_bytes or \
     tier.upload_concurrency",
    limit.bytes / MIB,
    limit.source,
    minimum_bytes.div_ceil(MIB),
    BASELINE_BYTES / MIB,
    partitions_bytes.div_ceil(MIB),
    connections_bytes.div_ceil(MIB),
    in_flight_bytes.div_ceil(MIB),
    tier_bytes.div_ceil(MIB)
)]
pub struct MemoryLimitTooSmall {
    pub limit: MemoryLimit,
    /// The smallest limit that these settings allow.
    pub minimum_bytes: u64,
    /// The part of the minimum for partitions.
    pub partitions_bytes: u64,
    /// The part of the minimum for connections.
    pub connections_bytes: u64,
    /// The part of the minimum for produce and fetch together.
    pub in_flight_bytes: u64,
    /// The part of the minimum for the tier.
    pub tier_bytes: u64,
}

impl MemorySplit {
    /// Divides a limit.
    ///
    /// Produce must hold four of the largest batches and fetch two of the largest responses, each
    /// at least [`IN_FLIGHT_BYTES_MIN`], so that one client cannot take a whole share. The
    /// remainder goes to produce, fetch, producers, gRPC, followers, groups, compaction and the page cache.
    ///
    /// # Errors
    /// When the minimums exceed the limit.
    pub fn divide(
        limit: &MemoryLimit,
        needs: &MemoryNeeds,
    ) -> Result<MemorySplit, MemoryLimitTooSmall> {
        let partitions_bytes = needs.partitions_max * PARTITION_BYTES;
        let connections_bytes = needs.connections_max
            * (CONNECTION_BYTES + u64::from(needs.has_tls) * TLS_CONNECTION_BYTES);
        let produce_bytes_min = IN_FLIGHT_BYTES_MIN.max(4 * needs.message_bytes_max);
        let fetch_bytes_min = IN_FLIGHT_BYTES_MIN.max(2 * needs.fetch_bytes_max);
        let in_flight_bytes = produce_bytes_min + fetch_bytes_min;
        let tier_min = needs.tier_min;
        let tier_max = needs.tier_max;
        let tier_bytes = tier_min.cache_bytes + tier_min.uploads * UPLOAD_BYTES;
        let minimum_bytes =
            BASELINE_BYTES + partitions_bytes + connections_bytes + in_flight_bytes + tier_bytes;
        let Some(remainder) = limit.bytes.checked_sub(minimum_bytes) else {
            return Err(MemoryLimitTooSmall {
                limit: limit.clone(),
                minimum_bytes,
                partitions_bytes,
                connections_bytes,
                in_flight_bytes,
                tier_bytes,
            });
        };
        let percentages = [
            PRODUCE_PERCENT,
            FETCH_PERCENT,
            PRODUCERS_PERCENT,
            GRPC_PERCENT,
        ];
        let shares = percentages.map(|it| remainder / 100 * it);
        let [produce_extra, fetch_extra, producers_bytes, grpc_bytes] = shares;
        let cache_extra = (remainder / 100 * TIER_CACHE_PERCENT / MIB * MIB)
            .min(tier_max.cache_bytes - tier_min.cache_bytes);
        let more_uploads = (remainder / 100 * TIER_UPLOADS_PERCENT / UPLOAD_PEAK_BYTES)
            .min(tier_max.uploads - tier_min.uploads);
        let uploads_extra = more_uploads * UPLOAD_PEAK_BYTES;
        let requests_bytes = produce_bytes_min + produce_extra - uploads_extra;
        let peers_bytes = requests_bytes / PEERS_DIVISOR;
        let followers_extra = remainder / 100 * FOLLOWERS_PERCENT;
        let groups_extra = remainder / 100 * GROUPS_PERCENT;
        let compaction_extra =
            (remainder / 100 * COMPACTION_PERCENT).min(COMPACTION_BYTES_MAX - COMPACTION_BYTES_MIN);
        Ok(MemorySplit {
            limit: limit.clone(),
            baseline_bytes: BASELINE_BYTES
                - FOLLOWERS_BYTES_MIN
                - GROUPS_BYTES_MIN
                - COMPACTION_BYTES_MIN,
            partitions_bytes,
            connections_bytes,
            producers_bytes,
            grpc_bytes,
            tier_bytes: tier_bytes + cache_extra + uploads_extra,
            tier: TierSize {
                cache_bytes: tier_min.cache_bytes + cache_extra,
                uploads: tier_min.uploads + more_uploads,
            },
            produce_bytes: requests_bytes - peers_bytes,
            peers_bytes,
            fetch_bytes: fetch_bytes_min + fetch_extra - cache_extra,
            followers_bytes: FOLLOWERS_BYTES_MIN + followers_extra,
            groups_bytes: GROUPS_BYTES_MIN + groups_extra,
            compaction_bytes: COMPACTION_BYTES_MIN + compaction_extra,
            unassigned_bytes: remainder
                - shares.iter().sum::<u64>()
                - followers_extra
                - groups_extra
                - compaction_extra,
        })
    }

    /// Returns the maximum size of a Kafka produce request. This may exceed the produce share: such
    /// a request reserves the whole share, and its remaining bytes use memory that is otherwise
    /// left to the page cache.
    pub fn kafka_produce_bytes_max(&self) -> usize {
        // Followers, groups, gRPC and compaction rarely fill their shares. The part of each share
        // above its minimum is therefore usually free for the page cache, and counts as available
        // here.
        let spare = self.followers_bytes - FOLLOWERS_BYTES_MIN + self.groups_bytes
            - GROUPS_BYTES_MIN
            + self.compaction_bytes
            - COMPACTION_BYTES_MIN
            + self.grpc_bytes;
        let available = self.produce_bytes + self.unassigned_bytes + spare;
        available.clamp(KAFKA_PRODUCE_BYTES_MIN, KAFKA_PRODUCE_BYTES_MAX) as usize
    }

    /// Returns the memory for the HTTP/2 receive windows of all replication connections, which is
    /// half of the followers' share.
    pub fn follower_windows_bytes(&self) -> u64 {
        self.followers_bytes / 2
    }

    /// Returns the memory for open gRPC calls. It includes half of `connections_bytes`, because an
    /// idle connection needs only half of the memory set aside for it.
    pub fn calls_bytes(&self) -> u64 {
        (self.connections_bytes / 2 + self.grpc_bytes / 4).max(CALLS_BYTES_MIN)
    }

    /// Returns the number of gRPC connections that may send large frames. Each keeps a buffer for one.
    pub fn large_frame_connections(&self) -> usize {
        (self.grpc_bytes / 2 / u64::from(HTTP2_FRAME_BYTES)) as usize
    }

    /// Divides compaction's memory between its key map and its buffers. Compaction holds each batch
    /// three times: decompressed, filtered, and compressed again.
    pub fn compaction_limits(&self, bytes_per_second: u64) -> CompactionLimits {
        CompactionLimits {
            map_bytes: (self.compaction_bytes / 3) as usize,
            decoded_bytes_max: (self.compaction_bytes / 4) as usize,
            bytes_per_second,
        }
    }

    /// Returns the parts with their labels, in field order.
    pub fn parts(&self) -> [(&'static str, u64); 13] {
        [
            ("the process itself", self.baseline_bytes),
            ("partitions", self.partitions_bytes),
            ("producer state", self.producers_bytes),
            ("gRPC frames and calls", self.grpc_bytes),
            ("idle connections", self.connections_bytes),
            ("the tier", self.tier_bytes),
            ("produce in flight", self.produce_bytes),
            ("the cluster's own requests", self.peers_bytes),
            ("fetch in flight", self.fetch_bytes),
            ("followers' fetch buffers", self.followers_bytes),
            ("consumer groups", self.groups_bytes),
            ("compaction", self.compaction_bytes),
            ("page cache", self.unassigned_bytes),
        ]
    }
}
