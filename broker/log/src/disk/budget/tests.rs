use super::*;
use crate::disk::sim::{Fault, SimDisk, SimOp, Survival};
use crate::disk::{OsDisk, suite};
use rustix::io::Errno;
use std::sync::Mutex;

fn budgeted(descriptors_max: usize) -> (SimDisk, BudgetedDisk) {
    let sim = SimDisk::new(1);
    let disk = BudgetedDisk::new(Arc::new(sim.clone()), descriptors_max, || {});
    (sim, disk)
}

/// Creates a file that contains its own path, without a sync.
fn create(disk: &dyn Disk, path: &str) -> Arc<dyn DiskFile> {
    let file = disk.open(Path::new(path), true).unwrap();
    file.write_at(&[path.as_bytes()], 0).unwrap();
    file
}

fn read(file: &dyn DiskFile) -> String {
    String::from_utf8(file.read_vec(100, 0).unwrap()).unwrap()
}

fn descriptor_count(disk: &BudgetedDisk) -> usize {
    disk.pool.table().descriptor_count()
}

#[test]
fn the_contract_holds_with_any_budget() {
    for descriptors_max in [1, 2, 100] {
        suite::run(|| budgeted(descriptors_max).1);
    }
}

#[test]
fn unsynced_files_are_synced_before_they_are_closed() {
    let (sim, disk) = budgeted(4);
    let files: Vec<_> = (0..20).map(|n| create(&disk, &n.to_string())).collect();
    assert_eq!(descriptor_count(&disk), 4);
    assert_eq!(disk.descriptor_shortage().early_syncs, 16);
    disk.sync_dir(Path::new("")).unwrap();
    let durable_count = || {
        let files = sim.crash(Survival::Nothing).files();
        files.iter().filter(|(_, bytes)| !bytes.is_empty()).count()
    };
    assert_eq!(durable_count(), 16);

    let calls_before = sim.call_count();
    files.iter().for_each(|file| file.sync().unwrap());
    assert_eq!(
        sim.call_count() - calls_before,
        4,
        "closed files are synced"
    );
    assert_eq!(durable_count(), 20);
    drop(files);
    assert_eq!(descriptor_count(&disk), 0);
}

#[test]
fn a_synced_file_is_closed_before_an_unsynced_one() {
    let (_, disk) = budgeted(3);
    let files = ["a", "b", "c"].map(|path| create(&disk, path));
    files[1].sync().unwrap();
    let _fourth = create(&disk, "d");
    assert_eq!(disk.descriptor_shortage(), DescriptorShortage::default());
    let error = files[1].read_at_nowait(&mut [0], 0).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::WouldBlock);
    assert_eq!(read(&*files[1]), "b");
}

#[test]
fn a_failed_early_sync_reaches_the_callback_and_every_handle_of_its_file() {
    let (sim, disk) = budgeted(1);
    let older = disk.open(Path::new("a"), true).unwrap();
    drop(create(&disk, "a"));
    sim.inject(Fault::once(SimOp::Sync));
    create(&disk, "b").sync().unwrap();

    let reasons = Arc::new(Mutex::new(Vec::new()));
    let reported = Arc::clone(&reasons);
    disk.on_early_sync_failure(Box::new(move |reason| {
        reported.lock().unwrap().push(reason.to_owned());
    }));
    assert!(reasons.lock().unwrap()[0].starts_with("sync a: "));
    assert!(older.sync().is_err());
    let newer = create(&disk, "a");
    assert!(newer.sync().is_err());
}

#[test]
fn a_closed_file_is_found_after_it_or_its_directory_was_renamed() {
    let (_, disk) = budgeted(1);
    disk.create_dir_all(Path::new("d/e")).unwrap();
    let paths = ["d/e/inner", "d-sibling", "plain", "last"];
    let files = paths.map(|path| create(&disk, path));
    disk.rename(Path::new("d"), Path::new("moved")).unwrap();
    disk.rename(Path::new("plain"), Path::new("other")).unwrap();
    disk.open(Path::new("plain"), true).unwrap();
    assert_eq!(files.map(|file| read(&*file)), paths);
}

#[test]
fn a_closed_file_stays_usable_after_it_was_removed_or_replaced() {
    let (_, disk) = budgeted(4);
    let paths = ["removed", "replaced", "new", "a", "b", "c", "d"];
    let files = paths.map(|path| create(&disk, path));
    disk.remove_file(Path::new("removed")).unwrap();
    disk.rename(Path::new("new"), Path::new("replaced"))
        .unwrap();
    assert_eq!(read(&*disk.open(Path::new("removed"), true).unwrap()), "");
    let replacement = disk.open(Path::new("replaced"), false).unwrap();
    assert_eq!(read(&*replacement), "new");
    assert_eq!(files.map(|file| read(&*file)), paths);
}

#[test]
fn removed_files_keep_only_half_of_the_budget() {
    let (_, disk) = budgeted(4);
    let files: Vec<_> = (0..20).map(|n| create(&disk, &n.to_string())).collect();
    for number in 0..20 {
        disk.remove_file(Path::new(&number.to_string())).unwrap();
    }
    let _others = ["a", "b", "c"].map(|path| create(&disk, path));
    assert_eq!(descriptor_count(&disk), 4);
    assert_eq!(read(&*files[1]), "1");
    assert_eq!(files[2].len().unwrap_err().kind(), io::ErrorKind::NotFound);
    files.iter().for_each(|file| file.sync().unwrap());
}

#[test]
fn a_call_that_lacks_a_descriptor_is_repeated() {
    for errno in [Errno::MFILE, Errno::NFILE] {
        let (sim, disk) = budgeted(10);
        let first = create(&disk, "first");
        for op in [SimOp::Open, SimOp::SyncDir, SimOp::Stat] {
            sim.inject(Fault::once(op).times(3).with_errno(errno.raw_os_error()));
        }
        let _second = create(&disk, "second");
        assert_eq!(descriptor_count(&disk), 1, "the first file has yielded");
        disk.sync_dir(Path::new("")).unwrap();
        assert_eq!(disk.list(Path::new("")).unwrap().len(), 2);
        assert_eq!(read(&*first), "first");
        assert_eq!(disk.descriptor_shortage().refused_calls, 9);
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test is about threads")]
fn a_file_that_is_opened_during_its_removal_is_not_taken_for_its_successor() {
    let dir = tempfile::tempdir().unwrap();
    let os = Arc::new(OsDisk::open(dir.path()).unwrap());
    let disk = BudgetedDisk::new(os.clone(), 2, || {});
    let path = Path::new("segment");
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for _ in 0..500 {
                let _file = create(&disk, "segment");
                assert_eq!(read(&*os.open(path, false).unwrap()), "segment");
                disk.remove_file(path).unwrap();
            }
        });
        let mut _held = None;
        while !writer.is_finished() {
            if let Ok(file) = disk.open(path, false) {
                _held = Some(file);
            }
        }
    });
}
