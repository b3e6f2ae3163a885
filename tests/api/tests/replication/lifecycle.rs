//! Startup, shutdown, and the state that a data directory persists.

use std::sync::Arc;

use headwater_api_tests::cluster::log_file;
use headwater_api_tests::tier::WAIT;
use headwater_core::metadata::{Command, DeleteTopic, LocalBackend};
use headwater_log::OsDisk;
use tokio_stream::StreamExt as _;

use super::*;

#[tokio::test]
async fn a_restart_keeps_the_records_and_bumps_the_leader_epoch() {
    let mut harness = Harness::start().await;
    harness.create("t", 2).await;
    harness.produce("t", 0, &["a"]).await;
    let epoch = |data: &v1::PartitionData| data.leader_epoch;
    let before = epoch(&harness.fetch("t", 0, earliest()).await.unwrap());
    let mut harness = harness.restart(&[("storage.shards", "3")]).await;
    assert_eq!(harness.values("t", 0).await, ["a"]);
    assert_eq!(harness.produce("t", 0, &["b"]).await, 1);
    assert!(epoch(&harness.fetch("t", 0, earliest()).await.unwrap()) > before);
}

#[tokio::test]
async fn a_directory_in_use_is_rejected_with_its_path() {
    let harness = Harness::start().await;
    let error = start_broker(harness.dir.path(), &[])
        .await
        .err()
        .expect("it is in use");
    let text = format!("{error:#}");
    assert!(
        text.contains(harness.dir.path().to_str().unwrap()),
        "{text}"
    );
}

#[test]
fn a_broker_that_is_dropped_with_its_runtime_releases_its_directory_and_keeps_its_records() {
    let runtime = || tokio::runtime::Runtime::new().unwrap();
    let dir = runtime().block_on(async {
        let mut harness = Harness::start().await;
        harness.create("t", 1).await;
        harness.produce("t", 0, &["a"]).await;
        harness.dir
    });
    WAIT.until_blocking("its threads have ended", || {
        OsDisk::open(dir.path()).is_ok()
    });
    runtime().block_on(async {
        let mut harness = Harness::start_on(dir, &[]).await;
        assert_eq!(harness.values("t", 0).await, ["a"]);
    });
}

#[tokio::test]
async fn a_stop_unlocks_the_directory_despite_a_slow_thread() {
    let Harness { dir, broker, .. } = Harness::start().await;
    let held = broker.facade().clone();
    std::thread::spawn(move || {
        // Injected fault: a thread that is starved of CPU.
        std::thread::sleep(std::time::Duration::from_secs(4));
        drop(held);
    });
    broker.stop().await.unwrap();
    OsDisk::open(dir.path()).unwrap();
}

#[tokio::test]
async fn an_unformed_directory_reports_how_to_form_it() {
    let dir = tempfile::tempdir().unwrap();
    let error = start_broker(dir.path(), &[("form", "false")])
        .await
        .err()
        .expect("unformed");
    assert!(format!("{error:#}").contains("--form"), "{error:#}");
}

#[tokio::test]
async fn damaged_metadata_prevents_startup_and_names_the_file() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    for entry in std::fs::read_dir(dir.path().join("metadata")).unwrap() {
        let path = entry.unwrap().path();
        let mut bytes = std::fs::read(&path).unwrap();
        if bytes.len() > 200 {
            let middle = bytes.len() / 3;
            bytes[middle] ^= 1;
            std::fs::write(&path, bytes).unwrap();
        }
    }
    let error = start_broker(dir.path(), &[])
        .await
        .err()
        .expect("it is damaged");
    let text = format!("{error:#}");
    assert!(
        text.contains("metadata") && text.contains("damaged"),
        "{text}"
    );
}

#[tokio::test]
async fn an_unconfirmed_topic_deletion_is_confirmed_after_a_restart() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let Harness { dir, broker, .. } = harness;
    let id = broker.image().topics().next().unwrap().id;
    broker.stop().await.unwrap();
    // Simulate a crash after the last file was deleted and before the confirmation.
    let disk = Arc::new(OsDisk::open(dir.path()).unwrap());
    let delete = Command::DeleteTopic(DeleteTopic { id, tiered: false });
    let mut metadata = LocalBackend::open(disk).unwrap();
    metadata.propose(delete).unwrap();
    assert_eq!(metadata.image().deleted_topics().count(), 1);
    drop(metadata);
    std::fs::remove_dir_all(dir.path().join("topics").join(id.0.to_string())).unwrap();
    let harness = Harness::start_on(dir, &[]).await;
    WAIT.until("it is confirmed", async || {
        harness.broker.image().deleted_topics().count() == 0
    })
    .await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn a_healthy_broker_reports_healthy() {
    let mut harness = Harness::start().await;
    let health = harness
        .cluster
        .get_health(v1::GetHealthRequest {})
        .await
        .unwrap()
        .into_inner();
    assert!(health.healthy, "{:?}", health.findings);
    let cluster = harness
        .cluster
        .get_cluster(v1::GetClusterRequest {})
        .await
        .unwrap();
    assert_eq!(cluster.into_inner().brokers, 1);
}

#[tokio::test]
async fn a_metadata_watch_starts_with_the_current_state() {
    let mut harness = Harness::start().await;
    let request = v1::WatchMetadataRequest::default();
    let mut stream = harness
        .cluster
        .watch_metadata(request)
        .await
        .unwrap()
        .into_inner();
    let first = stream.next().await.unwrap().unwrap().metadata.unwrap();
    assert!(first.topics.is_empty());
    harness.create("t", 2).await;
    let second = stream.next().await.unwrap().unwrap().metadata.unwrap();
    assert_eq!(second.topics[0].partitions.len(), 2);
    assert!(second.revision > first.revision);
    assert_eq!(
        second.brokers[0].address,
        harness.broker.client_address().to_string()
    );
}

#[tokio::test]
async fn a_stop_notifies_streams_and_finishes_within_the_grace_period() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let subscription = v1::Subscription {
        topic: "t".to_owned(),
        ..Default::default()
    };
    let request = v1::SubscribeRequest {
        subscriptions: vec![subscription],
        ..Default::default()
    };
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let reader = tokio::spawn(async move {
        let mut last = None;
        while let Some(Ok(message)) = stream.next().await {
            last = message.message;
        }
        last
    });
    let Harness {
        broker,
        channel,
        producer,
        consumer,
        topics,
        cluster,
        ..
    } = harness;
    drop((channel, producer, consumer, topics, cluster));
    tokio::time::timeout(std::time::Duration::from_secs(30), broker.stop())
        .await
        .expect("in time")
        .expect("cleanly");
    let last = reader.await.unwrap();
    assert!(
        matches!(last, Some(v1::subscribe_response::Message::Draining(_))),
        "the last message must be Draining, got {last:?}"
    );
}

async fn findings(harness: &mut Harness) -> Vec<String> {
    harness
        .cluster
        .get_health(v1::GetHealthRequest {})
        .await
        .unwrap()
        .into_inner()
        .findings
        .into_iter()
        .map(|finding| finding.reason)
        .collect()
}

#[tokio::test]
async fn damage_found_by_a_reader_raises_a_finding_and_the_rest_is_served() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    for value in ["a", "b", "c"] {
        harness.produce("t", 0, &[value]).await;
    }
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    let path = log_file(dir.path());
    let mut bytes = std::fs::read(&path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    let mut harness = Harness::start_on(dir, &[]).await;
    assert_eq!(findings(&mut harness).await, Vec::<String>::new());
    for _ in 0..2 {
        let data = harness.fetch("t", 0, offset(1)).await.unwrap();
        let error = data.error.expect("the second batch is damaged");
        assert_eq!(error.reason, "DATA_LOSS");
        assert_eq!(
            (
                &*error.metadata["from_offset"],
                &*error.metadata["to_offset"]
            ),
            ("1", "2")
        );
    }
    assert_eq!(findings(&mut harness).await, ["DATA_LOSS"], "reported once");
    assert_eq!(
        harness
            .fetch("t", 0, offset(2))
            .await
            .unwrap()
            .records
            .len(),
        1
    );
    assert_eq!(harness.produce("t", 0, &["d"]).await, 3);
    for (before_offset, expected) in [(1, &["DATA_LOSS"][..]), (2, &[])] {
        let request = v1::DeleteRecordsRequest {
            topic: "t".to_owned(),
            partitions: vec![v1::DeleteRecordsPartition {
                partition: 0,
                before_offset,
            }],
        };
        harness.topics.delete_records(request).await.unwrap();
        assert_eq!(findings(&mut harness).await, expected);
    }
}

#[tokio::test]
async fn a_truncated_log_without_sync_marks_is_never_treated_as_a_torn_tail() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    for value in ["a", "b", "c"] {
        harness.produce("t", 0, &[value]).await;
    }
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    std::fs::remove_dir_all(dir.path().join("marks")).unwrap();
    let path = log_file(dir.path());
    let bytes = std::fs::read(&path).unwrap();
    std::fs::write(&path, &bytes[..bytes.len() - 10]).unwrap();
    let mut harness = Harness::start_on(dir, &[]).await;
    let reasons = findings(&mut harness).await;
    assert!(
        reasons.contains(&"SYNC_MARKS_MISSING".to_owned()),
        "{reasons:?}"
    );
    assert!(
        reasons.contains(&"DATA_LOSS_POSSIBLE".to_owned()),
        "{reasons:?}"
    );
    assert!(!reasons.contains(&"LOG_CUT".to_owned()), "{reasons:?}");
    assert_eq!(harness.values("t", 0).await, ["a", "b"]);
}
