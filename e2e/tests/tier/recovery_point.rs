//! Tests that new records and deletions of records reach the tier within `tier.recovery_point`, or
//! else that the health report shows the delay.

use std::path::Path;
use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, Versitygw, headwater};
use headwater_wait::{Wait, observe};
use serde_json::Value;

use crate::harness::{Credentials, bucket_settings, files, lock_shared};

const RECOVERY_POINT: Duration = Duration::from_secs(10);
const WITHIN_RECOVERY_POINT: Wait = Wait::up_to(RECOVERY_POINT).every_ms(200);
const WAIT: Wait = Wait::seconds(60).every_ms(200);

fn start(tier: &[String], recovery_point: Duration) -> Broker {
    let recovery_point = format!("tier.recovery_point={}s", recovery_point.as_secs());
    Broker::start_with(BrokerOptions {
        settings: [tier, &[recovery_point]].concat(),
        ..BrokerOptions::default()
    })
}

fn start_on(directory: &Path, recovery_point: Duration) -> Broker {
    start(
        &[format!("tier.url=fs://{}", directory.display())],
        recovery_point,
    )
}

fn produce(broker: &Broker, partition: usize) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "one\ntwo\n").unwrap();
    let path = file.path().display();
    broker.run(&format!(
        "produce t --partition {partition} --format text --file {path}"
    ));
}

fn status(broker: &Broker, partition: usize) -> Value {
    let status: Value = serde_json::from_str(&broker.run("tier status t -o json")).unwrap();
    status["partitions"][partition].clone()
}

#[tokio::test]
async fn restarts_do_not_postpone_an_upload() {
    let _guard = lock_shared().await;
    let tier = tempfile::tempdir().unwrap();
    let mut broker = start_on(tier.path(), 3 * RECOVERY_POINT);
    broker.run("topic create t --partitions 1");
    produce(&broker, 0);
    // Restart before a segment is old enough to roll. It then rolls only if its age survives the
    // restarts.
    let lifetime = Wait::seconds(4).every_ms(200);
    WAIT.until_blocking("an upload between restarts", || {
        broker.kill();
        broker.restart();
        let is_uploaded = || status(&broker, 0)["tier_end_offset"] == 2;
        lifetime
            .try_until_blocking("an upload", is_uploaded)
            .is_ok()
    });
}

#[tokio::test]
#[ignore = "needs a broker process, and is slow"]
async fn idle_partitions_meet_the_recovery_point() {
    const PARTITIONS: usize = 8;
    let _guard = lock_shared().await;
    let tier = tempfile::tempdir().unwrap();
    let broker = &start_on(tier.path(), RECOVERY_POINT);
    broker.run(&format!("topic create t --partitions {PARTITIONS}"));
    std::thread::scope(|scope| {
        for partition in 0..PARTITIONS {
            produce(broker, partition);
            scope.spawn(move || {
                WITHIN_RECOVERY_POINT
                    .every_ms(1_000)
                    .until_blocking("an upload", || {
                        observe(status(broker, partition), |status| {
                            status["tier_end_offset"] == 2
                        })
                    });
            });
            // Stagger the partitions' records, so that they arrive at different points in the
            // cycles of the broker's timers.
            std::thread::sleep(RECOVERY_POINT / PARTITIONS as u32);
        }
    });
}

#[tokio::test]
#[ignore = "needs a machine that can meet a recovery point of 10 s"]
async fn exhaustive_a_deletion_of_records_meets_the_recovery_point() {
    let _guard = lock_shared().await;
    let tier = tempfile::tempdir().unwrap();
    let mut broker = start_on(tier.path(), RECOVERY_POINT);
    broker.run("topic create t --partitions 1");
    produce(&broker, 0);
    WAIT.until_blocking("an upload", || status(&broker, 0)["tier_end_offset"] == 2);
    let manifests = || {
        let mut paths = files(tier.path());
        paths.retain(|path| path.to_string_lossy().contains("manifest"));
        paths
    };
    let before = manifests();
    broker.run("topic delete-records t --partition 0 --before 1 --yes");
    WITHIN_RECOVERY_POINT.until_blocking("a new manifest", || manifests() != before);
    broker.stop();

    let scratch = tempfile::tempdir().unwrap();
    let data_dir = scratch.path().join("restored");
    let from = tier.path().display();
    let to = data_dir.display();
    broker.run(&format!("restore --from fs://{from} --data-dir {to}"));
    let restored = Broker::start_with(BrokerOptions {
        data_dir: Some(data_dir),
        settings: vec![format!("tier.url=fs://{from}")],
        ..BrokerOptions::default()
    });
    assert_eq!(restored.run("consume t"), "two\n");
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn a_store_that_hangs_is_reported_as_a_missed_recovery_point() {
    let _guard = lock_shared().await;
    let server = Versitygw::start();
    let credentials = Credentials::new(server.root_account());
    let broker = start(
        &bucket_settings(&server.url("hangs"), &credentials),
        RECOVERY_POINT,
    );
    let await_health = |words: &str, is_present: bool| {
        WAIT.until_blocking(&format!("the report has `{words}`: {is_present}"), || {
            let output = headwater(&broker.endpoint(), &["cluster", "health", "-o", "json"]);
            observe(String::from_utf8(output.stdout).unwrap(), |health| {
                health.contains(words) == is_present
            })
        })
    };
    broker.run("topic create t --partitions 1");
    server.pause();
    produce(&broker, 0);
    broker.run("topic create late");
    broker.run("group reset readers --topic t --to 1 --yes");
    for words in [
        "RECOVERY_POINT_MISSED",
        "t/0",
        "committed offsets",
        "a metadata snapshot",
    ] {
        await_health(words, true);
    }
    server.resume();
    await_health("RECOVERY_POINT_MISSED", false);
    assert_eq!(status(&broker, 0)["tier_end_offset"], 2);
}
