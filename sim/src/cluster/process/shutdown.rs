//! A clean shutdown: transfers leaderships, completes the pending requests and closes the logs.

use headwater_core::node::shutdown_command;
use headwater_core::quorum::Context;

use super::{Caller, Process, Timer};
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::simulation::Simulation;

const POLL_INTERVAL_MS: u64 = 20;

#[derive(Clone, Copy)]
pub(in crate::cluster) struct Shutdown {
    stage: Stage,
    deadline_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    TransferringPartitions,
    TransferringQuorum,
    /// The process is killed if its requests are not complete by the deadline.
    Draining,
}

impl Shutdown {
    pub(super) fn rejects_clients(self) -> bool {
        self.stage == Stage::Draining
    }
}

impl Simulation {
    /// Returns whether a shutdown has begun.
    pub(in crate::cluster) fn begin_shutdown(&mut self, id: MachineId) -> bool {
        let is_serving = |it: &&mut Process| it.serving.is_some() && it.shutdown.is_none();
        let Some(process) = self.process(id).filter(is_serving) else {
            return false;
        };
        let metadata = process.metadata.as_ref().expect("the metadata is open");
        if let Some(command) = shutdown_command(&metadata.image, metadata.own_id) {
            self.propose(id, command, Caller::Background);
        }
        self.enter_stage(id, Stage::TransferringPartitions, 3_000);
        self.set_timer(id, POLL_INTERVAL_MS, Timer::Shutdown);
        true
    }

    fn enter_stage(&mut self, id: MachineId, stage: Stage, timeout_ms: u64) {
        let deadline_ms = self.now_ms + timeout_ms;
        let process = self.process(id).expect("the process is running");
        process.shutdown = Some(Shutdown { stage, deadline_ms });
    }

    pub(super) fn advance_shutdown(&mut self, id: MachineId) {
        self.set_timer(id, POLL_INTERVAL_MS, Timer::Shutdown);
        let (now_ms, random) = (self.now_ms, self.rng.bits());
        let process = self.process(id).expect("the process is running");
        let shutdown = process.shutdown.expect("the shutdown has begun");
        let is_late = shutdown.deadline_ms <= now_ms;
        let metadata = process.metadata.as_mut().expect("the metadata is open");
        let shards = &mut process
            .serving
            .as_mut()
            .expect("the logs are open")
            .replicas
            .shards;
        let is_fenced = shutdown_command(&metadata.image, metadata.own_id).is_none();
        let has_successor = metadata
            .status
            .leader
            .is_some_and(|it| it != metadata.own_id);
        match shutdown.stage {
            Stage::TransferringPartitions if is_late || is_fenced => {
                let now_ms = process.clock.now().monotonic_ms;
                let is_transferring = metadata.driver.resign(&Context { now_ms, random });
                let timeout_ms = if is_transferring { 2_000 } else { 0 };
                self.enter_stage(id, Stage::TransferringQuorum, timeout_ms);
                self.wake_metadata(id);
            }
            Stage::TransferringQuorum if is_late || has_successor => {
                shards.iter_mut().for_each(|it| it.shard.begin_stop());
                self.enter_stage(id, Stage::Draining, 10_000);
            }
            Stage::Draining if shards.iter().all(|it| it.shard.is_drained()) => self.close_logs(id),
            Stage::Draining if is_late => self.exit(id, Exit::Process),
            Stage::TransferringPartitions | Stage::TransferringQuorum | Stage::Draining => {}
        }
    }

    fn close_logs(&mut self, id: MachineId) {
        self.machine_mut(id).record_log_ends();
        let closed = self.with_disk(id, |process| -> anyhow::Result<()> {
            let serving = process.serving.as_mut().expect("the logs are open");
            for threads in &mut serving.replicas.shards {
                threads.write_marks();
                threads.finish_checkpoint();
                threads.shard.close_all()?;
            }
            anyhow::ensure!(!serving.storage.has_failed(), "the storage has failed");
            Ok(process
                .identity
                .mark_clean(process.clock.trusted_wall_ms())?)
        });
        match closed {
            None => return,
            Some(Ok(())) => self.check.counts.count("clean shutdowns"),
            Some(Err(error)) => assert!(self.machine(id).may_disk_fail(), "{id}: {error:#}"),
        }
        self.exit(id, Exit::Process);
    }
}
