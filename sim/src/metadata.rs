//! The cluster's metadata: the real image and the commands applied to it.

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

/// Metadata of a cluster with one single-partition topic. The image has a single broker that
/// represents the current leader and re-registers for each leadership. The simulated brokers are
/// tracked only in this struct.
pub(crate) struct Metadata {
    image: Image,
    cluster: ClusterId,
    storage: StorageId,
    topic: TopicId,
    broker: BrokerId,
    incarnations: Vec<IncarnationId>,
    /// Registration epochs by broker.
    registered: BTreeMap<u32, u64>,
}

impl Metadata {
    /// Creates a cluster in which no broker has registered yet.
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
            partition_count: 1,
            replication_factor: None,
            assignments: Vec::new(),
            config: TopicConfig::default(),
            create_time_ms: 0,
        }));
        metadata
    }

    fn apply(&mut self, command: &Command) -> Applied {
        self.image
            .apply(command)
            .unwrap_or_else(|rejected| panic!("{command:?}: {rejected}"))
    }

    pub(crate) fn cluster(&self) -> Uuid {
        self.cluster.0
    }

    pub(crate) fn key(&self) -> PartitionKey {
        self.topic.partition(PartitionIdx(0))
    }

    /// Registers a new process of a broker, superseding earlier ones. Returns its epoch.
    pub(crate) fn register(&mut self, broker: u32) -> u64 {
        // Any command works, because an epoch is a metadata revision.
        self.apply(&Command::AllocateProducerIds(AllocateProducerIds {
            count: 1,
        }));
        let epoch = self.image.revision().0;
        self.registered.insert(broker, epoch);
        epoch
    }

    /// Returns whether this process is the broker's current registration.
    pub(crate) fn is_registered(&self, own: Owner) -> bool {
        self.registered.get(&own.broker) == Some(&own.epoch)
    }

    /// Returns the membership as seen by a broker that was up to date at `confirmed_ms`.
    pub(crate) fn members(&self, confirmed_ms: u64) -> Members {
        Members {
            confirmed_ms,
            revision: self.image.revision().0,
            epochs: self.registered.clone(),
            next_broker_id: self.image.next_broker_id().0,
        }
    }

    /// Starts a new leader epoch.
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

    /// Returns the current leader epoch, or `None` once the topic is deleted.
    pub(crate) fn epoch(&self) -> Option<LeaderEpoch> {
        self.image
            .partition(self.key())
            .map(|partition| partition.leader_epoch)
    }

    /// Returns the partition's committed tier head.
    pub(crate) fn head(&self) -> Option<Head> {
        let head = self.image.partition(self.key())?.tier?;
        Some(Head {
            number: head.number,
            leader_epoch: head.leader_epoch,
            start: head.start,
            end: head.end,
        })
    }

    /// Commits a proposed head, or returns the reason for its rejection.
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
            Applied::TierHeads(judged) => match judged.rejected.first() {
                Some((_, why)) => Err(why.to_string()),
                None => Ok(()),
            },
            other => Err(format!("{other:?}")),
        }
    }

    pub(crate) fn delete_topic(&mut self) {
        let id = self.topic;
        self.apply(&Command::DeleteTopic(DeleteTopic { id, tiered: true }));
    }

    /// Returns whether the deleted topic still awaits cleanup.
    pub(crate) fn has_tombstone(&self) -> bool {
        self.image.deleted_topics().next().is_some()
    }

    /// Confirms that the deleted topic is gone from both the disk and the tier.
    pub(crate) fn confirm_deleted(&mut self) {
        let (id, broker) = (self.topic, self.broker);
        self.apply(&Command::ConfirmTopicDeleted { id, broker });
        self.apply(&Command::ConfirmTierDeleted { id });
    }
}
