//! Kafka's consumer group protocol (KIP-848). Its members are assigned partitions like gRPC members,
//! and share a group with them, but a single request joins, updates, releases and leaves.
//!
//! A Kafka client adopts an assignment's epoch *before* it stops reading the revoked partitions, so
//! the epoch alone releases nothing. A partition is released once the member has adopted the epoch of
//! the revocation, and either reports that it does not own the partition or never knew of it.

mod commit;
mod heartbeat;
mod messages;

pub use messages::{Heartbeat, HeartbeatResponse, MemberEpoch};
