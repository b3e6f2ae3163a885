//! Cluster logic: deterministic state machines that take time, randomness and storage as arguments.
//!
//! - [`compaction`]: the schedule of compaction on the local disk.
//! - [`coordinator`]: log, replay and memory of state machines on a replicated partition.
//! - [`cursor`]: the envelope of state that clients keep for the brokers.
//! - [`epoch_history`]: the leader epochs with which readers detect a truncation.
//! - [`group`]: consumer groups and their committed offsets.
//! - [`groups_topic`]: the groups and transactions of one partition, and their life cycle.
//! - [`health`]: findings about the cluster, and the report that merges them.
//! - [`lease`]: how long a broker may act without confirmation from the quorum.
//! - [`metadata`]: cluster metadata (brokers, topics, leaders) and the data directory's identity.
//! - [`nearest`]: reads from a follower in the consumer's rack.
//! - [`node`]: the decisions of one broker process, which tie the other modules together.
//! - [`peer`]: addresses of other brokers, routing and forwarding.
//! - [`placement`]: replica and leader placement.
//! - [`produce`]: partitions and sequences of plain records.
//! - [`quorum`]: Raft consensus on the metadata.
//! - [`re2`]: the syntax of Kafka's regular expressions.
//! - [`reason`]: error reasons of rejected requests.
//! - [`replica`]: one partition on one broker.
//! - [`role`]: the role that the metadata assigns to a replica.
//! - [`scrub`]: the background search for damaged records.
//! - [`security`]: users, rules, quotas, and the decisions about logins and permissions.
//! - [`step`]: the arguments that the state machines share.
//! - [`transaction`]: the transaction coordinator, and its messages to producers and participants.
//!
//! No two top-level modules import each other, even indirectly. ADR 48 gives their order.

#![deny(clippy::unwrap_used, clippy::indexing_slicing)]

pub mod compaction;
pub mod coordinator;
pub mod cursor;
pub mod epoch_history;
#[cfg(test)]
mod golden;
pub mod group;
pub mod groups_topic;
pub mod health;
pub mod ids;
pub mod lease;
pub mod limits;
pub mod metadata;
pub mod monitor;
pub mod names;
pub mod nearest;
pub mod node;
mod pb;
pub mod peer;
pub mod placement;
pub mod produce;
pub mod quorum;
pub mod re2;
pub mod replica;
pub mod role;
pub mod scrub;
pub mod security;
mod shared_map;
mod shared_vec;
pub mod step;
pub mod transaction;

pub use headwater_settings::reason;
