//! `headwater perf consume`.

use std::time::Instant;

use headwater_client::{Client, Position};

use super::load::{Limit, Pace, ValuePool, send};
use super::produce::empty_report;
use super::report::Report;
use super::topic::PerfTopic;
use super::{RecordArgs, ReportFormat, TopicArgs, measurement_failure};
use crate::failure::Outcome;
use crate::session::Session;
use crate::units::{format_count, parse_count};

/// Read records as fast as possible
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Without --topic, --count records are written first. With it, the whole topic is read.

Examples:
  headwater perf consume --count 1M
  headwater perf consume --topic orders --raw -o json")]
pub(crate) struct Args {
    #[command(flatten)]
    topic: TopicArgs,
    #[command(flatten)]
    record: RecordArgs,
    /// Records to write first, without --topic
    #[arg(long, value_name = "N", default_value = "200k", value_parser = parse_count)]
    count: u64,
    /// Fetch batches without decoding them
    #[arg(long)]
    raw: bool,
    /// Report format: text or json
    #[arg(
        short,
        long,
        value_name = "FORMAT",
        default_value = "text",
        hide_possible_values = true
    )]
    output: ReportFormat,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let session = &session.with_rack(args.record.rack.as_deref());
    let (client, target) = session.connect("measure").await?;
    let topic = PerfTopic::open(&args.topic, &client, &target).await?;
    let report = topic
        .run_and_clean_up(&client, session, async |topic| {
            if args.topic.topic.is_none() {
                fill_topic(&args, &client, topic, session).await?;
            }
            let consumer = client.consumer().topic(&topic.name, Position::Earliest);
            let started = Instant::now();
            let mut consumer = consumer
                .until_latest(true)
                .build()
                .await
                .map_err(measurement_failure)?;
            let (mut records, mut bytes) = (0, 0);
            if args.raw {
                while let Some(raw) = consumer.next_raw().await.map_err(measurement_failure)? {
                    for batch in &raw.batches {
                        if !batch.header().is_control() {
                            records += u64::from(batch.header().record_count);
                        }
                        bytes += batch.bytes().len() as u64;
                    }
                }
            } else {
                while let Some(batch) = consumer.next_batch().await.map_err(measurement_failure)? {
                    records += batch.records.len() as u64;
                    let size = |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, |b| b.len());
                    let sizes = batch.records.iter().map(|r| size(&r.key) + size(&r.value));
                    bytes += sizes.sum::<usize>() as u64;
                }
            }
            let elapsed = started.elapsed();
            let setup = if args.raw {
                "batches as stored"
            } else {
                "records opened"
            };
            let report = Report {
                setup: setup.to_owned(),
                record_bytes: bytes.checked_div(records).unwrap_or(0),
                ..empty_report("consume", topic, &args.record)
            };
            Ok(report.with_totals(records, bytes, elapsed))
        })
        .await?;
    report.print(args.output)
}

async fn fill_topic(args: &Args, client: &Client, topic: &PerfTopic, session: &Session) -> Outcome {
    session.ui.note(format!(
        "writing {} records first",
        format_count(args.count)
    ));
    let producer = client
        .producer(args.record.producer_config())
        .map_err(measurement_failure)?;
    let values = ValuePool::new(usize::try_from(args.record.record_size).unwrap_or(usize::MAX));
    let pace = Pace {
        records_per_second: None,
        in_flight_max: None,
    };
    let limit = Limit::Count(args.count);
    send(&producer, &topic.name, pace, limit, move |i, _| {
        values.plain(i)
    })
    .await?;
    Ok(())
}
