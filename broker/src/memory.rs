//! The broker's memory: the limit, its division into shares, and reservations.
//!
//! Each share has its own type, and none can exhaust another: received requests ([`Ingest`]),
//! unsent responses ([`ResponseBudget`]), and the cluster's internal work ([`PeerBudget`]), which
//! continues however busy clients are.

mod answers;
mod beyond;
mod detect;
mod followers;
mod groups;
mod held;
mod requests;
mod share;
mod split;
#[cfg(test)]
mod tests;

pub use answers::{AnswerMemory, Answers};
pub use followers::FollowerMemory;
pub use groups::{GroupAccount, GroupMemory};
pub use held::Held;
pub use requests::{Ingest, Peers};
pub use split::{
    BASELINE_BYTES, CONNECTION_BYTES, IN_FLIGHT_BYTES_MIN, LimitSource, MemoryLimit, MemorySplit,
    Needs, PARTITION_BYTES, TooSmall, UPLOAD_BYTES,
};

/// The shares from which requests and responses reserve memory.
pub struct Memory {
    /// Client requests, until they are completed.
    pub ingest: Ingest,
    /// Responses to clients, until they are sent.
    pub answers: Answers,
    /// The cluster's internal requests, until they are completed.
    pub peers: Peers,
    /// Requests forwarded by other brokers, until they are completed.
    pub handed_on: Ingest,
    /// Fetch responses from leaders, until their batches are appended.
    pub followers: FollowerMemory,
    /// State of the consumer groups coordinated here.
    pub groups: GroupMemory,
}

impl Memory {
    /// Creates the shares of `split`. With a tier, part of the response memory is set aside for
    /// tier reads.
    pub fn new(split: &MemorySplit, has_tier: bool) -> Memory {
        Memory {
            ingest: Ingest::new(split.produce_bytes),
            answers: Answers::new(split.fetch_bytes, has_tier),
            peers: Peers::new(split.peers_bytes / 2),
            handed_on: Ingest::new(split.peers_bytes / 2),
            followers: FollowerMemory::new(split.followers_bytes - split.follower_windows_bytes()),
            groups: GroupMemory::new(split.groups_bytes),
        }
    }
}
