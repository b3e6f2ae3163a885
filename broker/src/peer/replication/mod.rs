//! Replicas get what their leaders have: one stream for each pair of brokers that follow each other.
//!
//! What a follower needs and what a leader counts as stored is decided by `core::replica`. Here is the way between them:
//!
//! ```text
//!  follower's broker                                   leader's broker
//!  shard ── Output::Fetch ─▶ fetches ─▶ follower ═══▶ service ── Input::Fetched ──▶ shard
//!  shard ◀─ Input::Replicate ────────── follower ◀═══ session ◀── what is shown ─── shard
//! ```

mod follower;
mod leaders;
pub mod probe;
mod service;
mod session;
#[cfg(test)]
mod tests;
mod throttle;
mod wire;

pub use follower::{Connect, Followers};
pub use leaders::Leaders;
pub use throttle::MoveThrottle;
