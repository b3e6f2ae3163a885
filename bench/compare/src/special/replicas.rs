//! Three replicas under Kafka's default Java client: small requests, as most applications send them.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::bench::Bench;
use crate::clusters::{Clusters, Session};
use crate::metrics::{Metric, Sample};
use crate::process::{output, usage};
use crate::progress::log_progress;
use crate::rounds::{Outcome, Rounds};
use crate::scenario::{Scenario, Target, Workload};
use crate::scenarios::{HEADWATER, HEADWATER_SYNCED, KAFKA};
use crate::systems::{DurabilityClass, SystemKind, parse_producer_performance, parse_report};

const PARTITIONS: u32 = 6;
const BULK_RECORDS: u64 = 120_000;
const PACED_RECORDS: u64 = 20_000;
const PACED_PER_SECOND: u64 = 5_000;

/// One read takes too few clock ticks of CPU time to be measured well.
const READS: u64 = 3;

/// A warm-up run of Kafka produces this many times the records of a measured run.
const WARM_UP_FACTOR: u64 = 3;

const fn kafka_to(
    subject: &'static str,
    metric: Metric,
    at_least: f64,
    label: &'static str,
) -> Target {
    Target::Ratio {
        label,
        numerator: (KAFKA, metric),
        denominator: (subject, metric),
        at_least,
    }
}

pub(crate) const REPLICAS: Scenario = Scenario {
    id: "replicas",
    title: "Three replicas, Kafka's Java client",
    description: "Three brokers and the client share all cores. Kafka's ProducerPerformance, with \
         default settings (`acks=all`), writes 1 KiB records to 6 partitions: 120,000 in bulk, then \
         20,000 at 5,000 records/s. A default consumer without a group reads them three times. CPU \
         is that of all brokers. Kafka does not sync, and all JVMs are warm. The floor is one \
         leader and two followers that check and append prebuilt batches of the same size.",
    work: Workload::Clusters(|bench, clusters, rounds| run(bench, clusters, rounds, false)),
    classes: &[],
    is_single_run: false,
    columns: &[
        Metric::BulkCpuUs,
        Metric::PacedCpuUs,
        Metric::ConsumeCpuUs,
        Metric::BulkPerSecond,
        Metric::ConsumePerSecond,
        Metric::PacedMeanMs,
        Metric::PacedP99Ms,
    ],
    plotted_column_count: 3,
    floors: &[],
    targets: &[
        kafka_to(
            HEADWATER,
            Metric::BulkCpuUs,
            4.0,
            "three replicas, bulk: CPU of Kafka to ours, `replicated`",
        ),
        kafka_to(
            HEADWATER,
            Metric::PacedCpuUs,
            2.5,
            "three replicas, 5,000/s: CPU of Kafka to ours, `replicated`",
        ),
        kafka_to(
            HEADWATER_SYNCED,
            Metric::BulkCpuUs,
            2.5,
            "three replicas, bulk: CPU of Kafka to ours, `fsync`",
        ),
        kafka_to(
            HEADWATER_SYNCED,
            Metric::PacedCpuUs,
            1.5,
            "three replicas, 5,000/s: CPU of Kafka to ours, `fsync`",
        ),
        Target::Ratio {
            label: "three replicas, bulk: our throughput with `fsync` to Kafka's without",
            numerator: (HEADWATER_SYNCED, Metric::BulkPerSecond),
            denominator: (KAFKA, Metric::BulkPerSecond),
            at_least: 1.5,
        },
        kafka_to(
            HEADWATER,
            Metric::ConsumeCpuUs,
            2.5,
            "three replicas, consume: CPU of Kafka to ours",
        ),
    ],
};

pub(crate) const REPLICAS_TLS: Scenario = Scenario {
    id: "replicas-tls",
    title: "Three replicas over TLS",
    description: "Like `replicas` with TLS between the client and the brokers, with the default \
         cipher suites and no login. Both systems replicate in plain text.",
    work: Workload::Clusters(|bench, clusters, rounds| run(bench, clusters, rounds, true)),
    targets: &[],
    ..REPLICAS
};

fn run(bench: &mut Bench, clusters: &mut Clusters, rounds: &mut Rounds, uses_tls: bool) {
    let mut subjects = vec![
        (SystemKind::Headwater, DurabilityClass::Unsynced),
        (SystemKind::Headwater, DurabilityClass::Fsynced),
        (SystemKind::Kafka, DurabilityClass::Unsynced),
        (SystemKind::Previous, DurabilityClass::Unsynced),
        (SystemKind::Previous, DurabilityClass::Fsynced),
    ];
    subjects.retain(|(kind, _)| bench.has(*kind));
    let [bulk, paced] = [BULK_RECORDS, PACED_RECORDS].map(|count| bench.scaled_count(count));
    let warm_up = |bench: &mut Bench, clusters: &mut Clusters, kind| -> Result<()> {
        let (runs, bulk, paced) = match kind {
            // Only the code for TLS is still cold.
            SystemKind::Kafka if clusters.is_warm(kind) => (1, WARM_UP_FACTOR * bulk, paced),
            SystemKind::Kafka => (bench.effort.jvm_warm_up_runs, WARM_UP_FACTOR * bulk, paced),
            _ if bench.has(SystemKind::Kafka) => (1, bulk / 4, paced / 4),
            _ => (1, WARM_UP_FACTOR * bulk, paced),
        };
        for run in 1..=runs {
            let (sample, _) = clusters.with_session(bench, kind, uses_tls, |session| {
                measure(session, DurabilityClass::Unsynced, bulk, paced)
            })?;
            let cpu = sample[&Metric::BulkCpuUs];
            log_progress(format_args!(
                "warmed {kind:?}, run {run} of {runs}: {cpu:.1} µs/record"
            ));
        }
        clusters.set_warm(kind);
        Ok(())
    };
    // All subjects share one Java client, which is slow until its JVM has compiled it. Kafka's
    // warm-up also warms that client. Without Kafka, each build of Headwater gets a long warm-up
    // instead, so that neither build is warmer than the other.
    let first = if bench.has(SystemKind::Kafka) {
        &[SystemKind::Kafka][..]
    } else {
        &[SystemKind::Headwater, SystemKind::Previous]
    };
    for &kind in first {
        if bench.has(kind)
            && let Err(error) = warm_up(bench, clusters, kind)
        {
            log_progress(format_args!("{kind:?} failed to warm up: {error:#}"));
        }
    }
    while rounds.start_next_run() {
        for &(kind, class) in &subjects {
            rounds.measure(kind.subject(class), || {
                if !clusters.is_warm(kind) {
                    warm_up(bench, clusters, kind)?;
                }
                clusters.with_session(bench, kind, uses_tls, |it| measure(it, class, bulk, paced))
            });
        }
        if let Some(program) = bench.floor_program().filter(|_| !uses_tls) {
            rounds.measure("floor: replicated", || floor(program, false, bulk, paced));
            rounds.measure("floor: fsync", || floor(program, true, bulk, paced));
        }
    }
}

fn measure(session: &mut Session<'_>, class: DurabilityClass, bulk: u64, paced: u64) -> Outcome {
    session.create(PARTITIONS, class)?;
    session.run("prime", &format!("partitions {PARTITIONS}"))?;
    let pids = session.cluster.pids();
    let mut cpu_seconds = usage(&pids)?.cpu_seconds;
    let mut lap_cpu_us_per = |records: u64| -> Result<f64> {
        let before = std::mem::replace(&mut cpu_seconds, usage(&pids)?.cpu_seconds);
        Ok((cpu_seconds - before) * 1e6 / records as f64)
    };
    let mut produce = |arguments: String| {
        parse_producer_performance(&session.run("producer-performance", &arguments)?)
    };
    let in_bulk = produce(format!("records {bulk}"))?;
    let bulk_cpu_us = lap_cpu_us_per(bulk)?;
    // The latencies exclude the records that wait for the producer to connect.
    let warm_up = paced / 4;
    let at_rate = produce(format!(
        "records {paced} rate {PACED_PER_SECOND} warm-up {warm_up}"
    ))?;
    let paced_cpu_us = lap_cpu_us_per(paced)?;

    let stored = u64::from(PARTITIONS) + bulk + paced;
    let mut read_seconds = 0.0;
    for _ in 0..READS {
        read_seconds +=
            parse_report(&session.run("verify", &format!("records {stored}"))?)?.seconds;
    }
    let ms = |us: Option<f64>| us.map(|us| us / 1e3).context("no latency in the report");
    let sample = Sample::from([
        (Metric::BulkCpuUs, bulk_cpu_us),
        (Metric::PacedCpuUs, paced_cpu_us),
        (Metric::ConsumeCpuUs, lap_cpu_us_per(READS * stored)?),
        (Metric::BulkPerSecond, bulk as f64 / in_bulk.seconds),
        (
            Metric::ConsumePerSecond,
            (READS * stored) as f64 / read_seconds,
        ),
        (Metric::PacedMeanMs, ms(at_rate.mean_us)?),
        (Metric::PacedP99Ms, ms(at_rate.p99_us)?),
    ]);
    session.delete()?;
    Ok((sample, "count, offsets, CRC of each batch"))
}

fn floor(program: &Path, syncs: bool, bulk: u64, paced: u64) -> Outcome {
    let run = |records: u64, rate: Option<u64>| -> Result<(f64, f64)> {
        let mut floor = Command::new(program);
        floor
            .args(["replicate", &format!("--records={records}")])
            .args(rate.map(|rate| format!("--rate={rate}")))
            .args(syncs.then_some("--sync"));
        let report: serde_json::Value = serde_json::from_str(&output(&mut floor)?)?;
        let number = |name| report[name].as_f64().context("an incomplete report");
        let cpu_us = number("server_cpu_seconds")? * 1e6 / number("records")?;
        Ok((cpu_us, number("records_per_second")?))
    };
    let (bulk_cpu_us, per_second) = run(bulk, None)?;
    let (paced_cpu_us, _) = run(paced, Some(PACED_PER_SECOND))?;
    let sample = Sample::from([
        (Metric::BulkCpuUs, bulk_cpu_us),
        (Metric::PacedCpuUs, paced_cpu_us),
        (Metric::BulkPerSecond, per_second),
    ]);
    Ok((sample, "CRC of each batch, size of each replica"))
}
