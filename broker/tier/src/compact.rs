//! Compaction of a partition's objects (`docs/internals/format/tier.md`).
//!
//! A pass is a sequence of bounded steps. The first steps map the keys. Each later step writes new
//! objects and a manifest that references them. That manifest is valid even if the remaining steps
//! never run.

mod pass;
mod rewrite;
mod splice;
mod survey;
mod throttle;

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_log::AbortedTransactions;
use headwater_log::PartitionKey;
use headwater_log::compact::{CompactionConfig, PassResult};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

pub use self::pass::Pass;
pub use self::survey::{Survey, SurveyJob};
pub(crate) use self::throttle::Throttle;

use crate::error::TierError;
use crate::limits::{COMPACTION_PIECE_BYTES, COMPACTION_STEP_BYTES, PAGE_ENTRIES};
use crate::manifest::{Entry, Manifest};
use crate::tier::Tier;

/// The time of a pass whose manifest has not been seen as the head yet. It never expires.
pub(crate) const PASS_TIME_UNKNOWN: i64 = i64::MAX;

/// The settings of a partition whose objects are compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionPolicy {
    pub config: CompactionConfig,
    /// Objects below half of this size are merged.
    pub segment_bytes: u64,
    /// If set, objects are merged only if their append times are in the same window of this length.
    /// The windows are fixed, so that repeated merges cannot keep old records from expiring.
    pub merge_window_ms: Option<u64>,
}

/// The clock, threads and disk space of a pass.
#[async_trait]
pub trait PassHost: Send + Sync {
    fn monotonic_ms(&self) -> u64;

    async fn sleep(&self, duration_ms: u64);

    /// See [`Host::background_wait_ms`](crate::driver::Host::background_wait_ms).
    fn background_wait_ms(&self, bytes: u64) -> u64;

    /// See [`Host::run_blocking`](crate::driver::Host::run_blocking).
    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>);

    /// See [`Host::reserve_for_upload`](crate::driver::Host::reserve_for_upload).
    fn reserve(&self, bytes: u64) -> Result<Box<dyn Send>, TierError>;
}

/// One step of a pass.
#[derive(Clone, Debug)]
pub struct CompactJob {
    pub key: PartitionKey,
    pub leader_epoch: LeaderEpoch,
    pub pass: Arc<Pass>,
    /// Number of the manifest to read.
    pub manifest: u64,
    pub position: Position,
    /// UUID for the first new object. Further objects use the numerically following UUIDs, so those
    /// must be unused too.
    pub first_object_id: Uuid,
}

impl CompactJob {
    /// Returns the UUIDs that the step's objects may have.
    pub(crate) fn object_ids(&self) -> impl Iterator<Item = Uuid> {
        (0..PAGE_ENTRIES).map(|at| self.object_id(at))
    }

    fn object_id(&self, index: usize) -> Uuid {
        Uuid::from_u128(self.first_object_id.as_u128().wrapping_add(index as u128))
    }
}

/// The phase of a pass, and the offset at which it continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    Mapping(Offset),
    Rewriting(Offset),
}

/// The result of a step.
#[derive(Clone, Debug)]
pub struct StepOutput {
    /// `None` after the last step.
    pub next: Option<Position>,
    /// Must be committed before the next step starts.
    pub rewrite: Option<Rewrite>,
    pub work: StepWork,
}

/// The amounts that a step has processed, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepWork {
    pub read_bytes: u64,
    pub written_bytes: u64,
    pub removed_records: u64,
}

/// The change that a step makes to the manifest.
#[derive(Clone, Debug)]
pub struct Rewrite {
    /// Uploaded and verified objects, in order. Each replaces the entries that it overlaps.
    pub replacements: Vec<Entry>,
    /// The pass has filtered everything below this offset.
    pub first_dirty_offset: Offset,
    /// The pass has mapped the keys below this offset.
    pub mapped_end: Offset,
    /// The pass removes the tombstones below this offset.
    pub tombstone_removal_offset: Offset,
    /// Set in the last step.
    pub result: Option<PassResult>,
}

impl Rewrite {
    pub(crate) fn object_ids(&self) -> impl Iterator<Item = Uuid> {
        self.replacements.iter().map(|entry| entry.upload_id)
    }
}

impl Tier {
    /// Runs one step. After an error, it can be repeated with other object ids.
    pub async fn compact(
        &self,
        job: &CompactJob,
        host: &dyn PassHost,
    ) -> Result<StepOutput, TierError> {
        let mut step = Step {
            tier: self,
            job,
            host,
            manifest: self.manifest(job.key, job.manifest).await?,
            throttle: Throttle::new(host, &job.pass),
            work: StepWork::default(),
        };
        let (next, rewrite) = match job.position {
            Position::Mapping(from) => (Some(step.map(from).await?), None),
            Position::Rewriting(from) => step.rewrite(from).await?,
        };
        Ok(StepOutput {
            next,
            rewrite,
            work: step.work,
        })
    }
}

struct Step<'a> {
    tier: &'a Tier,
    job: &'a CompactJob,
    host: &'a dyn PassHost,
    manifest: Arc<Manifest>,
    throttle: Throttle<'a>,
    work: StepWork,
}

impl Step<'_> {
    async fn map(&mut self, from: Offset) -> Result<Position, TierError> {
        let end = self.job.pass.end;
        let mut at = from.max(self.manifest.start);
        while at < end {
            if self.has_read_enough() {
                return Ok(Position::Mapping(at));
            }
            let entry = self.tier.entry_at(&self.manifest, at).await?;
            let (batches, aborted) = self.read(at, &entry).await?;
            at = end_of(&batches);
            if !self
                .compute(move |pass| pass.map(&aborted.hide(batches)))
                .await?
            {
                break;
            }
        }
        Ok(Position::Rewriting(Offset::ZERO))
    }

    fn has_read_enough(&self) -> bool {
        self.work.read_bytes >= COMPACTION_STEP_BYTES
    }

    /// Reads one or more batches of an entry, starting with the one that contains `from`, and the aborted
    /// transactions that overlap them.
    async fn read(
        &mut self,
        from: Offset,
        entry: &Entry,
    ) -> Result<(Bytes, AbortedTransactions), TierError> {
        let (key, number) = (self.job.key, self.job.manifest);
        let read = self
            .tier
            .read(key, number, from, entry.end, COMPACTION_PIECE_BYTES);
        let batches = read.await?.bytes;
        self.work.read_bytes += batches.len() as u64;
        self.throttle.pace(batches.len() as u64).await?;
        let aborted = self.tier.aborted(key, number, &batches).await?;
        Ok((batches, aborted))
    }

    /// Runs CPU-bound work outside the async threads.
    async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Pass) -> T + Send + 'static,
    ) -> Result<T, TierError> {
        let (sender, receiver) = futures::channel::oneshot::channel();
        let pass = self.job.pass.clone();
        let work = move || drop(sender.send(work(&pass)));
        self.host.run_blocking(Box::new(work)).await;
        receiver.await.map_err(|_| TierError::Cancelled)
    }
}

/// Returns the offset after the last of `batches`.
fn end_of(batches: &[u8]) -> Offset {
    let last = headwater_record::headers(batches).last();
    last.map_or(Offset::MAX, |header| header.end_offset())
}
