//! Topics through the API.

use headwater_wait::Wait;

use super::*;

direct_and_forwarded!(
    topic_shows_its_overrides_and_effective_settings,
    settings_change_by_mask_and_return_to_the_default,
    partitions_grow_and_never_shrink,
    a_change_for_an_old_revision_is_rejected,
    validate_only_checks_and_changes_nothing,
    topics_are_listed_by_namespace_page_by_page,
    invalid_page_token_is_rejected,
    deleted_topic_is_gone_and_a_recreated_one_starts_empty,
    deleted_records_are_unreadable_and_stay_so,
);

async fn update(
    harness: &mut Harness,
    topic: v1::Topic,
    paths: &[&str],
) -> Result<v1::Topic, Status> {
    let paths: Vec<String> = paths.iter().map(|path| (*path).to_owned()).collect();
    let update_mask = (!paths.is_empty()).then_some(prost_types::FieldMask { paths });
    let request = v1::UpdateTopicRequest {
        topic: Some(topic),
        update_mask,
        ..Default::default()
    };
    Ok(harness
        .topics
        .update_topic(request)
        .await?
        .into_inner()
        .topic
        .unwrap())
}

fn named(name: &str) -> v1::Topic {
    v1::Topic {
        name: name.to_owned(),
        ..v1::Topic::default()
    }
}

async fn topic_shows_its_overrides_and_effective_settings(mut harness: Harness) {
    let config = v1::TopicConfig {
        retention_ms: Some(3_600_000),
        ..Default::default()
    };
    let topic = harness.create_with("shop/orders", 3, config).await.unwrap();
    assert_eq!((topic.name.as_str(), topic.partitions), ("shop/orders", 3));
    assert_eq!(topic.config, Some(config));
    let effective = topic.effective_config.unwrap();
    assert_eq!(effective.retention_ms, Some(3_600_000));
    assert_eq!(effective.durability, Some(v1::Durability::Fsync.into()));
    assert!(topic.create_time_ms > 0 && topic.revision > 0 && !topic.topic_id.is_empty());
}

async fn settings_change_by_mask_and_return_to_the_default(mut harness: Harness) {
    let config = v1::TopicConfig {
        retention_ms: Some(1_000),
        segment_bytes: Some(1 << 20),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, config).await.unwrap();
    let change = v1::Topic {
        config: Some(v1::TopicConfig {
            retention_ms: Some(-1),
            ..Default::default()
        }),
        ..named("t")
    };
    let topic = update(&mut harness, change, &[]).await.unwrap();
    let overrides = topic.config.unwrap();
    assert_eq!(
        (overrides.retention_ms, overrides.segment_bytes),
        (Some(-1), Some(1 << 20))
    );
    let topic = update(&mut harness, named("t"), &["config.segment_bytes"])
        .await
        .unwrap();
    let overrides = topic.config.unwrap();
    assert_eq!(
        (overrides.retention_ms, overrides.segment_bytes),
        (Some(-1), None)
    );
    let status = update(&mut harness, named("t"), &["config.nope"])
        .await
        .unwrap_err();
    assert!(status.message().contains("retention_bytes"), "{status:?}");
}

async fn partitions_grow_and_never_shrink(mut harness: Harness) {
    harness.create("t", 2).await;
    let grown = v1::Topic {
        partitions: 5,
        ..named("t")
    };
    assert_eq!(
        update(&mut harness, grown, &["partitions"])
            .await
            .unwrap()
            .partitions,
        5
    );
    assert_eq!(harness.produce("t", 4, &["a"]).await, 0);
    let shrunk = v1::Topic {
        partitions: 1,
        ..named("t")
    };
    let status = update(&mut harness, shrunk, &[]).await.unwrap_err();
    assert!(status.message().contains('5'), "{status:?}");
}

#[tokio::test]
async fn replicas_cannot_exceed_brokers_and_an_unchanged_topic_is_accepted() {
    let mut harness = Harness::start().await;
    let topic = harness.create("t", 1).await;
    update(&mut harness, topic.clone(), &[]).await.unwrap();
    let more = v1::Topic {
        replication_factor: 3,
        ..named("t")
    };
    let status = update(&mut harness, more, &[]).await.unwrap_err();
    assert_eq!(reason(&status), "NOT_ENOUGH_BROKERS", "{status:?}");
    let another = v1::Topic {
        topic_id: "00000000-0000-4000-8000-000000000000".to_owned(),
        partitions: 2,
        ..named("t")
    };
    let status = update(&mut harness, another, &[]).await.unwrap_err();
    assert_eq!(reason(&status), "TOPIC_NOT_FOUND");
}

async fn a_change_for_an_old_revision_is_rejected(mut harness: Harness) {
    let topic = harness.create("t", 1).await;
    let change = |retention_ms| v1::Topic {
        revision: topic.revision,
        config: Some(v1::TopicConfig {
            retention_ms: Some(retention_ms),
            ..Default::default()
        }),
        ..named("t")
    };
    update(&mut harness, change(5_000), &[]).await.unwrap();
    let status = update(&mut harness, change(6_000), &[]).await.unwrap_err();
    assert_eq!(
        (status.code(), reason(&status).as_str()),
        (tonic::Code::Aborted, "REVISION_MISMATCH")
    );
}

async fn validate_only_checks_and_changes_nothing(mut harness: Harness) {
    let request = CreateTopicRequest {
        extended_config: None,
        topic: Some(v1::Topic {
            partitions: 1,
            ..named("t")
        }),
        validate_only: true,
    };
    harness.topics.create_topic(request).await.unwrap();
    let get = v1::GetTopicRequest {
        name: "t".to_owned(),
    };
    let status = harness.topics.get_topic(get).await.unwrap_err();
    assert_eq!(reason(&status), "TOPIC_NOT_FOUND");
}

async fn topics_are_listed_by_namespace_page_by_page(mut harness: Harness) {
    for name in ["a/1", "a/2", "a/3", "b/1"] {
        harness.create(name, 1).await;
    }
    let mut pages = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = v1::ListTopicsRequest {
            namespace: "a".to_owned(),
            page_size: 2,
            page_token,
        };
        let page = harness
            .topics
            .list_topics(request)
            .await
            .unwrap()
            .into_inner();
        pages.push(
            page.topics
                .iter()
                .map(|topic| topic.name.clone())
                .collect::<Vec<_>>(),
        );
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    assert_eq!(pages, [vec!["a/1", "a/2"], vec!["a/3"]]);
}

async fn invalid_page_token_is_rejected(mut harness: Harness) {
    harness.create("a/1", 1).await;
    for page_token in ["zzz", "/", "a/", "Ä/x", "a/ "] {
        let request = v1::ListTopicsRequest {
            page_token: page_token.to_owned(),
            ..v1::ListTopicsRequest::default()
        };
        let status = harness.topics.list_topics(request).await.unwrap_err();
        assert!(status.message().contains("page_token"), "{status:?}");
    }
}

async fn deleted_topic_is_gone_and_a_recreated_one_starts_empty(mut harness: Harness) {
    let first = harness.create("t", 2).await;
    harness.produce("t", 0, &["old"]).await;
    let wrong = v1::DeleteTopicRequest {
        name: "t".to_owned(),
        topic_id: "00000000-0000-4000-8000-000000000000".to_owned(),
    };
    assert_eq!(
        reason(&harness.topics.delete_topic(wrong).await.unwrap_err()),
        "TOPIC_NOT_FOUND"
    );
    let delete = v1::DeleteTopicRequest {
        name: "t".to_owned(),
        ..Default::default()
    };
    harness.topics.delete_topic(delete).await.unwrap();
    let status = harness.fetch("t", 0, earliest()).await.unwrap();
    assert_eq!(status.error.unwrap().reason, "TOPIC_NOT_FOUND");
    let second = harness.create("t", 1).await;
    assert_ne!(first.topic_id, second.topic_id);
    assert_eq!(harness.values("t", 0).await, Vec::<String>::new());
    let topics = harness.dir.path().join("topics");
    let deleted = topics.join(format!("{}.deleted", first.topic_id));
    Wait::seconds(20)
        .every_ms(20)
        .until("the directory is removed", async || !deleted.exists())
        .await;
    assert!(!topics.join(&first.topic_id).exists());
}

async fn deleted_records_are_unreadable_and_stay_so(mut harness: Harness) {
    harness.create("t", 1).await;
    harness.produce("t", 0, &["a", "b", "c"]).await;
    let delete = |before_offset| v1::DeleteRecordsRequest {
        topic: "t".to_owned(),
        partitions: vec![v1::DeleteRecordsPartition {
            partition: 0,
            before_offset,
        }],
    };
    let response = harness
        .topics
        .delete_records(delete(2))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(response.partitions[0].log_start_offset, 2);
    let data = harness.fetch("t", 0, offset(0)).await.unwrap();
    assert_eq!(data.error.unwrap().reason, "OFFSET_OUT_OF_RANGE");
    let response = harness
        .topics
        .delete_records(delete(9))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        response.partitions[0].error.as_ref().unwrap().reason,
        "OFFSET_OUT_OF_RANGE"
    );
    let mut harness = harness.restart(&[]).await;
    assert_eq!(harness.values("t", 0).await, ["c"]);
}
