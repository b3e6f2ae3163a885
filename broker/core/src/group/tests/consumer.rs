//! Members of Kafka's consumer protocol.

use headwater_log::PartitionKey;

use crate::group::consumer::{Heartbeat, HeartbeatResponse, MemberEpoch};
use crate::group::testing::{Consumer, join, name, offset, partition, settle};
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::metadata::testing::{cluster, group_settings};

const GROUP: &str = "billing";

fn heartbeat(member: &str, epoch: MemberEpoch) -> Heartbeat {
    Heartbeat::new(MemberId::new(member).unwrap(), epoch, 45_000)
}

fn joining(member: &str, instance: Option<&str>) -> Heartbeat {
    Heartbeat {
        topics: Some(vec![name("orders")]),
        instance: instance.map(|it| InstanceId::new(it).unwrap()),
        ..heartbeat(member, MemberEpoch::JOIN)
    }
}

fn reporting(member: &str, epoch: MemberEpoch, owned: &[PartitionKey]) -> Heartbeat {
    Heartbeat {
        owned: Some(owned.to_vec()),
        ..heartbeat(member, epoch)
    }
}

fn send(harness: &mut Harness, heartbeat: Heartbeat) -> Result<HeartbeatResponse, Rejection> {
    match harness.request(GROUP, Request::Consumer(Box::new(heartbeat)))? {
        Response::Consumer(response) => Ok(response),
        other => panic!("{other:?}"),
    }
}

fn commit(
    harness: &mut Harness,
    member: &str,
    epoch: MemberEpoch,
    key: PartitionKey,
) -> Result<(), Rejection> {
    let caller = classic::Caller {
        member: MemberId::new(member).unwrap(),
        instance: None,
        generation: classic::GenerationId(epoch.0),
    };
    let offsets = vec![(key, offset(5))];
    match harness.request(
        GROUP,
        Request::Classic(classic::Request::Commit { caller, offsets }),
    )? {
        Response::Classic(classic::Response::Committed(mut results)) => results.remove(0),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_partition_moves_only_after_its_kafka_owner_has_reported_the_release() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let both = [partition(1, 0), partition(1, 1)];
    let joined = send(&mut harness, joining("a", None)).unwrap();
    assert_eq!(joined.assignment.unwrap(), both);
    send(&mut harness, reporting("a", joined.epoch, &both)).unwrap();
    let mut native = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    let revoked = send(&mut harness, heartbeat("a", joined.epoch)).unwrap();
    let (kept, moved) = (revoked.assignment.unwrap(), revoked.revoking[0]);

    send(&mut harness, heartbeat("a", revoked.epoch)).unwrap();
    settle(&mut harness, &mut [&mut native]);
    assert_eq!(native.assigned, [], "the epoch alone releases nothing");
    assert_eq!(commit(&mut harness, "a", joined.epoch, moved), Ok(()));

    harness.restart();
    let unreported = send(&mut harness, heartbeat("a", revoked.epoch));
    assert_eq!(
        unreported,
        Err(Rejection::NotCoordinator),
        "the error makes the client report again"
    );
    send(&mut harness, reporting("a", revoked.epoch, &kept)).unwrap();
    settle(&mut harness, &mut [&mut native]);
    assert_eq!(native.assigned, [moved]);
    assert!(matches!(
        commit(&mut harness, "a", revoked.epoch, moved),
        Err(Rejection::StaleMemberEpoch { .. })
    ));
}

#[test]
fn a_static_member_keeps_its_partitions_for_its_successor() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let first = send(&mut harness, joining("a", Some("pod-0"))).unwrap();
    let early = send(&mut harness, joining("b", Some("pod-0")));
    assert!(matches!(early, Err(Rejection::UnreleasedInstance { .. })));
    let instance = Some(InstanceId::new("pod-0").unwrap());
    send(
        &mut harness,
        Heartbeat {
            instance,
            ..heartbeat("a", MemberEpoch::AWAY)
        },
    )
    .unwrap();
    harness.restart();
    assert_eq!(
        send(&mut harness, joining("b", Some("pod-0")))
            .unwrap()
            .assignment,
        first.assignment
    );
    assert!(send(&mut harness, heartbeat("a", first.epoch)).is_err());
}

#[test]
fn an_epoch_that_the_member_never_received_is_fenced() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let epoch = send(&mut harness, joining("a", None)).unwrap().epoch;
    let ahead = send(&mut harness, heartbeat("a", MemberEpoch(epoch.0 + 1)));
    assert!(matches!(ahead, Err(Rejection::FencedMemberEpoch { .. })));
    send(&mut harness, heartbeat("a", MemberEpoch::LEAVE)).unwrap();
    assert!(matches!(
        send(&mut harness, heartbeat("a", epoch)),
        Err(Rejection::UnknownMember { .. })
    ));
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::ConsumerEpochReleases,
        a_partition_moves_only_after_its_kafka_owner_has_reported_the_release,
    );
}

#[test]
fn running_members_adopt_the_timing_of_their_group() {
    let long = [
        ("consumer.session.timeout.ms", "60000"),
        ("consumer.heartbeat.interval.ms", "25000"),
    ];
    let short = [("consumer.session.timeout.ms", "6000")];
    for (before, after, interval_ms, timeout_s) in [
        (&[][..], &long[..], 25_000, 60),
        (&long[..], &short[..], 2_000, 6),
        (&long[..], &[][..], 5_000, 45),
    ] {
        let mut harness = Harness::new(&[("orders", 1)]);
        let configure = |harness: &mut Harness, values| {
            let mut image = cluster(1);
            image.apply(&group_settings(GROUP, values)).unwrap();
            harness.set_topology(harness.topology.updated(&image, &image));
        };
        configure(&mut harness, before);
        let epoch = send(&mut harness, joining("a", None)).unwrap().epoch;
        configure(&mut harness, after);
        let response = send(&mut harness, heartbeat("a", epoch)).unwrap();
        assert_eq!((response.epoch, response.interval_ms), (epoch, interval_ms));
        let expired_s = (1..100).find(|_| {
            harness.advance(1_000);
            harness.request(GROUP, Request::Delete).is_ok()
        });
        assert_eq!(expired_s, Some(timeout_s));
    }
}
