//! Tracks which offsets a partition's leaders may have used, so that no offset is used twice.
//!
//! A leader appends only below an offset limit that the quorum has granted. After a loss of
//! committed records, the next leader continues at that limit. The offsets that it skips are called
//! a gap. `docs/internals/adr/0062-a-loss-leaves-a-gap.md` has all rules.

use std::ops::Range;

use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};

use crate::ids::BrokerId;

/// The offsets that one partition's leaders may have used, skipped or deleted. The default value
/// describes a new partition.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OffsetBounds {
    /// No leader has appended at or above this offset.
    pub limit: Offset,
    /// The most recent leader epochs of the log that holds the committed records, each with its
    /// start offset. Empty if they are unknown. A leader must record its own log's epochs here
    /// before it appends. It must also do so before it commits a record that the recorded epochs do
    /// not cover.
    pub epochs: Epochs,
    /// Set when the partition may have lost committed records. Cleared once a leader has reported
    /// where its log ends.
    pub pending_loss: Option<PendingLoss>,
    /// The ranges of offsets that were skipped after losses. They are in ascending order, and never
    /// adjacent.
    pub gaps: Vec<Gap>,
    /// The records below this offset were deleted on request.
    pub deleted_end: Offset,
}

/// A loss of records after which no leader has reported its log end yet. The range of offsets to
/// skip (the gap) starts at that log end, so it is still unknown.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PendingLoss {
    /// The number of offsets to skip beyond `OffsetBounds::limit`. It is normally 0, because
    /// leaders never append beyond that limit. But the limit may be too low in two cases: a restore
    /// or a recovery has started from old metadata, or no leader has reserved offsets yet.
    pub margin: u64,
}

/// A range of offsets that was skipped after a loss, because the lost records may have used some of
/// them. The log covers the range with fillers: batches that take up offsets but hold no data.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Gap {
    /// The epoch in which the gap was recorded.
    pub leader_epoch: LeaderEpoch,
    pub start: Offset,
    pub end: Offset,
}

impl OffsetBounds {
    /// Returns the end of the last gap. If a leader's log ends below it, the leader must cover the
    /// missing offsets with filler batches before it appends records.
    pub fn gap_end(&self) -> Offset {
        self.gaps.last().map(|gap| gap.end).unwrap_or_default()
    }

    /// Returns the lowest position from which a reader misses no record by continuing at
    /// `log_start`. That is below `log_start` if a deletion has ended in a gap or at its end.
    pub fn lowest_position(&self, log_start: Offset) -> Offset {
        let reaches_start = |gap: &&Gap| (gap.start..=gap.end).contains(&log_start);
        let gap = self.gaps.iter().find(reaches_start);
        gap.map_or(log_start, |gap| gap.start)
    }

    /// Returns the number of `offsets` that lie in no gap.
    pub fn count_outside_gaps(&self, offsets: Range<Offset>) -> u64 {
        count_outside(offsets, self.gaps.iter().map(|gap| gap.start..gap.end))
    }

    /// Returns the offset up to which a replica's log agrees with the epochs in the metadata
    /// (KIP-279). Beyond that offset, another leader may have committed different records.
    ///
    /// The log has the epochs `log_epochs` and ends at `end`. If it shares no epoch with the
    /// metadata, it agrees only up to `committed`, the offset that the replica knows to be
    /// committed.
    pub fn agreed_end(&self, log_epochs: &Epochs, end: Offset, committed: Offset) -> Offset {
        if planted::substitute(Bug::ConflictingLogLeads, false, true) {
            return end;
        }
        let recorded = self.epochs.entries();
        let common_end = |&(epoch, _): &(LeaderEpoch, Offset)| {
            let (found, own_end) = log_epochs.end_of(epoch, end)?;
            let (_, recorded_end) = self.epochs.end_of(epoch, Offset::MAX)?;
            (found == epoch).then_some(own_end.min(recorded_end))
        };
        let agreed = match recorded.iter().rev().find_map(common_end) {
            Some(agreed) => agreed,
            None if recorded.is_empty() => end,
            None => committed.min(self.abandoned_start(log_epochs)),
        };
        // If a gap was recorded in a later epoch than the log's last one, the replica has missed
        // that loss. The replica may still hold records at the gap's offsets and regard them as
        // committed, but the partition has given them up. So the log agrees only up to the first
        // such gap, even if a recovery has dropped the recorded epochs.
        let is_missed = |gap: &&Gap| log_epochs.last() < Some(gap.leader_epoch);
        let missed_start = self
            .gaps
            .iter()
            .find(is_missed)
            .map_or(end, |gap| gap.start);
        agreed.min(missed_start).min(end)
    }

    /// Call this for a log that shares no epoch with the metadata. Its first epoch may lie between
    /// two recorded ones, which shows that a loss has given up the records of that epoch. Returns
    /// that epoch's start in this case, and else the highest offset.
    fn abandoned_start(&self, log_epochs: &Epochs) -> Offset {
        let recorded = || self.epochs.entries().iter().map(|(epoch, _)| *epoch);
        let is_skipped = |epoch| recorded().any(|it| it < epoch) && recorded().any(|it| it > epoch);
        match log_epochs.entries().first() {
            Some(&(epoch, start)) if is_skipped(epoch) => start,
            _ => Offset::MAX,
        }
    }
}

/// Returns the number of `offsets` that lie in none of the disjoint `gaps`.
pub fn count_outside(offsets: Range<Offset>, gaps: impl Iterator<Item = Range<Offset>>) -> u64 {
    let count = |start: Offset, end: Offset| end.get().saturating_sub(start.get());
    let overlaps = gaps.map(|gap| count(gap.start.max(offsets.start), gap.end.min(offsets.end)));
    overlaps.fold(count(offsets.start, offsets.end), u64::saturating_sub)
}

/// See [`super::Command::ReserveOffsets`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReserveOffsets {
    /// The leader of the partitions.
    pub broker: BrokerId,
    /// At most [`crate::limits::RESERVATIONS_PER_COMMAND_MAX`].
    pub reservations: Vec<Reservation>,
}

/// A leader's request for more offsets to append at. It also reports the state of the leader's log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reservation {
    pub partition: PartitionKey,
    pub leader_epoch: LeaderEpoch,
    /// The log's last epochs. The last one is `leader_epoch`, even if it has no records yet.
    pub epochs: Epochs,
    /// The log end. If the partition has a pending loss, the skipped offsets (the gap) start here.
    pub end: Offset,
    /// The number of offsets that the leader asks for. They are counted from `end`, or from the end
    /// of the last gap if that is higher.
    pub count: u64,
    /// See [`OffsetBounds::deleted_end`].
    pub deleted_end: Offset,
    /// Whether the leader's log ends below an offset that was committed. If so, the quorum grants
    /// no offsets, and treats the leader like a broker that has lost writes in a restart.
    pub lacks_committed: bool,
    /// The leader's wall clock, in Unix milliseconds.
    pub time_ms: i64,
}
