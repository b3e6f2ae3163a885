//! The file store: its contract on a real and a simulated disk, and its invariants after a crash at
//! any step.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::FutureExt as _;
use headwater_log::sim::{Fault, SimDisk, SimOp, Survival};
use headwater_log::{Disk, OsDisk};
use uuid::Uuid;

use super::{EACCES, FsStore, InlineHost, LEFTOVER_AGE_MS, UNSYNCED_BYTES_MAX};
use crate::store::{Store, StoreError, StoreErrorKind, suite};

fn open(disk: &SimDisk) -> FsStore {
    open_as(disk, 1)
}

fn open_as(disk: &SimDisk, owner: u128) -> FsStore {
    let host = Arc::new(InlineHost::new(|_| None));
    FsStore::open(Arc::new(disk.clone()), host, Uuid::from_u128(owner))
}

/// Resolves a future immediately. These stores run their work inline, so they never wait.
fn run_now<T>(future: impl Future<Output = T>) -> T {
    future
        .now_or_never()
        .expect("the future is ready immediately")
}

fn read_all(store: &FsStore, key: &str) -> Result<Bytes, StoreError> {
    run_now(store.read(key, 0..u64::MAX))
}

fn files(disk: &SimDisk) -> Vec<String> {
    disk.files()
        .into_iter()
        .map(|(path, _)| path.display().to_string())
        .collect()
}

#[tokio::test]
async fn a_real_directory_passes_the_contract_suite() {
    let dir = tempfile::tempdir().unwrap();
    let stores = AtomicU64::new(0);
    suite::run(async || {
        let number = stores.fetch_add(1, Ordering::Relaxed);
        let disk = OsDisk::open_shared(&dir.path().join(number.to_string())).unwrap();
        let host = Arc::new(InlineHost::new(|_| Some(7)));
        Arc::new(FsStore::open(Arc::new(disk), host, Uuid::from_u128(1))) as Arc<dyn Store>
    })
    .await;
}

#[tokio::test]
async fn a_simulated_directory_passes_the_contract_suite() {
    suite::run(async || Arc::new(open(&SimDisk::new(1))) as Arc<dyn Store>).await;
}

/// Runs `operation` on a store with one older object, and checks the state after a crash at every step:
/// the object under `key` is absent or equals `bytes`, the older one is intact, and `put_if_absent`
/// on the key succeeds if and only if it is absent.
fn check_every_crash_point(
    key: &str,
    bytes: &Bytes,
    operation: impl Fn(&FsStore) -> Result<(), StoreError>,
) {
    let disk = SimDisk::new(3);
    let old = Bytes::from_static(b"older");
    let store = open(&disk);
    run_now(store.put_if_absent("c/t/0/older", old.clone())).unwrap();
    disk.record_snapshots();
    operation(&store).unwrap();
    let images = disk.take_snapshots();
    assert!(8 < images.len(), "each step has its image");
    let survivals = [Survival::Nothing, Survival::Everything]
        .into_iter()
        .chain((0..24).map(Survival::Seeded));
    let mut outcomes = BTreeSet::new();
    for survival in survivals {
        for (step, image) in images.iter().enumerate() {
            let case = format!("step {step}, {survival:?}");
            let after = image.crash(survival);
            let store = open_as(&after, 2);
            assert_eq!(read_all(&store, "c/t/0/older").unwrap(), old, "{case}");
            let listed = run_now(store.list("", None, 10)).unwrap();
            let exists = match read_all(&store, key) {
                Ok(read) => {
                    assert_eq!(read, bytes, "{case}");
                    true
                }
                Err(error) => {
                    assert_eq!(error.kind, StoreErrorKind::NotFound, "{case}");
                    false
                }
            };
            assert_eq!(listed.len(), 1 + usize::from(exists), "{case}");
            let second = run_now(store.put_if_absent(key, Bytes::from_static(b"second")));
            let kind = second.err().map(|error| error.kind);
            assert_eq!(kind, exists.then_some(StoreErrorKind::Exists), "{case}");
            outcomes.insert(exists);
        }
        // An acknowledged object survives repeated crashes.
        let mut after = disk.crash(survival);
        for owner in 2..4 {
            let store = open_as(&after, owner);
            assert_eq!(
                read_all(&store, key).unwrap(),
                bytes,
                "acknowledged, {survival:?}"
            );
            after = after.crash(survival);
        }
    }
    assert_eq!(outcomes.len(), 2, "both outcomes occurred");
}

#[test]
fn a_put_is_atomic_across_a_crash_at_any_step() {
    let bytes = Bytes::from(vec![9; 10_000]);
    check_every_crash_point("c/t/1/manifest-1", &bytes, |store| {
        run_now(store.put_if_absent("c/t/1/manifest-1", bytes.clone()))
    });
    check_every_crash_point("c/t/0/manifest-1", &bytes, |store| {
        run_now(store.put_if_absent("c/t/0/manifest-1", bytes.clone()))
    });
}

#[test]
fn an_upload_is_atomic_across_a_crash_at_any_step() {
    let bytes: Bytes = (0..50_000u32).map(|n| (n % 253) as u8).collect();
    check_every_crash_point("c/t/1/segment", &bytes, |store| {
        let mut writer = run_now(store.create("c/t/1/segment"))?;
        let mut rest = bytes.clone();
        while !rest.is_empty() {
            let piece = rest.split_to(rest.len().min(17_000));
            run_now(writer.write(piece))?;
        }
        run_now(writer.close()).map(drop)
    });
}

#[test]
fn a_delete_is_atomic_across_a_crash_at_any_step() {
    let disk = SimDisk::new(5);
    let store = open(&disk);
    let bytes = Bytes::from(vec![4; 5_000]);
    run_now(store.put_if_absent("c/t/0/k", bytes.clone())).unwrap();
    run_now(store.put_if_absent("c/t/other", bytes.clone())).unwrap();
    disk.record_snapshots();
    run_now(store.delete("c/t/0/k")).unwrap();
    let images = disk.take_snapshots();
    for seed in 0..24 {
        for image in &images {
            let store = open_as(&image.crash(Survival::Seeded(seed)), 2);
            match read_all(&store, "c/t/0/k") {
                Ok(read) => assert_eq!(read, bytes),
                Err(error) => assert_eq!(error.kind, StoreErrorKind::NotFound),
            }
            assert_eq!(read_all(&store, "c/t/other").unwrap(), bytes);
        }
        let store = open_as(&disk.crash(Survival::Seeded(seed)), 2);
        let error = read_all(&store, "c/t/0/k").unwrap_err();
        assert_eq!(error.kind, StoreErrorKind::NotFound, "it stays deleted");
    }
}

#[test]
fn a_failed_step_is_reported_and_leaves_no_temporary_file() {
    let bytes = Bytes::from(vec![1; 5_000]);
    let ops = [SimOp::Write, SimOp::Sync, SimOp::CreateDir, SimOp::SyncDir];
    for op in ops {
        let disk = SimDisk::new(1);
        let store = open(&disk);
        let fault = disk.inject(Fault::once(op));
        let error = run_now(store.put_if_absent("a/b", bytes.clone())).unwrap_err();
        assert_eq!(error.kind, StoreErrorKind::Unavailable, "{op:?}: {error}");
        assert_eq!(disk.trigger_count(fault), 1);
        let remaining = files(&disk);
        assert!(
            remaining.iter().all(|file| file == "a/b"),
            "{op:?}: {remaining:?}"
        );
        let mut writer = run_now(store.create("a/c")).unwrap();
        disk.inject(Fault::once(op));
        let written = run_now(writer.write(bytes.clone())).and_then(|()| run_now(writer.close()));
        assert!(written.is_err(), "{op:?}");
        let remaining = files(&disk);
        assert!(
            !remaining.iter().any(|file| file.starts_with("tmp/")),
            "{remaining:?}"
        );
    }
}

#[test]
fn missing_hard_link_support_is_unsupported_and_a_permission_error_is_denied() {
    const EPERM: i32 = 1;
    const EOPNOTSUPP: i32 = 95;
    let cases = [
        (EPERM, StoreErrorKind::Unsupported),
        (EOPNOTSUPP, StoreErrorKind::Unsupported),
        (EACCES, StoreErrorKind::Denied),
    ];
    for (errno, kind) in cases {
        let disk = SimDisk::new(1);
        let store = open(&disk);
        let every = Fault::once(SimOp::Link).times(u64::MAX).with_errno(errno);
        disk.inject(every);
        let put = run_now(store.put_if_absent("a/b", Bytes::from_static(b"x")));
        let mut writer = run_now(store.create("a/c")).unwrap();
        run_now(writer.write(Bytes::from_static(b"x"))).unwrap();
        for failed in [put, run_now(writer.close()).map(drop)] {
            let error = failed.unwrap_err();
            assert_eq!(error.kind, kind, "{error}");
            let names_cause = error.to_string().contains("does not support hard links");
            assert_eq!(names_cause, kind == StoreErrorKind::Unsupported, "{error}");
        }
        assert!(files(&disk).is_empty());
    }
}

#[test]
fn a_full_disk_is_reported_and_keeps_existing_objects() {
    let disk = SimDisk::new(1);
    let store = open(&disk);
    run_now(store.put_if_absent("a", Bytes::from(vec![1; 5_000]))).unwrap();
    disk.set_capacity(16_384);
    let error = run_now(store.put_if_absent("b", Bytes::from(vec![2; 50_000]))).unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Full, "{error}");
    assert_eq!(files(&disk), ["a"]);
}

#[test]
fn an_unwritable_directory_serves_reads_and_accepts_writes_once_it_can() {
    const ENOSPC: i32 = 28;
    const EROFS: i32 = 30;
    for (errno, kind) in [
        (ENOSPC, StoreErrorKind::Full),
        (EROFS, StoreErrorKind::Denied),
    ] {
        for op in [SimOp::CreateDir, SimOp::Write] {
            let disk = SimDisk::new(1);
            disk.put(Path::new("a"), b"kept");
            let fault = Fault::once(op).times(2).with_errno(errno);
            let fault = disk.inject(fault);
            let store = open(&disk);
            assert_eq!(read_all(&store, "a").unwrap(), "kept");
            let put = |key| run_now(store.put_if_absent(key, Bytes::from_static(b"more")));
            assert_eq!(put("b").unwrap_err().kind, kind, "{op:?}");
            assert_eq!(disk.trigger_count(fault), 2);
            put("b").unwrap();
            assert_eq!(files(&disk), ["a", "b"]);
        }
    }
}

#[test]
fn leftover_files_are_deleted_only_after_an_hour() {
    let disk = SimDisk::new(1);
    for name in ["tmp/old", "tmp/young", "tmp/unknown"] {
        disk.put(Path::new(name), b"half of it");
    }
    let times = |path: &Path| match path.to_str().unwrap() {
        "tmp/old" => Some(1_000),
        "tmp/young" => Some(1_001),
        "tmp/unknown" => None,
        _ => Some(1_000 + LEFTOVER_AGE_MS),
    };
    let host = Arc::new(InlineHost::new(times));
    FsStore::open(Arc::new(disk.clone()), host, Uuid::from_u128(9));
    assert_eq!(files(&disk), ["tmp/unknown", "tmp/young"]);
}

#[test]
fn an_upload_whose_file_was_deleted_as_a_leftover_fails_and_publishes_nothing() {
    let disk = SimDisk::new(1);
    let store = open(&disk);
    let mut writer = run_now(store.create("a/b")).unwrap();
    run_now(writer.write(Bytes::from_static(b"slow"))).unwrap();
    let temporary = files(&disk).pop().unwrap();
    disk.remove_file(Path::new(&temporary)).unwrap();
    assert!(run_now(writer.close()).is_err());
    assert!(run_now(store.list("", None, 10)).unwrap().is_empty());
}

#[test]
fn brokers_that_share_a_directory_do_not_interfere() {
    let disk = SimDisk::new(1);
    let (one, other) = (open_as(&disk, 1), open_as(&disk, 2));
    let mut first = run_now(one.create("a/1")).unwrap();
    let mut second = run_now(other.create("a/2")).unwrap();
    run_now(first.write(Bytes::from_static(b"one"))).unwrap();
    run_now(second.write(Bytes::from_static(b"two"))).unwrap();
    run_now(second.close()).unwrap();
    run_now(first.close()).unwrap();
    assert_eq!(read_all(&other, "a/1").unwrap(), "one");
    assert_eq!(read_all(&one, "a/2").unwrap(), "two");
    let taken = run_now(other.put_if_absent("a/1", Bytes::new())).unwrap_err();
    assert_eq!(taken.kind, StoreErrorKind::Exists);
}

#[test]
fn directories_are_removed_with_their_last_object() {
    let disk = SimDisk::new(1);
    let store = open(&disk);
    for key in ["c/t/0/a", "c/t/0/b", "c/u/0/a"] {
        run_now(store.put_if_absent(key, Bytes::from_static(b"x"))).unwrap();
    }
    run_now(store.delete("c/t/0/a")).unwrap();
    assert!(disk.exists(Path::new("c/t/0")).unwrap());
    run_now(store.delete("c/t/0/b")).unwrap();
    assert!(!disk.exists(Path::new("c/t")).unwrap());
    assert!(disk.exists(Path::new("c/u/0")).unwrap());
    run_now(store.delete("c/u/0/a")).unwrap();
    assert!(!disk.exists(Path::new("c")).unwrap());
}

#[test]
fn a_large_upload_is_synced_incrementally() {
    let disk = SimDisk::new(1);
    let store = open(&disk);
    let mut writer = run_now(store.create("a")).unwrap();
    let before = disk.call_count();
    run_now(writer.write(Bytes::from(vec![0; UNSYNCED_BYTES_MAX as usize]))).unwrap();
    assert_eq!(disk.call_count() - before, 2, "a write and a sync");
    run_now(writer.write(Bytes::from_static(b"little"))).unwrap();
    assert_eq!(disk.call_count() - before, 3, "a write");
    run_now(writer.close()).unwrap();
}

#[test]
fn an_object_in_place_of_a_directory_is_not_reported_as_an_existing_key() {
    let disk = SimDisk::new(1);
    let store = open(&disk);
    run_now(store.put_if_absent("a", Bytes::new())).unwrap();
    let error = run_now(store.put_if_absent("a/b", Bytes::new())).unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Other, "{error}");
    assert!(
        error
            .to_string()
            .contains("an object has the name of a directory")
    );
}
