//! A quorum recovery from a deposed leader, whose log ends with entries that were never committed.

use std::collections::BTreeMap;

use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, StorageId, TopicId};
use headwater_core::metadata::{
    AllocateProducerIds, Command, CreateTopic, DeleteTopic, FEATURE_LEVEL, FormCluster, Image,
    LostWrites, RegisterBroker, Retention, TopicConfig, UpdateTopic,
};
use headwater_core::names::TopicName;
use headwater_tier::Tier;
use headwater_tier::bucket::Snapshot;
use headwater_tier::recovery::{OffsetChoice, QuorumRecovery};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, KEY, block_on};

const TOPIC: TopicId = TopicId(KEY.topic);

pub(crate) fn register(number: u32) -> Command {
    Command::RegisterBroker(RegisterBroker {
        storage: StorageId(Uuid::from_u128(number.into())),
        incarnations: vec![IncarnationId(Uuid::from_u128(u128::from(number) + 1))],
        node_name: format!("broker-{number}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        rack: String::new(),
        lost_writes: LostWrites::None,
    })
}

pub(crate) fn cluster_with_topic() -> Image {
    let mut image = Image::default();
    let storage = StorageId(Uuid::from_u128(1));
    let commands = [
        Command::FormCluster(FormCluster {
            cluster: ClusterId(CLUSTER),
            first_storage: storage,
        }),
        register(1),
        Command::RaiseFeatureLevel {
            level: FEATURE_LEVEL,
        },
        Command::CreateTopic(CreateTopic {
            id: TOPIC,
            name: TopicName::parse("orders", "default").unwrap(),
            default_namespace: "default".to_owned(),
            partition_count: KEY.index + 1,
            replication_factor: None,
            assignments: Vec::new(),
            config: TopicConfig::default(),
            create_time_ms: 0,
        }),
    ];
    for command in commands {
        image.apply(&command).unwrap();
    }
    image
}

/// Plans a recovery from a survivor with the metadata `own`. `earlier` has the images after the
/// preceding entries of its log.
pub(crate) fn recover(own: &Image, earlier: &[Image], tier: &Tier) -> QuorumRecovery {
    let digests = earlier
        .iter()
        .map(|image| (image.revision(), image.digest()))
        .collect();
    let plan = QuorumRecovery::plan(own, &digests, BrokerId(1), tier, OffsetChoice::Consistent);
    block_on(plan).unwrap()
}

pub(crate) fn update(config: TopicConfig) -> Command {
    Command::UpdateTopic(UpdateTopic {
        id: TOPIC,
        expected_revision: cluster_with_topic().topic_by_id(TOPIC).unwrap().revision,
        partition_count: None,
        replication_factor: None,
        assignments: Vec::new(),
        config,
    })
}

/// Recovers from a survivor that has applied `uncommitted`, while the other brokers continued
/// without that command. Returns two recovered images: for a survivor whose log is as long as
/// theirs, and for one whose log is longer.
fn recover_after(uncommitted: &Command) -> [Image; 2] {
    let mut own = cluster_with_topic();
    let mut committed = cluster_with_topic();
    own.apply(uncommitted).unwrap();
    let mut longer = own.clone();
    longer
        .apply(&AllocateProducerIds { count: 1 }.into())
        .unwrap();
    committed
        .apply(&AllocateProducerIds { count: 1 }.into())
        .unwrap();
    let snapshot = Snapshot {
        revision: committed.revision().0,
        image: committed.encode().into(),
    };
    let tier = Fixture::new().tier;
    block_on(tier.put_topic(TOPIC.0, &snapshot)).unwrap();
    block_on(tier.put_snapshot(&snapshot)).unwrap();
    [
        recover(&own, &[], &tier).image,
        recover(&longer, &[own], &tier).image,
    ]
}

#[test]
fn an_uncommitted_retention_limit_is_dropped() {
    for image in recover_after(&update(TopicConfig {
        retention_ms: Some(Retention::Bounded(1_000)),
        ..TopicConfig::default()
    })) {
        assert_eq!(image.topic_by_id(TOPIC).unwrap().config.retention_ms, None);
    }
}

#[test]
fn an_uncommitted_deletion_is_dropped() {
    for image in recover_after(&Command::DeleteTopic(DeleteTopic {
        id: TOPIC,
        tiered: true,
    })) {
        assert!(image.topic_by_id(TOPIC).is_some());
        assert!(image.deleted_topic(TOPIC).is_none());
    }
}

#[test]
fn a_topic_without_objects_gets_the_settings_of_a_newer_snapshot() {
    let own = cluster_with_topic();
    let mut newer = cluster_with_topic();
    let forever = TopicConfig {
        retention_ms: Some(Retention::Unbounded),
        ..TopicConfig::default()
    };
    newer.apply(&update(forever.clone())).unwrap();
    let snapshot = Snapshot {
        revision: newer.revision().0,
        image: newer.encode().into(),
    };
    let tier = Fixture::new().tier;
    block_on(tier.put_snapshot(&snapshot)).unwrap();
    let image = recover(&own, &[], &tier).image;
    assert_eq!(image.topic_by_id(TOPIC).unwrap().config, forever);
}
