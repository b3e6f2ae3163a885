//! The commit mark: the offset below which a replica never discards records.

use headwater_log::{CommitMark, Log, LogError};
use headwater_record::{LeaderEpoch, Offset};

use crate::limits::COMMIT_MARK_INTERVAL_MS;

/// Tracks the commit mark: the highest high watermark that this replica has seen, across restarts.
///
/// The mark is used only to prevent the truncation or deletion of committed records. A restarted
/// leader does not serve reads based on it, because the leader's disk may have been restored from
/// an old copy.
#[derive(Debug)]
pub(super) struct CommitTracker {
    mark: CommitMark,
    persisted: CommitMark,
    last_persisted_at_ms: Option<u64>,
    /// The offset that the mark had before a recorded data loss reset it. Cleared when the mark is
    /// next raised.
    reset_from: Option<Offset>,
}

impl CommitTracker {
    pub(super) fn from_log(log: &Log) -> CommitTracker {
        let persisted = log.commit_mark();
        let mark = CommitMark {
            end: persisted.end.max(log.local_start()),
            epoch: if persisted == CommitMark::default() {
                log.last_epoch().unwrap_or_default()
            } else {
                persisted.epoch
            },
        };
        CommitTracker {
            mark,
            persisted: mark,
            last_persisted_at_ms: None,
            reset_from: None,
        }
    }

    pub(super) fn end(&self) -> Offset {
        self.mark.end
    }

    /// Moves the mark to a new leader epoch. If the quorum has recorded a data loss since the
    /// mark's previous epoch, the mark is no longer valid and is reset. Returns whether that
    /// happened.
    pub(super) fn enter_epoch(&mut self, epoch: LeaderEpoch, loss_epoch: LeaderEpoch) -> bool {
        let is_lost = self.mark.epoch < loss_epoch;
        if is_lost {
            self.reset_from = self.reset_from.or(Some(self.mark.end));
            self.mark.end = Offset::ZERO;
        }
        self.mark.epoch = epoch;
        is_lost
    }

    /// Returns the offset that the mark had before the data loss at `loss_epoch`. Returns `None` if
    /// there was no such loss, or if this replica has since been the leader or had its log
    /// confirmed by a leader.
    pub(super) fn before_loss(&self, loss_epoch: LeaderEpoch) -> Option<Offset> {
        let unchanged = (self.mark.epoch < loss_epoch).then_some(self.mark.end);
        self.reset_from.or(unchanged)
    }

    /// Whether a recorded loss of committed records has reset the commit mark, and no leader has
    /// confirmed this log since.
    pub(super) fn is_reset(&self) -> bool {
        self.reset_from.is_some()
    }

    pub(super) fn raise(&mut self, high_watermark: Offset) {
        self.reset_from = None;
        self.mark.end = self.mark.end.max(high_watermark);
    }

    /// Whether the mark's offset differs from the persisted one. A change of epoch alone needs no
    /// write. With an outdated epoch on disk, the mark can only be reset more readily, and never
    /// protects records that it should not.
    ///
    /// A reset is not written until the mark is raised again. A restart would take the local start
    /// for a mark of the new epoch, although the records below it may be lost.
    pub(super) fn is_dirty(&self) -> bool {
        self.reset_from.is_none() && self.mark.end != self.persisted.end
    }

    pub(super) fn persist_if_due(&mut self, log: &Log, now_ms: u64) -> Result<(), LogError> {
        let is_due = |last_ms: u64| now_ms.saturating_sub(last_ms) >= COMMIT_MARK_INTERVAL_MS;
        if !self.is_dirty() || !self.last_persisted_at_ms.is_none_or(is_due) {
            return Ok(());
        }
        self.last_persisted_at_ms = Some(now_ms);
        self.persist(log)
    }

    /// Writes the mark to disk if it has changed. If the disk is full, the mark stays dirty and no
    /// error is returned.
    pub(super) fn persist(&mut self, log: &Log) -> Result<(), LogError> {
        // Do not write a mark for a log that has never been synced. If that first write were torn,
        // recovery would treat the mark as lost, and would then report the log's unsynced tail as
        // damage.
        if !self.is_dirty() || log.synced_end() == Offset::ZERO {
            return Ok(());
        }
        match log.write_commit_mark(self.mark) {
            Ok(()) => self.persisted = self.mark,
            Err(error) if error.is_full() => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
