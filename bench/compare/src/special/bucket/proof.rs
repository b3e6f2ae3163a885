//! The proof `bucket-replication`. It checks how much cross-rack traffic the bucket saves at 10
//! MiB/s, and that replication survives an outage of the store under that load.

use anyhow::Result;
use headwater_e2e::{BrokerOptions, headwater};
use headwater_wait::observe;

use super::racks::{RECORDS_PER_SECOND, Racks, WAIT, WARM_UP_RECORDS};
use super::{PARTITIONS, SECONDS};
use crate::metrics::{Metric, Sample};
use crate::progress::log_progress;

/// The duration of the outage, which exceeds the 10 s for which a follower may lag.
const OUTAGE_SECONDS: u64 = 12;

fn measure(transport: &str) -> Result<Sample> {
    let mut racks = Racks::start(transport, PARTITIONS, &BrokerOptions::default())?;
    let count = SECONDS * RECORDS_PER_SECOND;
    let sample = racks.measure(count, |count| racks.produce(count))?;
    let [fallbacks, shortages] = ["fallbacks", "memory_shortages"]
        .map(|it| racks.metric(&format!("headwater_transfer_{it}_total")));
    let [direct, forwarded] = ["replication", "forwarding"].map(|cause| {
        racks.metric(&format!(
            "headwater_cross_zone_bytes_total{{cause=\"{cause}\"}}"
        )) / f64::from(1 << 20)
    });
    log_progress(format_args!(
        "{transport}: {sample:.3?}; with the warm-up: {direct:.1} MiB direct, \
         {forwarded:.1} MiB forwarded, {fallbacks} fallbacks, {shortages} memory shortages"
    ));
    racks.verify_and_delete(WARM_UP_RECORDS + count)?;
    Ok(sample)
}

#[test]
#[ignore = "needs ss, taskset and a release build"]
fn the_bytes_between_brokers_fall_by_90_percent() -> Result<()> {
    let direct = measure("direct")?;
    let bucket = measure("bucket")?;
    assert!(bucket[&Metric::MibPerSecond] >= 9.5);
    assert!(bucket[&Metric::PeerBytesPerByte] <= 0.1 * direct[&Metric::PeerBytesPerByte]);
    // Three brokers flush ten times per second each, and two followers download each object. The
    // tier adds a few more requests.
    assert!(bucket[&Metric::PutsPerSecond] <= 33.0 && bucket[&Metric::GetsPerSecond] <= 66.0);
    Ok(())
}

#[test]
#[ignore = "needs taskset and a release build"]
fn an_outage_loses_no_record_and_shrinks_no_isr() -> Result<()> {
    let mut racks = Racks::start("bucket", PARTITIONS, &BrokerOptions::default())?;
    let count = 45 * RECORDS_PER_SECOND;
    let report = std::thread::scope(|threads| {
        let load = threads.spawn(|| racks.produce(count));
        interrupt_store(&racks);
        await_in_sync(&racks, "all records are committed", |committed| {
            committed == count
        });
        load.join().expect("the load does not panic")
    })?;
    log_progress(format_args!("with an outage: {report:?}"));
    // The polls could have missed an ISR that shrank and grew again. But an ISR shrinks only after
    // commits have stalled for 10 s, so a latency below 5 s rules that out.
    assert!(report.p999_us.is_some_and(|us| us < 5e6));

    // Destroy a broker. Its followers must then serve its partitions, and another broker must
    // delete the objects that it uploaded for replication (its transfer objects).
    assert!(racks.store.transfer_object_count() > 0);
    racks.headwater.destroy_last();
    WAIT.until_blocking("all transfer objects are deleted", || {
        observe(racks.store.transfer_object_count(), |count| *count == 0)
    });
    racks.verify_and_delete(count).map(drop)
}

fn interrupt_store(racks: &Racks) {
    let await_transfers = || {
        let bytes = || racks.metric("headwater_transfer_replicated_bytes_total");
        let target = bytes() + f64::from(20 << 20);
        await_in_sync(racks, "the bucket is used", |_| bytes() > target)
    };
    let has_finding = || {
        let health = headwater(&racks.headwater.broker.endpoint(), &["cluster", "health"]);
        String::from_utf8_lossy(&health.stdout).contains("BUCKET_REPLICATION_BYPASSED")
    };
    let end = await_transfers() + OUTAGE_SECONDS * RECORDS_PER_SECOND;
    racks.store.set_silent(true);
    await_in_sync(racks, "commits continue", |committed| committed > end);
    assert!(has_finding());
    racks.store.set_silent(false);
    await_transfers();
    await_in_sync(racks, "the finding has cleared", |_| !has_finding());
}

/// Waits until `is_done` accepts the number of committed records, and returns that number. Panics
/// as soon as an ISR is incomplete.
fn await_in_sync(racks: &Racks, event: &str, is_done: impl Fn(u64) -> bool) -> u64 {
    WAIT.until_blocking(event, || {
        observe(racks.committed_in_sync().unwrap(), |committed| {
            is_done(*committed)
        })
    })
}
