//! Measures the cost of durability on disks that are throttled like cloud volumes.

mod deployment;
mod disk;
mod link;
mod loads;
mod throttle;

use std::collections::HashMap;

use anyhow::{Result, ensure};

use self::deployment::{Deployment, create_disks};
use self::disk::Disk;
use self::loads::{PACED, floor, measure};
use self::throttle::Throttle;
use crate::bench::Bench;
use crate::interrupt;
use crate::java_client::JavaClient;
use crate::metrics::Metric;
use crate::rounds::Rounds;
use crate::scenario::{Scenario, Target, Workload};
use crate::scenarios::{HEADWATER, HEADWATER_SYNCED, KAFKA};
use crate::systems::{DurabilityClass, SystemKind};

const FLOOR: &str = "floor: write and sync";
const WITH_INTERVAL: &str = "Headwater, fsync, sync_interval_min 5ms";

/// The systems to measure, in order. Kafka is first, because its warm-up also warms the client.
const SUBJECTS: [(SystemKind, DurabilityClass, Option<&str>); 5] = [
    (SystemKind::Kafka, DurabilityClass::Unsynced, None),
    (SystemKind::Headwater, DurabilityClass::Fsynced, None),
    (
        SystemKind::Headwater,
        DurabilityClass::Fsynced,
        Some("storage.sync_interval_min=5ms"),
    ),
    (SystemKind::Headwater, DurabilityClass::Unsynced, None),
    (SystemKind::Previous, DurabilityClass::Fsynced, None),
];

const fn ours_to(subject: &'static str, metric: Metric, max: f64, label: &'static str) -> Target {
    Target::RatioAtMost {
        label,
        numerator: (HEADWATER_SYNCED, metric),
        denominator: (subject, metric),
        max,
    }
}

pub(crate) const CLOUD_DISK: Scenario = Scenario {
    id: "cloud-disk",
    title: "Three replicas on cloud disks",
    description: "Each of three brokers has ext4 on its own loop device, which needs root. A cgroup \
         limits each device to 3,000 writes and 125 MiB per second. Relays add at least 1 ms to a \
         round trip between brokers. All share the host's cores and disk. Kafka's \
         ProducerPerformance writes 1 KiB records to 6 partitions: 5 s at 1,000 records/s, 11 s at \
         5,000, then 120,000 in bulk. In the keyed load, idempotent librdkafka writes 10,000 \
         records/s to 100 partitions for 6 s. No segment fills. Writes are the mean of the devices' \
         counters, after a final sync. Unsynced records fit in the page cache, so the limits slow \
         only that sync. The kernel applies the limits in periods of 100 ms, before it merges \
         writes. With cgroup v2, ext4's journal is exempt. The floor appends and syncs the same \
         records every 5 ms, for half as long. Its latency includes that wait.",
    work: Workload::Dedicated(run),
    classes: &[],
    is_single_run: false,
    columns: &[
        Metric::LightWritesPerSecond,
        Metric::LightBytesPerByte,
        Metric::LightP99Ms,
        Metric::PacedWritesPerSecond,
        Metric::PacedBytesPerByte,
        Metric::PacedP99Ms,
        Metric::BulkPerSecond,
        Metric::BulkSyncedPerSecond,
        Metric::BulkWritesPerSecond,
        Metric::BulkBytesPerByte,
        Metric::KeyedWritesPerSecond,
        Metric::KeyedBytesPerByte,
        Metric::KeyedP99Ms,
    ],
    plotted_column_count: 7,
    floors: &[],
    targets: &[
        ours_to(
            FLOOR,
            Metric::LightP99Ms,
            2.0,
            "cloud disk, 1,000/s: our p99 to the floor's, `fsync`",
        ),
        ours_to(
            FLOOR,
            Metric::PacedP99Ms,
            2.0,
            "cloud disk, 5,000/s: our p99 to the floor's, `fsync`",
        ),
        ours_to(
            HEADWATER,
            Metric::KeyedP99Ms,
            1.5,
            "cloud disk, keyed: our p99 with `fsync` to that with `replicated`",
        ),
        Target::AtMost {
            label: "cloud disk, keyed: writes per second, `fsync`",
            of: (HEADWATER_SYNCED, Metric::KeyedWritesPerSecond),
            max: 700.0,
        },
        Target::AtMost {
            label: "cloud disk, keyed: bytes written per byte, `fsync`",
            of: (HEADWATER_SYNCED, Metric::KeyedBytesPerByte),
            max: 2.2,
        },
        Target::AtMost {
            label: "cloud disk, 5,000/s: bytes written per byte, `fsync`",
            of: (HEADWATER_SYNCED, Metric::PacedBytesPerByte),
            max: 2.2,
        },
        Target::AtMost {
            label: "cloud disk, bulk: bytes written per byte, `fsync`",
            of: (HEADWATER_SYNCED, Metric::BulkBytesPerByte),
            max: 1.3,
        },
        Target::Ratio {
            label: "cloud disk, bulk: our throughput with `fsync` to Kafka's without",
            numerator: (HEADWATER_SYNCED, Metric::BulkPerSecond),
            denominator: (KAFKA, Metric::BulkPerSecond),
            at_least: 1.0,
        },
    ],
};

fn run(bench: &mut Bench, rounds: &mut Rounds) {
    bench.stop_servers();
    rounds.disable_memory_touching();
    if let Err(error) = interrupt::defer(|| run_on_disks(bench, rounds)) {
        rounds.start_next_run();
        rounds.measure("setup", || Err(error));
    }
}

fn run_on_disks(bench: &mut Bench, rounds: &mut Rounds) -> Result<()> {
    ensure!(
        rustix::process::geteuid().is_root(),
        "this scenario needs root for loop devices, mounts and cgroups: run it with sudo"
    );
    let throttle = Throttle::new()?;
    Disk::create(&throttle)?.probe()?;
    let mut client = JavaClient::for_clusters(bench.tools());
    let mut running = HashMap::new();
    while rounds.start_next_run() {
        for (kind, class, setting) in SUBJECTS {
            if !bench.has(kind) || interrupt::check().is_err() {
                continue;
            }
            // Take the deployment out of `running` for the measurement. If the measurement fails,
            // the cluster's state is unknown, so the deployment is dropped, which stops it.
            rounds.measure(
                setting.map_or(kind.subject(class), |_| WITH_INTERVAL),
                || {
                    let mut deployment = match running.remove(&(kind, setting)) {
                        Some(deployment) => deployment,
                        None => start_warm(bench, &throttle, &mut client, kind, class, setting)?,
                    };
                    let outcome = measure(bench, &mut deployment, &mut client, class, PACED)?;
                    running.insert((kind, setting), deployment);
                    Ok(outcome)
                },
            );
        }
        if interrupt::check().is_ok() {
            rounds.measure(FLOOR, || floor(bench, &create_disks(&throttle)?));
        }
    }
    Ok(())
}

/// Starts a cluster and warms it up. The warm-up also keeps the first use of Headwater's journal
/// out of the measurements.
fn start_warm<'a>(
    bench: &mut Bench,
    throttle: &'a Throttle,
    client: &mut JavaClient,
    kind: SystemKind,
    class: DurabilityClass,
    setting: Option<&str>,
) -> Result<Deployment<'a>> {
    let mut deployment = Deployment::start(kind, setting, bench.tools(), throttle)?;
    let runs = match kind {
        SystemKind::Kafka => 2 * bench.effort.jvm_warm_up_runs,
        _ => 1,
    };
    for _ in 0..runs {
        measure(bench, &mut deployment, client, class, &[])?;
    }
    Ok(deployment)
}
