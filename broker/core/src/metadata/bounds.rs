//! The offsets that a partition's leaders may have used, and the gaps that losses have left.
//!
//! A leader appends only below a limit that the quorum has granted. After a loss, the next leader
//! continues at that limit, so no offset is used twice.
//! `docs/internals/adr/0062-a-loss-leaves-a-gap.md` has all rules.

use std::ops::Range;

use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};

use crate::ids::BrokerId;

/// The state of one partition. The default is that of a new partition.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OffsetBounds {
    /// No leader has appended at or above this offset.
    pub limit: Offset,
    /// The last epochs of the log from which records are committed. A leader replaces them before it
    /// appends, and before it commits a record that they do not cover. Empty if they are unknown.
    pub epochs: Epochs,
    /// Set from a loss until a leader has reported where its log ends.
    pub pending_loss: Option<PendingLoss>,
    /// In ascending order, and never adjacent.
    pub gaps: Vec<Gap>,
    /// The records below this offset were deleted on request.
    pub deleted_end: Offset,
}

/// A loss whose gap is not recorded yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PendingLoss {
    /// Extends the gap beyond the limit. It is 0 unless leaders may have passed the limit: the
    /// metadata is an old copy after a restore or a recovery, or no leader has reserved yet.
    pub margin: u64,
}

/// A range of offsets that holds only fillers. Lost records may have had some of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Gap {
    /// The epoch in which the gap was recorded.
    pub leader_epoch: LeaderEpoch,
    pub start: Offset,
    pub end: Offset,
}

impl OffsetBounds {
    /// Returns the end of the last gap. A leader whose log ends earlier must append fillers first.
    pub fn gap_end(&self) -> Offset {
        self.gaps.last().map(|gap| gap.end).unwrap_or_default()
    }

    /// Returns the number of `offsets` that lie in no gap.
    pub fn count_outside_gaps(&self, offsets: Range<Offset>) -> u64 {
        count_outside(offsets, self.gaps.iter().map(|gap| gap.start..gap.end))
    }

    /// Returns the offset up to which a log follows the recorded epochs (KIP-279). Beyond it, another
    /// leader may have committed other records.
    ///
    /// The log has the epochs `log_epochs` and ends at `end`. If it shares no epoch with the recorded
    /// ones, it counts only up to `committed`, the offset that its replica knows to be committed.
    pub fn agreed_end(&self, log_epochs: &Epochs, end: Offset, committed: Offset) -> Offset {
        let recorded = self.epochs.entries();
        if planted::substitute(Bug::ConflictingLogLeads, recorded.is_empty(), true) {
            return end;
        }
        let common_end = |&(epoch, _): &(LeaderEpoch, Offset)| {
            let (found, own_end) = log_epochs.end_of(epoch, end)?;
            let (_, recorded_end) = self.epochs.end_of(epoch, Offset::MAX)?;
            (found == epoch).then_some(own_end.min(recorded_end))
        };
        let agreed = recorded.iter().rev().find_map(common_end);
        // The replica has missed the losses that were recorded after its last epoch. Their gaps have
        // replaced records that it may still regard as committed.
        let is_missed = |gap: &&Gap| log_epochs.last() < Some(gap.leader_epoch);
        let missed_start = self
            .gaps
            .iter()
            .find(is_missed)
            .map_or(end, |gap| gap.start);
        agreed.unwrap_or(committed).min(missed_start).min(end)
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

/// A leader's report on its log, with the number of further offsets that it needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reservation {
    pub partition: PartitionKey,
    pub leader_epoch: LeaderEpoch,
    /// The log's last epochs. The last one is `leader_epoch`, even if it has no records yet.
    pub epochs: Epochs,
    /// The log end. If a loss is pending, its gap starts here.
    pub end: Offset,
    /// The number of offsets that the leader needs beyond `end` and beyond the gap.
    pub count: u64,
    /// See [`OffsetBounds::deleted_end`].
    pub deleted_end: Offset,
    /// Whether the log ends below an offset that was committed. The leader then reserves nothing. It
    /// is treated like a broker that has lost writes in a restart.
    pub lacks_committed: bool,
    /// The leader's wall clock, in Unix milliseconds.
    pub time_ms: i64,
}
