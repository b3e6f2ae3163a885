//! Forwarded batches that exhaust the leader's memory do not block replication, which is needed to
//! free that memory.

use headwater_client::types::TopicConfig;
use headwater_e2e::{BrokerOptions, free_port, headwater, start_cluster};

use crate::harness::WAIT;
use crate::quorum::await_voters;

const PRODUCERS_PER_FOLLOWER: usize = 3;
const PRODUCE: &str = "perf produce --topic t --record-size 64KiB --count 300 --warm-up 0s";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn producing_through_both_followers_does_not_deadlock() {
    // Nothing listens at the advertised ports, so clients cannot reach the leader directly and
    // their batches are forwarded.
    let options = |_| BrokerOptions {
        settings: vec![
            format!("listen.advertised=127.0.0.1:{}", free_port()),
            "memory.limit_bytes=256MiB".to_owned(),
        ],
        ..BrokerOptions::default()
    };
    let (brokers, _secret) = start_cluster((0..3).map(options));
    await_voters(&brokers[0], &[1, 2, 3]).await;
    let admin = brokers[0].client().await.admin();
    admin
        .create_topic("t", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    let partition = async || admin.list_partitions("t").await.unwrap().remove(0);
    WAIT.until("all replicas are in sync", async || {
        partition().await.in_sync_replicas.len() == 3
    })
    .await;
    let leader = partition().await.leader;

    let arguments: Vec<_> = PRODUCE.split(' ').collect();
    std::thread::scope(|scope| {
        for (_, follower) in (1..).zip(&brokers).filter(|(id, _)| *id != leader) {
            for _ in 0..PRODUCERS_PER_FOLLOWER {
                scope.spawn(|| {
                    let output = headwater(&follower.endpoint(), &arguments);
                    assert!(output.status.success(), "{output:?}");
                });
            }
        }
    });
    assert_eq!(partition().await.high_watermark, 2 * 3 * 300);
}
