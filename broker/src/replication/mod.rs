//! Replicas get what their leaders have: one stream for each pair of brokers that follow each other.
//!
//! What a follower needs and what a leader counts as stored is decided by `core::replica`. Here is the way between them:
//!
//! ```text
//!  follower's broker                                   leader's broker
//!  shard ── Output::Fetch ─▶ fetches ─▶ follower ═══▶ service ── Input::Fetched ──▶ shard
//!  shard ◀─ Input::Replicate ────────── follower ◀═══ session ◀── what is shown ─── shard
//! ```

mod fetches;
mod follower;
mod in_sync;
mod leaders;
pub mod log_ends;
pub mod probe;
mod service;
mod session;
#[cfg(test)]
mod tests;
mod throttle;
mod wire;

pub use fetches::Fetches;
pub use follower::{Connect, Followers};
pub use in_sync::InSyncProposals;
pub use leaders::Leaders;
pub use throttle::MoveThrottle;
