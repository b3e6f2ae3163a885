//! Each broker's self-check, modelled on `broker/src/program/startup/monitor.rs`.

use headwater_core::ids::BrokerId;
use headwater_core::monitor::{Monitor, Observation};

use super::simulation::Simulation;

impl Simulation {
    pub(super) fn monitor(&mut self, id: BrokerId) {
        let now_ms = self.now_ms;
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        let Some(process) = broker.process.as_mut() else {
            return;
        };
        let Some(own) = process.peer() else {
            return;
        };
        let context = process.turn_context(now_ms);
        let mut seen = Observation {
            now_ms: context.now.monotonic_ms,
            session_expired: context.lease_expired,
            disk_full: context.storage_full,
            ..Observation::default()
        };
        for slot in process.storage().expect("it is open").slots.values() {
            slot.replica.add_lags(seen.now_ms, &mut seen.followers);
        }
        let image = process.quorum.image().clone();
        let monitor = process
            .monitor
            .get_or_insert_with(|| Monitor::new(own, true));
        let targets = monitor.probe_targets(&image).into_iter();
        let probes = targets.map(|to| (to, self.network.carries_records(id, to)));
        seen.probes = probes.collect();
        if let Some(command) = monitor.step(&image, &seen) {
            self.propose(id, &command);
        }
    }
}
