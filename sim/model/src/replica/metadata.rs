//! The metadata of a cluster with one partition, and the part of it that a broker acts on.

use std::collections::BTreeMap;
use std::mem::discriminant;

use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, Peer, StorageId, TopicId};
use headwater_core::metadata::{
    Command, CreateTopic, FEATURE_LEVEL, FormCluster, Image, LostWrites, Partition, RegisterBroker,
    RepairAction, ReplicaHealth, TierHead, Topic, TopicConfig,
};
use headwater_core::names::TopicName;
use headwater_core::replica::{Disposal, LogMatch};
use headwater_core::role::Role;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

use super::scenario::Scenario;

pub(super) const KEY: PartitionKey = PartitionKey {
    topic: Uuid::from_u128(1),
    index: 0,
};

/// Everything that a broker derives from its image. Images with the same view are
/// indistinguishable to the broker, so it need not reconcile between them.
#[derive(Debug)]
pub(super) struct View {
    pub(super) peer: Peer,
    pub(super) role: Role,
    pub(super) is_replica: bool,
    pub(super) min_in_sync: usize,
    pub(super) tier: Option<TierHead>,
    pub(super) awaits_log_end: bool,
    disposals: [Disposal; LOG_MATCHES.len()],
    repair_if_healthy: Option<RepairAction>,
    repair_if_damaged: Option<RepairAction>,
}

/// One value of each variant.
const LOG_MATCHES: [LogMatch; 5] = [
    LogMatch::Unknown,
    LogMatch::Confirmed,
    LogMatch::MustCopyAgain,
    LogMatch::HoldsLostRecords,
    LogMatch::LeaderMissingRecords {
        from: Offset::ZERO,
        committed: Offset::MAX,
    },
];

impl View {
    pub(super) fn of(image: &Image, id: BrokerId, may_be_damaged: bool) -> View {
        let (topic, partition) = (topic(image), partition(image));
        let repair = |health| image.next_repair_step(KEY, id, health);
        View {
            peer: peer(image, id),
            role: Role::from_metadata(image, partition, id),
            is_replica: partition.replicas.contains(&id),
            min_in_sync: topic.min_in_sync() as usize,
            tier: partition.tier,
            awaits_log_end: image.awaited_log_ends(id).next().is_some(),
            disposals: LOG_MATCHES.map(|log_match| Disposal::decide(partition, id, log_match)),
            repair_if_healthy: repair(ReplicaHealth::Healthy),
            repair_if_damaged: repair(ReplicaHealth::Damaged).filter(|_| may_be_damaged),
        }
    }

    pub(super) fn disposal(&self, log_match: LogMatch) -> Disposal {
        let is_same_variant = |other| discriminant(other) == discriminant(&log_match);
        let position = LOG_MATCHES.iter().position(is_same_variant);
        self.disposals[position.expect("every variant is listed")]
    }

    pub(super) fn repair(&self, health: ReplicaHealth) -> Option<RepairAction> {
        match health {
            ReplicaHealth::Healthy => self.repair_if_healthy,
            ReplicaHealth::Damaged | ReplicaHealth::OpenFailed => self.repair_if_damaged,
        }
    }
}

/// Returns the image of a new partition whose replicas are all in sync.
pub(super) fn initial_image(scenario: &Scenario) -> Image {
    let mut image = Image::default();
    let apply = |image: &mut Image, command: Command| {
        image.apply(&command).expect("the scenario is valid");
    };
    let form = FormCluster {
        cluster: ClusterId(Uuid::from_u128(1)),
        first_storage: storage(BrokerId(1)),
    };
    apply(&mut image, Command::FormCluster(form));
    for id in (1..=scenario.brokers).map(BrokerId) {
        let register = registration(&image, id, LostWrites::None);
        apply(&mut image, register);
        let unfence = Command::UnfenceBroker(peer(&image, id));
        apply(&mut image, unfence);
    }
    let create = CreateTopic {
        id: TopicId(KEY.topic),
        name: TopicName::parse("orders", "default").expect("the name is valid"),
        default_namespace: "default".to_owned(),
        partition_count: 1,
        replication_factor: None,
        assignments: vec![(1..=scenario.replicas).map(BrokerId).collect()],
        config: TopicConfig {
            durability: Some(scenario.durability),
            min_in_sync_replicas: Some(scenario.min_in_sync),
            ..TopicConfig::default()
        },
        create_time_ms: 1,
    };
    apply(&mut image, Command::CreateTopic(create));
    image
}

/// Returns the registration of a broker's next process.
pub(super) fn registration(image: &Image, id: BrokerId, lost_writes: LostWrites) -> Command {
    let previous = image.broker(id).map(|broker| broker.incarnation);
    let next = Uuid::from_u128(previous.map_or(0, |it| it.0.as_u128()) + 1);
    Command::RegisterBroker(RegisterBroker {
        storage: storage(id),
        incarnations: previous.into_iter().chain([IncarnationId(next)]).collect(),
        node_name: format!("broker-{id}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        rack: String::new(),
        lost_writes,
    })
}

fn storage(id: BrokerId) -> StorageId {
    StorageId(Uuid::from_u128(id.0.into()))
}

pub(super) fn peer(image: &Image, id: BrokerId) -> Peer {
    image.broker(id).expect("no broker is retired").peer()
}

pub(super) fn topic(image: &Image) -> &Topic {
    image.topics().next().expect("the topic is never deleted")
}

pub(super) fn partition(image: &Image) -> &Partition {
    &topic(image).partitions[0]
}
