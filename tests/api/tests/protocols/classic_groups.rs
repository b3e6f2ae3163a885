//! Classic groups, tested through the facade calls that the Kafka listener makes.

use headwater_api_tests::classic_groups::{GroupClient, caller, join};
use headwater_core::group::classic::{JoinRequest, JoinResponse, MemberAssignment, SyncRequest};
use headwater_core::group::limits::CLASSIC_ASSIGNMENTS_BYTES_MAX;
use headwater_core::group::{CommittedOffset, GroupKind, GroupState, Progress};
use headwater_core::reason::Reason;
use headwater_record::Offset;

use super::*;

fn rejoin(joined: &JoinResponse) -> JoinRequest {
    JoinRequest {
        owned: Vec::new(),
        member: Some(joined.member.clone()),
        ..join("again")
    }
}

#[tokio::test]
async fn classic_members_share_partitions_and_continue_after_a_restart() {
    let no_delay = ("groups.first_rebalance_delay", "0s");
    let mut harness = Harness::start_with(&[no_delay]).await;
    harness.create("orders", 2).await;
    harness.produce("orders", 1, &["a", "b", "c"]).await;
    let client = GroupClient::of(&harness);

    let sole_member = client.join(join("first")).await;
    let (partition_0, partition_1) = (client.partition(0), client.partition(1));
    assert_eq!(
        client
            .sync(&sole_member, vec![(&sole_member, partition_0)])
            .await,
        "partition 0"
    );

    // The second member's join completes only after the first member has rejoined. Its sync
    // completes only after the first member, as group leader, has assigned the partitions.
    let second = client.clone();
    let second = tokio::spawn(async move {
        let joined = second.join(join("second")).await;
        let assignment = second.sync(&joined, Vec::new()).await;
        (joined, assignment)
    });
    while client.heartbeat(&sole_member).await != Err(Reason::RebalanceInProgress) {}
    let leader = client.join(rejoin(&sole_member)).await;
    let other = leader
        .members
        .iter()
        .find(|member| member.id != leader.member);
    let other = JoinResponse {
        member: other.expect("two have joined").id.clone(),
        ..leader.clone()
    };
    client
        .sync(&leader, vec![(&leader, partition_0), (&other, partition_1)])
        .await;
    let (other, assignment) = second.await.unwrap();
    assert_eq!(assignment, "partition 1");

    let committed = CommittedOffset {
        offset: Offset::new(2),
        leader_epoch: None,
        metadata: "of mine".into(),
        sentinel: None,
        checkpoint: None,
        baseline: None,
    };
    let (broker, principal, group) = (&client.broker, &client.principal, &client.group);
    let offsets = vec![(partition_1, committed.clone())];
    let results = broker.commit_classic(principal, group, caller(&other), offsets);
    assert_eq!(results.await.unwrap(), [Ok(())]);
    let offsets = broker.group_offsets(
        principal,
        group,
        Some(vec![partition_0, partition_1]),
        false,
    );
    assert_eq!(
        offsets.await.unwrap(),
        [
            (partition_0, Progress::NoOffset),
            (partition_1, Progress::Committed(committed))
        ]
    );
    let view = broker.group_view(principal, group).await.unwrap();
    let entry = view
        .partitions
        .iter()
        .find(|entry| entry.partition == 1)
        .unwrap();
    assert_eq!(entry.member.as_ref(), Some(&other.member));
    assert_eq!(entry.lag.as_ref().unwrap().records, Some(1));

    drop(client);
    let harness = harness.restart(&[no_delay]).await;
    let client = GroupClient::of(&harness);
    client.heartbeat(&leader).await.unwrap();
    client.heartbeat(&other).await.unwrap();
    let (broker, principal) = (&client.broker, &client.principal);
    let groups = broker.list_groups(principal, None, None, 10).await.unwrap();
    let summary = &groups[0];
    assert_eq!(
        (summary.kind, summary.state),
        (GroupKind::Classic, GroupState::Stable)
    );
}

#[tokio::test]
async fn a_rebalance_does_not_wait_for_a_disconnected_client() {
    let mut harness = Harness::start_with(&[("groups.first_rebalance_delay", "0s")]).await;
    harness.create("orders", 2).await;
    let client = GroupClient::of(&harness);
    let sole_member = client.join(join("first")).await;
    let disconnected = client.clone();
    let short_session_join = JoinRequest {
        owned: Vec::new(),
        session_timeout_ms: 1_000,
        ..join("gone")
    };
    let disconnected = tokio::spawn(async move { disconnected.join(short_session_join).await });
    client.sync(&sole_member, Vec::new()).await;
    while client.heartbeat(&sole_member).await != Err(Reason::RebalanceInProgress) {}
    disconnected.abort();
    // The coordinator needs a moment to notice that the other member has disconnected.
    let mut leader = client.join(rejoin(&sole_member)).await;
    while leader.members.len() > 1 {
        client.sync(&leader, Vec::new()).await;
        leader = client.join(rejoin(&leader)).await;
    }
}

#[tokio::test]
async fn a_stopping_broker_does_not_wait_for_members() {
    let mut harness = Harness::start().await;
    harness.create("orders", 2).await;
    let client = GroupClient::of(&harness);
    let (broker, principal, group) = (
        client.broker.clone(),
        client.principal.clone(),
        client.group.clone(),
    );
    let pending_join = tokio::spawn(async move {
        broker
            .join_classic(&principal, &group, join("first"))
            .await
            .map_err(|error| error.reason())
    });
    let has_member = || async {
        let group = client
            .broker
            .describe_group(&client.principal, &client.group);
        group.await.is_ok_and(|group| !group.members.is_empty())
    };
    while !has_member().await {
        tokio::task::yield_now().await;
    }
    drop(client);
    harness.broker.stop().await.unwrap();
    assert_eq!(pending_join.await.unwrap(), Err(Reason::Draining));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_largest_assignment_is_forwarded_to_the_coordinator_and_back() {
    let brokers = super::proxy::three_brokers().await;
    let mut listeners: Vec<_> = brokers.iter().map(GroupClient::of).collect();
    let joined = listeners[0].join(join("large")).await;
    listeners.retain(|it| {
        let coordinator = it.broker.coordinator_of(&it.group);
        coordinator != Some(it.broker.id())
    });
    let GroupClient {
        broker,
        principal,
        group,
    } = &listeners[0];
    let assignment = Bytes::from(vec![0xff; CLASSIC_ASSIGNMENTS_BYTES_MAX - 1_024]);
    let assigned = MemberAssignment {
        bytes: assignment.clone(),
        partitions: Vec::new(),
    };
    let sync = SyncRequest {
        caller: caller(&joined),
        protocol_type: None,
        protocol: None,
        assignments: vec![(joined.member.clone(), assigned)],
    };
    let synced = broker.sync_classic(principal, group, sync).await.unwrap();
    assert!(synced.assignment == assignment, "the assignment differs");
}
