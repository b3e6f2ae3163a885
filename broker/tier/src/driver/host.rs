//! The driver's interface to the broker that runs it.

use std::sync::Arc;

use async_trait::async_trait;
use futures::future::BoxFuture;
use headwater_core::compaction::CompactionPermit;
use headwater_core::ids::TopicId;
use headwater_core::metadata::{CommitTierHeads, Image, TierHeadResults};
use headwater_core::replica::TierView;
use headwater_log::{LogView, Now, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use super::jobs::Completion;
use crate::compact::StepWork;
use crate::state::Backlog;
use crate::store::StoreError;
use crate::upload::{SegmentSource, UploadJob};

/// Clocks, randomness, tasks, metadata and replicas. The broker and the simulator each implement
/// this, without decisions of their own.
#[async_trait]
pub trait Host: Send + Sync {
    fn now(&self) -> Now;

    /// Returns whether a clock anomaly pauses time-based retention.
    fn is_wall_clock_suspect(&self) -> bool;

    async fn sleep(&self, duration_ms: u64);

    /// Counts `bytes` of compaction, and returns the time for which it must yield to live traffic.
    fn background_wait_ms(&self, bytes: u64) -> u64;

    fn random(&self) -> u64;

    /// Returns a UUID that has never been used.
    fn new_uuid(&self) -> Uuid;

    /// Runs a job in the background, within the concurrency limit of its class. The returned future
    /// yields the job's result or the message of its panic. Dropping it cancels the job.
    fn spawn(&self, class: JobClass, job: Job) -> BoxFuture<'static, Result<Completion, String>>;

    /// Runs CPU-bound work where it cannot delay other tasks, and waits for it.
    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>);

    /// Returns `None` while the broker runs another compaction pass, on a disk or in the tier.
    fn try_acquire_compaction(&self) -> Option<CompactionPermit>;

    /// Returns a monotonic time such that every later [`Host::image`] contains all entries committed
    /// before it, and at which the quorum still recognised this process.
    fn confirmed_at_ms(&self) -> u64;

    fn is_quorum_leader(&self) -> bool;

    fn image(&self) -> Arc<Image>;

    /// Proposes heads. After an error, the command may still take effect.
    async fn commit_heads(&self, command: CommitTierHeads) -> Result<TierHeadResults, String>;

    /// Proposes that a deleted topic has no objects left, without waiting for the result.
    fn confirm_deleted(&self, topic: TopicId);

    fn replicas(&self) -> Vec<Arc<dyn LocalReplica>>;

    fn replica(&self, key: PartitionKey) -> Option<Arc<dyn LocalReplica>>;

    /// Reserves space for an upload if the tier shares the log's disk, until the result is dropped.
    /// Returns `None` if there is not enough.
    fn reserve_for_upload(&self, bytes: u64) -> Option<Box<dyn Send>>;

    /// Checks that the store has the capabilities that the tier needs.
    async fn probe(&self) -> Result<(), StoreError>;

    /// Checks that the store accepts a multipart upload.
    async fn probe_multipart(&self) -> Result<(), StoreError>;

    fn record(&self, measurement: Measurement);
}

/// A replica on this broker.
#[async_trait]
pub trait LocalReplica: Send + Sync {
    fn key(&self) -> PartitionKey;

    /// Returns `None` unless the replica leads and serves readers. Does not wait for the replica.
    fn serving_state(&self) -> Option<ServingState>;

    /// Returns `None` once the replica is closed.
    async fn tier_view(&self) -> Option<TierView>;

    /// Returns a reader for the job's segment in `view`.
    fn segment(self: Arc<Self>, view: LogView, job: &UploadJob) -> Box<dyn SegmentSource>;

    /// Advances the log start for retention.
    fn retain(&self, start: Offset);
}

/// The state that a leader has last published to its readers.
#[derive(Clone, Copy, Debug)]
pub struct ServingState {
    pub leader_epoch: LeaderEpoch,
    pub log_start: Offset,
    /// All records below this offset are in sealed segments.
    pub sealed_end: Offset,
    pub high_watermark: Offset,
}

/// Store requests that run in the background.
pub type Job = BoxFuture<'static, Completion>;

/// Jobs of one class share a concurrency limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobClass {
    Upload,
    /// The steps of a compaction pass, of which the driver runs one at a time.
    Compaction,
    /// Manifest writes, retention checks, garbage collections and maintenance.
    Small,
    /// Commits and probes, of which the driver runs one at a time.
    Unlimited,
}

/// An input for the broker's metrics.
#[derive(Clone, Copy, Debug)]
pub enum Measurement {
    SegmentUploaded {
        bytes: u64,
    },
    ObjectsDeleted(u64),
    CompactionStep {
        work: StepWork,
        ends_pass: bool,
    },
    /// Size of the objects that no compaction pass has covered. Reported on every tick.
    DirtyBytes(u64),
    /// Reported on every tick.
    Backlog(Backlog),
    /// The append time of the oldest committed record that the tier lacks. Reported on every tick.
    UntieredSince(Option<i64>),
}
