//! Checks that neither a replica move nor an unclean election discards records that a running
//! broker holds.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, OUTCOMES_LEVEL, Partition};
use headwater_core::placement::Copies;
use headwater_log::{LogView, PartitionKey};

use super::history::holds;
use crate::cluster::simulation::Simulation;

impl Simulation {
    fn is_responsive(&mut self, broker: BrokerId) -> bool {
        self.machine_of(broker)
            .is_some_and(|id| self.serving(id).is_some() && self.remaining_pause_ms(id).is_none())
    }

    fn view_on(&mut self, broker: BrokerId, key: PartitionKey) -> Option<LogView> {
        let id = self.machine_of(broker)?;
        Some(self.serving(id)?.replicas.state(key)?.view.clone())
    }

    /// Checks that a partition still has a running replica after a move. Only a move that completes
    /// in the step that requested it is checked. During a longer one, a broker may stop right after
    /// it has reported that it is in sync.
    pub(super) fn check_running_replica_remains(
        &mut self,
        key: PartitionKey,
        before: &Partition,
        after: &Partition,
    ) {
        let is_immediate = before.moving_to.is_empty() && before.replicas != after.replicas;
        if !is_immediate
            || before.loss_epoch != after.loss_epoch
            || self.check.image.feature_level() < OUTCOMES_LEVEL
        {
            return;
        }
        // Find the in-sync replicas that the move has removed. Ignore an impaired broker, because a
        // lower minimum ISR size may have removed it from the ISR in the same step. Ignore a fenced
        // one too: its fencing in the same step has removed it, before the move has completed.
        let image = self.check.image.clone();
        let is_healthy = |id| {
            image
                .broker(id)
                .is_some_and(|it| it.impairment.is_none() && !it.fenced)
        };
        let mut removed = before
            .isr
            .iter()
            .filter(|id| !after.replicas.contains(id) && is_healthy(**id));
        assert!(
            !removed.any(|id| self.is_responsive(*id))
                || after.replicas.iter().any(|id| self.is_responsive(*id)),
            "{key:?} has given up a running replica for stopped ones: {after:?}"
        );
    }

    /// Checks that an unclean election picks the best copy: no live broker may hold the first
    /// committed batch that `elected` lacks.
    pub(in crate::cluster) fn check_best_copy_is_elected(
        &mut self,
        image: &Image,
        key: PartitionKey,
        elected: BrokerId,
    ) {
        let Some(partition) = image.partition(key).filter(|_| image.is_leaderless(key)) else {
            return;
        };
        let tier_end = partition.tier.map(|head| head.end).unwrap_or_default();
        let view = self.view_on(elected, key);
        let machine = self.machine_of(elected);
        let history = self.check.history(key);
        if history.is_abandoned || history.may_lose() || history.damaged_on == machine {
            return;
        }
        let missing = match &view {
            // This log may hold records that an earlier election discarded. The history has dropped
            // those records and their leader epochs, so it cannot be compared with this log.
            Some(view) if history.may_hold_lost_records(view) => None,
            Some(view) => history.first_missing(view, tier_end),
            None => history.last_guaranteed_batch(),
        };
        let Some(missing) = missing else { return };
        let offset = missing.header().base_offset;
        for broker in Copies::brokers_to_query(image) {
            let view = self.view_on(broker, key);
            assert!(
                !view.is_some_and(|view| view.local_start() <= offset && holds(&view, &missing)),
                "broker {elected} is to lead {key:?} without offset {offset}, which {broker} holds"
            );
        }
    }
}
