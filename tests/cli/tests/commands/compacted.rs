//! Tombstones, and topics read as tables.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use headwater_test_support::cli::{Broker, program, run};

const KEY_VALUE: &str = "template={key}={value}";

fn produce(broker: &Broker, lines: &str) {
    let args = [
        "produce",
        "prices",
        "--key-separator",
        "=",
        "--null-marker",
        "NULL",
    ];
    broker.run_with_input(&args, lines.as_bytes()).exits(0);
}

#[test]
fn latest_per_key_prints_the_live_keys_in_order_and_then_the_changes() {
    let broker = Broker::start();
    broker
        .run(&["topic", "create", "prices", "--partitions", "3"])
        .exits(0);
    produce(
        &broker,
        "pear=1\napple=1\nfig=1\nNULL=keyless\napple=2\nfig=NULL\nlime=\n",
    );
    let table =
        |more: &[&str]| broker.run(&[&["consume", "prices", "--latest-per-key"], more].concat());
    let listed = table(&["-o", KEY_VALUE]).exits(0);
    assert_eq!(listed.stdout, "apple=2\nlime=\npear=1\n");
    listed.stderr_contains("ignored 1 record without a key");
    assert_eq!(table(&["--max", "1"]).exits(0).stdout, "2\n");
    let json = table(&["-o", "json"]).exits(0).stdout;
    assert_eq!(json.matches(r#"{"topic":"default/prices""#).count(), 3);
    table(&["--memory-limit", "500B"])
        .exits(1)
        .stderr_contains("raise --memory-limit");

    let mut follower = program()
        .args(["consume", "prices", "--latest-per-key", "-f", "--max", "4"])
        .args([
            "-o",
            KEY_VALUE,
            "--null-marker",
            "NULL",
            "--endpoint",
            &broker.endpoint,
        ])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(follower.stdout.take().unwrap()).lines();
    assert_eq!(lines.nth(2).unwrap().unwrap(), "pear=1");
    produce(&broker, "apple=NULL\n");
    assert_eq!(lines.next().unwrap().unwrap(), "apple=NULL");
    assert!(follower.wait().unwrap().success());
}

#[test]
fn latest_per_key_rejects_a_partial_history_and_several_topics() {
    for more in [
        &["--from", "-5"][..],
        &["--until", "9"],
        &["-g", "billing"],
        &["other"],
    ] {
        let args = [&["consume", "prices", "--latest-per-key"], more].concat();
        run(&args).exits(2).stderr_contains("--latest-per-key");
    }
    run(&["consume", "prices", "--memory-limit", "1GiB"])
        .exits(2)
        .stderr_contains("--latest-per-key");
}

#[test]
fn a_tombstone_is_shown_distinctly_and_describe_shows_compaction() {
    let broker = Broker::start();
    broker
        .run(&[
            "topic",
            "create",
            "prices",
            "--partitions",
            "1",
            "--cleanup-policy",
            "compact",
        ])
        .exits(0);
    produce(&broker, "deleted=NULL\nempty=\n");
    let consume = |more: &[&str]| {
        broker
            .run(&[&["consume", "prices"], more].concat())
            .exits(0)
            .stdout
    };
    assert_eq!(consume(&["--null-marker", "NULL"]), "NULL\n\n");
    assert_eq!(consume(&["-o", "pretty"]).matches("(no value)").count(), 1);
    let json = consume(&["-o", "ndjson"]);
    assert!(
        json.contains(r#""deleted","value":null"#) && json.contains(r#""empty","value":"""#),
        "{json}"
    );

    let text = broker.run(&["topic", "describe", "prices"]).exits(0).stdout;
    assert!(text.to_lowercase().contains("first dirty offset"), "{text}");
    let json = broker
        .run(&["topic", "describe", "prices", "-o", "json"])
        .exits(0)
        .stdout;
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    let compaction = &json["partitions"][0]["compaction"];
    assert_eq!(compaction["compacted_end_offset"], 0, "{json}");
    assert_eq!(compaction["awaits_feature_level"], false);
}
