//! Deletions and quarantine on a real disk, where an operator has linked directories to another
//! file system.
#![cfg(target_os = "linux")]
#![expect(
    clippy::disallowed_methods,
    reason = "the simulated disk has no symbolic links"
)]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use headwater_log::{
    FileCache, Journal, JournalLimits, LogEnv, MarkStore, OsDisk, PartitionKey, TopicDisposition,
    Trash, link_into_quarantine,
};
use tempfile::TempDir;
use uuid::Uuid;

const TOPIC: Uuid = Uuid::from_u128(1);
const KEY: PartitionKey = PartitionKey {
    topic: TOPIC,
    index: 0,
};
const SEGMENT: &str = "00000000000000000000.log";

/// A data directory with one replica, and a second disk.
struct Disks {
    data: TempDir,
    second: TempDir,
    env: LogEnv,
}

impl Disks {
    /// `linked` is the number of levels between the replica's directory and the link to the second
    /// disk: 0 links the partition, 1 the topic, and 2 all topics.
    fn new(linked: usize) -> Disks {
        let data = tempfile::tempdir().unwrap();
        let second = tempfile::tempdir_in("/dev/shm").unwrap();
        let replica = data.path().join(format!("topics/{TOPIC}/0"));
        let link = replica.ancestors().nth(linked).unwrap();
        let parent = link.parent().unwrap();
        fs::create_dir_all(parent).unwrap();
        // A relative link changes its meaning when it moves to another directory.
        let to_root = "../".repeat(fs::canonicalize(parent).unwrap().components().count() - 1);
        symlink(format!("{to_root}.{}", second.path().display()), link).unwrap();
        fs::write(second.path().join("notes"), "foreign").unwrap();
        fs::create_dir_all(&replica).unwrap();
        fs::write(replica.join(SEGMENT), "records").unwrap();

        let disk = Arc::new(OsDisk::open(data.path()).unwrap());
        let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
        let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
        let env = LogEnv {
            disk,
            marks,
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(10)),
        };
        Disks { data, second, env }
    }

    fn trash(&self, disposition: TopicDisposition) -> Trash {
        Trash::open(self.env.clone(), |_| disposition).unwrap().0
    }

    fn quarantined_segment(&self, dir: &str) -> String {
        let dir = self.data.path().join("quarantine").join(dir);
        fs::read_to_string(dir.join(SEGMENT)).unwrap()
    }
}

fn finish(mut trash: Trash) {
    while trash.step(1).unwrap().has_more {}
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap();
    entries.map(|it| it.unwrap().file_name().into()).collect()
}

#[test]
fn a_deleted_topic_leaves_only_foreign_files_on_the_second_disk() {
    for linked in 0..3 {
        let disks = Disks::new(linked);
        finish(disks.trash(TopicDisposition::Delete));
        assert_eq!(entries(disks.second.path()), [Path::new("notes")]);
        let mut left = entries(&disks.data.path().join("topics"));
        left.retain(|it| it != Path::new("notes"));
        assert!(left.is_empty(), "level {linked}: {left:?}");
    }
}

#[test]
fn a_deleted_replica_leaves_only_foreign_files_on_the_second_disk() {
    for linked in 0..3 {
        let disks = Disks::new(linked);
        let mut trash = disks.trash(TopicDisposition::Keep);
        assert_eq!(trash.stored_replicas().unwrap(), [KEY], "level {linked}");
        trash.delete_replica(KEY).unwrap();
        assert_eq!(trash.stored_replicas().unwrap(), []);
        finish(trash);
        assert_eq!(entries(disks.second.path()), [Path::new("notes")]);
    }
}

#[test]
fn a_deletion_passes_foreign_files_in_a_partition_and_follows_no_foreign_link() {
    let disks = Disks::new(1);
    let partition = disks.second.path().join("0");
    fs::write(partition.join("notes.tmp"), "foreign").unwrap();
    finish(disks.trash(TopicDisposition::Delete));
    assert_eq!(entries(&partition), [Path::new("notes.tmp")]);

    fs::write(partition.join(SEGMENT), "a backup").unwrap();
    let topic = disks.data.path().join(format!("topics/{TOPIC}"));
    fs::create_dir(&topic).unwrap();
    symlink(&partition, topic.join("backup")).unwrap();
    finish(disks.trash(TopicDisposition::Delete));
    assert_eq!(entries(&disks.data.path().join("topics")).len(), 0);
    assert_eq!(entries(&partition).len(), 2);
}

#[test]
fn quarantine_keeps_the_records_of_the_second_disk() {
    for linked in 0..3 {
        let disks = Disks::new(linked);
        link_into_quarantine(&*disks.env.disk, KEY, "copy").unwrap();
        let trash = disks.trash(TopicDisposition::Keep);
        let name = trash.quarantine_replica(KEY).unwrap();
        finish(disks.trash(TopicDisposition::Delete));
        for dir in [name, format!("{TOPIC}-0.copy")] {
            assert_eq!(disks.quarantined_segment(&dir), "records");
        }

        let disks = Disks::new(linked);
        disks.trash(TopicDisposition::Unknown);
        assert_eq!(disks.quarantined_segment(&format!("{TOPIC}/0")), "records");
    }
}

/// A data directory in which one directory links to a mount point.
struct Mount {
    dir: TempDir,
    link: PathBuf,
}

impl Mount {
    fn new(name: &str) -> Mount {
        let dir = tempfile::tempdir().unwrap();
        let link = dir.path().join("data").join(name);
        fs::create_dir_all(link.parent().unwrap()).unwrap();
        for name in ["mount", "other"] {
            fs::create_dir_all(dir.path().join(name).join("lost+found")).unwrap();
        }
        symlink(dir.path().join("mount"), &link).unwrap();
        Mount { dir, link }
    }

    /// Exchanges the disk and the bare mount point.
    fn toggle(&self) {
        for (from, to) in [("mount", "old"), ("other", "mount"), ("old", "other")] {
            fs::rename(self.dir.path().join(from), self.dir.path().join(to)).unwrap();
        }
    }

    fn open(&self) -> std::io::Result<()> {
        OsDisk::open(&self.dir.path().join("data")).map(drop)
    }

    #[track_caller]
    fn assert_refused(&self) {
        let error = self.open().unwrap_err().to_string();
        let remedy = format!("create the file {}/accept-link", self.link.display());
        assert!(error.contains(&remedy), "{error}");
    }
}

#[test]
fn every_link_to_an_unmounted_disk_is_refused() {
    let topic = TOPIC.to_string();
    for (name, own_entry) in [
        ("journal", "shard-0-0"),
        ("journal.done", "shard-0-0"),
        ("marks", "shard-0"),
        ("metadata", "log"),
        ("tier", topic.as_str()),
        ("topics", topic.as_str()),
        (&format!("topics/{TOPIC}"), "0"),
        (&format!("topics/{TOPIC}/0"), SEGMENT),
    ] {
        let mount = Mount::new(name);
        mount.assert_refused();
        mount.toggle();
        fs::write(mount.link.join(own_entry), "").unwrap();
        mount.open().unwrap();

        // The broker itself may empty a directory.
        fs::remove_file(mount.link.join(own_entry)).unwrap();
        mount.open().unwrap();
        // An older release must find nothing new behind the link.
        assert_eq!(entries(&mount.link), [Path::new("lost+found")]);
        mount.toggle();
        mount.assert_refused();

        fs::remove_file(&mount.link).unwrap();
        mount.open().unwrap();
    }
}

#[test]
fn a_confirmation_applies_to_one_empty_directory() {
    let mount = Mount::new("journal");
    let confirmation = mount.link.join("accept-link");
    fs::write(&confirmation, "").unwrap();
    mount.open().unwrap();
    assert!(!confirmation.exists());
    mount.open().unwrap();
    mount.toggle();
    mount.assert_refused();
}

#[test]
fn a_linked_disk_is_measured_until_its_link_is_deleted() {
    let disks = Disks::new(1);
    let links = || {
        let file_systems = disks.env.disk.file_systems().unwrap();
        Vec::from_iter(file_systems.into_iter().map(|it| it.link))
    };
    assert_eq!(links(), [None, Some(format!("topics/{TOPIC}").into())]);
    finish(disks.trash(TopicDisposition::Delete));
    assert_eq!(links(), [None]);
}
