//! What the broker runs with. Every value here was parsed and found in range.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use headwater_core::metadata::EffectiveConfig;
use headwater_log::GuardLimits;

use crate::limits::{DISK_GUARD_DIVISOR, LOW_WATER_BYTES_MAX, MIB, RESERVE_BYTES_MAX};
use crate::memory::MemorySplit;
pub use crate::tier::settings::Tier;

/// The settings of one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Directory with everything this broker stores.
    pub data_dir: PathBuf,
    /// Name for people, in logs and in `ListBrokers`. Never identity.
    pub node_name: String,
    /// What it shares with brokers that fail together with it; empty if that is not known.
    pub rack: String,
    /// Form a new cluster if the data directory belongs to none.
    pub form: bool,
    /// Internal addresses of brokers whose cluster an empty data directory joins.
    pub join: Vec<String>,
    /// Namespace of a topic name that has none.
    pub default_namespace: String,
    /// How long a graceful stop may take before connections are cut.
    pub shutdown_grace: Duration,
    /// How long a broker that was told to stop goes on serving, no longer ready.
    pub shutdown_delay: Duration,
    /// Addresses.
    pub listen: Listen,
    /// File with the secret of the cluster; without it there is no internal listener.
    pub internal_secret_file: Option<PathBuf>,
    /// Storage threads and files.
    pub storage: Storage,
    /// When the disk counts as full.
    pub disk_guard: DiskGuard,
    /// What a topic has when its creator says nothing.
    pub topics: TopicDefaults,
    /// Object storage for sealed segments; `None` keeps everything on the disk.
    pub tier: Option<Tier>,
    /// How long the offsets of a group without members are kept.
    pub offsets_retention: Duration,
    /// How long the first members of a classic group wait for others.
    pub first_rebalance_delay: Duration,
    /// Whether the broker takes back the partitions whose preferred leader it is.
    pub reclaim_leadership: bool,
    /// Rate limit for the backlog that it sends to the new replicas of moves.
    pub move_bytes_per_second: u64,
    /// Whether the records of produced batches are checked.
    pub validate_batches: bool,
    /// Bounds on what clients can ask for.
    pub limits: Limits,
    /// The memory limit, divided.
    pub memory: MemorySplit,
    /// What is logged and how.
    pub logging: Logging,
}

/// Addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listen {
    /// gRPC for clients. Port 0 takes a free one.
    pub client: SocketAddr,
    /// gRPC for other brokers and the operator. Port 0 takes a free one.
    pub internal: SocketAddr,
    /// Metrics and health. Port 0 takes a free one.
    pub http: SocketAddr,
    /// `host:port` that clients are told, if it is not the address that is listened on.
    pub advertised: Option<String>,
    /// Kafka's protocol for clients.
    pub kafka: KafkaListen,
    /// `host:port` that Kafka clients are told, if it does not follow from how each of them has come.
    pub kafka_advertised: Option<String>,
    /// Which brokers Kafka clients are told of; `None` goes by how each of them has come.
    pub kafka_brokers: Option<KafkaBrokers>,
}

/// Which brokers Kafka clients are told of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KafkaBrokers {
    /// Every one: they connect to the leaders.
    All,
    /// The one that they reach: it hands on what others lead.
    One,
}

/// Where Kafka clients connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KafkaListen {
    /// Nowhere.
    Off,
    /// Here, unless somebody else listens there.
    IfFree(SocketAddr),
    /// Here. Port 0 takes a free one.
    At(SocketAddr),
}

/// Storage threads and files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Storage {
    /// Threads that own partitions; 1 to [`crate::limits::SHARDS_MAX`].
    pub shards: usize,
    /// Segment files open at once.
    pub open_files_max: usize,
    /// A partition of durability `replicated` is synced at most this long after its first
    /// unsynced byte.
    pub background_sync_interval: Duration,
    /// How often retention looks at every partition.
    pub retention_check_interval: Duration,
    /// Size of a journal's block on a large disk; always [`crate::limits::JOURNAL_BLOCK_BYTES_MAX`], but for tests.
    pub journal_block_bytes_max: u64,
}

/// When the disk counts as full. `low_water_bytes < high_water_bytes`; what is `None` follows from the size of the
/// disk and the other mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskGuard {
    /// Size of the file that keeps room for metadata, groups and deletes; 0 keeps none.
    pub reserve_bytes: Option<u64>,
    /// With less free space than this, produce is refused with STORAGE_FULL.
    pub low_water_bytes: Option<u64>,
    /// Produce is accepted again once this much is free.
    pub high_water_bytes: Option<u64>,
}

impl DiskGuard {
    /// The marks on a disk of that size.
    pub fn limits(&self, disk_bytes: u64) -> GuardLimits {
        let half_of_high = self.high_water_bytes.unwrap_or(u64::MAX) / 2;
        let of_disk = disk_bytes / DISK_GUARD_DIVISOR / MIB * MIB;
        let low_bytes = LOW_WATER_BYTES_MAX.min(of_disk).min(half_of_high);
        let low_bytes = self.low_water_bytes.unwrap_or(low_bytes);
        let reserve_bytes = RESERVE_BYTES_MAX.min(of_disk);
        GuardLimits {
            reserve_bytes: self.reserve_bytes.unwrap_or(reserve_bytes),
            low_bytes,
            high_bytes: self.high_water_bytes.unwrap_or(low_bytes.saturating_mul(2)),
        }
    }
}

/// What a topic has when its creator says nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicDefaults {
    /// Partitions of a topic created without a count.
    pub partitions: u32,
    /// Create a topic that a Kafka client asks for.
    pub auto_create: bool,
    /// Everything else.
    pub(super) config: EffectiveConfig,
}

impl TopicDefaults {
    /// The settings of a topic that has none of its own.
    pub fn effective(&self) -> EffectiveConfig {
        self.config.clone()
    }

    /// The same in the form that the metadata stores.
    pub(crate) fn for_cluster(&self) -> headwater_core::metadata::TopicDefaults {
        headwater_core::metadata::TopicDefaults {
            partitions: self.partitions,
            config: self.effective().into(),
        }
    }
}

/// Bounds on what clients can ask for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Client connections at once; more are closed at once.
    pub connections_max: usize,
    /// Streams (calls) at once on one connection.
    pub streams_per_connection_max: u32,
    /// The longest a fetch waits for records, whatever it asks.
    pub fetch_wait_max: Duration,
    /// The most bytes one fetch answers with, whatever it asks (one batch may exceed it).
    pub fetch_bytes_max: usize,
    /// Bytes a ProduceStream may have sent that are not acknowledged.
    pub produce_stream_credit_bytes: usize,
    /// Bytes a Subscribe may have been sent ahead of what it took.
    pub subscribe_buffer_bytes: usize,
    /// Partitions on this broker, over all topics.
    pub partitions_max: usize,
}

/// Form of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    Text,
    /// One JSON object a line.
    Json,
}

/// What is logged and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Logging {
    /// Form of a line.
    pub format: LogFormat,
    /// A level, or directives such as `info,headwater_log=debug`.
    pub level: String,
}
