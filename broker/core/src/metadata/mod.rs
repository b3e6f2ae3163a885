//! Cluster metadata and this broker's identity.
//!
//! A [`Command`] is validated against the [`Image`] alone and is atomic: it is either accepted,
//! yielding an [`Applied`], or [`Refused`]. Commands are totally ordered; [`LocalBackend`] stores
//! them in a file for a standalone broker. [`Identity`] is the data directory's own identity.
//! Formats: `docs/format/metadata.md`, `docs/format/identity.md`.

mod answered;
mod applied;
mod command;
mod election;
mod encoded;
mod error;
mod identity;
mod image;
mod impairment;
mod in_sync;
mod kafka_config;
mod local;
mod log;
mod log_ends;
mod moves;
mod parts;
mod racks;
mod refused;
mod repair;
#[cfg(test)]
pub(crate) mod testing;
mod tier;
mod topic_config;
mod wire;

pub use answered::Answered;
pub use applied::{Applied, Registered};
pub use command::{
    AllocateProducerIds, Command, ConfirmIncarnation, CreateGroupsTopic, CreateTopic, DeleteTopic,
    FEATURE_LEVEL, FormCluster, GROUPS_LEVEL, InitNamedProducer, KAFKA_LEVEL, LostWrites,
    OPERATOR_LEVEL, REPAIR_LEVEL, REPLICAS_LEVEL, RegisterBroker, SAFETY_LEVEL, TIER_LEVEL,
    UpdateTopic,
};
pub use election::{ElectLeaders, Election, ElectionKind};
pub use encoded::EncodedCommand;
pub use error::MetadataError;
pub use identity::{Identity, Opened};
pub use image::Image;
pub use impairment::Impairment;
pub use in_sync::{ChangeInSync, InSyncChange, InSyncRefused, JudgedInSync};
pub use kafka_config::{KAFKA_KEYS, KafkaConfigError, KafkaKey, KafkaValues, Syntax};
pub use local::LocalBackend;
pub(crate) use log::{Contents, Entry, EntryLog, MarkFile, MarkState, damaged, newer, unreadable};
pub use log::{Format, MetadataReport};
pub use log_ends::TellLogEnds;
pub use moves::{MoveReplicas, Reassignment, ReplicaMove};
pub use parts::{
    Broker, Cluster, DisruptionToken, Duty, LogEnd, NamedProducer, Partition, Tombstone, Topic,
    TopicDefaults,
};
pub(crate) use racks::Racks;
pub use refused::Refused;
pub use repair::{Condition, Repair, ReportReplicas};
pub use tier::{
    CommitTierHeads, JudgedHeads, RestoredFrom, TierHead, TierHeadCommit, TierHeadRefused,
};
pub use topic_config::{
    CleanupPolicy, ConfigError, Durability, EffectiveConfig, Retention, TopicConfig,
};
pub use wire::WireError;
pub(crate) use wire::{decode_command, decode_image, encode_image};
