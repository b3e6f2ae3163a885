//! Detects lost transaction markers. For each marker, the leader gives the coordinator a
//! [`Receipt`] with the marker's position. The coordinator sends the receipt back with the
//! producer's next transaction, and the leader checks that its log still has the marker.

use headwater_log::planted::{self, Bug};
use headwater_log::{Log, OpenTransaction};
use headwater_record::{LeaderEpoch, Marker, Offset};

use crate::transaction::{
    CommitRun, Decision, Position, Producer, Receipt, Serial, TransactionOutcome,
};

/// The marker position in a receipt for which no marker is stored. A receipt gives the outcome of
/// the batches before its marker. This position precedes every batch, so such a receipt gives no
/// outcome at all.
const NO_MARKER: Position = Position {
    epoch: LeaderEpoch(0),
    offset: Offset::ZERO,
};

fn position(log: &Log, offset: Offset) -> Option<Position> {
    let epoch = log.epoch_at(offset)?;
    Some(Position { epoch, offset })
}

/// Whether the log has the receipt's marker, even if it is damaged.
fn has_marker(log: &Log, receipt: &Receipt) -> bool {
    position(log, receipt.marker.offset) == Some(receipt.marker)
}

/// Whether the log lacks the marker of the transaction that the receipt describes, because the
/// marker was lost or [skipped](issue_skipped).
fn lacks_serial(log: &Log, producer_id: i64, receipt: &Receipt) -> bool {
    let last = log.transactions().last_marker(producer_id);
    let is_lost = receipt.marker.offset >= log.local_start() && !has_marker(log, receipt);
    let is_skipped = receipt.marker == NO_MARKER
        || last.is_some_and(|last| last.offset >= receipt.marker.offset);
    last.is_none_or(|last| last.serial < receipt.serial.0) && (is_lost || is_skipped)
}

/// Whether an open transaction was inherited from an earlier leader, and has no batch from this
/// leader epoch. Only such a transaction can have lost its marker.
pub(super) fn is_inherited(log: &Log, open: &OpenTransaction, epoch: LeaderEpoch) -> bool {
    log.epoch_at(open.last_offset) != Some(epoch)
}

/// Returns a marker to replace one that the log has lost, if any. The caller guarantees that all
/// transactions with a lower producer epoch than `producer`'s have ended.
pub(super) fn lost_marker(
    log: &Log,
    producer: Producer,
    receipt: Option<Receipt>,
) -> Option<Decision> {
    let state = log.transactions();
    let (epoch, serial, outcome) = if let Some(open) = state.open(producer.id) {
        let recorded = receipt.and_then(|receipt| {
            let outcome = receipt.outcome_of(position(log, open.last_offset)?)?;
            Some((receipt.serial, outcome))
        });
        let is_fenced = open.producer_epoch < producer.epoch;
        let (serial, outcome) =
            recorded.or(is_fenced.then_some((Serial(0), TransactionOutcome::Abort)))?;
        (open.producer_epoch, serial, outcome)
    } else {
        // The transaction has no batches here. Write a marker anyway, so that the log stores the
        // transaction's serial (a number that grows with each transaction). If a delayed copy of
        // the lost marker arrives, it is then recognised as a repeat, and cannot end the next
        // transaction.
        let lost = receipt.filter(|receipt| lacks_serial(log, producer.id, receipt))?;
        (0, lost.serial, TransactionOutcome::Abort)
    };
    let decision = Decision {
        producer: Producer { epoch, ..producer },
        serial,
        outcome,
    };
    planted::substitute(Bug::LostMarkerIgnored, Some(decision), None)
}

/// Returns the first offset of the transaction that the producer's next marker ends.
///
/// That is normally `open.first_offset`. But if the producer's previous marker is damaged, the
/// log's replay has skipped that marker, so `open` also covers the previous transaction's batches.
/// The new marker must not change the outcome of those batches. The result is therefore never below
/// the previous marker's offset, which the receipt `previous` gives.
pub(super) fn first_offset(log: &Log, open: &OpenTransaction, previous: Option<Receipt>) -> Offset {
    let stored = previous.filter(|receipt| has_marker(log, receipt));
    stored.map_or(open.first_offset, |receipt| {
        open.first_offset.max(receipt.marker.offset)
    })
}

/// Returns the receipt for a marker that is about to be appended in leader epoch `epoch`.
pub(super) fn issue(
    log: &Log,
    epoch: LeaderEpoch,
    marker: &Marker,
    previous: Option<Receipt>,
) -> Receipt {
    let at = Position {
        epoch,
        offset: log.end(),
    };
    let commits = match marker.outcome {
        TransactionOutcome::Commit => run_after_commit(log, marker.producer_id, at, previous),
        TransactionOutcome::Abort => None,
    };
    Receipt {
        marker: at,
        serial: Serial(marker.serial),
        commits: commits.or(previous.and_then(|receipt| receipt.commits)),
    }
}

/// Returns the receipt for a marker that a read-only partition does not write. The receipt has the
/// new transaction's serial number, but the previous marker's position. At the producer's next
/// transaction, the leader thus finds no marker with that serial number, and writes one.
pub(super) fn issue_skipped(log: &Log, marker: &Marker, previous: Option<Receipt>) -> Receipt {
    let serial = Serial(marker.serial);
    previous
        .map(|previous| Receipt { serial, ..previous })
        .filter(|receipt| lacks_serial(log, marker.producer_id, receipt))
        .unwrap_or(Receipt {
            marker: NO_MARKER,
            serial,
            commits: None,
        })
}

/// Returns the [`CommitRun`] for the receipt of a commit marker. If the run in the previous receipt
/// ends at the producer's last marker, that run is extended. Otherwise a new run starts.
fn run_after_commit(
    log: &Log,
    producer_id: i64,
    marker: Position,
    previous: Option<Receipt>,
) -> Option<CommitRun> {
    let state = log.transactions();
    let open = state.open(producer_id);
    let last_batch = open.and_then(|open| position(log, open.last_offset));
    // A `CommitRun` usually ends at the marker, but it can cover only one leader epoch. If the
    // transaction's last batch is from an earlier leader, end the run at that batch. The run must
    // not reach further, because that leader may have appended more batches, which this log lacks.
    let last = last_batch
        .filter(|batch| batch.epoch != marker.epoch)
        .unwrap_or(marker);
    let last_marker = state
        .last_marker(producer_id)
        .and_then(|last| position(log, last.offset));
    let adjacent = previous
        .and_then(|receipt| receipt.commits.filter(|run| run.last == receipt.marker))
        .filter(|run| Some(run.last) == last_marker);
    let first_offset = match adjacent {
        Some(run) => run.first_offset,
        None => first_offset(log, open?, previous),
    };
    Some(CommitRun { first_offset, last })
}

/// Returns the receipt for a repeated marker, whose first copy is at `offset`.
pub(super) fn reissue(
    log: &Log,
    offset: Offset,
    serial: Serial,
    previous: Option<Receipt>,
) -> Option<Receipt> {
    Some(Receipt {
        marker: position(log, offset)?,
        serial,
        commits: previous.and_then(|receipt| receipt.commits),
    })
}
