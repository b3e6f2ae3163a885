//! Reads past fillers, the batches that cover offsets without records, on behalf of a consumer.
//! Some clients advance their position only when they get records (ADR 51).

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use headwater_broker_service::facade::{FetchEntry, FetchedPartition, Payload};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::{Bounds, Position};
use headwater_kafka::ErrorCode;
use headwater_log::PartitionKey;
use headwater_record::BatchHeader;

use super::super::error;
use super::batches::{Translated, translate};

/// The first version of `Fetch` whose response may consist of just an empty batch. kafka-go sends
/// version 10, and loses its position on such a response.
pub(super) const EMPTY_BATCH_ALONE_SINCE: i16 = 11;

/// Maximum number of runs (series of consecutive fillers) that a connection remembers between
/// fetches; see [`FillerRuns`]. If a run is forgotten, the next fetch reads its fillers again.
const RUNS_MAX: usize = 128;

/// A partition of a request, with the offset that the client has sent.
#[derive(Clone, Copy)]
pub(super) struct ReadStart {
    key: PartitionKey,
    fetch_offset: i64,
}

/// A series of consecutive fillers (batches that cover offsets without records). It reaches from
/// `fetch_offset` to the end of the filler `last`.
#[derive(Clone, Copy)]
struct Run {
    fetch_offset: i64,
    last: BatchHeader,
    bounds: Bounds,
}

impl Run {
    /// Whether this remembered run of fillers may no longer be valid. Offsets that held only
    /// fillers can hold records after a leader election, or when read at another isolation level.
    fn is_outdated(&self, fetched: &FetchedPartition) -> bool {
        let view = |bounds: Bounds| (bounds.leader_epoch, bounds.isolation);
        match &fetched.result {
            Ok(_) => fetched
                .bounds
                .is_some_and(|it| view(it) != view(self.bounds)),
            Err(error) => error::code(error) == ErrorCode::OffsetOutOfRange,
        }
    }
}

/// Remembers, for each partition, the consecutive fillers (a *run*) that a connection's fetches
/// have read without finding a record. If the client fetches the same offset again, the read
/// resumes after the run. So a consumer also gets past a run that is too long to read in one
/// request.
#[derive(Default)]
pub(in super::super) struct FillerRuns(BTreeMap<PartitionKey, Run>);

impl FillerRuns {
    /// Advances each entry past the fillers that earlier fetches have read. Returns the positions
    /// that the client requested.
    pub(super) fn skip(
        &mut self,
        entries: &mut [Result<FetchEntry, BrokerError>],
    ) -> Vec<Option<ReadStart>> {
        let skip = |entry: &mut Result<FetchEntry, BrokerError>| {
            let entry = entry.as_mut().ok()?;
            let Position::Offset(fetch_offset) = entry.position else {
                return None;
            };
            let start = ReadStart {
                key: entry.partition.key(),
                fetch_offset,
            };
            entry.position = Position::Offset(self.resume(start));
            Some(start)
        };
        entries.iter_mut().map(skip).collect()
    }

    fn resume(&mut self, start: ReadStart) -> i64 {
        match self.0.get(&start.key) {
            Some(run) if run.fetch_offset == start.fetch_offset => run.last.end_offset().to_i64(),
            _ => {
                self.0.remove(&start.key);
                start.fetch_offset
            }
        }
    }

    /// Translates the results of a read. Returns `true` if the caller should read again: there is
    /// nothing to send yet, and the next read would start at other offsets.
    pub(super) fn translate(
        &mut self,
        starts: &[Option<ReadStart>],
        fetched: &mut [FetchedPartition],
    ) -> bool {
        let mut has_moved = false;
        let mut has_response = false;
        for (start, fetched) in starts.iter().zip(fetched) {
            if let Some(start) = start {
                has_moved |= self.translate_partition(*start, fetched);
                has_response |= !is_empty(fetched);
            }
        }
        has_moved && !has_response
    }

    /// Translates one partition's result. Returns whether its next read would start at another
    /// offset.
    fn translate_partition(
        &mut self,
        ReadStart { key, fetch_offset }: ReadStart,
        fetched: &mut FetchedPartition,
    ) -> bool {
        if let Some(run) = self.0.get(&key).filter(|it| it.is_outdated(fetched)) {
            fetched.result = Ok(Payload::Batches(Bytes::new()));
            fetched.bounds.get_or_insert(run.bounds);
            self.0.remove(&key);
            return true;
        }
        let (Ok(Payload::Batches(batches)), Some(bounds)) = (&mut fetched.result, fetched.bounds)
        else {
            return false;
        };
        match translate(std::mem::take(batches), bounds.read_end()) {
            Translated::Batches(translated) => {
                *batches = translated;
                false
            }
            Translated::OnlyFillers(last) => {
                self.0.insert(
                    key,
                    Run {
                        fetch_offset,
                        last,
                        bounds,
                    },
                );
                true
            }
        }
    }

    /// If a partition's read found only fillers, adds an empty batch at their last offset, which
    /// moves the consumer's position past them.
    ///
    /// An empty batch makes the Java client's `poll` return no records, which applications mistake
    /// for the end of the partition. So the batch is normally sent only if the fillers really reach
    /// the end. It is also sent if the connection has more than [`RUNS_MAX`] runs of fillers and
    /// may forget this one.
    pub(super) fn add_empty_batches(
        &self,
        starts: &[Option<ReadStart>],
        fetched: &mut [FetchedPartition],
    ) {
        let may_forget = self.0.len() > RUNS_MAX;
        for (start, fetched) in starts.iter().zip(fetched) {
            if let Some(run) = start.and_then(|it| self.0.get(&it.key))
                && is_empty(fetched)
                && let Some(read_end) = fetched.bounds.map(|it| it.read_end())
                && let end = run.last.end_offset()
                && (end == read_end || (end < read_end && may_forget))
            {
                let batch = Bytes::copy_from_slice(&run.last.to_empty_kafka_batch());
                fetched.result = Ok(Payload::Batches(batch));
            }
        }
    }

    /// Forgets runs of fillers until at most [`RUNS_MAX`] are left. The runs that are kept first
    /// are those that this request reads and that stop short of their partition's end.
    pub(super) fn shrink(&mut self, starts: &[Option<ReadStart>]) {
        if self.0.len() > RUNS_MAX {
            let requested: BTreeSet<_> = starts.iter().flatten().map(|it| it.key).collect();
            let mut runs = Vec::from_iter(std::mem::take(&mut self.0));
            runs.sort_by_key(|(key, run)| {
                !requested.contains(key) || run.last.end_offset() >= run.bounds.read_end()
            });
            self.0.extend(runs.into_iter().take(RUNS_MAX));
        }
    }
}

fn is_empty(fetched: &FetchedPartition) -> bool {
    matches!(&fetched.result, Ok(Payload::Batches(batches)) if batches.is_empty())
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use headwater_broker_service::storage::partition::read::Isolation;
    use headwater_record::{Batch, BatchBuilder, Compression, LeaderEpoch, Offset, Record};

    use super::*;

    const BOUNDS: Bounds = Bounds {
        log_start: Offset::ZERO,
        high_watermark: Offset::new(100),
        last_stable_offset: Offset::new(100),
        isolation: Isolation::Committed,
        leader_epoch: LeaderEpoch(1),
    };

    fn start(index: u32, fetch_offset: i64) -> ReadStart {
        let key = PartitionKey {
            topic: uuid::Uuid::nil(),
            index,
        };
        ReadStart { key, fetch_offset }
    }

    fn read(batch: &Batch, bounds: Bounds) -> FetchedPartition {
        FetchedPartition {
            bounds: Some(bounds),
            next_offset: batch.header().end_offset(),
            result: Ok(Payload::Batches(batch.bytes().clone())),
        }
    }

    fn filler(offsets: Range<u64>) -> FetchedPartition {
        let offsets = Offset::new(offsets.start)..Offset::new(offsets.end);
        read(&Batch::filler(offsets, LeaderEpoch(1), None), BOUNDS)
    }

    fn record(bounds: Bounds) -> FetchedPartition {
        let mut builder = BatchBuilder::new(Compression::None);
        builder.push(&Record::default()).unwrap();
        read(&builder.build().unwrap(), bounds)
    }

    #[test]
    fn a_run_delays_no_other_partition_and_resumes_only_for_the_same_offset() {
        let mut runs = FillerRuns::default();
        let starts = [start(0, 5), start(1, 0)].map(Some);
        for end in [10, 20] {
            assert!(!runs.translate(&starts, &mut [filler(end - 10..end), record(BOUNDS)]));
            assert_eq!(runs.resume(start(0, 5)), end.cast_signed());
        }
        assert_eq!(runs.resume(start(0, 4)), 4);
    }

    #[test]
    fn a_run_is_read_again_after_an_election_or_at_another_isolation_level() {
        let mut elected = BOUNDS;
        let mut uncommitted = BOUNDS;
        elected.leader_epoch = LeaderEpoch(2);
        uncommitted.isolation = Isolation::Uncommitted;
        for bounds in [elected, uncommitted] {
            let mut runs = FillerRuns::default();
            let starts = [Some(start(0, 5))];
            assert!(runs.translate(&starts, &mut [filler(0..10)]));
            let mut fetched = [record(bounds)];
            assert!(runs.translate(&starts, &mut fetched));
            runs.add_empty_batches(&starts, &mut fetched);
            assert!(is_empty(&fetched[0]));
            assert_eq!(runs.resume(start(0, 5)), 5);
        }
    }

    /// Returns whether each of `count` partitions gets an empty batch after reading these fillers.
    fn sends_empty_batches(count: usize, offsets: Range<u64>) -> bool {
        let starts = Vec::from_iter((0..).take(count).map(|it| Some(start(it, 0))));
        let mut fetched = Vec::from_iter(starts.iter().map(|_| filler(offsets.clone())));
        let mut runs = FillerRuns::default();
        runs.translate(&starts, &mut fetched);
        runs.add_empty_batches(&starts, &mut fetched);
        !fetched.iter().any(is_empty)
    }

    #[test]
    fn a_run_before_the_end_gets_an_empty_batch_only_if_it_could_be_forgotten() {
        assert!(sends_empty_batches(1, 0..100));
        assert!(!sends_empty_batches(1, 0..10));
        assert!(sends_empty_batches(RUNS_MAX + 1, 0..10));
    }

    #[test]
    fn idle_partitions_do_not_displace_an_unfinished_run() {
        let starts: Vec<_> = (0..=500).map(|it| Some(start(it, 0))).collect();
        let mut fetched: Vec<_> = (0..500).map(|_| filler(0..100)).collect();
        fetched.push(filler(0..10));
        let mut runs = FillerRuns::default();
        runs.translate(&starts, &mut fetched);
        runs.shrink(&starts);
        assert_eq!((runs.0.len(), runs.resume(start(500, 0))), (RUNS_MAX, 10));
    }
}
