//! Recovers the groups after the coordinator's log has lost committed records, through an unclean
//! election or damage.
//!
//! The remaining records may describe an older state than clients have seen. Offsets are kept.
//! Members are removed, because the group would otherwise issue epochs that clients have already
//! seen.

use super::coordinator::GroupCoordinator;
use super::key::GroupEpoch;
use super::state::Change;
use crate::coordinator::Loss;

impl GroupCoordinator<'_> {
    /// Removes the members of the groups that may have lost records. These removals are written
    /// after the point of the loss, so the next coordinator does not repeat them.
    pub(crate) fn recover_from(&mut self, loss: &Loss) {
        let epoch = GroupEpoch(self.outbox.end().get());
        let empty_since_ms = Some(self.context.now.wall_ms);
        let mut changes = Vec::new();
        for (key, group) in self.state.groups.after(None) {
            // A group may have lost records if its last record precedes the loss. If the replay has
            // skipped damaged records, every group is treated as affected: a skipped record may
            // have revoked a partition, and the group's later records may rely on that revocation.
            if loss.damage.is_some() || group.written_end <= loss.end {
                let removals = group.members.keys().cloned().map(Change::MemberRemoved);
                let emptied = removals.chain([Change::group(group.kind, epoch, empty_since_ms)]);
                changes.extend(emptied.map(|change| (key.clone(), change)));
            }
        }
        for (key, change) in changes {
            self.write(&key, change);
        }
    }
}
