//! The mirror's tasks in a broker process, and their access to its metadata and replicas.

use std::sync::{Arc, Mutex};

use futures::channel::oneshot;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Applied, Command, Durability, MirrorChange, TopicConfig};
use headwater_core::node::ProposalError;
use headwater_core::replica::{Append, Input, Rejection};
use headwater_log::{PartitionKey, ReadSlice};
use headwater_mirror::Mirrors;
use headwater_record::Offset;

use super::faults::{Faults, MirrorFault};
use super::host::{Published, SimHost, Submission};
use super::operator::Operation;
use crate::cluster::check::Isolation;
use crate::cluster::machine::MachineId;
use crate::cluster::process::{Caller, ProcessId, Reply};
use crate::cluster::runtime::{Task, lock};
use crate::cluster::simulation::{Phase, Simulation};

#[derive(Clone)]
pub(super) struct MirrorProcess {
    pub(super) mirrors: Arc<Mirrors>,
    pub(super) host: SimHost,
}

pub(super) struct MirrorTask {
    host: SimHost,
    task: Task<Faults>,
    stalled_until_ms: u64,
}

/// A mirrored batch that has been submitted to a replica, and awaits the result.
pub(in crate::cluster) struct MirroredAppend {
    reply: oneshot::Sender<Result<(), Rejection>>,
    /// The partition, if its topic had already been promoted when the batch was submitted. The
    /// replica must reject such a batch.
    released: Option<PartitionKey>,
}

impl MirroredAppend {
    pub(in crate::cluster) fn complete(self, result: Result<(), Rejection>) {
        if let (Some(key), Ok(())) = (self.released, &result) {
            panic!("the leader of {key:?} appends a mirrored batch after the promotion");
        }
        drop(self.reply.send(result));
    }
}

impl Simulation {
    /// Starts the tasks of a process whose logs are open.
    pub(in crate::cluster) fn start_mirror_tasks(&mut self, id: MachineId) -> Option<()> {
        let host = SimHost {
            runtime: self.mirrors.as_ref()?.runtime.clone(),
            process: self.process(id)?.id,
            has_tier: self.tier.is_some(),
            published: Arc::new(Mutex::new(self.publish_to_mirror(id)?)),
            submissions: Arc::default(),
            cutover_version: None,
            promoted: Arc::default(),
        };
        let mirrors = Arc::<Mirrors>::default();
        self.mirror_world().processes.insert(
            host.process,
            MirrorProcess {
                mirrors: mirrors.clone(),
                host,
            },
        );
        self.spawn_mirror_task(id, |host| async move { mirrors.run(&host).await })
            .map(drop)
    }

    pub(in crate::cluster) fn stop_mirror_tasks(&mut self, process: ProcessId) {
        if let Some(world) = &mut self.mirrors {
            world.processes.remove(&process);
            world.tasks.retain(|_, task| task.host.process != process);
        }
    }

    /// Returns the task's number.
    pub(super) fn spawn_mirror_task<F: Future<Output = ()> + Send + 'static>(
        &mut self,
        id: MachineId,
        start: impl FnOnce(SimHost) -> F,
    ) -> Option<u64> {
        let host = SimHost {
            submissions: Arc::default(),
            promoted: Arc::default(),
            ..self.mirror_process(id)?.host
        };
        let number = self.next_id();
        let on_wake = |simulation: &mut Simulation, number| _ = simulation.poll_mirror_task(number);
        let task = Task::spawn(&host.runtime, number, on_wake, start(host.clone()));
        self.mirror_world().tasks.insert(
            number,
            MirrorTask {
                host,
                task,
                stalled_until_ms: 0,
            },
        );
        Some(number)
    }

    fn poll_mirror_task(&mut self, number: u64) -> Option<()> {
        let now_ms = self.now_ms;
        let task = self.mirror_world().tasks.get(&number)?;
        let host = task.host.clone();
        let stall_ms = task.stalled_until_ms.checked_sub(now_ms);
        let id = host.process.machine;
        if let Some(delay_ms) = self.remaining_pause_ms(id).or(stall_ms) {
            host.runtime.after(delay_ms + 1, move |simulation| {
                _ = simulation.poll_mirror_task(number)
            });
            return None;
        }
        *lock(&host.published) = self.publish_to_mirror(id)?;
        let tasks = &mut self.mirror_world().tasks;
        if tasks.get_mut(&number)?.task.poll().is_ready() {
            tasks.remove(&number);
        }
        if lock(&host.submissions).is_empty() {
            return Some(());
        }
        let is_overtaken = std::mem::take(&mut self.mirror_world().operator.awaits_append)
            && self.phase == Phase::Faults;
        if is_overtaken {
            self.start_mirror_operation(id, Operation::PromoteWithLoss, None);
        }
        if is_overtaken || self.injects_mirror_fault(MirrorFault::FetcherStalled) {
            let until_ms = now_ms + host.runtime.within(1, 3_000);
            self.mirror_world().tasks.get_mut(&number)?.stalled_until_ms = until_ms;
            return self.submit_by(host, until_ms);
        }
        self.submit_by(host, now_ms)
    }

    /// Submits the batches of a stalled task at `deadline_ms`, or earlier if their topic is
    /// promoted. To test the race between an append and a promotion, the batches must arrive right
    /// after the promotion. Later, clients have appended records, and the batches would be rejected
    /// for their offsets anyway.
    fn submit_by(&mut self, host: SimHost, deadline_ms: u64) -> Option<()> {
        let id = self
            .is_running(host.process)
            .then_some(host.process.machine)?;
        let image = self.serving(id)?.reconciler.image().clone();
        let is_released = |key: &PartitionKey| {
            image
                .topic_by_id(TopicId(key.topic))
                .is_some_and(|it| !it.is_read_only && it.link.is_some())
        };
        if self.now_ms < deadline_ms && !lock(&host.submissions).iter().any(|it| is_released(&it.0))
        {
            let delay_ms = (deadline_ms - self.now_ms).min(20);
            host.runtime.clone().after(delay_ms, move |simulation| {
                _ = simulation.submit_by(host, deadline_ms)
            });
            return Some(());
        }
        let submissions = std::mem::take(&mut *lock(&host.submissions));
        for (key, submission) in submissions {
            match submission {
                Submission::Append(batch, reply) => {
                    self.check.history(key).expect_mirrored(&batch);
                    let serving = self.serving(id)?;
                    serving.storage.charge(batch.bytes().len());
                    let reply = Reply::Mirrored(MirroredAppend {
                        reply,
                        released: Some(key).filter(is_released),
                    });
                    serving
                        .replicas
                        .shard(key)
                        .append(key, Append::mirrored(batch), reply);
                }
                Submission::MoveStart(start) => {
                    self.allow_mirrored_start(key, start);
                    let shard = self.serving(id)?.replicas.shard(key);
                    shard.push_input(key, Input::ApplyRetention { start });
                }
            }
        }
        self.flush(id);
        Some(())
    }

    /// Returns the mirror's state in the process on machine `id`, if that is running. It first
    /// refreshes the broker state that the mirror's tasks see.
    pub(super) fn mirror_process(&mut self, id: MachineId) -> Option<MirrorProcess> {
        let published = self.publish_to_mirror(id)?;
        let process = self.process(id)?.id;
        let process = self.mirror_world().processes.get(&process)?;
        *lock(&process.host.published) = published;
        Some(process.clone())
    }

    fn publish_to_mirror(&self, id: MachineId) -> Option<Published> {
        let process = self.machine(id).process.as_ref()?;
        let metadata = process.metadata.as_ref()?;
        let serving = process.serving.as_ref()?;
        Some(Published {
            now: process.clock.now(),
            own_id: metadata.own_id,
            is_quorum_leader: metadata.status.leader == Some(metadata.own_id),
            image: metadata.image.clone(),
            leaders: serving.replicas.leaders(),
        })
    }

    /// Returns the machine of `broker`, if machine `id` can reach it and get a response now.
    pub(super) fn reach_broker(&mut self, id: MachineId, broker: BrokerId) -> Option<MachineId> {
        if self.metadata(id)?.own_id == broker {
            return Some(id);
        }
        let target = self.resolve(id, broker)?;
        self.accepting(target)?;
        (!self.is_cut(id, target) && self.remaining_pause_ms(target).is_none()).then_some(target)
    }

    pub(super) fn propose_for_mirror(
        &mut self,
        id: MachineId,
        mut command: Command,
        cutover_version: Option<u64>,
    ) -> oneshot::Receiver<Result<Applied, ProposalError>> {
        if let Command::ChangeMirror(command) = &mut command {
            let is_cutover = cutover_version == Some(self.mirror_world().source.version);
            match &mut *command.change {
                MirrorChange::CreateTopic { topic, link } => {
                    let links = &mut self.mirror_world().proposed_links;
                    links.insert(topic.id, link.clone());
                    self.randomize_local_settings(&mut topic.config);
                }
                MirrorChange::DeleteReplaced(delete) => _ = self.check_saved_records(delete.id),
                MirrorChange::SetLinks { updates } if is_cutover => {
                    for update in updates {
                        self.check_planned_promotion(update);
                    }
                }
                _ => {}
            }
        }
        let (reply, response) = oneshot::channel();
        self.propose(id, command, Caller::Task(reply));
        response
    }

    /// Chooses the settings of a mirrored topic that do not come from the source. Segments are
    /// small, because those of the default size would never fill in a simulation.
    fn randomize_local_settings(&mut self, config: &mut TopicConfig) {
        let mut drawn = TopicConfig::default();
        if let Some(tier) = &self.tier {
            tier.randomize(&mut drawn);
        }
        config.segment_bytes = Some(64 << 10);
        config.local_retention_bytes = drawn.local_retention_bytes;
        let is_unsynced =
            !self.scenario.has_disasters && self.mirror_world().runtime.within(0, 3) == 0;
        config.durability = is_unsynced.then_some(Durability::Replicated);
    }

    pub(super) fn read_for_mirror(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        from: Offset,
        bytes_max: usize,
    ) -> Option<oneshot::Receiver<ReadSlice>> {
        let leader = self.metadata(id)?.image.partition(key)?.leader?;
        let leader = self.reach_broker(id, leader)?;
        let state = self.serving(leader)?.replicas.state(key)?;
        let view = &state.view;
        let end = state.last_stable_offset;
        state
            .serving_epoch
            .filter(|_| (view.log_start()..end).contains(&from))?;
        let (reply, response) = oneshot::channel();
        if from < view.local_start() {
            self.read_cold(
                leader,
                key,
                (from, end),
                Isolation::Committed,
                |_, slice| drop(reply.send(slice)),
            )?;
        } else {
            drop(reply.send(Isolation::Committed.read(view, from..end, bytes_max).ok()?));
        }
        Some(response)
    }
}
