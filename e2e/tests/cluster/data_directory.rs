//! An operator links parts of the data directory to another place, adds files, or removes segments.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use headwater_e2e::{Broker, BrokerOptions, SmallDisk, Tool, free_port, require, require_root};
use headwater_wait::observe;

use crate::fixture::{WAIT, health, remedies};
use crate::no_loss::{consume, directory, produce};

fn start_with_records() -> Broker {
    let broker = Broker::start();
    broker.run("topic create t --partitions 1");
    produce(&broker, "one", 3, "");
    broker
}

fn topic_directory(broker: &Broker) -> PathBuf {
    directory(broker).parent().unwrap().to_owned()
}

fn move_and_link(path: &Path, target: &Path) {
    fs::rename(path, target).unwrap();
    symlink(target, path).unwrap();
}

fn assert_intact(broker: &Broker, count: usize) {
    let report = health(broker);
    for reason in ["DATA_LOSS", "QUARANTINED", "PARTITION_OFFLINE"] {
        assert!(!report.contains(reason), "{report}");
    }
    assert_eq!(consume(broker).len(), count);
}

#[test]
fn a_linked_topic_is_served_and_deleted() {
    let second_disk = tempfile::tempdir().unwrap();
    let target = second_disk.path().join("t");
    let mut broker = start_with_records();
    let link = topic_directory(&broker);
    assert!(broker.stop().success());
    move_and_link(&link, &target);
    broker.restart();
    assert_intact(&broker, 3);
    produce(&broker, "two", 3, "");
    broker.kill();
    broker.restart();
    assert_intact(&broker, 6);

    fs::write(target.join("notes"), "foreign").unwrap();
    broker.run("topic delete t --yes");
    WAIT.until_blocking("the files are deleted", || {
        fs::read_dir(link.parent().unwrap())
            .unwrap()
            .all(|entry| !entry.unwrap().path().is_symlink())
    });
    assert!(!target.join("0").exists());
    assert!(target.join("notes").exists());
}

#[test]
fn a_linked_journal_is_replayed_and_stays_linked() {
    let second_disk = tempfile::tempdir().unwrap();
    let mut broker = start_with_records();
    let link = broker.data_dir().join("journal");
    broker.kill();
    move_and_link(&link, &second_disk.path().join("journal"));
    for count in [3, 4] {
        broker.restart();
        assert_intact(&broker, count);
        produce(&broker, "two", 1, "");
        broker.kill();
    }
    assert!(link.is_symlink());
}

#[test]
fn an_unmounted_disk_prevents_the_start_and_loses_nothing() {
    let disks = tempfile::tempdir().unwrap();
    let mounted = disks.path().join("mounted");
    let unmounted = disks.path().join("unmounted");
    let mut broker = start_with_records();
    let partition = directory(&broker);
    let others = ["journal", "marks", "metadata"].map(|it| broker.data_dir().join(it));
    // The partition, its topic, and all topics.
    let logs = partition.ancestors().take(3);
    for link in others.iter().map(PathBuf::as_path).chain(logs) {
        broker.kill();
        move_and_link(link, &mounted);
        fs::rename(&mounted, &unmounted).unwrap();
        let mut assert_refused = |problem: &str| {
            let logged = broker.log().len();
            broker.restart_expecting_failure();
            let error = broker.log().split_off(logged);
            let name = link.file_name().unwrap().display();
            let target = mounted.display();
            let expected = format!("{name}: it is a symbolic link to {target}, which {problem}");
            assert!(error.contains(&expected), "{error}");
        };
        assert_refused("cannot be opened");
        // A link to the mount point itself leads to an empty directory.
        fs::create_dir(&mounted).unwrap();
        assert_refused("has none of the broker's files");

        fs::remove_file(link).unwrap();
        fs::remove_dir(&mounted).unwrap();
        fs::rename(&unmounted, link).unwrap();
        broker.restart();
        assert_intact(&broker, 3);
    }
}

#[test]
#[ignore = "needs root"]
fn a_full_linked_disk_is_named_until_it_has_space() {
    require_root();
    let disk = SmallDisk::mount();
    let mut broker = Broker::start();
    let link = broker.data_dir().join("topics");
    assert!(broker.stop().success());
    let moved = Command::new("mv").arg(&link).arg(disk.path()).status();
    assert!(moved.unwrap().success());
    symlink(disk.path().join("topics"), &link).unwrap();
    fs::write(link.join("accept-link"), "").unwrap();
    broker.restart();

    let filler = disk.path().join("filler");
    fs::write(&filler, vec![1; 60 << 20]).unwrap();
    let report = WAIT.until_blocking("the disk is full", || {
        observe(health(&broker), |it| it.contains("STORAGE_FULL"))
    });
    assert!(report.contains(link.to_str().unwrap()), "{report}");
    assert!(report.contains("of 64"), "{report}");
    fs::remove_file(filler).unwrap();
    WAIT.until_blocking("the disk has space", || {
        observe(health(&broker), |it| it.contains("healthy"))
    });
}

#[test]
fn foreign_files_are_left_alone() {
    let mut broker = start_with_records();
    let partition = directory(&broker);
    let mut dirs = Vec::from_iter(partition.ancestors().take(4).map(Path::to_owned));
    dirs.extend(["journal", "marks", "metadata"].map(|it| broker.data_dir().join(it)));
    broker.kill();
    let names = ["read-me", "notes.tmp", "lost+found/1"];
    for dir in &dirs {
        fs::create_dir(dir.join("lost+found")).unwrap();
        symlink("missing", dir.join("old-link")).unwrap();
        for name in names {
            fs::write(dir.join(name), "foreign").unwrap();
        }
    }
    broker.restart();
    assert_intact(&broker, 3);
    for path in dirs.iter().flat_map(|dir| names.map(|it| dir.join(it))) {
        assert!(path.exists(), "{path:?}");
    }
}

#[test]
#[ignore = "needs kcat"]
fn the_remedy_for_a_removed_segment_lets_kafkas_consumers_read() {
    require(&[Tool::Kcat]);
    // The oldest of three segments, and the one in the middle.
    for (removed, expected) in [(0, "2 3 4 5 "), (2, "4 5 ")] {
        let kafka = format!("127.0.0.1:{}", free_port());
        let mut broker = Broker::start_with(BrokerOptions {
            settings: vec![format!("listen.kafka={kafka}")],
            ..BrokerOptions::default()
        });
        broker.run("topic create t --partitions 1 --segment-bytes 64KiB");
        let record = tempfile::NamedTempFile::new().unwrap();
        fs::write(&record, "x".repeat(30_000)).unwrap();
        let file = record.path().display();
        for _ in 0..6 {
            broker.run(&format!(
                "produce t --format text --compression none --file {file}"
            ));
        }
        let partition = directory(&broker);
        assert!(broker.stop().success());
        fs::remove_file(partition.join(format!("{removed:020}.log"))).unwrap();
        broker.restart();
        let kcat = || {
            let mut kcat = Command::new("kcat");
            kcat.args(["-C", "-e", "-t", "t", "-b", &kafka, "-f", "%o "]);
            kcat.output().unwrap()
        };
        assert!(!kcat().status.success());

        remedies(&broker).apply("DATA_LOSS", "topic delete-records");
        assert_eq!(String::from_utf8(kcat().stdout).unwrap(), expected);
    }
}
