//! A consumer with `client.rack` reads from the broker in its rack, and from the leaders while that
//! broker is down.

use headwater_e2e::{QUICK_COMPACTION, free_port};
use headwater_wait::observe;

use crate::client::{ClientProcess, ConsumedRecord, KafkaClient};
use crate::cluster::{Cluster, WAIT};
use crate::fixture::{PARTITIONS, TOPIC};

/// The index of the broker in the consumer's rack. It follows all partitions.
const NEAREST: usize = 2;
const RECORDS_PER_ROUND: u64 = 100;
const FETCHED_BYTES: &str = "headwater_fetched_bytes_total";
const FOLLOWER_BYTES: &str = "headwater_follower_fetched_bytes_total";

async fn start_cluster(settings: &[&str]) -> Cluster {
    let ports = [(); 3].map(|()| free_port());
    let settings = |id| {
        let common = settings.iter().map(|it| (*it).to_owned());
        common.chain([format!("rack=zone-{id}")]).collect()
    };
    let cluster = Cluster::start_with(ports, ports, settings).await;
    for (partition, replicas) in [(0, "1,2,3"), (1, "2,1,3")] {
        let line = format!("cluster move {TOPIC} {partition} --to {replicas} --yes --wait");
        cluster.brokers[0].run(&line);
    }
    WAIT.until("the first two brokers lead", async || {
        let partitions = cluster.client.admin().list_partitions(TOPIC).await.unwrap();
        observe(partitions, |all| all.iter().map(|it| it.leader).eq([1, 2]))
    })
    .await;
    cluster
}

fn start_reader(cluster: &Cluster, name: &'static str, count: u64) -> ClientProcess {
    let client = KafkaClient::named(name).with(&[("CLIENT_RACK", "zone-3")]);
    let args = ["read", TOPIC, &count.to_string(), "0"];
    client.start(&cluster.bootstrap, &args)
}

fn leader_bytes(cluster: &Cluster) -> f64 {
    let leaders = cluster.brokers[..NEAREST].iter();
    leaders.map(|it| it.metric(FETCHED_BYTES)).sum()
}

/// Asserts that the reader delivers the next round of each partition exactly once, in order.
async fn take_round(reader: &mut ClientProcess, next_offsets: &mut [u64; PARTITIONS as usize]) {
    let count = RECORDS_PER_ROUND as usize * next_offsets.len();
    for record in reader.take::<ConsumedRecord>(count).await {
        let next = &mut next_offsets[record.partition as usize];
        assert_eq!(record.offset, *next, "{record:?}");
        *next += 1;
    }
}

async fn reads_from_its_rack_and_survives_its_loss(name: &'static str) {
    let mut cluster = start_cluster(&[]).await;
    cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
    let total = 3 * RECORDS_PER_ROUND * u64::from(PARTITIONS);
    let (mut reader, mut next_offsets) = (start_reader(&cluster, name, total), [0; 2]);
    take_round(&mut reader, &mut next_offsets).await;
    cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
    take_round(&mut reader, &mut next_offsets).await;
    assert!(cluster.brokers[NEAREST].metric(FOLLOWER_BYTES) > 0.0);
    assert_eq!(leader_bytes(&cluster), 0.0);

    cluster.brokers[NEAREST].kill();
    cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
    take_round(&mut reader, &mut next_offsets).await;
    assert!(leader_bytes(&cluster) > 0.0);
    let crossed = cluster.brokers[0].metric(r#"headwater_cross_zone_bytes_total{cause="fetch"}"#);
    assert!(crossed > 0.0);
}

macro_rules! for_clients {
    ($($test:ident: $name:literal,)*) => {$(
        #[tokio::test(flavor = "multi_thread")]
        #[ignore = "needs the clients that e2e/clients/kafka/install installs"]
        async fn $test() {
            reads_from_its_rack_and_survives_its_loss($name).await;
        }
    )*};
}

// kcat's librdkafka 2.0 stays with a dead preferred replica, also against Apache Kafka.
for_clients! {
    franz_go_reads_from_its_rack_and_survives_its_loss: "franz-go",
    java_reads_from_its_rack_and_survives_its_loss: "java",
    librdkafka_reads_from_its_rack_and_survives_its_loss: "librdkafka",
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn a_follower_serves_a_compacted_topic_from_the_tier() {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let cluster = start_cluster(&[&QUICK_COMPACTION[..], &[&url]].concat()).await;
    // All records have the same key.
    cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
    let follower = &cluster.brokers[NEAREST];
    follower.run(&format!(
        "topic edit {TOPIC} --cleanup-policy compact --max-compaction-lag 100ms"
    ));
    let count = u64::from(PARTITIONS);
    WAIT.until("each partition has only its last record", async || {
        let read = start_reader(&cluster, "kcat", count).finish().await;
        let is_last = |it: &ConsumedRecord| it.offset == RECORDS_PER_ROUND - 1;
        observe(read, |read: &Vec<_>| read.iter().all(is_last))
    })
    .await;
    assert!(follower.metric("headwater_tier_read_bytes_total") > 0.0);
    assert_eq!(leader_bytes(&cluster), 0.0);
}
