//! A broker's partitions: opened, closed and given roles according to the metadata.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_core::ids::{BrokerEpoch, BrokerId, TopicId};
use headwater_core::metadata::{EffectiveConfig, Image, ReplicaHealth, Topic};
use headwater_core::replica::{Input, Replica, ReplicaConfig, Ticket};
use headwater_core::role::Role;
use headwater_log::limits::PRODUCERS_MAX;
use headwater_log::{
    Disk, FileCache, Journal, JournalLimits, Log, LogConfig, LogEnv, MarkStore, PartitionKey,
    TopicDisposition, Trash,
};
use headwater_record::{Batch, Offset};
use uuid::Uuid;

use super::check::has;
use super::clients::Produce;
use super::replication::Following;
use super::round::Rounds;
use super::simulation::Simulation;

/// Small, so that journal blocks get reused.
const JOURNAL_LIMITS: JournalLimits = JournalLimits {
    block_bytes: 256 << 10,
    files_max: 16,
};

/// The state of an opened data directory.
pub(super) struct Storage {
    pub(super) env: LogEnv,
    trash: Trash,
    /// Deleted topics whose local files are gone.
    pub(super) gone: BTreeSet<Uuid>,
    /// Topics whose partitions are closed and whose files wait for the disk to be idle.
    leaving: BTreeSet<Uuid>,
    /// The last reconciled image.
    pub(super) image: Arc<Image>,
    pub(super) slots: BTreeMap<PartitionKey, Slot>,
    pub(super) rounds: Rounds,
    pub(super) next_ticket: u64,
}

pub(super) struct Slot {
    pub(super) replica: Replica,
    config: ReplicaConfig,
    /// The most recently assigned role.
    pub(super) role: Role,
    /// Everything below this was compared with the committed history.
    pub(super) compared: Offset,
    pub(super) following: Following,
    pub(super) condition: ReplicaHealth,
    /// Appends awaiting a response.
    pub(super) appends: BTreeMap<Ticket, Produce>,
}

fn replica_config(image: &Image, topic: &Topic) -> ReplicaConfig {
    let effective = image.effective_config(topic, &EffectiveConfig::default());
    ReplicaConfig {
        durability: effective.durability,
        message_bytes_max: 1 << 20,
        timestamp_ahead_ms_max: 3_600_000,
        timestamp_age_ms_max: topic.config.kafka.timestamp_age_ms_max(),
        min_in_sync: effective.min_in_sync_replicas as usize,
        background_sync_ms: 2_000,
        uses_reserve: false,
        tiering: false,
        local_retention_ms: None,
        local_retention_bytes: None,
        log: LogConfig {
            segment_bytes: 8_000,
            segment_ms: 30_000,
            retention_ms: None,
            retention_bytes: None,
            index_interval_bytes: 512,
            producers_max: PRODUCERS_MAX,
        },
    }
}

/// Returns the partitions for which a broker is a replica or still has a `stored` log.
fn held(image: &Image, own: BrokerId, stored: Vec<PartitionKey>) -> Vec<(PartitionKey, &Topic)> {
    image
        .all_partitions()
        .filter(|(key, partition)| partition.replicas.contains(&own) || stored.contains(key))
        .filter_map(|(key, _)| Some((key, image.topic_by_id(TopicId(key.topic))?)))
        .collect()
}

impl Storage {
    /// Opens the data directory according to an image that contains this start's registration.
    fn open(
        disk: Arc<dyn Disk>,
        salt: u64,
        image: &Image,
        may_be_unknown: impl Fn(&str) -> bool,
    ) -> Storage {
        let marks = Arc::new(MarkStore::open(disk.clone(), 1).expect("marks open"));
        let opened = Journal::open(disk.clone(), &marks, 1, JOURNAL_LIMITS, salt);
        let (journal, replayed) = opened.expect("the journal opens");
        assert_eq!(replayed.frames_lost, 0, "no frame that was synced is lost");
        let env = LogEnv {
            disk,
            marks,
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(16)),
        };
        let fate = |topic| match TopicId(topic) {
            topic if image.topic_by_id(topic).is_some() => TopicDisposition::Keep,
            topic if image.deleted_topics().any(|(id, _)| id == topic) => TopicDisposition::Delete,
            _ => TopicDisposition::Unknown,
        };
        // A removed replica of a topic that was deleted since is set aside.
        let (trash, unknown) = Trash::open(env.clone(), fate).expect("topics can be listed");
        assert!(
            unknown.iter().all(|name| may_be_unknown(name)),
            "unknown topics {unknown:?}"
        );
        Storage {
            env,
            trash,
            gone: BTreeSet::new(),
            leaving: BTreeSet::new(),
            image: Arc::default(),
            slots: BTreeMap::new(),
            rounds: Rounds::default(),
            next_ticket: 0,
        }
    }

    /// Whether nothing is pending, so that the storage can be closed.
    pub(super) fn is_idle(&self) -> bool {
        let all_answered = self.slots.values().all(|slot| slot.appends.is_empty());
        all_answered && self.rounds.are_done()
    }

    /// Returns the log end offsets.
    pub(super) fn ends(&self) -> BTreeMap<PartitionKey, Offset> {
        self.slots
            .iter()
            .map(|(key, slot)| (*key, slot.replica.log().end()))
            .collect()
    }

    /// Closes everything cleanly.
    pub(super) fn close(self) {
        for slot in self.slots.into_values() {
            slot.replica.close().expect("the disk is well");
        }
        let LogEnv { journal, marks, .. } = &self.env;
        journal.close(0, marks).expect("the disk is well");
        marks.sync(0).expect("the disk is well");
    }

    /// Tracks the deletions that the metadata waits for this broker to confirm, including topics it
    /// never opened.
    fn await_confirmations(&mut self, own: BrokerId, image: &Image) {
        let unconfirmed = image
            .deleted_topics()
            .filter(|(id, gone)| {
                let is_known = self.gone.contains(&id.0) || self.leaving.contains(&id.0);
                gone.pending_brokers.contains(&own) && !is_known
            })
            .map(|(id, _)| id.0);
        self.trash.await_confirmation(unconfirmed);
    }

    /// Moves deleted topics' files to the trash, once no round touches them.
    pub(super) fn take_files_away(&mut self) {
        for topic in std::mem::take(&mut self.leaving) {
            self.trash.delete(topic).expect("the disk is well");
        }
    }

    /// Unlinks some of the deleted files.
    pub(super) fn empty_trash(&mut self) {
        let step = self.trash.step(8).expect("the disk is well");
        self.gone.extend(step.finished_topic);
    }
}

impl Simulation {
    /// Reconciles a broker's partitions with its newest image.
    pub(super) fn reconcile(&mut self, id: BrokerId) {
        let process = self.process(id).expect("the broker is running");
        process.has_news = false;
        let image = process.quorum.image().clone();
        let own = image.broker(id);
        let Some(own) = own.filter(|own| own.incarnation == process.incarnation) else {
            assert!(process.open.is_none(), "a late registration displaced {id}");
            return;
        };
        if process.open.is_none() {
            let epoch = own.epoch;
            self.open(id, epoch, &image);
        }
        let storage = self.storage(id).expect("it was opened");
        for (key, topic) in held(&image, id, storage.slots.keys().copied().collect()) {
            let config = replica_config(&image, topic);
            let partition = &topic.partitions[key.index as usize];
            let role = Role::from_metadata(&image, partition, id);
            let storage = self.storage(id).expect("it was opened");
            match storage.slots.get_mut(&key) {
                None => self.open_partition(id, key, config, role),
                Some(slot) => {
                    if slot.config != config {
                        slot.config = config.clone();
                        self.turn(id, key, vec![Input::Configure(config)]);
                    }
                    self.change_role(id, key, role);
                }
            }
        }
        self.close_deleted(id, &image);
        self.storage(id).expect("it was opened").image = image;
    }

    /// Opens the logs on disk, once this start is registered.
    fn open(&mut self, id: BrokerId, epoch: BrokerEpoch, image: &Arc<Image>) {
        let (salt, now_ms) = (self.rng.bits(), self.now_ms);
        let (disk, shrunk) = (
            Arc::new(self.brokers[&id].disk.clone()),
            self.shrunk.clone(),
        );
        let process = self.process(id).expect("the broker is running");
        process
            .identity
            .prune_incarnations(process.incarnation)
            .expect("the disk is well");
        let clean = process.identity.startup_state().clean_shutdown;
        let was_shrunk = |name: &str| shrunk.iter().any(|id| id.to_string() == name);
        let mut storage = Storage::open(disk, salt, image, was_shrunk);
        let stored = storage.trash.stored_replicas().expect("the disk is well");
        let held = held(image, id, stored);
        for &(key, topic) in &held {
            let config = replica_config(image, topic);
            let now = process.now(now_ms);
            let opened = Log::open(&storage.env, key, config.log.clone(), now, clean);
            let (log, report) = opened.unwrap_or_else(|error| panic!("{key:?}: {error}"));
            // A torn first mark counts as lost, which is harmless here.
            let is_well = report.damaged.is_empty() && !report.start_lost;
            assert!(
                is_well,
                "{id} has lost what was synced of {key:?}: {report:?}"
            );
            let role = Role::from_metadata(image, &topic.partitions[key.index as usize], id);
            storage.slots.insert(key, Slot::new(log, config, role));
        }
        storage
            .env
            .marks
            .clear_unreadable()
            .expect("the disk is well");
        process.open = Some((epoch, storage));
        process
            .identity
            .confirm_registration(process.incarnation, id)
            .expect("the disk is well");
        for (key, topic) in held {
            let role = Role::from_metadata(image, &topic.partitions[key.index as usize], id);
            self.begin_role(id, key, role);
        }
    }

    fn open_partition(
        &mut self,
        id: BrokerId,
        key: PartitionKey,
        config: ReplicaConfig,
        role: Role,
    ) {
        let now_ms = self.now_ms;
        let process = self.process(id).expect("the broker is running");
        let now = process.now(now_ms);
        let storage = process.storage().expect("it was opened");
        let opened = Log::open(&storage.env, key, config.log.clone(), now, false);
        let (log, _) = opened.unwrap_or_else(|error| panic!("{key:?}: {error}"));
        let slot = Slot::new(log, config, role.clone());
        storage.slots.insert(key, slot);
        self.begin_role(id, key, role);
    }

    /// Closes a replica and deletes its files.
    pub(super) fn delete_replica(&mut self, id: BrokerId, key: PartitionKey) -> Slot {
        self.note(format_args!("{id} discards {key:?}"));
        self.turn(id, key, vec![Input::StopWrites]);
        let storage = self.storage(id).expect("it was opened");
        let slot = storage.slots.remove(&key).expect("it is open");
        storage.rounds.forget(key);
        storage.trash.delete_replica(key).expect("the disk is well");
        slot
    }

    /// Deletes a replica's files and opens an empty log in the same role.
    pub(super) fn reopen_empty(&mut self, id: BrokerId, key: PartitionKey) {
        let Slot { config, role, .. } = self.delete_replica(id, key);
        self.open_partition(id, key, config, role);
    }

    fn change_role(&mut self, id: BrokerId, key: PartitionKey, role: Role) {
        let storage = self.storage(id).expect("it was opened");
        let slot = storage.slots.get_mut(&key).expect("it is open");
        if slot.role != role {
            slot.role = role.clone();
            self.begin_role(id, key, role);
        }
    }

    /// Assigns a role to a replica. Followers' earlier reports are replayed, since they may have
    /// learned of the new leader first.
    fn begin_role(&mut self, id: BrokerId, key: PartitionKey, role: Role) {
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        let slot = broker.slot(key).expect("it is open");
        let mut inputs = slot.following.reports();
        if role.leading_epoch().is_some()
            && let Some(lost) = self.check.leads(key, role.epoch(), &slot.replica)
        {
            self.lose(key, &lost);
        }
        inputs.insert(0, role.into());
        self.turn(id, key, inputs);
    }

    /// Handles the loss of records from this batch on, and checks that every broker that had them
    /// lost power.
    fn lose(&mut self, key: PartitionKey, first: &Batch) {
        let from = first.header().base_offset;
        for (id, broker) in &mut self.brokers {
            let has_lost_power = broker.power_lost.get(&key).is_some_and(|end| from < *end);
            let has = broker
                .slot(key)
                .is_some_and(|slot| has(&slot.replica, first));
            assert!(
                !has || has_lost_power,
                "{id} has what is lost: {:?}",
                first.header()
            );
        }
        self.readers_go_back(key, from);
    }

    fn close_deleted(&mut self, id: BrokerId, image: &Image) {
        let storage = self.storage(id).expect("it was opened");
        let keys = storage.slots.keys().copied();
        let closed: Vec<_> = keys.filter(|key| image.partition(*key).is_none()).collect();
        for key in closed {
            self.turn(id, key, vec![Input::StopWrites]);
            let storage = self.storage(id).expect("it was opened");
            storage.slots.remove(&key);
            storage.rounds.forget(key);
            storage.leaving.insert(key.topic);
        }
        let storage = self.storage(id).expect("it was opened");
        storage.await_confirmations(id, image);
        self.begin_round(id);
    }
}

impl Slot {
    fn new(log: Log, config: ReplicaConfig, role: Role) -> Slot {
        Slot {
            compared: log.local_start(),
            replica: Replica::new(log, config.clone()),
            config,
            role,
            following: Following::default(),
            condition: ReplicaHealth::Healthy,
            appends: BTreeMap::new(),
        }
    }
}
