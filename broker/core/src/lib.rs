//! Cluster logic: deterministic state machines that take time, randomness and storage as arguments.
//!
//! - [`group`]: consumers that share partitions, and how far they are.
//! - [`lease`]: how long a broker may act without confirmation from the quorum.
//! - [`metadata`]: what the cluster has agreed upon (brokers, topics, leaders), and the identity of
//!   this broker's data directory.
//! - [`placement`]: which brokers should hold and lead which partitions.
//! - [`quorum`]: how several brokers agree on the metadata.
//! - [`reason`]: why requests are refused.
//! - [`replica`]: one partition on one broker.
//! - [`role`]: what the metadata has a broker do with a replica.

#![deny(clippy::unwrap_used, clippy::indexing_slicing)]

#[cfg(test)]
mod golden;
pub mod group;
pub mod ids;
pub mod lease;
pub mod limits;
pub mod metadata;
pub mod monitor;
pub mod names;
mod pb;
pub mod placement;
pub mod quorum;
pub mod reason;
pub mod replica;
pub mod role;
