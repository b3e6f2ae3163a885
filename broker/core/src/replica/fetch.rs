//! The fetch protocol between a follower and its leader.
//!
//! A follower fetches from its log end and sends the epoch of its last record (KIP-320). If that
//! epoch ends earlier in the leader's log, the leader returns that offset instead of records, and
//! the follower truncates to it (KIP-101, KIP-279).

use std::collections::VecDeque;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_log::{Log, LogError, LogView};
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset};

/// A follower's fetch request, which also reports its progress.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Fetch {
    /// The leader epoch that the follower is in.
    pub leader_epoch: LeaderEpoch,
    /// The follower's log end.
    pub fetch_offset: Offset,
    /// The last epoch in the follower's log, or `None` if nothing was ever written.
    pub last_epoch: Option<LeaderEpoch>,
    /// The follower has stored everything below this offset as the durability class requires.
    pub stored_end: Offset,
    /// The follower's durable log start. `None` from brokers of feature level 6 and below.
    pub log_start: Option<Offset>,
    /// Set if the follower refused to truncate to this offset, because it holds committed records
    /// at or after the offset.
    pub rejected_truncation: Option<Offset>,
    /// Whether the follower fetches only to learn whether the leader has the follower's records. A
    /// follower does so before it may have to discard its log: when it is no longer a replica, or
    /// when the partition has lost committed records.
    pub is_leaving: bool,
    /// The follower lets tombstones below this offset be removed.
    pub local_tombstone_removal_offset: Offset,
}

impl Fetch {
    /// Whether the follower will fetch again when its pending sync completes.
    pub fn awaits_sync(&self) -> bool {
        !self.is_leaving && self.stored_end < self.fetch_offset
    }

    /// Compares the fetch with the leader's log. Returns a divergence if the follower has different
    /// records below the fetch offset, or needs records that are no longer on the leader's disk.
    /// `None` means that the follower's log is a prefix of the leader's.
    pub fn divergence(&self, log: &Log) -> Option<Diverged> {
        let epoch_end = self.last_epoch.and_then(|last| log.epoch_end(last));
        let starts = (log.log_start(), log.copy_start());
        self.compare(epoch_end, starts, log.end())
    }

    /// Like [`Fetch::divergence`], for a view of the leader's log.
    pub fn divergence_in(&self, view: &LogView) -> Option<Diverged> {
        let epoch_end = self.last_epoch.and_then(|last| view.epoch_end(last));
        let starts = (view.log_start(), view.copy_start());
        self.compare(epoch_end, starts, view.end())
    }

    /// Implements the divergence check. `epoch_end` is the largest epoch in the leader's log that
    /// is at or below the follower's last epoch, with its end offset. `copy_start` is the first
    /// offset that the leader can replicate.
    fn compare(
        &self,
        epoch_end: Option<(LeaderEpoch, Offset)>,
        (log_start, copy_start): (Offset, Offset),
        log_end: Offset,
    ) -> Option<Diverged> {
        let (epoch, end) = match (epoch_end, self.last_epoch) {
            _ if self.fetch_offset < copy_start => (None, copy_start),
            (Some((epoch, end)), _) => (Some(epoch), end),
            // The follower's log is empty, so nothing can differ.
            (None, None) => (None, log_end),
            (None, Some(_)) => (None, copy_start),
        };
        // If the leader's log does not contain the follower's last epoch, the leader cannot confirm
        // any of the follower's records, so the logs count as diverged. Followers of older
        // versions, which send no `log_start`, are exempt if the leader has only later epochs: they
        // cannot reset their log at its end offset, and would repeat the same fetch forever.
        let is_exempt =
            planted::substitute(Bug::UnknownEpochKeepsLog, self.log_start.is_none(), true);
        let same_epoch = epoch == self.last_epoch || (epoch.is_none() && is_exempt);
        let is_prefix = same_epoch && (copy_start..=end).contains(&self.fetch_offset);
        planted::substitute(
            Bug::DivergenceIgnored,
            !is_prefix,
            self.fetch_offset < copy_start,
        )
        .then_some(Diverged {
            fetch: *self,
            epoch,
            end,
            log_start: log_start.min(copy_start),
            producers: Bytes::new(),
        })
    }

    /// Whether the two fetches are equivalent, so that a response to one is also a valid response
    /// to the other.
    pub fn is_same_request(&self, other: &Fetch) -> bool {
        (self.position(), self.is_leaving) == (other.position(), other.is_leaving)
    }

    /// Returns the fields that determine the response.
    pub(super) fn position(&self) -> (LeaderEpoch, Offset, Option<LeaderEpoch>) {
        (self.leader_epoch, self.fetch_offset, self.last_epoch)
    }
}

/// The response to a follower whose log is a prefix of the leader's.
#[derive(Clone, Debug)]
pub struct FetchedRecords {
    /// The responding leader's epoch.
    pub leader_epoch: LeaderEpoch,
    /// Verified batches, exactly as in the leader's log, from the fetch offset on. Empty at the log
    /// end.
    pub batches: VecDeque<Batch>,
    /// Upper bound on the batches' append times, by the leader's wall clock.
    pub append_time_ms: i64,
    /// Pairs of an offset and the time at which the leader appended it. They are sent only if the
    /// batches were appended over so long a time that one upper bound for all of them would be too
    /// imprecise.
    pub append_markers: Vec<(Offset, i64)>,
    /// The leader's high watermark.
    pub high_watermark: Offset,
    /// The leader's log start.
    pub log_start: Offset,
    /// Tombstones below this offset may be removed, and may be missing from `batches`.
    pub tombstone_removal_offset: Offset,
    /// The leader's [`Log::referenced_end`]. `None` from brokers before version 0.2.0.
    pub referenced_end: Option<Offset>,
}

impl FetchedRecords {
    /// If compaction may have changed this batch, returns the value to which the follower must
    /// raise its [`Log::referenced_end`] before it appends the batch.
    pub(super) fn referenced_end_for(&self, header: &BatchHeader) -> Option<Offset> {
        let has_gaps = header.is_filler() || header.has_gaps();
        self.referenced_end
            .or(has_gaps.then_some(self.high_watermark))
            .filter(|end| header.base_offset < *end)
    }

    pub fn batch_bytes(&self) -> usize {
        self.batches.iter().map(|batch| batch.bytes().len()).sum()
    }
}

/// The response to a follower whose log diverges from the leader's.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Diverged {
    /// The request that this responds to.
    pub fetch: Fetch,
    /// The largest epoch in the leader's log at or below [`Fetch::last_epoch`], or `None` if all
    /// are later or the fetch offset is below the first offset that the leader can replicate.
    pub epoch: Option<LeaderEpoch>,
    /// The offset at which `epoch` ends in the leader's log. If `epoch` is `None`, this is instead
    /// the first offset that the leader can replicate, and the follower resets its log to this
    /// offset.
    pub end: Offset,
    /// The leader's log start. If the first offset that the leader can replicate is higher, the
    /// records in between are in the tier.
    pub log_start: Offset,
    /// The producer state at `end`, for a follower that resets its log there.
    pub producers: Bytes,
}

impl Diverged {
    /// Adds the producer state if the follower needs it. Blocking.
    pub fn with_producers(mut self, view: &LogView) -> Result<Diverged, LogError> {
        if self.epoch.is_none() {
            self.producers = view.copy_producers()?.into();
        }
        Ok(self)
    }
}
