//! Passes changes of the metadata and the replicas to the tier's checks.

use headwater_core::ids::TopicId;
use headwater_core::metadata::{EffectiveConfig, Image};
use headwater_core::node::PublishedState;
use headwater_core::replica::{Input, TierView};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::Retention;

use super::TierWorld;
use super::check::History;
use crate::cluster::BUILT_IN_DEFAULTS;
use crate::cluster::machine::MachineId;
use crate::cluster::process::ProcessId;
use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(super) fn tier_and_history(&mut self, key: PartitionKey) -> (&mut TierWorld, History<'_>) {
        let history = History::of(self.check.history(key));
        (self.tier.as_mut().expect("the run has a tier"), history)
    }

    /// Checks the heads in which the newest image differs from `before`.
    pub(in crate::cluster) fn observe_tier_metadata(&mut self, before: &Image) {
        let (image, now_ms) = (self.check.image.clone(), self.store_now_ms());
        let (Some(world), Some(cluster)) = (&mut self.tier, image.cluster()) else {
            return;
        };
        world.check.cluster = cluster.id.0;
        world.check.is_cleanup_paused &= image.is_cleanup_paused();
        for topic in before
            .topics()
            .filter(|it| image.topic_by_id(it.id).is_none())
        {
            world.check.on_topic_deleted(topic.id, now_ms);
        }
        for (key, after) in image.all_partitions() {
            let config = topic_config(&image, key).expect("the topic exists");
            let (ms, bytes) = retention_limits(&image, key).expect("the topic exists");
            self.tier_world()
                .check
                .on_settings(key, Retention { ms, bytes });
            if let Some(before) = before.partition(key).filter(|it| it.tier != after.tier) {
                let head = after.tier.expect("a head is never removed");
                self.allow_tier_compaction(key, head);
                let (world, history) = self.tier_and_history(key);
                world
                    .check
                    .on_head(&world.bucket, history, (key, before), head, now_ms);
                self.check.counts.count("tier heads");
                self.audit_tier(key, before.tier, head);
            }
            if !config.tiering {
                self.allow_local_retention(key);
            }
        }
    }

    /// Without tiering, the replicas apply retention themselves.
    pub(in crate::cluster) fn allow_local_retention(&mut self, key: PartitionKey) {
        let limits = retention_limits(&self.check.image, key);
        if limits.is_some_and(|it| it != BUILT_IN_DEFAULTS.retention_limits() && it != (None, None))
        {
            self.check.history(key).deletable_end = Offset::MAX;
        }
    }

    pub(in crate::cluster) fn observe_tiered_replica(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        state: &PublishedState,
    ) {
        let wall_ms = self.reference_wall_ms(id);
        let (Some(world), Some(partition)) = (&mut self.tier, self.check.image.partition(key))
        else {
            return;
        };
        world.check.on_replica((id, key), partition, state, wall_ms);
    }

    /// Returns the view with which the driver of a running process plans.
    pub(super) fn view_for_tier(
        &mut self,
        process: ProcessId,
        key: PartitionKey,
    ) -> Option<TierView> {
        let wall_ms = self.reference_wall_ms(process.machine);
        let machine = &self.machines[process.machine.0];
        let replica = machine
            .process
            .as_ref()?
            .serving
            .as_ref()?
            .replicas
            .replica(key)?;
        let check = &mut self.tier.as_mut()?.check;
        check.on_view(key, replica, wall_ms);
        Some(replica.tier_view())
    }

    pub(super) fn apply_tier_retention(
        &mut self,
        process: ProcessId,
        key: PartitionKey,
        start: Offset,
    ) {
        let (id, exists) = (process.machine, self.check.image.partition(key).is_some());
        if self.replica_of(process, key).is_none() {
            return;
        }
        let history = self.check.history(key);
        history.deletable_end = history.deletable_end.max(start);
        // A loss may have removed records that retention has counted.
        if exists && history.covers(history.first_epoch) {
            let wall_ms = self.reference_wall_ms(id);
            let (world, history) = self.tier_and_history(key);
            world.check.on_retention(history, key, start, wall_ms);
        }
        self.check.counts.count("deletions by retention");
        let replicas = &mut self.serving(id).expect("the replica is open").replicas;
        replicas
            .shard(key)
            .push_input(key, Input::ApplyRetention { start });
        self.flush(id);
        let broker = self.machine(id).broker;
        self.trigger_fault(50, broker.as_slice());
    }
}

/// Returns a partition's retention limits on age and size. A topic has none while it is mirrored.
fn retention_limits(image: &Image, key: PartitionKey) -> Option<(Option<u64>, Option<u64>)> {
    match image.topic_by_id(TopicId(key.topic))?.unpromoted_link() {
        Some(_) => Some((None, None)),
        None => Some(topic_config(image, key)?.retention_limits()),
    }
}

pub(super) fn topic_config(image: &Image, key: PartitionKey) -> Option<EffectiveConfig> {
    let topic = image.topic_by_id(TopicId(key.topic))?;
    Some(image.effective_config(topic, &BUILT_IN_DEFAULTS))
}
