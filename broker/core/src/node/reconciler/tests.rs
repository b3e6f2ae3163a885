//! The order in which the reconciler passes changes to a replica, and when it passes none.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{
    DiskGuard, FileCache, GuardLimits, Journal, JournalLimits, LogEnv, LogError, MarkStore,
    PartitionKey, RecoveryReport, TopicDisposition, Trash,
};

use super::{ReconcileEvent, Reconciler, ReconcilerConfig, ReplicaHost};
use crate::ids::BrokerId;
use crate::limits::RESERVED_OFFSETS_MIN;
use crate::metadata::testing::{cluster, create, peer, topic_id, update};
use crate::metadata::{AlterIsr, Command, DeleteTopic, EffectiveConfig, Image, IsrChange, LogEnd};
use crate::node::{OpenReplica, PublishedState, Storage};
use crate::replica::Input;
use crate::role::Role;

#[derive(PartialEq, Debug)]
enum Call {
    MinInSync(usize),
    Role,
}

/// Records the calls to replicas that are already open.
impl ReplicaHost for Vec<Call> {
    fn open(
        &mut self,
        _: Vec<OpenReplica>,
    ) -> Vec<(PartitionKey, Result<RecoveryReport, LogError>)> {
        Vec::new()
    }

    fn close(&mut self, _: &[PartitionKey]) {}

    fn contains(&self, _: PartitionKey) -> bool {
        true
    }

    fn set_role(&mut self, _: PartitionKey, _: Role) {
        self.push(Call::Role);
    }

    fn send(&mut self, _: PartitionKey, input: Input) {
        if let Input::Configure(config) = input {
            self.push(Call::MinInSync(config.min_in_sync));
        }
    }

    fn published(&self) -> Vec<(PartitionKey, Arc<PublishedState>)> {
        Vec::new()
    }

    fn log_ends(&mut self, _: &[PartitionKey]) -> Vec<(PartitionKey, LogEnd)> {
        Vec::new()
    }

    fn report(&mut self, _: &Image, _: ReconcileEvent) {}
}

fn log_env(disk: &SimDisk) -> LogEnv {
    let disk = Arc::new(disk.clone());
    let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
    let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
    LogEnv {
        disk,
        marks,
        journal: Arc::new(journal),
        files: Arc::new(FileCache::new(1)),
    }
}

fn reconciler() -> Reconciler {
    reconciler_on(log_env(&SimDisk::new(1)))
}

fn reconciler_on(env: LogEnv) -> Reconciler {
    let (trash, _) = Trash::open(env, |_| TopicDisposition::Keep).unwrap();
    let config = ReconcilerConfig {
        producer_memory: headwater_log::ProducerMemory::new(96 << 20),
        tenants: Default::default(),
        defaults: EffectiveConfig::default(),
        background_sync_ms: 1_000,
        tier: None,
        index_interval_bytes: 4096,
        segment_bytes_divisor: 1,
        reserved_offsets_min: RESERVED_OFFSETS_MIN,
    };
    Reconciler::new(BrokerId(1), config, trash)
}

/// Returns the calls for an image that deposes the leader and changes the minimum ISR size from 2.
fn calls_for_minimum(min_in_sync: u32) -> Vec<Call> {
    let (mut reconciler, mut image) = (reconciler(), cluster(3));
    image
        .apply(&Command::CreateTopic(create("orders", 1, 1)))
        .unwrap();
    reconciler.reconcile(&mut Vec::<Call>::new(), Arc::new(image.clone()));

    image.apply(&Command::FenceBroker(peer(&image, 1))).unwrap();
    let command = update(&image, "orders", |it| {
        it.config.min_in_sync_replicas = Some(min_in_sync)
    });
    image.apply(&command).unwrap();
    let mut calls = Vec::new();
    reconciler.reconcile(&mut calls, Arc::new(image));
    calls
}

#[test]
fn a_higher_minimum_isr_precedes_the_role_and_a_lower_one_follows_it() {
    assert_eq!(calls_for_minimum(3), [Call::MinInSync(3), Call::Role]);
    assert_eq!(calls_for_minimum(1), [Call::Role, Call::MinInSync(1)]);
}

/// Tracks the open replicas and the maintenance rounds.
#[derive(Default)]
struct Host {
    open: BTreeSet<PartitionKey>,
    disposal_rounds: usize,
}

impl ReplicaHost for Host {
    fn open(
        &mut self,
        requests: Vec<OpenReplica>,
    ) -> Vec<(PartitionKey, Result<RecoveryReport, LogError>)> {
        self.open.extend(requests.iter().map(|it| it.key));
        Vec::new()
    }

    fn close(&mut self, keys: &[PartitionKey]) {
        self.open.retain(|key| !keys.contains(key));
    }

    fn contains(&self, key: PartitionKey) -> bool {
        self.open.contains(&key)
    }

    fn set_role(&mut self, _: PartitionKey, _: Role) {}

    fn send(&mut self, _: PartitionKey, _: Input) {}

    fn published(&self) -> Vec<(PartitionKey, Arc<PublishedState>)> {
        Vec::new()
    }

    fn log_ends(&mut self, _: &[PartitionKey]) -> Vec<(PartitionKey, LogEnd)> {
        Vec::new()
    }

    fn report(&mut self, _: &Image, event: ReconcileEvent) {
        self.disposal_rounds += usize::from(matches!(event, ReconcileEvent::Conflicts(_)));
    }
}

#[test]
fn nothing_is_deleted_while_the_image_has_diverged() {
    let (mut reconciler, mut host, mut image) = (reconciler(), Host::default(), cluster(1));
    let mut reconcile = |image: &Image| {
        reconciler.reconcile(&mut host, Arc::new(image.clone()));
        reconciler.maintain(&mut host);
        (
            host.open.len(),
            reconciler.leader_count(),
            host.disposal_rounds,
        )
    };
    image
        .apply(&Command::CreateTopic(create("orders", 1, 2)))
        .unwrap();
    assert_eq!(reconcile(&image), (2, 2, 1));
    let (id, tiered) = (topic_id(1), false);
    image
        .apply(&Command::DeleteTopic(DeleteTopic { id, tiered }))
        .unwrap();
    let mut diverged = image.clone();
    diverged.mark_diverged();
    assert_eq!(reconcile(&diverged), (2, 2, 1));
    assert_eq!(reconcile(&image), (0, 0, 2));
}

const KEY: PartitionKey = PartitionKey {
    topic: topic_id(1).0,
    index: 0,
};

/// Broker 1, whose replica is out of sync after a loss.
struct OutdatedReplica {
    disk: SimDisk,
    image: Image,
    storage: Arc<Storage>,
    reconciler: Reconciler,
}

impl OutdatedReplica {
    /// Returns the broker after it has discarded its log.
    fn discarded() -> OutdatedReplica {
        let mut image = cluster(2);
        let create = create("orders", 1, 1);
        image.apply(&Command::CreateTopic(create)).unwrap();
        image.apply(&Command::FenceBroker(peer(&image, 1))).unwrap();
        let loss = Command::ElectUncleanLeader {
            partition: KEY,
            broker: BrokerId(2),
        };
        image.apply(&loss).unwrap();
        image
            .apply(&Command::UnfenceBroker(peer(&image, 1)))
            .unwrap();
        let disk = SimDisk::new(1);
        disk.put(
            Path::new(&format!("topics/{}/0/old.log", KEY.topic)),
            b"records",
        );
        let mut broker = OutdatedReplica::start(disk, image);
        assert!(broker.reconciler.reopen_empty(&mut Host::default(), KEY));
        broker
    }

    fn start(disk: SimDisk, image: Image) -> OutdatedReplica {
        let env = log_env(&disk);
        let limits = GuardLimits {
            reserve_bytes: 1_024,
            low_bytes: 1_024,
            high_bytes: 2_048,
        };
        let guard = DiskGuard::open(env.disk.clone(), limits).unwrap();
        let storage = Storage::new(env.clone(), guard, limits);
        let mut reconciler = reconciler_on(env);
        let started = reconciler.start(&mut Host::default(), &storage, image.clone().into(), false);
        started.unwrap();
        OutdatedReplica {
            disk,
            image,
            storage,
            reconciler,
        }
    }

    /// Runs all due maintenance, and returns whether the discarded log is still there.
    fn keeps_old_log(&mut self) -> bool {
        let mut host = Host::default();
        self.reconciler
            .reconcile(&mut host, self.image.clone().into());
        self.reconciler.maintain(&mut host);
        while self.reconciler.has_trash() {
            self.reconciler.empty_trash();
        }
        let files = self.disk.files();
        files.iter().any(|(path, _)| path.ends_with("old.log"))
    }
}

#[test]
fn a_discarded_log_stays_across_a_restart_until_its_replica_is_in_sync() {
    let mut broker = OutdatedReplica::discarded();
    assert!(broker.keeps_old_log());
    let mut broker = OutdatedReplica::start(broker.disk.crash(Survival::Nothing), broker.image);
    assert!(broker.keeps_old_log());
    let partition = broker.image.partition(KEY).unwrap();
    let change = IsrChange {
        partition: KEY,
        leader_epoch: partition.leader_epoch,
        partition_epoch: partition.epoch,
        in_sync_followers: vec![peer(&broker.image, 1)],
        resign_in_favor_of: None,
    };
    let join = AlterIsr {
        broker: BrokerId(2),
        changes: vec![change],
    };
    broker.image.apply(&join.into()).unwrap();
    assert!(!broker.keeps_old_log());
}

#[test]
fn a_discarded_log_goes_when_the_disk_is_full_or_its_topic_is_deleted() {
    let mut broker = OutdatedReplica::discarded();
    broker.storage.mark_full();
    assert!(!broker.keeps_old_log());

    let mut broker = OutdatedReplica::discarded();
    let (id, tiered) = (topic_id(1), false);
    let delete = Command::DeleteTopic(DeleteTopic { id, tiered });
    broker.image.apply(&delete).unwrap();
    assert!(!broker.keeps_old_log());
}
