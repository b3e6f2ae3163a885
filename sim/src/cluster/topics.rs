//! Topics, which come and go, and who writes and reads them.

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Command, CreateTopic, Durability, TopicConfig, UpdateTopic};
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
            partitions: None,
            replication_factor: Some(if topic.replication_factor == 3 { 2 } else { 3 }),
            config: topic.config.clone(),
        };
        self.shrunk.insert(topic.id);
        self.propose(by, &Command::UpdateTopic(update));
        true
    }

    fn create_topic(&mut self, number: u64) {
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
            partitions: self.rng.within(1, 2) as u32,
            replication_factor: None,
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
