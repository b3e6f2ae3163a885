//! Generates topics, their settings and their moves.

use headwater_core::ids::TopicId;
use headwater_core::metadata::{
    Command, CreateTopic, Durability, Image, ReplicaMove, Topic, TopicConfig, TopicDefaults,
    UpdateTopic,
};
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;

use crate::cluster::clock::WALL_MS;
use crate::cluster::simulation::{Phase, Simulation};

const PARTITIONS_MAX: usize = 3;
/// Kafka's settings: a hint, a clamped one, and those that change durability and the minimum ISR.
const KAFKA_VALUES: [(&str, &str); 4] = [
    ("compression.type", "lz4"),
    ("retention.ms", "9223372036854775807"),
    ("flush.messages", "1"),
    ("min.insync.replicas", "2"),
];

fn name(number: u64) -> TopicName {
    TopicName::parse(&format!("sim/topic-{number}"), "").expect("the name is valid")
}

/// Returns an update that keeps all settings.
pub(super) fn unchanged(topic: &Topic) -> UpdateTopic {
    UpdateTopic {
        id: topic.id,
        expected_revision: topic.revision,
        partition_count: None,
        replication_factor: None,
        assignments: Vec::new(),
        config: topic.config.clone(),
    }
}

impl Simulation {
    /// Keeps the scenario's number of topics, from the time at which most brokers have joined.
    pub(in crate::cluster) fn create_missing_topic(&mut self) {
        let image = &self.check.image;
        let has_formed =
            image.brokers().filter(|it| !it.fenced).count() >= self.machine_ids().len();
        let missing = (0..self.scenario.topic_count).find(|it| image.topic(&name(*it)).is_none());
        if let Some(number) = missing
            && self.phase == Phase::Faults
            && (has_formed || self.rng.below(10) == 0)
            && let Some(id) = self.random_accepting_machine()
        {
            let command = self.generate_create_topic(number);
            self.submit_command(id, command);
        }
    }

    /// Picks a replication factor, half of the time the largest possible one.
    fn random_replication_factor(&mut self) -> u64 {
        let brokers = self.check.image.remaining_brokers().count() as u64;
        let max = self.scenario.replication_factor_max.min(brokers).max(1);
        if self.rng.below(2) == 0 {
            max
        } else {
            self.rng.within(1, max)
        }
    }

    fn random_durability(&mut self) -> Option<Durability> {
        if self.scenario.has_only_unsynced_topics {
            return Some(Durability::Replicated);
        }
        *self
            .rng
            .choose(&[None, Some(Durability::Fsync), Some(Durability::Replicated)])
    }

    fn random_min_in_sync(&mut self, replication_factor: u64) -> Option<u32> {
        (self.rng.below(2) == 0).then(|| self.rng.within(1, replication_factor) as u32)
    }

    pub(super) fn generate_create_topic(&mut self, number: u64) -> Command {
        let (partition_count, factor) = (self.rng.within(1, 2), self.random_replication_factor());
        let assigned_count = if self.rng.below(3) == 0 {
            partition_count
        } else {
            0
        };
        let mut config = TopicConfig {
            durability: self.random_durability(),
            min_in_sync_replicas: self.random_min_in_sync(factor),
            segment_bytes: Some(*self.rng.choose(&[64 << 10, 256 << 10])),
            ..TopicConfig::default()
        };
        if let Some(tier) = &self.tier {
            tier.randomize(&mut config);
        }
        self.randomize_compaction(&mut config);
        self.randomize_transport(&mut config);
        for (key, value) in KAFKA_VALUES {
            if self.rng.below(8) == 0 {
                config
                    .set_kafka(key, value)
                    .expect("Kafka accepts the value");
            }
        }
        self.keep_only_time_retention(&mut config);
        Command::CreateTopic(CreateTopic {
            id: TopicId(self.rng.uuid()),
            name: name(number),
            default_namespace: "default".to_owned(),
            partition_count: partition_count as u32,
            replication_factor: Some(factor as u32),
            assignments: (0..assigned_count)
                .map(|_| self.random_brokers(factor))
                .collect(),
            config,
            create_time_ms: WALL_MS,
        })
    }

    pub(super) fn generate_update_topic(&mut self, image: &Image, id: TopicId) -> Option<Command> {
        let topic = image.topic_by_id(id)?;
        let mut update = unchanged(topic);
        match self.rng.below(8) {
            0 => {
                update.partition_count = Some(PARTITIONS_MAX.min(topic.partitions.len() + 1) as u32)
            }
            1 => update.config.durability = self.random_durability(),
            2 | 3 => {
                let factor = topic.replication_factor.into();
                update.config.min_in_sync_replicas = self.random_min_in_sync(factor);
            }
            _ => {
                let factor = self.random_replication_factor();
                update.replication_factor = Some(factor as u32);
                let minimum = &mut update.config.min_in_sync_replicas;
                *minimum = minimum.map(|it| it.min(factor as u32));
            }
        }
        if let Some(tier) = self.tier.as_ref().filter(|_| self.rng.below(4) == 0) {
            tier.randomize(&mut update.config);
        }
        self.randomize_transport(&mut update.config);
        Some(Command::UpdateTopic(update))
    }

    pub(super) fn generate_topic_defaults(&mut self) -> Command {
        Command::SetTopicDefaults(TopicDefaults {
            partition_count: self.rng.within(1, 3) as u32,
            config: TopicConfig {
                durability: self.random_durability(),
                ..TopicConfig::default()
            },
        })
    }

    /// Generates the move of a partition, or the cancellation of its move.
    pub(super) fn generate_move(
        &mut self,
        image: &Image,
        key: PartitionKey,
        may_resize: bool,
    ) -> Option<ReplicaMove> {
        let partition = image.partition(key)?;
        let count = if !partition.moving_to.is_empty() && self.rng.below(2) == 0 {
            0
        } else if may_resize {
            self.random_replication_factor()
        } else {
            partition.final_replicas().len() as u64
        };
        let mut replicas = self.random_brokers(count);
        // Half of the moves keep the leader.
        if let (Some(first), Some(leader)) = (replicas.first().copied(), partition.leader)
            && self.rng.below(2) == 0
        {
            replicas
                .iter_mut()
                .filter(|it| **it == leader)
                .for_each(|it| *it = first);
            replicas[0] = leader;
        }
        Some(ReplicaMove {
            partition: key,
            replicas,
        })
    }
}
