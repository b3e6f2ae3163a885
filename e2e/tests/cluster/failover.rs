//! A killed broker is fenced because it refuses connections, and a frozen one only by its timeout.

use std::time::Instant;

use headwater_e2e::seed;
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use crate::checker::Checker;
use crate::fault::Fault;
use crate::harness::Cluster;
use crate::load::Load;

/// On a loaded machine, the session can expire first.
const KILLS_MAX: usize = 5;

pub(crate) const EARLY_FENCE: &str = "fencing a broker that refuses connections";

fn early_fence_count(cluster: &Cluster, except: Option<i32>) -> usize {
    let others = cluster.brokers.iter().filter(|it| Some(*it.0) != except);
    others
        .map(|(_, it)| it.log().matches(EARLY_FENCE).count())
        .sum()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn only_a_killed_broker_is_fenced_before_its_session_expires() {
    let mut rng = StdRng::seed_from_u64(seed());
    let mut cluster = Cluster::start(3).await;
    let client = cluster.client().await;
    let load = Load::start(&client, Cluster::TOPIC, &mut rng);
    let mut checker = Checker::default();
    let freeze = Fault::LeaderFrozen.inject(&mut cluster, &mut checker, &mut rng);
    let mut started = vec![freeze.await];
    assert_eq!(early_fence_count(&cluster, None), 0);

    for kills_quorum_leader in [false, true] {
        for kill_count in 1.. {
            let leader = cluster.quorum_leader().await;
            let mut ids = cluster.brokers.keys().copied();
            let victim = ids
                .find(|id| (*id == leader) == kills_quorum_leader)
                .unwrap();
            let count_before = early_fence_count(&cluster, Some(victim));
            started.push(Instant::now());
            cluster.brokers.get_mut(&victim).unwrap().kill();
            cluster.wait_fenced(victim).await;
            cluster.brokers.get_mut(&victim).unwrap().restart();
            cluster.wait_healthy().await;
            if early_fence_count(&cluster, Some(victim)) > count_before {
                break;
            }
            assert!(
                kill_count < KILLS_MAX,
                "every failover waited for a timeout"
            );
        }
    }
    checker.merge(load.finish().await);
    crate::assert_acks_honoured(&cluster, &client, checker, &started).await;
}
