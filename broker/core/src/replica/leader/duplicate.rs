//! Distinguishes a retry from a reused sequence when the bytes differ.

use headwater_log::planted::{self, Bug};
use headwater_log::{AppendedBatch, Log};
use headwater_record::{Batch, RecordError};
use headwater_settings::MESSAGE_BYTES_MAX;

use crate::replica::PipelinePosition;
use crate::replica::messages::{Append, DuplicateMatch, Rejection};

/// Whether a batch is a retry of the one stored under its sequences. A stored batch that is damaged
/// or only in the tier counts as different, because a false match would lose records.
pub(super) fn is_retry(log: &Log, append: &Append, stored: &AppendedBatch) -> bool {
    let read = || {
        let slice = log.view().read(stored.base_offset, log.end(), 0).ok()?;
        Batch::verify(slice.bytes, usize::MAX).ok()
    };
    match append.duplicate_match {
        // Only one of the two attempts may have passed a broker that corrects headers.
        DuplicateMatch::SameBytes => read().is_some_and(|stored| append.batch.is_retry_of(&stored)),
        DuplicateMatch::SameSequences => true,
        DuplicateMatch::SameRecords { arrived_ms } => read()
            .is_some_and(|stored| same_records(&stored, &append.batch, arrived_ms) == Ok(true)),
    }
}

/// Decides whether an unknown producer may resume at a sequence other than 0. Kafka clients need
/// this after their state has expired or their topic was recreated. A batch must not overtake an
/// earlier one that will be resent, though.
///
/// `is_new` means that the partition is unchanged since its creation, so no former leader can have
/// rejected a batch.
pub(super) fn check_resume(
    append: &Append,
    may_have_expired: bool,
    is_new: bool,
) -> Result<(), Rejection> {
    if append.duplicate_match != DuplicateMatch::SameSequences {
        // gRPC clients get a new producer id.
        return Err(Rejection::UnknownProducer);
    }
    match append.pipeline {
        PipelinePosition::Resent => Ok(()),
        PipelinePosition::First if is_new || may_have_expired => Ok(()),
        PipelinePosition::First => Err(Rejection::UnknownProducer),
        PipelinePosition::Behind => {
            planted::instead(Bug::ResumesBehind, Err(Rejection::UnknownProducer), Ok(()))
        }
        PipelinePosition::Unknown if may_have_expired => Ok(()),
        // Older brokers do not make `UnknownProducer` retryable.
        PipelinePosition::Unknown => {
            let producer = append.batch.header().producer;
            let got = producer.map_or(0, |producer| producer.base_sequence);
            Err(Rejection::OutOfOrder { expected: 0, got })
        }
    }
}

/// Whether two batches have the same records, ignoring the arrival time: `arrived_ms` in the new
/// batch, and any single time in the stored one.
fn same_records(stored: &Batch, new: &Batch, arrived_ms: i64) -> Result<bool, RecordError> {
    let open = |batch: &Batch| batch.iter_records(MESSAGE_BYTES_MAX as usize);
    let mut stored_arrived_ms = None;
    for (stored, new) in open(stored)?.zip(open(new)?) {
        let (mut stored, new) = (stored?.record, new?.record);
        if new.timestamp_ms == arrived_ms
            && *stored_arrived_ms.get_or_insert(stored.timestamp_ms) == stored.timestamp_ms
        {
            stored.timestamp_ms = arrived_ms;
        }
        if stored != new {
            return Ok(false);
        }
    }
    Ok(true)
}
