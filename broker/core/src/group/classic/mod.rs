//! Kafka's classic group protocol, in which one member, the leader, assigns the partitions on the
//! client side.
//!
//! The coordinator collects the joins, selects a protocol that all members support, and distributes
//! the leader's assignments as opaque bytes. Decoded subscriptions and assignments are passed
//! alongside, for describing the group.
//!
//! ```text
//!            a member joins          all joined, or timeout              the leader has synced
//!   Empty ------------------> Preparing ------------------> Completing ------------------> Stable
//!                                 ^   joins wait for their      |  syncs wait for theirs      |
//!                                 |   responses                 |                             |
//!                                 +-- a member joins, leaves or changes ----------------------+
//! ```
//!
//! Each completed join phase starts a generation. Its id is persisted before any member sees it, so
//! ids are never reused. The full generation is persisted once it is assigned. A new coordinator
//! resumes the last fully persisted generation, and starts a rebalance if a later one had begun.

mod commit;
mod describe;
mod generation;
mod group;
mod groups;
mod heartbeat;
mod join;
mod messages;
mod mixed_group;
mod rebalance;
mod record;
mod request;
mod sync;

pub(super) use generation::Generation;
#[cfg(test)]
pub(super) use generation::{GenerationMember, MemberInfo};
pub(super) use group::ClassicGroup;
pub(super) use groups::ClassicGroups;
pub use join::check_session_timeout;
pub use messages::{
    CONSUMER_PROTOCOL_TYPE, Caller, GenerationId, JoinRequest, JoinResponse, JoinedMember,
    LeavingMember, MemberAssignment, Protocol, Request, Response, SyncRequest, SyncResponse,
};
pub use mixed_group::PLACEHOLDER_LEADER;
pub(super) use record::{generation_message, read_generation};
