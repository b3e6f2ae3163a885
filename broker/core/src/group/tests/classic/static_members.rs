//! Static members.

use super::*;

fn static_join(client: &str) -> JoinRequest {
    JoinRequest {
        instance: Some(InstanceId::new(client).unwrap()),
        ..join(client)
    }
}

fn static_caller(joined: &JoinResponse, instance: &str) -> Caller {
    Caller {
        instance: Some(InstanceId::new(instance).unwrap()),
        ..caller(joined)
    }
}

#[test]
fn a_returning_static_member_keeps_its_assignment_without_a_rebalance() {
    let mut harness = Harness::new(&[("orders", 16)]);
    let [leader, other] = harness.stable_pair_of(static_join("a"), static_join("b"));
    let ticket = harness.join_classic(static_join("b"));
    let returned = harness.expect_joined(ticket);
    assert_ne!(returned.member, other.member);
    assert_eq!(returned.generation, other.generation);
    let sync = harness.sync(&returned, &[]);
    assert_eq!(harness.expect_synced(sync).assignment, "some of b");
    harness.heartbeat(&static_caller(&leader, "a")).unwrap();
    let fenced = harness.heartbeat(&static_caller(&other, "b")).unwrap_err();
    assert!(
        matches!(fenced, Rejection::FencedInstance { .. }),
        "{fenced}"
    );

    harness.restart();
    harness.heartbeat(&static_caller(&returned, "b")).unwrap();
    assert!(harness.heartbeat(&static_caller(&other, "b")).is_err());
}

#[test]
fn a_returning_static_leader_does_not_reassign() {
    for can_skip_assignment in [true, false] {
        let mut harness = Harness::new(&[("orders", 16)]);
        let [leader, _] = harness.stable_pair_of(static_join("a"), static_join("b"));
        let ticket = harness.join_classic(JoinRequest {
            can_skip_assignment,
            ..static_join("a")
        });
        let returned = harness.expect_joined(ticket);
        assert_eq!(returned.skip_assignment, can_skip_assignment);
        let (expected_leader, members) = if can_skip_assignment {
            (&returned.member, 2)
        } else {
            // An older client would compute an assignment if it saw itself as the leader.
            (&leader.member, 0)
        };
        assert_eq!(
            (&returned.leader, returned.members.len()),
            (expected_leader, members)
        );
        let sync = harness.sync(&returned, &[(&returned, "something else")]);
        assert_eq!(harness.expect_synced(sync).assignment, "a's");
    }
}

#[test]
fn a_static_member_returning_with_other_topics_triggers_a_rebalance() {
    let mut harness = Harness::new(&[("orders", 16), ("bills", 1)]);
    let [leader, _] = harness.stable_pair_of(static_join("a"), static_join("b"));
    let ticket = harness.join_classic(JoinRequest {
        subscription: Subscription::from_topics(vec![name("bills")]).unwrap(),
        ..static_join("a")
    });
    assert_eq!(harness.take_classic_response(ticket), None);
    assert_eq!(harness.group_state(), GroupState::Preparing);
    assert!(harness.heartbeat(&static_caller(&leader, "a")).is_err());
}

#[test]
fn a_duplicate_instance_id_fences_the_waiting_member() {
    let mut harness = Harness::new(&[("orders", 16)]);
    let tickets = [static_join("a"), static_join("a")].map(|join| harness.join_classic(join));
    let fenced = harness
        .take_classic_response(tickets[0])
        .unwrap()
        .unwrap_err();
    assert!(
        matches!(fenced, Rejection::FencedInstance { .. }),
        "{fenced}"
    );
    harness.advance(3_000);
    assert_eq!(harness.expect_joined(tickets[1]).members.len(), 1);
}

#[test]
fn a_static_member_is_removed_by_its_instance_id() {
    let mut harness = Harness::new(&[("orders", 16)]);
    harness.stable_pair_of(static_join("a"), static_join("b"));
    let leave = ["b", "c"].map(|name| LeavingMember::Instance(InstanceId::new(name).unwrap()));
    let results = harness.request_classic(classic::Request::Leave(leave.into()));
    let Ok(classic::Response::Left(results)) = results else {
        panic!("{results:?}");
    };
    assert_eq!(results[0], Ok(()));
    assert!(matches!(results[1], Err(Rejection::UnknownInstance { .. })));
    assert_eq!(harness.describe_group().members.len(), 1);
}
