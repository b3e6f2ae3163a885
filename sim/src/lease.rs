//! A leader is partitioned from the quorum, and another broker that was already running succeeds
//! it. Nothing in the store notifies the old leader, so only its expired lease keeps it from
//! deleting its successor's objects.

use headwater_log::planted::{self, Bug};
use headwater_log::sim::Survival;

use crate::faults::Weather;
use crate::simulation::Simulation;

/// Time for which both leaders keep running, each with its own garbage collection.
const BOTH_MS: u64 = 1_800_000;

fn cut_off(seed: u64, bug: Option<Bug>) -> Option<String> {
    planted::plant(bug);
    let mut simulation = Simulation::new(seed, false);
    simulation.world.change_weather(Weather::clear);
    (simulation.is_calm, simulation.disk_is_quick) = (true, true);
    (simulation.settings.brokers, simulation.settings.tiering) = (3, true);
    simulation.begin();
    simulation.run_for(600_000);

    let old = simulation.leader.take().unwrap();
    let process = simulation.processes.get_mut(&old).unwrap();
    process.is_deposed = true;
    process.deaf_until_ms = u64::MAX;
    let disk = process.disk.crash(Survival::Everything);
    let successor = simulation.following.remove(&2).unwrap();
    simulation.lead(successor, disk);
    simulation.run_for(BOTH_MS);
    planted::plant(None);
    simulation.failure().map(str::to_owned)
}

#[test]
fn who_is_cut_off_from_the_quorum_deletes_nothing_of_its_successor() {
    for seed in 1..=4 {
        assert_eq!(cut_off(seed, None), None, "seed {seed}");
    }
}

#[test]
fn without_the_lease_it_would() {
    let found: Vec<String> = (1..=4)
        .filter_map(|seed| cut_off(seed, Some(Bug::LeaseIgnored)))
        .collect();
    assert!(
        found
            .iter()
            .any(|finding| finding.contains("which a head names")),
        "{found:?}"
    );
}
