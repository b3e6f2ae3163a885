//! The storage engine: one [`Log`] per partition. Synchronous; no network, no clock, no randomness.
//!
//! A log has a single writer, whose steps never sync: work that needs a sync is returned as jobs
//! ([`SyncJob`], [`EpochJob`], [`StartJob`]) to run on another thread. Readers take a [`LogView`]
//! and never wait for the writer. The file formats are described in `docs/internals/format/log.md`,
//! sync marks in `docs/internals/format/marks.md`, the journal in
//! `docs/internals/format/journal.md`. All I/O goes through [`Disk`].
//!
//! # Where to change what
//!
//! - How long producer state is kept: `PRODUCER_IDLE_MS_MIN` in `src/limits.rs`, used by
//!   `src/producers.rs`.
//! - The age of a lag: `src/append_times.rs`, `broker/service/src/facade/append_times.rs`.
//! - The last stable offset, and hiding aborted records: `src/transactions.rs`,
//!   `src/view/aborted.rs`, `broker/tier/src/fetch/aborted.rs`.
//! - Which records compaction removes, and when: `src/compact/filter.rs`, `src/compact/policy.rs`;
//!   `broker/core/src/compaction.rs` schedules the passes on disk.
#![deny(clippy::unwrap_used, clippy::indexing_slicing)]

mod aborted;
mod append_times;
mod checksum;
mod close;
mod committed;
pub mod compact;
mod config;
mod disk;
mod env;
mod epochs;
mod error;
mod file_cache;
mod files;
mod frame;
mod guard;
mod index;
mod jobs;
mod journal;
mod layout;
pub mod limits;
mod local;
mod log;
mod marks;
pub mod planted;
mod producer_memory;
mod producers;
mod recovery;
mod reset;
mod retention;
mod roll;
mod scan;
mod sealed;
mod seed;
mod segment;
mod segment_name;
mod shared;
mod start;
mod start_producers;
mod transactions;
mod trash;
mod truncate;
mod view;

pub use aborted::{AbortedTransaction, AbortedTransactions, transactional_range};
pub use append_times::AppendedBatch;
pub use checksum::{crc32c, crc32c_append};
pub use config::{LogConfig, Now, PartitionKey};
pub use disk::{BudgetedDisk, DescriptorShortage, SyncFailureCallback};
pub use disk::{Disk, DiskFile, DiskSpace, FileSystem, OsDisk, WriteBack};
pub use disk::{sim, suite};
pub use env::LogEnv;
pub use epochs::Epochs;
pub use error::{LogError, is_full};
pub use file_cache::FileCache;
pub use frame::{FrameError, frame, unframe};
pub use guard::{DiskGuard, DiskState, GuardLimits};
pub use jobs::{EpochJob, StartJob, SyncJob};
pub use journal::{Checkpoint, Journal, JournalLimits, JournalReport};
pub use local::LocalRetention;
pub use log::Log;
pub use marks::{CommitMark, MarkState, MarkStore};
pub use producer_memory::{ProducerMemory, ProducerShare, TenantUsage, tenant_limit};
pub use producers::{ActiveProducer, ProducerCheck, highest_producer_id, producers_after};
pub use recovery::{RecoveryReport, TailTruncation};
pub use sealed::{SealedSegment, SegmentContext};
pub use seed::LogSeed;
pub use transactions::{LastMarker, OpenTransaction, Transactions};
pub use trash::{TopicDisposition, Trash, TrashStep, link_into_quarantine, quarantined};
pub use view::{LogView, ReadSlice, Verification, VerifyCursor};
