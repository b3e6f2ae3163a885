//! Groups skip no record in partitions that have an offset on only one side.

use super::*;

async fn commit(harness: &Harness, group: &str, partition: i32, offset: i64) {
    let offsets = [message!(GroupOffset {
        topic: "t",
        partition,
        offset
    })];
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let request = message!(CommitOffsetsRequest { group, offsets });
    let response = groups.commit_offsets(request).await.unwrap();
    assert_eq!(response.into_inner().offsets[0].error, None);
}

#[tokio::test]
async fn a_partition_that_was_added_after_the_groups_start_is_read_from_its_start() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["old"]).await;
    commit(&source, "g", 0, 1).await;
    source.change_field("partitions").await.unwrap();
    source.produce("t", 2, &["new"]).await;
    let copy = start_copy(&sources, &[]).await;
    assert_eq!(copy.await_offset("g", 0).await.partition, 2);
}

#[tokio::test]
async fn an_adopted_offset_that_the_source_lacks_blocks_or_is_named() {
    let (mut source, sources) = start_source(&[]).await;
    let mut copy = Harness::start_with(&[sources.setting()]).await;
    for harness in [&mut source, &mut copy] {
        harness.create("t", 2).await;
    }
    source.produce("t", 1, &["a"]).await;
    copy.create_mirror(everything()).await.unwrap();
    WAIT.until("the record is copied", async || {
        observe(copy.promote(false).await, |it| it.blockers.is_empty())
    })
    .await;
    copy.delete_mirror().await;
    commit(&copy, "recreated", 1, 1).await;
    commit(&copy, "deleted", 1, 1).await;
    commit(&source, "recreated", 0, 0).await;
    copy.set_read_only(true).await.unwrap();
    copy.create_mirror(everything()).await.unwrap();
    copy.await_state(MirrorState::Mirroring).await;

    let promotion = copy.promote(false).await;
    let blockers = promotion.blockers.concat();
    assert!(blockers.contains("t/1: 1 here, none at"), "{blockers}");
    let items = promotion.inventory.unwrap().items;
    assert!(items.iter().any(|it| it.detail.ends_with("here: deleted")));
}

#[tokio::test]
async fn a_commit_in_a_former_primarys_empty_topic_is_no_conflict() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["a"]).await;
    commit(&source, "g", 0, 1).await;
    let mut copy = Harness::start_with(&[sources.setting()]).await;
    copy.create("t", 1).await;
    commit(&copy, "g", 0, 0).await;
    copy.set_read_only(true).await.unwrap();
    copy.create_mirror(everything()).await.unwrap();
    copy.await_offset("g", 1).await;
}
