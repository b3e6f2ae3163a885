//! Distinguishes a retry from a reused sequence when the bytes differ.

use headwater_log::planted::{self, Bug};
use headwater_log::{AppendedBatch, Log, Now, ProducerCheck};
use headwater_record::{Batch, RecordError};
use headwater_settings::MESSAGE_BYTES_MAX;

use crate::replica::PipelinePosition;
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, DuplicateMatch, Outcome, Rejection};

pub(super) fn duplicate_of(appended: AppendedBatch, has_append_time: bool) -> Outcome {
    Outcome::Appended {
        appended,
        duplicate: true,
        has_append_time,
    }
}

/// Checks whether a batch is a retry of the stored batch with the same sequence numbers, and if so
/// returns the outcome of the original append.
///
/// Some requests require a comparison of the two batches' contents, which is impossible if the
/// stored batch is damaged or only in the tier. The result is then `None`, because wrongly treating
/// a new batch as a retry would lose its records. Requests with a produce cursor are an exception,
/// see below.
pub(super) fn match_retry(
    local: &LocalLog,
    append: &Append,
    appended: AppendedBatch,
    now: Now,
) -> Option<Outcome> {
    // The topic's timestamp type may have changed since, so it is not consulted.
    let stamped = append.batch.with_append_time(appended.append_time_ms);
    if let ProducerCheck::Duplicate(_) = local.log.check_producer(&stamped, now) {
        return Some(duplicate_of(appended, true));
    }
    let stored = read(&local.log, &appended);
    let is_retry = match (&stored, append.duplicate_match) {
        (_, DuplicateMatch::SameSequences) => true,
        // The original batch cannot be read for a comparison. A client that produces with a cursor
        // does not choose its sequences, and could not recover from a rejection. So accept its
        // retry if the original has moved to the tier.
        (None, _) => {
            follows_acknowledged(append) && appended.base_offset < local.log.view().local_start()
        }
        // Compaction has removed the records that would be compared.
        (Some(stored), _) if stored.header().is_filler() || stored.header().has_gaps() => true,
        // The headers may differ even for a retry, if only one of the two attempts went through a
        // broker that corrects batch headers.
        (Some(stored), DuplicateMatch::SameBytes) => append.batch.is_retry_of(stored),
        (Some(stored), DuplicateMatch::SameRecords { arrived_ms }) => {
            same_records(&stored.with_create_time(), &append.batch, arrived_ms) == Ok(true)
        }
    };
    let has_append_time = match stored.filter(|stored| !stored.header().is_filler()) {
        Some(stored) => stored.header().has_append_time(),
        None => local.config.stamps_append_time,
    };
    is_retry.then(|| duplicate_of(appended, has_append_time))
}

fn read(log: &Log, appended: &AppendedBatch) -> Option<Batch> {
    let slice = log.view().read(appended.base_offset, log.end(), 0).ok()?;
    Batch::verify(slice.bytes, usize::MAX).ok()
}

/// Whether the batch is from a request with a [`ProduceCursor`](crate::produce::ProduceCursor).
///
/// All earlier batches of such a producer were acknowledged. If the partition lacks them, it has
/// lost or forgotten them, and no retry will fill the gap in the sequence numbers. The leader must
/// accept the gap as part of the append. If it rejected the batch, the client would take a new
/// producer id, and could store the batch twice.
pub(super) fn follows_acknowledged(append: &Append) -> bool {
    append.pipeline == PipelinePosition::Resent
        && append.duplicate_match != DuplicateMatch::SameSequences
}

/// Whether `got` is a later sequence than `expected`. Sequences wrap after `i32::MAX`.
pub(super) fn is_ahead(got: i32, expected: i32) -> bool {
    got.wrapping_sub(expected) & i32::MAX <= i32::MAX / 2
}

/// Decides whether a producer that the partition has no state for may resume at a sequence other
/// than 0. Kafka clients need this after their state has expired or their topic was recreated.
/// However, accepting the batch must not put it ahead of an earlier batch that the client will
/// resend.
///
/// `is_new` means that the partition's leadership and replicas are unchanged since its creation, so
/// no former leader can have rejected an earlier batch.
pub(super) fn check_resume(
    append: &Append,
    may_have_expired: bool,
    is_new: bool,
) -> Result<(), Rejection> {
    if append.duplicate_match != DuplicateMatch::SameSequences && !follows_acknowledged(append) {
        // This is a gRPC client. It recovers from this error by requesting a new producer id.
        return Err(Rejection::UnknownProducer);
    }
    match append.pipeline {
        PipelinePosition::Resent => Ok(()),
        PipelinePosition::First if is_new || may_have_expired => Ok(()),
        PipelinePosition::First => Err(Rejection::UnknownProducer),
        PipelinePosition::Behind => {
            planted::substitute(Bug::ResumesBehind, Err(Rejection::UnknownProducer), Ok(()))
        }
        PipelinePosition::Unknown if may_have_expired => Ok(()),
        // The batch may have been forwarded by an older broker, which does not report
        // `UnknownProducer` to the client as retryable. Return `OutOfOrder` instead.
        PipelinePosition::Unknown => {
            let producer = append.batch.header().producer;
            let got = producer.map_or(0, |producer| producer.base_sequence);
            Err(Rejection::OutOfOrder { expected: 0, got })
        }
    }
}

/// Whether two batches have the same records, apart from timestamps that the broker filled in on
/// arrival.
///
/// In the new batch those timestamps equal `arrived_ms`. The stored batch's arrival time is
/// unknown, so the corresponding records may have any timestamp there, provided they all have the
/// same one.
fn same_records(stored: &Batch, new: &Batch, arrived_ms: i64) -> Result<bool, RecordError> {
    let records_of = |batch: &Batch| batch.iter_records(MESSAGE_BYTES_MAX as usize);
    let mut stored_arrived_ms = None;
    for (stored, new) in records_of(stored)?.zip(records_of(new)?) {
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
