//! Replication between two brokers, for all partitions that one fetches from the other. The
//! transport is one ordered stream in each direction, which starts without state.

mod fetches;
mod proposals;
mod response;
mod session;
mod throttle;

pub use fetches::{FetchQueue, FetchUpdate};
pub use proposals::{LeaderProposal, LeaderProposals};
pub use response::{FetchResponse, Payload, PlannedResponse};
pub use session::{FetchSession, LeaderPartition};
pub use throttle::MoveThrottle;
