//! Uploads sealed segments to object storage and reads them back.
//!
//! A partition's leader uploads each sealed segment as one object, adds it to a new manifest, and
//! commits that manifest in the metadata as the partition's head. Only then may the local copy be
//! deleted. `docs/internals/format/tier.md` describes the keys, the formats and the state after a
//! crash between any two steps. This crate takes time, randomness and the store as arguments, so
//! that the simulator runs the production code.
//!
//! # Where to change what
//!
//! - What a restore or a recovery keeps: `src/recovery` decides, `broker/src/program/restore.rs`
//!   and `broker/src/program/recover.rs` act.
//! - Which cluster of a bucket is restored: `src/lineage/choice.rs` decides,
//!   `broker/src/program/restore/select.rs` explains, `operator/src/cluster/lineage.rs` names.
#![deny(clippy::unwrap_used, clippy::indexing_slicing)]

pub mod bucket;
mod chunk_cache;
mod commit;
mod compact;
pub mod driver;
mod error;
mod fence;
mod fetch;
mod frame;
mod gc;
mod hold;
pub mod keys;
pub mod limits;
pub mod lineage;
mod manifest;
mod members;
mod object;
mod offset_backup;
mod owner;
mod partition;
mod read_ahead;
pub mod recovery;
mod retain;
mod state;
pub mod store;
mod tier;
mod transfer;
mod upload;
mod verify;
mod wire;

pub use commit::CommitJob;
pub use compact::{
    CompactJob, CompactionPolicy, Pass, PassHost, Position, Rewrite, StepOutput, StepWork, Survey,
    SurveyJob,
};
pub use error::TierError;
pub use fence::FenceWatch;
pub use gc::{GcJob, GcReport};
pub use hold::Hold;
pub use manifest::{Entry, Head, Manifest, PageRef, decode_page};
pub use members::{Members, Owner};
pub use object::{Footer, IndexEntry};
pub use offset_backup::{GroupListings, OffsetBackups};
pub use partition::{
    Action, CompactionStatus, Compactor, Damage, Failure, LogState, Partition, Policy, Proposal,
};
pub use read_ahead::{ReadAheadPlan, ReadPosition};
pub use retain::{RetainJob, Retention};
pub use state::{
    Backlog, MissedRecoveryPoint, RequestKind, Shortfall, TierState, TierStatusSnapshot,
};
pub use store::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind};
pub use tier::{CacheLimits, Tier};
pub use transfer::TransferStore;
pub use upload::{SegmentSource, UploadJob, UploadedSegment};
pub use verify::{ObjectProblem, ProblemKind, VerifyDepth};
