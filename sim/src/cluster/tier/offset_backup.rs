//! Runs the backups of committed offsets, in place of `broker/service/src/group/backup.rs`.

use std::sync::Arc;

use headwater_core::coordinator;
use headwater_core::group::{GroupOffsets, LogEnds, Response};
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::Image;
use headwater_tier::{GroupListings, OffsetBackups, Tier, TierState};

use super::runtime::Runtime;
use crate::cluster::BUILT_IN_DEFAULTS;
use crate::cluster::groups::list_all;
use crate::cluster::machine::MachineId;
use crate::cluster::process::{Process, ProcessId};
use crate::cluster::scenario::RECOVERY_POINT_MS;
use crate::cluster::simulation::Simulation;

const LIST_TIMEOUT_MS: u64 = 100;

struct BackupTask {
    runtime: Runtime,
    process: ProcessId,
    own_id: BrokerId,
    tier: Arc<Tier>,
    state: Arc<TierState>,
    backups: OffsetBackups,
}

impl BackupTask {
    async fn run(mut self) {
        loop {
            self.runtime
                .sleep(RECOVERY_POINT_MS / 4 - LIST_TIMEOUT_MS)
                .await;
            self.run_round().await;
        }
    }

    async fn run_round(&mut self) -> Option<()> {
        let mut listings = self.list_groups().await?;
        let image = self.call(Simulation::accepting_image).await?;
        self.backups.select(&mut listings, &image, self.own_id);
        if listings.is_empty() {
            return None;
        }
        let log_ends = self.read_log_ends(&image).await?;
        let confirm_lease = self.call(|simulation, id| {
            let image = simulation.accepting_image(id)?;
            let process = simulation.process(id)?;
            let now = process.clock.now();
            process
                .session
                .has_lease(now.monotonic_ms)
                .then_some((image, now.wall_ms))
        });
        let (image, wall_ms) = confirm_lease.await?;
        if self.state.has_lost_ownership() {
            return None;
        }
        self.backups
            .write(&self.tier, &image, listings, log_ends, wall_ms)
            .await
            .ok()
    }

    /// Runs `work` a little later, unless the process has exited.
    async fn call<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Simulation, MachineId) -> Option<T> + Send + 'static,
    ) -> Option<T> {
        let process = self.process;
        let call = self
            .runtime
            .call(self.runtime.within(0, 5), move |simulation| {
                simulation
                    .is_running(process)
                    .then(|| work(simulation, process.machine))?
            });
        call.await
    }

    async fn list_groups(&self) -> Option<GroupListings> {
        let own_id = self.own_id;
        let requests = self.call(move |simulation, id| {
            let image = simulation.accepting_image(id)?;
            let partitions = (0..GROUPS_TOPIC_PARTITIONS).map(PartitionIdx);
            let led = partitions.filter(|partition| {
                coordinator::coordinator_of(&image, *partition) == Some(own_id)
            });
            Some(Vec::from_iter(led.map(|partition| {
                (
                    partition.0,
                    simulation.call_coordinator(id, partition, list_all),
                )
            })))
        });
        let responses = requests.await?;
        self.runtime.sleep(LIST_TIMEOUT_MS).await;
        let mut listings = GroupListings::new();
        for (partition, mut response) in responses {
            if let Ok(Some(Ok(Response::Groups(groups)))) = response.try_recv() {
                listings.insert(partition, groups.iter().map(GroupOffsets::from).collect());
            }
        }
        Some(listings)
    }

    async fn read_log_ends(&self, image: &Image) -> Option<LogEnds> {
        let mut ends = self
            .call(|simulation, id| local_ends(simulation.process(id)?))
            .await?;
        let brokers: Vec<BrokerId> = image.brokers().map(|broker| broker.id).collect();
        for broker in brokers {
            if broker == self.own_id {
                continue;
            }
            let report = self.call(move |simulation, id| {
                let target = simulation.resolve(id, broker)?;
                if simulation.is_cut(id, target) || simulation.remaining_pause_ms(target).is_some()
                {
                    return None;
                }
                Some(local_ends(simulation.process(target)?)?.into_report())
            });
            if let Some(report) = report.await {
                ends.merge(LogEnds::from_report(&report).expect("a broker has encoded the report"));
            }
        }
        Some(ends)
    }
}

fn local_ends(process: &Process) -> Option<LogEnds> {
    let (metadata, serving) = process.metadata.as_ref().zip(process.serving.as_ref())?;
    let leader_end = |key| serving.replicas.state(key)?.leader_end();
    Some(LogEnds::local(
        &metadata.image,
        &BUILT_IN_DEFAULTS,
        false,
        leader_end,
    ))
}

impl Simulation {
    /// Starts a process's backups of offsets. Its tier driver must have started already.
    pub(in crate::cluster) fn start_offset_backups(&mut self, id: MachineId) -> Option<()> {
        let process = self.process(id)?.id;
        let own_id = self.metadata(id)?.own_id;
        let world = self.tier_world();
        let task = BackupTask {
            runtime: world.runtime.clone(),
            process,
            own_id,
            tier: world.processes[&process].tier.clone(),
            state: world.processes[&process].state.clone(),
            backups: OffsetBackups::default(),
        };
        self.spawn_tier_task(Some(process), task.run());
        Some(())
    }
}
