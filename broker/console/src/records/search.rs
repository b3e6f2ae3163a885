//! Finds one page of records, forwards or backwards, within a budget. Following the pages returns
//! every match exactly once.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::Position;
use tokio::time::Instant;

use super::query::{Query, format_cursor};
use super::reader::{Reader, Row, SEARCH_TIMEOUT};
use crate::call::{Call, PAGE_ROWS};
use crate::pages::topics::partition_status;

/// The cursor position of a partition that has failed on every page so far.
const NOT_STARTED: u64 = u64::MAX;
const BYTES_MAX: usize = 256 << 20;
/// Limits the matches that all partitions together keep for the merge.
const CANDIDATES_MAX: usize = 2_000;
/// A backward search reads ever larger ranges, up to about this size.
const WINDOW_BYTES: usize = 16 << 20;

#[derive(Default)]
pub(super) struct Found {
    pub(super) rows: Vec<Row>,
    /// Empty if nothing is left to read.
    pub(super) cursor: String,
    pub(super) read_count: usize,
    /// The offsets that were left to read when this page began.
    pub(super) offset_count: u64,
    /// The offsets that were left out because they are only in the tier.
    pub(super) tiered_count: u64,
    /// The first offset on the leader's disk, by partition.
    pub(super) local_starts: BTreeMap<u32, u64>,
    pub(super) errors: Vec<(u32, BrokerError)>,
}

struct Budget {
    deadline: Instant,
    bytes: usize,
    record_count: usize,
}

impl Budget {
    fn is_spent(&self) -> bool {
        self.bytes >= BYTES_MAX || Instant::now() >= self.deadline
    }
}

/// One partition's part of a search.
struct Scan<'a> {
    reader: Reader<'a>,
    query: &'a Query,
    unread: Range<u64>,
    /// In the direction of the search.
    matches: VecDeque<Row>,
    matches_max: usize,
}

pub(super) async fn search(call: &Call, query: &Query) -> Result<Found, BrokerError> {
    let _permit = call.admit_search().await?;
    let mut budget = Budget {
        deadline: Instant::now() + SEARCH_TIMEOUT,
        bytes: 0,
        record_count: 0,
    };
    let mut found = Found::default();
    if query.topic.partitions.iter().any(|it| it.tier.is_some()) {
        let status = partition_status(call, &[query.topic.name.to_string()]).await?;
        found.local_starts = status
            .iter()
            .map(|it| (it.partition as u32, it.local_start_offset.max(0) as u64))
            .collect();
    }
    let skips_tier = !query.filter.is_empty()
        && call.get("tier").is_empty()
        && !call.broker().is_tier_on_data_disk();
    let is_unfinished = |it: &&u32| {
        query
            .cursor
            .as_ref()
            .is_none_or(|cursor| cursor.contains_key(it))
    };
    let partitions: Vec<u32> = query
        .partitions
        .iter()
        .filter(is_unfinished)
        .copied()
        .collect();
    let (mut scans, mut failed) = (Vec::new(), Vec::new());
    for &partition in &partitions {
        let reader = Reader {
            call,
            topic: &query.topic,
            partition,
        };
        let mut unread = match remaining_offsets(&reader, query).await {
            Ok(offsets) => offsets,
            Err(error) => {
                found.errors.push((partition, error));
                let position = query
                    .cursor
                    .as_ref()
                    .and_then(|it| it.get(&partition).copied());
                failed.push((partition, position.unwrap_or(NOT_STARTED)));
                continue;
            }
        };
        if let Some(local_start) = found.local_starts.get(&partition).filter(|_| skips_tier) {
            let start = unread.start.max(*local_start).min(unread.end);
            found.tiered_count += reader.count(unread.start..start);
            unread.start = start;
        }
        found.offset_count += reader.count(unread.clone());
        let matches_max = (CANDIDATES_MAX / partitions.len()).min(PAGE_ROWS);
        let mut scan = Scan {
            reader,
            query,
            unread,
            matches: VecDeque::new(),
            matches_max,
        };
        let scanned = if query.start.is_some() {
            scan.forwards(&mut budget).await
        } else {
            scan.backwards(&mut budget).await
        };
        if let Err(error) = scanned {
            found.errors.push((partition, error));
        }
        scans.push(scan);
    }
    found.rows = merge(&mut scans, query.start.is_some());
    found.cursor = format_cursor(
        scans
            .iter()
            .filter_map(|it| Some((it.reader.partition, it.position()?)))
            .chain(failed),
    );
    found.read_count = budget.record_count;
    Ok(found)
}

async fn remaining_offsets(reader: &Reader<'_>, query: &Query) -> Result<Range<u64>, BrokerError> {
    let position = query
        .cursor
        .as_ref()
        .and_then(|it| it.get(&reader.partition).copied())
        .filter(|it| *it != NOT_STARTED);
    match (query.start, position) {
        (Some(_), Some(start)) => reader.offsets_from(Position::Offset(start as i64)).await,
        (Some(start), None) => reader.offsets_from(start).await,
        (None, end) => reader
            .bounds()
            .await
            .map(|it| it.start..it.end.min(end.unwrap_or(u64::MAX)).max(it.start)),
    }
}

/// Takes one page in the order of the timestamps, and keeps each partition's own order.
fn merge(scans: &mut [Scan<'_>], is_forwards: bool) -> Vec<Row> {
    let rank = |row: &Row| {
        if is_forwards {
            row.timestamp_ms
        } else {
            !row.timestamp_ms
        }
    };
    let next = || {
        let fronts = scans
            .iter_mut()
            .filter_map(|it| Some((rank(it.matches.front()?), it)));
        fronts.min_by_key(|(rank, _)| *rank)?.1.matches.pop_front()
    };
    std::iter::from_fn(next).take(PAGE_ROWS).collect()
}

impl Scan<'_> {
    fn wanted(&self) -> usize {
        self.matches_max - self.matches.len()
    }

    fn is_due(&self, budget: &Budget) -> bool {
        !self.unread.is_empty() && self.wanted() > 0 && !budget.is_spent()
    }

    /// Returns the position for the next page, unless the partition is finished.
    fn position(&self) -> Option<u64> {
        let unread = Some(&self.unread).filter(|it| !it.is_empty());
        match self.query.start {
            Some(_) => self
                .matches
                .front()
                .map(|it| it.offset)
                .or(unread.map(|it| it.start)),
            None => self
                .matches
                .front()
                .map(|it| it.offset + 1)
                .or(unread.map(|it| it.end)),
        }
    }

    async fn forwards(&mut self, budget: &mut Budget) -> Result<(), BrokerError> {
        while self.is_due(budget) {
            let chunk = self
                .reader
                .read(self.unread.clone(), &self.query.filter)
                .await?;
            (budget.bytes, budget.record_count) = (
                budget.bytes + chunk.bytes,
                budget.record_count + chunk.record_count,
            );
            let (taken, left) = chunk
                .matches
                .split_at(self.wanted().min(chunk.matches.len()));
            self.matches.extend(
                taken
                    .iter()
                    .map(|it| Row::of(self.query.topic.name.as_str(), it)),
            );
            if chunk.next_offset == self.unread.start {
                break;
            }
            self.unread.start = left
                .first()
                .map_or(chunk.next_offset, |it| it.stored.offset.get());
        }
        Ok(())
    }

    async fn backwards(&mut self, budget: &mut Budget) -> Result<(), BrokerError> {
        let (mut length, mut is_first) = (self.matches_max as u64, true);
        while self.is_due(budget) {
            // Jump over a gap (offsets that were skipped after a loss). The search reads backwards
            // in ranges, and lengthens the range when it finds little data. In a gap the range
            // would grow very long, and would then cover far too many of the records before the
            // gap.
            self.unread.end = self
                .reader
                .before_gap(self.unread.end)
                .max(self.unread.start);
            let (start, bytes_before) = (
                self.unread
                    .end
                    .saturating_sub(length)
                    .max(self.unread.start),
                budget.bytes,
            );
            let (mut window, mut newest, mut new_end) =
                (start..self.unread.end, VecDeque::<Row>::new(), start);
            while !window.is_empty() {
                // The first range is always finished, so that every page makes progress.
                if !is_first && budget.is_spent() {
                    return Ok(());
                }
                let chunk = self.reader.read(window.clone(), &self.query.filter).await?;
                (budget.bytes, budget.record_count) = (
                    budget.bytes + chunk.bytes,
                    budget.record_count + chunk.record_count,
                );
                if chunk.next_offset == window.start {
                    return Ok(());
                }
                window.start = chunk.next_offset;
                let candidates =
                    &chunk.matches[chunk.matches.len().saturating_sub(self.wanted() + 1)..];
                newest.extend(
                    candidates
                        .iter()
                        .map(|it| Row::of(self.query.topic.name.as_str(), it)),
                );
                if let Some(dropped) = newest
                    .drain(..newest.len().saturating_sub(self.wanted()))
                    .next_back()
                {
                    new_end = dropped.offset + 1;
                }
            }
            self.matches.extend(newest.into_iter().rev());
            self.unread.end = new_end;
            let growth = (WINDOW_BYTES / (budget.bytes - bytes_before).max(1)).clamp(1, 8);
            (length, is_first) = (length.saturating_mul(growth as u64), false);
        }
        Ok(())
    }
}
