//! Consumer groups: membership, partition assignment and committed offsets.
//!
//! The groups that are stored in one partition of the groups topic are a state machine on a
//! [coordinator](crate::coordinator)'s log. A response is held until all records of the group that it
//! depends on are committed. [`look_up`] finds the coordinator for a request.
//!
//! A partition moves from one member to another in three steps:
//!
//! 1. The [assignor](Assignor) picks a new target owner, when members or topics change.
//! 2. The current owner's next assignment omits it. The owner finishes, commits and acknowledges.
//! 3. Only then is it added to the new owner's assignment. Other partitions are not interrupted.
//!
//! An acknowledgement is a heartbeat that carries the assignment's epoch. Kafka clients
//! acknowledge differently, see [`consumer`], or assign partitions themselves, see [`classic`]. Offsets
//! and records are the same for all kinds of group. A [`queue`] assigns no partitions.

mod abandoned;
mod assignor;
mod backup;
mod baseline;
pub mod classic;
pub mod consumer;
mod coordinator;
mod describe;
mod description;
#[cfg(test)]
mod golden;
mod key;
pub mod limits;
mod log_ends;
mod lookup;
mod loss;
mod members;
mod memory;
mod messages;
mod mirrored;
mod offsets;
pub(crate) mod pending;
pub mod poll;
pub mod queue;
mod reconcile;
mod record;
mod rejection;
mod restored;
mod rewrite;
mod state;
mod subscription;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod timers;
mod topology;

pub use assignor::Assignor;
pub use backup::{Backup, GroupOffsets};
pub use baseline::{Baseline, ChangedSide};
pub(crate) use coordinator::{Admission, Config, GroupCoordinator, State};
pub use description::{
    ClassicPayloads, ClassicProtocol, GroupDescription, GroupState, GroupSummary, MemberDescription,
};
pub use key::{GroupEpoch, InstanceId, MemberId};
pub use log_ends::{LogEnds, PartitionEnd};
pub use lookup::{Lookup, look_up};
pub(crate) use memory::NEW_GROUP_EIGHTHS;
pub(crate) use messages::Output;
pub use messages::{
    Assignment, Caller, CommitCondition, CommitInTransaction, Join, Progress, Rejection, Request,
    Response, TransactionMember,
};
pub use mirrored::{CommitMirrored, MirroredOffset};
pub use pending::VerifiedTransaction;
pub(crate) use record::decode;
pub use restored::RestoredOffsets;
pub(crate) use state::Change;
pub use state::{Client, CommittedOffset, GroupKind};
pub use subscription::{Subscription, SubscriptionError, TopicPattern};
pub use topology::{TopicInfo, Topology};
