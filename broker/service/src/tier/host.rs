//! Runs the tier's driver on this broker's tasks, clocks, metadata and shards.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use headwater_boxed::boxed;
use headwater_core::compaction::{CompactionBudget, CompactionPermit};
use headwater_core::ids::{Peer, TopicId};
use headwater_core::metadata::{Command, CommitTierHeads, EffectiveConfig, Image, TierHeadResults};
use headwater_log::{Now, PartitionKey};
use headwater_tier::StoreError;
use headwater_tier::driver::{
    Completion, Driver, DriverParts, DriverSettings, Host, Job, JobClass, LocalReplica, Measurement,
};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use uuid::Uuid;

use super::replica::TieredReplica;
use super::{BrokerTier, store};
use crate::metadata::MetadataHandle;
use crate::runtime::clock::Clock;
use crate::runtime::limits::TIER_SMALL_REQUESTS_MAX;
use crate::runtime::metrics::Metrics;
use crate::runtime::priority::Priority;
use crate::storage::data_dir::Storage;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::registry::Registry;

/// The parts of the broker that the tier's driver uses.
pub struct HostParts {
    pub tier: Arc<BrokerTier>,
    pub registration: Peer,
    pub metadata: MetadataHandle,
    pub registry: Arc<Registry>,
    pub storage: Arc<Storage>,
    pub clock: Clock,
    pub priority: Arc<Priority>,
    pub metrics: Metrics,
    /// Defaults for settings that a topic does not specify.
    pub defaults: EffectiveConfig,
    pub retention_check_interval: Duration,
    pub compaction_check_interval_ms: u64,
    pub compaction_budget: CompactionBudget,
}

struct BrokerHost {
    parts: HostParts,
    upload_permits: Arc<Semaphore>,
    small_request_permits: Arc<Semaphore>,
}

/// Returns the task that drives the tier until `stop`.
pub fn drive(parts: HostParts, mut stop: watch::Receiver<bool>) -> BoxFuture<'static, ()> {
    let tier = parts.tier.clone();
    let objective = tier.settings.recovery_point.unwrap_or_default();
    let gauge = &parts.metrics.tier_recovery_point_objective_seconds;
    gauge.set(objective.as_secs() as i64);
    let settings = DriverSettings {
        registration: parts.registration,
        url: tier.url.clone(),
        is_private: tier.is_private,
        defaults: parts.defaults.clone(),
        commit_interval_ms: tier.settings.commit_interval.as_millis() as u64,
        recovery_point_ms: tier
            .settings
            .recovery_point
            .map(|period| period.as_millis() as u64),
        retention_check_interval_ms: parts.retention_check_interval.as_millis() as u64,
        compaction_check_interval_ms: parts.compaction_check_interval_ms,
        segment_bytes_divisor: 1,
        gc_grace_ms: tier.settings.gc_grace.as_millis() as u64,
        gc_interval_ms: tier.settings.gc_interval.as_millis() as u64,
        snapshot_interval_ms: tier.settings.snapshot_interval.as_millis() as u64,
    };
    let driver = Driver::new(DriverParts {
        host: Arc::new(BrokerHost {
            parts,
            upload_permits: Arc::new(Semaphore::new(tier.settings.upload_concurrency)),
            small_request_permits: Arc::new(Semaphore::new(TIER_SMALL_REQUESTS_MAX)),
        }),
        tier: tier.tier.clone(),
        fence: tier.fence.clone(),
        state: tier.state.clone(),
        settings,
    });
    Box::pin(async move {
        tokio::select! {
            () = async { drop(stop.wait_for(|stop| *stop).await) } => {}
            () = driver.run() => {}
        }
    })
}

impl BrokerHost {
    fn local_replica(&self, handle: Arc<PartitionHandle>) -> Arc<dyn LocalReplica> {
        let priority = self.parts.priority.clone();
        Arc::new(TieredReplica { handle, priority })
    }
}

#[boxed]
impl Host for BrokerHost {
    fn now(&self) -> Now {
        self.parts.clock.now()
    }

    fn is_wall_clock_suspect(&self) -> bool {
        self.parts.clock.is_suspect()
    }

    async fn sleep(&self, duration_ms: u64) {
        tokio::time::sleep(Duration::from_millis(duration_ms)).await;
    }

    fn background_wait_ms(&self, bytes: u64) -> u64 {
        self.parts.priority.charge(bytes).as_millis() as u64
    }

    fn random(&self) -> u64 {
        rand::random()
    }

    fn new_uuid(&self) -> Uuid {
        Uuid::new_v4()
    }

    fn spawn(&self, class: JobClass, job: Job) -> BoxFuture<'static, Result<Completion, String>> {
        let permits = match class {
            JobClass::Upload => Some(self.upload_permits.clone()),
            // A step uses the memory of one upload, but must not block all uploads.
            JobClass::Compaction => {
                let has_other_slots = self.parts.tier.settings.upload_concurrency > 1;
                has_other_slots.then(|| self.upload_permits.clone())
            }
            JobClass::Small => Some(self.small_request_permits.clone()),
            JobClass::Unlimited => None,
        };
        // Unlike a `JoinHandle`, a set aborts its task when it is dropped.
        let mut task = JoinSet::new();
        task.spawn(async move {
            let _permit = match permits {
                Some(permits) => permits.acquire_owned().await.ok(),
                None => None,
            };
            job.await
        });
        async move {
            let joined = task.join_next().await.expect("the set has a task");
            joined.map_err(|error| error.to_string())
        }
        .boxed()
    }

    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        if let Err(error) = tokio::task::spawn_blocking(work).await
            && let Ok(panic) = error.try_into_panic()
        {
            std::panic::resume_unwind(panic);
        }
    }

    fn try_acquire_compaction(&self) -> Option<CompactionPermit> {
        self.parts.compaction_budget.try_acquire()
    }

    fn confirmed_at_ms(&self) -> u64 {
        self.parts.metadata.leadership().confirmed_at_ms
    }

    fn is_quorum_leader(&self) -> bool {
        self.parts.metadata.leadership().is_quorum_leader
    }

    fn image(&self) -> Arc<Image> {
        self.parts.metadata.image()
    }

    async fn commit_heads(&self, command: CommitTierHeads) -> Result<TierHeadResults, String> {
        let result = self.parts.metadata.propose(command).await;
        result.map_err(|error| error.to_string())
    }

    fn confirm_deleted(&self, topic: TopicId) {
        let metadata = self.parts.metadata.clone();
        let command = Command::ConfirmTierDeleted { id: topic };
        tokio::spawn(async move { metadata.propose(command).await });
    }

    fn replicas(&self) -> Vec<Arc<dyn LocalReplica>> {
        let handles = self.parts.registry.handles().into_iter();
        handles.map(|handle| self.local_replica(handle)).collect()
    }

    fn replica(&self, key: PartitionKey) -> Option<Arc<dyn LocalReplica>> {
        Some(self.local_replica(self.parts.registry.get(key)?))
    }

    fn reserve_for_upload(&self, bytes: u64) -> Option<Box<dyn Send>> {
        if self.parts.tier.shares_disk {
            Some(Box::new(self.parts.storage.reserve_for_copy(bytes)?))
        } else {
            Some(Box::new(()))
        }
    }

    async fn probe(&self) -> Result<(), StoreError> {
        let tier = &self.parts.tier.tier;
        store::probe(tier.store(), tier.cluster()).await
    }

    async fn probe_multipart(&self) -> Result<(), StoreError> {
        let tier = &self.parts.tier.tier;
        store::probe_multipart(tier.store(), tier.cluster()).await
    }

    fn record(&self, measurement: Measurement) {
        let HostParts { metrics, tier, .. } = &self.parts;
        match measurement {
            Measurement::SegmentUploaded { bytes } => {
                metrics.tier_segments_uploaded.inc();
                metrics.tier_uploaded_bytes.inc_by(bytes);
            }
            Measurement::ObjectsDeleted(count) => {
                metrics.tier_objects_deleted.inc_by(count);
            }
            Measurement::CompactionStep { work, ends_pass } => {
                let metrics = &metrics.compaction.tier;
                metrics.read_bytes.inc_by(work.read_bytes);
                metrics.written_bytes.inc_by(work.written_bytes);
                metrics.removed_records.inc_by(work.removed_records);
                metrics.passes.inc_by(u64::from(ends_pass));
            }
            Measurement::DirtyBytes(bytes) => {
                metrics.compaction.tier.dirty_bytes.set(bytes as i64);
            }
            Measurement::UntieredSince(since_ms) => {
                let age_ms = since_ms.map_or(0, |it| self.now().wall_ms.saturating_sub(it).max(0));
                metrics.tier_recovery_point_seconds.set(age_ms / 1_000);
            }
            Measurement::Backlog(backlog) => {
                metrics.tier_backlog_bytes.set(backlog.bytes as i64);
                metrics.tier_backlog_segments.set(backlog.segments as i64);
                let wall_ms = self.now().wall_ms;
                let age = |since_ms| wall_ms.saturating_sub(since_ms).max(0);
                let age_ms = backlog.since_ms.map_or(0, age);
                metrics.tier_backlog_age_seconds.set(age_ms / 1_000);
                let is_failing = tier.state.is_failing();
                metrics.tier_unreachable.set(i64::from(is_failing));
                let (chunks, meta) = tier.tier.cached_bytes();
                metrics.tier_cache_bytes.set((chunks + meta) as i64);
            }
        }
    }
}
