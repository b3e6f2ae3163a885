//! Deletions and quarantine, also across crashes.

use super::*;
use crate::sim::{Fault, SimDisk, SimOp, Survival};
use crate::{FileCache, Journal, JournalLimits, MarkState, MarkStore, PartitionKey};
use headwater_record::Offset;
use std::sync::Arc;

const KEPT: Uuid = Uuid::from_u128(1);
const DELETED: Uuid = Uuid::from_u128(2);
const UNKNOWN: Uuid = Uuid::from_u128(3);

fn disposition_of(topic: Uuid) -> TopicDisposition {
    [
        TopicDisposition::Keep,
        TopicDisposition::Delete,
        TopicDisposition::Unknown,
    ][topic.as_u128() as usize - 1]
}

fn key(topic: Uuid, index: u32) -> PartitionKey {
    PartitionKey { topic, index }
}

fn env(disk: &SimDisk) -> LogEnv {
    let disk = Arc::new(disk.clone());
    let marks = Arc::new(MarkStore::open(disk.clone(), 2).unwrap());
    let (journal, _) = Journal::open(disk.clone(), &marks, 2, JournalLimits::SMALL, 1).unwrap();
    LogEnv {
        disk,
        marks,
        journal: Arc::new(journal),
        files: Arc::new(FileCache::new(10)),
    }
}

/// Three topics of two partitions with three files each, and their marks.
fn setup() -> SimDisk {
    let disk = SimDisk::new(1);
    let marks = env(&disk).marks;
    for topic in [KEPT, DELETED, UNKNOWN] {
        for index in 0..2 {
            for file in ["a.log", "a.index", "epochs"] {
                disk.put(
                    &topic_dir(topic).join(index.to_string()).join(file),
                    b"bytes",
                );
            }
            marks.lower(key(topic, index), Offset::new(9)).unwrap();
        }
    }
    disk
}

fn files_below(disk: &SimDisk, dir: &Path) -> usize {
    disk.files()
        .iter()
        .filter(|(path, _)| path.starts_with(dir))
        .count()
}

fn finish(trash: &mut Trash, files_max: usize) -> (Vec<Uuid>, usize) {
    let (mut finished, mut steps) = (Vec::new(), 0);
    loop {
        let step = trash.step(files_max).unwrap();
        finished.extend(step.finished_topic);
        steps += 1;
        if !step.has_more {
            return (finished, steps);
        }
    }
}

/// Checks the invariants that must hold after a completed startup, regardless of when power was
/// lost before it.
fn check(disk: &SimDisk, context: &str) {
    let kept = files_below(disk, &topic_dir(KEPT));
    assert_eq!(kept, 6, "{context}: the kept topic is intact");
    assert!(!disk.exists(&topic_dir(DELETED)).unwrap(), "{context}");
    assert!(!disk.exists(&deleted_dir(DELETED)).unwrap(), "{context}");
    assert!(!disk.exists(&topic_dir(UNKNOWN)).unwrap(), "{context}");
    assert_eq!(
        quarantined(disk).unwrap(),
        [UNKNOWN.to_string()],
        "{context}"
    );
    assert_eq!(files_below(disk, Path::new(QUARANTINE_DIR)), 6, "{context}");
    let marks = env(disk).marks;
    let valid = MarkState::Valid {
        synced_end: Offset::new(9),
    };
    for index in 0..2 {
        assert_eq!(marks.get(key(KEPT, index)), valid, "{context}");
        assert_eq!(
            marks.get(key(UNKNOWN, index)),
            valid,
            "{context}: quarantine keeps marks"
        );
        assert_eq!(
            marks.get(key(DELETED, index)),
            MarkState::Absent,
            "{context}"
        );
    }
}

#[test]
fn startup_removes_deleted_topics_and_quarantines_unknown_ones() {
    let disk = setup();
    let (mut trash, quarantined) = Trash::open(env(&disk), disposition_of).unwrap();
    assert_eq!(quarantined, [UNKNOWN.to_string()]);
    assert_eq!(files_below(&disk, &deleted_dir(DELETED)), 6);
    let (finished, _) = finish(&mut trash, 100);
    assert_eq!(finished, [DELETED]);
    assert_eq!(trash.step(1).unwrap(), TrashStep::default());
    check(&disk.crash(Survival::Nothing), "after all");
}

#[test]
fn a_step_unlinks_at_most_files_max() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
    let mut remaining = 6;
    while trash.step(2).unwrap().has_more {
        let current = files_below(&disk, &deleted_dir(DELETED));
        assert!(current + 2 >= remaining);
        remaining = current;
    }
    let (mut trash, _) = Trash::open(env(&setup()), disposition_of).unwrap();
    // Six files and two partition directories.
    assert_eq!(finish(&mut trash, 1), (vec![DELETED], 8));
}

#[test]
fn power_loss_at_any_moment_neither_stops_a_deletion_nor_loses_a_quarantined_topic() {
    let disk = setup();
    let disk = disk.crash(Survival::Everything);
    disk.record_snapshots();
    let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
    finish(&mut trash, 2);
    let images = disk.take_snapshots();
    assert!(images.len() > 30, "{} images", images.len());
    for (index, image) in images.iter().enumerate() {
        for seed in 0..20 {
            let crashed = image.crash(Survival::Seeded(seed));
            let (mut trash, _) = Trash::open(env(&crashed), disposition_of).unwrap();
            finish(&mut trash, 3);
            check(&crashed, &format!("image {index}, seed {seed}"));
        }
    }
}

#[test]
fn a_confirmed_deletion_is_durable() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    trash.delete(DELETED).unwrap();
    trash.delete(DELETED).unwrap();
    for seed in 0..50 {
        let crashed = disk.crash(Survival::Seeded(seed));
        assert!(
            !crashed.exists(&topic_dir(DELETED)).unwrap(),
            "seed {seed}: the rename is durable"
        );
    }
    assert_eq!(finish(&mut trash, 100).0, [DELETED]);
    for seed in 0..50 {
        let crashed = disk.crash(Survival::Seeded(seed));
        assert!(
            !crashed.exists(&deleted_dir(DELETED)).unwrap(),
            "seed {seed}: the removal is durable"
        );
    }
    trash.delete(DELETED).unwrap();
    assert_eq!(
        finish(&mut trash, 100).0,
        [DELETED],
        "a topic without a directory is confirmed too"
    );
}

#[test]
fn a_removed_replica_and_its_mark_are_deleted_despite_power_loss() {
    let disk = setup().crash(Survival::Everything);
    disk.record_snapshots();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    trash.delete_replica(key(KEPT, 1)).unwrap();
    let renamed = disk.take_snapshots().len();
    assert!(finish(&mut trash, 1).0.is_empty());
    for (index, image) in disk.take_snapshots().iter().enumerate() {
        for seed in 0..20 {
            let crashed = image.crash(Survival::Seeded(seed));
            let env = env(&crashed);
            let (mut trash, quarantined) =
                Trash::open(env.clone(), |_| TopicDisposition::Keep).unwrap();
            finish(&mut trash, 3);
            let context = format!("image {renamed} + {index}, seed {seed}");
            assert!(quarantined.is_empty(), "{context}");
            let files = crashed.files();
            let of_topic = files
                .iter()
                .filter(|(path, _)| path.to_string_lossy().contains(&KEPT.to_string()));
            assert_eq!(
                of_topic.count(),
                3,
                "{context}: the other partition is intact"
            );
            assert_eq!(env.marks.get(key(KEPT, 1)), MarkState::Absent, "{context}");
        }
    }
}

/// Checks that no power loss brings `dir` back with only some of its `file_count` files.
fn check_whole_or_absent(disk: &SimDisk, dir: &Path, file_count: usize) {
    for seed in 0..20 {
        let crashed = disk.crash(Survival::Seeded(seed));
        if crashed.exists(dir).unwrap() {
            assert_eq!(files_below(&crashed, dir), file_count, "seed {seed}");
        }
    }
}

/// Kills the process after each disk call that `delete` makes, and resumes the deletion in a
/// new process.
fn resume_after_each_kill(delete: fn(&mut Trash), dir: &Path, file_count: usize) {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    disk.record_snapshots();
    delete(&mut trash);
    for killed in disk.finish_snapshots() {
        let (mut trash, _) = Trash::open(env(&killed), |_| TopicDisposition::Keep).unwrap();
        while trash.step(1).unwrap().has_more {
            check_whole_or_absent(&killed, dir, file_count);
        }
    }
}

#[test]
fn a_kill_and_a_power_loss_bring_back_no_partly_deleted_replica() {
    let delete = |trash: &mut Trash| trash.delete_replica(key(KEPT, 1)).unwrap();
    resume_after_each_kill(delete, &partition_dir(key(KEPT, 1)), 3);
}

#[test]
fn a_kill_and_a_power_loss_bring_back_no_partly_deleted_topic() {
    let delete = |trash: &mut Trash| trash.delete(DELETED).unwrap();
    resume_after_each_kill(delete, &topic_dir(DELETED), 6);
}

#[test]
fn a_failed_sync_and_a_power_loss_bring_back_no_partly_deleted_replica() {
    let disk = setup();
    let dir = partition_dir(key(KEPT, 1));
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    // The first deletion is still queued when the second one fails.
    trash.delete_replica(key(KEPT, 1)).unwrap();
    for file in ["b.log", "epochs"] {
        disk.put(&dir.join(file), b"again");
    }
    disk.inject(Fault::once(SimOp::SyncDir).on_path(TOPICS_DIR));
    trash.delete_replica(key(KEPT, 1)).unwrap_err();
    finish(&mut trash, 1);
    check_whole_or_absent(&disk, &dir, 2);
}

#[test]
fn the_stored_replicas_are_those_with_a_directory_in_use() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    trash.delete_replica(key(KEPT, 0)).unwrap();
    let mut stored = trash.stored_replicas().unwrap();
    stored.retain(|key| key.topic == KEPT);
    assert_eq!(stored, [key(KEPT, 1)]);
}

#[test]
fn a_replica_can_be_deleted_again_before_its_files_are_gone() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    trash.delete_replica(key(KEPT, 1)).unwrap();
    disk.put(&topic_dir(KEPT).join("1/b.log"), b"again");
    trash.delete_replica(key(KEPT, 1)).unwrap();
    trash.delete_replica(key(KEPT, 0)).unwrap();
    finish(&mut trash, 2);
    let remaining: Vec<String> = disk
        .list(Path::new(TOPICS_DIR))
        .unwrap()
        .into_iter()
        .map(|(name, _)| name)
        .collect();
    assert_eq!(remaining, [DELETED.to_string(), UNKNOWN.to_string()]);
}

#[test]
fn a_kept_replica_outlasts_a_later_deletion_until_it_is_released() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    let is_needed = |it| it == key(KEPT, 1);
    let count = |index| files_below(&disk, &deleted_replica_dir(key(KEPT, index)));
    trash.delete_replica(key(KEPT, 0)).unwrap();
    for expected in 3..6 {
        trash.delete_replica(key(KEPT, 1)).unwrap();
        trash.keep(is_needed);
        assert!(!trash.release(is_needed));
        finish(&mut trash, 2);
        assert_eq!([count(0), count(1)], [0, expected]);
        disk.put(&topic_dir(KEPT).join("1/a.log"), b"again");
    }
    assert!(trash.release(|_| false));
    finish(&mut trash, 2);
    assert!(!disk.exists(&deleted_replica_dir(key(KEPT, 1))).unwrap());
}

#[test]
fn a_deletion_whose_confirmation_was_lost_is_confirmed_after_the_next_start() {
    let disk = setup();
    let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
    assert_eq!(finish(&mut trash, 100).0, [DELETED]);
    let disk = disk.crash(Survival::Everything);
    let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
    trash.await_confirmation([DELETED].into_iter());
    assert_eq!(finish(&mut trash, 100).0, [DELETED]);
    check(&disk, "confirmed again");
}

#[test]
fn an_open_file_of_a_deleted_topic_stays_readable() {
    let disk = setup();
    let env = env(&disk);
    let path = topic_dir(DELETED).join("0/a.log");
    let file = env.files.get(&*env.disk, &path).unwrap();
    let (mut trash, _) = Trash::open(env.clone(), disposition_of).unwrap();
    finish(&mut trash, 100);
    let mut bytes = [0; 5];
    file.read_at(&mut bytes, 0).unwrap();
    assert_eq!(&bytes, b"bytes");
    assert_eq!(env.files.open_file_count(), 0);
}

#[test]
fn foreign_entries_stay_and_a_file_with_a_topics_name_is_quarantined_under_a_unique_name() {
    let disk = setup();
    let upper = format!("{:X}", Uuid::from_u128(0xabc).hyphenated());
    let id = Uuid::from_u128(0xdef).to_string();
    for name in ["note", "lost+found/1", &upper, "x.deleted", &id] {
        disk.put(&Path::new(TOPICS_DIR).join(name), b"?");
    }
    let earlier = Path::new(QUARANTINE_DIR).join(&id);
    disk.put(&earlier, b"an earlier one");
    let (_, moved) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
    assert_eq!(moved, [id.as_str()]);
    let disk = disk.crash(Survival::Nothing);
    assert_eq!(
        disk.list(Path::new(TOPICS_DIR)).unwrap().len(),
        3 + 4,
        "the move is durable"
    );
    assert_eq!(quarantined(&disk).unwrap(), [id.clone(), format!("{id}.2")]);
    assert_eq!(disk.read(&earlier).unwrap(), b"an earlier one");
}
