//! Measures the metadata work of a large cluster.
//!
//! Every broker runs the production quorum, image and reconciler, and receives encoded messages.
//! Replicas have no logs: a follower catches up at once. CPU time is measured, but does not advance
//! virtual time, so a run is deterministic.

mod cluster;
mod cost;
mod loads;
mod node;
mod replicas;

use std::time::Duration;

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Command, CreateTopic, Image, TopicConfig};
use headwater_core::names::TopicName;
use headwater_core::placement::{
    BalancePolicy, Balancer, BalancerConfig, Loads, Operation, rebalance_by_load,
};
use headwater_log::Now;
use uuid::Uuid;

use self::cluster::Cluster;
pub use self::cost::Cost;

const REPLICATION_FACTOR: usize = 3;
const RACK_COUNT: u32 = 3;
/// Concurrent requests of the client that creates the topics.
const CREATIONS_IN_FLIGHT: usize = 16;
const IDLE_MS: u64 = 10_000;

/// Returns the CPU time of the calling thread.
pub type CpuClock = fn() -> Duration;

#[derive(Clone, Copy, Debug)]
pub struct Size {
    pub brokers: u32,
    pub topics: u32,
    pub partitions_per_topic: u32,
}

/// Takes a cluster through its life, and reports the cost of each phase.
///
/// # Panics
/// If a phase does not complete, or leaves a broker with a wrong image or role.
pub fn run(size: Size, clock: CpuClock, mut report: impl FnMut(&'static str, Cost)) {
    let mut cluster = Cluster::form(clock);
    cluster.add_brokers(size.brokers - 1);
    report("form the cluster", cluster.finish_phase());

    create_topics(&mut cluster, size);
    report("create the topics", cluster.finish_phase());

    cluster.run_for(IDLE_MS);
    report("idle for 10 s", cluster.finish_phase());

    let failed = cluster.kill_leader();
    cluster.settle();
    assert_eq!(leader_count(&cluster.image(), failed), 0);
    report("the quorum's leader fails", cluster.finish_phase());

    cluster.restart(failed);
    let peer = cluster.image().broker(failed).expect("registered").peer();
    cluster.execute([Command::ReclaimLeadership(peer)]);
    assert_fully_replicated(&cluster.image());
    report("it returns", cluster.finish_phase());

    cluster.add_brokers(1);
    report("a broker joins", cluster.finish_phase());

    cluster.operate(Operation::Drain(failed));
    assert_eq!(leader_count(&cluster.image(), failed), 0);
    report("drain a broker", cluster.finish_phase());

    cluster.operate(Operation::Decommission(failed));
    assert!(cluster.image().is_retired(failed));
    assert_fully_replicated(&cluster.image());
    report("decommission it", cluster.finish_phase());

    cluster.plan(Operation::Rebalance);
    report("plan a rebalance", cluster.finish_phase());

    let reports = loads::skewed_reports(&cluster.image());
    let policy = BalancePolicy::default();
    let now = Now {
        monotonic_ms: 0,
        wall_ms: 0,
    };
    cluster.measure_planning(|image| {
        let loads = Loads::new(image, &reports, now).expect("all brokers have reported");
        let planned = rebalance_by_load(image, &loads, &policy).expect("the plan is valid");
        assert!(!planned.commands.is_empty());
    });
    report("plan it by skewed loads", cluster.finish_phase());

    let mut balancer = Balancer::new(BalancerConfig::default());
    cluster.measure_planning(|image| {
        let loads = Loads::new(image, &reports, now);
        balancer.tick(image, loads.as_ref(), &policy, now)
    });
    report("a tick of the balancer", cluster.finish_phase());
}

fn create_topics(cluster: &mut Cluster, size: Size) {
    let create = |number: u32| {
        Command::CreateTopic(CreateTopic {
            id: TopicId(Uuid::from_u128(number.into())),
            name: TopicName::parse(&format!("topic-{number}"), "default").expect("a valid name"),
            default_namespace: "default".to_owned(),
            partition_count: size.partitions_per_topic,
            replication_factor: Some(REPLICATION_FACTOR as u32),
            assignments: Vec::new(),
            config: TopicConfig::default(),
            create_time_ms: 0,
        })
    };
    let commands: Vec<Command> = (1..=size.topics).map(create).collect();
    for commands in commands.chunks(CREATIONS_IN_FLIGHT) {
        cluster.execute(commands.iter().cloned());
    }
    assert_eq!(cluster.image().topic_count(), commands.len());
}

fn leader_count(image: &Image, broker: BrokerId) -> usize {
    let partitions = image.all_partitions();
    let leaders = partitions.map(|(_, it)| it.leader.expect("every partition has a leader"));
    leaders.filter(|leader| *leader == broker).count()
}

fn assert_fully_replicated(image: &Image) {
    for (key, partition) in image.all_partitions() {
        let counts = [partition.replicas.len(), partition.isr.len()];
        assert_eq!(counts, [REPLICATION_FACTOR; 2], "{key:?}: {partition:?}");
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_failure_and_a_return_take_no_more_entries_with_more_partitions() {
        for partitions_per_topic in [10, 100] {
            let size = Size {
                brokers: 9,
                topics: 5,
                partitions_per_topic,
            };
            let mut entries = BTreeMap::new();
            run(size, Duration::default, |phase, cost| {
                entries.insert(phase, cost.entries);
            });
            assert_eq!(entries["idle for 10 s"], 0);
            // The new leader's no-op, and the fence.
            assert_eq!(entries["the quorum's leader fails"], 2);
            assert!(entries["it returns"] <= 2 * u64::from(size.brokers));
        }
    }
}
