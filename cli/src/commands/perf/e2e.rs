//! `headwater perf e2e`. Every reader must get every record, once and byte for byte.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use hdrhistogram::Histogram;
use headwater_client::{Consumer, Position};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::load::{
    Limit, Measurement, Pace, STAMP_BYTES, ValuePool, histogram, record_latency, send,
};
use super::produce::{empty_report, parse_rate};
use super::report::{Latency, Report};
use super::topic::PerfTopic;
use super::{RecordArgs, ReportFormat, RunLengthArgs, TopicArgs, measurement_failure};
use crate::failure::{Exit, Failure, Outcome};
use crate::session::Session;
use crate::units::format_count;

/// Records not read back within this time after the last send count as lost.
const READ_BACK_TIMEOUT: Duration = Duration::from_secs(10);

/// Measure latency from producer to consumer
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  headwater perf e2e                             1,000 records a second for ten seconds
  headwater perf e2e --rate 20k --linger 2ms --record-size 200
  headwater perf e2e --rate 20k --readers 8      fan-out to eight readers")]
pub(crate) struct Args {
    #[command(flatten)]
    topic: TopicArgs,
    #[command(flatten)]
    record: RecordArgs,
    #[command(flatten)]
    run_length: RunLengthArgs,
    /// Records per second, open loop
    #[arg(long, value_name = "N", default_value = "1000", value_parser = parse_rate)]
    rate: u64,
    /// Number of consumers; each reads every record
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=1000))]
    readers: u16,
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
            let producer = client
                .producer(args.record.producer_config())
                .map_err(measurement_failure)?;
            let mut consumers = Vec::new();
            for _ in 0..args.readers {
                let consumer = client.consumer().topic(&topic.name, Position::Latest);
                consumers.push(consumer.build().await.map_err(measurement_failure)?);
            }
            let size = usize::try_from(args.record.record_size).unwrap_or(usize::MAX);
            let mut load = async |run: u16, limit: Limit| {
                let load = Load {
                    run_id: run,
                    origin: Instant::now(),
                    values: Arc::new(ValuePool::new(size)),
                };
                let values = load.clone();
                let value = move |index, due| values.value(index, due);
                let pace = Pace {
                    records_per_second: Some(args.rate),
                    in_flight_max: None,
                };
                let sending = send(&producer, &topic.name, pace, limit, value);
                send_and_consume(sending, &mut consumers, load).await
            };
            load(1, Limit::Time(args.run_length.warm_up)).await?;
            let (records, latency, elapsed) = load(2, args.run_length.limit()).await?;
            let report = Report {
                rate_target: Some(args.rate),
                readers: Some(args.readers),
                latency_us: Latency::from_histogram(&latency),
                ..empty_report("e2e", topic, &args.record)
            };
            Ok(report.with_totals(records, records * args.record.record_size, elapsed))
        })
        .await?;
    if report.fell_behind() {
        session
            .ui
            .note("the load fell behind its rate; lower --rate");
    }
    report.print(args.output)
}

/// Generates the record values of one run, and lets a reader verify the values that it receives.
#[derive(Clone)]
struct Load {
    run_id: u16,
    origin: Instant,
    values: Arc<ValuePool>,
}

/// Number of bits for the record index in a stamp, the 128-bit prefix that identifies a value. From
/// the highest bits to the lowest, a stamp holds the run id, the record index, and the due time in
/// nanoseconds.
const INDEX_BITS: u32 = 48;

impl Load {
    fn value(&self, index: u64, due: Instant) -> Bytes {
        let nanos = due.saturating_duration_since(self.origin).as_nanos() as u64;
        let head = (u64::from(self.run_id) << INDEX_BITS) | index;
        let stamp = (u128::from(head) << 64) | u128::from(nanos);
        self.values.stamped(index, stamp.to_be_bytes())
    }

    /// Returns the record's index and due time if the value belongs to this run. The rest of the
    /// value is checked by [`is_intact`](Load::is_intact).
    fn parse_stamp(&self, value: &[u8]) -> Option<(u64, Instant)> {
        let bytes: [u8; STAMP_BYTES] = value.get(..STAMP_BYTES)?.try_into().ok()?;
        let stamp = u128::from_be_bytes(bytes);
        let (head, nanos) = ((stamp >> 64) as u64, stamp as u64);
        let index = head & ((1 << INDEX_BITS) - 1);
        (head >> INDEX_BITS == u64::from(self.run_id))
            .then(|| (index, self.origin + Duration::from_nanos(nanos)))
    }

    fn is_intact(&self, index: u64, value: &[u8]) -> bool {
        let sent = self.values.plain(index);
        value.get(STAMP_BYTES..) == Some(sent.get(STAMP_BYTES..).unwrap_or_default())
    }
}

/// Consumes while the load is sent, until every reader has received every record.
async fn send_and_consume(
    sending: impl Future<Output = Outcome<Measurement>>,
    consumers: &mut Vec<Consumer>,
    load: Load,
) -> Outcome<(u64, Histogram<u64>, Duration)> {
    let started = Instant::now();
    let (count, sent) = watch::channel(None);
    // One task per reader, so that they are as independent as real consumers.
    let mut readers = JoinSet::new();
    for consumer in consumers.drain(..) {
        readers.spawn(Reader::new(consumer, load.clone()).read(sent.clone()));
    }
    let records = sending.await?.records;
    count.send_replace(Some(records));
    let mut latency = histogram();
    while let Some(reader) = readers.join_next().await {
        let reader = reader
            .map_err(|error| Failure::new("a reader has stopped").why(error.to_string()))??;
        latency
            .add(&reader.latency)
            .expect("all have the same bounds");
        consumers.push(reader.consumer);
    }
    Ok((records, latency, started.elapsed()))
}

/// One consumer and the records it has received in a run.
struct Reader {
    consumer: Consumer,
    load: Load,
    /// Whether each record has been received, indexed by record index.
    seen: Vec<bool>,
    latency: Histogram<u64>,
}

impl Reader {
    fn new(consumer: Consumer, load: Load) -> Reader {
        Reader {
            consumer,
            load,
            seen: Vec::new(),
            latency: histogram(),
        }
    }

    /// Reads until all records have arrived. The `sent` channel provides the total number of
    /// records once sending has finished.
    async fn read(mut self, mut sent: watch::Receiver<Option<u64>>) -> Outcome<Reader> {
        let mut deadline = tokio::time::Instant::now();
        let mut expected = None;
        while expected.is_none_or(|expected| self.latency.len() < expected) {
            tokio::select! {
                changed = sent.changed(), if expected.is_none() => {
                    changed.map_err(|_| Failure::new("the load has stopped"))?;
                    expected = *sent.borrow();
                    deadline = tokio::time::Instant::now() + READ_BACK_TIMEOUT;
                }
                batch = self.consumer.next_batch() => {
                    let now = Instant::now();
                    for record in batch.map_err(measurement_failure)?.iter().flat_map(|batch| &batch.records) {
                        self.verify(record.value.as_deref().unwrap_or_default(), now)?;
                    }
                }
                () = tokio::time::sleep_until(deadline), if expected.is_some() => {
                    let (read, sent) = (self.latency.len(), expected.unwrap_or_default());
                    return Err(Failure::new("not every record was read back")
                        .why(format!("{} of {} were read", format_count(read), format_count(sent)))
                        .fix("run `headwater cluster health`")
                        .exit(Exit::Partial));
                }
            }
        }
        Ok(self)
    }

    /// Records a value's latency. Fails if it is a duplicate or corrupted.
    fn verify(&mut self, value: &[u8], now: Instant) -> Outcome {
        let Some((index, due)) = self.load.parse_stamp(value) else {
            return Ok(());
        };
        let position = usize::try_from(index).unwrap_or(usize::MAX);
        if self.seen.len() <= position {
            self.seen.resize(position + 1, false);
        }
        if std::mem::replace(&mut self.seen[position], true) {
            return Err(Failure::new(format!("record {index} was received twice")));
        }
        if !self.load.is_intact(index, value) {
            return Err(Failure::new(format!(
                "record {index} differs from what was sent"
            )));
        }
        record_latency(&mut self.latency, now.saturating_duration_since(due));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(run: u16) -> Load {
        Load {
            run_id: run,
            origin: Instant::now(),
            values: Arc::new(ValuePool::new(100)),
        }
    }

    #[test]
    fn stamp_encodes_run_index_and_due_time() {
        let load = load(2);
        let due = load.origin + Duration::from_nanos(123_456_789);
        let value = load.value(7, due);
        assert_eq!(load.parse_stamp(&value), Some((7, due)));
        let other = Load {
            run_id: 1,
            ..load.clone()
        };
        assert_eq!(other.parse_stamp(&value), None);
        assert_eq!(load.parse_stamp(b"short"), None);
    }

    #[test]
    fn corrupted_value_is_detected() {
        let load = load(1);
        let mut value = load.value(7, load.origin).to_vec();
        assert!(load.is_intact(7, &value));
        assert!(!load.is_intact(8, &value));
        value[50] ^= 1;
        assert!(!load.is_intact(7, &value));
    }
}
