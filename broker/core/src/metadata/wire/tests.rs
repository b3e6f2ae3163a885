//! Round trips, deterministic encoding, and malformed input.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_record::Compression;
use proptest::prelude::*;
use prost::Message as _;
use uuid::Uuid;

use super::*;
use crate::ids::{BrokerEpoch, BrokerId, ClusterId, PartitionIdx, Peer, Revision};
use crate::metadata::command::{
    Command, ConfirmIncarnation, CreateGroupsTopic, CreateTopic, DeleteTopic, LostWrites,
    RegisterBroker, UpdateTopic,
};
use crate::metadata::election::{ElectLeaders, ElectionKind};
use crate::metadata::entities::{AdminState, LogEnd, TopicDefaults};
use crate::metadata::image::Image;
use crate::metadata::in_sync::{AlterIsr, IsrChange};
use crate::metadata::log_ends::ReportLogEnds;
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::repair::{ReplicaHealth, ReportReplicas};
use crate::metadata::testing::{
    CLUSTER, LEVEL_1, LEVEL_2, LEVEL_3, allocate_producer_ids, cluster, create, form_cluster,
    from_hex, incarnation, init_producer, level_1, level_2, registration, topic_defaults, topic_id,
};
use crate::metadata::tier::{CommitTierHeads, RestoredFrom, TierHeadCommit};
use crate::metadata::{Durability, FEATURE_LEVEL, Retention};

fn config() -> impl Strategy<Value = TopicConfig> {
    let retention = prop_oneof![
        Just(None),
        Just(Some(Retention::Unbounded)),
        (1..1_000_000_u64).prop_map(|bound| Some(Retention::Bounded(bound)))
    ];
    let local = prop_oneof![
        Just(None),
        Just(Some(Retention::Unbounded)),
        (0..3_u64).prop_map(|bound| Some(Retention::Bounded(bound)))
    ];
    let durability = prop_oneof![Just(Durability::Fsync), Just(Durability::Replicated)];
    let compression = prop_oneof![Just(Compression::None), Just(Compression::Zstd)];
    (
        retention,
        proptest::option::of(durability),
        proptest::option::of(compression),
        proptest::option::of(0..100_000_u64),
        proptest::option::of(1..3_u32),
        proptest::option::of(any::<bool>()),
        local,
    )
        .prop_map(
            |(retention_ms, durability, compression, ahead, in_sync, tiering, local)| TopicConfig {
                retention_ms,
                durability,
                compression,
                timestamp_ahead_ms_max: ahead,
                min_in_sync_replicas: in_sync,
                tiering,
                local_retention_ms: local,
                local_retention_bytes: local,
                ..TopicConfig::default()
            },
        )
        .prop_flat_map(|config| {
            (
                Just(config),
                proptest::sample::subsequence(&KAFKA_VALUES[..], 0..3),
            )
        })
        .prop_map(|(mut config, values)| {
            for (key, value) in values {
                config.set_kafka(key, value).unwrap();
            }
            config
        })
}

static KAFKA_VALUES: [(&str, &str); 5] = [
    ("cleanup.policy", ""),
    ("flush.messages", "1"),
    ("min.cleanable.dirty.ratio", "1e-5"),
    ("min.insync.replicas", "20"),
    ("retention.ms", "0"),
];

/// Generates head commits for only a few partitions, so that some of them happen to name a valid
/// parent.
fn head_commit() -> impl Strategy<Value = TierHeadCommit> {
    let head = (1..6_u64, 0..3_u32, 0..4_u64, 0..20_u64);
    let head = head.prop_map(|(number, leader_epoch, start, end)| TierHead {
        number,
        leader_epoch: LeaderEpoch(leader_epoch),
        start: Offset::new(start),
        end: Offset::new(end),
        record_epoch: leader_epoch.checked_sub(1).map(LeaderEpoch),
        first_dirty_offset: Offset::new(end / 2),
    });
    let parent = proptest::option::of(1..6_u64);
    (0..5_u128, 0..3_u32, parent, head).prop_map(|(topic, index, parent, head)| TierHeadCommit {
        partition: topic_id(topic).partition(PartitionIdx(index)),
        parent,
        head,
    })
}

fn peer(broker: u32, epoch: u64) -> Peer {
    Peer {
        broker: BrokerId(broker),
        epoch: BrokerEpoch(epoch),
    }
}

fn replica_move() -> impl Strategy<Value = ReplicaMove> {
    let replicas = proptest::sample::subsequence(vec![1, 2, 3], 0..=3);
    (0..5_u128, 0..3_u32, replicas).prop_map(|(topic, index, replicas)| ReplicaMove {
        partition: topic_id(topic).partition(PartitionIdx(index)),
        replicas: replicas.into_iter().map(BrokerId).collect(),
    })
}

fn assignments() -> impl Strategy<Value = Vec<Vec<BrokerId>>> {
    let replicas = replica_move().prop_map(|one| one.replicas);
    prop_oneof![Just(Vec::new()), proptest::collection::vec(replicas, 1..3)]
}

fn in_sync_change() -> impl Strategy<Value = IsrChange> {
    let member = (1..4_u32, 1..20_u64).prop_map(|(broker, epoch)| peer(broker, epoch));
    let epochs = (0..3_u32, 0..4_u32);
    let in_sync = proptest::collection::vec(member, 0..3);
    (0..5_u128, 0..3_u32, epochs, in_sync).prop_map(
        |(topic, index, (leader_epoch, partition_epoch), in_sync)| IsrChange {
            resign_in_favor_of: None,
            partition: topic_id(topic).partition(PartitionIdx(index)),
            leader_epoch: LeaderEpoch(leader_epoch),
            partition_epoch,
            in_sync_followers: in_sync,
        },
    )
}

fn log_end() -> impl Strategy<Value = (PartitionKey, LogEnd)> {
    let leader_epoch = proptest::option::of(0..3_u32);
    (0..5_u128, 0..3_u32, leader_epoch, 0..20_u64).prop_map(
        |(topic, index, leader_epoch, offset)| {
            let end = LogEnd {
                leader_epoch: leader_epoch.map(LeaderEpoch),
                offset: Offset::new(offset),
            };
            (topic_id(topic).partition(PartitionIdx(index)), end)
        },
    )
}

fn condition() -> impl Strategy<Value = (PartitionKey, ReplicaHealth)> {
    let conditions = [
        ReplicaHealth::Healthy,
        ReplicaHealth::Damaged,
        ReplicaHealth::OpenFailed,
    ];
    (log_end(), proptest::sample::select(conditions.to_vec()))
        .prop_map(|((key, _), condition)| (key, condition))
}

fn lost_writes() -> impl Strategy<Value = LostWrites> {
    prop_oneof![
        Just(LostWrites::None),
        Just(LostWrites::Unsynced),
        Just(LostWrites::Any)
    ]
}

fn addresses() -> impl Strategy<Value = BTreeMap<String, String>> {
    proptest::collection::btree_map("[a-c]", "[a-c]:[1-9]", 0..3)
}

/// Commands over a small set of ids, so that they interact.
fn command() -> impl Strategy<Value = Command> {
    let topics = 0..5_u128;
    prop_oneof![
        1 => Just(form_cluster()),
        3 => (1..4_u32, 1..20_u64).prop_map(|(broker, epoch)| Command::FenceBroker(peer(broker, epoch))),
        3 => (1..4_u32, 1..20_u64).prop_map(|(broker, epoch)| Command::UnfenceBroker(peer(broker, epoch))),
        2 => (1..4_u32, prop_oneof![Just(AdminState::Active), Just(AdminState::Drained), Just(AdminState::Leaving)])
            .prop_map(|(broker, admin_state)| Command::SetAdminState { broker: BrokerId(broker), admin_state }),
        2 => (1..4_u32).prop_map(|broker| Command::RetireBroker { broker: BrokerId(broker) }),
        2 => (0..5_u128, 0..3_u32, 1..4_u32).prop_map(|(topic, index, broker)| Command::ElectUncleanLeader {
            partition: topic_id(topic).partition(PartitionIdx(index)),
            broker: BrokerId(broker),
        }),
        4 => proptest::collection::vec(replica_move(), 0..3)
            .prop_map(|moves| Command::MoveReplicas(MoveReplicas { moves })),
        4 => proptest::collection::vec(replica_move(), 0..3)
            .prop_map(|moves| Command::ReassignPartitions(MoveReplicas { moves })),
        2 => (proptest::collection::vec(replica_move(), 0..3), any::<bool>()).prop_map(|(moves, unclean)| {
            Command::ElectLeaders(ElectLeaders {
                kind: if unclean { ElectionKind::Unclean } else { ElectionKind::Preferred },
                partitions: moves.iter().map(|one| one.partition).collect(),
            })
        }),
        2 => (topics.clone(), assignments()).prop_map(|(number, assignments)| {
            let topic = create(&format!("t{number}"), number, assignments.len() as u32);
            Command::CreateTopic(CreateTopic { assignments, ..topic })
        }),
        6 => (1..4_u32, proptest::collection::vec(in_sync_change(), 0..8)).prop_map(
            |(broker, changes)| Command::AlterIsr(AlterIsr {
                broker: BrokerId(broker),
                changes,
            })
        ),
        6 => (1..4_u32, 1..20_u64, proptest::collection::vec(log_end(), 0..8)).prop_map(
            |(broker, epoch, ends)| Command::ReportLogEnds(ReportLogEnds {
                broker: peer(broker, epoch),
                ends,
            })
        ),
        6 => (1..4_u32, 1..20_u64, proptest::collection::vec(condition(), 0..8)).prop_map(
            |(broker, epoch, conditions)| Command::ReportReplicas(ReportReplicas {
                broker: peer(broker, epoch),
                conditions,
            })
        ),
        2 => (1..4_u128, 1..9_u128, 1..9_u128, addresses(), lost_writes()).prop_map(
            |(broker, a, b, addresses, lost_writes)| {
                RegisterBroker { addresses, lost_writes, ..registration(broker, &[a, b]) }.into()
            }
        ),
        1 => (1..4_u32, 0..20_u64, 1..9_u128).prop_map(|(broker, epoch, number)| {
            Command::ConfirmIncarnation(ConfirmIncarnation {
                broker: BrokerId(broker),
                epoch: BrokerEpoch(epoch),
                incarnation: incarnation(number),
                time_ms: None,
            })
        }),
        6 => (topics.clone(), 0..6_u32, proptest::option::of(0..4_u32), config()).prop_map(
            |(number, partitions, replication_factor, config)| {
                let topic = create(&format!("t{number}"), number, partitions);
                Command::CreateTopic(CreateTopic { replication_factor, config, ..topic })
            }
        ),
        4 => (topics.clone(), 0..30_u64, (proptest::option::of(0..9_u32), proptest::option::of(0..5_u32)), config(), assignments()).prop_map(
            |(number, revision, (partitions, replication_factor), config, assignments)| Command::UpdateTopic(UpdateTopic {
                assignments,
                id: topic_id(number),
                expected_revision: Revision(revision),
                partition_count: partitions,
                replication_factor,
                config,
            })
        ),
        2 => (topics.clone(), any::<bool>()).prop_map(|(number, tiered)| {
            Command::DeleteTopic(DeleteTopic { id: topic_id(number), tiered })
        }),
        6 => (1..3_u32, proptest::collection::vec(head_commit(), 0..8)).prop_map(
            |(broker, heads)| Command::CommitTierHeads(CommitTierHeads {
                broker: BrokerId(broker),
                heads,
            })
        ),
        1 => topics.clone().prop_map(|number| Command::ConfirmTierDeleted { id: topic_id(number) }),
        1 => (0..4_u32).prop_map(|level| Command::RaiseFeatureLevel { level }),
        1 => Just(Command::AdoptTier { cluster: CLUSTER }),
        2 => (topics, 1..4_u32).prop_map(|(number, broker)| {
            Command::ConfirmTopicDeleted { id: topic_id(number), broker: BrokerId(broker) }
        }),
        1 => (0..2_000_u32).prop_map(allocate_producer_ids),
        1 => (1..3_u32, config()).prop_map(|(partitions, config)| {
            Command::SetTopicDefaults(TopicDefaults { partition_count: partitions, config })
        }),
        1 => (0..9_u128).prop_map(|id| Command::CreateGroupsTopic(CreateGroupsTopic {
            id: topic_id(id),
            create_time_ms: 5,
        })),
        1 => ("[a-c]", 0..3_i64).prop_map(|(name, time_ms)| init_producer(&name, time_ms)),
    ]
}

fn apply_all(image: &mut Image, commands: &[Command]) {
    for command in commands {
        drop(image.apply(command));
    }
}

proptest! {
    #[test]
    fn every_command_round_trips(command in command()) {
        prop_assert_eq!(decode_command(&encode_command(&command)), Ok(command));
    }

    #[test]
    fn the_same_commands_yield_the_same_bytes_across_a_snapshot(
        commands in proptest::collection::vec(command(), 0..60),
        cut in 0..60_usize,
    ) {
        let mut straight = cluster(2);
        apply_all(&mut straight, &commands);
        let cut = cut.min(commands.len());
        let mut first = cluster(2);
        apply_all(&mut first, &commands[..cut]);
        let bytes = encode_image(&first);
        let mut resumed = decode_image(&bytes).unwrap();
        prop_assert_eq!(&resumed, &first);
        apply_all(&mut resumed, &commands[cut..]);
        prop_assert_eq!(encode_image(&resumed), encode_image(&straight));
        prop_assert_eq!(resumed, straight);
    }

    #[test]
    fn decoding_arbitrary_bytes_never_panics(
        bytes in proptest::collection::vec(any::<u8>(), 0..200),
    ) {
        drop(decode_command(&bytes));
        drop(decode_image(&bytes));
    }

    #[test]
    fn decoding_a_damaged_image_never_panics(
        commands in proptest::collection::vec(command(), 0..40),
        position in any::<prop::sample::Index>(),
        byte in any::<u8>(),
    ) {
        let mut image = cluster(3);
        apply_all(&mut image, &commands);
        let mut bytes = encode_image(&image);
        let position = position.index(bytes.len());
        bytes[position] = byte;
        if let Ok(mut read) = decode_image(&bytes) {
            apply_all(&mut read, &commands);
        }
    }
}

/// An envelope as a later version may write it.
#[derive(Clone, PartialEq, prost::Message)]
struct FutureEnvelope {
    #[prost(uint32, tag = "1")]
    feature_level: u32,
    #[prost(bytes = "vec", tag = "900")]
    body: Vec<u8>,
}

#[test]
fn a_command_of_a_higher_feature_level_is_never_skipped() {
    let later = FutureEnvelope {
        feature_level: FEATURE_LEVEL + 1,
        body: vec![1],
    }
    .encode_to_vec();
    let newer = WireError::UnsupportedVersion {
        what: "feature level",
        found: (FEATURE_LEVEL + 1).into(),
        supported_max: FEATURE_LEVEL.into(),
    };
    assert_eq!(decode_command(&later), Err(newer));
}

#[test]
fn an_unknown_command_of_a_known_level_is_never_skipped() {
    let unknown = FutureEnvelope {
        feature_level: 1,
        body: vec![1],
    }
    .encode_to_vec();
    let malformed = WireError::Malformed("the command is unknown".to_owned());
    assert_eq!(decode_command(&unknown), Err(malformed));
}

#[test]
fn the_persisted_bytes_of_a_command_are_frozen() {
    let bytes = encode_command(&allocate_producer_ids(1_000));
    assert_eq!(bytes, [0x08, 1, 0x4A, 3, 0x08, 0xE8, 0x07]);
    let bytes = encode_command(&init_producer("p", 0));
    assert_eq!(bytes, b"\x08\x01\x52\x08\x0A\x06shop/p");
    let bytes = encode_command(&init_producer("p", 5));
    assert_eq!(bytes, b"\x08\x03\x52\x0A\x0A\x06shop/p\x10\x05");
    let bytes = encode_command(&Command::RaiseFeatureLevel { level: 2 });
    assert_eq!(bytes, [0x08, 2, 0x6A, 2, 0x08, 2]);
    let id = topic_id(1);
    let bytes = encode_command(&Command::ConfirmTierDeleted { id });
    let prefix = [0x08, 2, 0x62, 18, 0x0A, 16];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes()].concat());
    let cluster = ClusterId(id.0);
    let bytes = encode_command(&Command::AdoptTier { cluster });
    let prefix = [0x08, 2, 0x72, 18, 0x0A, 16];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes()].concat());
    let bytes = encode_command(&Command::SetTopicDefaults(topic_defaults(3)));
    let config = [0x08, 0x80, 0xB8, 0x99, 0x29, 0x28, 1];
    let prefix = [0x08, 3, 0x7A, 11, 0x08, 3, 0x12, 7];
    assert_eq!(bytes, [&prefix[..], &config].concat());
    let create_time_ms = 5;
    let create = CreateGroupsTopic { id, create_time_ms };
    let bytes = encode_command(&Command::CreateGroupsTopic(create));
    let prefix = [0x08, 3, 0x82, 0x01, 20, 0x0A, 16];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes(), &[0x10, 5]].concat());
    let (broker, admin_state) = (BrokerId(3), AdminState::Drained);
    let bytes = encode_command(&Command::SetAdminState {
        broker,
        admin_state,
    });
    assert_eq!(bytes, [0x08, 4, 0xAA, 0x01, 4, 0x08, 3, 0x10, 1]);
    let partition = id.partition(PartitionIdx(2));
    let bytes = encode_command(&Command::ElectUncleanLeader { partition, broker });
    let prefix = [0x08, 4, 0xBA, 0x01, 22, 0x0A, 16];
    let rest = [0x10, 2, 0x18, 3];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes(), &rest].concat());
    let replicas = vec![broker];
    let moves = vec![ReplicaMove {
        partition,
        replicas,
    }];
    let bytes = encode_command(&Command::MoveReplicas(MoveReplicas { moves }));
    let prefix = [0x08, 4, 0xB2, 0x01, 25, 0x0A, 23, 0x0A, 16];
    let rest = [0x10, 2, 0x1A, 1, 3];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes(), &rest].concat());
    let bytes = encode_command(&Command::RetireBroker { broker });
    assert_eq!(bytes, [0x08, 4, 0xC2, 0x01, 2, 0x08, 3]);
    let bytes = encode_command(&Command::FenceBroker(peer(3, 9)));
    assert_eq!(bytes, [0x08, 4, 0x8A, 0x01, 4, 0x08, 3, 0x10, 9]);
    let bytes = encode_command(&Command::UnfenceBroker(peer(3, 9)));
    assert_eq!(bytes, [0x08, 4, 0x92, 0x01, 4, 0x08, 3, 0x10, 9]);
    let bytes = encode_command(&Command::AlterIsr(AlterIsr {
        broker: BrokerId(1),
        changes: vec![IsrChange {
            resign_in_favor_of: None,
            partition: id.partition(PartitionIdx(3)),
            leader_epoch: LeaderEpoch(6),
            partition_epoch: 7,
            in_sync_followers: vec![peer(2, 8)],
        }],
    }));
    let prefix = [0x08, 4, 0x9A, 0x01, 34, 0x08, 1, 0x12, 30, 0x0A, 16];
    let rest = [0x10, 3, 0x18, 6, 0x20, 7, 0x2A, 4, 0x08, 2, 0x10, 8];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes(), &rest].concat());
    let bytes = encode_command(&Command::CommitTierHeads(CommitTierHeads {
        broker: BrokerId(1),
        heads: vec![TierHeadCommit {
            partition: id.partition(PartitionIdx(3)),
            parent: Some(4),
            head: TierHead {
                number: 5,
                leader_epoch: LeaderEpoch(6),
                start: Offset::new(7),
                end: Offset::new(8),
                record_epoch: None,
                first_dirty_offset: Offset::ZERO,
            },
        }],
    }));
    let prefix = [0x08, 2, 0x5A, 36, 0x08, 1, 0x12, 32, 0x0A, 16];
    let rest = [
        0x10, 3, 0x18, 4, 0x22, 8, 0x08, 5, 0x10, 6, 0x18, 7, 0x20, 8,
    ];
    assert_eq!(bytes, [&prefix[..], id.0.as_bytes(), &rest].concat());
}

#[test]
fn a_command_requires_no_higher_level_than_necessary() {
    let level = |command: Command| encode_command(&command)[1];
    let delete = |tiered| {
        let id = topic_id(1);
        Command::DeleteTopic(DeleteTopic { id, tiered })
    };
    let mut tiering = create("t", 1, 1);
    assert_eq!(level(Command::CreateTopic(tiering.clone())), 1);
    tiering.config.tiering = Some(true);
    assert_eq!(level(Command::CreateTopic(tiering)), 2);
    assert_eq!((level(delete(false)), level(delete(true))), (1, 2));
    assert_eq!(level(Command::RaiseFeatureLevel { level: 3 }), 3);
}

#[test]
fn an_image_of_level_1_round_trips() {
    let image = level_1();
    assert_eq!((image.feature_level(), image.revision()), (1, Revision(8)));
    let topic = image.topic_by_id(topic_id(1)).unwrap();
    assert_eq!(topic.config.durability, Some(Durability::Replicated));
    assert!(
        topic
            .partitions
            .iter()
            .all(|partition| partition.tier.is_none())
    );
    let (_, deleted) = image.deleted_topics().next().unwrap();
    assert!(!deleted.tiered && deleted.heads.is_empty());
    assert_eq!(image.restored_from(), None);
    assert_eq!(image.encode(), from_hex(LEVEL_1));
}

#[test]
fn an_image_of_level_2_round_trips() {
    let image = level_2();
    assert_eq!((image.feature_level(), image.revision()), (2, Revision(14)));
    let head = |number, leader_epoch| TierHead {
        number,
        leader_epoch: LeaderEpoch(leader_epoch),
        start: Offset::new(1),
        end: Offset::new(9),
        record_epoch: None,
        first_dirty_offset: Offset::ZERO,
    };
    let topic = image.topic_by_id(topic_id(3)).unwrap();
    assert_eq!(topic.config.tiering, Some(true));
    assert_eq!(topic.partitions[1].tier, Some(head(6, 0)));
    let (_, deleted) = image.deleted_topics().next().unwrap();
    assert!(deleted.tiered);
    assert_eq!(deleted.heads, [(0, head(4, 2)), (1, head(5, 2))].into());
    let from = RestoredFrom {
        cluster: ClusterId(Uuid::from_u128(0xC2)),
        adopted: true,
    };
    assert_eq!(image.restored_from(), Some(from));
    assert_eq!(image.encode(), from_hex(LEVEL_2));
}

#[test]
fn an_image_of_level_3_round_trips() {
    let image = Image::decode(&from_hex(LEVEL_3)).unwrap();
    assert_eq!((image.feature_level(), image.revision()), (3, Revision(20)));
    let addresses = &image.broker(BrokerId(1)).unwrap().addresses;
    let client = ("client".to_owned(), "broker-1:7650".to_owned());
    assert_eq!(addresses, &[client].into());
    assert_eq!(image.topic_defaults(), Some(&topic_defaults(3)));
    assert_eq!(image.groups_topic(), Some(topic_id(4)));
    let name = ProducerName::parse("shop/q", "").unwrap();
    let last_used_ms = image.named_producers.get(&name).unwrap().last_used_ms;
    assert_eq!(last_used_ms, 1_700_000_000_000);
    assert_eq!(image.encode(), from_hex(LEVEL_3));
}
