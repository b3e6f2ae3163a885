//! Groups: consumers that share the partitions of their topics, and their committed offsets.
//!
//! A [`Coordinator`] looks after all groups whose records are in one partition of the groups topic. It
//! changes only inside [`Coordinator::turn`], a function of its state, the time and its inputs, and
//! everything that must survive it changes only by a record that it writes: its successor reads the
//! records ([`Replay`]) and goes on. What it knows may run ahead of the high watermark. What it says may
//! not: an answer waits until every record of the group that it rests on is committed.
//!
//! How a partition gets from one member to another:
//!
//! 1. The [assignor](Assignor) decides who is meant to read it. This happens when members come and go and
//!    when topics change.
//! 2. The present reader's next assignment leaves it out. It finishes what it has read, commits, and
//!    confirms that assignment by a heartbeat with its number.
//! 3. Only then does the partition appear in the next reader's assignment. All others read on.
//!
//! Groups of Kafka's clients divide their partitions themselves, see [`classic`]. Offsets, records and all that follows
//! here are the same.
//!
//! ```text
//!   log start                     rewrite began          high watermark         log end
//!       |  older values of groups       |  every group again,    |  known here, said   |
//!       |  and what was changed later   |  among other records   |  to nobody yet      |
//! ```
//!
//! Nothing compacts the log. When it has grown long, every group is written again, and the log start moves
//! to where that began. Records hold whole values, so it does not matter from which of these starts they
//! are read. `docs/format/groups.md` describes them.
//!
//! Who drives a coordinator
//!
//! - reads all batches from the log start to the log end into a [`Replay`], makes a [`Coordinator`] of it, and
//!   says how far the log is committed ([`Input::Committed`]), then and each time that it changes;
//! - gives it a turn at least once a second, with an [`Input::Tick`] if there is nothing else;
//! - appends each [`Output::Append`] at its offset, in order; when one fails it appends nothing more, passes on what
//!   [`Coordinator::abandon`] says, and begins with a new replay if the broker still leads the partition;
//! - passes on no answer once another broker may lead the partition.

mod assignor;
mod backup;
pub mod classic;
mod coordinator;
mod describe;
mod description;
mod effect;
#[cfg(test)]
mod golden;
mod key;
pub mod limits;
mod members;
mod memory;
mod offsets;
mod outbox;
mod reconcile;
mod record;
mod refusal;
mod replay;
mod rewrite;
mod state;
mod subscription;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod timers;
mod topology;

pub use assignor::Assignor;
pub use backup::GroupOffsets;
pub use coordinator::{Coordinator, GroupConfig};
pub use description::{
    Agreed, ClassicTexts, GroupDescription, GroupState, GroupSummary, MemberDescription,
};
pub use effect::{Answer, Assignment, Caller, Input, Join, Output, Progress, Refusal, Request};
pub use key::{GroupEpoch, GroupKey, InstanceId, KeyError, MemberId};
pub use memory::MemoryContext;
pub use replay::{Replay, ReplayError};
pub use state::{Client, CommittedOffset, GroupKind};
pub use subscription::{Subscription, SubscriptionError, TopicPattern};
pub use topology::{TopicShape, Topology};
