//! Data directories written by earlier versions. See `tests/fixtures`.

mod level_13;

use headwater_api_tests::fixtures::{copy, fixture, flights};
use headwater_core::security::{PrincipalName, QuotaKind};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_wait::{Wait, observe};

use super::*;

#[tokio::test]
async fn a_version_0_1_directory_opens_and_serves_its_records() {
    open_and_verify(&[("form", "false")]).await;
}

#[tokio::test]
async fn a_version_0_1_directory_can_be_tiered() {
    let settings = [
        ("form", "false"),
        ("tier.url", "fs:"),
        ("tier.commit_interval", "250ms"),
        ("topics.local_retention_bytes", "0"),
        ("topics.segment_bytes", "64KiB"),
        ("topics.message_bytes_max", "64KiB"),
    ];
    let mut harness = open_and_verify(&settings).await;
    let many: Vec<String> = (0..200)
        .map(|n| format!("{n}-{}", "x".repeat(1_000)))
        .collect();
    for value in &many {
        harness.produce("kept", 0, &[value]).await;
    }
    let request = v1::GetTierStatusRequest::default();
    Wait::seconds(30)
        .every_ms(100)
        .until("the old records leave the disk", async || {
            let status = harness.tier.get_tier_status(request.clone()).await.unwrap();
            observe(status.into_inner().partitions, |all| {
                all.iter()
                    .any(|partition| partition.local_start_offset > 16)
            })
        })
        .await;
    let values = harness.values("kept", 0).await;
    assert_eq!(values[17..], many);
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn a_killed_broker_of_level_2_opens_with_its_journal_its_tier_and_its_producers() {
    let settings = [("form", "false"), ("tier.url", "fs:")];
    let dir = fixture("data-0.1-level-2");
    let mut harness = Harness::start_on(dir, &settings).await;
    let mut values = harness.values("kept", 0).await;
    values.extend(harness.values("kept", 1).await);
    let mut expected = flights(640);
    expected.extend(["sale 5".to_owned(), "sale 5".to_owned()]);
    values.sort();
    expected.sort();
    assert_eq!(values, expected);

    let request = v1::GetTierStatusRequest::default();
    let status = harness.tier.get_tier_status(request).await.unwrap();
    let partitions = status.into_inner().partitions;
    assert_eq!(partitions[1].tier_end_offset, Some(304), "{partitions:?}");

    // Simulate the producer `till-1` retrying its last batch, as if the response had been lost. The
    // retry must be detected as a duplicate, and the name must still map to the same producer id.
    let till = v1::Producer { id: 1001, epoch: 0 };
    let retry = v1::ProduceRequest {
        topic: "kept".to_owned(),
        partition: Some(0),
        producer: Some(till),
        base_sequence: Some(1),
        records: vec![v1::Record {
            key: Some("till".into()),
            value: Some("sale 5".into()),
            timestamp_ms: Some(1_357_035_300_000),
            ..v1::Record::default()
        }],
        ..v1::ProduceRequest::default()
    };
    let acks = harness.producer.produce(retry).await.unwrap().into_inner();
    assert_eq!(acks.acks[0].base_offset, 286);
    assert!(acks.acks[0].duplicate, "{acks:?}");
    let named = v1::InitProducerRequest {
        producer_name: "till-1".to_owned(),
    };
    let named = harness.producer.init_producer(named).await.unwrap();
    let next = v1::Producer { id: 1001, epoch: 1 };
    assert_eq!(named.into_inner().producer, Some(next));
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn a_killed_broker_of_level_3_opens_with_its_groups() {
    let dir = fixture("data-0.1-level-3");
    let mut harness = Harness::start_on(dir, &[("form", "false")]).await;
    let mut values = harness.values("kept", 0).await;
    values.extend(harness.values("kept", 1).await);
    let mut expected = flights(40);
    values.sort();
    expected.sort();
    assert_eq!(values, expected);
    let name = "kept".to_owned();
    let topic = harness.topics.get_topic(v1::GetTopicRequest { name }).await;
    let config = topic.unwrap().into_inner().topic.unwrap().config.unwrap();
    assert_eq!(config.cleanup_policy(), v1::CleanupPolicy::Compact);

    let mut groups = GroupServiceClient::new(harness.channel.clone());
    // The Kafka client was still a member when the broker was killed.
    for (group, members) in [("native", 0), ("classic", 1)] {
        let request = v1::GetGroupRequest {
            namespace: "default".to_owned(),
            group: group.to_owned(),
        };
        let response = groups.get_group(request).await.unwrap().into_inner();
        assert_eq!(response.members.len(), members, "{response:?}");
        let lags: Vec<_> = response
            .partitions
            .iter()
            .map(|partition| partition.lag)
            .collect();
        assert_eq!(lags, [Some(0), Some(0)], "{response:?}");
    }
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn an_authenticated_broker_of_level_10_opens_with_its_users_rules_quotas_and_issuers() {
    let dir = fixture("data-0.1-level-10");
    let mut harness = Harness::start_on(dir, &[("form", "false")]).await;
    let anonymous = harness.fetch("kept", 0, earliest()).await.unwrap_err();
    assert_eq!(reason(&anonymous), "LOGIN_REQUIRED");
    let partitions = [0, 1].map(|partition: i32| {
        message!(FetchPartition {
            topic: "kept",
            partition,
            position: earliest()
        })
    });
    let mut request = tonic::Request::new(message!(FetchRequest { partitions }));
    // `reader:second-test-password`
    let login = "Basic cmVhZGVyOnNlY29uZC10ZXN0LXBhc3N3b3Jk"
        .parse()
        .unwrap();
    request.metadata_mut().insert("authorization", login);
    let response = harness.consumer.fetch(request).await.unwrap().into_inner();
    let counts = response.partitions.iter().map(|it| it.records.len());
    assert_eq!(Vec::from_iter(counts), [16, 24]);

    let image = harness.broker.image();
    let security = image.security();
    let mut rules = Vec::new();
    for (name, account) in security.accounts() {
        rules.extend(account.rules.iter().map(|it| format!("{name}: {}", it.0)));
    }
    let expected = [
        "group:corp/platform: allow describe on cluster",
        "group:corp/platform: allow describe-configs on cluster",
        "reader: allow read on topic default/*",
        "reader: allow describe on topic default/*",
        "reader: allow describe-configs on topic default/*",
        "reader: deny read on topic secret*",
    ];
    assert_eq!(rules, expected);
    let [reader, namespace] =
        ["reader", "namespace:default"].map(|it| PrincipalName::parse(it).unwrap());
    let password = security
        .account(&reader)
        .unwrap()
        .password
        .as_ref()
        .unwrap();
    assert!(password.previous[0].matches(b"first-test-password"));
    assert_eq!(
        security.quota(&reader, QuotaKind::ConsumeBytes),
        Some(10 << 20)
    );
    assert_eq!(security.quota(&namespace, QuotaKind::Partitions), Some(3));
    let issuers = security
        .issuers()
        .map(|it| (&*it.name, &*it.url, &*it.keys[0].id));
    assert_eq!(
        Vec::from_iter(issuers),
        [("corp", "https://id.example.com", "one")]
    );
    harness.broker.stop().await.unwrap();
}

/// Returns a topic's records as `offset key=value`, and the timestamp of the first.
async fn keyed_records(harness: &mut Harness, topic: &str) -> (Vec<String>, i64) {
    let (mut records, mut next) = (Vec::new(), earliest());
    loop {
        let data = harness.fetch(topic, 0, next).await.unwrap();
        assert_eq!(data.error, None);
        records.extend(data.records);
        if data.next_offset == data.high_watermark {
            break;
        }
        next = offset(data.next_offset);
    }
    let text = |bytes: &Option<Bytes>| {
        String::from_utf8_lossy(bytes.as_deref().unwrap_or(b"null")).into_owned()
    };
    let lines = records
        .iter()
        .map(|it| format!("{} {}={}", it.offset, text(&it.key), text(&it.value)));
    (lines.collect(), records[0].timestamp_ms())
}

#[tokio::test]
async fn an_authenticated_broker_of_level_11_opens_and_continues_to_compact() {
    let settings = [
        ("form", "false"),
        ("tier.url", "fs:"),
        ("tier.commit_interval", "250ms"),
        ("compaction.check_interval", "100ms"),
    ];
    let mut harness = Harness::start_on(fixture("data-0.1-level-11"), &settings).await;
    let kept = [
        harness.values("kept", 0).await,
        harness.values("kept", 1).await,
    ];
    assert_eq!(kept.map(|values| values.len()), [16, 24]);
    let stored = [
        "3 pear=1",
        "6 apple=3",
        "7 fig=null",
        "8 lime=3",
        "9 plum=1",
    ];
    for (topic, first_ms) in [("prices", 1_798_379_524_426), ("stock", 1_798_379_524_917)] {
        let (records, timestamp_ms) = keyed_records(&mut harness, topic).await;
        assert_eq!(records, stored);
        assert_eq!(timestamp_ms, first_ms);
        Wait::seconds(30)
            .until("the progress is read", async || {
                let request = message!(ListPartitionsRequest { topic });
                let listed = harness.topics.list_partitions(request).await.unwrap();
                let progress = listed.into_inner().partitions[0].compaction.unwrap();
                observe(progress, |it| {
                    // The last record is older than `segment_ms`, so its segment may already have
                    // been rolled and compacted.
                    (9..=10).contains(&it.compacted_end_offset) && it.in_tier == (topic == "stock")
                })
            })
            .await;

        let pear = v1::Record {
            key: Some("pear".into()),
            ..record("2")
        };
        let request = message!(ProduceRequest {
            topic,
            partition: 0,
            records: [pear]
        });
        harness.producer.produce(request).await.unwrap();
        let config = message!(TopicConfig {
            min_compaction_lag_ms: 0_i64,
            max_compaction_lag_ms: 1_i64
        });
        let change = message!(UpdateTopicRequest {
            topic: message!(Topic {
                name: topic,
                config
            })
        });
        harness.topics.update_topic(change).await.unwrap();
    }
    let expected = [&stored[1..], &["10 pear=2"]].concat();
    for topic in ["prices", "stock"] {
        Wait::seconds(30)
            .every_ms(100)
            .until("a pass removes the replaced record", async || {
                observe(keyed_records(&mut harness, topic).await.0, |it| {
                    *it == expected
                })
            })
            .await;
    }
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn an_authenticated_broker_of_level_12_opens_and_aborts_its_expired_transaction() {
    use headwater_api_tests::transactions::{Committed, Uncommitted};
    let settings = [("form", "false"), ("tier.url", "fs:")];
    let mut harness = Harness::start_on(fixture("data-0.1-level-12"), &settings).await;
    let kept = [
        harness.values("kept", 0).await,
        harness.values("kept", 1).await,
    ];
    assert_eq!(kept.map(|values| values.len()), [16, 24]);
    Wait::seconds(30)
        .until("the open transaction has its marker", async || {
            let data = harness.fetch("t", 0, earliest()).await.unwrap();
            observe(data.stable_end, |it| *it == Some(10))
        })
        .await;
    assert_eq!(
        harness.read_with(0, Committed).await,
        ["tiered commit", "local commit"]
    );
    let all = [
        "tiered commit",
        "tiered abort",
        "local commit",
        "local abort",
        "open",
    ];
    assert_eq!(harness.read_with(0, Uncommitted).await, all);
    assert_eq!(harness.billing_offsets().await, [1]);
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let group = groups
        .get_group(message!(GetGroupRequest { group: "billing" }))
        .await;
    let group = group.unwrap().into_inner();
    assert_eq!(group.partitions[0].member_id, "PnWV1wiGRJK7zvkpOVfktA");
    harness.broker.stop().await.unwrap();
}

/// Opens the version 0.1 directory, verifies its contents and writes one record.
async fn open_and_verify(settings: &[(&str, &str)]) -> Harness {
    let mut harness = Harness::start_on(fixture("data-0.1"), settings).await;
    let topics = harness
        .topics
        .list_topics(v1::ListTopicsRequest::default())
        .await
        .unwrap();
    let names: Vec<_> = topics
        .into_inner()
        .topics
        .into_iter()
        .map(|topic| topic.name)
        .collect();
    assert_eq!(names, ["default/kept"]);
    let mut expected = flights(40);
    let mut values = harness.values("kept", 0).await;
    values.extend(harness.values("kept", 1).await);
    expected.sort();
    values.sort();
    assert_eq!(values, expected);
    assert_eq!(harness.produce("kept", 0, &["and on"]).await, 16);
    harness
}
