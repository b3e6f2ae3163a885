//! Runs the production driver in a simulated broker process.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use headwater_core::compaction::{CompactionBudget, CompactionPermit};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Command, CommitTierHeads, Image, TierHeadResults, TypedCommand};
use headwater_core::replica::TierView;
use headwater_log::AbortedTransactions;
use headwater_log::{LogError, LogView, Now, PartitionKey, ReadSlice, SegmentContext};
use headwater_record::Offset;
use headwater_tier::driver::{
    Completion, Host, Job, JobClass, LocalReplica, Measurement, ServingState,
};
use headwater_tier::{SegmentSource, StoreError, UploadJob};
use uuid::Uuid;

use super::faults::TierFault;
use super::runtime::{Runtime, SPEEDUP};
use crate::cluster::process::{Leaders, ProcessId};
use crate::cluster::runtime::lock;

/// Size of one read of a local segment. Small, so that an upload takes several.
const PIECE_BYTES: usize = 600;

/// The state that a process's threads have published. It is refreshed before each poll of the
/// driver, unless the driver is a zombie.
#[derive(Clone)]
pub(super) struct Published {
    /// The process's clocks at the simulation's time `at_ms`.
    pub(super) now: Now,
    pub(super) at_ms: u64,
    pub(super) is_wall_clock_suspect: bool,
    pub(super) confirmed_at_ms: u64,
    pub(super) is_quorum_leader: bool,
    pub(super) image: Arc<Image>,
    pub(super) leaders: Leaders,
}

#[derive(Clone)]
pub(super) struct SimHost {
    pub(super) runtime: Runtime,
    pub(super) process: ProcessId,
    pub(super) published: Arc<Mutex<Published>>,
    pub(super) compaction_budget: CompactionBudget,
    /// The last view of each replica, which a zombie keeps using.
    pub(super) views: Arc<Mutex<BTreeMap<PartitionKey, TierView>>>,
}

impl SimHost {
    fn local_replica(&self, key: PartitionKey) -> Arc<dyn LocalReplica> {
        let host = self.clone();
        Arc::new(SimReplica { host, key })
    }

    /// Proposes a command whose result is not needed.
    fn propose_after(&self, delay_ms: u64, command: Command) {
        let process = self.process;
        self.runtime.after(delay_ms, move |simulation| {
            simulation.propose_for_tier(process, command, oneshot::channel().0);
        });
    }
}

#[async_trait]
impl Host for SimHost {
    fn now(&self) -> Now {
        let now_ms = self.runtime.now_ms();
        let published = lock(&self.published);
        let elapsed_ms = now_ms - published.at_ms;
        Now {
            monotonic_ms: (published.now.monotonic_ms + elapsed_ms) * SPEEDUP,
            wall_ms: published.now.wall_ms + elapsed_ms as i64,
        }
    }

    fn is_wall_clock_suspect(&self) -> bool {
        lock(&self.published).is_wall_clock_suspect
    }

    async fn sleep(&self, duration_ms: u64) {
        // Timers fire late, which also makes idle drivers cheaper.
        let delay_ms = duration_ms.div_ceil(SPEEDUP) * self.runtime.within(1, 3);
        self.runtime.sleep(delay_ms).await;
    }

    fn background_wait_ms(&self, _: u64) -> u64 {
        0
    }

    fn random(&self) -> u64 {
        self.runtime.random(|rng| rng.bits())
    }

    fn new_uuid(&self) -> Uuid {
        self.runtime.random(|rng| rng.uuid())
    }

    /// The job runs in the driver's task. A panic is a violation, so it is not caught.
    fn spawn(&self, class: JobClass, job: Job) -> BoxFuture<'static, Result<Completion, String>> {
        let runtime = self.runtime.clone();
        async move {
            if class != JobClass::Unlimited && runtime.injects(TierFault::JobDelayed) {
                runtime.sleep(runtime.within(0, 240_000 / SPEEDUP)).await;
            }
            Ok(job.await)
        }
        .boxed()
    }

    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        work();
    }

    fn try_acquire_compaction(&self) -> Option<CompactionPermit> {
        self.compaction_budget.try_acquire()
    }

    fn confirmed_at_ms(&self) -> u64 {
        lock(&self.published)
            .confirmed_at_ms
            .saturating_mul(SPEEDUP)
    }

    fn is_quorum_leader(&self) -> bool {
        lock(&self.published).is_quorum_leader
    }

    fn image(&self) -> Arc<Image> {
        lock(&self.published).image.clone()
    }

    async fn commit_heads(&self, command: CommitTierHeads) -> Result<TierHeadResults, String> {
        let (runtime, process) = (&self.runtime, self.process);
        if runtime.injects(TierFault::CommitLate) {
            self.propose_after(runtime.within(0, 120_000 / SPEEDUP), command.into());
        } else if !runtime.injects(TierFault::CommitLost) {
            let (reply, response) = oneshot::channel();
            runtime.after(0, move |simulation| {
                simulation.propose_for_tier(process, command.into(), reply);
            });
            let applied = response.await.map_err(|error| error.to_string())?;
            return applied
                .map(CommitTierHeads::response)
                .map_err(|error| format!("{error:?}"));
        }
        runtime.sleep(runtime.within(10, 250)).await;
        Err("the commit timed out".to_owned())
    }

    fn confirm_deleted(&self, topic: TopicId) {
        self.propose_after(0, Command::ConfirmTierDeleted { id: topic });
    }

    fn replicas(&self) -> Vec<Arc<dyn LocalReplica>> {
        let published = lock(&self.published);
        let keys = published.leaders.keys();
        keys.map(|key| self.local_replica(*key)).collect()
    }

    fn replica(&self, key: PartitionKey) -> Option<Arc<dyn LocalReplica>> {
        Some(self.local_replica(key))
    }

    fn reserve_for_upload(&self, _: u64) -> Option<Box<dyn Send>> {
        Some(Box::new(()))
    }

    /// The simulated store has all capabilities.
    async fn probe(&self) -> Result<(), StoreError> {
        Ok(())
    }

    async fn probe_multipart(&self) -> Result<(), StoreError> {
        Ok(())
    }

    fn record(&self, _: Measurement) {}
}

struct SimReplica {
    host: SimHost,
    key: PartitionKey,
}

#[async_trait]
impl LocalReplica for SimReplica {
    fn key(&self) -> PartitionKey {
        self.key
    }

    fn serving_state(&self) -> Option<ServingState> {
        Some(lock(&self.host.published).leaders.get(&self.key)?.for_tier)
    }

    async fn tier_view(&self) -> Option<TierView> {
        let (host, key) = (self.host.clone(), self.key);
        let runtime = &self.host.runtime;
        let view = runtime.call(runtime.within(0, 3), move |simulation| {
            let mut views = lock(&host.views);
            if simulation.is_running(host.process) {
                views.insert(key, simulation.view_for_tier(host.process, key)?);
            }
            views.get(&key).cloned()
        });
        view.await
    }

    fn segment(self: Arc<Self>, view: LogView, job: &UploadJob) -> Box<dyn SegmentSource> {
        Box::new(Segment {
            replica: self,
            view,
            base: job.base_offset,
            end: job.end_offset,
        })
    }

    fn retain(&self, start: Offset) {
        let (process, key) = (self.host.process, self.key);
        self.host.runtime.after(0, move |simulation| {
            simulation.apply_tier_retention(process, key, start);
        });
    }
}

struct Segment {
    replica: Arc<SimReplica>,
    view: LogView,
    base: Offset,
    end: Offset,
}

#[async_trait]
impl SegmentSource for Segment {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        let SimReplica { host, key } = &*self.replica;
        let (process, key, base, end) = (host.process, *key, self.base, self.end);
        let context = host.runtime.call(1, move |simulation| {
            let replica = simulation
                .replica_of(process, key)
                .ok_or(LogError::Failed)?;
            replica.log().segment_context(base, end)
        });
        context.await
    }

    async fn aborted(&mut self, offsets: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        self.view.aborted(offsets)
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let runtime = &self.replica.host.runtime;
        runtime.sleep(runtime.within(0, 3)).await;
        self.view.read_sealed(from, self.end, PIECE_BYTES)
    }
}
