//! Consumer groups of real processes. The consumers and the broker are killed and restarted at
//! random.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use headwater_client::types::TopicConfig;
use headwater_client::{
    Admin, Client, GroupConsumer, GroupEvent, Position, ProducerConfig, ProducerRecord,
};
use headwater_e2e::{Broker, Process, Program, seed};
use headwater_proto::v1::{self, consumer_service_client::ConsumerServiceClient};
use headwater_wait::{Wait, observe};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng};
use tokio::sync::watch;

const TOPIC: &str = "shared";
const GROUP: &str = "workers";
const PARTITIONS: u32 = 12;

/// Starts `headwater consume -g` with its output in a file.
fn consumer(broker: &Broker, directory: &Path, number: usize) -> Process {
    let output = File::create(directory.join(number.to_string())).unwrap();
    let mut command = Command::new(Program::Cli.path());
    command
        .args(["consume", TOPIC, "--group", GROUP, "--quiet"])
        .args(["--output", "template={partition} {offset}"])
        .args(["--endpoint", &broker.endpoint()])
        .stdin(Stdio::null())
        .stdout(output);
    Process::start(&mut command).unwrap()
}

/// Returns the offsets that all consumers have read, by partition.
fn consumed_offsets(directory: &Path) -> BTreeMap<u32, BTreeSet<u64>> {
    let mut read: BTreeMap<u32, BTreeSet<u64>> = BTreeMap::new();
    for file in std::fs::read_dir(directory).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        // A killed consumer may leave a partial line.
        let complete = text.rsplit_once('\n').map_or("", |(complete, _)| complete);
        for line in complete.lines() {
            let (partition, offset) = line.split_once(' ').unwrap();
            let offsets = read.entry(partition.parse().unwrap()).or_default();
            offsets.insert(offset.parse().unwrap());
        }
    }
    read
}

async fn committed(admin: &Admin) -> BTreeMap<i32, i64> {
    // Retry, because the first request after a broker restart fails on the old connection.
    let offsets = loop {
        match admin.group_offsets(GROUP).await {
            Ok(offsets) => break offsets,
            Err(error) => eprintln!("retrying: {error}"),
        }
    };
    offsets
        .into_iter()
        .map(|it| (it.partition, it.offset))
        .collect()
}

async fn create(client: &Client) {
    let admin = client.admin();
    let config = TopicConfig::default();
    admin
        .create_topic(TOPIC, PARTITIONS, config, false)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn consumers_and_a_broker_that_are_killed_miss_nothing() {
    kill_consumers_and_broker(3, 4).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs 12 consumer processes and time for 40 kills"]
async fn many_consumers_and_a_broker_that_are_killed_miss_nothing() {
    kill_consumers_and_broker(12, 40).await;
}

async fn kill_consumers_and_broker(consumers: usize, kills: usize) {
    let mut rng = StdRng::seed_from_u64(seed());
    let directory = tempfile::tempdir().unwrap();
    let mut broker = Broker::start();
    let client = broker.client().await;
    let admin = client.admin();
    create(&client).await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let (stop, stopped) = watch::channel(false);
    let sending = tokio::spawn(async move {
        for number in (0..PARTITIONS).cycle() {
            if *stopped.borrow() {
                break;
            }
            let record = ProducerRecord::new(TOPIC, "x").partition(number);
            drop(producer.send(record).await.unwrap());
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        producer.close().await.unwrap();
    });

    let mut started = consumers;
    let start = |broker: &Broker, number| consumer(broker, directory.path(), number);
    let mut running: Vec<Process> = (0..consumers)
        .map(|number| start(&broker, number))
        .collect();
    for _ in 0..kills {
        tokio::time::sleep(Duration::from_millis(rng.random_range(100..1_500))).await;
        if rng.random_bool(0.25) {
            let before = committed(&admin).await;
            broker.kill();
            broker.restart();
            let after = committed(&admin).await;
            for (partition, offset) in before {
                assert!(
                    after[&partition] >= offset,
                    "a committed offset of {partition} is lost"
                );
            }
        } else {
            let victim = rng.random_range(0..running.len());
            running[victim].kill();
            running[victim] = start(&broker, started);
            started += 1;
        }
    }
    stop.send_replace(true);
    sending.await.unwrap();
    // A killed consumer may have read a partition to its end without committing. Produce one more
    // record to each partition: only a surviving consumer can read it, which proves that every
    // partition has an owner.
    let producer = client.producer(ProducerConfig::new()).unwrap();
    for partition in 0..PARTITIONS {
        let record = ProducerRecord::new(TOPIC, "last").partition(partition);
        producer.send(record).await.unwrap().await.unwrap();
    }

    let partitions = admin.list_partitions(TOPIC).await.unwrap();
    let ends: BTreeMap<_, _> = partitions
        .iter()
        .map(|it| (it.partition, it.high_watermark))
        .collect();
    let skipped = || {
        let read = consumed_offsets(directory.path());
        ends.iter()
            .filter_map(|(partition, end)| {
                let offsets = read.get(&partition.unsigned_abs());
                let is_missing = |offset: &u64| !offsets.is_some_and(|read| read.contains(offset));
                Some((*partition, (0..end.unsigned_abs()).find(is_missing)?))
            })
            .collect::<Vec<_>>()
    };
    let all_read = Wait::seconds(60)
        .every_ms(100)
        .try_until("no record is skipped", async || {
            observe(skipped(), Vec::is_empty)
        });
    if let Err(error) = all_read.await {
        panic!("{error}\n{:#?}", admin.get_group(GROUP).await);
    }
    for consumer in &mut running {
        consumer
            .interrupt(Duration::from_secs(20))
            .expect("it ends");
    }
    assert_eq!(
        committed(&admin).await,
        ends,
        "consumers commit everything when they leave"
    );
    eprintln!(
        "{kills} kills, {started} consumers: each of {} records was read",
        ends.values().sum::<i64>()
    );
}

async fn join(client: &Client) -> GroupConsumer {
    let consumer = client.group(GROUP).topic(TOPIC).start(Position::Earliest);
    consumer.build().await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs time for a session timeout"]
async fn only_reassigned_partitions_pause_and_those_of_a_dead_member_resume() {
    let directory = tempfile::tempdir().unwrap();
    let broker = Broker::start();
    let client = broker.client().await;
    create(&client).await;
    let mut survivor = join(&client).await;
    while survivor.partitions().len() < PARTITIONS as usize {
        survivor.next_event().await.unwrap();
    }
    let mut victim = consumer(&broker, directory.path(), 0);
    let moved = loop {
        if let GroupEvent::Revoked(partitions) = survivor.next_event().await.unwrap() {
            break partitions;
        }
    };
    eprintln!(
        "one member joins: {} of {PARTITIONS} partitions stop",
        moved.len()
    );
    assert_eq!(moved.len(), PARTITIONS as usize / 2);

    let producer = client.producer(ProducerConfig::new()).unwrap();
    let died = {
        let record = ProducerRecord::new(TOPIC, "x").partition(moved[0].partition);
        // The other member reads this record, which shows that it has taken over.
        let survivor = survivor.next_event();
        tokio::pin!(survivor);
        producer.send(record.clone()).await.unwrap().await.unwrap();
        while consumed_offsets(directory.path()).is_empty() {
            tokio::select! {
                event = &mut survivor => panic!("the survivor should get no event: {event:?}"),
                () = tokio::time::sleep(Duration::from_millis(10)) => {}
            }
        }
        victim.kill();
        let died = Instant::now();
        producer.send(record).await.unwrap().await.unwrap();
        survivor.await.unwrap();
        died
    };
    survivor.next_batch().await.unwrap();
    let unread_duration = died.elapsed();
    eprintln!("a reader dies: its partitions stay unread for {unread_duration:?}");
    assert!(
        unread_duration < Duration::from_secs(11),
        "session timeout and 1 s"
    );
}

/// Returns the CPU time of a process, in seconds.
fn cpu_seconds(pid: u32) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    let (_, fields) = stat.rsplit_once(") ").unwrap();
    let ticks = fields
        .split(' ')
        .skip(11)
        .take(2)
        .map(|ticks| ticks.parse::<f64>().unwrap());
    ticks.sum::<f64>() / 100.0
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs time for 1,000 groups to join"]
async fn many_groups_are_measured() {
    const GROUPS_PER_CONNECTION: usize = 50;
    let requested = std::env::var("HEADWATER_GROUPS").ok();
    let groups: usize = requested.map_or(1_000, |groups| groups.parse().expect("a number"));
    let mut broker = Broker::start();
    let client = broker.client().await;
    create(&client).await;
    let before_bytes = broker.resident_bytes();
    let mut clients = Vec::new();
    for _ in 0..groups / GROUPS_PER_CONNECTION {
        clients.push(broker.client().await);
    }
    let since = Instant::now();
    let joining = stream::iter(0..groups).map(|number| {
        let client = clients[number / GROUPS_PER_CONNECTION].clone();
        async move {
            client
                .group(format!("group-{number}"))
                .topic(TOPIC)
                .build()
                .await
        }
    });
    let members: Vec<_> = joining.buffer_unordered(64).try_collect().await.unwrap();
    let join_duration = since.elapsed();
    let group_bytes = (broker.resident_bytes() - before_bytes) / groups as u64;
    let before = cpu_seconds(broker.pid());
    tokio::time::sleep(Duration::from_secs(20)).await;
    let cpu = (cpu_seconds(broker.pid()) - before) / 20.0;
    eprintln!(
        "{groups} groups of one member: joined in {join_duration:?}, {group_bytes} bytes each with their \
         streams, {:.1} % of a processor for heartbeats",
        100.0 * cpu
    );
    broker.kill();
    let since = Instant::now();
    broker.restart();
    let listed_groups = client.admin().list_groups(None).await.unwrap();
    assert_eq!(listed_groups.len(), groups);
    eprintln!(
        "after a kill, the groups are recovered in {:?}",
        since.elapsed()
    );
    drop(members);
}

/// When a broker fails, a consumer sends its join again. If the first request arrives last, it replaces
/// the consumer's connection. A `Poll` with the same member id plays that late request.
#[tokio::test]
async fn a_consumer_that_is_replaced_under_its_own_id_joins_again() {
    let broker = Broker::start();
    let client = broker.client().await;
    create(&client).await;
    let mut consumer = client.group(GROUP).topic(TOPIC).build().await.unwrap();
    let mut next_event = async || {
        let event = tokio::time::timeout(Duration::from_secs(60), consumer.next_event()).await;
        (event.unwrap().unwrap(), consumer.member_id())
    };
    let (event, member_id) = next_event().await;
    assert!(matches!(event, GroupEvent::Assigned(_)), "{event:?}");
    let late_join = v1::PollRequest {
        group: GROUP.to_owned(),
        topics: vec![TOPIC.to_owned()],
        member_id,
        max_wait_ms: Some(0),
        ..v1::PollRequest::default()
    };
    let mut service = ConsumerServiceClient::connect(format!("http://{}", broker.endpoint()))
        .await
        .unwrap();
    service.poll(late_join).await.unwrap();
    assert!(matches!(next_event().await.0, GroupEvent::Lost(_)));
    assert!(matches!(next_event().await.0, GroupEvent::Assigned(_)));
}
