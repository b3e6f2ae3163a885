//! Clients of a cluster whose partition leaders are spread over several brokers.

use std::time::Duration;

use futures::future::join_all;
use headwater_client::{
    Client, Consumer, Delivery, Error, Position, Producer, ProducerConfig, ProducerRecord,
};
use headwater_wait::{Wait, observe};
use tokio::time::timeout;

use crate::fake::{self, FakeBroker, Fault};

const PARTITIONS: usize = 6;

/// Three brokers, each of which leads two partitions of `t`.
async fn cluster() -> [FakeBroker; 3] {
    let first = FakeBroker::start(PARTITIONS).await;
    let brokers = [first.join().await, first.join().await];
    let [second, third] = brokers;
    second.lead([1, 4]);
    third.lead([2, 5]);
    [first, second, third]
}

/// Returns a client that has already connected to all three brokers. With a connection still
/// pending, the client could send a request through another broker than the test expects.
async fn connected_client(first: &FakeBroker) -> headwater_client::Client {
    let client = first.client();
    for id in [3, 2, 1] {
        first.state().coordinator = id;
        Wait::seconds(60)
            .until("a direct connection", async || {
                let member = client
                    .group("g")
                    .topic("t")
                    .build()
                    .await
                    .expect("it joins");
                let is_direct = member.member_id() == format!("at-{id}");
                member.close().await.expect("it leaves");
                is_direct
            })
            .await;
    }
    client
}

/// Sends `count` records to each partition, each record in a separate batch.
async fn send(producer: &Producer, from: usize, count: usize) -> Vec<Delivery> {
    let mut deliveries = Vec::new();
    for index in from..from + count {
        for partition in 0..PARTITIONS {
            let record = ProducerRecord::new("t", index.to_string()).partition(partition as u32);
            deliveries.push(producer.send(record).await.expect("it is accepted"));
        }
    }
    deliveries
}

async fn await_stored(deliveries: Vec<Delivery>) {
    let all = timeout(Duration::from_secs(20), join_all(deliveries));
    for delivery in all.await.expect("in time") {
        delivery.expect("it is stored");
    }
}

/// Asserts that each partition holds exactly `count` records, in order.
fn assert_stored_in_order(fake: &FakeBroker, count: usize) {
    let expected: Vec<_> = (0..count).map(|index| index.to_string()).collect();
    for partition in 0..PARTITIONS {
        assert_eq!(fake.values(partition), expected, "partition {partition}");
    }
}

fn producer(client: &Client) -> Producer {
    let config = ProducerConfig::new().batch_bytes_max(1);
    client.producer(config).expect("valid")
}

async fn read(consumer: &mut Consumer, count: usize) -> Vec<Vec<String>> {
    let mut values = vec![Vec::new(); PARTITIONS];
    while values.iter().map(Vec::len).sum::<usize>() < count {
        let batch = timeout(Duration::from_secs(20), consumer.next_batch())
            .await
            .expect("in time")
            .expect("it can be read");
        for record in batch.expect("without end").records {
            let value = record.value.expect("it has one").to_vec();
            values[record.partition as usize].push(String::from_utf8(value).expect("text"));
        }
    }
    values
}

#[tokio::test]
async fn records_go_to_the_leaders_of_their_partitions() {
    let brokers = cluster().await;
    let producer = producer(&connected_client(&brokers[0]).await);
    await_stored(send(&producer, 0, 20).await).await;
    assert_stored_in_order(&brokers[0], 20);
    let state = brokers[0].state();
    assert_eq!(
        state.arrivals.len(),
        20 * PARTITIONS,
        "no batch arrived twice"
    );
    assert_eq!(state.next_stream, 3, "one for each broker");
}

/// Simulates a client that reaches the cluster through a single forwarded port: the leaders'
/// advertised addresses are unreachable or lead to another broker.
#[tokio::test]
async fn unreachable_leaders_are_served_through_the_bootstrap_broker() {
    let brokers = cluster().await;
    {
        let first = brokers[0].address.to_string();
        let mut state = brokers[0].state();
        state.brokers = vec![
            first.clone(),
            first.replace("127.0.0.1", "localhost"),
            "127.0.0.1:1".to_owned(),
        ];
    }
    let client = brokers[0].client();
    await_stored(send(&producer(&client), 0, 20).await).await;
    assert_stored_in_order(&brokers[0], 20);
    let consumer = client.consumer().topic("t", Position::Earliest);
    let mut consumer = consumer.build().await.expect("it is there");
    let values = read(&mut consumer, 20 * PARTITIONS).await;
    assert!(values.iter().all(|values| values.len() == 20));
    assert_eq!(
        brokers[0].state().arrivals.len(),
        20 * PARTITIONS,
        "no batch arrived twice"
    );
}

#[tokio::test]
async fn single_broker_needs_one_metadata_request() {
    let fake = FakeBroker::start(PARTITIONS).await;
    let producer = producer(&fake.client());
    await_stored(send(&producer, 0, 20).await).await;
    let state = fake.state();
    assert_eq!((state.next_stream, state.metadata_requests), (1, 1));
}

#[tokio::test]
async fn records_follow_leader_changes_despite_faults() {
    let brokers = cluster().await;
    let producer = producer(&brokers[0].client());
    let mut deliveries = Vec::new();
    let unknown = Fault::Reject {
        reason: "OUTCOME_UNKNOWN",
        retriable: false,
    };
    let faults = [
        Fault::DisconnectAfterAppend,
        Fault::DisconnectBeforeAppend,
        unknown,
    ];
    for round in 0..12 {
        let fault = faults[round % 3].clone();
        let later = std::iter::repeat_n(Fault::None, round * 3);
        brokers[0].set_faults(later.chain([fault]));
        deliveries.extend(send(&producer, round * 10, 10).await);
        brokers[round % 3].lead([round % PARTITIONS, (round + 1) % PARTITIONS]);
        tokio::task::yield_now().await;
    }
    await_stored(deliveries).await;
    assert_stored_in_order(&brokers[0], 120);
}

#[tokio::test]
async fn batches_unacknowledged_by_a_dead_leader_are_stored_once_by_the_next() {
    let [first, mut second, third] = cluster().await;
    let producer = producer(&first.client());
    await_stored(send(&producer, 0, 1).await).await;
    first.hold_acks(true);
    let deliveries = send(&producer, 1, 10).await;
    let all = |state: &fake::State| state.arrivals.len() == 11 * PARTITIONS;
    first.wait_until("all have arrived", all).await;
    second.stop().await;
    first.hold_acks(false);
    // Delay the leader change until the client has requested metadata, as if the other brokers
    // noticed the failure only later.
    first
        .wait_until("the client requests metadata", |state| {
            state.metadata_requests > 2
        })
        .await;
    third.lead([1, 4]);
    await_stored(deliveries).await;
    await_stored(send(&producer, 11, 1).await).await;
    assert_stored_in_order(&first, 12);
}

#[tokio::test]
async fn bootstrap_broker_may_die() {
    let [mut first, second, third] = cluster().await;
    let client = first.client();
    let producer = producer(&client);
    await_stored(send(&producer, 0, 1).await).await;
    let mut consumer = client.consumer().topic("t", Position::Earliest);
    consumer = consumer.refresh_interval(Duration::from_secs(3600));
    let mut consumer = consumer.build().await.expect("it is there");
    read(&mut consumer, PARTITIONS).await;
    first.stop().await;
    second.lead([0]);
    third.lead([3]);
    await_stored(send(&producer, 1, 5).await).await;
    assert_stored_in_order(&second, 6);
    let values = read(&mut consumer, 5 * PARTITIONS).await;
    assert_eq!(values, vec![["1", "2", "3", "4", "5"]; PARTITIONS]);
    let metadata = client.admin().metadata(&["t"]).await;
    assert_eq!(metadata.expect("another one answers").brokers.len(), 3);
}

#[tokio::test]
async fn an_unknown_outcome_is_resolved_by_the_next_leader() {
    let [first, second, third] = cluster().await;
    let producer = producer(&second.client());
    first.set_faults([Fault::Reject {
        reason: "OUTCOME_UNKNOWN",
        retriable: false,
    }]);
    let deliveries = send(&producer, 0, 3).await;
    third.lead(0..PARTITIONS);
    await_stored(deliveries).await;
    assert_stored_in_order(&first, 3);
}

#[tokio::test]
async fn the_delivery_timeout_bounds_the_search_for_a_leader() {
    let [first, mut second, _third] = cluster().await;
    let config = ProducerConfig::new().delivery_timeout(Duration::from_millis(500));
    let producer = first.client().producer(config).expect("valid");
    second.stop().await;
    let record = ProducerRecord::new("t", "lost").partition(1);
    let delivery = producer.send(record).await.expect("it is accepted");
    let outcome = timeout(Duration::from_secs(20), delivery).await;
    let error = outcome
        .expect("in time")
        .expect_err("the partition has no leader");
    assert!(matches!(error, Error::DeliveryTimeout { .. }), "{error}");
    // Retry, because the short delivery timeout can also fail a record for a healthy partition.
    Wait::seconds(60)
        .until("another leader stores a record", async || {
            let record = ProducerRecord::new("t", "kept").partition(0);
            producer.send(record).await.expect("it is accepted").await
        })
        .await;
}

#[tokio::test]
async fn consumer_follows_leader_changes_and_keeps_its_position() {
    let brokers = cluster().await;
    let client = brokers[0].client();
    let producer = producer(&client);
    let consumer = client.consumer().topic("t", Position::Earliest);
    let mut consumer = consumer.build().await.expect("it is there");
    for round in 0..6 {
        await_stored(send(&producer, round, 1).await).await;
        let values = read(&mut consumer, PARTITIONS).await;
        assert_eq!(values, vec![[round.to_string()]; PARTITIONS]);
        brokers[round % 3].lead([round, (round + 1) % PARTITIONS]);
    }
}

#[tokio::test]
async fn a_consumer_with_an_end_reaches_it_on_all_brokers() {
    let brokers = cluster().await;
    let client = brokers[0].client();
    await_stored(send(&producer(&client), 0, 7).await).await;
    let consumer = client.consumer().topic("t", Position::LastN(5));
    let mut consumer = consumer.until_latest(true).build().await.expect("there");
    let values = read(&mut consumer, 5 * PARTITIONS).await;
    assert_eq!(values, vec![["2", "3", "4", "5", "6"]; PARTITIONS]);
    let end = timeout(Duration::from_secs(20), consumer.next_batch()).await;
    assert_eq!(end.expect("in time").expect("no failure"), None);
}

#[tokio::test]
async fn a_conditional_append_finds_the_leader() {
    let [first, second, _third] = cluster().await;
    for client in [first.client(), second.client()] {
        let end = first.values(2).len() as u64;
        let record = headwater_client::Record::default();
        let appended = client.append("t", 2, Some(end), vec![record]).await;
        assert_eq!(appended.expect("it is the end").base_offset, Some(end));
    }
}

#[tokio::test]
async fn a_member_joins_its_group_at_the_coordinator_and_follows_it() {
    let [first, mut second, third] = cluster().await;
    let client = connected_client(&first).await;
    first.state().coordinator = 2;
    let group = client.group("g").topic("t");
    let consumer = group.build().await.expect("it joins");
    assert_eq!(consumer.member_id(), "at-2");
    first.state().coordinator = 3;
    second.stop().await;
    Wait::seconds(20)
        .every_ms(1)
        .until("it joins at broker 3", async || {
            observe(consumer.member_id(), |id| id == "at-3")
        })
        .await;
    consumer.close().await.expect("it leaves");
    drop(third);
}

#[tokio::test]
async fn a_first_join_outlasts_a_handover_but_not_an_outage() {
    for (count, expected) in [(3, Ok(())), (100, Err("NOT_COORDINATOR".to_owned()))] {
        let fake = FakeBroker::start(1).await;
        let fault = crate::fake::status(tonic::Code::Unavailable, "NOT_COORDINATOR", &[], true);
        fake.state().join_faults.extend(vec![fault; count]);
        let joined = fake.client().group("g").topic("t").build().await;
        let result = joined.map(drop).map_err(|it| it.reason().to_owned());
        assert_eq!(result, expected);
    }
}

#[tokio::test]
async fn a_first_join_is_repeated_after_an_ended_session_but_not_a_failed_login() {
    let fake = FakeBroker::start(1).await;
    let join_after = async |reason| {
        let fault = crate::fake::status(tonic::Code::Unauthenticated, reason, &[], true);
        fake.state().join_faults.push_back(fault);
        fake.client().group("g").topic("t").build().await
    };
    let consumer = join_after("SESSION_ENDED").await.expect("it joins");
    assert_eq!(consumer.member_id(), "at-1");
    consumer.close().await.expect("it leaves");
    let failed = join_after("LOGIN_FAILED").await;
    assert!(failed.is_err_and(|error| error.reason() == "LOGIN_FAILED"));
}

#[tokio::test]
async fn broker_that_accepts_but_never_responds_is_skipped() {
    let fake = FakeBroker::start(1).await;
    let frozen = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .expect("a port is free");
    let frozen = frozen.local_addr().map(|address| (address, frozen));
    let (address, _frozen) = frozen.expect("it is bound");
    let endpoint = format!("{address},{}", fake.address);
    let client = Client::connect(headwater_client::ClientConfig::new(endpoint))
        .await
        .expect("the second answers");
    client
        .admin()
        .metadata(&["t"])
        .await
        .expect("it returns metadata");
}

/// Returns a client with long timeouts, so that a test cannot pass merely because a request to a
/// frozen broker timed out.
fn long_timeout_client(broker: &FakeBroker) -> Client {
    let mut config = broker.config();
    config.request_timeout = Duration::from_secs(100);
    config.keepalive_interval = Duration::from_secs(100);
    Client::connect_lazy(config).expect("the address is well-formed")
}

/// Returns a producer and a consumer of `t` that have already produced and consumed one record in
/// each partition.
async fn active_clients(client: &Client) -> (Producer, Consumer) {
    let producer = producer(client);
    await_stored(send(&producer, 0, 1).await).await;
    let consumer = client.consumer().topic("t", Position::Earliest);
    let consumer = consumer.refresh_interval(Duration::from_secs(3600));
    let mut consumer = consumer.build().await.expect("it is there");
    read(&mut consumer, PARTITIONS).await;
    (producer, consumer)
}

/// Three brokers. Clients cannot reach the second, but the first forwards to it.
async fn cluster_with_an_unreachable_broker() -> [FakeBroker; 3] {
    let mut brokers = cluster().await;
    brokers[1].stop().await;
    brokers[1].state().stopped.clear();
    brokers
}

#[tokio::test]
async fn clients_fail_over_from_a_frozen_leader_to_the_new_one() {
    let [first, second, third] = cluster().await;
    let (producer, mut consumer) = active_clients(&long_timeout_client(&first)).await;
    second.freeze().await;
    third.lead([1, 4]);
    await_stored(send(&producer, 1, 1).await).await;
    assert_eq!(read(&mut consumer, PARTITIONS).await, [["1"]; PARTITIONS]);
}

#[tokio::test]
async fn clients_fail_over_from_a_frozen_forwarding_broker() {
    let [first, mut second, third] = cluster_with_an_unreachable_broker().await;
    third.lead([0, 3]);
    let (producer, mut consumer) = active_clients(&long_timeout_client(&first)).await;
    first.freeze().await;
    let deliveries = send(&producer, 1, 1).await;
    second.restart().await;
    await_stored(deliveries).await;
    assert_stored_in_order(&third, 2);
    assert_eq!(read(&mut consumer, PARTITIONS).await, [["1"]; PARTITIONS]);
}

#[tokio::test]
async fn producer_switches_to_a_leader_that_becomes_reachable() {
    let [first, mut second, _third] = cluster_with_an_unreachable_broker().await;
    let producer = producer(&first.client());
    await_stored(send(&producer, 0, 1).await).await;
    let streams = first.state().next_stream;
    second.restart().await;
    let mut sent = 1;
    let moved = async {
        while first.state().next_stream == streams {
            await_stored(send(&producer, sent, 1).await).await;
            sent += 1;
        }
    };
    timeout(Duration::from_secs(20), moved)
        .await
        .expect("in time");
    assert_stored_in_order(&first, sent);
    assert_eq!(
        first.state().arrivals.len(),
        sent * PARTITIONS,
        "no batch arrived twice"
    );
}

#[tokio::test]
async fn a_producer_without_a_leader_does_not_wait_for_a_frozen_broker() {
    let [first, second, third] = cluster().await;
    third.lead([0, 3]);
    let address = std::mem::take(&mut first.state().brokers[1]);
    let producer = producer(&long_timeout_client(&first));
    await_stored(send(&producer, 0, 1).await).await;
    first.freeze().await;
    first.state().brokers[1] = address;
    await_stored(send(&producer, 1, 1).await).await;
    assert_stored_in_order(&second, 2);
}

#[tokio::test]
async fn a_consumer_without_a_leader_does_not_wait_for_a_frozen_broker() {
    let [first, _second, third] = cluster().await;
    third.lead([0, 3]);
    await_stored(send(&producer(&third.client()), 0, 1).await).await;
    let address = std::mem::take(&mut first.state().brokers[1]);
    let consumer = long_timeout_client(&first)
        .consumer()
        .topic("t", Position::Earliest);
    let consumer = consumer.refresh_interval(Duration::from_secs(3600));
    let mut consumer = consumer.build().await.expect("it is there");
    first.freeze().await;
    first.state().brokers[1] = address;
    assert_eq!(read(&mut consumer, PARTITIONS).await, [["0"]; PARTITIONS]);
}

#[tokio::test]
async fn a_producer_gets_its_id_while_the_first_broker_is_frozen() {
    let [first, _second, third] = cluster().await;
    let producer = producer(&long_timeout_client(&first));
    // Sending to a nonexistent partition makes the producer look up the topic without sending
    // anything.
    let record = ProducerRecord::new("t", "").partition(PARTITIONS as u32);
    assert!(producer.send(record).await.is_err());
    first.freeze().await;
    third.lead([0, 3]);
    await_stored(send(&producer, 0, 1).await).await;
    assert_stored_in_order(&third, 1);
}

#[tokio::test]
async fn other_cluster_at_an_advertised_address_is_ignored() {
    let [first, _second, _third] = cluster().await;
    let other_cluster = FakeBroker::start(PARTITIONS).await;
    first.state().brokers[1] = other_cluster.address.to_string();
    let admin = long_timeout_client(&first).admin();
    admin.metadata(&["t"]).await.expect("it returns metadata");
    first.freeze().await;
    let metadata = admin.metadata(&["t"]).await.expect("the third answers");
    assert_eq!(metadata.cluster_id, first.state().cluster_id);
}

#[tokio::test]
async fn any_configured_address_can_bootstrap() {
    let [mut first, second, _third] = cluster().await;
    let endpoint = format!("{},{}", first.address, second.address);
    first.stop().await;
    let config = headwater_client::ClientConfig::new(endpoint);
    let client = Client::connect(config).await.expect("the second answers");
    client
        .admin()
        .metadata(&["t"])
        .await
        .expect("it returns metadata");
}

#[tokio::test]
async fn a_new_consumer_waits_for_a_leader_until_the_request_timeout() {
    let [first, mut second, _third] = cluster().await;
    second.stop().await;
    let build = |client: &Client| client.consumer().topic("t", Position::Latest).build();
    let config = first.config().request_timeout(Duration::from_secs(2));
    let impatient = Client::connect(config).await.expect("it connects");
    let error = build(&impatient).await.expect_err("there is no leader");
    assert_eq!(error.reason(), "NOT_LEADER");

    let lookups = first.state().metadata_requests;
    let elect = async {
        let is_retried = |state: &fake::State| state.metadata_requests > lookups + 1;
        first.wait_until("a second lookup", is_retried).await;
        first.lead([1, 4]);
        Ok(())
    };
    tokio::try_join!(build(&first.client()), elect).expect("the new leader responds");
}
