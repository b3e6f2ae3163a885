//! Runs the production balancer on every broker that considers itself the quorum's leader.

mod check;
mod loads;

use std::collections::BTreeMap;

use headwater_core::placement::{
    BalancePolicy, Balancer, BalancerStatus, LoadReports, Loads, Pause,
};

use self::loads::Workload;
use super::machine::MachineId;
use super::process::{Caller, ProcessId};
use super::simulation::{Phase, Simulation};

/// While faults last, all loads are drawn anew at this interval.
const GENERATION_MS: u64 = 15_000;

#[derive(Default)]
pub(super) struct Balancers {
    /// Each keeps a broker's last report if the broker does not respond.
    running: BTreeMap<ProcessId, (Balancer, LoadReports)>,
    generation: u64,
    round_count: u64,
}

impl Simulation {
    fn workload(&self) -> Option<Workload> {
        Some(Workload {
            scenario: self.scenario.balance?,
            generation: self.balancers.generation,
            time_ms: Some(self.now_ms),
        })
    }

    pub(super) fn tick_balancers(&mut self) {
        if self.phase == Phase::Faults {
            self.balancers.generation = self.now_ms / GENERATION_MS;
        }
        let Some(workload) = self.workload() else {
            return;
        };
        let mut previous = std::mem::take(&mut self.balancers.running);
        for id in self.machine_ids() {
            let Some(process) = self.leading_process(id) else {
                continue;
            };
            let new = || (Balancer::new(workload.scenario.config), LoadReports::new());
            let (mut balancer, mut reports) = previous.remove(&process).unwrap_or_else(new);
            if self.remaining_pause_ms(id).is_none() {
                self.tick_balancer(id, workload, &mut balancer, &mut reports);
            }
            self.balancers.running.insert(process, (balancer, reports));
        }
    }

    fn leading_process(&mut self, id: MachineId) -> Option<ProcessId> {
        let process = self.process(id).filter(|it| it.serving.is_some())?;
        let metadata = process.metadata.as_ref()?;
        let leads = !metadata.has_quorum() || metadata.status.leader == Some(metadata.own_id);
        leads.then_some(process.id)
    }

    fn tick_balancer(
        &mut self,
        id: MachineId,
        workload: Workload,
        balancer: &mut Balancer,
        reports: &mut LoadReports,
    ) {
        let now = self.process(id).expect("the process runs").clock.now();
        for other in self.machine_ids() {
            let is_reachable = !self.is_cut(id, other) && !self.is_cut(other, id);
            if is_reachable
                && self.remaining_pause_ms(other).is_none()
                && let Some(serving) = self.serving(other)
            {
                let image = serving.reconciler.image();
                let broker = serving.registration.broker;
                reports.insert(broker, workload.report(image, broker, now.monotonic_ms));
            }
        }
        let image = self.metadata(id).expect("it is open").image.clone();
        let loads = Loads::new(&image, reports, now);
        let command = balancer.tick(&image, loads.as_ref(), &BalancePolicy::default(), now);
        self.check.counts.count(label(balancer.status()));
        if let Some(command) = command {
            check::check_round(&image, reports, &command, workload.scenario.config);
            self.balancers.round_count += 1;
            self.check.counts.count(match self.phase {
                Phase::Faults => "balancer: rounds during faults",
                _ => "balancer: rounds after faults",
            });
            self.propose(id, command, Caller::Background);
        }
    }
}

fn label(status: BalancerStatus) -> &'static str {
    match status {
        BalancerStatus::Starting => "balancer ticks: starting",
        BalancerStatus::Balanced => "balancer ticks: balanced",
        BalancerStatus::Constrained => "balancer ticks: constrained",
        BalancerStatus::Observing => "balancer ticks: observing",
        BalancerStatus::Moving => "balancer ticks: moving",
        BalancerStatus::Paused(Pause::BrokerUnavailable(_)) => "balancer ticks: broker unavailable",
        BalancerStatus::Paused(Pause::Upgrading) => "balancer ticks: upgrading",
        BalancerStatus::Paused(Pause::OtherMoves) => "balancer ticks: other moves",
        BalancerStatus::Paused(Pause::LoadUnknown(_)) => "balancer ticks: load unknown",
    }
}
