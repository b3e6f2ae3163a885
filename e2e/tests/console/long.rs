//! Benchmarks of the console.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::{StreamExt as _, future, stream};
use headwater_client::types::TopicConfig;
use headwater_client::{Position, Producer, ProducerConfig, ProducerRecord, ResetTo};
use headwater_e2e::{Broker, all_flights};
use headwater_wait::{Wait, observe};

use crate::site::{Site, options, three_brokers};

const LIST_LENGTH: usize = 10_000;
/// It matches no flight, so it reads them all.
const SEARCH: &str = "/records?topic=flights&text=no-such-flight";

fn percentile(mut times: Vec<Duration>, percent: usize) -> Duration {
    times.sort();
    times[times.len() * percent / 100]
}

/// Prints the median time of a page, which must contain `text`.
async fn measure(site: &Site, path: &str, text: &str) {
    let mut times = Vec::new();
    for _ in 0..11 {
        let started = Instant::now();
        let page = site.get(path).await;
        times.push(started.elapsed());
        assert!(page.text.contains(text), "{page:?}");
    }
    eprintln!("{path}: {:.1?}", percentile(times, 50));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a release build"]
async fn lists_of_ten_thousand_topics_and_groups() {
    let (brokers, _secret) = three_brokers(&["limits.partitions_max=10100"]);
    let admin = brokers[0].client().await.admin();
    let create = async |index: usize| {
        let topic = format!("topic-{index:05}");
        admin
            .create_topic(&topic, 1, TopicConfig::default(), false)
            .await
            .unwrap();
        let (group, selection) = (format!("group-{index:05}"), [(topic, Vec::new())]);
        let commit = async || {
            let offsets = admin
                .reset_offsets(
                    &group,
                    &selection,
                    ResetTo::Position(Position::Earliest),
                    false,
                )
                .await;
            observe(offsets, |it| {
                it.as_ref()
                    .is_ok_and(|it| it.iter().all(|it| it.error.is_none()))
            })
        };
        Wait::seconds(120)
            .until("the group has an offset", commit)
            .await
            .unwrap();
    };
    stream::iter(0..LIST_LENGTH)
        .for_each_concurrent(64, create)
        .await;
    let site = Site::of(&brokers[1]);
    measure(&site, "/icon.svg", "svg").await;
    measure(&site, "/", "10,000").await;
    for list in ["topic", "group"] {
        measure(&site, &format!("/{list}s"), &format!("{list}-00099")).await;
        measure(
            &site,
            &format!("/{list}s?filter=9999"),
            &format!("{list}-09999"),
        )
        .await;
    }
}

/// Sends a record every millisecond, each after the previous one is acknowledged.
async fn produce_latencies(producer: &Producer) -> Vec<Duration> {
    let (mut times, mut ticks) = (Vec::new(), tokio::time::interval(Duration::from_millis(1)));
    for _ in 0..2_000 {
        ticks.tick().await;
        let started = Instant::now();
        producer
            .send(ProducerRecord::new("orders", vec![0; 1_024]))
            .await
            .unwrap()
            .await
            .unwrap();
        times.push(started.elapsed());
    }
    times
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a release build and HEADWATER_FLIGHTS"]
async fn searches_of_all_flights_beside_a_producer() {
    let broker = Broker::start_with(options(&[]));
    broker.run("topic create flights --partitions 6");
    broker.run("topic create orders --partitions 1");
    broker.run(&format!(
        "produce flights --file {}",
        all_flights().display()
    ));
    let site = Site::of(&broker);
    measure(&site, SEARCH, "in 336,776 records read").await;
    measure(
        &site,
        "/records?topic=flights&field=tailnum%3DEWR",
        "in 336,776 records read",
    )
    .await;

    let producer = broker
        .client()
        .await
        .producer(ProducerConfig::new())
        .unwrap();
    let (mut alone, mut beside) = (Vec::new(), Vec::new());
    for _ in 0..5 {
        alone.extend(produce_latencies(&producer).await);
        let is_done = AtomicBool::new(false);
        let search = async || {
            while !is_done.load(Ordering::Relaxed) {
                assert!(site.get(SEARCH).await.text.contains("0 matches"));
            }
        };
        let produce = async {
            beside.extend(produce_latencies(&producer).await);
            is_done.store(true, Ordering::Relaxed);
        };
        future::join3(search(), search(), produce).await;
    }
    let (alone, beside) = (percentile(alone, 99), percentile(beside, 99));
    eprintln!(
        "produce p99: {alone:.2?} alone, {beside:.2?} beside two searches, ratio {:.2}",
        beside.div_duration_f64(alone)
    );
}
