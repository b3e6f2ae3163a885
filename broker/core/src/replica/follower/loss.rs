//! Decides what a follower does with a log from before the partition's last loss.
//!
//! A log holds more than its records: compaction, a coordinator's snapshot and a reset all derive
//! state from later records, and a truncation does not undo that. So a follower keeps such a log only
//! if it has no state of these kinds. Otherwise it copies the leader's log again. Until it has done
//! one or the other, the leader does not count it.

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::replica::fetch::FetchedRecords;
use crate::replica::local::LocalLog;

/// Whether the log has yet to apply the last loss.
///
/// The commit mark's epoch records that it has, but a crash can lose that write, and versions before
/// 0.3.0 did not always make it. So a log also counts as current if its replica is in sync or
/// eligible, or if it has an epoch from after the loss.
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

/// Whether a log from before the loss may stay, once it is a prefix of the leader's.
pub(super) fn may_keep_log(local: &LocalLog, leader: &FetchedRecords) -> bool {
    let log = &local.log;
    // A leader before version 0.2.0 does not report whether it has compacted.
    let has_policy = local.config.log.compaction.is_some();
    let has_leader_compacted = leader
        .referenced_end
        .map_or(has_policy, |end| end > Offset::ZERO);
    let is_compacted = has_leader_compacted || log.referenced_end() > Offset::ZERO;
    let starts_at_snapshot = local.config.starts_at_snapshot && log.log_start() > Offset::ZERO;
    // Without an epoch, the log is empty and has got its producer state from an earlier leader.
    let is_reset = log.last_epoch().is_none();
    !is_compacted && !starts_at_snapshot && !is_reset
}
