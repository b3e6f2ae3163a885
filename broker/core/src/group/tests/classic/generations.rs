//! The lifecycle of a generation: the first join, the assignment, and the rebalance into the next
//! generation.

use super::*;

#[test]
fn members_join_and_each_receives_its_assignment_from_the_leader() {
    let mut harness = Harness::new(&[("orders", 16)]);
    let first = harness.join_classic(join("a"));
    harness.advance(2_000);
    let second = harness.join_classic(join("b"));
    harness.advance(2_000);
    assert_eq!(
        harness.take_classic_response(first),
        None,
        "the second join extends the initial rebalance delay"
    );
    assert_eq!(harness.group_state(), GroupState::Preparing);
    harness.advance(1_000);

    let (leader, other) = (harness.expect_joined(first), harness.expect_joined(second));
    assert_eq!(
        (&leader.leader, &other.leader),
        (&leader.member, &leader.member)
    );
    assert_eq!(leader.generation, other.generation);
    assert!(leader.member.as_str().starts_with("a-"));
    let members: Vec<_> = leader
        .members
        .iter()
        .map(|it| (&it.id, &it.metadata[..]))
        .collect();
    let metadata = &b"range: orders"[..];
    assert_eq!(
        members,
        [(&leader.member, metadata), (&other.member, metadata)]
    );
    assert_eq!(other.members, [], "only the leader assigns");
    assert_eq!(harness.group_state(), GroupState::Completing);

    let other_sync = harness.sync(&other, &[]);
    assert_eq!(
        harness.take_classic_response(other_sync),
        None,
        "the leader has not sent the assignments yet"
    );
    let leader_sync = harness.sync(&leader, &[(&leader, "one"), (&other, "\0more\u{7f}")]);
    assert_eq!(harness.expect_synced(leader_sync).assignment, "one");
    assert_eq!(harness.expect_synced(other_sync).assignment, "\0more\u{7f}");
    assert_eq!(harness.group_state(), GroupState::Stable);
    harness.heartbeat(&caller(&leader)).unwrap();
    let again = harness.sync(&other, &[]);
    assert_eq!(
        harness.expect_synced(again).assignment,
        "\0more\u{7f}",
        "the response may be lost"
    );

    let group = harness.describe_group();
    let protocol = group.summary.classic_protocol.unwrap();
    assert_eq!(
        (&*protocol.protocol_type, &*protocol.protocol),
        ("consumer", "range")
    );
    let described = &group.members[1];
    assert_eq!(described.client.address, "10.0.0.7");
    assert_eq!(described.assigned, [partition(1, 0), partition(1, 6)]);
    assert_eq!(
        described.classic.as_ref().unwrap().assignment,
        "\0more\u{7f}"
    );
}

#[test]
fn an_uncommitted_assignment_is_not_sent() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let first = harness.join_classic(join("a"));
    harness.advance(3_000);
    let leader = harness.expect_joined(first);
    harness.commits_paused = true;
    let sync = harness.sync(&leader, &[(&leader, "one")]);
    assert_eq!(harness.take_classic_response(sync), None);
    harness.lose_uncommitted();
    assert_eq!(harness.take_classic_response(sync), None);
    let rejected = harness.heartbeat(&caller(&leader)).unwrap_err();
    assert_eq!(
        rejected.reason(),
        Reason::UnknownMember,
        "no generation was ever complete"
    );
}

#[test]
fn a_new_member_triggers_a_rebalance() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let [leader, other] = harness.stable_pair();
    let new_member_join = harness.join_classic(join("c"));
    assert_eq!(harness.take_classic_response(new_member_join), None);
    let rejected = harness.heartbeat(&caller(&leader)).unwrap_err();
    assert_eq!(rejected.reason(), Reason::RebalanceInProgress);
    let early = harness.sync(&other, &[]);
    let rejected = harness.take_classic_response(early).unwrap().unwrap_err();
    assert_eq!(rejected.reason(), Reason::RebalanceInProgress);

    let again = |joined: &JoinResponse, name: &str| JoinRequest {
        member: Some(joined.member.clone()),
        ..join(name)
    };
    let first = harness.join_classic(again(&other, "b"));
    assert_eq!(harness.take_classic_response(first), None);
    let last = harness.join_classic(again(&leader, "a"));
    let (leader_response, last) = (harness.expect_joined(last), harness.expect_joined(first));
    assert_eq!(
        (&leader_response.leader, leader_response.members.len()),
        (&leader.member, 3),
        "the leader is unchanged"
    );
    assert_ne!(leader_response.generation, leader.generation);
    assert_eq!(last.generation, leader_response.generation);
    let stale = harness.heartbeat(&caller(&leader)).unwrap_err();
    assert_eq!(stale.reason(), Reason::StaleGeneration);
}

#[test]
fn an_unchanged_rejoin_triggers_a_rebalance_only_for_the_leader() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let [leader, other] = harness.stable_pair();
    let again = harness.join_classic(JoinRequest {
        member: Some(other.member.clone()),
        ..join("b")
    });
    assert_eq!(harness.expect_joined(again), other);
    harness.heartbeat(&caller(&leader)).unwrap();
    let leader_rejoin = harness.join_classic(JoinRequest {
        member: Some(leader.member.clone()),
        ..join("a")
    });
    assert_eq!(harness.take_classic_response(leader_rejoin), None);
    assert!(harness.heartbeat(&caller(&other)).is_err());
}

#[test]
fn the_most_preferred_common_protocol_is_selected() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let supporting = |client: &str, names: &[&str]| JoinRequest {
        protocols: protocols(names),
        ..join(client)
    };
    let joins = [
        supporting("a", &["own", "range", "sticky"]),
        supporting("b", &["sticky", "range"]),
        supporting("c", &["sticky", "range"]),
    ];
    let tickets = joins.map(|join| harness.join_classic(join));
    let incompatible = harness.join_classic(supporting("d", &["own"]));
    let rejected = harness
        .take_classic_response(incompatible)
        .unwrap()
        .unwrap_err();
    assert_eq!(rejected.reason(), Reason::GroupProtocolMismatch);
    assert!(
        rejected
            .to_string()
            .contains("partition.assignment.strategy"),
        "{rejected}"
    );
    harness.advance(3_000);
    for ticket in tickets {
        assert_eq!(harness.expect_joined(ticket).protocol, "sticky");
    }
}

#[test]
fn members_continue_after_a_coordinator_restart() {
    let mut harness = Harness::new(&[("orders", 16)]);
    let [leader, other] = harness.stable_pair();
    let before = harness.describe_group();
    harness.restart();
    assert_eq!(harness.describe_group(), before);
    for member in [&leader, &other] {
        harness.heartbeat(&caller(member)).unwrap();
        let again = harness.sync(member, &[]);
        assert!(!harness.expect_synced(again).assignment.is_empty());
    }
}

#[test]
fn a_generation_interrupted_by_a_restart_is_not_reused() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let [leader, other] = harness.stable_pair();
    let join_again = |harness: &mut Harness, member: &JoinResponse, name: &str| {
        harness.join_classic(JoinRequest {
            member: Some(member.member.clone()),
            ..join(name)
        })
    };
    let tickets = [
        join_again(&mut harness, &leader, "a"),
        join_again(&mut harness, &other, "b"),
    ];
    let [interrupted, _] = tickets.map(|ticket| harness.expect_joined(ticket));
    harness.restart();
    let late = harness.sync(&interrupted, &[(&interrupted, "all")]);
    let rejected = harness.take_classic_response(late).unwrap().unwrap_err();
    assert_eq!(rejected.reason(), Reason::RebalanceInProgress);
    let tickets = [
        join_again(&mut harness, &other, "b"),
        join_again(&mut harness, &leader, "a"),
    ];
    let [next, _] = tickets.map(|ticket| harness.expect_joined(ticket));
    assert!(next.generation.0 > interrupted.generation.0);
}
