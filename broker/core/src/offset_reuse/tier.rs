//! Detects that a new leader's log disagrees with the tier, after a loss that has left no gap.

use std::ops::Range;

use headwater_log::Log;
use headwater_record::{LeaderEpoch, Offset};

/// An unclean election, after which the tier may hold different records than the leader's log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UncleanElection {
    /// The leader epoch that the election started.
    pub loss_epoch: LeaderEpoch,
    /// The leader epoch of the tier's head.
    pub tier_epoch: LeaderEpoch,
    /// The leader epoch of the tier's last record, if the head has it.
    pub record_epoch: Option<LeaderEpoch>,
}

impl UncleanElection {
    /// Whether the elected `log` may hold other records than the tier, which has the offsets
    /// `in_tier`. A former leader that this replica never fetched from may have committed and
    /// uploaded different records at the same offsets.
    ///
    /// A conflict is detected by the leader epoch of the tier's last record. `committed`, the
    /// replica's commit mark from before the loss, is only a fallback: it may lag, and an earlier
    /// loss may have discarded records below it. An empty tier conflicts with no log.
    pub(crate) fn conflicts(&self, log: &Log, in_tier: &Range<Offset>, committed: Offset) -> bool {
        let tier_end = in_tier.end;
        let holds_last_record = |epoch| {
            let end = log.epoch_end(epoch);
            end.is_some_and(|(found, end)| found == epoch && tier_end <= end)
        };
        let continues_with_earlier = |epoch| {
            let end = log.epoch_end(epoch);
            end.is_some_and(|(found, end)| found < epoch && tier_end < end)
        };
        let may_differ = match self.record_epoch {
            Some(epoch) if log.local_start() < tier_end => !holds_last_record(epoch),
            Some(epoch) => log.local_start() == tier_end && continues_with_earlier(epoch),
            None => !in_tier.is_empty() && committed < tier_end,
        };
        log.last_epoch() < Some(self.tier_epoch) && may_differ
    }
}

/// Whether the log has an open transaction that starts below `tier_end`. Records are uploaded only
/// after their transaction's marker, so the log must have lost that marker. Below feature level 14,
/// this is the only sign that a partition's only replica has lost records.
pub(crate) fn has_open_transaction_below(log: &Log, tier_end: Offset) -> bool {
    let oldest_open = log.transactions().oldest_first().next();
    oldest_open.is_some_and(|open| open.first_offset < tier_end)
}
