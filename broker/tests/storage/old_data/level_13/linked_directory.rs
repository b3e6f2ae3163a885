//! Writes and verifies `linked`, the fixture's broker whose `topics` was a symbolic link.
//!
//! The file `links` identifies the link's target by its inode, which no archive can keep. So the
//! fixture has a plain directory, and the test links it again, as after a move to another disk.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, symlink};
use std::path::Path;

use super::{UNTIERED_SETTINGS, copy, copy_of};
use crate::Harness;

const BROKER_DIR: &str = "linked";

fn link_topics(data_dir: &Path, target: &Path) {
    let link = data_dir.join("topics");
    fs::rename(&link, target).unwrap();
    symlink(target, link).unwrap();
}

/// Checks the format of `links`, and returns the inode number in its only line.
fn recorded_inode(data_dir: &Path) -> u64 {
    let text = fs::read_to_string(data_dir.join("links")).unwrap();
    let ["topics", inode, created_ns] = Vec::from_iter(text.trim_end().split(' '))[..] else {
        panic!("{text}");
    };
    created_ns.parse::<u128>().unwrap();
    inode.parse().unwrap()
}

pub(super) async fn write(root: &Path) {
    let mut harness = Harness::start_with(&UNTIERED_SETTINGS).await;
    harness.create("t", 1).await;
    harness.broker.stop().await.unwrap();
    let disk = tempfile::tempdir().unwrap();
    let target = disk.path().join("topics");
    link_topics(harness.dir.path(), &target);

    let mut harness = Harness::start_on(harness.dir, &UNTIERED_SETTINGS).await;
    harness.produce("t", 0, &["linked"]).await;
    harness.broker.stop().await.unwrap();
    fs::remove_file(harness.dir.path().join("topics")).unwrap();
    copy(harness.dir.path(), &root.join(BROKER_DIR));
    copy(&target, &root.join(BROKER_DIR).join("topics"));
}

pub(super) async fn verify(root: &Path) {
    let dir = copy_of(&root.join(BROKER_DIR));
    assert_ne!(recorded_inode(dir.path()), 0);
    let disk = tempfile::tempdir().unwrap();
    let target = disk.path().join("topics");
    link_topics(dir.path(), &target);

    let mut harness = Harness::start_on(dir, &UNTIERED_SETTINGS).await;
    assert_eq!(harness.values("t", 0).await, ["linked"]);
    let inode = fs::metadata(target).unwrap().ino();
    assert_eq!(recorded_inode(harness.dir.path()), inode);
    harness.broker.stop().await.unwrap();
}
