//! Replication through the bucket, compared with the direct path.

#[cfg(test)]
mod proof;
mod racks;

use self::racks::{RECORD_BYTES, RECORDS_PER_SECOND, Racks, WARM_UP_RECORDS};
use crate::bench::Bench;
use crate::java_client::JavaClient;
use crate::librdkafka::KeyedLoad;
use crate::metrics::Metric;
use crate::rounds::Rounds;
use crate::scenario::{Scenario, Target, Workload};
use crate::systems::SystemKind::{self, Headwater, Previous};
use crate::systems::{Cluster as _, parse_producer_performance};

const SECONDS: u64 = 20;
const DIRECT: &str = "Headwater, direct, default SDK";
const BUCKET: &str = "Headwater, bucket, default SDK";
const DIRECT_JAVA: &str = "Headwater, direct, default Java";
const BUCKET_JAVA: &str = "Headwater, bucket, default Java";
const DIRECT_KEYED: &str = "Headwater, direct, librdkafka";
const BUCKET_KEYED: &str = "Headwater, bucket, librdkafka";
const PARTITIONS: u32 = 6;
const KEYED_PARTITIONS: u32 = 48;

#[derive(Clone, Copy)]
enum Producer {
    Sdk,
    Java { settings: &'static str },
    Librdkafka,
}

const DEFAULT_JAVA: Producer = Producer::Java { settings: "" };
const TUNED_JAVA: Producer = Producer::Java {
    settings: "batch.size 262144 linger.ms 50",
};

/// The configurations to measure, each with its name, its build, its replication transport and its
/// producer.
const SUBJECTS: [(&str, SystemKind, &str, Producer); 9] = [
    (DIRECT, Headwater, "direct", Producer::Sdk),
    (BUCKET, Headwater, "bucket", Producer::Sdk),
    (DIRECT_JAVA, Headwater, "direct", DEFAULT_JAVA),
    (BUCKET_JAVA, Headwater, "bucket", DEFAULT_JAVA),
    (
        "Headwater, bucket, tuned Java",
        Headwater,
        "bucket",
        TUNED_JAVA,
    ),
    (DIRECT_KEYED, Headwater, "direct", Producer::Librdkafka),
    (BUCKET_KEYED, Headwater, "bucket", Producer::Librdkafka),
    (
        "Previous release, bucket, default Java",
        Previous,
        "bucket",
        DEFAULT_JAVA,
    ),
    (
        "Previous release, bucket, librdkafka",
        Previous,
        "bucket",
        Producer::Librdkafka,
    ),
];

const fn p99_to_direct(label: &'static str, bucket: &'static str, direct: &'static str) -> Target {
    Target::RatioAtMost {
        label,
        numerator: (bucket, Metric::P99Ms),
        denominator: (direct, Metric::P99Ms),
        max: 1.2,
    }
}

pub(crate) const BUCKET_REPLICATION: Scenario = Scenario {
    id: "bucket-replication",
    title: "Replication through the bucket",
    description: "Three brokers in three racks use the store of `cloud-tier`. One producer offers 10 MiB/s of \
         1 KiB records to 6 partitions for 20 s, with `acks=all` and `fsync`. Latency ends at the \
         acknowledgement. Tuned Java has `batch.size=262144` and `linger.ms=50`. Idempotent librdkafka \
         writes keyed records to 48 partitions. The kernel counts the \
         bytes between brokers, after a warm-up of 6 s. Segments are not uploaded.",
    work: Workload::Special(run),
    classes: &[],
    is_single_run: true,
    columns: &[
        Metric::PeerBytesPerByte,
        Metric::P50Ms,
        Metric::P99Ms,
        Metric::MibPerSecond,
        Metric::PutsPerSecond,
        Metric::GetsPerSecond,
        Metric::CpuUsPerRecord,
    ],
    plotted_column_count: 2,
    floors: &[],
    targets: &[
        Target::RatioAtMost {
            label: "bytes between brokers: through the bucket to direct",
            numerator: (BUCKET, Metric::PeerBytesPerByte),
            denominator: (DIRECT, Metric::PeerBytesPerByte),
            max: 0.1,
        },
        Target::AtMost {
            label: "p50 through the bucket, ms",
            of: (BUCKET, Metric::P50Ms),
            max: 300.0,
        },
        p99_to_direct(
            "default Java: p99 with the bucket to direct",
            BUCKET_JAVA,
            DIRECT_JAVA,
        ),
        p99_to_direct(
            "librdkafka: p99 with the bucket to direct",
            BUCKET_KEYED,
            DIRECT_KEYED,
        ),
    ],
};

fn run(bench: &mut Bench, rounds: &mut Rounds) {
    let count = bench.scaled_count(SECONDS * RECORDS_PER_SECOND);
    let mut java = JavaClient::for_clusters(bench.tools());
    for (subject, kind, transport, producer) in SUBJECTS {
        if !bench.has(kind) {
            continue;
        }
        let partitions = match producer {
            Producer::Librdkafka => KEYED_PARTITIONS,
            Producer::Sdk | Producer::Java { .. } => PARTITIONS,
        };
        rounds.measure(subject, || {
            let mut racks =
                Racks::start(transport, partitions, &kind.broker_options(bench.tools()))?;
            let sample = racks.measure(count, |count| {
                let topic = Racks::TOPIC;
                let port = racks.headwater.kafka_port(0, false)?;
                // The latencies exclude the records that wait for the producer to connect.
                let warm_up = count / 10;
                let settings = match producer {
                    Producer::Sdk => return racks.produce(count),
                    Producer::Librdkafka => {
                        let per_second = RECORDS_PER_SECOND;
                        return KeyedLoad {
                            port,
                            topic,
                            records: count,
                            per_second,
                            warm_up,
                        }
                        .run();
                    }
                    Producer::Java { settings } => settings,
                };
                let arguments = format!(
                    "topic {topic} record-bytes {RECORD_BYTES} records {count} \
                     rate {RECORDS_PER_SECOND} warm-up {warm_up} {settings}"
                );
                parse_producer_performance(&java.run(
                    "producer-performance",
                    port,
                    None,
                    &arguments,
                )?)
            })?;
            Ok((sample, racks.verify_and_delete(WARM_UP_RECORDS + count)?))
        });
    }
}
