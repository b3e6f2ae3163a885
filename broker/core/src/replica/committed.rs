//! The commit mark: the offset below which a replica never discards records.

use headwater_log::{CommitMark, Log, LogError};
use headwater_record::{LeaderEpoch, Offset};

use crate::limits::COMMIT_MARK_INTERVAL_MS;

/// Tracks the commit mark: the highest high watermark that this replica has seen, across restarts.
///
/// The mark is used only to prevent the truncation or deletion of committed records, and to notice
/// that the disk has lost some. A restarted leader does not serve reads based on it, because the
/// leader's disk may have been restored from an old copy.
///
/// The mark also stores a leader epoch, which shows whether this log has been checked since the
/// partition last lost records. The stored epoch advances past the loss only once a new leader has
/// confirmed this log. Until then, the log may still hold records that the partition has given up.
#[derive(Debug)]
pub(super) struct CommitTracker {
    mark: CommitMark,
    /// The mark on disk: the value last written, or else the value read when the log was opened.
    persisted: CommitMark,
    last_persisted_at_ms: Option<u64>,
    /// Whether the partition has lost records since the mark was last raised. Records below the
    /// mark may be among the lost ones, so the mark then does not prevent a truncation.
    is_outdated: bool,
    /// Whether the persisted mark is invalid, and must be replaced even by a lower or equal one.
    must_persist: bool,
}

impl CommitTracker {
    pub(super) fn from_log(log: &Log) -> CommitTracker {
        let stored = log.commit_mark();
        let persisted = CommitMark {
            end: stored.end.max(log.local_start()),
            epoch: if stored == CommitMark::default() {
                log.last_epoch().unwrap_or_default()
            } else {
                stored.epoch
            },
        };
        CommitTracker {
            mark: CommitMark {
                end: persisted.end.min(log.end()),
                ..persisted
            },
            persisted,
            last_persisted_at_ms: None,
            is_outdated: false,
            must_persist: false,
        }
    }

    /// Returns the offset below which the log must not be truncated.
    pub(super) fn end(&self) -> Offset {
        if self.is_outdated {
            Offset::ZERO
        } else {
            self.mark.end
        }
    }

    /// Returns the mark's offset, even if the partition has lost records since.
    pub(super) fn last_known_end(&self) -> Offset {
        self.mark.end
    }

    /// Whether the disk has lost committed records without anyone noticing: the persisted mark is
    /// beyond `log_end`, and no recorded loss explains that. This happens, for example, if a volume
    /// drops unsynced writes while its host keeps running.
    pub(super) fn exceeds(&self, log_end: Offset) -> bool {
        !self.must_persist && !self.is_outdated && self.persisted.end > log_end
    }

    /// Sets the epoch of a follower's mark. Returns whether the mark is outdated, which means that
    /// the partition has lost records since the mark was last raised. It stays outdated until it is
    /// raised again.
    pub(super) fn follow(&mut self, epoch: LeaderEpoch, loss_epoch: LeaderEpoch) -> bool {
        self.is_outdated |= self.mark.epoch < loss_epoch;
        self.mark.epoch = epoch;
        self.is_outdated
    }

    /// Sets the epoch of a leader's mark. After a loss of records, a follower's mark is outdated
    /// until a leader confirms its log. A leader's mark is valid at once, because all replicas copy
    /// the leader's log.
    pub(super) fn lead(&mut self, epoch: LeaderEpoch, loss_epoch: LeaderEpoch) {
        self.must_persist |= self.is_outdated || self.mark.epoch < loss_epoch;
        self.is_outdated = false;
        self.mark.epoch = epoch;
    }

    /// Returns the offset that the mark had before the data loss at `loss_epoch`. Returns `None` if
    /// there was no such loss, or if this replica has since been the leader or had its log
    /// confirmed by a leader.
    pub(super) fn before_loss(&self, loss_epoch: LeaderEpoch) -> Option<Offset> {
        (self.is_outdated || self.mark.epoch < loss_epoch).then_some(self.mark.end)
    }

    /// Whether the partition has lost committed records, and no leader has confirmed this log since.
    pub(super) fn is_outdated(&self) -> bool {
        self.is_outdated
    }

    pub(super) fn raise(&mut self, high_watermark: Offset) {
        self.must_persist |= self.is_outdated;
        self.mark.end = self.end().max(high_watermark);
        self.is_outdated = false;
    }

    /// Lowers the mark to `log_end`, because the records beyond that offset are given up. If the
    /// mark on disk is higher, it must be written again.
    pub(super) fn lower(&mut self, log_end: Offset) {
        self.mark.end = self.mark.end.min(log_end);
        self.must_persist |= self.persisted.end > log_end;
    }

    /// Whether the mark must be written. If only its epoch has changed, a write is needed only
    /// after a loss of records. Otherwise the old epoch can stay on disk: at worst, a restarted
    /// replica treats the mark as outdated, and an outdated mark blocks no truncation.
    pub(super) fn is_dirty(&self) -> bool {
        !self.is_outdated && (self.must_persist || self.mark.end > self.persisted.end)
    }

    pub(super) fn persist_if_due(&mut self, log: &Log, now_ms: u64) -> Result<(), LogError> {
        let is_due = |last_ms: u64| now_ms.saturating_sub(last_ms) >= COMMIT_MARK_INTERVAL_MS;
        if !self.is_dirty() || !(self.must_persist || self.last_persisted_at_ms.is_none_or(is_due))
        {
            return Ok(());
        }
        self.last_persisted_at_ms = Some(now_ms);
        self.persist(log)
    }

    /// Writes the mark to disk if it has changed. If the disk is full, the mark stays dirty and no
    /// error is returned.
    pub(super) fn persist(&mut self, log: &Log) -> Result<(), LogError> {
        if !self.is_dirty() {
            return Ok(());
        }
        // Do not write the first mark for a log that has never been synced. If that write were torn,
        // recovery would treat the mark as lost, and would then report the log's unsynced tail as
        // damage.
        if log.synced_end() == Offset::ZERO && log.commit_mark() == CommitMark::default() {
            self.must_persist &= log.end() > Offset::ZERO;
            return Ok(());
        }
        match log.write_commit_mark(self.mark) {
            Ok(()) => {
                self.persisted = self.mark;
                self.must_persist = false;
            }
            Err(error) if error.is_full() => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
