//! `headwater perf`: measures throughput and latency from a client.
//!
//! With `--rate` the load is open loop: each record has a scheduled send time (its *due time*), and
//! latency is measured from that time, however late the record is actually sent. This avoids
//! coordinated omission: a stall in the broker or the client increases the latency of every record
//! that was due during the stall.

mod consume;
mod e2e;
mod load;
mod produce;
mod report;
mod topic;

use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use headwater_client::{Error, ProducerConfig};

use self::load::Limit;
use super::produce::{AcksArg, CompressionArg};
use crate::failure::{Failure, Outcome};
use crate::session::Session;
use crate::units::{parse_bytes, parse_count, parse_duration};

/// Measure throughput and latency
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Measure produce throughput and latency to acknowledgement
    Produce(produce::Args),
    /// Measure consume throughput
    Consume(consume::Args),
    /// Measure latency from producer to consumer
    E2e(e2e::Args),
}

/// Report format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ReportFormat {
    /// Human-readable text
    Text,
    /// One JSON document
    Json,
}

/// Flags that select the topic.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct TopicArgs {
    /// An existing topic [default: a temporary topic]
    #[arg(long)]
    topic: Option<String>,
    /// Partitions of the temporary topic [default: 6]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    partitions: Option<u32>,
    /// Durability of the temporary topic: fsync or replicated [default: the broker's]
    #[arg(long, value_name = "CLASS", hide_possible_values = true)]
    durability: Option<topic::DurabilityArg>,
}

/// Flags for records and batching.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct RecordArgs {
    /// Size of a record's value
    #[arg(long, value_name = "SIZE", default_value = "1KiB", value_parser = parse_bytes)]
    record_size: u64,
    /// Size of a batch before compression
    #[arg(long, value_name = "SIZE", default_value = "256KiB", value_parser = parse_bytes)]
    batch_size: u64,
    /// Time that a batch waits for more records
    #[arg(long, value_name = "TIME", default_value = "0ms", value_parser = parse_duration)]
    linger: Duration,
    /// Codec of the batches: none, gzip, snappy, lz4 or zstd
    #[arg(
        long,
        value_name = "CODEC",
        default_value = "none",
        hide_possible_values = true
    )]
    compression: CompressionArg,
    /// Required acknowledgements: all (every in-sync replica), leader or none
    #[arg(long, default_value = "all", hide_possible_values = true)]
    acks: AcksArg,
    /// Send to leaders and read from replicas in this rack or zone, if it has any
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    rack: Option<String>,
}

/// Flags for the length of a run.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct RunLengthArgs {
    /// Duration of the run [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = parse_duration, conflicts_with = "count")]
    duration: Option<Duration>,
    /// Number of records to send
    #[arg(long, value_name = "N", value_parser = parse_count)]
    count: Option<u64>,
    /// Warm-up time, excluded from the results
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    warm_up: Duration,
}

impl RunLengthArgs {
    fn limit(&self) -> Limit {
        match self.count {
            Some(count) => Limit::Count(count),
            None => Limit::Time(self.duration.unwrap_or(Duration::from_secs(10))),
        }
    }
}

impl RecordArgs {
    fn producer_config(&self) -> ProducerConfig {
        ProducerConfig::new()
            .acks(self.acks.into())
            .compression(self.compression.into())
            .batch_bytes_max(usize::try_from(self.batch_size).unwrap_or(usize::MAX))
            .linger(self.linger)
            .rack_aware(self.rack.is_some())
    }
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Produce(args) => produce::run(args, session).await,
        Command::Consume(args) => consume::run(args, session).await,
        Command::E2e(args) => e2e::run(args, session).await,
    }
}

fn measurement_failure(error: Error) -> Failure {
    Failure::from_client("measure", &error)
}
