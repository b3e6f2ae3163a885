//! A cluster of two brokers. The one that the test talks to is drained, so it leads no partition
//! and forwards requests to the other.

use headwater_proto::v1;
use headwater_wait::Wait;
use tempfile::TempDir;

use crate::Harness;
use crate::cluster::{broker_id, empty_dir, start_with};

const WAIT: Wait = Wait::up_to(std::time::Duration::from_secs(60)).every_ms(10);

pub async fn start() -> Harness {
    start_with_settings(&[]).await
}

pub async fn start_with_settings(settings: &[(&str, &str)]) -> Harness {
    let mut harness = start_on([empty_dir(), empty_dir()], settings).await;
    let broker_id = broker_id(&harness).0 as i32;
    let request = message!(DrainBrokerRequest { broker_id });
    harness.cluster.drain_broker(request).await.unwrap();
    harness.broker.facade().place_coordinators().await.unwrap();
    wait_for_leader(&harness).await;
    harness
}

pub(crate) async fn restart(harness: Harness, settings: &[(&str, &str)]) -> Harness {
    let Harness {
        dir,
        broker,
        leader,
        ..
    } = harness;
    let Harness {
        dir: leader_dir,
        broker: leader,
        ..
    } = *leader.unwrap();
    broker.stop().await.unwrap();
    leader.stop().await.unwrap();
    let harness = start_on([leader_dir, dir], settings).await;
    wait_for_leader(&harness).await;
    harness
}

async fn start_on(dirs: [TempDir; 2], settings: &[(&str, &str)]) -> Harness {
    let mut brokers = start_with(dirs.into(), settings).await;
    let forwarder = brokers.pop().unwrap();
    Harness {
        leader: brokers.pop().map(Box::new),
        ..forwarder
    }
}

/// Waits until the other broker leads all partitions, and both brokers know it. Returns at once if
/// the harness has a single broker.
pub async fn wait_for_leader(harness: &Harness) {
    let Some(leader) = &harness.leader else {
        return;
    };
    WAIT.until("the other broker leads all partitions", async || {
        let image = harness.broker.image();
        let facade = leader.broker.facade();
        let mut partitions = image.all_partitions();
        facade.image().revision() == image.revision()
            && partitions.all(|(key, partition)| {
                partition.leader == Some(broker_id(leader))
                    && facade
                        .partition_by_key(key)
                        .is_some_and(|it| it.bounds().is_ok())
            })
    })
    .await;
}
