//! The local side of replication: followers' pending fetches, in-sync set proposals and log end reports. `peer::replication`
//! carries the fetches between brokers.

pub(crate) mod fetches;
mod in_sync;
pub mod log_ends;

pub use fetches::Fetches;
pub use in_sync::InSyncProposals;
