//! Replication from leaders to followers, over one stream for each follower and leader broker pair.
//!
//! `core::replica` decides what a follower fetches and what a leader counts as stored. This module
//! is the transport between them:
//!
//! ```text
//!  follower's broker                                   leader's broker
//!  shard ── Output::Fetch ─▶ fetches ─▶ follower ═══▶ service ── Input::Fetched ──▶ shard
//!  shard ◀─ Input::Replicate ────────── follower ◀═══ session ◀─ published state ── shard
//! ```

mod current;
mod downloads;
mod follower;
mod leaders;
pub mod probe;
mod service;
mod session;
#[cfg(test)]
mod tests;
mod transfers;
mod wire;

pub use current::CurrentStreams;
pub use follower::{Connect, Followers};
pub use leaders::Leaders;
pub use transfers::{TransferParts, Transfers};
