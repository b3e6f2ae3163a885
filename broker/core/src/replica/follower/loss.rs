//! Decides what a follower does with a log that predates the partition's last loss of records.
//!
//! A log can hold state that was derived from the lost records: the results of compaction, a log
//! start at a coordinator's snapshot, or the producer state received in a reset. A truncation does
//! not undo such state. So the follower keeps its log only if the log has none of it, and otherwise
//! copies the leader's log again. Until the log is confirmed or replaced, the leader does not count
//! the follower towards commits.

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::replica::fetch::FetchedRecords;
use crate::replica::local::LocalLog;

/// Whether the log must still be checked against a leader's log, because the partition has lost
/// records.
///
/// A completed check is noted in the commit mark (the persisted high watermark and its epoch). But
/// a crash can lose that write, and versions before 0.3.0 did not always write it. So a log also
/// counts as checked if its replica is in sync or eligible for election, or if the log has an epoch
/// from after the loss.
pub(super) fn is_unapplied(local: &LocalLog, is_electable: bool) -> bool {
    let log = &local.log;
    planted::substitute(
        Bug::FollowerIgnoresLoss,
        local.committed.is_outdated(),
        false,
    ) && !is_electable
        && log.last_epoch().unwrap_or_default() < local.loss_epoch
        && log.end() > Offset::ZERO
}

/// Whether the follower may keep a log that predates a loss of records. Call it once the log is a
/// prefix of the leader's log.
pub(super) fn may_keep_log(local: &LocalLog, leader: &FetchedRecords) -> bool {
    let log = &local.log;
    // A leader before version 0.2.0 does not report whether it has compacted.
    let has_policy = local.config.log.compaction.is_some();
    let has_leader_compacted = leader
        .referenced_end
        .map_or(has_policy, |end| end > Offset::ZERO);
    let is_compacted = has_leader_compacted || log.referenced_end() > Offset::ZERO;
    let starts_at_snapshot = local.config.starts_at_snapshot && log.log_start() > Offset::ZERO;
    // A log without any epoch was reset: it is empty, and an earlier leader supplied its producer
    // state. That state may describe lost records.
    let is_reset = log.last_epoch().is_none();
    !is_compacted && !starts_at_snapshot && !is_reset
}
