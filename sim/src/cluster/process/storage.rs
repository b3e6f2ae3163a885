//! Schedules the reconciler, the shards and their syncers, and executes their outputs.

use headwater_core::groups_topic::DriverInput;
use headwater_core::node::Reconciler;
use headwater_core::replica::{Outcome, Rejection};

use super::replicas::{Effect, Replicas, Reply, ShardThreads};
use super::{Caller, Timer};
use crate::cluster::check::check_open_transactions;
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::simulation::Simulation;
use crate::cluster::transactions::CallOrigin;

impl Simulation {
    pub(super) fn schedule_reconcile(&mut self, id: MachineId) {
        let Some(serving) = self.serving(id) else {
            return;
        };
        if !std::mem::replace(&mut serving.is_reconcile_scheduled, true) {
            let delay_ms_max = if self.rng.below(50) == 0 { 1_000 } else { 10 };
            let delay_ms = self.rng.below(delay_ms_max);
            self.set_timer(id, delay_ms, Timer::Reconcile);
        }
    }

    pub(super) fn reconcile(&mut self, id: MachineId) {
        let image = self
            .metadata(id)
            .expect("the metadata is open")
            .image
            .clone();
        let serving = self.serving(id).expect("the logs are open");
        serving.is_reconcile_scheduled = false;
        self.run_reconciler(id, |reconciler, replicas| {
            reconciler.reconcile(replicas, image);
        });
    }

    /// Runs one iteration of the reconciler's thread.
    pub(super) fn run_reconciler(
        &mut self,
        id: MachineId,
        work: impl FnOnce(&mut Reconciler, &mut Replicas),
    ) {
        let commands = self.with_disk(id, |process| {
            let serving = process.serving.as_mut()?;
            let shards = serving.replicas.shards.iter_mut();
            shards.for_each(ShardThreads::finish_checkpoint);
            work(&mut serving.reconciler, &mut serving.replicas);
            (serving.undecided_count == 0).then(|| {
                let commands = serving.reconciler.commands(&mut serving.replicas);
                serving.undecided_count = commands.len();
                commands
            })
        });
        self.flush(id);
        for command in commands.flatten().unwrap_or_default() {
            self.propose(id, command, Caller::Reconciler);
        }
    }

    pub(super) fn on_reconciler_command_decided(&mut self, id: MachineId) {
        if let Some(serving) = self.serving(id) {
            serving.undecided_count -= 1;
        }
    }

    /// Runs work of a shard's threads, and executes its outputs.
    pub(super) fn run_shard<T>(
        &mut self,
        id: MachineId,
        shard: usize,
        work: impl FnOnce(&mut ShardThreads) -> T,
    ) -> Option<T> {
        let result = self.with_disk(id, |process| {
            Some(work(&mut process.serving.as_mut()?.replicas.shards[shard]))
        });
        self.flush(id);
        result.flatten()
    }

    pub(super) fn step_shard(&mut self, id: MachineId, shard: usize) {
        self.run_shard(id, shard, |threads| {
            threads.finish_checkpoint();
            threads.shard.step();
            threads.needs_step = threads.shard.deadline_ms().is_some();
            threads.is_step_scheduled = false;
        });
    }

    pub(super) fn finish_round(&mut self, id: MachineId, shard: usize) {
        self.run_shard(id, shard, ShardThreads::run_round);
        let delay_ms = self.rng.below(4);
        self.set_timer(id, delay_ms, Timer::WriteMarks(shard));
    }

    pub(super) fn write_marks(&mut self, id: MachineId, shard: usize) {
        self.run_syncer(id, shard, ShardThreads::write_marks);
    }

    /// Runs work of a syncer's thread, which then begins a checkpoint if one is due.
    pub(super) fn run_syncer(&mut self, id: MachineId, shard: usize, work: fn(&mut ShardThreads)) {
        let has_begun = self.run_shard(id, shard, |threads| {
            work(threads);
            threads.begin_checkpoint()
        });
        if has_begun == Some(true) {
            let delay_ms = self.rng.within(1, 50);
            self.set_timer(id, delay_ms, Timer::Checkpoint(shard));
        }
    }

    pub(super) fn finish_checkpoint(&mut self, id: MachineId, shard: usize) {
        self.run_shard(id, shard, ShardThreads::finish_checkpoint);
    }

    /// Executes the outputs of a process's replicas, and schedules the shards that have input.
    pub(in crate::cluster) fn flush(&mut self, id: MachineId) {
        let Some(serving) = self.serving(id) else {
            return;
        };
        let effects = serving.replicas.take_effects();
        let has_effects = !effects.is_empty();
        for effect in effects {
            self.execute(id, effect);
        }
        if has_effects {
            self.send_fetches(id);
            self.send_fetch_responses(id);
            self.propose_for_leaders(id);
        }
        for shard in 0..self.scenario.shard_count {
            let Some(serving) = self.serving(id) else {
                return;
            };
            let threads = &mut serving.replicas.shards[shard];
            if threads.needs_step && !std::mem::replace(&mut threads.is_step_scheduled, true) {
                let delay_ms = self.rng.below(2);
                self.set_timer(id, delay_ms, Timer::ShardStep(shard));
            }
        }
    }

    fn execute(&mut self, id: MachineId, effect: Effect) {
        let may_disk_fail = self.machine(id).may_disk_fail();
        let Some(serving) = self.serving(id) else {
            return;
        };
        match effect {
            Effect::Reply(reply, result) => self.on_reply(id, *reply, result),
            Effect::Published(partition) => {
                serving.replication.wake(&partition);
                let shards = serving.replicas.shards.iter();
                let replicas = shards.filter_map(|it| it.shard.replica(partition.key));
                // Run this check only if the disk cannot fail, because a failed truncation leaves
                // the log unusable until it is opened again.
                if !may_disk_fail {
                    replicas.for_each(|replica| check_open_transactions(id, replica.log()));
                }
                self.observe_replica(id, &partition);
            }
            Effect::Fetch(leader, key, fetch) => {
                serving.replication.queue(leader).submit(key, fetch)
            }
            Effect::StopFetching(leader, key) => serving.replication.queue(leader).forget(key),
            Effect::Propose(key, proposal) => serving.leader_proposals.push(key, proposal),
            Effect::Call(key, call) => _ = self.send_call(id, CallOrigin::Replica(key), *call),
            Effect::RoundStarted(shard) => {
                let latency_ms = self.sync_latency_ms(id);
                self.set_timer(id, latency_ms, Timer::RoundDone(shard));
            }
            Effect::Reconciled(event) => self.observe_reconcile_event(id, event),
            Effect::ReplicaAdded => serving.replication.on_replica_added(&serving.replicas),
        }
    }

    fn on_reply(&mut self, id: MachineId, reply: Reply, result: Result<Outcome, Rejection>) {
        match reply {
            Reply::GroupAppend(partition) => {
                self.push_to_coordinator(id, partition, DriverInput::Appended(result.map(drop)))
            }
            Reply::GroupLogStart => {}
            Reply::Mirrored(append) => append.complete(result.map(drop)),
            Reply::Marker(key, requester) => {
                self.on_marker_appended(id, key, *requester, result.ok())
            }
            Reply::Produce(request) => {
                let result = self.on_appended(id, &request, result);
                self.respond_to_producer(id, request, result);
            }
            Reply::Forwarded(request, batch) => {
                let result = self.on_appended(id, &request, result);
                self.complete_forwarded(id, batch, result);
            }
            Reply::DeleteRecords(key, before) => self.on_records_deleted(id, key, before, result),
        }
    }

    fn propose_for_leaders(&mut self, id: MachineId) {
        if let Some(serving) = self.serving(id).filter(|it| !it.is_proposing)
            && let Some(command) = serving
                .leader_proposals
                .take_command(serving.registration.broker)
        {
            serving.is_proposing = true;
            self.propose(id, command, Caller::Leaders);
        }
    }

    pub(super) fn on_leader_proposal_decided(&mut self, id: MachineId) {
        if let Some(serving) = self.serving(id) {
            serving.is_proposing = false;
            self.propose_for_leaders(id);
        }
    }

    /// Fails the pending requests and exits, as the broker does after a storage failure.
    pub(super) fn exit_if_storage_failed(&mut self, id: MachineId) {
        let Some(serving) = self.serving(id).filter(|it| it.storage.has_failed()) else {
            return;
        };
        let reason = serving.storage.failure().unwrap_or_default();
        self.note(format_args!("the storage of {id} has failed: {reason}"));
        let process = self.machine(id).process.as_ref();
        let is_stopping = process.is_some_and(|it| it.shutdown.is_some());
        assert!(
            // A full disk alone must not stop a broker. It may fail only after an I/O error, or
            // while it shuts down.
            self.machine(id).faults.has_disk_error
                || (is_stopping && self.machine(id).may_disk_fail()),
            "{id} has failed: {reason}"
        );
        for shard in 0..self.scenario.shard_count {
            self.run_shard(id, shard, |threads| {
                threads.finish_checkpoint();
                threads.shard.on_storage_failed();
                threads.shard.step();
            });
        }
        self.exit(id, Exit::Process);
    }
}
