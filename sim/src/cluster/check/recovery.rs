//! The state that a cluster must reach once faults have ended.

use headwater_core::metadata::{AdminState, Partition};
use headwater_log::PartitionKey;

use super::progress::RecoveryProgress;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// Interval between two checks for recovery. It is a prime, so that the checks do not always
/// coincide with a periodic write that is not committed yet.
const POLL_INTERVAL_MS: u64 = 997;

/// Checks one stage of the recovery. The error describes what is still missing.
type Stage = fn(&mut Simulation) -> Result<(), String>;

/// The stages of a recovery, in order. Each requires the earlier ones.
const STAGES: [Stage; 9] = [
    Simulation::have_brokers_recovered,
    Simulation::have_partitions_recovered,
    Simulation::has_mirror_finished,
    Simulation::have_clients_finished,
    |simulation| simulation.check_groups_recovered(),
    Simulation::have_transactions_ended,
    Simulation::have_queues_finished,
    Simulation::has_tier_recovered,
    Simulation::has_compaction_finished,
];

impl Simulation {
    /// Runs the simulation and applies the operator's remedies, until the checks of all stages pass
    /// at the same time.
    pub(in crate::cluster) fn await_recovery(&mut self) {
        let mut progress = RecoveryProgress::default();
        while let Some((stage, missing)) = self.first_incomplete_stage() {
            assert!(
                !self.is_stalled(&mut progress, stage),
                "the recovery makes no progress: {missing}"
            );
            self.note(format_args!("not recovered: {missing}"));
            self.apply_remedies();
            self.run_until(self.now_ms + POLL_INTERVAL_MS);
        }
        self.audit_transactions();
    }

    fn first_incomplete_stage(&mut self) -> Option<(usize, String)> {
        let mut stages = STAGES.iter().enumerate();
        stages.find_map(|(index, stage)| Some((index, stage(self).err()?)))
    }

    fn have_brokers_recovered(&mut self) -> Result<(), String> {
        let image = self.check.image.clone();
        for id in self.machine_ids() {
            let serving = self
                .accepting(id)
                .ok_or_else(|| format!("{id} does not serve"))?;
            if serving.reconciler.image().revision() != image.revision() {
                return Err(format!("{id} has an old image"));
            }
        }
        for broker in image.brokers() {
            let is_gone = self
                .machine_of(broker.id)
                .is_none_or(|it| self.machine(it).is_removed);
            let is_leaving = broker.admin_state == AdminState::Leaving;
            if broker.fenced || broker.is_impaired() || is_leaving || is_gone {
                return Err(format!("{broker:?}"));
            }
        }
        Ok(())
    }

    /// Checks that partitions have leaders, full ISRs and equal replicas.
    fn have_partitions_recovered(&mut self) -> Result<(), String> {
        let image = self.check.image.clone();
        if image.is_cleanup_paused() {
            return Err("cleanup is paused".to_owned());
        }
        if let Some((topic, marker)) = image.deleted_topics().next() {
            return Err(format!("the deletion of {topic} is pending: {marker:?}"));
        }
        for (key, partition) in image.all_partitions() {
            let is_in_sync = partition.isr.len() == partition.replicas.len();
            if partition.leader.is_none() || !is_in_sync || !partition.moving_to.is_empty() {
                return Err(format!("{key:?} is {partition:?}"));
            }
            for id in self.machine_ids() {
                self.has_replica_recovered(id, key, partition)?;
            }
        }
        Ok(())
    }

    fn have_clients_finished(&mut self) -> Result<(), String> {
        if let Some(producer) = self.producers.iter().find(|it| it.is_waiting()) {
            return Err(format!("a producer of {:?} waits", producer.key));
        }
        if self.cursor_producer.iter().any(|it| it.is_waiting()) {
            return Err("the producer with a cursor waits".to_owned());
        }
        for consumer in &self.consumers {
            let key = consumer.key;
            let end = self.check.history(consumer.key).end;
            if consumer.position < end && self.check.image.partition(key).is_some() {
                return Err(format!(
                    "a consumer of {key:?} is at {}, not {end}",
                    consumer.position
                ));
            }
        }
        Ok(())
    }

    /// Checks that a machine holds exactly the committed records, or no log if it has no replica.
    fn has_replica_recovered(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        partition: &Partition,
    ) -> Result<(), String> {
        let history = self.check.history(key);
        if history.is_abandoned {
            return Err(format!("{key:?} needs an operator"));
        }
        let end = history.end;
        let is_internal = history.is_internal;
        let serving = self.serving(id).ok_or("a broker does not serve")?;
        let local = serving.replicas.partitions.get(&key);
        if !partition.replicas.contains(&serving.registration.broker) {
            return local.map_or(Ok(()), |_| Err(format!("{id} keeps the removed {key:?}")));
        }
        let state = local.and_then(|it| Some((it.published()?, it.compared_end.get())));
        let (state, compared_end) = state.ok_or_else(|| format!("{id} has not opened {key:?}"))?;
        if state.view.is_damaged() {
            return Err(format!("{id} has not repaired {key:?}"));
        }
        let ends = [state.high_watermark, state.view.end(), compared_end];
        // Group members keep committing, and followers learn the high watermark a little later.
        if ends == [end; 3] || (is_internal && state.view.end() == end) {
            Ok(())
        } else {
            Err(format!("{id} has {key:?} up to {ends:?}, not {end}"))
        }
    }
}
