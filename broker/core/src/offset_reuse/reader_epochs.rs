//! Finds the offset at which a new leader's log departs from the one that a queue has read.
//!
//! It is not enough to check where the previous leader's epoch ends. An unclean election can bring
//! back an earlier leader, whose unreplicated records then replace newer records below that end. So
//! the queue compares the last few epochs of both logs.

use headwater_record::{LeaderEpoch, Offset};

use crate::epoch_history::EpochHistory;

/// A queue stores this many recent leader epochs of each partition, to find where a new leader's
/// log diverges from the log that the queue has read. If the logs diverged before the oldest stored
/// epoch, the queue may skip records that only the new leader has.
const RECENT_EPOCHS_MAX: usize = 8;

/// The most recent leader epochs of a leader's log with their start offsets, oldest first. The
/// final entry is that leader's own epoch.
pub type RecentEpochs = Vec<(LeaderEpoch, Offset)>;

pub fn recent_epochs(history: &EpochHistory) -> RecentEpochs {
    let mut epochs: RecentEpochs = history.newest_first().take(RECENT_EPOCHS_MAX).collect();
    epochs.reverse();
    epochs
}

/// Compares the epochs of two logs. Returns the first offset, at or after `log_start`, at which
/// they are known to differ.
pub(crate) fn divergence(
    old: &RecentEpochs,
    new: &RecentEpochs,
    log_start: Offset,
) -> Option<Offset> {
    let at =
        |epochs: &RecentEpochs, offset| Some(epochs.iter().rfind(|(_, start)| *start <= offset)?.0);
    let differs = |offset: &Offset| {
        at(old, *offset)
            .zip(at(new, *offset))
            .is_some_and(|(old, new)| old != new)
    };
    let starts = old
        .iter()
        .chain(new)
        .map(|(_, start)| log_start.max(*start));
    starts.filter(differs).min()
}
