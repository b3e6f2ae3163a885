//! A mirror is subject to the broker's limits.

use headwater_core::security::QuotaKind;

use super::queues::replace_at_2;
use super::*;

async fn set_quota(harness: &Harness, namespace: &str, kind: QuotaKind, limit: Option<u64>) {
    let change = PrincipalChange::SetQuota(kind, limit);
    change_principal(harness, PrincipalName::of_namespace(namespace), change).await;
}

#[tokio::test]
async fn a_tenant_at_its_quota_of_partitions_can_be_reversed() {
    let (_new, sources) = start_source(&[]).await;
    let mut old = Harness::start_with(&[sources.setting()]).await;
    let topic_id = old.create("t", 1).await.topic_id;
    old.produce("t", 0, &["a", "b", "uncopied"]).await;
    set_quota(&old, "default", QuotaKind::Partitions, Some(1)).await;
    replace_at_2(&old, &topic_id).await;
    assert_eq!(old.values("t", 0).await, [""; 0]);
}

#[tokio::test]
async fn topics_and_partitions_above_the_limit_are_not_created() {
    let (mut source, sources) = start_source(&[]).await;
    for (topic, partitions) in [("s", 19), ("t", 1), ("u", 2)] {
        source.create(topic, partitions).await;
    }
    let copy = start_copy(&sources, &[("limits.partitions_max", "21")]).await;
    copy.await_problem("limits.partitions_max").await;
    source.change_field("partitions").await.unwrap();
    let topics = copy.await_problem("topic t:").await.topics;
    assert_eq!(
        Vec::from_iter(topics.iter().map(|it| it.partitions.len())),
        [19, 1]
    );
}

#[tokio::test]
async fn a_storage_quota_stops_the_copy_until_it_is_lifted() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("shop.t", 1).await;
    source.produce("shop.t", 0, &[&"x".repeat(10_000)]).await;
    let mut copy = start_copy(&sources, &[]).await;
    await_equal(&mut source, &mut copy, "shop.t", 0).await;
    set_quota(&copy, "shop", QuotaKind::StorageBytes, Some(5_000)).await;
    copy.await_mirror_finding(FindingReason::TenantNearLimit)
        .await;
    source.produce("shop.t", 0, &["b"]).await;
    copy.await_problem("quota").await;
    assert_eq!(copy.values("shop.t", 0).await.len(), 1);
    set_quota(&copy, "shop", QuotaKind::StorageBytes, None).await;
    await_equal(&mut source, &mut copy, "shop.t", 0).await;
}

#[tokio::test]
async fn batches_above_the_mirrors_memory_are_copied_and_verified() {
    let (mut source, sources) = start_source(&[]).await;
    let config = message!(TopicConfig {
        message_bytes_max: 8 << 20,
        compression: v1::Compression::None as i32
    });
    source.create_with("t", 1, config).await.unwrap();
    for _ in 0..3 {
        source.produce("t", 0, &[&"x".repeat(5 << 20)]).await;
    }
    let shrink = |settings: &mut Settings| settings.memory.produce_bytes = 4 << 20;
    let copy =
        Harness::start_with_overrides(cluster::empty_dir(), &[sources.setting()], shrink).await;
    copy.create_mirror(everything()).await.unwrap();
    copy.await_state(MirrorState::Mirroring).await;
    assert_eq!(copy.verified_records(0).await, 3);
    let ingest = &copy.broker.facade().memory().ingest;
    WAIT.until("the memory is released", async || ingest.used_bytes() == 0)
        .await;
}
