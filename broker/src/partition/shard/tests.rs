//! Tests a shard whose disk is full, with and without copies in the tier, or is slow while a
//! partition is closed.

mod gated;
mod roles;

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_core::metadata::Durability;
use headwater_core::replica::{Outcome, ReplicaConfig};
use headwater_core::role::Role;
use headwater_log::sim::{Fault, SimDisk, SimOp};
use headwater_log::{
    Disk, DiskGuard, FileCache, GuardLimits, Journal, JournalLimits, LogConfig, LogEnv, LogView,
    MarkStore, OsDisk,
};
use headwater_record::{LeaderEpoch, Offset};
use headwater_wait::Wait;
use prometheus_client::registry::Registry;
use uuid::Uuid;

use self::gated::{Gate, Gated};
use super::super::handle::PartitionHandle;
use super::super::message::{Open, Tiered};
use super::super::read::PartitionRef;
use super::super::tail::TailCache;
use super::*;
use crate::clock::Clock;
use crate::metrics::Metrics;
use crate::storage::Storage;

const SEGMENT_BYTES: u64 = 64 << 10;
const WAIT: Wait = Wait::seconds(20).every_ms(1);

struct Bench {
    _dir: tempfile::TempDir,
    storage: Arc<Storage>,
    handle: Arc<PartitionHandle>,
    shard: ShardMailbox,
    marks: Arc<MarkStore>,
}

impl Bench {
    fn start() -> Bench {
        Bench::start_on(|disk| disk)
    }

    fn start_on(around: impl FnOnce(Arc<dyn Disk>) -> Arc<dyn Disk>) -> Bench {
        let dir = tempfile::tempdir().unwrap();
        let disk = around(Arc::new(OsDisk::open(dir.path()).unwrap()));
        let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
        let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
        let log = LogEnv {
            disk: disk.clone(),
            marks: marks.clone(),
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(16)),
        };
        let limits = GuardLimits {
            reserve_bytes: 0,
            low_bytes: 0,
            high_bytes: 0,
        };
        let guard = DiskGuard::open(disk, limits).unwrap();
        let storage = Storage::new(log.clone(), guard, limits);
        let env = Arc::new(ShardEnv {
            log,
            storage: storage.clone(),
            metrics: Metrics::register(&mut Registry::default()),
            clock: Clock::start(None),
            retention_interval: Duration::from_millis(100),
            fetches: Arc::default(),
            in_sync: Arc::default(),
            session: crate::session::Session::endless(),
        });
        let shard = start(0, env).unwrap();
        let key = PartitionKey {
            topic: Uuid::from_u128(1),
            index: 0,
        };
        let handle = PartitionHandle::new(key, shard.clone());
        let (done, opened) = oneshot::channel();
        shard.send(Message::Open(Box::new(Open {
            shown: handle.shown.clone(),
            config: config(),
            role: Role::Lead {
                unclean: None,
                successors: None,
                epoch: LeaderEpoch(1),
                partition_epoch: 0,
                in_sync: Vec::new(),
                followers: Vec::new(),
            },
            tiered: None,
            clean: false,
            done,
        })));
        opened.blocking_recv().unwrap().unwrap();
        Bench {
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

    fn assert_refused(&self) {
        let refused = self.append().unwrap_err().to_string();
        assert!(refused.contains("storage is full"), "{refused}");
    }

    fn tiered(&self, end: u64) {
        let tiered = Tiered {
            start: Offset::ZERO,
            end: Offset::new(end),
            eager: false,
        };
        self.shard.send(Message::To(self.handle.key, tiered.into()));
    }

    fn view(&self) -> LogView {
        self.handle.published().unwrap().view.clone()
    }

    fn size_bytes(&self) -> u64 {
        self.handle.published().unwrap().size_bytes
    }

    #[track_caller]
    fn until(&self, so: impl Fn(&LogView) -> bool) {
        WAIT.until_blocking("a view of the log", || {
            let view = self.view();
            so(&view)
                .then_some(())
                .ok_or_else(|| format!("local start {}", view.local_start()))
        });
    }
}

fn config() -> ReplicaConfig {
    ReplicaConfig {
        durability: Durability::Fsync,
        message_bytes_max: 1 << 20,
        timestamp_ahead_ms_max: 3_600_000,
        timestamp_age_ms_max: None,
        min_in_sync: 1,
        background_sync_ms: 10_000,
        uses_reserve: false,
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
        },
    }
}

#[test]
fn on_a_full_disk_copies_of_what_is_in_the_tier_go_and_nothing_else_does() {
    let bench = Bench::start();
    for _ in 0..40 {
        bench.append().unwrap();
    }
    bench.storage.met_full();
    bench.assert_refused();
    // Wait for several ticks.
    std::thread::sleep(Duration::from_millis(500));
    let start = bench.view().local_start();
    assert_eq!(start, Offset::ZERO, "nothing is in the tier");
    let before = bench.size_bytes();

    bench.tiered(20);
    bench.until(|view| view.local_start() > Offset::new(10));
    let local = bench.view().local_start();
    assert!(local <= Offset::new(20), "{local} is not in the tier");
    assert_eq!(bench.view().log_start(), Offset::ZERO);
    bench.until(|_| bench.size_bytes() < before);
    let (view, mut at) = (bench.view(), local);
    while at < Offset::new(40) {
        at = view.read(at, Offset::new(40), 1 << 20).unwrap().next_offset;
    }
    bench.assert_refused();

    // The next disk check finds free space.
    bench.storage.check_space().unwrap();
    bench.append().unwrap();
    // With free space again, local retention applies, which is unbounded here.
    bench.tiered(40);
    std::thread::sleep(Duration::from_millis(500));
    assert_eq!(bench.view().local_start(), local);
}

#[test]
fn what_a_full_disk_has_no_room_for_waits_for_it_and_fails_nothing() {
    let disk = SimDisk::new(1);
    let bench = Bench::start_on(|_| Arc::new(disk.clone()));
    let full = |op, path| disk.inject(Fault::once(op).on_path(path).full().times(u64::MAX));
    let mark = full(SimOp::Allocate, "marks");
    let start = full(SimOp::Write, "/start");
    bench.append().unwrap();
    WAIT.until_blocking("a mark is written", || disk.trigger_count(mark) > 1);
    WAIT.until_blocking("storage is full", || bench.storage.is_full());
    bench.assert_refused();
    std::thread::scope(|scope| {
        let deleted = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let deleted = bench.handle.delete_records(None);
            runtime.unwrap().block_on(deleted)
        });
        WAIT.until_blocking("a start is written", || disk.trigger_count(start) > 2);
        assert!(!deleted.is_finished() && !bench.storage.has_failed());
        disk.clear_faults();
        assert_eq!(
            deleted.join().unwrap(),
            Ok(Outcome::StartMoved(Offset::new(1)))
        );
    });
    bench.storage.check_space().unwrap();
    bench.append().unwrap();
    assert!(!bench.storage.has_failed());
}

#[test]
fn a_partition_is_opened_with_the_reserve_if_there_is_no_other_room() {
    let disk = SimDisk::new(1);
    let full = disk.inject(Fault::once(SimOp::CreateDir).on_path("topics").full());
    let bench = Bench::start_on(|_| Arc::new(disk.clone()));
    assert!(disk.trigger_count(full) == 1 && bench.storage.is_full());
}

#[test]
fn a_stop_does_not_wait_for_room() {
    let disk = SimDisk::new(1);
    let bench = Bench::start_on(|_| Arc::new(disk.clone()));
    super::notify_on_failure(&bench.storage, bench.shard.clone());
    bench.append().unwrap();
    let start = Fault::once(SimOp::Write).on_path("/start").full();
    let start = disk.inject(start.times(u64::MAX));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let deleted = bench.handle.delete_records(None);
            runtime.unwrap().block_on(deleted).unwrap_err()
        });
        WAIT.until_blocking("a start is written", || disk.trigger_count(start) > 2);
        let (done, mut stopped) = oneshot::channel();
        bench.shard.send(Message::Stop { done });
        WAIT.until_blocking("it stops", || stopped.try_recv().is_ok());
    });
    assert_eq!(
        disk.read(Path::new("poisoned")),
        None,
        "the disk is not marked as failed"
    );
}

#[test]
fn what_readers_at_the_end_share_is_not_shown_once_it_is_deleted() {
    let bench = Bench::start();
    bench.append().unwrap();
    bench.append().unwrap();
    let partition = PartitionRef {
        topic: "default/orders".into(),
        partition: 0,
        handle: bench.handle.clone(),
    };
    let tails = TailCache::default();
    let read = |from| {
        let read = partition.read_now(Offset::new(from), 1 << 20, &tails);
        read.map(|(slice, _)| (slice.bytes.as_ptr(), slice.next_offset.get()))
    };
    let (first, next) = read(0).unwrap();
    assert_eq!(next, 2);
    assert_eq!(read(0), Some((first, 2)), "the same bytes, not read again");
    bench.append().unwrap();
    assert_eq!(read(0).map(|(_, next)| next), Some(3));
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    let deleted = bench.handle.delete_records(Some(Offset::new(1)));
    runtime.unwrap().block_on(deleted).unwrap();
    assert_eq!(read(0), None);
    assert_eq!(read(1).map(|(_, next)| next), Some(3));
}

fn gated() -> (Bench, Arc<Gate>) {
    let gate = Arc::new(Gate::default());
    let bench = Bench::start_on(|disk| {
        let gate = gate.clone();
        Arc::new(Gated { disk, gate })
    });
    (bench, gate)
}

#[test]
fn a_partition_counts_as_closed_when_no_sync_is_about_its_files_any_more() {
    let (bench, gate) = gated();
    // The first record needs directory syncs, for the epochs file that precedes it.
    let closed = gate.open.write().unwrap();
    gate.reached.store(false, Ordering::SeqCst);
    std::thread::scope(|scope| {
        // The outcome of the append does not matter.
        scope.spawn(|| drop(bench.append()));
        WAIT.until_blocking("a directory is synced", || {
            gate.reached.load(Ordering::SeqCst)
        });
        let (done, mut told) = oneshot::channel();
        let key = bench.handle.key;
        bench.shard.send(Message::Close { key, done });
        std::thread::sleep(Duration::from_millis(200));
        assert!(
            told.try_recv().is_err(),
            "a sync of its directories is in flight"
        );
        drop(closed);
        told.blocking_recv().unwrap();
    });
    assert!(!bench.storage.has_failed());
}

#[test]
fn a_shard_stops_once_its_storage_has_failed_whatever_it_was_about_to_write() {
    let (bench, gate) = gated();
    super::notify_on_failure(&bench.storage, bench.shard.clone());
    bench.append().unwrap();
    bench.append().unwrap();
    let closed = gate.open.write().unwrap();
    gate.reached.store(false, Ordering::SeqCst);
    let delete = |before| {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let deleted = bench.handle.delete_records(Some(Offset::new(before)));
        runtime.unwrap().block_on(deleted).unwrap_err()
    };
    std::thread::scope(|scope| {
        // The first log start write is in flight, and the second waits for it.
        scope.spawn(|| delete(1));
        WAIT.until_blocking("a directory is synced", || {
            gate.reached.load(Ordering::SeqCst)
        });
        scope.spawn(|| delete(2));
        std::thread::sleep(Duration::from_millis(200));
        scope.spawn(|| bench.storage.fail_with("planned"));
        WAIT.until_blocking("it has failed", || bench.storage.has_failed());
        drop(closed);
        let (done, mut stopped) = oneshot::channel();
        bench.shard.send(Message::Stop { done });
        WAIT.until_blocking("it stops", || stopped.try_recv().is_ok());
    });
}
