//! Discards and re-replicates damaged replicas, modelled on
//! `broker/src/metadata/reconcile/repair.rs`.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, RepairAction, ReplicaHealth, ReportReplicas};
use headwater_core::replica::{Disposal, LogMatch};

use super::simulation::Simulation;

impl Simulation {
    /// Marks one of the broker's replicas as damaged. Returns whether it had one.
    pub(super) fn damage_replica(&mut self, id: BrokerId) -> bool {
        let any = self.rng.bits() as usize;
        let slot = self.storage(id).and_then(|storage| {
            let place = any.checked_rem(storage.slots.len())?;
            storage.slots.values_mut().nth(place)
        });
        slot.map(|slot| slot.condition = ReplicaHealth::Damaged)
            .is_some()
    }

    /// Deletes or resets the logs for which that is safe. No fault here may make a leader lack committed records.
    pub(super) fn dispose(&mut self, id: BrokerId) {
        let Some(storage) = self.storage(id) else {
            return;
        };
        let slots = storage.slots.iter();
        let due = slots.filter_map(|(key, slot)| {
            let agreement = slot.replica.log_match();
            let is_rejected = matches!(agreement, LogMatch::LeaderMissingRecords { .. });
            assert!(!is_rejected, "{id} has {agreement:?} in {key:?}");
            Some((
                *key,
                Disposal::decide(storage.image.partition(*key)?, id, agreement),
            ))
        });
        for (key, disposal) in due.collect::<Vec<_>>() {
            let is_disk_idle = self
                .storage(id)
                .expect("the broker is running")
                .rounds
                .are_idle();
            match disposal {
                Disposal::Delete if is_disk_idle => drop(self.delete_replica(id, key)),
                Disposal::Reset if is_disk_idle => self.reopen_empty(id, key),
                Disposal::Keep | Disposal::Delete | Disposal::Reset => {}
            }
        }
    }

    /// Takes the next step for every damaged or offline replica of a broker.
    pub(super) fn repair(&mut self, id: BrokerId) {
        let Some(broker) = self.process(id).and_then(|process| process.peer()) else {
            return;
        };
        let storage = self.storage(id).expect("it has registered");
        let (image, slots) = (storage.image.clone(), storage.slots.iter());
        let all: Vec<_> = slots.map(|(key, slot)| (*key, slot.condition)).collect();
        let mut conditions = Vec::new();
        for (key, condition) in all {
            let is_disk_idle = self
                .storage(id)
                .expect("the broker is running")
                .rounds
                .are_idle();
            match image.next_repair_step(key, id, condition) {
                Some(
                    RepairAction::YieldLeadership
                    | RepairAction::TakeOffline
                    | RepairAction::BringOnline,
                ) => {
                    conditions.push((key, condition));
                }
                Some(RepairAction::Discard) if is_disk_idle => self.reopen_empty(id, key),
                Some(RepairAction::Discard) | None => {}
            }
        }
        if !conditions.is_empty() {
            let report = ReportReplicas { broker, conditions };
            self.propose(id, &Command::ReportReplicas(report));
        }
    }
}
