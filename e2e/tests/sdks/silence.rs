//! With its default settings, each SDK leaves a broker that stops responding and closes no
//! connection.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures::future::join_all;
use headwater_wait::Wait;

use crate::driver::Stored;
use crate::workload::Workload;
use crate::{Site, finish, wait_for_progress};

const PARTITIONS: usize = 3;
/// Below the Rust SDK's request timeout of 30 s, which must not be what ends the wait.
const RECOVERY: Wait = Wait::up_to(Duration::from_secs(28)).every_ms(200);
/// More records than a driver sends between two polls of the test, so some were sent after the
/// freeze.
const RECORDS_IN_FLIGHT_MAX: usize = 20;

/// Waits until each partition has stored a new record, and until those are consumed.
async fn recover(workload: &Workload, frozen_at: Instant) {
    let sdk = workload.sdk;
    let count = workload.acknowledged().len();
    let has_produced = async || {
        let acknowledged = workload.acknowledged().into_iter();
        let mut partitions = BTreeSet::new();
        let first: Vec<Stored> = acknowledged
            .skip(count + RECORDS_IN_FLIGHT_MAX)
            .filter(|it| partitions.insert(it.partition))
            .collect();
        (first.len() == PARTITIONS).then_some(first)
    };
    let produces = format!("{sdk:?} produces");
    let consumes = format!("{sdk:?} consumes");
    let has_consumed = async |records: &[Stored]| {
        let consumed = workload.consumed();
        records.iter().all(|it| consumed.contains(it))
    };
    let mut produced = None;
    let has_recovered = async || {
        if produced.is_none() {
            produced = has_produced().await.map(|it| (it, frozen_at.elapsed()));
        }
        let (records, delay) = produced.as_ref()?;
        has_consumed(records).await.then_some(*delay)
    };
    let event = format!("{produces} and {consumes}");
    let delay = RECOVERY.until(&event, has_recovered).await;
    let total = frozen_at.elapsed();
    eprintln!("{produces} after {delay:.1?}; {consumes} after {total:.1?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn default_timeouts_leave_a_frozen_broker() {
    let mut site = Site::start();
    site.has_default_timeouts = true;
    let mut workloads = Workload::for_each_sdk();
    site.create_topics(&format!("--partitions {PARTITIONS}"));
    site.wait_until_in_sync().await;
    workloads.iter_mut().for_each(|it| it.start(&site));
    wait_for_progress(&workloads, PARTITIONS, "at the start").await;
    // The test does not know to which broker a client is connected.
    for broker in &site.cluster.brokers {
        broker.pause();
        let frozen_at = Instant::now();
        join_all(workloads.iter().map(|it| recover(it, frozen_at))).await;
        broker.resume();
        site.wait_until_in_sync().await;
        wait_for_progress(&workloads, PARTITIONS, "after the broker's return").await;
    }
    finish(&site, &mut workloads, PARTITIONS).await;
}
