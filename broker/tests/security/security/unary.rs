//! Cursors and JSON calls are subject to the same logins, rules and quotas as other calls.

use headwater_api_tests::connect::{PRODUCE, post};
use headwater_core::security::QuotaKind;

use super::*;

const BOB: &str = "oidc:corp/bob";

#[tokio::test]
async fn a_cursor_grants_no_access() {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("secret").await;
    cluster.create("public").await;
    let request = |topic: &str, cursor: &Bytes| {
        message!(PollRequest {
            group: "g",
            topics: [topic.to_owned()],
            cursor: cursor.clone(),
            max_wait_ms: 0
        })
    };
    let polled = cluster.brokers[0]
        .consumer
        .poll(request("secret", &Bytes::new()))
        .await;
    let stolen = polled.unwrap().into_inner().cursor;
    let opened = cluster.brokers[0]
        .producer
        .produce_records(message!(ProduceRecordsRequest { topic: "secret" }));
    let cursor = opened.await.unwrap().into_inner().cursor;

    let bob = cluster.token("bob");
    let channel = cluster.grpc(0).await;
    let write = message!(ProduceRecordsRequest {
        topic: "secret",
        cursor,
        records: [record("x")]
    });
    let mut producer = ProducerServiceClient::new(channel.clone());
    assert_eq!(
        grpc_errors(producer.produce_records(bob.request(write)).await),
        "DENIED"
    );
    let mut consumer = ConsumerServiceClient::new(channel);
    cluster
        .change([allow(BOB, Action::Read, Topic, "public")])
        .await;
    assert_eq!(
        grpc_errors(consumer.poll(bob.request(request("public", &stolen))).await),
        "DENIED"
    );
    cluster.change([allow(BOB, Action::Read, Group, "g")]).await;
    assert_eq!(
        grpc_errors(consumer.poll(bob.request(request("secret", &stolen))).await),
        "DENIED"
    );
    let allowed = consumer
        .poll(bob.request(request("public", &stolen)))
        .await
        .unwrap();
    assert!(!format!("{:?}", allowed.get_ref()).contains("secret"));

    let offsets = message!(FetchOffsetsRequest {
        group: "g",
        partitions: [message!(TopicPartitions { topic: "secret" })]
    });
    let mut groups = GroupServiceClient::new(cluster.brokers[0].channel.clone());
    let offsets = groups
        .fetch_offsets(offsets)
        .await
        .unwrap()
        .into_inner()
        .offsets;
    assert_eq!(
        offsets[0].offset, 0,
        "the stolen cursor has committed nothing"
    );
}

#[tokio::test]
async fn a_json_call_needs_a_login_and_a_rule_and_is_throttled() {
    const RATE: usize = 30_000;
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    let token = cluster.token("bob").header().unwrap();
    let harness = &cluster.brokers[0];
    let login = [("authorization", &*token)];
    let small = r#"{"topic": "t", "records": [{}]}"#;
    for (headers, status, reason) in [
        (&[][..], 401, "LOGIN_REQUIRED"),
        (&[("authorization", "Bearer wrong")], 401, "LOGIN_FAILED"),
        (&login, 403, "DENIED"),
    ] {
        let response = post(harness, PRODUCE, headers, small).await;
        assert!(
            response.0 == status && response.1.contains(reason),
            "{response:?}"
        );
    }
    let quota = PrincipalChange::SetQuota(QuotaKind::ProduceBytes, Some(RATE as u64));
    cluster
        .change([allow(BOB, Action::Write, Topic, "t"), change(BOB, quota)])
        .await;
    let large = format!(
        r#"{{"topic": "t", "records": [{{"valueText": "{}"}}]}}"#,
        "x".repeat(RATE)
    );
    let started = Instant::now();
    for _ in 0..3 {
        assert_eq!(post(harness, PRODUCE, &login, &large).await.0, 200);
    }
    super::quotas::assert_delayed(started);
}
