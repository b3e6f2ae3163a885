//! Gives the mirror's production tasks access to the simulated broker process in which they run.

use std::pin::pin;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::{BoxFuture, Either, join_all, select};
use headwater_core::group::{CommitMirrored, GroupKind, GroupSummary, Request, Response};
use headwater_core::ids::{BrokerId, Revision, TopicId};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::{Command, Image, Mirror};
use headwater_core::names::GroupKey;
use headwater_core::node::ProposalError;
use headwater_core::replica::Rejection;
use headwater_log::{Now, PartitionKey};
use headwater_mirror::source::{Memory, Source};
use headwater_mirror::{BrokerReport, Host, LeaderState, LocalRead, MirrorError, MirroredOffset};
use headwater_record::{Batch, Offset};

use super::inventory::promoted_topics;
use super::source::{EARLY_GROUP, JOB_GROUP, QUEUE, SourceClient};
use super::{NAMESPACE, Runtime, SPEEDUP};
use crate::cluster::machine::MachineId;
use crate::cluster::process::{Leaders, ProcessId};
use crate::cluster::runtime::lock;
use crate::cluster::simulation::Simulation;

const REQUEST_TIMEOUT_MS: u64 = 3_000;

/// The state that a broker's threads have published for the mirror's tasks. It is refreshed each
/// time before a task's future is polled.
pub(super) struct Published {
    pub(super) now: Now,
    pub(super) own_id: BrokerId,
    pub(super) is_quorum_leader: bool,
    pub(super) image: Arc<Image>,
    pub(super) leaders: Leaders,
}

/// An input from a mirror's task for a replica. It is delivered once the poll of the task has
/// returned.
pub(super) enum Submission {
    Append(Batch, oneshot::Sender<Result<(), Rejection>>),
    MoveStart(Offset),
}

#[derive(Clone)]
pub(super) struct SimHost {
    pub(super) runtime: Runtime,
    pub(super) process: ProcessId,
    pub(super) has_tier: bool,
    pub(super) published: Arc<Mutex<Published>>,
    pub(super) submissions: Arc<Mutex<Vec<(PartitionKey, Submission)>>>,
    /// Set during a planned promotion. It holds the source's `version` from the start of the
    /// promotion, which shows whether the source has changed since.
    pub(super) cutover_version: Option<u64>,
    /// The source's names of the topics that this task has promoted.
    pub(super) promoted: Arc<Mutex<Vec<String>>>,
}

impl SimHost {
    /// Runs `work` in the simulator's event loop after a short random delay. Returns `None` if the
    /// process has exited by then.
    pub(super) async fn call<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Simulation, MachineId) -> Option<T> + Send + 'static,
    ) -> Option<T> {
        let process = self.process;
        let work = move |simulation: &mut Simulation| {
            simulation
                .is_running(process)
                .then(|| work(simulation, process.machine))?
        };
        self.runtime.call(self.runtime.within(0, 3), work).await
    }

    async fn request<T: Send + 'static>(
        &self,
        send: impl FnOnce(&mut Simulation, MachineId) -> Option<oneshot::Receiver<T>> + Send + 'static,
    ) -> Result<T, MirrorError> {
        let response = self.call(send).await.ok_or_else(|| local("unavailable"))?;
        match select(response, pin!(self.runtime.sleep(REQUEST_TIMEOUT_MS))).await {
            Either::Left((result, _)) => result.map_err(local),
            Either::Right(_) => Err(local("timeout")),
        }
    }

    pub(super) async fn request_group(
        &self,
        group: &str,
        request: Request,
    ) -> Result<Response, MirrorError> {
        let group = group.to_owned();
        let response = self
            .request(move |simulation, id| simulation.send_to_mirrored_group(id, &group, request));
        response.await?.map_err(local)
    }
}

fn local(error: impl std::fmt::Debug) -> MirrorError {
    MirrorError::Local(format!("{error:?}"))
}

#[async_trait]
impl Host for SimHost {
    fn now(&self) -> Now {
        let now = lock(&self.published).now;
        Now {
            monotonic_ms: now.monotonic_ms * SPEEDUP,
            ..now
        }
    }

    async fn sleep(&self, duration_ms: u64) {
        // Let timers fire late, as real ones do. Idle tasks then also take less time to simulate.
        self.runtime
            .sleep(duration_ms.div_ceil(SPEEDUP) + self.runtime.within(0, 80))
            .await;
    }

    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        work();
        self.runtime.sleep(self.runtime.within(0, 3)).await;
    }

    fn broker_id(&self) -> BrokerId {
        lock(&self.published).own_id
    }

    fn cluster_id(&self) -> String {
        "copy".to_owned()
    }

    fn default_namespace(&self) -> &str {
        NAMESPACE
    }

    fn is_quorum_leader(&self) -> bool {
        lock(&self.published).is_quorum_leader
    }

    fn image(&self) -> Arc<Image> {
        lock(&self.published).image.clone()
    }

    fn has_tier(&self) -> bool {
        self.has_tier
    }

    fn new_topic_id(&self) -> TopicId {
        TopicId(self.runtime.random(|rng| rng.uuid()))
    }

    async fn propose(&self, command: Command) -> Result<(), MirrorError> {
        let version = self.cutover_version;
        let promoted = promoted_topics(&command);
        match self
            .request(move |simulation, id| {
                Some(simulation.propose_for_mirror(id, command, version))
            })
            .await?
        {
            Ok(_) => {
                lock(&self.promoted).extend(promoted);
                Ok(())
            }
            Err(ProposalError::Rejected(rejected)) => Err(rejected.into()),
            Err(error) => Err(local(error)),
        }
    }

    fn connect(&self, _: &Mirror) -> Arc<dyn Source> {
        Arc::new(SourceClient(self.runtime.clone()))
    }

    fn leader_state(&self, key: PartitionKey) -> Option<LeaderState> {
        Some(lock(&self.published).leaders.get(&key)?.for_mirrors)
    }

    fn append(
        &self,
        key: PartitionKey,
        batches: Vec<Batch>,
        _: Memory,
    ) -> BoxFuture<'static, Result<(), Rejection>> {
        let submit = |batch| {
            let (reply, response) = oneshot::channel();
            lock(&self.submissions).push((key, Submission::Append(batch, reply)));
            response.map(|result| result.unwrap_or(Err(Rejection::NotLeader)))
        };
        let responses: Vec<_> = batches.into_iter().map(submit).collect();
        join_all(responses)
            .map(|results| results.into_iter().collect())
            .boxed()
    }

    fn move_start(&self, key: PartitionKey, start: Offset) {
        lock(&self.submissions).push((key, Submission::MoveStart(start)));
    }

    async fn read(
        &self,
        key: PartitionKey,
        from: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, MirrorError> {
        let slice = self
            .request(move |simulation, id| simulation.read_for_mirror(id, key, from, bytes_max))
            .await?;
        Ok(LocalRead {
            batches: slice.bytes,
            next: slice.next_offset,
            memory: Arc::new(()),
        })
    }

    async fn reports(&self, mirror: &str, topics: &[TopicId]) -> Vec<BrokerReport> {
        let request = |broker| {
            let mirror = mirror.to_owned();
            let topics = topics.to_vec();
            self.call(move |simulation, id| {
                let target = simulation.reach_broker(id, broker)?;
                let process = simulation.mirror_process(target)?;
                let report = process.mirrors.report(&process.host, &mirror, &topics);
                simulation.observe_report(&report);
                Some(report)
            })
        };
        let requests: Vec<_> = self.image().brokers().map(|it| request(it.id)).collect();
        join_all(requests).await.into_iter().flatten().collect()
    }

    async fn call_queue(
        &self,
        key: &GroupKey,
        request: Request,
    ) -> Result<Option<Response>, MirrorError> {
        use headwater_core::group::Rejection;
        let name = key.name().to_owned();
        let response = self
            .request(move |simulation, id| simulation.send_to_mirrored_group(id, &name, request));
        match response.await? {
            Err(Rejection::GroupNotFound { .. }) => Ok(None),
            response => response.map(Some).map_err(local),
        }
    }

    async fn queue_keys(&self) -> Result<Vec<GroupKey>, MirrorError> {
        let groups = self.local_groups().await?.into_iter();
        let queues = groups.filter(|it| it.kind == GroupKind::Queue);
        Ok(queues.map(|it| it.key).collect())
    }

    async fn local_groups(&self) -> Result<Vec<GroupSummary>, MirrorError> {
        let mut groups = Vec::new();
        if self.image().groups_topic().is_none() {
            return Ok(groups);
        }
        let list =
            |index| self.request(move |simulation, id| simulation.list_for_mirror(id, index));
        for response in join_all((0..GROUPS_TOPIC_PARTITIONS).map(list)).await {
            if let Response::Groups(page) = response?.map_err(local)? {
                groups.extend(page.into_iter().map(|it| it.summary));
            }
        }
        // The groups of the other workloads use no mirrored topic.
        groups.retain(|it| [JOB_GROUP, EARLY_GROUP, QUEUE].contains(&it.key.name()));
        Ok(groups)
    }

    async fn call_group(
        &self,
        group: &GroupKey,
        request: Request,
    ) -> Result<Response, MirrorError> {
        self.request_group(group.name(), request).await
    }

    async fn commit_offsets(
        &self,
        group: &str,
        serial: Revision,
        offsets: &[MirroredOffset],
    ) -> Result<Vec<bool>, MirrorError> {
        let commit = CommitMirrored {
            serial,
            offsets: offsets.to_vec(),
        };
        let response = self
            .request_group(group, Request::CommitMirrored(commit))
            .await?;
        CommitMirrored::accepted(response).map_err(local)
    }
}
