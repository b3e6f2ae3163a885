//! A cluster with known loads, whose moves complete on request.

mod continuous;
mod findings;
mod plans;
mod properties;

use std::collections::BTreeMap;

use headwater_log::{Now, PartitionKey};

use super::*;
use crate::ids::{BrokerId, PartitionIdx};
use crate::metadata::testing::{create, form_cluster, peer, registration, topic_id};
use crate::metadata::{AlterIsr, Command, Impairment, IsrChange};

const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;
const TICK_MS: u64 = 10_000;

#[derive(Clone, Debug)]
struct Cluster {
    image: Image,
    partitions: BTreeMap<PartitionKey, ReplicaLoad>,
    capacities: BTreeMap<BrokerId, u64>,
    policy: BalancePolicy,
    now_ms: u64,
}

fn ids(numbers: &[u32]) -> Vec<BrokerId> {
    numbers.iter().copied().map(BrokerId).collect()
}

impl Cluster {
    /// Creates brokers with disks of 1 TiB and no racks.
    fn new(broker_count: usize) -> Cluster {
        Cluster::with_racks(&vec![""; broker_count])
    }

    fn with_racks(racks: &[&str]) -> Cluster {
        let mut cluster = Cluster {
            image: Image::default(),
            partitions: BTreeMap::new(),
            capacities: BTreeMap::new(),
            policy: BalancePolicy::default(),
            now_ms: 0,
        };
        cluster.apply(form_cluster());
        for rack in racks {
            cluster.add_broker(rack, "0.1.0");
        }
        cluster
    }

    fn add_broker(&mut self, rack: &str, version: &str) {
        let id = self.image.next_broker_id();
        let mut register = registration(id.0.into(), &[id.0.into()]);
        (register.rack, register.version) = (rack.to_owned(), version.to_owned());
        self.apply(register.into());
        self.apply(Command::UnfenceBroker(peer(&self.image, id.0)));
        self.capacities.insert(id, 1_024 * GIB);
    }

    fn apply(&mut self, command: Command) {
        self.image.apply(&command).unwrap();
    }

    fn set_capacity(&mut self, broker: u32, bytes: u64) {
        self.capacities.insert(BrokerId(broker), bytes);
    }

    fn impair(&mut self, broker: u32, impairment: Impairment) {
        self.apply(Command::SetImpairment {
            broker: peer(&self.image, broker),
            impairment: Some(impairment),
        });
    }

    /// Adds a topic with these replicas, sizes and rates, and returns its partitions.
    fn add_topic(&mut self, partitions: Vec<(Vec<BrokerId>, u64, u64)>) -> Vec<PartitionKey> {
        let number = self.image.topic_count() as u128 + 1;
        let mut topic = create(&format!("t{number}"), number, partitions.len() as u32);
        topic.assignments = partitions.iter().map(|it| it.0.clone()).collect();
        self.apply(Command::CreateTopic(topic));
        let mut keys = Vec::new();
        for (index, (_, size_bytes, leader_bytes_per_second)) in (0..).zip(partitions) {
            let key = topic_id(number).partition(PartitionIdx(index));
            let load = ReplicaLoad {
                size_bytes,
                leader_bytes_per_second,
            };
            self.partitions.insert(key, load);
            keys.push(key);
        }
        keys
    }

    /// Adds an idle topic whose partitions all have the same replicas and size.
    fn add(&mut self, count: usize, replicas: &[u32], size_bytes: u64) -> Vec<PartitionKey> {
        self.add_topic(vec![(ids(replicas), size_bytes, 0); count])
    }

    fn replicas(&self, key: PartitionKey) -> &[BrokerId] {
        self.image.partition(key).unwrap().final_replicas()
    }

    fn now(&self) -> Now {
        Now {
            monotonic_ms: self.now_ms,
            wall_ms: self.now_ms as i64,
        }
    }

    fn reports(&self) -> LoadReports {
        let empty = |(id, capacity): (&BrokerId, &u64)| {
            let report = LoadReport {
                requested_ms: self.now_ms,
                free_bytes: *capacity,
                replicas: BTreeMap::new(),
            };
            (*id, report)
        };
        let mut reports: LoadReports = self.capacities.iter().map(empty).collect();
        for (key, partition) in self.image.all_partitions() {
            for id in &partition.replicas {
                let report = reports.get_mut(id).unwrap();
                let mut load = self.partitions[&key];
                load.leader_bytes_per_second *= u64::from(partition.leader == Some(*id));
                report.free_bytes = report.free_bytes.saturating_sub(load.size_bytes);
                report.replicas.insert(key, load);
            }
        }
        reports
    }

    fn loads(&self) -> Loads {
        Loads::new(&self.image, &self.reports(), self.now()).unwrap()
    }

    fn plan(&self) -> PlannedOperation {
        rebalance_by_load(&self.image, &self.loads(), &self.policy).unwrap()
    }

    fn imbalance(&self) -> Option<Imbalance> {
        Imbalance::of(&self.image, &self.loads(), &self.policy)
    }

    /// Starts a rebalance, and returns its cost.
    fn start_rebalance(&mut self) -> Cost {
        let planned = self.plan();
        let cost = Cost::of(&planned.plan, &self.image, &self.loads());
        for command in planned.commands {
            self.apply(command);
        }
        cost
    }

    fn rebalance(&mut self) -> Cost {
        let cost = self.start_rebalance();
        self.complete_moves();
        cost
    }

    /// Lets the new replicas catch up, until no move is left.
    fn complete_moves(&mut self) {
        for _ in 0..1_000 {
            let partitions = self.image.all_partitions();
            let moving = partitions.filter(|(_, it)| !it.moving_to.is_empty());
            let keys: Vec<PartitionKey> = moving.map(|(key, _)| key).collect();
            if keys.is_empty() {
                return;
            }
            for key in keys {
                let partition = self.image.partition(key).unwrap().clone();
                let mut members = partition.replicas;
                members.retain(|id| partition.isr.contains(id) || partition.moving_to.contains(id));
                self.set_isr(key, &members);
            }
        }
        panic!("a move does not complete");
    }

    fn set_isr(&mut self, key: PartitionKey, members: &[BrokerId]) {
        let partition = self.image.partition(key).unwrap();
        let broker = partition.leader.unwrap();
        let followers = members.iter().filter(|id| **id != broker);
        let changes = vec![IsrChange {
            partition: key,
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.epoch,
            in_sync_followers: followers.map(|id| peer(&self.image, id.0)).collect(),
            resign_in_favor_of: None,
        }];
        self.apply(Command::AlterIsr(AlterIsr { broker, changes }));
    }

    /// Returns one measure of each broker, taken from the image and not from a plan.
    fn usage(&self, measure: fn(ReplicaLoad, bool) -> u64) -> Vec<u64> {
        let mut sums = vec![0; self.capacities.len()];
        for (key, partition) in self.image.all_partitions() {
            for id in &partition.replicas {
                sums[id.0 as usize - 1] +=
                    measure(self.partitions[&key], partition.leader == Some(*id));
            }
        }
        sums
    }

    fn disk_bytes(&self) -> Vec<u64> {
        self.usage(|load, _| load.size_bytes)
    }

    fn traffic(&self) -> Vec<u64> {
        self.usage(|load, leads| load.leader_bytes_per_second * u64::from(leads))
    }

    fn tick(&mut self, balancer: &mut Balancer) -> Option<Command> {
        self.now_ms += TICK_MS;
        self.tick_with(balancer, &self.reports())
    }

    fn tick_with(&self, balancer: &mut Balancer, reports: &LoadReports) -> Option<Command> {
        let loads = Loads::new(&self.image, reports, self.now());
        balancer.tick(&self.image, loads.as_ref(), &self.policy, self.now())
    }

    /// Runs the balancer until it has nothing left to do, and returns the cost of each round.
    fn converge(&mut self, balancer: &mut Balancer) -> Vec<Cost> {
        let mut rounds = Vec::new();
        for _ in 0..1_000 {
            if let Some(command) = self.tick(balancer) {
                let before = self.image.clone();
                let loads = self.loads();
                self.apply(command);
                let plan = crate::placement::Plan::between(&before, &self.image);
                rounds.push(Cost::of(&plan, &before, &loads));
                self.complete_moves();
            } else if balancer.status() != BalancerStatus::Observing {
                return rounds;
            }
        }
        panic!("the balancer does not converge");
    }
}

fn eager_balancer() -> Balancer {
    Balancer::new(BalancerConfig {
        delay_ms: 0,
        ..BalancerConfig::default()
    })
}

/// Returns the largest distance from the mean, as a fraction of the mean.
fn deviation(values: &[u64]) -> f64 {
    let mean = values.iter().sum::<u64>() as f64 / values.len() as f64;
    let distances = values.iter().map(|it| (*it as f64 / mean - 1.0).abs());
    distances.fold(0.0, f64::max)
}

/// Returns the bytes above the mean, which a perfect balance would have to move.
fn excess(values: &[u64]) -> u64 {
    let mean = values.iter().sum::<u64>() / values.len() as u64;
    values.iter().map(|it| it.saturating_sub(mean)).sum()
}

/// Five brokers with equal replica counts. The first three have the large topic.
fn skewed_cluster() -> Cluster {
    let mut cluster = Cluster::new(5);
    cluster.add(12, &[1, 2, 3], 10 * GIB);
    cluster.add(6, &[4, 5, 1], 3 * GIB);
    cluster.add(6, &[5, 4, 2], GIB);
    cluster.add(6, &[3, 4, 5], 100 * MIB);
    cluster
}
