//! Topics and groups outside the default namespace.

use kafka_protocol::messages::{GroupId, ListGroupsRequest, OffsetFetchRequest};

use super::*;

const TOPIC: &str = "shop/orders";

async fn commit_in(harness: &Harness, namespace: &str, group: &str, offset: i64) {
    let offsets = [message!(GroupOffset {
        topic: TOPIC,
        offset
    })];
    let request = message!(CommitOffsetsRequest {
        namespace,
        group,
        offsets
    });
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let response = groups.commit_offsets(request).await.unwrap().into_inner();
    assert_eq!(response.offsets[0].error, None);
}

async fn offset_in(harness: &Harness, namespace: &str, group: &str) -> Option<i64> {
    let request = message!(FetchOffsetsRequest { namespace, group });
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let response = groups.fetch_offsets(request).await.ok()?;
    Some(response.into_inner().offsets.pop()?.offset)
}

async fn start_pair() -> (Harness, Harness, Sources) {
    let (mut source, sources) = start_source(&[]).await;
    source.create(TOPIC, 1).await;
    source.produce(TOPIC, 0, &["a", "b", "c", "d"]).await;
    let mut copy = Harness::start_with(&[sources.setting()]).await;
    copy.create(TOPIC, 1).await;
    (source, copy, sources)
}

#[tokio::test]
async fn groups_keep_their_namespaces_and_stay_hidden_from_kafka_clients() {
    let (source, copy, _sources) = start_pair().await;
    let groups = [
        ("shop", "x", 1),
        ("", "shop/x", 2),
        ("", "/shop/x", 3),
        ("", "tmp", 4),
    ];
    for (namespace, group, offset) in groups {
        commit_in(&source, namespace, group, offset).await;
    }
    commit_in(&source, "shop", "tmp", 1).await;
    let config = v1::MirrorConfig {
        exclude_groups: vec!["shop/t*".to_owned()],
        ..everything()
    };
    copy.create_mirror(config).await.unwrap();
    copy.await_state(MirrorState::Mirroring).await;
    for (namespace, group, offset) in groups {
        assert_eq!(
            offset_in(&copy, namespace, group).await,
            Some(offset),
            "{group}"
        );
    }
    assert_eq!(offset_in(&copy, "shop", "tmp").await, None);

    let mut client = kafka::Client::connect(&source).await;
    let listed = client.call(4, &ListGroupsRequest::default()).await.groups;
    let ids = Vec::from_iter(listed.iter().map(|it| &**it.group_id));
    assert_eq!(ids, ["/shop/x", "shop/x", "tmp"]);
    let request = OffsetFetchRequest::default().with_group_id(GroupId("shop/x".into()));
    let topics = client.call(7, &request.with_topics(None)).await.topics;
    assert_eq!(topics[0].partitions[0].committed_offset, 2);
}

#[tokio::test]
async fn a_member_in_another_namespace_blocks_a_planned_promotion() {
    let (mut source, copy, _sources) = start_pair().await;
    copy.create_mirror(everything()).await.unwrap();
    copy.await_state(MirrorState::Mirroring).await;
    let mut poll = message!(PollRequest {
        namespace: "shop",
        group: "x",
        topics: [TOPIC.to_owned()],
        start: earliest(),
        processing_timeout_ms: 300_000
    });
    let response = source.consumer.poll(poll.clone()).await.unwrap();
    let blockers = copy.promote(false).await.blockers;
    assert!(
        blockers.concat().contains("group shop/x still has members"),
        "{blockers:?}"
    );

    poll.cursor = response.into_inner().cursor;
    poll.leave = true;
    source.consumer.poll(poll).await.unwrap();
    assert_eq!(copy.promote(false).await.blockers, [""; 0]);
    assert_eq!(offset_in(&copy, "shop", "x").await, Some(4));
}

#[tokio::test]
async fn later_topics_keep_their_namespaces_and_a_services_own_are_left_out() {
    let (mut source, sources) = start_source(&[]).await;
    let mut copy = start_copy(&sources, &[]).await;
    source.create("__amazon_msk_canary", 1).await;
    for topic in ["shop/payments", "default/bank.payments"] {
        source.create(topic, 1).await;
        source.produce(topic, 0, &["a"]).await;
        await_equal(&mut source, &mut copy, topic, 0).await;
    }
    let is_named = |it: &v1::Mirror| it.ignored.concat().contains("__amazon_msk_canary");
    let mirror = copy.await_mirror("the canary is named", is_named).await;
    assert_eq!(mirror.topics.len(), 2);
}
