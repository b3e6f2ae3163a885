//! The local side of replication: followers' pending fetches and in-sync set proposals. `peer::replication`
//! carries the fetches between brokers.

pub(crate) mod fetches;
mod proposals;

pub use fetches::FetchQueues;
pub use proposals::SharedProposals;
