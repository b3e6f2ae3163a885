//! Replication through the bucket, compared with the direct path.

#[cfg(test)]
mod proof;
mod racks;

use self::racks::{RECORD_BYTES, RECORDS_PER_SECOND, Racks, WARM_UP_RECORDS};
use crate::bench::Bench;
use crate::java_client::JavaClient;
use crate::metrics::Metric;
use crate::rounds::Rounds;
use crate::scenario::{Scenario, Target, Workload};
use crate::systems::{Cluster as _, parse_producer_performance};

const SECONDS: u64 = 30;
const DIRECT: &str = "Headwater, direct, default SDK";
const BUCKET: &str = "Headwater, bucket, default SDK";

enum Producer {
    Sdk,
    Java { settings: &'static str },
}

/// The configurations to measure, each with its name, its replication transport and its producer.
const SUBJECTS: [(&str, &str, Producer); 5] = [
    (DIRECT, "direct", Producer::Sdk),
    (BUCKET, "bucket", Producer::Sdk),
    (
        "Headwater, direct, default Java",
        "direct",
        Producer::Java { settings: "" },
    ),
    (
        "Headwater, bucket, default Java",
        "bucket",
        Producer::Java { settings: "" },
    ),
    (
        "Headwater, bucket, tuned Java",
        "bucket",
        Producer::Java {
            settings: "batch.size 262144 linger.ms 50",
        },
    ),
];

pub(crate) const BUCKET_REPLICATION: Scenario = Scenario {
    id: "bucket-replication",
    title: "Replication through the bucket",
    description: "Three brokers in three racks use the store of `cloud-tier`. One producer offers 10 MiB/s of \
         1 KiB records to 6 partitions for 30 s, with `acks=all` and `fsync`. Latency ends at the \
         acknowledgement. Tuned Java has `batch.size=262144` and `linger.ms=50`. The kernel counts the \
         bytes between brokers, after a warm-up of 3 s. Segments are not uploaded.",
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
    ],
};

fn run(bench: &mut Bench, rounds: &mut Rounds) {
    let count = bench.scaled_count(SECONDS * RECORDS_PER_SECOND);
    let mut java = JavaClient::for_clusters(bench.tools());
    for (subject, transport, producer) in SUBJECTS {
        rounds.measure(subject, || {
            let mut racks = Racks::start(transport)?;
            let sample = racks.measure(count, |count| {
                let settings = match producer {
                    Producer::Sdk => return racks.produce(count),
                    Producer::Java { settings } => settings,
                };
                let topic = Racks::TOPIC;
                let port = racks.headwater.kafka_port(0, false)?;
                let arguments = format!(
                    "topic {topic} record-bytes {RECORD_BYTES} records {count} \
                     rate {RECORDS_PER_SECOND} {settings}"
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
