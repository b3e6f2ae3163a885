//! The persisted form of group records: round trips, golden bytes and malformed input.

use std::collections::BTreeSet;

use proptest::prelude::*;

use crate::group::classic::{Generation, GenerationMember, MemberAssignment, MemberInfo};
use crate::group::record::encode;
use crate::group::state::{Change, Membership, Ownership};
use crate::group::testing::{key, name, offset, partition, topic_id};
use crate::group::*;
use crate::groups_topic::{Decoded, decode};
use crate::ids::PartitionIdx;
use crate::metadata::WireError;

fn ownership() -> impl Strategy<Value = Ownership> {
    (0..3_u64, proptest::option::of(0..3_u64)).prop_map(|(since, revoked)| Ownership {
        since: GroupEpoch(since),
        revoked: revoked.map(GroupEpoch),
    })
}

fn membership() -> impl Strategy<Value = Membership> {
    let owned = proptest::collection::btree_map((1..4_u128, 0..9_u32), ownership(), 0..20);
    (
        any::<bool>(),
        any::<bool>(),
        0..3_u8,
        any::<u32>(),
        0..9_u64,
        owned,
    )
        .prop_map(|(named, by_pattern, assignor, timeout_ms, epoch, owned)| {
            let pattern = by_pattern.then(|| TopicPattern::parse("a|b", "shop").unwrap());
            Membership {
                protocol: crate::group::state::MemberProtocol::Grpc,
                instance: named.then(|| InstanceId::new("pod-0").unwrap()),
                client: Client {
                    id: "billing".to_owned(),
                    address: String::new(),
                    rack: None,
                },
                subscription: Subscription::new(vec![name("orders"), name("a/b")], pattern)
                    .unwrap(),
                assignor: Some(
                    [Assignor::Sticky, Assignor::Range, Assignor::RoundRobin][assignor as usize],
                ),
                session_timeout_ms: timeout_ms,
                rebalance_timeout_ms: 7,
                join_epoch: GroupEpoch(epoch),
                epoch: GroupEpoch(epoch + 1),
                owned: owned
                    .into_iter()
                    .map(|((topic, index), ownership)| (partition(topic, index), ownership))
                    .collect(),
            }
        })
}

/// Builds a generation with one member, which has `bytes` as both its metadata and its assignment.
fn generation(epoch: u64, bytes: Vec<u8>, partitions: BTreeSet<(u128, u32)>) -> Change {
    let id = || MemberId::new("m").unwrap();
    let partitions = partitions.into_iter();
    let generation_member = GenerationMember {
        info: MemberInfo {
            instance: Some(InstanceId::new("pod-0").unwrap()),
            client: Client {
                id: "billing".to_owned(),
                address: String::new(),
                rack: None,
            },
            session_timeout_ms: 300,
            rebalance_timeout_ms: 7,
            subscription: Subscription::from_topics(vec![name("orders")]).unwrap(),
        },
        metadata: bytes.clone().into(),
        assignment: MemberAssignment {
            bytes: bytes.into(),
            partitions: partitions.map(|(topic, at)| partition(topic, at)).collect(),
        },
    };
    Change::Generation(Box::new(Generation {
        epoch: GroupEpoch(epoch),
        protocol_type: "consumer".to_owned(),
        protocol: "range".to_owned(),
        leader: id(),
        members: [(id(), generation_member)].into(),
    }))
}

fn change() -> impl Strategy<Value = Change> {
    let member = || MemberId::new("m").unwrap();
    let partitions = proptest::collection::btree_set((1..4_u128, 0..9_u32), 0..9);
    let offsets = proptest::collection::vec((0..9_u32, proptest::option::of(0..99_u64)), 0..9);
    prop_oneof![
        (0..9_u64, any::<Option<i64>>()).prop_map(|(epoch, since_ms)| Change::group(
            GroupKind::Classic,
            GroupEpoch(epoch),
            since_ms
        )),
        (0..9_u64, any::<Vec<u8>>(), partitions)
            .prop_map(|(epoch, bytes, partitions)| generation(epoch, bytes, partitions)),
        Just(Change::GroupDeleted),
        membership().prop_map(move |membership| Change::Member(member(), membership)),
        Just(Change::MemberRemoved(member())),
        offsets.prop_map(|offsets| Change::Topic {
            topic: topic_id(1),
            initial_partitions: 3,
            offsets: offsets
                .into_iter()
                .map(|(at, number)| (PartitionIdx(at), number.map(offset)))
                .collect(),
        }),
        Just(Change::TopicRemoved(topic_id(2))),
    ]
}

proptest! {
    #[test]
    fn changes_round_trip(change in change()) {
        let group = key("any name/at all");
        prop_assert_eq!(decode(&encode(&group, &change)).unwrap(), Decoded::Group(group, change));
    }

    #[test]
    fn hostile_bytes_never_panic(change in change(), truncation in any::<prop::sample::Index>(), flip in 0..8_u8, bytes: Vec<u8>) {
        let _ = decode(&bytes);
        let mut value = encode(&key("g"), &change);
        let at = truncation.index(value.len());
        let _ = decode(&value[..at]);
        value[at] ^= 1 << flip;
        let _ = decode(&value);
    }
}

/// Encodes a length-delimited protobuf field.
fn message(tag: u8, bytes: &[u8]) -> Vec<u8> {
    [&[tag, bytes.len() as u8], bytes].concat()
}

/// Released versions have written exactly these bytes.
#[test]
fn tags_are_frozen() {
    let topic = Change::Topic {
        topic: topic_id(1),
        initial_partitions: 4,
        offsets: vec![(PartitionIdx(2), Some(offset(300)))],
    };
    let mut expected = vec![8, 1, 18, 9];
    expected.extend(b"default/g");
    expected.extend([
        58, 37, 10, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1,
    ]);
    expected.extend([16, 4, 26, 15, 8, 2, 16, 172, 2, 24, 3, 34, 6]);
    expected.extend(b"a note");
    assert_eq!(encode(&key("g"), &topic), expected);
    let group = Change::group(GroupKind::Consumer, GroupEpoch(5), Some(1));
    assert_eq!(encode(&key("g"), &group)[13..], [26, 6, 8, 1, 16, 5, 24, 1]);

    let generation = generation(5, vec![1, 2], [(1, 3)].into());
    let mut topic = vec![0; 16];
    topic[15] = 1;
    let partitions = [message(10, &topic), message(18, &[3])].concat();
    let member = [
        message(10, b"m"),
        message(18, b"pod-0"),
        message(26, b"billing"),
        message(42, b"default/orders"),
        vec![48, 172, 2, 56, 7],
        message(66, &[1, 2]),
        message(74, &[1, 2]),
        message(82, &partitions),
    ];
    let expected = [
        vec![8, 5],
        message(18, b"consumer"),
        message(26, b"range"),
        message(34, b"m"),
        message(42, &member.concat()),
    ];
    let expected = message(74, &expected.concat());
    assert_eq!(encode(&key("g"), &generation)[13..], expected);
}

#[test]
fn a_record_of_a_newer_version_is_not_skipped() {
    let mut value = encode(&key("g"), &Change::GroupDeleted);
    value[1] = 2;
    let newer = decode(&value).unwrap_err();
    assert!(
        matches!(
            newer,
            WireError::UnsupportedVersion {
                found: 2,
                supported_max: 1,
                ..
            }
        ),
        "{newer}"
    );
    // A body that this version does not know.
    let unknown = [&[8, 1, 18, 9][..], b"default/g", &[82, 0]].concat();
    assert!(decode(&unknown).is_err());
}
