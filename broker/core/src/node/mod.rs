//! The decisions of one broker process. The broker runs them on threads and sockets, and the
//! simulator in virtual time.
//!
//! ```text
//! MetadataDriver ── image ──▶ Reconciler ── open, role, close ──▶ Shard ◀── rounds ──▶ Syncer
//!       ▲                         │                                │  ▲
//!       └── commands ─────────────┴────────────── LeaderProposal, LeaderProposals ◀───┤  └── FetchSession (leader)
//!                                                                  └────▶ FetchQueue (follower)
//! ```
//!
//! Nothing here reads a clock, starts a thread or touches a socket. Where a component must act
//! before it returns, it calls a host trait, such as [`ShardHost`].

mod changes;
mod clock;
mod membership;
mod metadata;
mod published;
mod reconciler;
mod replication;
mod round;
mod session;
mod shard;
mod startup;
mod storage;
mod syncer;
#[cfg(test)]
mod tests;
pub mod transfer;

pub use changes::Changes;
pub use clock::AnomalyDetector;
pub use membership::{Standing, claim_registration, shutdown_command};
pub use metadata::{
    Backend, ForwardOutcome, MetadataDriver, MetadataOutput, ProposalError, QuorumBootstrap,
};
pub use published::PublishedState;
pub use reconciler::{
    Conflict, ReconcileEvent, Reconciler, ReconcilerConfig, ReplicaHost, TierPlacement,
};
pub use replication::{
    FetchQueue, FetchResponse, FetchSession, FetchUpdate, LeaderPartition, LeaderProposal,
    LeaderProposals, MoveThrottle, Payload, PlannedResponse,
};
pub use round::{SyncRound, SyncRoundResult};
pub use session::Session;
pub use shard::{OpenReplica, Shard, ShardHost, TieredRange};
pub use startup::{
    Admission, OpenedLogs, OpenedMetadata, StartupError, StorageConfig, open_logs, open_metadata,
};
pub use storage::{SpaceReservation, Storage};
pub use syncer::{Executor, Syncer};

/// Locks a mutex. Poisoning is ignored, because a panic stops the broker anyway.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex
        .lock()
        .unwrap_or_else(std::sync::PoisonError::into_inner)
}
