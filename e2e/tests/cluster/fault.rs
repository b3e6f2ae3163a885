//! What befalls a broker.

use std::os::unix::process::ExitStatusExt as _;
use std::time::{Duration, Instant};

use bytes::Bytes;
use headwater_client::types::Partition;
use headwater_client::{Acks, Delivery, ProducerConfig, ProducerRecord};
use headwater_e2e::Broker;
use rand::Rng as _;
use rand::rngs::StdRng;
use rustix::process::{Pid, Signal, kill_process};

use crate::checker::{Promises, value};
use crate::stage::Cluster;

/// How long a frozen broker stands still: long enough that another one leads by then.
const FROZEN: Duration = Duration::from_secs(10);
/// A killed broker is away for less than this: some are back before anybody misses them.
const AWAY_MAX: Duration = Duration::from_secs(5);

/// What befalls a broker.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    /// The leader of a partition is killed.
    LeaderKilled,
    /// The leader of the quorum is killed.
    QuorumLeaderKilled,
    /// The leader of a partition stands still, and goes on as if nothing had been.
    LeaderFrozen,
}

impl Fault {
    /// The order in which faults repeat: five, three and two of each kind in ten. The first six hold each kind twice.
    pub(crate) const CYCLE: [Fault; 10] = [
        Fault::LeaderKilled,
        Fault::QuorumLeaderKilled,
        Fault::LeaderFrozen,
        Fault::LeaderKilled,
        Fault::QuorumLeaderKilled,
        Fault::LeaderFrozen,
        Fault::LeaderKilled,
        Fault::LeaderKilled,
        Fault::QuorumLeaderKilled,
        Fault::LeaderKilled,
    ];

    /// Lets it befall a broker of a cluster that is whole, and waits until the cluster is whole again. That it has happened
    /// is asked of the victim. When it began.
    pub(crate) async fn strike(
        self,
        cluster: &mut Cluster,
        promises: &mut Promises,
        rng: &mut StdRng,
    ) -> Instant {
        let partitions = cluster.whole().await;
        let victim = match self {
            Fault::LeaderKilled | Fault::LeaderFrozen => {
                partitions[rng.random_range(0..partitions.len())].leader
            }
            Fault::QuorumLeaderKilled => cluster.quorum_leader().await,
        };
        let mut led = partitions;
        led.retain(|partition| partition.leader == victim);
        let began = match self {
            Fault::LeaderKilled | Fault::QuorumLeaderKilled => {
                let began = Instant::now();
                let broker = cluster.brokers.get_mut(&victim);
                let away = rng.random_range(Duration::ZERO..AWAY_MAX);
                kill(broker.expect("it is one of them"), away).await;
                cluster.hears_of_newer_leaders(victim, &led).await;
                began
            }
            Fault::LeaderFrozen => freeze(cluster, victim, &led, promises).await,
        };
        cluster.whole().await;
        eprintln!(
            "{self:?}, broker {victim}: whole again after {:?}",
            began.elapsed()
        );
        began
    }
}

async fn kill(victim: &mut Broker, away: Duration) {
    let ended = victim.kill();
    assert_eq!(ended.signal(), Some(Signal::KILL.as_raw()), "{ended}");
    tokio::time::sleep(away).await;
    victim.restart();
}

/// While it stands still others take over what it has led, if there are any. When it began.
///
/// A record with acks=leader waits for it when it wakes. Were that acknowledged under the old leadership, it would be lost.
async fn freeze(
    cluster: &Cluster,
    victim: i32,
    led: &[Partition],
    promises: &mut Promises,
) -> Instant {
    let broker = &cluster.brokers[&victim];
    let config = ProducerConfig::new().acks(Acks::Leader);
    let producer = broker.client().await.producer(config).expect("it is valid");
    let partition = led[0].partition;
    let key = format!("frozen-{}", promises.acked_count());
    let send = async |number| {
        let value = value(&key, number);
        let record = ProducerRecord::new(Cluster::TOPIC, value.clone()).key(key.clone());
        let delivery = producer.send(record.partition(partition as u32)).await;
        (value, delivery.expect("it is queued"))
    };
    let mut settle = async |(value, delivery): (Bytes, Delivery)| {
        let stored = delivery.await.expect("it is acknowledged");
        promises.settle(value, Ok(stored.clone()), Instant::now());
        cluster
            .commits(partition, stored.offset.expect("acks are asked for"))
            .await;
    };
    // The producer has a stream to the victim from now on.
    settle(send(0).await).await;

    let began = Instant::now();
    let pid = Pid::from_raw(broker.pid() as i32).expect("it has a process id");
    kill_process(pid, Signal::STOP).expect("it is alive");
    let other = cluster.brokers.keys().find(|id| **id != victim);
    if let Some(other) = other {
        cluster.hears_of_newer_leaders(*other, led).await;
        eprintln!("others lead after {:?}", began.elapsed());
    }
    tokio::time::sleep(FROZEN.saturating_sub(began.elapsed())).await;
    assert_eq!(state(broker), "T (stopped)");
    let waiting = send(1).await;
    kill_process(pid, Signal::CONT).expect("it is alive");
    settle(waiting).await;
    if other.is_some() {
        cluster.hears_of_newer_leaders(victim, led).await;
    }
    began
}

/// What a process does, as the system sees it.
fn state(broker: &Broker) -> String {
    let status = std::fs::read_to_string(format!("/proc/{}/status", broker.pid()));
    let status = status.expect("it is alive");
    let state = status.lines().find_map(|line| line.strip_prefix("State:"));
    state.expect("each process has a state").trim().to_owned()
}
