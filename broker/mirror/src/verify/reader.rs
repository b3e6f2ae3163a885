//! Reads the committed records of the source or of the copy, for a verification. It deliberately
//! shares no logic with `convert`, so that it can reveal mistakes there.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use headwater_record::{Batch, Offset, RecordError, batches, source_batches};

use super::Comparison;
use crate::digest::{RecordDigest, visit_records};
use crate::error::MirrorError;
use crate::host::blocking;
use crate::limits::{
    BATCH_BYTES_MAX, BUFFERED_RECORDS_MAX, FETCH_WAIT_MS_MAX, POLL_INTERVAL_MS, READ_BYTES_MAX,
    READ_WAIT_MS_MAX,
};
use crate::source::{FetchRequest, Fetched};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Side {
    Source,
    Copy,
}

pub(super) struct Reader<'a> {
    comparison: &'a Comparison<'a>,
    side: Side,
    unread: Range<Offset>,
    records: VecDeque<RecordDigest>,
}

struct Decoded {
    records: VecDeque<RecordDigest>,
    /// The position of the next read.
    next: Offset,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        comparison: &'a Comparison<'a>,
        side: Side,
        unread: Range<Offset>,
    ) -> Reader<'a> {
        Reader {
            comparison,
            side,
            unread,
            records: VecDeque::new(),
        }
    }

    pub(super) async fn next(&mut self) -> Result<Option<RecordDigest>, MirrorError> {
        let host = self.comparison.context.host;
        let mut deadline_ms = None;
        while self.records.is_empty() && !self.unread.is_empty() {
            let Decoded { records, next } = self.read().await?;
            let now_ms = host.now().monotonic_ms;
            if next > self.unread.start {
                self.records = records;
                self.unread.start = next;
                deadline_ms = None;
            } else if now_ms < *deadline_ms.get_or_insert(now_ms + READ_WAIT_MS_MAX) {
                host.sleep(POLL_INTERVAL_MS).await;
            } else {
                let side = if self.side == Side::Source {
                    "source"
                } else {
                    "copy"
                };
                return Err(MirrorError::Local(format!(
                    "the {side} returns nothing at offset {}",
                    self.unread.start
                )));
            }
        }
        Ok(self.records.pop_front())
    }

    async fn read(&self) -> Result<Decoded, MirrorError> {
        let Comparison {
            context,
            key,
            partition,
            leader,
            ..
        } = self.comparison;
        let unread = self.unread.clone();
        let offset = self.unread.start;
        let malformed = move |source| MirrorError::Batch { offset, source };
        if self.side == Side::Copy {
            let read = context.host.read(*key, offset, READ_BYTES_MAX).await?;
            let work = move || {
                let batches: Result<Vec<_>, _> = batches(read.batches).collect();
                decode(&batches.map_err(malformed)?, unread, read.next)
            };
            return blocking(context.host, work).await?;
        }
        let request = FetchRequest {
            partitions: vec![(partition.clone(), offset)],
            wait_ms_max: FETCH_WAIT_MS_MAX,
            bytes_max: READ_BYTES_MAX,
            partition_bytes_max: READ_BYTES_MAX,
        };
        let mut response = context.source.fetch(*leader, request).await?;
        let Some(fetched) = response.partitions.pop().flatten().transpose()? else {
            return Ok(Decoded {
                records: VecDeque::new(),
                next: offset,
            });
        };
        let work = move || {
            let (batches, next) = committed_batches(fetched).map_err(malformed)?;
            decode(&batches, unread, next)
        };
        blocking(context.host, work).await?
    }
}

/// Returns the committed batches and the position after them. A transactional batch is aborted if
/// an aborted transaction of its producer began between that producer's previous marker and the
/// batch's end.
fn committed_batches(fetched: Fetched) -> Result<(Vec<Batch>, Offset), RecordError> {
    let aborts: BTreeSet<_> = fetched
        .aborted
        .iter()
        .map(|it| (it.producer_id, it.first_offset))
        .collect();
    let mut committed = Vec::new();
    let mut next = Offset::ZERO;
    let mut markers: BTreeMap<i64, Offset> = BTreeMap::new();
    for batch in source_batches(fetched.batches, BATCH_BYTES_MAX) {
        let batch = batch?;
        let producer = batch.producer.id;
        next = next.max(batch.offsets.end);
        let since = markers.get(&producer).copied().unwrap_or_default();
        let has_abort = aborts
            .range((producer, since)..(producer, next))
            .next()
            .is_some();
        if batch.is_marker() {
            markers.insert(producer, next);
        } else if batch.has_records() && !(batch.is_transactional() && has_abort) {
            committed.push(batch.to_batch(None)?);
        }
    }
    Ok((committed, next))
}

fn decode(batches: &[Batch], offsets: Range<Offset>, next: Offset) -> Result<Decoded, MirrorError> {
    let mut records = VecDeque::new();
    for batch in batches.iter().filter(|it| !it.header().is_control()) {
        visit_records(batch, |record| {
            if offsets.contains(&record.offset) && records.len() < BUFFERED_RECORDS_MAX {
                records.push_back(record);
            }
        })?;
        if let Some(last) = records.get(BUFFERED_RECORDS_MAX - 1).copied() {
            let next = last.offset.plus(1);
            return Ok(Decoded { records, next });
        }
    }
    Ok(Decoded { records, next })
}
