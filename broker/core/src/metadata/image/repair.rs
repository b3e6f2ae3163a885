//! Takes faulty replicas offline and brings them back.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::Image;
use super::elections::ElectionSettings;
use crate::ids::{BrokerId, TopicId};
use crate::limits::REPLICA_REPORTS_PER_COMMAND_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::entities::Partition;
use crate::metadata::feature_level::{OUTCOMES_LEVEL, RECOVERY_LEVEL, REPAIR_LEVEL};
use crate::metadata::rejected::Rejected;
use crate::metadata::repair::{RepairAction, ReplicaHealth, ReportReplicas};

/// Number of other replicas that must be in sync before a damaged replica is discarded. If the
/// partition has fewer other replicas, all of them must be in sync, except those that a move removes.
const IN_SYNC_PEERS_TO_DISCARD: usize = 2;

impl Image {
    /// Returns the next repair step for `broker`'s replica, given its `condition`, or `None` if
    /// there is nothing to do yet.
    ///
    /// A damaged replica still holds most records and accepts new ones. So it stays in the ISR
    /// until enough other replicas are in sync, and at least one of them has no recorded damage.
    ///
    /// Until then, a damaged leader yields the leadership to an intact replica. If some replica is
    /// catching up, it may need the records that are damaged on the leader. In that case the leader
    /// yields even to another damaged replica, whose damage may be elsewhere.
    pub fn next_repair_step(
        &self,
        key: PartitionKey,
        broker: BrokerId,
        condition: ReplicaHealth,
    ) -> Option<RepairAction> {
        let partition = self.partition(key)?;
        let is_offline = partition.offline.contains(&broker);
        let is_recorded = partition.damaged.contains(&broker);
        if condition == ReplicaHealth::Healthy {
            let clear = is_recorded.then_some(RepairAction::Record);
            let can_confirm = partition.moving_to.contains(&broker)
                && partition.leader.is_some()
                && partition.is_move_caught_up()
                && self.feature_level >= OUTCOMES_LEVEL;
            let confirm = can_confirm.then_some(RepairAction::ConfirmMove);
            return is_offline
                .then_some(RepairAction::BringOnline)
                .or(clear)
                .or(confirm);
        }
        let is_too_old = |level| level < REPAIR_LEVEL;
        if !partition.replicas.contains(&broker)
            || self.brokers().any(|it| is_too_old(it.feature_level_max))
        {
            return None;
        }
        let count_usable_peers = |brokers: &[BrokerId]| {
            let is_live = |id| self.broker(id).is_some_and(|registered| !registered.fenced);
            let is_usable_peer =
                |id| id != broker && is_live(id) && !partition.offline.contains(&id);
            brokers.iter().filter(|id| is_usable_peer(**id)).count()
        };
        let in_sync_peer_count = count_usable_peers(&partition.isr);
        if condition == ReplicaHealth::OpenFailed {
            let has_successor = in_sync_peer_count + count_usable_peers(&partition.eligible) > 0;
            return (has_successor && !is_offline).then_some(RepairAction::TakeOffline);
        }
        let mut damaged_in_sync = partition.damaged.clone();
        damaged_in_sync.retain(|id| partition.isr.contains(id));
        let has_intact_peer = in_sync_peer_count > count_usable_peers(&damaged_in_sync);
        // Avoid a deadlock if this damaged replica is the target of a move: the move may be waiting
        // for the repair. The repair must then not wait for the replicas that the move removes,
        // which may never catch up.
        let mut other_targets = partition.moving_to.iter().filter(|id| **id != broker);
        let may_block_move = partition.moving_to.contains(&broker)
            && other_targets.all(|id| partition.isr.contains(id))
            && self.moves_need_confirmation();
        let required_count = (partition.replicas.len() - 1).clamp(1, IN_SYNC_PEERS_TO_DISCARD);
        let has_enough_in_sync_peers =
            has_intact_peer && (in_sync_peer_count >= required_count || may_block_move);
        let is_healthy = |id| {
            self.broker(id)
                .is_some_and(|registered| !registered.is_impaired())
        };
        let mut out_of_sync = partition
            .replicas
            .iter()
            .filter(|id| !partition.isr.contains(id));
        let any_catching_up =
            out_of_sync.any(|id| is_healthy(*id) && count_usable_peers(&[*id]) > 0);
        let can_yield = partition.leader == Some(broker) && in_sync_peer_count > 0;
        // A coordinator replays its whole log, so one damaged batch in the groups topic would stop
        // all its groups.
        let blocks_groups = self.groups_topic() == Some(TopicId(key.topic))
            && has_intact_peer
            && self.feature_level >= OUTCOMES_LEVEL;
        // Yield the leadership only to a peer that an election ranks at least as high as this
        // replica. Otherwise the next election would hand the leadership back.
        let live = self.live_brokers();
        let has_successor = self
            .intact_peers(partition, broker)
            .any(|id| live.contains(id) && live.rank(id) <= live.rank(broker));
        match (is_offline, has_enough_in_sync_peers) {
            (false, false) if can_yield && (any_catching_up || blocks_groups || has_successor) => {
                Some(RepairAction::YieldLeadership)
            }
            (false, false) => (!is_recorded && self.feature_level >= OUTCOMES_LEVEL)
                .then_some(RepairAction::Record),
            (false, true) => Some(RepairAction::TakeOffline),
            (true, true) => Some(RepairAction::Discard),
            (true, false) => Some(RepairAction::BringOnline),
        }
    }

    /// Returns the other in-sync replicas without recorded damage. Below [`RECOVERY_LEVEL`] it
    /// returns none, because an older quorum leader might not pass the leadership to them.
    pub(crate) fn intact_peers(
        &self,
        partition: &Partition,
        broker: BrokerId,
    ) -> impl Iterator<Item = BrokerId> {
        partition.isr.iter().copied().filter(move |id| {
            self.feature_level >= RECOVERY_LEVEL && *id != broker && !partition.damaged.contains(id)
        })
    }

    pub(super) fn report_replicas(&mut self, report: &ReportReplicas) -> Result<Applied, Rejected> {
        if report.conditions.len() > REPLICA_REPORTS_PER_COMMAND_MAX {
            return Err(Rejected::LimitExceeded {
                what: "replicas in one command".into(),
                limit: REPLICA_REPORTS_PER_COMMAND_MAX as u64,
                remedy: "send several commands".into(),
            });
        }
        // Called only for its error, which rejects a report from an earlier registration of the
        // broker.
        self.is_fenced(report.broker)?;
        let broker = report.broker.broker;
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let records_damage = self.feature_level >= OUTCOMES_LEVEL;
        let mut confirmed = BTreeSet::new();
        let mut applied = Applied::NoChange;
        for &(key, condition) in &report.conditions {
            let step = self.next_repair_step(key, broker, condition);
            let Some(step) = step.filter(|step| *step != RepairAction::Discard) else {
                continue;
            };
            if step == RepairAction::ConfirmMove {
                confirmed.insert(key);
            }
            let topic = self.topic_mut(TopicId(key.topic));
            let topic = Arc::make_mut(topic.expect("the partition exists"));
            let settings = ElectionSettings::of(topic, durability);
            let partition = topic.partitions.get_mut(key.index as usize);
            partition
                .expect("the partition exists")
                .change(|partition| {
                    partition.damaged.retain(|id| *id != broker);
                    if condition == ReplicaHealth::Damaged && records_damage {
                        partition.damaged.push(broker);
                        partition.damaged.sort();
                    }
                    match step {
                        RepairAction::YieldLeadership => {
                            partition.elect_other_in_sync_replica(&live)
                        }
                        RepairAction::TakeOffline => {
                            let leader_epoch = partition.leader_epoch;
                            partition.offline.push(broker);
                            partition.offline.sort();
                            partition.isr.retain(|id| *id != broker);
                            partition.eligible.retain(|id| *id != broker);
                            partition.elect(&live, settings);
                            // Start a new epoch even if the leader stays. Before the damaged
                            // replica discards its log, it needs a fetch response in a new epoch,
                            // as proof that its leader is still running.
                            if records_damage && partition.leader_epoch == leader_epoch {
                                partition.leader_epoch.0 += 1;
                            }
                        }
                        RepairAction::BringOnline => {
                            partition.offline.retain(|id| *id != broker);
                            // The replica may have been discarded and rebuilt, so bump the leader epoch
                            // to make the leader forget the progress that it recorded for the replica.
                            partition.leader_epoch.0 +=
                                planted::substitute(Bug::RepairKeepsEpoch, 1, 0);
                        }
                        RepairAction::Record
                        | RepairAction::ConfirmMove
                        | RepairAction::Discard => {}
                    }
                });
            applied = Applied::ReplicasReported;
        }
        if !confirmed.is_empty() {
            self.confirm_moves(&confirmed);
        }
        Ok(applied)
    }
}
