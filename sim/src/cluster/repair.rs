//! Damaged replicas are discarded and copied again, as `broker/src/metadata/reconcile/repair.rs` has it.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, Condition, Repair, ReportReplicas};
use headwater_core::replica::Input;

use super::simulation::Simulation;

impl Simulation {
    /// Whether the broker had a replica to be damaged.
    pub(super) fn damage_replica(&mut self, id: BrokerId) -> bool {
        let any = self.rng.bits() as usize;
        let slot = self.storage(id).and_then(|storage| {
            let place = any.checked_rem(storage.slots.len())?;
            storage.slots.values_mut().nth(place)
        });
        slot.map(|slot| slot.condition = Condition::Damaged)
            .is_some()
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
            let is_disk_idle = self.storage(id).expect("it goes on").rounds.are_idle();
            match image.repair(key, id, condition) {
                Some(Repair::GiveWay | Repair::TakeOffline | Repair::BringOnline) => {
                    conditions.push((key, condition));
                }
                Some(Repair::Discard) if is_disk_idle => {
                    self.note(format_args!("{id} discards {key:?}"));
                    self.turn(id, key, vec![Input::Abandon]);
                    self.reopen_empty(id, key);
                }
                Some(Repair::Discard) | None => {}
            }
        }
        if !conditions.is_empty() {
            let report = ReportReplicas { broker, conditions };
            self.propose(id, &Command::ReportReplicas(report));
        }
    }
}
