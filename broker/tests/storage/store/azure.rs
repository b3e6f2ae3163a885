//! Tests of how Azure differs from S3: it cannot start a listing at a key, and some accounts have
//! real directories.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_tier::store::{Store, StoreErrorKind};
use headwater_tier::{CacheLimits, FenceWatch, Members, Owner, Tier, bucket};
use tempfile::TempDir;
use uuid::Uuid;

use super::azure_server::AzureServer;

const CLUSTER: Uuid = Uuid::from_u128(1);

fn open(server: &AzureServer) -> (Arc<dyn Store>, TempDir) {
    let credentials = tempfile::tempdir().unwrap();
    server.write_credentials(credentials.path());
    let (options, metrics) = (StoreOptions::default(), StoreMetrics::default());
    let dir = Some(credentials.path());
    let store = store::open(&server.url(), dir, Path::new("/"), &options, &metrics);
    (store.unwrap(), credentials)
}

/// Creates a topic's objects, most of them for its only partition.
fn fill(server: &AzureServer, topic: u128, objects: usize) {
    let prefix = format!("{CLUSTER}/{}", Uuid::from_u128(topic));
    server.put(&format!("{prefix}/topic-{:020}", 7));
    for number in 1..objects {
        server.put(&format!("{prefix}/0/manifest/{number:020}"));
    }
}

#[tokio::test]
async fn clusters_and_topics_are_discovered_by_directory_not_by_object() {
    let server = AzureServer::start(100).await;
    let (store, _credentials) = open(&server);
    for topic in 2..5 {
        fill(&server, topic, 500);
    }
    assert_eq!(bucket::clusters(&*store).await.unwrap(), [CLUSTER]);
    let topics = bucket::topics(&*store, CLUSTER).await.unwrap();
    assert_eq!(topics.len(), 3);
    // One listing for the clusters, one for the topics, and one per topic for the objects directly
    // under its prefix.
    assert_eq!(server.take_listing_count(), 2 + 3);
}

#[tokio::test]
async fn a_long_listing_costs_as_many_requests_as_it_has_pages() {
    let server = AzureServer::start(100).await;
    let (store, _credentials) = open(&server);
    fill(&server, 2, 2_000);
    let (mut seen, mut last) = (0, None);
    loop {
        let page = store.list("", last.as_deref(), 200).await.unwrap();
        let Some(end) = page.last() else { break };
        seen += page.len();
        last = Some(end.key.clone());
    }
    assert_eq!(seen, 2_000);
    let listings = server.take_listing_count();
    assert!(listings <= 2_000 / 100 + 1, "{listings}");
    // A listing does not depend on where a previous one ended.
    let after_last = store.list("", last.as_deref(), 10).await.unwrap();
    assert_eq!(after_last, []);
    assert_eq!(store.list("", None, 10).await.unwrap().len(), 10);
}

#[tokio::test]
async fn a_topic_is_deleted_from_an_account_that_lists_directories_as_blobs() {
    let server = AzureServer::start(100).await;
    server.keep_directories();
    let (store, _credentials) = open(&server);
    fill(&server, 2, 30);
    fill(&server, 3, 5);
    let limits = CacheLimits {
        chunk_bytes: 1 << 20,
        meta_bytes: 1 << 20,
    };
    let tier = Tier::new(store.clone(), CLUSTER, limits);
    let fence = FenceWatch::default();
    fence.update_members(Members::single_broker());
    let owner = Owner {
        broker: 1,
        epoch: 1,
        process_id: Uuid::from_u128(1),
    };
    fence.take_over(&tier, owner).await.unwrap();
    let before = server.blob_count();
    let topic = Uuid::from_u128(2);
    let now_ms = || 0;
    let delete = || tier.delete_topic(CLUSTER, topic, 20, &fence, &now_ms);
    assert_eq!(delete().await.unwrap(), 20);
    assert_eq!(delete().await.unwrap(), 10);
    assert_eq!(delete().await.unwrap(), 0);
    assert_eq!(server.blob_count(), before - 30);
    let topics: Vec<Uuid> = bucket::topics(&*store, CLUSTER)
        .await
        .unwrap()
        .into_iter()
        .map(|(id, _)| id)
        .collect();
    assert_eq!(
        topics,
        [Uuid::from_u128(3)],
        "an empty directory is not a topic"
    );
}

#[tokio::test]
async fn a_missing_container_is_not_reported_as_a_missing_object() {
    let server = AzureServer::start(100).await;
    let (store, _credentials) = open(&server);
    store.put_if_absent("k", Bytes::from("x")).await.unwrap();
    assert_eq!(store.read("k", 0..1).await.unwrap(), "x");
    let absent = store.read("absent", 0..1).await.unwrap_err();
    assert_eq!(absent.kind, StoreErrorKind::NotFound);
    server.remove_container();
    let errors = [
        store.read("k", 0..1).await.err(),
        store.stat("k").await.err(),
        store.put_if_absent("l", Bytes::new()).await.err(),
        store.delete("k").await.err(),
        store.list("", None, 1).await.err(),
    ];
    for error in errors {
        let error = error.expect("there is no container");
        assert_eq!(error.kind, StoreErrorKind::NoStore, "{error}");
    }
}

#[tokio::test]
async fn an_upload_in_blocks_survives_throttling_and_has_no_checksum() {
    let server = AzureServer::start(100).await;
    let (store, _credentials) = open(&server);
    let bytes = super::large_payload();
    server.fail_once(503, "ServerBusy");
    server.fail_once(500, "OperationTimedOut");
    assert_eq!(super::checksum_of(&*store, "k", &bytes).await, None);
    server.fail_once(408, "");
    assert!(store.read("k", 0..1 << 30).await.unwrap() == bytes);
}
