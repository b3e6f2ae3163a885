//! Provokes the loss of committed records, in user topics and in the groups topic. First, one
//! broker is isolated and falls behind. Second, a partition's in-sync replicas are isolated just as
//! that broker returns. Third, an operator elects the stale broker as the leader.

use headwater_core::ids::BrokerId;
use headwater_core::placement::Operation;

use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// The duration of the isolation, which is long enough for a failover and some transactions.
const ISOLATION_MS: u64 = 9_000;

impl Simulation {
    /// Takes the next step towards an unclean election: isolates one broker, isolates a partition's
    /// in-sync replicas when that broker is about to return, or elects a live replica of each
    /// partition that has no leader.
    pub(super) fn elect_stale_replica(&mut self, id: MachineId) -> Option<()> {
        let image = self.check.image.clone();
        let is_live = |id: &BrokerId| image.broker(*id).is_some_and(|broker| !broker.fenced);
        for (partition, state) in image.all_partitions() {
            if let (None, Some(broker)) =
                (state.leader, state.replicas.iter().copied().find(is_live))
            {
                self.submit_operation(id, Operation::ElectUncleanLeader { partition, broker });
            }
        }
        let return_ms = |id: MachineId| self.machine(id).faults.disturbed_until_ms;
        let mut away = self.machine_ids();
        away.retain(|id| return_ms(*id) > self.now_ms);
        let victims = match away[..] {
            [] if image.groups_topic().is_some()
                && image.brokers().all(|broker| !broker.fenced) =>
            {
                vec![self.random_broker()?]
            }
            [stale] if return_ms(stale) <= self.now_ms + self.scenario.action_interval_ms_max => {
                let stale = self.machine(stale).broker?;
                let (_, partition) = image.all_partitions().find(|(_, partition)| {
                    partition.replicas.contains(&stale)
                        && !partition.isr.contains(&stale)
                        && self.rng.below(2) == 0
                })?;
                partition.isr.clone()
            }
            _ => return None,
        };
        for broker in victims {
            let victim = self.machine_of(broker)?;
            self.note(format_args!("{victim} is isolated"));
            self.inject(Fault::Isolation, victim, self.now_ms + ISOLATION_MS);
        }
        Some(())
    }
}
