//! Tests that the client implements `Source` correctly, with the oldest and the newest API
//! versions.

use std::sync::Arc;

use headwater_kafka::{ApiKey, ErrorCode, Response};
use headwater_mirror::source::{Position, Source as _, SourceError};
use headwater_record::Offset;

use super::assert_fails;
use super::cluster::{Cluster, fetch_request, kafka_2_3, partition};
use crate::KafkaSource;

async fn old_and_new() -> [(Arc<Cluster>, KafkaSource); 2] {
    let old = Cluster::start().await;
    old.0.script(kafka_2_3);
    [old, Cluster::start().await]
}

#[tokio::test]
async fn metadata_omits_unusable_topics() {
    for ((_cluster, source), has_id) in old_and_new().await.into_iter().zip([false, true]) {
        let metadata = source.metadata().await.unwrap();
        assert_eq!(metadata.cluster_id, "one");
        assert_eq!(Vec::from_iter(metadata.topics.keys()), ["orders"]);
        assert_eq!(metadata.topics["orders"].leaders, [Some(1), Some(0), None]);
        assert_eq!(metadata.topics["orders"].id.is_some(), has_id);
    }
}

#[tokio::test]
async fn a_fetch_keeps_the_request_order_and_its_connection() {
    for ((cluster, source), versions) in old_and_new().await.into_iter().zip([[11, 11], [15, 12]]) {
        let first = source.fetch(1, fetch_request(&[2, 7, 8, 9])).await.unwrap();
        let [Some(Ok(it)), None, Some(Err(outside)), Some(negative)] = &first.partitions[..] else {
            panic!("{:?}", first.partitions);
        };
        let offsets = [
            it.log_start,
            it.aborted[0].first_offset,
            it.last_stable_offset,
            it.high_watermark,
        ];
        assert_eq!(offsets.map(Offset::get), [6, 9, 20, 30]);
        assert_eq!(it.batches[..], [2]);
        assert_eq!(*outside, SourceError::OffsetOutOfRange);
        assert_fails(negative.clone(), "offset -1");

        let mut by_name = fetch_request(&[0, 1, 2]);
        by_name.partitions[1].0.topic = "other".into();
        by_name.partitions[1].0.topic_id = None;
        let second = source.fetch(1, by_name).await.unwrap();
        let records = second.partitions.iter().flatten().flatten();
        assert_eq!(Vec::from_iter(records.map(|it| it.batches[0])), [0, 1, 2]);
        assert_eq!(first.connection, second.connection);
        assert_eq!(cluster.versions(ApiKey::Fetch), versions);
    }
}

#[tokio::test]
async fn offsets_and_settings_fail_one_by_one() {
    use Position::{HighWatermark, LastStableOffset, LogStart};
    for (_cluster, source) in old_and_new().await {
        for (position, offset) in [(LogStart, 8), (LastStableOffset, 20), (HighWatermark, 30)] {
            let partitions = [0, 1].map(partition);
            let offsets = source.list_offsets(0, &partitions, position).await.unwrap();
            assert_eq!(offsets[0], Ok(Offset::new(offset)));
            assert_fails(offsets[1].clone(), "offset -1");
        }
        let topics = ["orders", "secret"].map(String::from);
        let settings = source.topic_settings(&topics).await.unwrap();
        let orders = settings[0]
            .iter()
            .flatten()
            .map(|it| (&*it.key, it.is_override));
        assert_eq!(
            Vec::from_iter(orders),
            [("inherited", false), ("own", true)]
        );
        assert!(matches!(settings[1], Err(SourceError::Denied(_))));
        assert_eq!(source.acls().await.unwrap()[0].principal, "User:shop");
    }
}

#[tokio::test]
async fn thousands_of_groups_are_batched() {
    let groups = Vec::from_iter((0..3_000).map(|it| it.to_string()));
    let clusters = old_and_new().await;
    for (_, source) in &clusters {
        let results = source.group_offsets(&groups, true).await.unwrap();
        let offsets = Vec::from_iter(results.into_iter().flat_map(Result::unwrap));
        assert!(offsets.iter().map(|it| &it.metadata).eq(&groups));
        assert_eq!((offsets[0].partition, offsets[0].offset.get()), (1, 42));
    }
    let count = |api| clusters[1].0.versions(api).len();
    assert_eq!(
        [ApiKey::FindCoordinator, ApiKey::OffsetFetch].map(count),
        [2, 13]
    );
}

#[tokio::test]
async fn old_versions_send_all_lookups_before_the_first_response() {
    let (cluster, source) = Cluster::start().await;
    let mut held = Vec::new();
    cluster.script(move |it| {
        kafka_2_3(it);
        if it.header.api == ApiKey::FindCoordinator {
            held.push(it.frame());
            it.raw = Some(if held.len() == 3 {
                held.concat()
            } else {
                Vec::new()
            });
        }
    });
    let groups = ["a", "b", "c"].map(String::from);
    let results = source.group_offsets(&groups, false).await.unwrap();
    assert_eq!(results.iter().flatten().count(), 3);
}

#[tokio::test]
async fn a_pending_offset_or_a_failed_coordinator_fails_only_its_groups() {
    let (cluster, source) = Cluster::start().await;
    let groups = ["pending", "odd", "even"].map(String::from);
    let succeeded = async |requires_stable| {
        let results = source.group_offsets(&groups, requires_stable).await;
        Vec::from_iter(results.unwrap().iter().map(Result::is_ok))
    };
    assert_eq!(succeeded(false).await, [true, true, true]);
    assert_eq!(succeeded(true).await, [false, true, true]);
    cluster.script(|it| it.header.correlation_id += it.node as i32);
    assert_eq!(succeeded(false).await, [false, false, true]);
    assert_fails(source.group_topics(&groups).await, "correlation id");
}

#[tokio::test]
async fn groups_come_from_every_broker() {
    let (cluster, source) = Cluster::start().await;
    assert_eq!(
        source.groups().await.unwrap(),
        ["classic", "connect", "consumer", "streams"]
    );
    cluster.script(|it| {
        if let (1, Response::ListGroups(response)) = (it.node, &mut it.response) {
            response.error_code = ErrorCode::CoordinatorLoadInProgress.into();
        }
    });
    assert_fails(source.groups().await, "COORDINATOR_LOAD_IN_PROGRESS");
}

#[tokio::test]
async fn only_describe_on_the_cluster_proves_that_all_groups_are_listed() {
    const DESCRIBE: i32 = 1 << 8;
    const OMITTED: i32 = i32::MIN;
    for (operations, acls_code, is_complete) in [
        (DESCRIBE, ErrorCode::ClusterAuthorizationFailed, true),
        (0, ErrorCode::None, false),
        (OMITTED, ErrorCode::SecurityDisabled, true),
        (OMITTED, ErrorCode::ClusterAuthorizationFailed, false),
    ] {
        let (cluster, source) = Cluster::start().await;
        cluster.script(move |it| match &mut it.response {
            Response::Metadata(response) => response.cluster_authorized_operations = operations,
            Response::DescribeAcls(response) => response.error_code = acls_code.into(),
            _ => {}
        });
        let result = source.check_group_visibility().await;
        if is_complete {
            assert_eq!(result, Ok(()));
        } else {
            assert_fails(result, "Describe on the cluster");
        }
    }
}

#[tokio::test]
async fn members_of_every_protocol_are_found() {
    let (_cluster, source) = Cluster::start().await;
    let groups = ["classic", "consumer", "joining", "streams", "idle", "gone"];
    let topics = source.group_topics(&groups.map(String::from)).await;
    assert_eq!(
        format!("{:?}", topics.unwrap()),
        r#"[Some({"a", "b"}), Some({"c", "d"}), Some({}), Some({}), None, None]"#
    );
}

#[tokio::test]
async fn a_slash_in_a_kafka_group_id_is_no_namespace() {
    for (cluster, source) in old_and_new().await {
        let groups = ["/shop/x".to_owned()];
        let mut offsets = source.group_offsets(&groups, false).await.unwrap();
        assert_eq!(offsets.remove(0).unwrap()[0].metadata, "shop/x");
        let namespaced = source.group_topics(&["shop/x".to_owned()]).await;
        assert_fails(namespaced, "default namespace");
        cluster.script(|it| {
            if let Response::ListGroups(response) = &mut it.response {
                response.groups.retain(|it| &*it.group_id == "classic");
                for group in &mut response.groups {
                    group.group_id = "shop/x".into();
                }
            }
        });
        assert_eq!(source.groups().await.unwrap(), groups);
    }
}
