//! Tests that a tenant keeps working while another tenant has used up its share of a broker's
//! resource.

use headwater_api_tests::queues::{acknowledge_request, declare_request};
use v1::queue_service_client::QueueServiceClient;

use super::loads::{Client, Protocol, WORKERS, first_batch};
use super::*;

/// Settings that leave the broker little memory above its minimum.
const SMALL: [(&str, &str); 3] = [
    ("memory.limit_bytes", "88MiB"),
    ("limits.partitions_max", "200"),
    ("limits.connections_max", "100"),
];

async fn start() -> Site {
    let site = Site::start(&SMALL).await;
    site.create_topics(50).await;
    site
}

async fn assert_warned(site: &Site, pool: &str) {
    let warnings = site.warnings().await;
    assert!(
        warnings.contains("namespace:shop uses")
            && warnings.contains(pool)
            && !warnings.contains("bank"),
        "{warnings}"
    );
}

#[tokio::test]
async fn groups_and_transactional_ids_leave_space_also_after_a_restart() {
    let mut site = start().await;
    assert!((400..800).contains(&site.add_groups(Protocol::Kafka, 800).await));
    assert!((4_000..6_500).contains(&site.add_transactional_ids(Protocol::Kafka, 6_500).await));
    site.assert_bank_works().await;
    assert_warned(&site, "consumer groups").await;
    assert_warned(&site, "transactional ids").await;
    site.process.kill_and_restart();
    site.assert_bank_works().await;
}

#[tokio::test]
async fn producers_leave_space_and_keep_their_state_over_a_restart() {
    let mut site = start().await;
    let send_first = async |site: &Site| {
        let mut shop = site.client(Protocol::Kafka, &SHOP).await;
        shop.produce("shop.wide", 0..50, &first_batch(1 << 40, 0), None)
            .await
    };
    assert_eq!(send_first(&site).await, Ok(0));
    let admitted = site.add_producers(Protocol::Kafka, 200, 50).await;
    // When the memory runs out, each worker's producer may have been admitted to only some partitions.
    let admitted_min = 50 - WORKERS;
    assert!((admitted_min..200).contains(&admitted), "{admitted}");
    assert_warned(&site, "idempotent producers").await;
    site.process.kill_and_restart();
    assert_eq!(send_first(&site).await, Ok(0));
    assert_eq!(site.add_producers(Protocol::Grpc, 1, 50).await, 0);
    let mut bank = site.client(Protocol::Kafka, &BANK).await;
    for id in 0..100 {
        bank.produce("bank.ledger", 0..1, &first_batch(id, 0), None)
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn one_tenant_gets_all_connections_and_yields_some_to_others() {
    let site = Site::start(&[("limits.connections_max", "10")]).await;
    let mut shop = Vec::new();
    while let Some(client) = site.try_kafka(&SHOP).await {
        shop.push(client);
    }
    assert_eq!(shop.len(), 10);
    let _others = (site.grpc(&ADMIN).await, site.kafka(&BANK).await);
    assert_warned(&site, "8 of 10 connections").await;
    site.change("namespace:shop", [limit(v1::QuotaKind::Connections, 3)])
        .await;
    for client in &mut shop[3..] {
        timeout(HANG_TIMEOUT, closed(&mut client.stream))
            .await
            .unwrap();
    }
    assert!(shop[2].topics().await.is_some());
}

#[tokio::test]
async fn waiting_and_stalled_fetches_do_not_shrink_another_tenants_responses() {
    let site = start().await;
    let mut readers = site.clients(Protocol::Kafka, &SHOP, 60).await;
    readers[0]
        .produce("shop.wide", 0..1, &batch(&["x"]), None)
        .await
        .unwrap();
    let waiting = kafka_fetch("shop.wide", 0)
        .with_min_bytes(100_000)
        .with_max_wait_ms(30_000);
    let mut stalled = kafka_fetch("shop.large", 0);
    stalled.topics[0].partitions[0].partition_max_bytes = 16 << 20;
    for (reader, request) in readers.iter_mut().zip([&waiting, &stalled].iter().cycle()) {
        let Client::Kafka(reader) = reader else {
            unreachable!()
        };
        for _ in 0..10 {
            reader.try_send(12, *request).await.unwrap();
        }
    }
    site.assert_bank_works().await;
}

#[tokio::test]
async fn the_console_keeps_tails_for_others_and_counts_them_as_connections() {
    let site = start().await;
    let tails = async |login: &Login, topic: &str| {
        let path = format!("/tail/events?topic={topic}");
        let mut open = Vec::new();
        let header = format!("authorization: {}", login.header().unwrap());
        while let (head, stream) = site.web(&path, &header).await
            && head.starts_with("HTTP/1.1 200")
        {
            open.push(stream);
        }
        open
    };
    site.change("bank/app", [limit(v1::QuotaKind::Connections, 1)])
        .await;
    let shop = tails(&SHOP, "shop/wide").await;
    let bank = tails(&BANK, "bank/ledger").await;
    assert_eq!((shop.len(), bank.len()), (8, 1));
}

#[tokio::test]
async fn a_storage_quota_rejects_records_until_space_is_freed() {
    let site = start().await;
    let storage_quotas = [message!(StorageQuota {
        namespace: "shop",
        limit_bytes: 1_i64 << 20
    })];
    site.set_options(message!(SecurityOptions { storage_quotas }))
        .await;
    let produce = async |protocol| {
        let mut shop = site.client(protocol, &SHOP).await;
        shop.produce("shop.wide", 0..1, &batch(&["x"]), None)
            .await
            .err()
            .unwrap_or_default()
    };
    WAIT.until("the quota applies", async || {
        produce(Protocol::Grpc).await == "STORAGE_QUOTA_EXCEEDED"
    })
    .await;
    assert_eq!(produce(Protocol::Kafka).await, "19");
    assert_warned(&site, "storage").await;
    site.assert_bank_works().await;
    let request = SHOP.request(message!(DeleteTopicRequest { name: "shop/large" }));
    TopicServiceClient::new(site.grpc(&SHOP).await)
        .delete_topic(request)
        .await
        .unwrap();
    WAIT.until("records are accepted", async || {
        produce(Protocol::Kafka).await.is_empty()
    })
    .await;
}

#[tokio::test]
async fn list_calls_without_a_message_delay_no_other_list() {
    let site = start().await;
    let channel = site.grpc(&SHOP).await;
    let silent_call = async |_| {
        let mut client = tonic::client::Grpc::new(channel.clone());
        client.ready().await.unwrap();
        let path = "/headwater.v1.TopicService/ListTopics".parse().unwrap();
        let codec = tonic_prost::ProstCodec::<(), ()>::default();
        client
            .client_streaming(SHOP.request(stream::pending()), path, codec)
            .await
    };
    let lists = async {
        for _ in 0..5 {
            assert!(site.kafka(&SHOP).await.topics().await.is_some());
        }
    };
    tokio::select! {
        _ = join_all((0..20).map(silent_call)) => panic!("the lists have waited for the silent calls"),
        listed = timeout(HANG_TIMEOUT, lists) => listed.unwrap(),
    }
}

#[tokio::test]
async fn subscribers_with_a_full_window_delay_no_other_read() {
    let site = Site::start(&[]).await;
    site.create_topics(1).await;
    let mut shop = site.client(Protocol::Kafka, &SHOP).await;
    for _ in 0..10 {
        let small = batch(&[&"x".repeat(2_000)]);
        shop.produce("shop.wide", 0..1, &small, None).await.unwrap();
    }
    let mut stream = site.tls(site.process.grpc, &SHOP).await;
    let connect = move |_| {
        std::future::ready(
            stream
                .take()
                .map(hyper_util::rt::TokioIo::new)
                .ok_or("it was closed"),
        )
    };
    let channel = Channel::from_static("http://unused")
        .initial_stream_window_size(100)
        .connect_with_connector(tower::service_fn(connect))
        .await;
    let mut client = ConsumerServiceClient::new(channel.unwrap());
    let mut unread = Vec::new();
    for _ in 0..10 {
        let request = v1::SubscribeRequest {
            max_bytes: 3_000,
            ..subscribe_request("shop/wide")
        };
        unread.push(client.subscribe(SHOP.request(request)).await.unwrap());
        timeout(HANG_TIMEOUT, site.assert_bank_works())
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn a_worker_that_never_acknowledges_stops_only_its_tenants_queues() {
    let site = Site::start(&SMALL).await;
    let shop = site.grpc(&SHOP).await;
    let bank = site.grpc(&BANK).await;
    let produce = async |channel: &Channel, login: &Login, topic: &str, count: usize| {
        site.create(topic, 1).await;
        let request = message!(ProduceRequest {
            topic,
            records: vec![record(""); count]
        });
        ProducerServiceClient::new(channel.clone())
            .produce(login.request(request))
            .await
            .unwrap();
    };
    produce(&shop, &SHOP, "shop/jobs", 10_000).await;
    produce(&bank, &BANK, "bank/jobs", 100).await;
    let mut shop = QueueServiceClient::new(shop);
    let mut bank = QueueServiceClient::new(bank);
    // Name the queues as the tenant's Kafka clients would: `shop.N` instead of `shop/N`.
    let names = Vec::from_iter((0..30).map(|index| format!("shop.{index}")));
    for name in &names {
        let settings = message!(QueueSettings {
            max_unfinished: 10_000,
            lock_duration_ms: 600_000
        });
        shop.declare_queue(SHOP.request(declare_request(name, &["shop/jobs"], settings)))
            .await
            .unwrap();
    }
    let pull = async |queue: &str| {
        let request = message!(PullRequest {
            queue,
            max_records: 10_000,
            max_wait_ms: 0
        });
        shop.clone()
            .pull(SHOP.request(request))
            .await
            .unwrap()
            .into_inner()
            .deliveries
    };
    let mut held = Vec::new();
    for name in &names {
        match pull(name).await {
            deliveries if deliveries.is_empty() => break,
            deliveries => held.push((name, deliveries)),
        }
    }
    assert!((1..names.len()).contains(&held.len()), "{}", held.len());
    assert_warned(&site, "consumer groups").await;

    let namespace = "bank";
    let queue = "jobs";
    let declare = message!(DeclareQueueRequest {
        namespace,
        queue,
        topics: ["bank/jobs".to_owned()]
    });
    bank.declare_queue(BANK.request(declare)).await.unwrap();
    let pulled = bank
        .pull(BANK.request(message!(PullRequest {
            namespace,
            queue,
            max_records: 100
        })))
        .await;
    assert_eq!(pulled.unwrap().into_inner().deliveries.len(), 100);
    let mut operator = QueueServiceClient::new(site.internal().await);
    let described = operator
        .get_queue(with_secret(
            SECRET,
            message!(GetQueueRequest { namespace, queue }),
        ))
        .await;
    assert_eq!(
        described.unwrap().into_inner().queue.unwrap().partitions[0].locked,
        100
    );

    for (name, deliveries) in held.iter().take(2) {
        let accept = acknowledge_request(name, deliveries, v1::DeliveryOutcome::Accept);
        assert_eq!(
            grpc_errors(shop.clone().acknowledge(SHOP.request(accept)).await),
            ""
        );
    }
    WAIT.until("deliveries resume", async || {
        !pull(&names[held.len()]).await.is_empty()
    })
    .await;
}
