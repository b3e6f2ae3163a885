//! Creates and changes topics, and attaches their producers and consumers.

use headwater_core::ids::{BrokerId, PartitionIdx, TopicId};
use headwater_core::metadata::{
    Command, CreateTopic, Durability, ElectLeaders, ElectionKind, MoveReplicas, ReplicaMove,
    TopicConfig, UpdateTopic,
};
use headwater_core::names::TopicName;

use super::check::partitions;
use super::simulation::{Event, Simulation};
use crate::process::WALL_MS;

const TOPICS: u64 = 3;
/// Values of feature level 8: a hint, a clamped one, and those that change durability and the minimum ISR.
const KAFKA_VALUES: [(&str, &str); 4] = [
    ("compression.type", "lz4"),
    ("retention.ms", "9223372036854775807"),
    ("flush.messages", "1"),
    ("min.insync.replicas", "2"),
];

impl Simulation {
    /// Creates topics where there are too few, and gives new ones their clients.
    pub(super) fn look_after_topics(&mut self) {
        let image = self.check.image.clone();
        for (key, _) in partitions(&image) {
            if self.producers.iter().all(|producer| producer.key != key) {
                for _ in 0..self.rng.within(1, 3) {
                    self.add_producer(key);
                }
                self.add_consumer(key);
            }
        }
        let missing = (0..TOPICS).find(|number| image.topic(&name(*number)).is_none());
        if let Some(number) = missing.filter(|_| !self.is_quiet) {
            self.create_topic(number);
        }
        self.after(300, Event::LookAfterTopics);
    }

    /// Removes a replica from each partition of a topic, or adds it again. Returns whether that was proposed.
    pub(super) fn change_replicas(&mut self, by: BrokerId) -> bool {
        let (image, name) = (self.check.image.clone(), name(0));
        let Some(topic) = image.topic(&name).filter(|_| self.process(by).is_some()) else {
            return false;
        };
        let update = UpdateTopic {
            id: topic.id,
            expected_revision: topic.revision,
            partition_count: None,
            replication_factor: Some(if topic.replication_factor == 3 { 2 } else { 3 }),
            assignments: Vec::new(),
            config: topic.config.clone(),
        };
        self.shrunk.insert(topic.id);
        self.propose(by, &Command::UpdateTopic(update));
        true
    }

    /// Reassigns one partition, or cancels its reassignment. Returns whether that was proposed.
    pub(super) fn reassign_partition(&mut self, by: BrokerId) -> bool {
        // The last topic keeps its three replicas.
        let (image, name) = (self.check.image.clone(), name(self.rng.below(TOPICS - 1)));
        let Some(topic) = image.topic(&name).filter(|_| self.process(by).is_some()) else {
            return false;
        };
        let index = self.rng.below(topic.partitions.len() as u64) as usize;
        let is_moving = topic.partitions[index].reassignment().is_some();
        let count = if is_moving && self.rng.below(2) == 0 {
            0
        } else {
            self.rng.within(2, 3)
        };
        let moves = vec![ReplicaMove {
            partition: topic.id.partition(PartitionIdx(index as u32)),
            replicas: self.draw_brokers(count),
        }];
        self.shrunk.insert(topic.id);
        self.propose(by, &Command::ReassignPartitions(MoveReplicas { moves }));
        true
    }

    /// Requests a preferred election for every partition. Returns whether that was proposed.
    pub(super) fn elect_preferred_leaders(&mut self, by: BrokerId) -> bool {
        if self.process(by).is_none() {
            return false;
        }
        let elect = ElectLeaders {
            kind: ElectionKind::Preferred,
            partitions: partitions(&self.check.image).map(|(key, _)| key).collect(),
        };
        self.propose(by, &Command::ElectLeaders(elect));
        true
    }

    /// Distinct brokers in random order.
    fn draw_brokers(&mut self, count: u64) -> Vec<BrokerId> {
        let mut left: Vec<BrokerId> = self.brokers.keys().copied().collect();
        let draw = |_| left.swap_remove(self.rng.below(left.len() as u64) as usize);
        (0..count).map(draw).collect()
    }

    fn create_topic(&mut self, number: u64) {
        let partitions = self.rng.within(1, 2) as u32;
        let assignments = match self.rng.below(3) {
            0 => (0..partitions).map(|_| self.draw_brokers(3)).collect(),
            _ => Vec::new(),
        };
        let durability = match self.rng.below(2) {
            0 => Durability::Fsync,
            _ => Durability::Replicated,
        };
        let mut config = TopicConfig {
            durability: Some(durability),
            ..TopicConfig::default()
        };
        self.draw_kafka_values(&mut config);
        let create = CreateTopic {
            id: TopicId(self.rng.uuid()),
            name: name(number),
            default_namespace: "default".to_owned(),
            partition_count: partitions,
            replication_factor: None,
            assignments,
            config,
            create_time_ms: WALL_MS,
        };
        let by = self.any_broker();
        self.propose(by, &Command::CreateTopic(create));
    }

    /// Sets each of [`KAFKA_VALUES`] for one topic in four.
    fn draw_kafka_values(&mut self, config: &mut TopicConfig) {
        for (key, value) in KAFKA_VALUES {
            if self.rng.below(4) == 0 {
                config.set_kafka(key, value).expect("Kafka accepts it");
            }
        }
    }
}

fn name(number: u64) -> TopicName {
    TopicName::parse(&format!("sim/topic-{number}"), "").expect("it is a name")
}
