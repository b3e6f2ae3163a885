//! The broker's memory: the limit, its division, and who holds how much of it.
//!
//! Each share has a type of its own, and none can use up another's: requests that were received ([`Ingest`]), answers that
//! were not taken ([`Answers`]), and the cluster's own work ([`Peers`]), which goes on however busy clients are.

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

/// The shares that requests and answers take their bytes from.
pub struct Memory {
    /// Requests of clients, until they are answered.
    pub ingest: Ingest,
    /// Answers to clients, until they are taken.
    pub answers: Answers,
    /// The cluster's own requests, until they are answered.
    pub peers: Peers,
    /// Requests that other brokers have handed on, until they are answered.
    pub handed_on: Ingest,
    /// Fetch responses from leaders, until their batches are appended.
    pub followers: FollowerMemory,
    /// State of the consumer groups coordinated here.
    pub groups: GroupMemory,
}

impl Memory {
    /// Shares as the settings divide them. Reads of the tier have a part of the memory for answers, if there is one.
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
