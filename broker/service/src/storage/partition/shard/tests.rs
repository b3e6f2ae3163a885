//! Tests of a shard on a full disk, with and without copies in the tier, and on a disk that is slow
//! while a partition is being closed.

mod gated;
mod in_place;
mod roles;

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt as _;
use headwater_core::metadata::Durability;
use headwater_core::node::{OpenReplica, Session, TieredRange};
use headwater_core::replica::{Acks, Input, ReplicaConfig};
use headwater_core::role::Role;
use headwater_log::sim::{Fault, SimDisk, SimOp};
use headwater_log::{Disk, LogConfig, LogView, MarkStore, OsDisk};
use headwater_record::{LeaderEpoch, Offset};
use headwater_wait::Wait;
use prometheus_client::registry::Registry;
use uuid::Uuid;

use self::gated::{Gate, GatedDisk};
use super::super::handle::PartitionHandle;
use super::super::read::PartitionRef;
use super::super::tail::TailCache;
use super::*;
use crate::runtime::clock::Clock;
use crate::runtime::metrics::Metrics;
use crate::storage::data_dir::test_storage;

const SEGMENT_BYTES: u64 = 64 << 10;
const WAIT: Wait = Wait::seconds(20).every_ms(1);

struct Fixture {
    _dir: tempfile::TempDir,
    storage: Arc<Storage>,
    handle: Arc<PartitionHandle>,
    shard: ShardMailbox,
    marks: Arc<MarkStore>,
}

impl Fixture {
    fn start() -> Fixture {
        Fixture::start_on(|disk| disk)
    }

    fn start_on(wrap: impl FnOnce(Arc<dyn Disk>) -> Arc<dyn Disk>) -> Fixture {
        Fixture::start_with(wrap, Duration::ZERO)
    }

    fn start_with(
        wrap: impl FnOnce(Arc<dyn Disk>) -> Arc<dyn Disk>,
        sync_interval_min: Duration,
    ) -> Fixture {
        let dir = tempfile::tempdir().unwrap();
        let disk = wrap(Arc::new(OsDisk::open(dir.path()).unwrap()));
        let storage = test_storage(disk, 1);
        let marks = storage.env().marks.clone();
        let env = Arc::new(ShardEnv {
            calls: Arc::default(),
            priority: crate::runtime::priority::Priority::new(Default::default()),
            storage: storage.clone(),
            metrics: Metrics::register(&mut Registry::default()),
            clock: Clock::start(None),
            retention_interval: Duration::from_millis(100),
            sync_interval_min,
            fetches: Arc::default(),
            proposals: Arc::default(),
            session: Session::never_expiring(),
        });
        let shard = start(0, env).unwrap();
        let key = PartitionKey {
            topic: Uuid::from_u128(1),
            index: 0,
        };
        let handle = PartitionHandle::new(key, shard.clone());
        let (done, opened) = oneshot::channel();
        shard.send(Message::Open(Box::new(OpenRequest {
            publisher: handle.publisher.clone(),
            replica: OpenReplica {
                key,
                config: config(),
                role: Role::Lead {
                    has_intact_peer: false,
                    offsets: Default::default(),
                    unclean: None,
                    successors: None,
                    epoch: LeaderEpoch(1),
                    partition_epoch: 0,
                    in_sync: Vec::new(),
                    followers: Vec::new(),
                    absent: Vec::new(),
                },
                tiered: None,
                was_clean_shutdown: false,
            },
            done,
        })));
        opened.blocking_recv().unwrap().unwrap();
        Fixture {
            _dir: dir,
            storage,
            handle,
            shard,
            marks,
        }
    }

    fn append(&self) -> Result<Outcome, Rejection> {
        self.handle.append_one()
    }

    fn assert_rejected(&self) {
        let rejected = self.append().unwrap_err().to_string();
        assert!(rejected.contains("storage is full"), "{rejected}");
    }

    fn set_tier_end(&self, end: u64) {
        let tiered = TieredRange {
            start: Offset::ZERO,
            end: Offset::new(end),
            eager_local_deletion: false,
            first_dirty_offset: Offset::ZERO,
        };
        self.shard
            .send(Message::Input(self.handle.key, tiered.into()));
    }

    /// Waits until the shard has stepped after all earlier messages. Returns whether it is syncing.
    fn await_step(&self) -> bool {
        // Send enough messages that one step cannot handle them all.
        for _ in 0..SHARD_MESSAGES_PER_STEP_MAX {
            self.shard
                .send(Message::Inspect(self.handle.key, Box::new(|_| {})));
        }
        let (reply, health) = oneshot::channel();
        self.shard.send(Message::Health(reply));
        !health.blocking_recv().unwrap().syncing_for.is_zero()
    }

    /// Runs a retention check, and waits for the writes that it starts.
    fn tick(&self) {
        self.shard
            .send(Message::Input(self.handle.key, Input::Tick));
        WAIT.until_blocking("the shard is idle", || !self.await_step());
        self.await_step();
    }

    fn view(&self) -> LogView {
        self.handle.published().unwrap().view.clone()
    }

    fn size_bytes(&self) -> u64 {
        self.handle.published().unwrap().size_bytes
    }

    #[track_caller]
    fn wait_until(&self, condition: impl Fn(&LogView) -> bool) {
        WAIT.until_blocking("a view of the log", || {
            let view = self.view();
            condition(&view)
                .then_some(())
                .ok_or_else(|| format!("local start {}", view.local_start()))
        });
    }
}

fn config() -> ReplicaConfig {
    ReplicaConfig {
        durability: Durability::Fsync,
        message_bytes_max: 1 << 20,
        stamps_append_time: false,
        read_only: None,
        timestamp_ahead_ms_max: 3_600_000,
        timestamp_age_ms_max: None,
        min_in_sync: 1,
        background_sync_ms: 10_000,
        uses_reserve: false,
        starts_at_snapshot: false,
        reserved_offsets_min: 16,
        has_recovery_point: false,
        tiering: true,
        local_retention_ms: None,
        local_retention_bytes: None,
        log: LogConfig {
            segment_bytes: SEGMENT_BYTES,
            segment_ms: 86_400_000,
            retention_ms: None,
            retention_bytes: None,
            index_interval_bytes: 4096,
            producers_max: 1_000,
            producer_share: None,
            compaction: None,
        },
    }
}

#[test]
fn on_a_full_disk_only_local_copies_of_tiered_segments_are_deleted() {
    let fixture = Fixture::start();
    for _ in 0..40 {
        fixture.append().unwrap();
    }
    fixture.storage.mark_full();
    fixture.assert_rejected();
    fixture.tick();
    let start = fixture.view().local_start();
    assert_eq!(start, Offset::ZERO, "nothing is in the tier");
    let before = fixture.size_bytes();

    fixture.set_tier_end(20);
    fixture.wait_until(|view| view.local_start() > Offset::new(10));
    let local = fixture.view().local_start();
    assert!(local <= Offset::new(20), "{local} is not in the tier");
    assert_eq!(fixture.view().log_start(), Offset::ZERO);
    fixture.wait_until(|_| fixture.size_bytes() < before);
    let (view, mut at) = (fixture.view(), local);
    while at < Offset::new(40) {
        at = view.read(at, Offset::new(40), 1 << 20).unwrap().next_offset;
    }
    fixture.assert_rejected();

    // The next disk check finds free space.
    fixture.storage.check_space().unwrap();
    fixture.append().unwrap();
    // With free space again, local retention applies, which is unbounded here.
    fixture.set_tier_end(40);
    fixture.tick();
    assert_eq!(fixture.view().local_start(), local);
}

#[test]
fn writes_that_hit_a_full_disk_are_retried_and_do_not_fail_the_storage() {
    let disk = SimDisk::new(1);
    let fixture = Fixture::start_on(|_| Arc::new(disk.clone()));
    let full = |op, path| disk.inject(Fault::once(op).on_path(path).disk_full().times(u64::MAX));
    let mark = full(SimOp::Allocate, "marks");
    let start = full(SimOp::Write, "/start");
    fixture.append().unwrap();
    WAIT.until_blocking("a mark is written", || disk.trigger_count(mark) > 1);
    WAIT.until_blocking("storage is full", || fixture.storage.is_full());
    fixture.assert_rejected();
    std::thread::scope(|scope| {
        let deleted = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let deleted = fixture.handle.delete_records(None);
            runtime.unwrap().block_on(deleted)
        });
        WAIT.until_blocking("a start is written", || disk.trigger_count(start) > 2);
        assert!(!deleted.is_finished() && !fixture.storage.has_failed());
        disk.clear_faults();
        assert_eq!(
            deleted.join().unwrap(),
            Ok(Outcome::StartMoved(Offset::new(1)))
        );
    });
    fixture.storage.check_space().unwrap();
    fixture.append().unwrap();
    assert!(!fixture.storage.has_failed());
}

#[test]
fn a_partition_is_opened_with_the_reserve_on_a_full_disk() {
    let disk = SimDisk::new(1);
    let full = disk.inject(Fault::once(SimOp::CreateDir).on_path("topics/").disk_full());
    let fixture = Fixture::start_on(|_| Arc::new(disk.clone()));
    assert!(disk.trigger_count(full) == 1 && fixture.storage.is_full());
}

#[test]
fn shutdown_does_not_wait_for_free_space() {
    let disk = SimDisk::new(1);
    let fixture = Fixture::start_on(|_| Arc::new(disk.clone()));
    super::notify_on_failure(&fixture.storage, fixture.shard.clone());
    fixture.append().unwrap();
    let start = Fault::once(SimOp::Write).on_path("/start").disk_full();
    let start = disk.inject(start.times(u64::MAX));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let deleted = fixture.handle.delete_records(None);
            runtime.unwrap().block_on(deleted).unwrap_err()
        });
        WAIT.until_blocking("a start is written", || disk.trigger_count(start) > 2);
        let (done, mut stopped) = oneshot::channel();
        fixture.shard.send(Message::Stop { done });
        WAIT.until_blocking("it stops", || stopped.try_recv().is_ok());
    });
    assert_eq!(
        disk.read(Path::new("poisoned")),
        None,
        "the disk is not marked as failed"
    );
}

#[test]
fn the_tail_cache_does_not_serve_deleted_records() {
    let fixture = Fixture::start();
    fixture.append().unwrap();
    fixture.append().unwrap();
    let partition = PartitionRef {
        isolation: Default::default(),
        topic: "default/orders".into(),
        partition: 0,
        handle: fixture.handle.clone(),
        follower_rack: None,
    };
    let tails = TailCache::default();
    let read = |from| {
        partition
            .try_read(Offset::new(from), 1 << 20, &tails)
            .map(|(slice, _)| (slice.bytes.as_ptr(), slice.next_offset.get()))
    };
    let (first, next) = read(0).unwrap();
    assert_eq!(next, 2);
    assert_eq!(read(0), Some((first, 2)), "the same bytes, not read again");
    fixture.append().unwrap();
    assert_eq!(read(0).map(|(_, next)| next), Some(3));
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    let deleted = fixture.handle.delete_records(Some(Offset::new(1)));
    runtime.unwrap().block_on(deleted).unwrap();
    assert_eq!(read(0), None);
    assert_eq!(read(1).map(|(_, next)| next), Some(3));
}

#[test]
fn an_append_waits_for_the_sync_interval_unless_the_shard_stops() {
    let fixture = Fixture::start_with(|disk| disk, Duration::from_secs(3_600));
    fixture.append().unwrap();
    let mut second = fixture.handle.start_append(Acks::All, 100);
    fixture.tick();
    assert_eq!(fixture.view().end(), Offset::new(2));
    assert_eq!(second.try_recv(), Err(oneshot::error::TryRecvError::Empty));
    let (done, stopped) = oneshot::channel();
    fixture.shard.send(Message::Stop { done });
    second.blocking_recv().unwrap().unwrap();
    stopped.blocking_recv().unwrap().unwrap();
}

fn gated_fixture() -> (Fixture, Arc<Gate>) {
    let gate = Arc::new(Gate::default());
    let fixture = Fixture::start_on(|disk| {
        let gate = gate.clone();
        Arc::new(GatedDisk { disk, gate })
    });
    (fixture, gate)
}

#[test]
fn closing_a_partition_waits_for_syncs_of_its_files() {
    let (fixture, gate) = gated_fixture();
    // The first append also writes the epochs file, which needs directory syncs. Block those.
    let gate_guard = gate.dir_syncs.write().unwrap();
    gate.reached.store(false, Ordering::SeqCst);
    std::thread::scope(|scope| {
        // The outcome of the append does not matter.
        scope.spawn(|| drop(fixture.append()));
        WAIT.until_blocking("a directory is synced", || {
            gate.reached.load(Ordering::SeqCst)
        });
        let (done, mut close_done) = oneshot::channel();
        let key = fixture.handle.key;
        fixture.shard.send(Message::Close { key, done });
        fixture.await_step();
        assert!(
            close_done.try_recv().is_err(),
            "a sync of its directories is in flight"
        );
        drop(gate_guard);
        close_done.blocking_recv().unwrap();
    });
    assert!(!fixture.storage.has_failed());
}

#[test]
fn a_shard_with_pending_writes_stops_after_a_storage_failure() {
    let (fixture, gate) = gated_fixture();
    super::notify_on_failure(&fixture.storage, fixture.shard.clone());
    fixture.append().unwrap();
    fixture.append().unwrap();
    let gate_guard = gate.dir_syncs.write().unwrap();
    gate.reached.store(false, Ordering::SeqCst);
    let delete = |before| {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let deleted = fixture.handle.delete_records(Some(Offset::new(before)));
        runtime.unwrap().block_on(deleted).unwrap_err()
    };
    std::thread::scope(|scope| {
        // The first log start write is in flight, and the second waits for it.
        scope.spawn(|| delete(1));
        WAIT.until_blocking("a directory is synced", || {
            gate.reached.load(Ordering::SeqCst)
        });
        let mut second = Box::pin(fixture.handle.delete_records(Some(Offset::new(2))));
        assert!((&mut second).now_or_never().is_none());
        fixture.await_step();
        scope.spawn(|| fixture.storage.fail_with("planned"));
        WAIT.until_blocking("it has failed", || fixture.storage.has_failed());
        drop(gate_guard);
        let (done, mut stopped) = oneshot::channel();
        fixture.shard.send(Message::Stop { done });
        WAIT.until_blocking("it stops", || stopped.try_recv().is_ok());
        WAIT.until_blocking("its outcome", || (&mut second).now_or_never())
            .unwrap_err();
    });
}
