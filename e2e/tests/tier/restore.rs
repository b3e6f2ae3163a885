//! A broker is lost with its disk, and a new one is restored from the bucket, as an operator would
//! do it.

use headwater_e2e::{Versitygw, headwater};

use crate::flights::year_of_flights;
use crate::harness::{Credentials, TieredBroker, lock_shared};

const MIB: u64 = 1 << 20;
/// An endpoint without a listener: a restore contacts no broker.
const UNREACHABLE: &str = "127.0.0.1:1";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw and HEADWATER_FLIGHTS"]
async fn lost_brokers_flights_are_restored_from_its_bucket() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::new(server.root_account());
    let url = server.url("lost");
    let text = year_of_flights();
    let source: Vec<&str> = text.lines().collect();
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("flights.ndjson");
    std::fs::write(&file, &text).unwrap();

    let mut lost_broker = TieredBroker::in_bucket(&url, &credentials, MIB);
    let create = ["topic", "create", "flights", "--partitions", "1"];
    lost_broker.run(&[&create[..], &["--retention", "2h"]].concat());
    lost_broker.run(&["produce", "flights", "--file", file.to_str().unwrap()]);
    let status = lost_broker
        .await_only_active_segments_local("flights")
        .await;
    let tiered = status[0].tier_end_offset.unwrap() as usize;
    assert!(0 < tiered && tiered < source.len());
    let described = lost_broker.run(&["topic", "describe", "flights", "-o", "json"]);
    lost_broker.broker.kill();
    std::fs::remove_dir_all(lost_broker.broker.data_dir()).unwrap();

    let data_dir = scratch.path().join("restored");
    let directory = credentials.path().to_str().unwrap();
    let arguments = [
        "restore",
        "--from",
        &url,
        "--credentials-dir",
        directory,
        "--data-dir",
        data_dir.to_str().unwrap(),
    ];
    let dry = headwater(UNREACHABLE, &[&arguments[..], &["--dry-run"]].concat());
    let output = String::from_utf8_lossy(&dry.stdout).into_owned();
    assert!(
        dry.status.success() && output.contains("flights"),
        "{dry:?}"
    );
    assert!(!data_dir.exists(), "a dry run writes nothing");
    let output = headwater(UNREACHABLE, &arguments);
    assert!(output.status.success(), "{output:?}");
    eprintln!(
        "$ headwater restore\n{}",
        String::from_utf8_lossy(&output.stdout)
    );

    let restored = TieredBroker::restored(&data_dir, &url, &credentials, MIB);
    let found = restored.run(&["consume", "flights", "-o", "ndjson"]);
    let found: Vec<&str> = found.lines().collect();
    assert!(found == source[..tiered], "{} of {tiered}", found.len());
    let config =
        |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap()["config"].clone();
    let now = restored.run(&["topic", "describe", "flights", "-o", "json"]);
    assert_eq!(config(&now), config(&described));

    // The restored broker skips a range of offsets, and then appends new records. It uploads them
    // to the same bucket.
    restored.run(&["produce", "flights", "--file", file.to_str().unwrap()]);
    restored.await_only_active_segments_local("flights").await;
    let found = restored.run(&["consume", "flights", "-o", "ndjson"]);
    assert!(
        found
            .lines()
            .eq(source[..tiered].iter().chain(&source).copied())
    );
    restored.verify();
}
