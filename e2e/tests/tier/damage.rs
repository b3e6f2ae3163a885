//! Damaged objects: the lost ranges are reported, and nothing else is affected.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use headwater_e2e::Versitygw;

use crate::harness::{Credentials, SEGMENT_BYTES_MIN, TieredBroker, lock_shared, segment_objects};

/// Exit code of `headwater consume` after partial output.
const EXIT_PARTIAL: i32 = 5;

/// A byte position within the first record, which every segment has. Later positions may not exist,
/// because batch sizes depend on timing and a segment may hold a single record.
const IN_FIRST_RECORD: u64 = 100;

/// A way to damage an object in the store's directory.
struct Damage {
    /// The problem kind that `tier verify` reports.
    kind: &'static str,
    /// Whether `--quick` detects it.
    is_found_by_quick: bool,
    apply: fn(&Path),
}

const DAMAGE: [Damage; 3] = [
    Damage {
        kind: "length",
        is_found_by_quick: true,
        apply: |object| {
            let file = File::options().write(true).open(object).unwrap();
            file.set_len(IN_FIRST_RECORD).unwrap();
        },
    },
    Damage {
        kind: "checksum",
        is_found_by_quick: false,
        apply: |object| {
            let file = File::options().read(true).write(true).open(object).unwrap();
            let mut byte = [0];
            file.read_exact_at(&mut byte, IN_FIRST_RECORD).unwrap();
            file.write_all_at(&[!byte[0]], IN_FIRST_RECORD).unwrap();
        },
    },
    Damage {
        kind: "missing",
        is_found_by_quick: true,
        apply: |object| std::fs::rename(object, outside_bucket(object)).unwrap(),
    },
];

/// A path outside the bucket, to move an object to.
fn outside_bucket(object: &Path) -> PathBuf {
    let mut directories = object.ancestors();
    let data = directories
        .find(|directory| directory.ends_with("data"))
        .unwrap();
    data.with_file_name("aside")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn damaged_objects_are_reported_and_affect_nothing_else() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::new(server.root_account());
    let mut harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, SEGMENT_BYTES_MIN);
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("lines");
    let lines: Vec<String> = (0..10_000)
        .map(|n| format!("{n:05} {}", "x".repeat(94)))
        .collect();
    std::fs::write(&file, lines.join("\n")).unwrap();
    for topic in ["t", "other"] {
        harness.run(&["topic", "create", topic, "--partitions", "1"]);
        harness.run(&["produce", topic, "--file", file.to_str().unwrap()]);
        harness.await_only_active_segments_local(topic).await;
    }
    harness.verify();
    // Restart, because the broker's caches still hold intact data.
    assert!(harness.broker.stop().success());
    harness.broker.restart();

    let topic_id = object_directory(&server, &harness, "t").await;
    let objects = segment_objects(&topic_id);
    assert!(objects.len() > 8, "{objects:?}");
    let damaged: Vec<_> = DAMAGE
        .iter()
        .zip(objects.iter().skip(1).step_by(2))
        .collect();
    for (damage, object) in &damaged {
        (damage.apply)(object);
    }
    let key = |object: &Path| {
        object
            .strip_prefix(server.bucket_dir().join("e2e"))
            .unwrap()
            .to_owned()
    };

    let (code, quick) = harness.run_failing(&["tier", "verify", "--quick"]);
    let (full_code, full) = harness.run_failing(&["tier", "verify"]);
    eprintln!("$ headwater tier verify\n{full}");
    assert_eq!((code, full_code), (1, 1));
    let mut offset = 0;
    for (damage, object) in &damaged {
        let key = key(object);
        let key = key.to_str().unwrap();
        assert_eq!(
            quick.contains(key),
            damage.is_found_by_quick,
            "{key} in:\n{quick}"
        );
        let line = full
            .lines()
            .find(|line| line.contains(key))
            .unwrap_or_else(|| panic!("{key} is not in:\n{full}"));
        assert!(line.contains(damage.kind), "{line}");

        // The records before the object are read, then the damage is reported, and the records
        // after it are still readable.
        let from = offset.to_string();
        let (code, output) = harness.run_failing(&["consume", "t", "--from", &from]);
        let messages: Vec<&str> = output
            .lines()
            .skip_while(|line| line.contains("xxx"))
            .collect();
        let messages = messages.join("\n");
        eprintln!("$ headwater consume t --from {from}\n{messages}");
        assert_eq!(code, EXIT_PARTIAL, "{messages}");
        assert!(
            messages.contains("damaged") && messages.contains(key),
            "{key} in:\n{messages}"
        );
        let read = output
            .lines()
            .take_while(|line| line.contains("xxx"))
            .count();
        let base = base_offset(object);
        assert_eq!(read, base - offset, "{messages}");
        assert!(
            output
                .lines()
                .take(read)
                .eq(lines[offset..base].iter().map(String::as_str))
        );
        offset = next_base(&objects, object);
    }
    let rest = harness.run(&["consume", "t", "--from", &offset.to_string()]);
    assert!(rest.lines().eq(lines[offset..].iter().map(String::as_str)));
    let other = harness.run(&["consume", "other"]);
    assert!(other.lines().eq(lines.iter().map(String::as_str)));
    let findings = harness.findings().await;
    for (_, object) in &damaged {
        let key = key(object);
        let named = |text: &str| text.contains(key.to_str().unwrap());
        assert!(
            findings.iter().any(|finding| named(&finding.message)),
            "{findings:#?}"
        );
    }

    // A restored object is readable again.
    let (_, missing) = damaged[2];
    std::fs::rename(outside_bucket(missing), missing).unwrap();
    let from = base_offset(missing).to_string();
    let rest = harness.run(&["consume", "t", "--from", &from]);
    assert!(
        rest.lines()
            .eq(lines[base_offset(missing)..].iter().map(String::as_str))
    );
}

/// The directory that holds a topic's objects.
async fn object_directory(server: &Versitygw, harness: &TieredBroker, topic: &str) -> PathBuf {
    let admin = harness.broker.client().await.admin();
    let id = admin.get_topic(topic).await.unwrap().topic_id;
    std::fs::read_dir(server.bucket_dir().join("e2e"))
        .unwrap()
        .map(|entry| entry.unwrap().path().join(&id))
        .find(|directory| directory.is_dir())
        .unwrap()
}

/// The first offset of a segment's object.
fn base_offset(object: &Path) -> usize {
    let name = object.file_name().unwrap().to_str().unwrap();
    name[..20].parse().unwrap()
}

fn next_base(objects: &[PathBuf], object: &Path) -> usize {
    let at = objects.iter().position(|other| other == object).unwrap();
    base_offset(&objects[at + 1])
}
