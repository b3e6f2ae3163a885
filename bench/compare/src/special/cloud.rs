//! Benchmarks tiered storage on an object store with a cloud's latency.

mod tiered;

use anyhow::anyhow;

use self::tiered::TieredBroker;
use super::tier::{COLD, produce, produce_during_reads};
use crate::bench::Bench;
use crate::java_client::JavaClient;
use crate::metrics::{Metric, Sample};
use crate::rounds::{Rounds, catch_panic};
use crate::scenario::{Scenario, Target, Workload};
use crate::slow_store::SlowStore;
use crate::systems::SystemKind;

const FLOOR: &str = "floor: 8 parallel requests of 4 MiB";
const TOPICS: [(&str, u64); 3] = [
    ("Headwater, 1 partition", 1),
    ("Headwater, 48 partitions", 48),
    ("Headwater, 480 partitions", 480),
];
const ALONE: &str = "Headwater, alone";
const BESIDE: &str = "Headwater, beside four replays";

const fn to_floor(label: &'static str, metric: Metric, floor: Metric) -> Target {
    Target::Ratio {
        label,
        numerator: (TOPICS[2].0, metric),
        denominator: (FLOOR, floor),
        at_least: 0.9,
    }
}

pub(crate) const CLOUD: Scenario = Scenario {
    id: "cloud-tier",
    title: "Tier with a cloud's latency",
    description: "A store in memory takes 30 ms per read and 60 ms per write, and moves 80 MiB/s per \
         connection. A broker with 2 GiB and default tier settings uploads 2 GiB, timed until the local \
         copies are deleted. The SDK, kcat and Java then read them, each after a restart of the broker. Fetches per \
         byte are the most of any reader. Clients have default settings, except `max.poll.records=5000` for large \
         polls. Store, broker and client share the cores.",
    work: Workload::Dedicated(at_full_speed),
    classes: &[],
    is_single_run: false,
    columns: &[
        Metric::UploadMibPerSecond,
        Metric::ColdReadMibPerSecond,
        Metric::KcatMibPerSecond,
        Metric::JavaMibPerSecond,
        Metric::JavaLargePollMibPerSecond,
        Metric::JavaLocalMibPerSecond,
        Metric::FetchesPerByte,
        Metric::PeakResidentMib,
    ],
    plotted_column_count: 2,
    floors: &[],
    targets: &[
        to_floor(
            "upload of 480 partitions: ours to plain writes",
            Metric::UploadMibPerSecond,
            Metric::UploadMibPerSecond,
        ),
        to_floor(
            "cold read of 480 partitions: the SDK to plain reads",
            Metric::ColdReadMibPerSecond,
            Metric::ColdReadMibPerSecond,
        ),
        to_floor(
            "the same with kcat",
            Metric::KcatMibPerSecond,
            Metric::ColdReadMibPerSecond,
        ),
        to_floor(
            "the same with Java",
            Metric::JavaMibPerSecond,
            Metric::ColdReadMibPerSecond,
        ),
        to_floor(
            "the same with Java and large polls",
            Metric::JavaLargePollMibPerSecond,
            Metric::ColdReadMibPerSecond,
        ),
    ],
};

pub(crate) const CLOUD_STRAINED: Scenario = Scenario {
    id: "cloud-tier-strained",
    title: "Tier with little memory, or a store that throttles",
    description: "Like `cloud-tier` with 1.25 GiB of records and a memory limit of 512 MiB. In \
         the last row the limit is 2 GiB, and the store throttles 1% of the requests and delays \
         1% by 2 s. A row fails if the broker returns an error to a client.",
    work: Workload::Special(strained),
    is_single_run: true,
    targets: &[],
    ..CLOUD
};

pub(crate) const CLOUD_BESIDE: Scenario = Scenario {
    id: "cloud-tier-replays",
    title: "Producers beside four replays",
    description: "The latency of 2,000 fsynced records/s on the broker of `cloud-tier`, while \
         four readers each replay a topic of 12 partitions as fast as they can. The producer \
         shares one core with the readers. The cold read is that of all four meanwhile.",
    work: Workload::Dedicated(beside_replays),
    columns: &[Metric::P50Us, Metric::P99Us, Metric::ColdReadMibPerSecond],
    targets: &[Target::RatioAtMost {
        label: "produce p99: beside four replays to alone",
        numerator: (BESIDE, Metric::P99Us),
        denominator: (ALONE, Metric::P99Us),
        max: 2.0,
    }],
    ..CLOUD
};

fn measure_floor(rounds: &mut Rounds) {
    rounds.measure(FLOOR, || {
        let store = SlowStore::start()?;
        let sample = Sample::from([
            (Metric::UploadMibPerSecond, store.plain_rate("PUT")?),
            (Metric::ColdReadMibPerSecond, store.plain_rate("GET")?),
        ]);
        Ok((sample, "size"))
    });
}

/// Warms up the Java client, because a new JVM spends half of its time on compiling.
fn warm_up(java: &mut JavaClient, bench: &Bench) {
    // Ignore a failure here. It would recur in the measurements, which report it.
    drop(catch_panic(|| {
        let broker = TieredBroker::start("2GiB")?;
        let records = broker.fill(COLD, bench.scaled_count(48), bench.scaled_count(1 << 28))?;
        (0..4 * bench.effort.jvm_warm_up_runs).try_for_each(|_| {
            broker
                .time_read(Metric::JavaMibPerSecond, records, java)
                .map(drop)
        })
    }));
}

fn at_full_speed(bench: &mut Bench, rounds: &mut Rounds) {
    rounds.disable_memory_touching();
    let mut java = JavaClient::for_clusters(bench.tools());
    let bytes = bench.scaled_count(2 << 30);
    warm_up(&mut java, bench);
    while rounds.start_next_run() {
        measure_floor(rounds);
        for (subject, partitions) in TOPICS {
            let partitions = bench.scaled_count(partitions);
            rounds.measure(subject, || {
                TieredBroker::start("2GiB")?.measure(partitions, bytes, &mut java)
            });
        }
    }
}

fn strained(bench: &mut Bench, rounds: &mut Rounds) {
    rounds.disable_memory_touching();
    let mut java = JavaClient::for_clusters(bench.tools());
    let bytes = bench.scaled_count(5 << 28);
    warm_up(&mut java, bench);
    measure_floor(rounds);
    for (subject, partitions) in TOPICS {
        let partitions = bench.scaled_count(partitions);
        rounds.measure(subject, || {
            TieredBroker::start("512MiB")?.measure(partitions, bytes, &mut java)
        });
    }
    rounds.measure("Headwater, 48 partitions, store faults", || {
        let broker = TieredBroker::start("2GiB")?;
        broker.store.inject_faults();
        broker.measure(bench.scaled_count(48), bytes, &mut java)
    });
}

fn beside_replays(bench: &mut Bench, rounds: &mut Rounds) {
    const REPLAYED: [&str; 4] = ["a", "b", "c", "d"];
    rounds.disable_memory_touching();
    let duration = format!("{}s", bench.scaled_count(8));
    let start = |kind: SystemKind| {
        let broker = TieredBroker::start_with("2GiB", kind.broker_options(bench.tools()))?;
        for topic in REPLAYED {
            broker.fill(topic, bench.scaled_count(12), bench.scaled_count(1 << 28))?;
            broker.upload(topic)?;
        }
        Ok(broker)
    };
    let subjects = [
        (SystemKind::Headwater, ALONE, BESIDE),
        (
            SystemKind::Previous,
            "Previous release, alone",
            "Previous release, beside four replays",
        ),
    ];
    let subjects = subjects.into_iter().filter(|(kind, ..)| bench.has(*kind));
    let brokers = Vec::from_iter(
        subjects.map(|(kind, alone, beside)| (catch_panic(|| start(kind)), alone, beside)),
    );
    while rounds.start_next_run() {
        for (broker, alone, beside) in &brokers {
            let broker = || broker.as_ref().map_err(|error| anyhow!("{error:#}"));
            rounds.measure(alone, || {
                Ok((produce(&broker()?.headwater, &duration)?, ""))
            });
            rounds.measure(beside, || {
                Ok((
                    produce_during_reads(&broker()?.headwater, &duration, &REPLAYED)?,
                    "",
                ))
            });
        }
    }
}
