//! Plans and applies a follower's truncation after it diverges from the leader.

use headwater_log::LogError;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::replica::fetch::Diverged;
use crate::replica::local::LocalLog;

/// The outcome of comparing a follower's log with its leader's.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum LogMatch {
    /// The leader has not responded yet, or the follower is truncating.
    #[default]
    Unknown,
    /// The leader holds every record that this replica knows to be committed, or they are in the tier or deleted.
    Confirmed,
    /// The leader lacks committed records, and the quorum has recorded no loss. The follower keeps its log.
    LeaderMissingRecords {
        /// The first offset at which the logs differ.
        from: Offset,
        /// This replica's commit mark: the highest high watermark that it has seen.
        committed: Offset,
    },
    /// No truncation makes the logs match, so the follower must start again with an empty log. The
    /// possible causes are:
    ///
    /// - The partition has lost records, and the log may hold state that is derived from them.
    /// - It has missed tombstones that the leader has removed.
    MustCopyAgain,
    /// This replica was removed, and holds records that the leader lacks because the partition has
    /// lost them. Its log is not truncated, because it no longer follows the leader.
    HoldsLostRecords,
}

/// A planned truncation.
#[derive(Debug)]
pub(super) struct Truncation {
    pub(super) diverged: Diverged,
    /// The offset to truncate to.
    pub(super) end: Offset,
}

/// Whether a truncation would remove records that may have been committed before the partition's
/// last recorded loss. Until a leader has checked this log after the loss, every removed record
/// counts. The commit mark (the persisted high watermark) cannot rule any out, because it can lag
/// behind the commits.
pub(super) fn removes_lost_records(local: &LocalLog, diverged: &Diverged) -> bool {
    let from = first_difference(local, diverged).max(local.log.local_start());
    local.committed.is_outdated() && from < local.log.end()
}

/// Returns `from` if the follower can truncate its log to that offset, or else the reason why it
/// cannot.
pub(super) fn plan(local: &LocalLog, from: Offset) -> Result<Offset, LogMatch> {
    let committed = local.committed.end();
    if from < committed {
        Err(LogMatch::LeaderMissingRecords { from, committed })
    } else if from < local.log.local_start() {
        Err(planted::substitute(
            Bug::TruncationBelowStartIgnored,
            LogMatch::MustCopyAgain,
            LogMatch::Unknown,
        ))
    } else if from < local.log.referenced_end().min(local.log.end()) {
        planted::substitute(
            Bug::FollowerIgnoresLoss,
            Err(LogMatch::MustCopyAgain),
            Ok(from),
        )
    } else {
        Ok(from)
    }
}

/// Truncates the log to `end`. If the leader's log contains none of the follower's epochs, the
/// records before `end` are discarded too. They may differ from the leader's, and cannot be
/// compared because the leader has tiered or deleted its copies. Blocking.
pub(super) fn apply(
    local: &mut LocalLog,
    Truncation { diverged, end }: Truncation,
) -> Result<(), LogError> {
    local.log.truncate(end)?;
    local.lower_commit_to_end();
    let has_epochs = planted::substitute(
        Bug::UnknownEpochKeepsLog,
        local.log.last_epoch().is_some(),
        false,
    );
    let needs_reset = diverged.epoch.is_none() && (local.log.end() < end || has_epochs);
    if needs_reset {
        local.reset(diverged.log_start, end, &diverged.producers)?;
    }
    Ok(())
}

/// Returns an upper bound on the first diverging offset. The next fetch may find an earlier one.
pub(super) fn first_difference(local: &LocalLog, diverged: &Diverged) -> Offset {
    let Some(epoch) = diverged.epoch else {
        return diverged.end;
    };
    let log = &local.log;
    match log.epoch_end(epoch) {
        Some((local_epoch, end)) if local_epoch == epoch => end.min(diverged.end),
        // The follower's log does not contain the leader's epoch, only an earlier one. Truncate to
        // the end of that earlier epoch; the next fetch compares it with the leader's log.
        Some((_, end)) => end,
        // All local records are from later epochs.
        None => log.epochs_start().unwrap_or(log.local_start()),
    }
}
