//! A group member that takes whole batches.

use headwater_client::{GroupConsumer, GroupPartition};
use headwater_wait::{Wait, observe};

use super::*;

pub(super) async fn wait_for_members(client: &Client, count: usize) {
    let has_members = async || {
        let group = client.admin().get_group("billing").await.unwrap();
        observe(group.members.len(), |it| *it == count)
    };
    let wait = Wait::up_to(TIMEOUT);
    wait.until("the group has its members", has_members).await;
}

async fn next_offset(consumer: &mut GroupConsumer) -> (u32, u64) {
    let batch = consumer.next_batch().await.unwrap();
    (batch.partition, batch.records[0].offset)
}

#[tokio::test]
async fn a_batch_that_outlasts_the_processing_timeout_is_not_repeated() {
    let (_broker, client) = start(1, TopicConfig::default()).await;
    produce(&client, 0, 100).await;
    let builder = group(&client).processing_max(Duration::from_secs(1));
    let mut consumer = builder.build().await.unwrap();
    let first = consumer.next_batch().await.unwrap();
    produce(&client, 0, 100).await;
    wait_for_members(&client, 0).await;

    let second = consumer.next_batch().await.unwrap();
    assert_eq!(second.records[0].offset, first.next_offset);
    assert!(second.records.len() <= first.records.len() / 4);
    consumer.close().await.unwrap();
    assert_eq!(committed(&client).await, [second.next_offset as i64]);
}

#[tokio::test]
async fn a_late_commit_is_stored_unless_another_member_has_the_partition() {
    let (_broker, client) = start(1, TopicConfig::default()).await;
    let builder = group(&client).auto_commit(None);
    let slow = builder.clone().processing_max(Duration::from_secs(1));
    let mut consumer = slow.build().await.unwrap();
    produce(&client, 0, 1).await;
    consumer.next_batch().await.unwrap();
    wait_for_members(&client, 0).await;
    consumer.commit().await.unwrap();
    assert_eq!(committed(&client).await, [1]);

    produce(&client, 0, 1).await;
    assert_eq!(next_offset(&mut consumer).await, (0, 1));
    wait_for_members(&client, 0).await;
    let mut other = builder.build().await.unwrap();
    assert_eq!(next_offset(&mut other).await, (0, 1));
    let error = consumer.commit().await.unwrap_err();
    assert_eq!(error.reason(), "NOT_ASSIGNED");
}

#[tokio::test]
async fn a_paused_partition_delivers_no_prefetched_record_and_skips_none() {
    let (_broker, client) = start(2, TopicConfig::default()).await;
    produce(&client, 0, 1).await;
    let mut consumer = group(&client).build().await.unwrap();
    assert_eq!(next_offset(&mut consumer).await, (0, 0));
    produce(&client, 0, 1).await;
    // Make a round trip on the stream, so that the new record is prefetched before the pause.
    consumer.commit().await.unwrap();
    consumer.pause(vec![GroupPartition {
        topic: "default/orders".into(),
        partition: 0,
    }]);
    produce(&client, 0, 1).await;
    produce(&client, 1, 1).await;
    assert_eq!(next_offset(&mut consumer).await, (1, 0));
    consumer.pause(Vec::new());
    assert_eq!(next_offset(&mut consumer).await, (0, 1));
}
