//! A queue is restored with its settings and its start offsets.

use headwater_api_tests::cluster::empty_dir;
use headwater_api_tests::gaps::last_gap;
use headwater_api_tests::queues::{delivered_offsets, delivered_values};
use headwater_api_tests::tier::WAIT;
use headwater_broker::program::restore::{OffsetChoice, RestoreOptions, restore};
use headwater_proto::v1;
use headwater_proto::v1::DeliveryOutcome::Accept;
use headwater_tier::keys;
use uuid::Uuid;

use super::harness::{Bucket, TestBroker};
use crate::Harness;

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_delivers_everything_from_its_start_offset_again() {
    let bucket = Bucket::new();
    let new_dir = empty_dir();
    let mut old = TestBroker::start(&bucket).await;
    old.create("t", 1).await;
    for number in 0..20 {
        old.fill("t", 0, number).await;
    }
    let end = old.wait_until_tiered(&["t"]).await[0]
        .tier_end_offset
        .unwrap();
    assert!((31..200).contains(&end), "{end}");
    let cluster = old.cluster_id().await.parse().unwrap();
    let mut old = Harness::connect(empty_dir(), old.running).await;
    old.declare_q().await;
    let mut deliveries = old.pull("q", 200).await;
    deliveries.remove(30);
    old.finish(&deliveries, Accept).await;
    let latest = message!(QueueSettings {
        start: "latest".to_owned()
    });
    old.declare("q", &[], latest).await.unwrap();
    let topic = message!(Topic {
        name: "t",
        partitions: 2
    });
    let update_mask = prost_types::FieldMask {
        paths: vec!["partitions".to_owned()],
    };
    old.topics
        .update_topic(message!(UpdateTopicRequest { topic, update_mask }))
        .await
        .unwrap();
    let settings = old.queue("q").await.settings;

    // Add a topic to the queue as a marker. A backup that includes this topic was taken after the
    // acknowledgements.
    let later: Uuid = old.create("later", 1).await.topic_id.parse().unwrap();
    old.declare("q", &["later"], Default::default())
        .await
        .unwrap();
    WAIT.until("the queue and its settings are in the tier", async || {
        let objects = bucket.objects();
        let mut backups = objects.iter().filter(|it| it.0.contains("/groups/"));
        backups.any(|it| it.1.windows(16).any(|id| id == later.as_bytes()))
            && objects.contains_key(&keys::snapshot(cluster, old.broker.image().revision().0))
    })
    .await;
    old.broker.stop().await.unwrap();

    let options = RestoreOptions {
        offsets: OffsetChoice::Newest,
        ..RestoreOptions::new(&bucket.url(), new_dir.path().to_owned())
    };
    restore(options).await.unwrap();
    let new = TestBroker::start_on(new_dir.path().to_owned(), &bucket, &[]).await;
    let mut new = Harness::connect(new_dir, new.running).await;
    assert_eq!(new.queue("q").await.settings, settings);
    new.produce("t", 1, &["added"]).await;
    assert_eq!(new.queue("q").await.backlog, Some(end - 30 + 1));
    let mut again = new.process("q", end as usize - 30 + 1, Accept).await;
    again.retain(|it| it.record.as_ref().unwrap().partition == 0);
    assert_eq!(delivered_offsets(&again), Vec::from_iter(30..end));

    // The restored partition skips the offsets of the lost records (a gap). The old cluster's queue
    // had already accepted some of those offsets. A new record gets an offset after the gap, and
    // must be delivered.
    let gap = last_gap(&new.broker, "t", 0);
    assert!(gap.start == end && gap.end >= 200, "{gap:?}");
    assert_eq!(new.produce("t", 0, &["new"]).await, gap.end);
    assert_eq!(delivered_values(&new.pull("q", 1).await), ["new"]);
}
