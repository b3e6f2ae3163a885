//! The documented remedies for states that a cluster does not leave by itself. Each applies only
//! where an injected fault explains the state, so that it cannot hide a bug.

use std::sync::Arc;

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::limits::RECOVERY_LEADER_EPOCH_GAP;
use headwater_core::metadata::{
    AdminState, Broker, Command, Image, Partition, Rejected, Topic, TopicConfig, UpdateTopic,
};
use headwater_core::placement::{Copies, LastCopies, Operation, default_replacement};
use headwater_core::quorum::{Survivor, Voters};
use headwater_log::{Disk as _, Log, PartitionKey};

use super::{Action, CommandKind};
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Shuts down the machines of retired brokers, a little later.
    pub(in crate::cluster) fn remove_retired_machines(&mut self) {
        for id in self.machine_ids() {
            let broker = self.machine(id).broker;
            if broker.is_some_and(|it| self.check.image.is_retired(it)) && self.rng.below(4) == 0 {
                // The quorum's leader has appended the command itself.
                self.check
                    .counts
                    .count_command(CommandKind::RetireBroker, false);
                self.check
                    .counts
                    .count_command(CommandKind::RetireBroker, true);
                self.check.amnesiac.take_if(|it| *it == id);
                self.remove_machine(id);
            }
        }
        self.forget_deleted_damage();
    }

    /// Notices damaged replicas that were deleted by a move, or with their machine.
    fn forget_deleted_damage(&mut self) {
        for key in self.check.user_partitions() {
            if let Some(id) = self.check.history(key).damaged_on {
                let machine = self.machine(id);
                let has_log = machine.disk.exists(&Log::dir(key)).unwrap_or(true);
                if machine.is_removed || !has_log {
                    self.check.history(key).damaged_on = None;
                }
            }
        }
    }

    /// Returns the registered brokers whose disk is lost.
    pub(super) fn lost_brokers(&self) -> Vec<BrokerId> {
        // A machine may be lost before it has learnt its broker id.
        let machines = (0..self.machines.len()).map(MachineId);
        let removed = machines.filter(|id| self.machine(*id).is_removed);
        let names: Vec<String> = removed.map(|id| id.to_string()).collect();
        let brokers = self.check.image.brokers();
        let lost = brokers.filter(|it| names.contains(&it.node_name));
        lost.map(|it| it.id).collect()
    }

    pub(in crate::cluster) fn apply_remedies(&mut self) {
        let Some(id) = self.random_accepting_machine() else {
            return;
        };
        let (image, lost) = (self.check.image.clone(), self.lost_brokers());
        if image.is_cleanup_paused() {
            self.submit_command(id, Command::ResumeCleanup);
        }
        for broker in image.brokers() {
            let is_stuck =
                |(_, it): (PartitionKey, &Partition)| it.final_replicas().contains(&broker.id);
            if lost.contains(&broker.id) {
                self.replace_lost_broker(id, &image, broker.id);
            } else if broker.admin_state == AdminState::Drained
                || (broker.admin_state == AdminState::Leaving
                    && image.all_partitions().any(is_stuck))
            {
                // A decommission stops if its moves are cancelled, or were never proposed.
                self.submit_operation(id, Operation::Undrain(broker.id));
            }
        }
        for topic in image.topics() {
            // A recovery of the quorum leaves one replica, and keeps the topic's settings.
            let is_recovered = |it: &Partition| it.leader_epoch.0 >= RECOVERY_LEADER_EPOCH_GAP;
            let is_short =
                |it: &Partition| it.final_replicas().len() < topic.min_in_sync() as usize;
            let mut partitions = topic.partitions.iter();
            // A mirror cannot add partitions to a topic whose replication factor exceeds the number
            // of brokers. So reduce such a topic to one replica too.
            let blocks_mirror = topic.unpromoted_link().is_some()
                && topic.replication_factor as usize > image.remaining_brokers().count();
            if partitions.any(|it| is_recovered(it) && (is_short(it) || blocks_mirror)) {
                self.submit_command(id, reduce_to_one_replica(topic));
            }
        }
        for (key, partition) in image.all_partitions() {
            self.remedy_partition(id, &image, key, partition);
        }
        for id in self.machine_ids() {
            if self
                .serving(id)
                .is_some_and(|it| it.reconciler.unopened_count() > 0)
            {
                self.begin_shutdown(id);
            }
        }
    }

    fn replace_lost_broker(&mut self, id: MachineId, image: &Image, old: BrokerId) {
        let new = default_replacement(image, old).or_else(|| self.random_broker());
        let last_copies = if image.last_copies_on(old).is_empty() {
            LastCopies::Reject
        } else if self.are_all_disks_live(image) {
            LastCopies::Abandon
        } else {
            LastCopies::Keep
        };
        let operation = Operation::Replace {
            old,
            new,
            last_copies,
        };
        let is_short = matches!(
            operation.clone().plan(image, &Copies::default()),
            Err(Rejected::TooFewBrokersLeft { .. })
        );
        let is_ready = |id: MachineId| {
            let broker = self.machine(id).broker.and_then(|it| image.broker(it));
            broker.is_some_and(Broker::accepts_replicas)
        };
        if is_short && self.machine_ids().into_iter().all(is_ready) {
            return self.add_machine();
        }
        self.submit_operation(id, operation);
    }

    /// Whether every broker is either live or lost for good. An operator accepts no loss of records
    /// while a broker that may hold them can still return.
    fn are_all_disks_live(&self, image: &Image) -> bool {
        let lost = self.lost_brokers();
        image
            .brokers()
            .all(|broker| !broker.fenced || lost.contains(&broker.id))
    }

    fn remedy_partition(
        &mut self,
        id: MachineId,
        image: &Image,
        key: PartitionKey,
        partition: &Partition,
    ) {
        let Some(topic) = image.topic_by_id(TopicId(key.topic)) else {
            return;
        };
        let history = self.check.history(key);
        let (is_abandoned, damaged_on) = (history.is_abandoned, history.damaged_on);
        let damaged = damaged_on.and_then(|it| self.machine(it).broker);
        let lost = self.lost_brokers();
        let mut complete = partition.isr.iter().chain(&partition.eligible);
        let has_complete_copy = complete.any(|it| !lost.contains(it) && Some(*it) != damaged);
        if is_abandoned || (damaged.is_some() && !has_complete_copy) {
            self.check
                .counts
                .count("topics deleted for lack of an intact replica");
            return self.submit_command(id, self.delete_topic_command(topic.id));
        }
        // With durability `replicated`, the longest log wins once every candidate has reported. A
        // later change to that durability starts no election.
        let is_automatic = !self.check.history(key).has_synced_commits
            && !partition.last_known.is_empty()
            && !partition.last_known.keys().any(|it| lost.contains(it))
            && partition.isr.len() + partition.eligible.len() == 0;
        if partition.leader.is_none()
            && !has_complete_copy
            && !is_automatic
            && self.are_all_disks_live(image)
        {
            let live = partition.replicas.iter().filter(|it| !lost.contains(it));
            if let Some(broker) = live.max_by_key(|it| partition.last_known.get(it)).copied() {
                let partition = key;
                self.submit_operation(id, Operation::ElectUncleanLeader { partition, broker });
            }
        }
    }

    /// Removes all other machines, recovers the quorum from one disk, and adds new machines.
    /// Clients keep running. Recovery from a stale disk or from the bucket is tested only by the
    /// seeds with disasters.
    pub(super) fn recover_quorum(&mut self, id: MachineId) {
        let has_quorum = self.metadata(id).is_some_and(|it| it.has_quorum());
        let machine = self.machine(id);
        let (Some(broker), true) = (machine.broker, has_quorum && !machine.may_disk_fail()) else {
            return;
        };
        let disk = machine.disk.snapshot();
        let survivor =
            Survivor::open(Arc::new(disk.clone())).expect("the quorum's log is readable");
        // Recover only from a survivor that has all committed metadata. Older metadata could bring
        // back a deleted topic, which the checker does not support. Compare digests as well as
        // revisions, because a former leader can reach the same revision with entries that were
        // never committed.
        let committed = &self.check.image;
        let digest = survivor.digests.get(&committed.revision());
        let is_current = survivor.image.revision() >= committed.revision()
            && digest.is_none_or(|it| *it == committed.digest());
        let Some(image) = survivor
            .image
            .clone()
            .into_recovered(broker)
            .ok()
            .filter(|_| is_current)
        else {
            return;
        };
        self.note(format_args!("{id} recovers the quorum"));
        self.check.counts.count("recoveries of the quorum");
        self.scenario
            .actions
            .retain(|it| *it != Action::RecoverQuorum);
        survivor
            .form_quorum(broker, &image)
            .expect("the disk is healthy");
        self.exit(id, Exit::Process);
        self.machine_mut(id).disk = disk;
        (self.check.amnesiac, self.check.membership_changed_ms) = (None, self.now_ms);
        self.check.voters = Voters::single(broker);
        for (key, _) in image.all_partitions() {
            self.check.history(key).accept_loss();
        }
        for other in self.machine_ids().into_iter().filter(|it| *it != id) {
            self.remove_machine(other);
            self.add_machine();
        }
    }
}

pub(in crate::cluster) fn reduce_to_one_replica(topic: &Topic) -> Command {
    let mut config = topic.config.clone();
    let minimum = TopicConfig {
        min_in_sync_replicas: Some(1),
        ..TopicConfig::default()
    };
    config.copy_settings(&["min_in_sync_replicas"], &minimum);
    Command::UpdateTopic(UpdateTopic {
        id: topic.id,
        expected_revision: topic.revision,
        partition_count: None,
        replication_factor: Some(1),
        assignments: Vec::new(),
        config,
    })
}
