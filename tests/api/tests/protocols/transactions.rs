//! Transactions over gRPC.

use headwater_api_tests::cluster::has_finding;
use headwater_api_tests::transactions::{ABORT, COMMIT, Committed, Till, Uncommitted};
use headwater_broker::runtime::findings::FindingReason;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_wait::{Wait, observe};

use crate::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_broker_serves_transactions_across_partitions_and_offsets() {
    let mut brokers = cluster::start((0..3).map(|_| cluster::empty_dir()).collect()).await;
    brokers[0].create_replicated("t", 3, 3).await;
    for broker in &brokers {
        cluster::wait_for_partitions(broker, "t", |it| it.leader.is_some()).await;
    }
    for (broker, value, outcome) in [
        (0, "first", COMMIT),
        (1, "second", ABORT),
        (2, "third", COMMIT),
    ] {
        let mut till = Till::start(&brokers[broker], value).await;
        for partition in 0..3 {
            till.send(partition, value).await.unwrap();
        }
        till.add_offset(value.len() as i64 + broker as i64).await;
        let before = brokers[0].billing_offsets().await;
        assert!(
            !brokers[0]
                .read_with(1, Committed)
                .await
                .contains(&value.to_owned())
        );
        assert_eq!(till.end(outcome).await.unwrap(), outcome);
        assert_eq!(
            brokers[0].billing_offsets().await == before,
            outcome == ABORT
        );
    }
    for partition in 0..3 {
        assert_eq!(
            brokers[0].read_with(partition, Committed).await,
            ["first", "third"]
        );
        assert_eq!(
            brokers[0].read_with(partition, Uncommitted).await,
            ["first", "second", "third"]
        );
    }
}

#[tokio::test]
async fn an_open_transaction_survives_a_restart_and_a_new_instance_fences_it() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let mut till = Till::start(&harness, "till").await;
    till.send(0, "resumed").await.unwrap();
    harness.produce("t", 0, &["plain"]).await;
    let mut harness = harness.restart(&[]).await;
    till.channel = harness.channel.clone();
    assert!(harness.read_with(0, Committed).await.is_empty());
    till.write("after", COMMIT).await;

    till.send(0, "zombie").await.unwrap();
    Till::start(&harness, "till")
        .await
        .write("successor", COMMIT)
        .await;
    assert_eq!(reason(&till.send(0, "late").await.unwrap_err()), "FENCED");
    assert_eq!(reason(&till.end(COMMIT).await.unwrap_err()), "FENCED");
    assert_eq!(
        harness.read_with(0, Committed).await,
        ["resumed", "plain", "after", "successor"]
    );
}

#[tokio::test]
async fn a_stalled_last_stable_offset_is_reported_until_the_timeout_aborts_the_transaction() {
    let mut harness = Harness::start_with(&[("transactions.timeout_max", "3s")]).await;
    harness.create("t", 1).await;
    let too_long = Till::with_timeout(&harness, "till", 3_001)
        .await
        .err()
        .unwrap();
    assert!(
        too_long.message().contains("choose 1 to 3000"),
        "{too_long}"
    );
    let mut till = Till::with_timeout(&harness, "till", 3_000).await.unwrap();
    till.send(0, "slow").await.unwrap();
    for is_reported in [true, false] {
        let finding = async || {
            observe(
                has_finding(&harness, FindingReason::StableOffsetStalled),
                |it| *it == is_reported,
            )
        };
        Wait::seconds(30)
            .until("the finding changes", finding)
            .await;
    }
    assert_eq!(till.end(COMMIT).await.unwrap(), ABORT);
    till.write("next", COMMIT).await;
    assert_eq!(harness.read_with(0, Committed).await, ["next"]);
}

#[tokio::test]
async fn a_deleted_topic_does_not_block_the_commit_and_markers_are_no_lag() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let mut till = Till::start(&harness, "till").await;
    till.send(0, "deleted").await.unwrap();
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "t" }))
        .await
        .unwrap();
    assert_eq!(till.end(COMMIT).await.unwrap(), COMMIT);

    harness.create("t", 1).await;
    till.add_offset(1).await;
    till.write("read", COMMIT).await;
    till.write("aborted", ABORT).await;
    let group = GroupServiceClient::new(harness.channel.clone())
        .get_group(message!(GetGroupRequest { group: "billing" }))
        .await;
    let partition = group.unwrap().into_inner().partitions.remove(0);
    assert_eq!((partition.high_watermark, partition.lag), (4, Some(0)));
}

#[tokio::test]
async fn a_lag_is_not_zero_behind_an_open_transaction_or_beyond_the_end() {
    for (committed, lag) in [(1, Some(2)), (1_000, None)] {
        let mut harness = Harness::start().await;
        harness.create("t", 1).await;
        let mut till = Till::start(&harness, "till").await;
        till.add_offset(committed).await;
        till.write("read", COMMIT).await;
        till.send(0, "open").await.unwrap();
        let group = GroupServiceClient::new(harness.channel.clone())
            .get_group(message!(GetGroupRequest { group: "billing" }))
            .await;
        let partition = group.unwrap().into_inner().partitions.remove(0);
        assert_eq!((partition.high_watermark, partition.lag), (3, lag));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_keeps_its_isolation_when_the_leader_changes() {
    let mut brokers = cluster::start((0..3).map(|_| cluster::empty_dir()).collect()).await;
    let harness = &mut brokers[0];
    harness.create_replicated("t", 1, 3).await;
    cluster::wait_for_partitions(harness, "t", |it| it.leader.is_some()).await;
    let mut till = Till::start(harness, "till").await;
    till.send(0, "before").await.unwrap();
    let subscriptions = [message!(Subscription {
        topic: "t",
        start: earliest()
    })];
    let request = message!(SubscribeRequest {
        subscriptions,
        isolation: Uncommitted
    });
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut next_value = async || loop {
        let message = stream.message().await.unwrap().unwrap().message;
        if let Some(v1::subscribe_response::Message::Data(data)) = message {
            return data.records[0].value.clone().unwrap();
        }
    };
    assert_eq!(next_value().await, "before");

    let image = harness.broker.image();
    let name = harness.broker.facade().topic_name("topic", "t").unwrap();
    let leader = image
        .topic(&name)
        .unwrap()
        .partitions
        .iter()
        .find_map(|it| it.leader)
        .unwrap();
    let request = message!(DrainBrokerRequest {
        broker_id: leader.0 as i32
    });
    harness.cluster.drain_broker(request).await.unwrap();
    cluster::wait_for_partitions(harness, "t", |it| it.leader != Some(leader)).await;
    till.send(0, "after").await.unwrap();
    let value = tokio::time::timeout(std::time::Duration::from_secs(20), next_value());
    assert_eq!(value.await.expect("the open transaction is read"), "after");
}
