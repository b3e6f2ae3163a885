//! The loads on a cluster, and their baseline, called the floor: the same writes without a broker.

use std::io::Write as _;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use headwater_wait::Wait;

use super::deployment::Deployment;
use super::disk::{Disk, Writes, count_writes, on_each};
use super::link::Link;
use crate::bench::Bench;
use crate::clusters::Session;
use crate::interrupt;
use crate::java_client::JavaClient;
use crate::librdkafka::KeyedLoad;
use crate::metrics::{Metric, Sample};
use crate::rounds::Outcome;
use crate::systems::{DurabilityClass, parse_producer_performance};
use crate::work::BULK;

const PARTITIONS: u32 = 6;
const RECORD_BYTES: u64 = BULK.records.bytes;
const BULK_RECORDS: u64 = 120_000;

/// Interval between the writes of the baseline that runs without a broker (the floor). It equals
/// the Java producer's default `linger.ms`.
const FLOOR_INTERVAL: Duration = Duration::from_millis(5);

/// A load at a fixed rate, and the metrics under which its results are reported.
pub(super) struct Paced {
    per_second: u64,
    seconds: u64,
    writes: Metric,
    bytes_per_byte: Metric,
    p99: Metric,
}

pub(super) const PACED: &[Paced] = &[
    Paced {
        per_second: 1_000,
        seconds: 5,
        writes: Metric::LightWritesPerSecond,
        bytes_per_byte: Metric::LightBytesPerByte,
        p99: Metric::LightP99Ms,
    },
    Paced {
        per_second: 5_000,
        // The load must last long enough to include a periodic checkpoint of Headwater's journal.
        seconds: 11,
        writes: Metric::PacedWritesPerSecond,
        bytes_per_byte: Metric::PacedBytesPerByte,
        p99: Metric::PacedP99Ms,
    },
];

/// The load of librdkafka.
const KEYED: Paced = Paced {
    per_second: 10_000,
    seconds: 6,
    writes: Metric::KeyedWritesPerSecond,
    bytes_per_byte: Metric::KeyedBytesPerByte,
    p99: Metric::KeyedP99Ms,
};
const KEYED_PARTITIONS: u32 = 100;

impl Paced {
    fn sample(&self, records: u64, writes: &Writes, p99_ms: f64) -> Sample {
        Sample::from([
            (self.writes, writes.operations / writes.seconds),
            (self.bytes_per_byte, per_byte(writes.bytes, records)),
            (self.p99, p99_ms),
        ])
    }
}

/// Applies the `paced` loads and then the bulk load to a new topic. Unless `paced` is empty, as in a
/// warm-up, the keyed load follows on another topic.
pub(super) fn measure(
    bench: &mut Bench,
    deployment: &mut Deployment<'_>,
    client: &mut JavaClient,
    class: DurabilityClass,
    paced: &[Paced],
) -> Outcome {
    interrupt::check()?;
    let Deployment {
        cluster,
        links,
        disks,
    } = deployment;
    let mut session = Session {
        cluster: &mut **cluster,
        client,
        topic: bench.next_topic(),
        ca_file: None,
    };
    session.create(PARTITIONS, class)?;
    session.run("prime", &format!("partitions {PARTITIONS}"))?;
    let mut stored = u64::from(PARTITIONS);
    let mut produce = |records: u64, pacing: &str| {
        stored += records;
        count_writes(disks, || {
            interrupt::check()?;
            let arguments = format!("records {records} {pacing}");
            parse_producer_performance(&session.run("producer-performance", &arguments)?)
        })
    };

    let mut sample = Sample::new();
    for load in paced {
        let rate = load.per_second;
        let records = bench.scaled_count(load.per_second * load.seconds);
        // The latencies exclude the first second, in which the producer connects.
        let warm_up = bench.scaled_count(rate);
        let (report, writes) = produce(records, &format!("rate {rate} warm-up {warm_up}"))?;
        let p99_us = report.p99_us.context("no latency in the report")?;
        sample.extend(load.sample(records, &writes, p99_us / 1e3));
    }

    let relayed_bytes = || links.iter().map(Link::relayed_bytes).sum::<u64>();
    let records = bench.scaled_count(BULK_RECORDS);
    let before = relayed_bytes();
    let (report, writes) = produce(records, "")?;
    let copies = per_byte((relayed_bytes() - before) as f64, records);
    ensure!(
        (2.0..2.5).contains(&copies),
        "the relays carried {copies:.2} copies of the records, not one for each follower"
    );
    sample.extend([
        (Metric::BulkPerSecond, records as f64 / report.seconds),
        (Metric::BulkSyncedPerSecond, records as f64 / writes.seconds),
        (
            Metric::BulkWritesPerSecond,
            writes.operations / writes.seconds,
        ),
        (Metric::BulkBytesPerByte, per_byte(writes.bytes, records)),
    ]);

    session.run("verify", &format!("records {stored}"))?;
    delete_and_trim(&mut session, disks, stored * RECORD_BYTES)?;
    if !paced.is_empty() {
        session.topic = bench.next_topic();
        sample.extend(measure_keyed(bench, &mut session, disks, class)?);
    }
    Ok((sample, "count, offsets, CRC of each batch"))
}

fn measure_keyed(
    bench: &Bench,
    session: &mut Session<'_>,
    disks: &[Disk<'_>],
    class: DurabilityClass,
) -> Result<Sample> {
    session.create(KEYED_PARTITIONS, class)?;
    session.run("prime", &format!("partitions {KEYED_PARTITIONS}"))?;
    let load = KeyedLoad {
        port: session.cluster.kafka_port(0, false)?,
        topic: &session.topic,
        records: bench.scaled_count(KEYED.per_second * KEYED.seconds),
        per_second: KEYED.per_second,
        warm_up: bench.scaled_count(KEYED.per_second),
    };
    let records = load.records;
    let (report, writes) = count_writes(disks, || load.run())?;
    let p99_us = report.p99_us.context("no latency in the report")?;
    let stored = u64::from(KEYED_PARTITIONS) + records;
    session.run("verify", &format!("records {stored}"))?;
    delete_and_trim(session, disks, stored * RECORD_BYTES)?;
    // Nothing is written while Python starts, so that time must not lower the rate.
    let writes = Writes {
        seconds: report.seconds.min(writes.seconds),
        ..writes
    };
    Ok(KEYED.sample(records, &writes, p99_us / 1e3))
}

/// Deletes the topic, and waits until its files are gone, so that the deletion does not slow the
/// next measurement. Then trims the disks. Each disk is backed by a sparse file on the host, and
/// trimming frees the unused space in that file.
fn delete_and_trim(session: &mut Session<'_>, disks: &[Disk<'_>], topic_bytes: u64) -> Result<()> {
    let free_before = on_each(disks, |disk| disk.free_bytes())?;
    session.delete()?;
    for (disk, before) in disks.iter().zip(free_before) {
        let wait = Wait::seconds(60).every_ms(50);
        wait.try_until_blocking("the topic's files are deleted", || {
            match interrupt::check().and_then(|()| disk.free_bytes()) {
                // Require the free space to grow by only 90% of the topic's size, because the
                // metadata log grows meanwhile.
                Ok(free) if free < before + topic_bytes * 9 / 10 => None,
                done => Some(done),
            }
        })??;
    }
    on_each(disks, |disk| disk.trim()).map(drop)
}

/// Measures a plain loop of writes and syncs. It runs on all disks at once, because the brokers
/// also share the host's disk.
pub(super) fn floor(bench: &Bench, disks: &[Disk<'_>]) -> Outcome {
    let mut sample = Sample::new();
    for load in PACED {
        let records = bench.scaled_count(load.per_second * load.seconds / 2);
        let loops = || on_each(disks, |disk| write_and_sync(disk, records, load.per_second));
        let (latencies, writes) = count_writes(disks, loops)?;
        let mut latencies = latencies.concat();
        latencies.sort_unstable();
        let p99 = latencies[latencies.len() * 99 / 100];
        sample.extend(load.sample(records, &writes, p99.as_secs_f64() * 1e3));
    }
    Ok((sample, "result of each write and sync"))
}

/// Returns each record's time from its scheduled arrival until it is synced. A stall therefore
/// counts for every record that it delays, as it would for a producer.
fn write_and_sync(disk: &Disk<'_>, records: u64, per_second: u64) -> Result<Vec<Duration>> {
    let mut file = tempfile::tempfile_in(disk.path())?;
    let started = Instant::now();
    let arrival = |record: u64| started + Duration::from_micros(record * 1_000_000 / per_second);
    let mut arrivals = (0..records).map(arrival).peekable();
    let mut latencies = Vec::new();
    while let Some(&first) = arrivals.peek() {
        interrupt::check()?;
        std::thread::sleep((first + FLOOR_INTERVAL).saturating_duration_since(Instant::now()));
        let now = Instant::now();
        let batch: Vec<_> = std::iter::from_fn(|| arrivals.next_if(|it| *it <= now)).collect();
        file.write_all(&vec![1; batch.len() * RECORD_BYTES as usize])?;
        file.sync_data()?;
        latencies.extend(batch.iter().map(Instant::elapsed));
    }
    Ok(latencies)
}

fn per_byte(bytes: f64, records: u64) -> f64 {
    bytes / (records * RECORD_BYTES) as f64
}
