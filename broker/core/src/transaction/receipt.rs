//! A receipt tells where a partition's leader has stored a transaction marker. The leader issues
//! one for each marker, and the coordinator sends it back with the producer's next transaction. A
//! leader can thus notice that its log has lost the marker.

use headwater_record::{LeaderEpoch, Offset, TransactionOutcome};

/// Identifies a transaction: it is the offset of the record that opened the transaction in its
/// coordinator's log. It increases with each transaction of a producer id, even if the coordinator
/// changes. If that log loses records, offsets could repeat, so the affected producer ids are
/// retired.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Serial(pub u64);

/// Identifies a batch by its leader epoch and offset. The offset alone is not enough, because it is
/// reused after a loss of records. Later batches have greater positions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Position {
    pub epoch: LeaderEpoch,
    pub offset: Offset,
}

/// A range of offsets, within one leader epoch, in which all batches of a producer are committed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CommitRun {
    pub first_offset: Offset,
    /// The position at which the range ends, inclusive.
    pub last: Position,
}

/// Describes a producer's last transaction marker in a partition. The partition's leader issues the
/// receipt, and the coordinator keeps it. If the producer has had later markers since, the receipt
/// is outdated, but still correct about its own marker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Receipt {
    pub marker: Position,
    pub serial: Serial,
    /// The producer's latest consecutive commits.
    pub commits: Option<CommitRun>,
}

impl Receipt {
    /// Returns the outcome of the producer's batch at the position `batch`, or `None` unless the
    /// batch precedes this receipt's marker. The receipt remembers only the latest consecutive
    /// commits, so any earlier batch counts as aborted.
    pub fn outcome_of(&self, batch: Position) -> Option<TransactionOutcome> {
        let is_committed = self.commits.is_some_and(|run| {
            run.last.epoch == batch.epoch
                && (run.first_offset..=run.last.offset).contains(&batch.offset)
        });
        (batch < self.marker).then_some(if is_committed {
            TransactionOutcome::Commit
        } else {
            TransactionOutcome::Abort
        })
    }
}
