//! The commit mark: the offset below which a replica never discards records.

use headwater_log::{CommitMark, Log, LogError};
use headwater_record::{LeaderEpoch, Offset};

use crate::limits::COMMIT_MARK_INTERVAL_MS;

/// The highest high watermark that this replica has seen, across restarts.
///
/// It only guards truncation and deletion. A restarted leader does not serve reads based on it,
/// because its disk may be an old copy.
pub(super) struct CommitTracker {
    mark: CommitMark,
    persisted: CommitMark,
    persisted_ms: Option<u64>,
    /// The mark before a recorded loss reset it. Cleared when a leader raises it again.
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
            persisted_ms: None,
            reset_from: None,
        }
    }

    pub(super) fn end(&self) -> Offset {
        self.mark.end
    }

    /// Starts a leader epoch. Returns whether the quorum has recorded a loss since the last one, which invalidates the mark.
    pub(super) fn enter_epoch(&mut self, epoch: LeaderEpoch, loss_epoch: LeaderEpoch) -> bool {
        let is_lost = self.mark.epoch < loss_epoch;
        if is_lost {
            self.reset_from = self.reset_from.or(Some(self.mark.end));
            self.mark.end = Offset::ZERO;
        }
        self.mark.epoch = epoch;
        is_lost
    }

    /// Returns the mark from before a loss, unless this replica has since led or been confirmed by
    /// a leader.
    pub(super) fn before_loss(&self, loss_epoch: LeaderEpoch) -> Option<Offset> {
        let unchanged = (self.mark.epoch < loss_epoch).then_some(self.mark.end);
        self.reset_from.or(unchanged)
    }

    pub(super) fn raise(&mut self, high_watermark: Offset) {
        self.reset_from = None;
        self.mark.end = self.mark.end.max(high_watermark);
    }

    /// A new epoch alone needs no write: an older epoch protects less, never more.
    pub(super) fn is_dirty(&self) -> bool {
        self.mark.end != self.persisted.end
    }

    pub(super) fn persist_if_due(&mut self, log: &Log, now_ms: u64) -> Result<(), LogError> {
        let is_due = |last_ms: u64| now_ms.saturating_sub(last_ms) >= COMMIT_MARK_INTERVAL_MS;
        if !self.is_dirty() || !self.persisted_ms.is_none_or(is_due) {
            return Ok(());
        }
        self.persisted_ms = Some(now_ms);
        self.persist(log)
    }

    /// On a full disk the mark stays dirty.
    pub(super) fn persist(&mut self, log: &Log) -> Result<(), LogError> {
        // Skip an unsynced log: a torn first mark would count as lost, and the log's unsynced end
        // then as damaged.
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
