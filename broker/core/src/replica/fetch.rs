//! What a follower and its leader tell each other.
//!
//! A follower asks from its log's end on and names the epoch of its last record (KIP-320). Where the
//! leader's log has the end of that epoch elsewhere, it answers that instead of records, and the
//! follower cuts its log there (KIP-101, KIP-279).

use std::collections::VecDeque;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_log::{Log, LogError, LogView};
use headwater_record::{Batch, LeaderEpoch, Offset};

/// What a follower asks its leader for, and how far it has got.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Fetch {
    /// The leadership that it follows.
    pub leader_epoch: LeaderEpoch,
    /// The first offset that it needs: where its log ends.
    pub from: Offset,
    /// The last epoch in its log; `None` if nothing was ever written to it.
    pub last_epoch: Option<LeaderEpoch>,
    /// Everything below is stored there as the durability class demands.
    pub stored_end: Offset,
    /// Its durable log start; `None` from brokers of feature level 6 and below.
    pub log_start: Option<Offset>,
    /// It refused to truncate to this offset, because it holds committed records from there on.
    pub refused_truncation: Option<Offset>,
    /// It is no replica any more, and asks only to learn that the leader holds its records.
    pub is_leaving: bool,
}

impl Fetch {
    /// What the leader of this log answers a follower that has other records below `from`, or that needs
    /// some that are not on the leader's disk any more; `None` if the follower's log leads up to this one.
    pub fn divergence(&self, log: &Log) -> Option<Diverged> {
        let known = self.last_epoch.and_then(|last| log.epoch_end(last));
        let starts = (log.log_start(), log.copy_start());
        self.compare(known, starts, log.end())
    }

    /// The same by what the leader's log shows.
    pub fn divergence_in(&self, view: &LogView) -> Option<Diverged> {
        let known = self.last_epoch.and_then(|last| view.epoch_end(last));
        let starts = (view.log_start(), view.copy_start());
        self.compare(known, starts, view.end())
    }

    /// `known`: the largest epoch of the leader's log at or below the follower's last, and its end.
    fn compare(
        &self,
        known: Option<(LeaderEpoch, Offset)>,
        (log_start, copy_start): (Offset, Offset),
        log_end: Offset,
    ) -> Option<Diverged> {
        let (epoch, end) = match (known, self.last_epoch) {
            _ if self.from < copy_start => (None, copy_start),
            (Some((epoch, end)), _) => (Some(epoch), end),
            // There is nothing in the follower's log that could differ.
            (None, None) => (None, log_end),
            (None, Some(_)) => (None, copy_start),
        };
        // A leader that does not know the follower's epoch cannot vouch for any of its records. Older followers cannot drop
        // their log at its end, and would ask the same for ever.
        let same = epoch == self.last_epoch || (epoch.is_none() && self.log_start.is_none());
        let agrees = same && (copy_start..=end).contains(&self.from);
        let differs = planted::instead(Bug::DivergenceIgnored, !agrees, self.from < copy_start);
        differs.then_some(Diverged {
            fetch: *self,
            epoch,
            end,
            log_start: log_start.min(copy_start),
            producers: Bytes::new(),
        })
    }

    /// Whether an answer to one is an answer to the other.
    pub fn is_same_request(&self, other: &Fetch) -> bool {
        (self.position(), self.is_leaving) == (other.position(), other.is_leaving)
    }

    /// What the answer depends on.
    pub(super) fn position(&self) -> (LeaderEpoch, Offset, Option<LeaderEpoch>) {
        (self.leader_epoch, self.from, self.last_epoch)
    }
}

/// The answer to a fetch of a log that leads up to the leader's.
#[derive(Clone, Debug)]
pub struct Records {
    /// The leadership that answers.
    pub leader_epoch: LeaderEpoch,
    /// Verified batches as they stand in the leader's log, from the offset that was asked for. None
    /// at its end.
    pub batches: VecDeque<Batch>,
    /// No record of them was appended later, by the leader's wall clock in milliseconds.
    pub append_time_ms: i64,
    /// The leader's.
    pub high_watermark: Offset,
    /// The leader's.
    pub log_start: Offset,
}

/// The answer to a fetch of a log that does not.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Diverged {
    /// What is answered.
    pub fetch: Fetch,
    /// The largest epoch in the leader's log at or below [`Fetch::last_epoch`]; `None` if all there are
    /// later.
    pub epoch: Option<LeaderEpoch>,
    /// That epoch's end offset on the leader, or the first offset that can be copied from it. Without an epoch the
    /// follower drops its log and begins anew there.
    pub end: Offset,
    /// The leader's log start, if copies begin later: what lies between the two is in the tier.
    pub log_start: Offset,
    /// The producer state at `end`, for a follower that begins anew there.
    pub producers: Bytes,
}

impl Diverged {
    /// The answer with the producer state, if the follower needs it. Blocking.
    pub fn with_producers(mut self, view: &LogView) -> Result<Diverged, LogError> {
        if self.epoch.is_none() {
            self.producers = view.copy_producers()?.into();
        }
        Ok(self)
    }
}
