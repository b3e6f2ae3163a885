//! Remedies for the tier.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_e2e::{Broker, QUICK_COMPACTION, headwater, segment_files};
use headwater_wait::observe;
use tempfile::TempDir;

use super::start_single;
use crate::fixture::{WAIT, health, json, remedies, restart, start};
use crate::no_loss::{consume, directory, produce};

const CREATE: &str = "topic create t --partitions 1 --segment-bytes 64KiB";

pub(super) fn start_with_tier() -> (Broker, TempDir) {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    (
        start_single(&[&QUICK_COMPACTION[..], &[&url]].concat()),
        tier,
    )
}

/// Returns the sorted files below a directory whose path contains `part`.
pub(crate) fn files(directory: &Path, part: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            found.extend(files(&path, part));
        } else if path.to_string_lossy().contains(part) {
            found.push(path);
        }
    }
    found.sort();
    found
}

pub(crate) fn wait_for_file(directory: &Path, part: &str) -> PathBuf {
    WAIT.until_blocking(part, || files(directory, part).into_iter().next())
}

/// Produces 200 records with the same key, which fill three segments.
pub(super) fn fill(broker: &Broker) {
    produce(broker, "k=one", 200, "--key-separator = --batch-size 8KiB");
}

pub(super) fn wait_for_offset(broker: &Broker, field: &str, offset_min: u64) {
    WAIT.until_blocking(&format!("{field} reaches {offset_min}"), || {
        observe(json(broker, "tier status t"), |status| {
            let partition = &status["partitions"][0];
            partition[field].as_u64() >= Some(offset_min) && partition["backlog_segments"] == 0
        })
    });
}

/// Removes objects while the broker is down, so that no cache has them. Returns their contents.
fn lose(broker: &mut Broker, objects: impl FnOnce() -> Vec<PathBuf>) -> Vec<(PathBuf, Vec<u8>)> {
    broker.stop();
    let take = |path| {
        let bytes = fs::read(&path).unwrap();
        fs::remove_file(&path).unwrap();
        (path, bytes)
    };
    let backup = objects().into_iter().map(take).collect();
    broker.restart();
    backup
}

fn put_back(backup: Vec<(PathBuf, Vec<u8>)>) {
    for (path, bytes) in backup {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
}

#[test]
#[ignore = "needs a broker process, and is slow"]
fn lost_objects_are_named_and_their_findings_clear_once_they_are_back() {
    let (mut broker, tier) = start_with_tier();
    let remedies = remedies(&broker);
    broker.run(&format!("{CREATE} --local-retention 0s"));
    fill(&broker);
    wait_for_offset(&broker, "local_start_offset", 100);
    let segment = wait_for_file(tier.path(), "/0/0000");

    let backup = lose(&mut broker, || vec![segment.clone()]);
    assert!(
        !headwater(&broker.endpoint(), &["consume", "t"])
            .status
            .success()
    );
    let verify = remedies.printed("TIER_OBJECT_LOST", "tier verify");
    put_back(backup);
    verify.apply();
    assert_eq!(consume(&broker).len(), 200);

    let backup = lose(&mut broker, || files(tier.path(), "/0/manifest/"));
    fill(&broker);
    let verify = remedies.printed("TIER_UPLOAD_BLOCKED", "tier verify");
    assert!(verify.run(1).contains("/0/manifest/"));
    put_back(backup);
    wait_for_offset(&broker, "tier_end_offset", 300);
    verify.wait_until_cleared();

    let backup = lose(&mut broker, || vec![segment.clone()]);
    broker.run("topic edit t --cleanup-policy compact");
    let verify = remedies.printed("COMPACTION_STUCK", "tier verify");
    assert!(
        verify
            .run(1)
            .contains(segment.file_name().unwrap().to_str().unwrap())
    );
    put_back(backup);
    restart(&mut broker);
    WAIT.until_blocking("the topic is compacted", || {
        observe(consume(&broker).len(), |count| *count < 200)
    });
    verify.wait_until_cleared();
}

#[test]
#[ignore = "needs a broker process, and is slow"]
fn uploads_continue_after_the_only_copy_of_a_damaged_segment_is_deleted() {
    let (mut broker, _tier) = start_with_tier();
    broker.run(&format!("{CREATE} --tiering false"));
    fill(&broker);
    let segments = segment_files(&directory(&broker));
    broker.stop();
    let mut bytes = fs::read(&segments[0]).unwrap();
    bytes[500] ^= 1;
    fs::write(&segments[0], bytes).unwrap();
    broker.restart();
    broker.run("topic edit t --tiering true");
    remedies(&broker).apply("TIER_UPLOAD_BLOCKED", "topic delete-records");
    wait_for_offset(&broker, "tier_end_offset", 100);
    let damaged_count: usize = segments[1]
        .file_stem()
        .unwrap()
        .to_str()
        .unwrap()
        .parse()
        .unwrap();
    assert_eq!(consume(&broker).len(), 200 - damaged_count);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn another_replica_uploads_a_segment_that_the_leader_cannot_read() {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let (mut brokers, _secret) = start(2, &[&url, "tier.commit_interval=250ms"]);
    brokers[0].run(&format!("{CREATE} --tiering false"));
    fill(&brokers[0]);
    // Restart the broker, so that it no longer has the segment file open. Its next attempt to open
    // the file will fail with an I/O error, which does not start a repair.
    restart(&mut brokers[1]);
    crate::no_loss::wait_for_isr(&brokers[0], &[1, 2]);
    brokers[0].run("cluster move t 0 --to 2,1 --yes --wait");
    let segment = segment_files(&directory(&brokers[1])).remove(0);
    fs::remove_file(&segment).unwrap();
    fs::create_dir(&segment).unwrap();
    brokers[0].run("topic edit t --tiering true");
    remedies(&brokers[0]).apply("TIER_UPLOAD_BLOCKED", "broker drain");
    wait_for_offset(&brokers[0], "tier_end_offset", 100);
    assert_eq!(consume(&brokers[0]).len(), 200);
}

#[test]
#[ignore = "needs a broker process, and the minute between two checks for holds"]
fn a_hold_on_a_tier_inside_the_data_directory_is_released() {
    let mut broker = start_single(&["tier.url=fs:", "tier.commit_interval=250ms"]);
    let tier = broker.data_dir().join("tier");
    let restored = tempfile::tempdir().unwrap();
    broker.run(CREATE);
    fill(&broker);
    wait_for_offset(&broker, "tier_end_offset", 100);
    wait_for_file(&tier, "/topic-");
    broker.stop();
    let from = tier.display();
    let to = restored.path().display();
    broker.run(&format!("restore --from fs://{from} --data-dir {to}"));
    broker.restart();
    remedies(&broker).apply("TIER_HELD", "tier release");
}

#[test]
#[ignore = "needs /dev/shm, and is slow"]
fn the_remedy_for_a_removed_segment_that_is_in_the_tier_deletes_nothing() {
    // If the tier shared the data disk, the broker would delete each segment after its upload.
    let tier = tempfile::tempdir_in("/dev/shm").unwrap();
    let mut broker = start_single(&[&format!("tier.url=fs://{}", tier.path().display())]);
    broker.run(CREATE);
    fill(&broker);
    wait_for_offset(&broker, "tier_end_offset", 100);
    let segments = segment_files(&directory(&broker));
    broker.stop();
    fs::remove_file(&segments[1]).unwrap();
    broker.restart();
    remedies(&broker).printed("DATA_LOSS", "tier verify").run(0);
    let report = health(&broker);
    assert!(!report.contains("delete-records"), "{report}");
    assert_eq!(consume(&broker).len(), 200);
}
