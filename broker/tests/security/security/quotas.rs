//! Rates delay a client and never fail it. Counts reject what exceeds them.

use headwater_api_tests::cluster::{RACK, set_rack};
use headwater_core::security::QuotaKind;

use super::*;

const BOB: &str = "oidc:corp/bob";
const RATE: usize = 20_000;

fn quota(principal: &str, kind: QuotaKind, limit: usize) -> SecurityChange {
    change(
        principal,
        PrincipalChange::SetQuota(kind, Some(limit as u64)),
    )
}

async fn start(kind: QuotaKind, limit: usize) -> (TestCluster, Login) {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    cluster
        .change(allow_all(BOB).into_iter().chain([quota(BOB, kind, limit)]))
        .await;
    let login = cluster.token("bob");
    (cluster, login)
}

/// Three times a second's worth take a second: the first is the burst, and the last is a debt.
pub(super) fn assert_delayed(started: Instant) {
    assert!(
        started.elapsed() > Duration::from_millis(900),
        "{:?}",
        started.elapsed()
    );
}

#[tokio::test]
async fn a_produce_quota_delays_every_way_to_write() {
    let value = "x".repeat(RATE);
    let unary = async {
        let (cluster, login) = start(QuotaKind::ProduceBytes, RATE).await;
        let (mut producer, started) = (
            ProducerServiceClient::new(cluster.grpc(0).await),
            Instant::now(),
        );
        for _ in 0..3 {
            let request = message!(ProduceRequest {
                topic: "t",
                records: [record(&value)]
            });
            assert_eq!(
                grpc_errors(producer.produce(login.request(request)).await),
                ""
            );
        }
        assert_delayed(started);
    };
    let streamed = async {
        let (cluster, login) = start(QuotaKind::ProduceBytes, RATE).await;
        let mut stream = ProduceStream::open(&cluster.grpc(0).await, &login, "t")
            .await
            .unwrap();
        let started = Instant::now();
        for sequence in 0..3 {
            assert_eq!(stream.produce(sequence, &value).await, "");
        }
        assert_delayed(started);
    };
    let kafka = async {
        let (cluster, login) = start(QuotaKind::ProduceBytes, RATE).await;
        let (mut throttle_time_ms, started) = (0, Instant::now());
        // Reconnecting does not cancel a debt.
        for _ in 0..3 {
            let response = cluster
                .kafka(0, &login)
                .await
                .call(12, &kafka_produce("t", &value))
                .await;
            assert_eq!(kafka_errors(&response), "");
            throttle_time_ms += response.throttle_time_ms;
        }
        assert_delayed(started);
        assert!(throttle_time_ms > 0);
    };
    tokio::join!(Box::pin(unary), Box::pin(streamed), Box::pin(kafka));
}

#[tokio::test]
async fn a_consume_quota_delays_every_way_to_read() {
    join_all(["Fetch", "Subscribe", "Kafka"].map(async |way| {
        let (mut cluster, login) = start(QuotaKind::ConsumeBytes, RATE).await;
        cluster.brokers[0]
            .produce("t", 0, &[&"x".repeat(RATE)])
            .await;
        let mut consumer = ConsumerServiceClient::new(cluster.grpc(0).await);
        let (mut kafka, started) = (cluster.kafka(0, &login).await, Instant::now());
        for _ in 0..3 {
            let response = match way {
                "Fetch" => format!(
                    "{:?}",
                    consumer
                        .fetch(login.request(fetch_request("t", offset(1))))
                        .await
                ),
                "Subscribe" => {
                    let subscriptions = [message!(Subscription {
                        topic: "t",
                        start: offset(1)
                    })];
                    let stream = consumer
                        .subscribe(login.request(message!(SubscribeRequest { subscriptions })))
                        .await;
                    format!("{:?}", stream.unwrap().into_inner().message().await)
                }
                _ => format!("{:?}", kafka.call(12, &kafka_fetch("t", 1)).await),
            };
            assert!(response.len() > RATE, "{response}");
        }
        assert_delayed(started);
    }))
    .await;
}

#[tokio::test]
async fn a_consume_quota_delays_the_workers_of_a_queue() {
    let (mut cluster, login) = start(QuotaKind::ConsumeBytes, RATE).await;
    let settings = message!(QueueSettings {
        start: "latest".to_owned()
    });
    cluster.brokers[0]
        .declare("q", &["t"], settings)
        .await
        .unwrap();
    cluster.brokers[0]
        .produce("t", 0, &[&*"x".repeat(RATE); 3])
        .await;
    let mut queues = v1::queue_service_client::QueueServiceClient::new(cluster.grpc(0).await);
    let started = Instant::now();
    for _ in 0..3 {
        let request = message!(PullRequest {
            queue: "q",
            max_records: 3,
            max_wait_ms: 30_000
        });
        let response = queues.pull(login.request(request)).await.unwrap();
        assert_eq!(response.get_ref().deliveries.len(), 1);
    }
    assert_delayed(started);
}

#[tokio::test]
async fn dead_letters_wait_for_the_storage_quota_of_their_namespace() {
    let (mut cluster, _) = start(QuotaKind::ConsumeBytes, RATE).await;
    cluster.brokers[0].declare_q().await;
    let limit = |bytes| [quota("namespace:default", QuotaKind::StorageBytes, bytes)];
    cluster.change(limit(1)).await;
    let request = message!(ProduceRequest {
        topic: "t",
        records: [record("x")]
    });
    crate::tier::WAIT
        .until("the quota is used up", async || {
            cluster.brokers[0]
                .producer
                .produce(request.clone())
                .await
                .is_err()
        })
        .await;
    cluster.brokers[0]
        .process("q", 1, v1::DeliveryOutcome::Reject)
        .await;
    cluster.brokers[0].await_dead_letter_error("quota").await;
    cluster.change(limit(1 << 30)).await;
    crate::tier::WAIT
        .until("the dead letter is written", async || {
            cluster.brokers[0].values("q.dlq", 0).await.len() == 1
        })
        .await;
}

#[tokio::test]
async fn a_kafka_request_that_waits_beyond_its_session_is_served() {
    let mut cluster = TestCluster::authenticated(1, &[("security.session_max", "5s")]).await;
    cluster.create("t").await;
    let limit = quota(BOB, QuotaKind::ProduceBytes, RATE);
    cluster
        .change(allow_all(BOB).into_iter().chain([limit]))
        .await;
    for value in ["x".repeat(8 * RATE), "x".to_owned()] {
        let mut kafka = cluster.kafka(0, &cluster.token("bob")).await;
        assert_eq!(
            kafka_errors(&kafka.call(12, &kafka_produce("t", &value)).await),
            ""
        );
    }
}

#[tokio::test]
async fn waiting_produce_calls_are_bounded_and_end_with_their_session() {
    let (cluster, login) = start(QuotaKind::ProduceBytes, 1).await;
    let (channel, value) = (cluster.grpc(0).await, "x".repeat(900_000));
    let produce = async |_| {
        let request = message!(ProduceRequest {
            topic: "t",
            records: [record(&value)]
        });
        grpc_errors(
            ProducerServiceClient::new(channel.clone())
                .produce(login.request(request))
                .await,
        )
    };
    assert_eq!(produce(0).await, "");
    // 18 calls fit into 16 MiB.
    let mut calls: futures::stream::FuturesUnordered<_> = (0..19).map(produce).collect();
    assert!(
        futures::StreamExt::next(&mut calls)
            .await
            .unwrap()
            .contains("THROTTLED")
    );
    cluster
        .change([SecurityChange::DeleteIssuer("corp".to_owned())])
        .await;
    for error in futures::StreamExt::collect::<Vec<_>>(calls).await {
        assert!(error.contains("SESSION_ENDED"), "{error}");
    }
}

#[tokio::test]
async fn both_protocols_share_a_request_quota() {
    let (cluster, login) = start(QuotaKind::Requests, 10).await;
    let (channel, mut kafka) = (cluster.grpc(0).await, cluster.kafka(0, &login).await);
    let started = Instant::now();
    for _ in 0..11 {
        assert_eq!(login.principal(&channel).await, BOB);
        assert_eq!(kafka.topics().await.unwrap(), ["t"]);
    }
    assert_delayed(started);
}

#[tokio::test]
async fn a_connection_over_the_quota_is_rejected_until_another_closes() {
    let (cluster, login) = start(QuotaKind::Connections, 2).await;
    let (first, kafka, third) = (
        cluster.grpc(0).await,
        cluster.kafka(0, &login).await,
        cluster.grpc(0).await,
    );
    assert_eq!(login.principal(&first).await, BOB);
    assert_eq!(login.principal(&third).await, "TOO_MANY_CONNECTIONS");
    let mut rejected = connect_kafka(cluster.brokers[0].broker.kafka_address().unwrap()).await;
    // The broker disconnects a client that is over its quota, and sends no error. Clients reconnect
    // after a disconnect, but give up after a failed login.
    assert_eq!(rejected.log_in(&login).await.unwrap_err().0, DISCONNECTED);
    let renewed = Login::Token(cluster.key.sign(&{
        let mut claims = claims("bob");
        claims["jti"] = "second".into();
        claims
    }));
    assert_eq!(renewed.principal(&first).await, BOB);
    drop(kafka);
    WAIT.until("the connection is accepted", async || {
        login.principal(&third).await == BOB
    })
    .await;
}

#[tokio::test]
async fn the_users_of_a_namespace_share_its_ceiling() {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    let users = ["shop/a", "shop/b", "shop/c"];
    let changes = users.iter().flat_map(|it| {
        [
            set_password(it, "password"),
            allow(it, Action::Write, Topic, "t"),
        ]
    });
    cluster
        .change(changes.chain([quota("namespace:shop", QuotaKind::ProduceBytes, RATE)]))
        .await;
    let logins = users.map(|it| Login::Plain(it, "password"));
    let clients = join_all(logins.iter().map(|it| cluster.kafka(0, it))).await;
    let started = Instant::now();
    for mut client in clients {
        assert_eq!(
            kafka_errors(
                &client
                    .call(12, &kafka_produce("t", &"x".repeat(RATE)))
                    .await
            ),
            ""
        );
    }
    assert_delayed(started);
}

#[tokio::test]
async fn a_namespace_cannot_exceed_its_partitions() {
    const POLICY_VIOLATION: &str = "44";
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster
        .change([
            allow(BOB, Action::All, Topic, "shop/"),
            quota("namespace:shop", QuotaKind::Partitions, 3),
        ])
        .await;
    let mut kafka = cluster.kafka(0, &cluster.token("bob")).await;
    assert_eq!(
        kafka_errors(&kafka.call(7, &kafka_create("shop.a", 2)).await),
        ""
    );
    assert_eq!(
        kafka_errors(&kafka.call(7, &kafka_create("shop.b", 2)).await),
        POLICY_VIOLATION
    );
    let admin = &mut cluster.brokers[0];
    admin.create("bank/a", 4).await;
    for (partitions, errors) in [(4, "LIMIT_EXCEEDED"), (3, "")] {
        let request = message!(UpdateTopicRequest {
            topic: message!(Topic {
                name: "shop/a",
                partitions
            }),
            update_mask: prost_types::FieldMask {
                paths: vec!["partitions".to_owned()]
            }
        });
        assert_eq!(
            grpc_errors(admin.topics.update_topic(request).await),
            errors
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_checks_permissions_and_charges_the_consume_quota() {
    let mut cluster = TestCluster::authenticated(2, &[("listen.kafka_brokers", "all")]).await;
    cluster.brokers[0].create_replicated("t", 1, 2).await;
    let limit = quota(BOB, QuotaKind::ConsumeBytes, RATE);
    cluster
        .change(allow_all(BOB).into_iter().chain([limit]))
        .await;
    let leader = cluster.leader("t").unwrap();
    set_rack(&cluster.brokers, 1 - leader).await;
    let value = "x".repeat(RATE);
    cluster.brokers[leader].produce("t", 0, &[&value]).await;
    let request = kafka_fetch("t", 0).with_rack_id(RACK.into());

    let mut kafka = cluster.kafka(1 - leader, &cluster.token("eve")).await;
    let denied = kafka.call(12, &request).await.responses.remove(0);
    assert_eq!(denied.partitions[0].error_code, 29);

    let mut kafka = cluster.kafka(1 - leader, &cluster.token("bob")).await;
    WAIT.until("the follower throttles", async || {
        let response = kafka.call(12, &request).await;
        observe(response.throttle_time_ms, |ms| *ms > 0)
    })
    .await;
}
