//! Checks each round of the balancer, and that it converges and then moves nothing. The checks use
//! no code of the planner.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AdminState, Command, Image, Impairment};
use headwater_core::placement::{BalancerConfig, BalancerStatus, LoadReports};

use super::loads::{NOISE_PERIOD_MS, Workload};
use crate::cluster::simulation::Simulation;

/// Enough for the rounds of two moves that the smallest budget allows.
const CONVERGENCE_PERIODS_MAX: u64 = 10;
/// The default threshold, plus an allowance for the noise.
const LEVEL_MAX: f64 = 1.12;
/// A move counts as helpful if its target stays this far below the source's former level. That is
/// the balancer's margin, plus an allowance for the noise.
const LEVEL_GAIN_MIN: f64 = 0.08;

impl Simulation {
    /// Runs a recovered cluster until its balancer has been idle for a whole period of the noise.
    /// The result must be balanced, and must then survive another period and a new balancer.
    pub(in crate::cluster) fn await_balance(&mut self) {
        let Some(workload) = self.workload() else {
            return;
        };
        // The administrator takes tokens for stops that never happen, and a token pauses the balancer.
        if let Some(token) = self.check.image.disruption_token()
            && let Some(id) = self.random_accepting_machine()
        {
            let broker = token.broker;
            self.submit_command(id, Command::ReturnDisruptionToken { broker });
        }
        let has_converged = (0..CONVERGENCE_PERIODS_MAX).any(|_| self.is_balancer_idle());
        let balancers = self.balancers.running.values();
        let statuses: Vec<_> = balancers.map(|(it, _)| it.status()).collect();
        assert!(
            has_converged,
            "the balancer does not converge: {statuses:?}"
        );
        let noiseless = Workload {
            time_ms: None,
            ..workload
        };
        check_disks(&self.check.image, noiseless);
        check_leaders(&self.check.image, noiseless);
        self.balancers.running.clear();
        assert!(
            self.is_balancer_idle(),
            "the balancer moves again after it has converged"
        );
        self.await_recovery();
    }

    /// Runs one period of the noise, and returns whether it passed without a round or a pause.
    fn is_balancer_idle(&mut self) -> bool {
        const STEP_MS: u64 = 500;
        let round_count = self.balancers.round_count;
        let is_watching = |status| {
            use BalancerStatus::{Balanced, Constrained, Observing};
            matches!(status, Balanced | Constrained | Observing)
        };
        let mut has_watched = true;
        // The period can begin within a pattern, which is then seen in full only a period later.
        for _ in 0..NOISE_PERIOD_MS * 4 / 3 / STEP_MS {
            self.run_until(self.now_ms + STEP_MS);
            let mut balancers = self.balancers.running.values();
            has_watched &= balancers.any(|(it, _)| is_watching(it.status()));
        }
        has_watched && self.balancers.round_count == round_count
    }
}

/// Checks a round against the image and the reports from which it was planned.
pub(super) fn check_round(
    image: &Image,
    reports: &LoadReports,
    command: &Command,
    config: BalancerConfig,
) {
    let Command::MoveReplicas(round) = command else {
        panic!("the balancer proposes {command:?}");
    };
    if round.moves.iter().all(|it| it.replicas.is_empty()) {
        let is_full = |id: &BrokerId| {
            let broker = image.broker(*id);
            broker.is_some_and(|it| it.impairment == Some(Impairment::DiskFull))
        };
        for item in &round.moves {
            let targets = &image
                .partition(item.partition)
                .expect("it exists")
                .moving_to;
            assert!(targets.iter().any(is_full), "{item:?} cancels a sound move");
        }
        return;
    }
    let is_moving = image.all_partitions().any(|it| !it.1.moving_to.is_empty());
    assert!(!is_moving, "a round starts during other moves");
    for broker in image.brokers().filter(|it| it.replica_count > 0) {
        let is_active = !broker.fenced && broker.admin_state == AdminState::Active;
        assert!(is_active, "a round starts despite {broker:?}");
    }
    let rejection = image.clone().apply(command).err();
    assert_eq!(rejection, None, "the round is invalid");
    let (mut copied, mut copy_count) = (BTreeMap::<BrokerId, u64>::new(), 0);
    for item in &round.moves {
        let before = &image.partition(item.partition).expect("it exists").replicas;
        assert!(
            rack_count(image, &item.replicas) >= rack_count(image, before),
            "{item:?} leaves a rack of {before:?}"
        );
        let live = reports.iter();
        let live = live.filter(|(id, _)| image.broker(**id).is_some_and(|it| !it.fenced));
        let loads = live.filter_map(|(_, report)| report.replicas.get(&item.partition));
        let size_bytes = loads.map(|it| it.size_bytes).max().expect("it is reported");
        for new in item.replicas.iter().filter(|id| !before.contains(id)) {
            *copied.entry(*new).or_default() += size_bytes;
            copy_count += 1;
        }
    }
    for (broker, bytes) in &copied {
        assert!(
            *bytes < reports[broker].free_bytes,
            "{round:?} fills broker {broker}"
        );
    }
    let fits = copy_count <= config.moves_max && copied.values().sum::<u64>() <= config.bytes_max;
    // One move or swap may exceed the budget.
    assert!(fits || copy_count <= 2, "{round:?} exceeds {config:?}");
}

/// Checks that no broker above the threshold has a replica whose move would help.
fn check_disks(image: &Image, workload: Workload) {
    let ids = || image.brokers().map(|broker| broker.id);
    let used = |id| workload.disk_bytes(image, id) as f64;
    let capacity = |id| workload.capacity_bytes(id) as f64;
    let mean = ids().map(used).sum::<f64>() / ids().map(capacity).sum::<f64>();
    let level = |id, added: f64| (used(id) + added) / capacity(id) / mean;
    for (key, partition) in image.all_partitions() {
        let size = workload.partition(key).size_bytes as f64;
        let is_overloaded = |id: &&BrokerId| size > 0.0 && level(**id, 0.0) > LEVEL_MAX;
        for &from in partition.replicas.iter().filter(is_overloaded) {
            for to in ids().filter(|id| !partition.replicas.contains(id)) {
                let helps = level(to, 0.0) <= 1.0
                    && level(to, size) <= level(from, 0.0) - LEVEL_GAIN_MIN
                    && used(to) + size < 0.85 * capacity(to)
                    && keeps_spread(image, &partition.replicas, from, to);
                assert!(!helps, "{key:?} should move from broker {from} to {to}");
            }
        }
    }
}

/// Checks that no broker above the threshold leads a partition whose transfer would help.
fn check_leaders(image: &Image, workload: Workload) {
    let rate = |key| workload.partition(key).leader_bytes_per_second as f64;
    let mut traffic: BTreeMap<_, f64> = image.brokers().map(|it| (it.id, 0.0)).collect();
    for (key, partition) in image.all_partitions() {
        *traffic.entry(partition.replicas[0]).or_default() += rate(key);
    }
    let mean = traffic.values().sum::<f64>() / traffic.len() as f64;
    for (key, partition) in image.all_partitions().filter(|(key, _)| rate(*key) > 0.0) {
        let level = traffic[&partition.replicas[0]] / mean;
        for to in &partition.replicas[1..] {
            let helps = level > LEVEL_MAX
                && traffic[to] <= mean
                && (traffic[to] + rate(key)) / mean <= level - LEVEL_GAIN_MIN;
            assert!(!helps, "broker {to} should lead {key:?}");
        }
    }
}

/// Returns a broker's rack. A broker without one counts as a rack of its own.
fn rack(image: &Image, id: BrokerId) -> String {
    let rack = image.broker(id).map(|broker| broker.rack.clone());
    rack.filter(|it| !it.is_empty())
        .unwrap_or_else(|| id.to_string())
}

fn rack_count(image: &Image, replicas: &[BrokerId]) -> usize {
    let racks: BTreeSet<_> = replicas.iter().map(|id| rack(image, *id)).collect();
    racks.len()
}

fn keeps_spread(image: &Image, replicas: &[BrokerId], from: BrokerId, to: BrokerId) -> bool {
    let others_in_rack_of = |broker| {
        let others = replicas.iter().filter(|id| **id != from);
        let rack_of_broker = rack(image, broker);
        others
            .filter(|id| rack(image, **id) == rack_of_broker)
            .count()
    };
    others_in_rack_of(to) <= others_in_rack_of(from)
}
