//! A cluster keeps its acknowledged records while brokers are killed, frozen and restarted under
//! load.
//!
//! `HEADWATER_FAULTS` sets the number of faults and `HEADWATER_SEED` the random seed. Keep the
//! launching shell alive: when it exits, the OS sends SIGHUP to a frozen broker.
#![allow(clippy::print_stderr, reason = "the tests print their measurements")]

mod admin;
mod checker;
mod fault;
mod findings;
mod fixture;
mod foreign;
mod forwarding;
mod isolation;
mod leadership;
mod load;
mod lost_disk;
mod moves;
mod no_loss;
mod quorum;
mod recovery;
mod refusals;
mod replicas;
mod reports;
mod stage;
mod tier_owners;
mod topic_defaults;
mod unclean;
mod upgrade;
mod voters;

use std::time::{Duration, Instant};

use checker::Promises;
use fault::Fault;
use headwater_client::Client;
use headwater_e2e::{read_all, seed};
use load::Load;
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use stage::Cluster;

/// Default number of faults: each kind twice.
const FAULTS: usize = 6;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a broker process under load, and is slow"]
async fn one_broker_keeps_what_it_has_acknowledged() {
    keeps_what_it_has_acknowledged(1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn three_brokers_keep_what_they_have_acknowledged() {
    keeps_what_it_has_acknowledged(3).await;
}

/// As in an upgrade: each broker is stopped gracefully and started again.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_rolling_restart_fails_no_record() {
    rolling_restart().await;
}

mod long {
    use std::time::Duration;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs three broker processes, a release build and an idle machine"]
    async fn a_rolling_restart_delays_no_record_by_a_second() {
        let longest = super::rolling_restart().await;
        assert!(longest < Duration::from_secs(1), "a gap of {longest:?}");
    }
}

/// Returns the longest gap between acknowledgements.
async fn rolling_restart() -> Duration {
    let mut rng = StdRng::seed_from_u64(seed());
    let mut cluster = Cluster::start(3).await;
    let client = cluster.client().await;
    let load = Load::start(&client, Cluster::TOPIC, &mut rng);
    let mut began = Vec::new();
    for id in cluster.brokers.keys().copied().collect::<Vec<_>>() {
        began.push(Instant::now());
        let broker = cluster.brokers.get_mut(&id).expect("it is one of them");
        let ended = broker.stop();
        assert!(ended.success(), "{ended}");
        broker.restart();
        cluster.whole().await;
    }
    let promises = load.finish().await;
    let longest = promises.silences(&began).into_iter().max().unwrap();
    kept(&cluster, &client, promises, &began).await;
    longest
}

async fn keeps_what_it_has_acknowledged(brokers: usize) {
    let faults = std::env::var("HEADWATER_FAULTS").map_or(FAULTS, |text| {
        text.parse().expect("HEADWATER_FAULTS is a number")
    });
    let mut rng = StdRng::seed_from_u64(seed());
    let mut cluster = Cluster::start(brokers).await;
    let client = cluster.client().await;
    let load = Load::start(&client, Cluster::TOPIC, &mut rng);
    let (mut began, mut promises) = (Vec::new(), Promises::default());
    for fault in Fault::CYCLE.into_iter().cycle().take(faults) {
        tokio::time::sleep(rng.random_range(Duration::ZERO..Duration::from_secs(1))).await;
        began.push(fault.strike(&mut cluster, &mut promises, &mut rng).await);
    }
    promises.merge(load.finish().await);
    kept(&cluster, &client, promises, &began).await;
}

/// Prints the acknowledgement gap after each of the given times, and asserts that all acknowledged
/// records are intact.
async fn kept(cluster: &Cluster, client: &Client, promises: Promises, began: &[Instant]) {
    let read = read_all(client, Cluster::TOPIC).await;
    let mut silences = promises.silences(began);
    eprintln!(
        "{} records acknowledged, {} read; a partition was silent for {silences:?}",
        promises.acked_count(),
        read.len(),
    );
    silences.sort();
    if let Some(longest) = silences.last() {
        let median = silences[silences.len() / 2];
        eprintln!("median {median:?}, longest {longest:?}");
    }
    let wrong = promises.faults(&read);
    let first = &wrong[..wrong.len().min(10)];
    assert!(wrong.is_empty(), "{} violations: {first:#?}", wrong.len());
    assert!(
        100 * began.len() < promises.acked_count(),
        "there was hardly any load"
    );
    cluster.copies_are_equal().await;
}
