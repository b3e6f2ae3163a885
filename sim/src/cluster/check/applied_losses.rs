//! Checks that a replica applies each loss once: it does not copy its log twice for the same loss.

use headwater_core::node::PublishedState;
use headwater_core::replica::LogMatch;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(super) fn check_loss_is_applied_once(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        state: &PublishedState,
    ) {
        let broker = self.machine(id).broker;
        let Some(partition) = self.check.image.partition(key) else {
            return;
        };
        let loss_epoch = partition.loss_epoch;
        let is_current = state.role_epoch == partition.leader_epoch;
        let is_in_sync = broker.is_some_and(|it| partition.isr.contains(&it));
        // A power cut may take the commit mark, in which the replica notes that it has applied a loss.
        let may_have_forgotten = self.machine(id).power_loss_ends.contains_key(&key);
        let applied = &mut self.check.history(key).gaps.applied_losses;
        match state.log_match {
            // A new copy starts, for example after a move, and has applied no loss.
            _ if state.view.end() == Offset::ZERO => {
                applied.remove(&id);
            }
            LogMatch::Confirmed if is_current && is_in_sync => {
                applied.insert(id, loss_epoch);
            }
            // A log with an epoch from after the loss is copied again for another reason, which the
            // checks of compaction examine.
            LogMatch::MustCopyAgain if state.view.last_epoch().unwrap_or_default() < loss_epoch => {
                assert!(
                    applied.get(&id) != Some(&loss_epoch) || may_have_forgotten,
                    "{id} copies {key:?} again for the loss in epoch {loss_epoch:?}, which it has applied"
                );
            }
            _ => {}
        }
    }
}
