//! The cluster's metadata: the real image, and commands that reach it.

use std::collections::BTreeMap;

use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, PartitionIdx, StorageId, TopicId};
use headwater_core::metadata::{
    AllocateProducerIds, Applied, Command, CommitTierHeads, CreateTopic, DeleteTopic,
    FEATURE_LEVEL, FormCluster, Image, LostWrites, RegisterBroker, TierHead, TierHeadCommit,
    TopicConfig,
};
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;
use headwater_tier::{Head, Members, Owner, Proposal};
use uuid::Uuid;

use crate::world::World;

/// The metadata of a cluster with one topic of one partition. The image has one broker, which stands for whichever leads:
/// it registers for each leadership. The brokers of the simulation are known here alone.
pub(crate) struct Metadata {
    image: Image,
    cluster: ClusterId,
    storage: StorageId,
    topic: TopicId,
    broker: BrokerId,
    incarnations: Vec<IncarnationId>,
    /// Epochs under which brokers are registered.
    registered: BTreeMap<u32, u64>,
}

impl Metadata {
    /// A new cluster; none of its brokers has registered yet.
    pub(crate) fn new(world: &World) -> Metadata {
        let (cluster, storage, topic) = world.draw(|rng| (rng.uuid(), rng.uuid(), rng.uuid()));
        let mut metadata = Metadata {
            image: Image::default(),
            cluster: ClusterId(cluster),
            storage: StorageId(storage),
            topic: TopicId(topic),
            broker: BrokerId(1),
            incarnations: Vec::new(),
            registered: BTreeMap::new(),
        };
        metadata.apply(&Command::FormCluster(FormCluster {
            cluster: metadata.cluster,
            first_storage: metadata.storage,
        }));
        metadata.elect(world);
        let name = TopicName::parse("orders", "default");
        metadata.apply(&Command::CreateTopic(CreateTopic {
            id: metadata.topic,
            name: name.expect("a sound name"),
            default_namespace: "default".to_owned(),
            partitions: 1,
            replication_factor: None,
            assignments: Vec::new(),
            config: TopicConfig::default(),
            create_time_ms: 0,
        }));
        metadata
    }

    fn apply(&mut self, command: &Command) -> Applied {
        let applied = self.image.apply(command);
        applied.unwrap_or_else(|refused| panic!("{command:?}: {refused}"))
    }

    /// The cluster's id.
    pub(crate) fn cluster(&self) -> Uuid {
        self.cluster.0
    }

    /// The partition.
    pub(crate) fn key(&self) -> PartitionKey {
        self.topic.partition(PartitionIdx(0))
    }

    /// A process of a broker has started: from now on it is the broker, under the epoch that is returned.
    pub(crate) fn register(&mut self, broker: u32) -> u64 {
        // Any change will do: an epoch is a revision.
        self.apply(&Command::AllocateProducerIds(AllocateProducerIds {
            count: 1,
        }));
        let epoch = self.image.revision().0;
        self.registered.insert(broker, epoch);
        epoch
    }

    /// Whether this process is the broker that it says it is.
    pub(crate) fn is_registered(&self, own: Owner) -> bool {
        self.registered.get(&own.broker) == Some(&own.epoch)
    }

    /// The brokers, as one of them knows them that has heard all at this time.
    pub(crate) fn members(&self, confirmed_ms: u64) -> Members {
        Members {
            confirmed_ms,
            revision: self.image.revision().0,
            epochs: self.registered.clone(),
            next_broker: self.image.next_broker().0,
        }
    }

    /// Another leadership begins.
    pub(crate) fn elect(&mut self, world: &World) {
        self.incarnations
            .push(IncarnationId(world.draw(|rng| rng.uuid())));
        if self.incarnations.len() > 4 {
            self.incarnations.remove(0);
        }
        self.apply(&Command::RegisterBroker(RegisterBroker {
            storage: self.storage,
            incarnations: self.incarnations.clone(),
            node_name: "broker-1".to_owned(),
            version: "0".to_owned(),
            feature_level_max: FEATURE_LEVEL,
            addresses: BTreeMap::new(),
            rack: String::new(),
            lost_writes: LostWrites::None,
        }));
    }

    /// The epoch of the present leadership; `None` once the topic is deleted.
    pub(crate) fn epoch(&self) -> Option<LeaderEpoch> {
        self.image
            .partition(self.key())
            .map(|partition| partition.leader_epoch)
    }

    /// The head of the partition.
    pub(crate) fn head(&self) -> Option<Head> {
        let head = self.image.partition(self.key())?.tier?;
        Some(Head {
            number: head.number,
            leader_epoch: head.leader_epoch,
            start: head.start,
            end: head.end,
        })
    }

    /// Judges a head; why it was refused, if it was.
    pub(crate) fn commit(&mut self, proposal: &Proposal) -> Result<(), String> {
        let Head {
            number,
            leader_epoch,
            start,
            end,
        } = proposal.head;
        let commit = TierHeadCommit {
            partition: proposal.key,
            parent: proposal.parent,
            head: TierHead {
                number,
                leader_epoch,
                start,
                end,
            },
        };
        let applied = self.apply(&Command::CommitTierHeads(CommitTierHeads {
            broker: self.broker,
            heads: vec![commit],
        }));
        match applied {
            Applied::TierHeads(judged) => match judged.refused.first() {
                Some((_, why)) => Err(why.to_string()),
                None => Ok(()),
            },
            other => Err(format!("{other:?}")),
        }
    }

    /// Deletes the topic.
    pub(crate) fn delete_topic(&mut self) {
        let id = self.topic;
        self.apply(&Command::DeleteTopic(DeleteTopic { id, tiered: true }));
    }

    /// Whether something of the deleted topic is still looked after.
    pub(crate) fn has_tombstone(&self) -> bool {
        self.image.tombstones().next().is_some()
    }

    /// Nothing of the deleted topic is left, on disk and in the tier.
    pub(crate) fn confirm_deleted(&mut self) {
        let (id, broker) = (self.topic, self.broker);
        self.apply(&Command::ConfirmTopicDeleted { id, broker });
        self.apply(&Command::ConfirmTierDeleted { id });
    }
}
