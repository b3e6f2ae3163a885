//! Reads topics from a start to an end position. Shared by `consume`, `tail` and `quickstart`.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use headwater_client::types::PartitionOffset;
use headwater_client::{Client, Consumer, ConsumerRecord, Error, Position};
use jiff::Timestamp;

use super::open_transactions;
use crate::failure::{Exit, Failure, Outcome};
use crate::position::{EndPosition, StartPosition};

/// Maximum records buffered to select the newest N across several partitions.
const LAST_RECORDS_MAX: u64 = 100_000;

/// Maximum bytes buffered for that selection, so that it fits in a laptop's memory.
const LAST_BYTES_MAX: usize = 256 << 20;

const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Debug)]
pub(crate) struct ReadPlan {
    /// Topic names as used in requests.
    pub(crate) topics: Vec<String>,
    /// Only these partitions; empty means all.
    pub(crate) partitions: Vec<u32>,
    pub(crate) from: StartPosition,
    pub(crate) until: Option<EndPosition>,
    /// Wait for new records.
    pub(crate) follow: bool,
}

impl ReadPlan {
    /// The end time of a read with `--follow`, in milliseconds since the epoch. It may be in the
    /// past.
    fn follow_until_ms(&self) -> Option<i64> {
        match self.until {
            Some(EndPosition::Time(until_ms)) if self.follow => Some(until_ms),
            _ => None,
        }
    }
}

/// Receives records. Returning `Break` ends the read.
pub(crate) trait Sink {
    fn record(&mut self, record: &ConsumerRecord) -> Outcome<ControlFlow<()>>;
    /// Called when no more records are immediately available.
    fn flush(&mut self) -> Outcome;
    /// Called if the start and end positions probably do not select the records that the user
    /// intended.
    fn warn(&self, _warning: &str) {}
}

/// The offsets to read from one partition. `end` is exclusive, or `u64::MAX` if unbounded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PartitionRange {
    pub(crate) topic: String,
    pub(crate) partition: u32,
    start: u64,
    pub(crate) end: u64,
    /// The high watermark when the command started.
    pub(crate) high_watermark: u64,
}

/// Resolves the plan's positions in each partition, topic by topic.
pub(crate) async fn resolve(client: &Client, plan: &ReadPlan) -> Outcome<Vec<PartitionRange>> {
    let (mut ranges, mut topics) = (Vec::new(), Vec::new());
    for name in &plan.topics {
        let topic = client
            .admin()
            .get_topic(name)
            .await
            .map_err(|error| Failure::from_client(&format!("read {name}"), &error))?;
        // Skip duplicates: the user may have listed a topic by both its qualified and its
        // unqualified name. The set below also removes duplicate partitions.
        if topics.contains(&topic.name) {
            continue;
        }
        let partitions = if plan.partitions.is_empty() {
            (0..u32::try_from(topic.partitions).unwrap_or(0)).collect()
        } else {
            plan.partitions.iter().copied().collect::<BTreeSet<_>>()
        };
        let resolver = OffsetResolver {
            client,
            topic: &topic.name,
            partitions: partitions.into_iter().collect(),
        };
        ranges.extend(resolver.ranges(plan).await?);
        topics.push(topic.name);
    }
    Ok(ranges)
}

fn warn_of_positions(plan: &ReadPlan, ranges: &[PartitionRange], sink: &impl Sink) {
    if let StartPosition::Offset(offset) = plan.from
        && ranges.iter().all(|it| it.high_watermark < offset)
    {
        sink.warn(&format!("no partition has reached offset {offset}, so the read starts at the end; a time starts with @"));
    }
    if ranges.iter().all(|it| it.start >= it.end) && ranges.iter().any(|it| it.start > it.end) {
        sink.warn("--until is before the first record to read");
    }
    if let Some(EndPosition::Offset(offset)) = plan.until
        && !plan.follow
        && ranges.iter().all(|it| it.high_watermark < offset)
    {
        sink.warn(&format!("no partition has reached offset {offset}, so the read stops at the end; a time starts with @"));
    }
}

/// Reads the records that the plan selects into `sink`.
pub(crate) async fn read(client: &Client, plan: &ReadPlan, sink: &mut impl Sink) -> Outcome {
    let ranges = resolve(client, plan).await?;
    warn_of_positions(plan, &ranges, sink);
    if !plan.follow
        && matches!(plan.until, None | Some(EndPosition::End))
        && let Some(warning) = open_transactions::warning(client, &ranges).await
    {
        sink.warn(&warning);
    }
    let mut topics = Vec::from_iter(ranges.iter().map(|it| it.topic.clone()));
    topics.dedup();
    // Continue with the topics' fully qualified names, because consumed records carry those names.
    let plan = &ReadPlan {
        topics,
        ..plan.clone()
    };
    let last_count = match plan.from {
        StartPosition::Last(count) if ranges.len() > 1 => Some(count),
        _ => None,
    };
    let Some(count) = last_count else {
        return read_ranges(client, plan, ranges, sink).await;
    };
    // Read each partition's newest records up to its current end, then follow from there.
    let (mut existing_ranges, mut follow_ranges) = (ranges.clone(), ranges);
    existing_ranges
        .iter_mut()
        .for_each(|range| range.end = range.end.min(range.high_watermark));
    follow_ranges
        .iter_mut()
        .for_each(|range| range.start = range.start.max(range.high_watermark));
    if let ControlFlow::Break(()) = read_newest(client, plan, existing_ranges, count, sink).await? {
        return Ok(());
    }
    if plan.follow {
        read_ranges(client, plan, follow_ranges, sink).await
    } else {
        Ok(())
    }
}

/// Reads the ranges to their ends. If the plan has an end time in the future, follows the
/// partitions until that time.
async fn read_ranges(
    client: &Client,
    plan: &ReadPlan,
    mut ranges: Vec<PartitionRange>,
    sink: &mut impl Sink,
) -> Outcome {
    let Some(until_ms) = plan.follow_until_ms() else {
        return stream_ranges(client, plan, &mut ranges, sink).await;
    };
    tokio::select! {
        biased;
        () = sleep_until_wall_clock(until_ms) => {}
        outcome = stream_ranges(client, plan, &mut ranges, sink) => return outcome,
    }
    // The end time has been reached, but records from just before it may not have been read yet.
    // Resolve the time to end offsets and read up to those.
    for ranges in ranges.chunk_by_mut(|a, b| a.topic == b.topic) {
        let resolver = OffsetResolver {
            client,
            topic: &ranges[0].topic,
            partitions: ranges.iter().map(|range| range.partition).collect(),
        };
        let ends = resolver.offsets(Position::Timestamp(until_ms)).await?;
        for (range, end) in ranges.iter_mut().zip(ends) {
            range.end = range.end.min(end);
        }
    }
    let bounded = ReadPlan {
        follow: false,
        ..plan.clone()
    };
    stream_ranges(client, &bounded, &mut ranges, sink).await
}

/// Sleeps until a wall-clock time. Rechecks every minute, because the machine may be suspended or
/// its clock changed.
async fn sleep_until_wall_clock(time_ms: i64) {
    while let Ok(remaining_ms) = u64::try_from(time_ms - Timestamp::now().as_millisecond())
        && remaining_ms > 0
    {
        tokio::time::sleep(Duration::from_millis(remaining_ms.min(60_000))).await;
    }
}

async fn read_newest(
    client: &Client,
    plan: &ReadPlan,
    mut ranges: Vec<PartitionRange>,
    count: u64,
    sink: &mut impl Sink,
) -> Outcome<ControlFlow<()>> {
    if count > LAST_RECORDS_MAX {
        return Err(Failure::usage(format!(
            "--from -{count} is too many over several partitions"
        ))
        .why(format!(
            "the newest records are gathered in memory, at most {LAST_RECORDS_MAX}"
        ))
        .fix("read one partition with -p, or pass a time with --from @-1h"));
    }
    let mut buffered = RecordBuffer::default();
    let bounded = ReadPlan {
        follow: false,
        ..plan.clone()
    };
    stream_ranges(client, &bounded, &mut ranges, &mut buffered).await?;
    for record in buffered.newest(count as usize) {
        if let ControlFlow::Break(()) = sink.record(&record)? {
            return Ok(ControlFlow::Break(()));
        }
    }
    sink.flush()?;
    Ok(ControlFlow::Continue(()))
}

/// Buffered records by partition, in offset order.
#[derive(Default)]
struct RecordBuffer {
    partitions: HashMap<(std::sync::Arc<str>, u32), VecDeque<ConsumerRecord>>,
    bytes: usize,
}

impl RecordBuffer {
    /// Returns the newest `count` records by timestamp, keeping the offset order within each
    /// partition.
    fn newest(self, count: usize) -> Vec<ConsumerRecord> {
        let mut queues: Vec<_> = self.partitions.into_values().collect();
        queues.sort_by(|a, b| partition_key(a.back()).cmp(&partition_key(b.back())));
        let mut newest = Vec::new();
        while newest.len() < count {
            let latest = queues
                .iter_mut()
                .max_by_key(|queue| queue.back().map(|r| r.timestamp_ms));
            match latest.and_then(VecDeque::pop_back) {
                Some(record) => newest.push(record),
                None => break,
            }
        }
        newest.reverse();
        newest
    }
}

fn partition_key(record: Option<&ConsumerRecord>) -> Option<(&str, u32)> {
    record.map(|record| (&*record.topic, record.partition))
}

impl Sink for RecordBuffer {
    fn record(&mut self, record: &ConsumerRecord) -> Outcome<ControlFlow<()>> {
        let size = |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, bytes::Bytes::len);
        self.bytes += size(&record.key) + size(&record.value);
        if self.bytes > LAST_BYTES_MAX {
            return Err(
                Failure::new("the newest records are too large to be gathered")
                    .why(format!(
                        "they are more than {LAST_BYTES_MAX} bytes over all partitions"
                    ))
                    .fix("ask for fewer, or read one partition with -p"),
            );
        }
        let queue = self
            .partitions
            .entry((record.topic.clone(), record.partition))
            .or_default();
        queue.push_back(record.clone());
        Ok(ControlFlow::Continue(()))
    }

    fn flush(&mut self) -> Outcome {
        Ok(())
    }
}

/// Reads the ranges, advancing their starts. Cancel-safe: it can be dropped and called again.
async fn stream_ranges(
    client: &Client,
    plan: &ReadPlan,
    ranges: &mut [PartitionRange],
    sink: &mut impl Sink,
) -> Outcome {
    let failed = |error: Error| read_failure(plan, &error);
    let until_ms = plan.follow_until_ms().unwrap_or(i64::MAX);
    let mut unfinished_count = 0;
    let mut indexes = HashMap::new();
    let mut builder = client.consumer().until_latest(!plan.follow);
    if plan.follow && plan.partitions.is_empty() && plan.until.is_none() {
        // Subscribe to whole topics, so that partitions added later are read too.
        for topic in &plan.topics {
            builder = builder.topic(topic, Position::Earliest);
        }
    }
    for (index, range) in ranges.iter().enumerate() {
        if range.start < range.end {
            unfinished_count += 1;
            let start = Position::Offset(range.start);
            builder = builder.partition(&range.topic, range.partition, start);
        }
        indexes.insert((range.topic.clone(), range.partition), index);
    }
    if unfinished_count == 0 {
        return sink.flush();
    }
    let mut consumer: Consumer = builder.build().await.map_err(failed)?;
    loop {
        // Use `next_progress`, which also reports progress without records. A range can end in
        // offsets whose records compaction has removed.
        let batch = flush_if_pending(sink, consumer.next_progress()).await?;
        let Some(batch) = batch.map_err(failed)? else {
            break;
        };
        let index = indexes.get(&(batch.topic.to_string(), batch.partition));
        // A partition that was added after the read started has no entry in `ranges`, and is read
        // without an end offset.
        let mut new_partition_range = PartitionRange {
            topic: String::new(),
            partition: batch.partition,
            start: 0,
            end: u64::MAX,
            high_watermark: 0,
        };
        let range = index.map_or(&mut new_partition_range, |index| &mut ranges[*index]);
        let was_unfinished = range.start < range.end;
        for record in &batch.records {
            if record.timestamp_ms >= until_ms {
                range.end = range.end.min(record.offset);
            }
            if record.offset >= range.end {
                break;
            }
            if let ControlFlow::Break(()) = sink.record(record)? {
                return sink.flush();
            }
            range.start = record.offset + 1;
        }
        range.start = batch.next_offset.min(range.end);
        if was_unfinished && range.start == range.end {
            unfinished_count -= 1;
            if unfinished_count == 0 {
                break;
            }
        }
    }
    sink.flush()
}

/// Awaits `next`, and first flushes the output if it is not ready yet.
pub(super) async fn flush_if_pending<T>(
    sink: &mut impl Sink,
    next: impl Future<Output = T>,
) -> Outcome<T> {
    tokio::pin!(next);
    match futures::poll!(&mut next) {
        std::task::Poll::Ready(output) => Ok(output),
        std::task::Poll::Pending => {
            sink.flush()?;
            Ok(next.await)
        }
    }
}

/// Resolves positions to offsets.
struct OffsetResolver<'a> {
    client: &'a Client,
    topic: &'a str,
    partitions: Vec<u32>,
}

impl OffsetResolver<'_> {
    /// Resolves the range to read from each partition.
    async fn ranges(&self, plan: &ReadPlan) -> Outcome<Vec<PartitionRange>> {
        let earliest = self.offsets(Position::Earliest).await?;
        // Request the log end only if it is needed. An isolated broker refuses to report it, but
        // still serves its records.
        let latest = match (plan.from, plan.until) {
            (StartPosition::Begin, None) if plan.follow => vec![u64::MAX; earliest.len()],
            _ => self.offsets(Position::Latest).await?,
        };
        let starts = match plan.from {
            StartPosition::Begin => earliest.clone(),
            StartPosition::End => latest.clone(),
            StartPosition::Offset(offset) => self.clamp(offset, &earliest, &latest)?,
            other => self.offsets(other.position()).await?,
        };
        let ends = match plan.until {
            None if plan.follow => vec![u64::MAX; self.partitions.len()],
            // The end time is in the future. `read_ranges` resolves it to offsets once that time is
            // reached.
            Some(EndPosition::Time(until_ms))
                if plan.follow && until_ms > Timestamp::now().as_millisecond() =>
            {
                vec![u64::MAX; self.partitions.len()]
            }
            None | Some(EndPosition::End) => latest.clone(),
            Some(EndPosition::Offset(offset)) => vec![offset; self.partitions.len()],
            Some(EndPosition::Time(timestamp_ms)) => {
                self.offsets(Position::Timestamp(timestamp_ms)).await?
            }
        };
        let range = |(((partition, start), end), high_watermark): (((&u32, u64), u64), u64)| {
            PartitionRange {
                topic: self.topic.to_owned(),
                partition: *partition,
                start,
                end,
                high_watermark,
            }
        };
        Ok(self
            .partitions
            .iter()
            .zip(starts)
            .zip(ends)
            .zip(latest)
            .map(range)
            .collect())
    }

    /// Waits up to the request timeout for partitions without a leader, as during an election.
    async fn offsets(&self, position: Position) -> Outcome<Vec<u64>> {
        let deadline = Instant::now() + self.client.config().request_timeout;
        let lacks_leader =
            |error: &Error| matches!(error.reason(), "PARTITION_OFFLINE" | "NOT_LEADER");
        loop {
            match self.try_offsets(position).await {
                Err(error) if lacks_leader(&error) && Instant::now() < deadline => {
                    tokio::time::sleep(LEADER_POLL_INTERVAL).await;
                }
                result => return result.map_err(|error| self.failed(&error)),
            }
        }
    }

    async fn try_offsets(&self, position: Position) -> Result<Vec<u64>, Error> {
        let queries: Vec<_> = self.partitions.iter().map(|p| (*p, position)).collect();
        let responses = self
            .client
            .admin()
            .list_offsets(self.topic, &queries)
            .await?;
        let offset = |response: PartitionOffset| match response.error {
            Some(error) => Err(Error::from(error)),
            None => Ok(u64::try_from(response.offset).unwrap_or(0)),
        };
        responses.into_iter().map(offset).collect()
    }

    /// Clamps an offset to each partition's range, because partitions rarely hold the same offsets.
    /// With a single partition, an offset out of range is an error.
    fn clamp(&self, offset: u64, earliest: &[u64], latest: &[u64]) -> Outcome<Vec<u64>> {
        let bounds = || earliest.iter().copied().zip(latest.iter().copied());
        if let ([partition], Some((low, high))) = (&self.partitions[..], bounds().next())
            && !(low..=high).contains(&offset)
        {
            return Err(self.failed(&Error::OffsetOutOfRange {
                topic: self.topic.to_owned(),
                partition: *partition,
                offset,
                log_start_offset: low,
                high_watermark: high,
            }));
        }
        Ok(bounds()
            .map(|(low, high)| offset.clamp(low, high))
            .collect())
    }

    fn failed(&self, error: &Error) -> Failure {
        Failure::from_client(&format!("read {}", self.topic), error)
    }
}

pub(super) fn read_failure(plan: &ReadPlan, error: &Error) -> Failure {
    let failure = Failure::from_client(&format!("read {}", plan.topics.join(", ")), error);
    match error {
        Error::DataLoss { .. } => failure.exit(Exit::Partial),
        _ => failure,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_are_chosen_by_time_and_keep_each_partitions_order() {
        let mut buffered = RecordBuffer::default();
        // Timestamps in partition 0 go backwards once. Its order is still kept.
        let records = [
            (0, 0, 10),
            (0, 1, 30),
            (0, 2, 20),
            (1, 0, 15),
            (1, 1, 25),
            (2, 0, 5),
        ];
        for (partition, offset, timestamp_ms) in records {
            let record = ConsumerRecord {
                topic: "t".into(),
                partition,
                offset,
                timestamp_ms,
                key: None,
                value: None,
                headers: Vec::new(),
            };
            assert!(buffered.record(&record).unwrap().is_continue());
        }
        let newest = buffered.newest(4);
        let positions: Vec<_> = newest.iter().map(|r| (r.partition, r.offset)).collect();
        assert_eq!(positions, [(1, 0), (0, 1), (0, 2), (1, 1)]);
    }
}
