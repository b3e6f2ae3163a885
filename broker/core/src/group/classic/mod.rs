//! Classic groups: one member, the leader, divides the partitions, on its client's side. Kafka's clients have it so.
//!
//! The coordinator lets members meet, chooses a protocol that all of them know, and passes on what the leader decides:
//! bytes that it does not read. What members subscribe to and read is said beside them, for those who look at the group.
//!
//! ```text
//!            somebody joins          all are there, or time is up       the leader has divided
//!   Empty ------------------> Preparing ------------------> Completing ------------------> Stable
//!                                 ^   joins wait for their      |  syncs wait for theirs      |
//!                                 |   answers                   |                             |
//!                                 +-- members come, go, change --+-----------------------------+
//! ```
//!
//! A generation is one such meeting. Its number is written before anybody hears it, so that no two generations have the
//! same, and the whole of it once it is divided. A coordinator that takes over goes on with the last one that is written
//! so; if a later one had begun, everybody is asked to join again.

mod commit;
mod describe;
mod effect;
mod generation;
mod group;
mod groups;
mod join;
mod meeting;
mod presence;
mod record;
mod request;
mod sync;

pub use effect::{
    Answer, Assigned, Caller, GenerationId, Join, Joined, JoinedMember, Leaver, Protocol, Request,
    Sync, Synced,
};
pub(super) use generation::Generation;
#[cfg(test)]
pub(super) use generation::{Profile, Share};
pub(super) use group::ClassicGroup;
pub(super) use groups::ClassicGroups;
pub use join::check_session_timeout;
pub(super) use record::{generation_message, read_generation};
