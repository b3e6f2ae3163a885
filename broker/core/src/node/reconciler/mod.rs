//! Reconciles a broker's replicas with the metadata: opens, closes and configures them, assigns
//! their roles, and removes the files of deleted ones.

mod commands;
mod config;
mod disposal;
mod host;
mod scan;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_log::{LogError, PartitionKey, Trash};

pub use self::config::{ReconcilerConfig, TierPlacement};
pub use self::host::{Conflict, ReconcileEvent, ReplicaHost};
use super::changes::Changes;
use super::shard::OpenReplica;
use super::storage::Storage;
use crate::ids::{BrokerId, PartitionIdx, TopicId};
use crate::limits::TRASH_FILES_PER_STEP;
use crate::metadata::{Image, Partition, TopicChange};
use crate::replica::{Input, ReadOnly};
use crate::role::Role;

/// The state of a broker's replicas relative to the last reconciled image.
///
/// The driver calls [`Reconciler::reconcile`] for each new image, [`Reconciler::maintain`] every
/// [`REPAIR_INTERVAL_MS`](crate::limits::REPAIR_INTERVAL_MS), and [`Reconciler::empty_trash`] while
/// it is idle. After each call it proposes [`Reconciler::commands`], unless earlier ones are still
/// undecided.
pub struct Reconciler {
    own_id: BrokerId,
    config: ReconcilerConfig,
    image: Arc<Image>,
    /// The image is known to be wrong, so nothing is changed until a correct one arrives.
    is_paused: bool,
    /// Number of partitions that this broker leads in the image.
    leader_count: usize,
    /// Deleted topics and replicas whose files still exist.
    trash: Trash,
    has_trash: bool,
    /// Set by [`Reconciler::start`].
    storage: Option<Arc<Storage>>,
    /// Deleted topics whose directories could not be moved to the trash.
    undeleted_topics: BTreeSet<TopicId>,
    /// Whether the last attempt to remove files has failed. Repeated failures are not logged.
    has_trash_failed: bool,
    /// Replicas whose logs could not be opened.
    unopened_replicas: BTreeSet<PartitionKey>,
    /// Replicas that moved away. Their logs stay open until the leader has confirmed that it holds
    /// their records.
    removed_replicas: BTreeSet<PartitionKey>,
    due: commands::DueCommands,
    scans: scan::ScanSchedule,
}

impl Reconciler {
    pub fn new(own_id: BrokerId, config: ReconcilerConfig, trash: Trash) -> Reconciler {
        Reconciler {
            own_id,
            config,
            image: Arc::default(),
            is_paused: false,
            leader_count: 0,
            trash,
            has_trash: true,
            storage: None,
            undeleted_topics: BTreeSet::new(),
            has_trash_failed: false,
            unopened_replicas: BTreeSet::new(),
            removed_replicas: BTreeSet::new(),
            due: commands::DueCommands::default(),
            scans: scan::ScanSchedule::default(),
        }
    }

    /// Returns the last reconciled image.
    pub fn image(&self) -> &Arc<Image> {
        &self.image
    }

    /// Returns the number of partitions that this broker leads.
    pub fn leader_count(&self) -> usize {
        self.leader_count
    }

    /// Returns the number of replicas whose logs could not be opened.
    pub fn unopened_count(&self) -> usize {
        self.unopened_replicas.len()
    }

    /// Opens all logs at startup, including those whose partitions moved away while the broker was
    /// down.
    pub fn start(
        &mut self,
        host: &mut impl ReplicaHost,
        storage: &Arc<Storage>,
        image: Arc<Image>,
        was_clean_shutdown: bool,
    ) -> Result<(), LogError> {
        self.storage = Some(Arc::clone(storage));
        self.apply(host, image, was_clean_shutdown);
        self.keep_old_logs();
        let mut removed = self.trash.stored_replicas()?;
        removed.retain(|key| {
            let partition = self.image.partition(*key);
            partition.is_some_and(|it| !it.replicas.contains(&self.own_id))
        });
        self.open(host, &removed, was_clean_shutdown);
        self.removed_replicas.extend(removed);
        // A partition that is opened later must still be able to detect that its sync mark may have
        // been lost.
        if self.unopened_replicas.is_empty() {
            storage.env().marks.clear_unreadable()?;
        }
        Ok(())
    }

    /// Reconciles the replicas with a newer image.
    pub fn reconcile(&mut self, host: &mut impl ReplicaHost, image: Arc<Image>) -> Changes {
        self.is_paused = image.is_diverged();
        if self.is_paused {
            return Changes::default();
        }
        let (from, to) = (self.image.feature_level(), image.feature_level());
        if from < to {
            tracing::info!(
                from,
                to,
                "the feature level rose; a broker that does not support it can no longer run in this cluster"
            );
        }
        self.apply(host, image, false)
    }

    fn apply(&mut self, host: &mut impl ReplicaHost, image: Arc<Image>, clean: bool) -> Changes {
        let changes = Changes::diff(&self.image, &image, self.own_id);
        let leads = |partition: Option<&Partition>| {
            usize::from(partition.is_some_and(|it| it.leader == Some(self.own_id)))
        };
        let changed_topics = image.changed_topics(&self.image);
        for (_, before, after) in changed_topics.flat_map(TopicChange::partitions) {
            self.leader_count = self.leader_count + leads(after) - leads(before);
        }
        let before = std::mem::replace(&mut self.image, image);
        // A leader must never combine an ISR with a minimum size below that of the same image: it
        // would commit records that the eligible replicas lack. So a higher minimum applies before
        // the roles, and a lower one after them.
        for topic in &changes.reconfigured_topics {
            self.configure(host, *topic);
        }
        for topic in &changes.lowered_min_in_sync {
            self.configure_read_only(host, &before, *topic);
        }
        // Tiered ranges are also sent before roles, because a new leader must continue after the
        // tier's end offset, and tiered records need not stay on the local disk.
        for key in &changes.changed_tier_heads {
            self.send_tiered_range(host, *key);
        }
        for key in &changes.changed_roles {
            if self.config.tier.is_some_and(|tier| tier.is_private) {
                // The number of replicas decides whether the partition is tiered.
                self.send_config(host, *key);
            }
            self.send_role(host, *key);
        }
        self.update_removed(host, &changes.removed_replicas);
        for topic in &changes.lowered_min_in_sync {
            self.configure(host, *topic);
        }
        let mut added = changes.added_replicas.clone();
        added.retain(|key| !host.contains(*key));
        self.config.producer_memory.expect_logs(added.len());
        self.open(host, &added, clean);
        for &(topic, partitions) in &changes.deleted_topics {
            self.delete_topic(host, topic, partitions);
        }
        let transient_topics = changes.transient_topics.iter();
        self.trash
            .await_confirmation(transient_topics.map(|it| it.0));
        if changes.has_topology_changed {
            self.scans = scan::ScanSchedule::default();
        }
        self.has_trash |= changes.needs_cleanup();
        self.track_elections(host, &changes.awaited_log_ends);
        changes
    }

    /// Repairs faulty replicas and deletes removed ones, where that is safe. Retries failed
    /// deletions.
    pub fn maintain(&mut self, host: &mut impl ReplicaHost) {
        if !self.is_paused && self.scans.start_round() {
            let mut replicas = self.scan(host);
            self.repair(host, &mut replicas);
            self.dispose(host, replicas);
        }
        self.release_old_logs();
        for topic in std::mem::take(&mut self.undeleted_topics) {
            self.move_to_trash(topic);
        }
        self.has_trash |= self.has_trash_failed;
    }

    /// Whether [`Reconciler::empty_trash`] may have work.
    pub fn has_trash(&self) -> bool {
        self.has_trash
    }

    /// Unlinks a few files of deleted topics and replicas. Blocking.
    pub fn empty_trash(&mut self) {
        match self.trash.step(TRASH_FILES_PER_STEP) {
            Ok(step) => {
                self.due.deletions.extend(step.finished_topic.map(TopicId));
                self.has_trash = step.has_more;
                self.has_trash_failed &= !self.undeleted_topics.is_empty();
            }
            Err(error) => {
                self.on_trash_failed(&error);
                self.has_trash = false;
            }
        }
    }

    fn send_tiered_range(&self, host: &mut impl ReplicaHost, key: PartitionKey) {
        let partition = self.image.partition(key);
        if let Some(tiered) = partition.and_then(|it| self.config.tiered_range(it)) {
            host.send(key, tiered.into());
        }
    }

    fn send_role(&self, host: &mut impl ReplicaHost, key: PartitionKey) {
        if let Some(partition) = self.image.partition(key) {
            host.set_role(
                key,
                Role::from_metadata(&self.image, partition, self.own_id),
            );
        }
    }

    fn configure(&self, host: &mut impl ReplicaHost, topic: TopicId) {
        let Some(topic) = self.image.topic_by_id(topic) else {
            return;
        };
        for index in 0..topic.partitions.len() {
            self.send_config(host, topic.id.partition(PartitionIdx(index as u32)));
        }
    }

    /// If a topic's read-only state has changed, sends the new state to its replicas. This precedes
    /// their new roles, so that a new leader does not append under the old state.
    ///
    /// The message carries a whole replica configuration, but keeps the old minimum ISR size. A
    /// lower minimum could otherwise commit records under the old roles.
    fn configure_read_only(&self, host: &mut impl ReplicaHost, before: &Image, topic: TopicId) {
        if let Some((old, new)) = before.topic_by_id(topic).zip(self.image.topic_by_id(topic))
            && ReadOnly::of(old) != ReadOnly::of(new)
        {
            for (key, partition) in new.keyed_partitions() {
                let mut config = self.config.replica_config(&self.image, new, partition);
                config.min_in_sync = old.min_in_sync() as usize;
                host.send(key, Input::Configure(config));
            }
        }
    }

    fn send_config(&self, host: &mut impl ReplicaHost, key: PartitionKey) {
        if let Some(topic) = self.image.topic_by_id(TopicId(key.topic))
            && let Some(partition) = topic.partitions.get(key.index as usize)
        {
            let config = self.config.replica_config(&self.image, topic, partition);
            host.send(key, Input::Configure(config));
        }
    }

    fn open(&mut self, host: &mut impl ReplicaHost, keys: &[PartitionKey], clean: bool) {
        let request = |key: &PartitionKey| {
            let topic = self.image.topic_by_id(TopicId(key.topic))?;
            let partition = topic.partitions.get(key.index as usize)?;
            Some(OpenReplica {
                key: *key,
                config: self.config.replica_config(&self.image, topic, partition),
                role: Role::from_metadata(&self.image, partition, self.own_id),
                tiered: self.config.tiered_range(partition),
                was_clean_shutdown: clean,
            })
        };
        for (key, result) in host.open(keys.iter().filter_map(request).collect()) {
            match result {
                Ok(report) => host.report(&self.image, ReconcileEvent::Opened(key, report)),
                Err(error) => self.mark_offline(host, key, error),
            }
        }
    }

    fn mark_offline(&mut self, host: &mut impl ReplicaHost, key: PartitionKey, error: LogError) {
        self.unopened_replicas.insert(key);
        host.report(&self.image, ReconcileEvent::Offline(key, error));
    }

    /// Closes a topic's partitions, then moves its directory to the trash.
    fn delete_topic(&mut self, host: &mut impl ReplicaHost, topic: TopicId, partitions: u32) {
        let keys = (0..partitions).map(|index| topic.partition(PartitionIdx(index)));
        self.close(host, keys.collect());
        self.move_to_trash(topic);
    }

    fn move_to_trash(&mut self, topic: TopicId) {
        self.has_trash = true;
        if let Err(error) = self.trash.delete(topic.0) {
            self.undeleted_topics.insert(topic);
            self.on_trash_failed(&error);
        }
    }

    fn on_trash_failed(&mut self, error: &LogError) {
        if !std::mem::replace(&mut self.has_trash_failed, true) {
            tracing::error!(%error, "cannot remove the files of a deleted topic; retrying");
        }
    }

    fn close(&mut self, host: &mut impl ReplicaHost, mut keys: Vec<PartitionKey>) {
        for key in &keys {
            self.unopened_replicas.remove(key);
        }
        keys.retain(|key| host.contains(*key));
        host.close(&keys);
    }
}
