//! Tests of the topic setting for the replication transport. The API keeps it in a separate message
//! from the other settings.

use headwater_test_support::cli::Broker;
use serde_json::{Value, json};

#[test]
fn the_replication_transport_is_set_shown_and_reset() {
    let broker = Broker::start();
    let run = |line: &str| broker.run(&Vec::from_iter(line.split(' '))).exits(0);
    let described = || {
        let output: Value = serde_json::from_str(&run("topic describe t -o json").stdout).unwrap();
        let listed: Value = serde_json::from_str(&run("topic list -o json").stdout).unwrap();
        let listed = listed["topics"].as_array().unwrap();
        assert!(listed.contains(&output["topic"]), "{listed:?}");
        ["config", "effective_config"]
            .map(|it| output["topic"][it]["replication_transport"].clone())
    };
    run("topic create t --replication-transport bucket");
    run("topic edit t --segment-age 1h");
    assert_eq!(described(), ["bucket", "bucket"]);
    run("topic create t --if-not-exists --set replication.transport=direct")
        .stderr_contains("--replication-transport is not applied");
    run("topic edit t --replication-transport default");
    assert_eq!(described(), [Value::Null, json!("direct")]);
}
