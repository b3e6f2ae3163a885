//! `migrate check`, with a broker's Kafka listener as the source.

use headwater_test_support::cli::{Broker, Run, run};
use serde_json::{Value, json};

fn check(properties: &str, flags: &[&str]) -> Run {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, properties).unwrap();
    let path = file.path().to_str().unwrap();
    run(&[&["migrate", "check", "--source-config", path], flags].concat())
}

#[test]
fn a_source_passes_until_it_is_unreachable() {
    let mut broker = Broker::start();
    for topic in ["orders", "tmp-1"] {
        broker
            .run(&["topic", "create", topic, "--partitions", "2"])
            .exits(0);
    }
    broker
        .run_with_input(&["produce", "orders"], b"a\nb\n")
        .exits(0);
    let properties = format!("\u{feff}bootstrap.servers={}\r\n", broker.kafka_endpoint());

    let flags = ["--exclude-topics", "tmp-*,flights", "-o", "json"];
    let report: Value = serde_json::from_str(&check(&properties, &flags).exits(0).stdout).unwrap();
    let orders = json!({"name": "orders", "partitions": 2, "bytes": report["bytes"]});
    assert_eq!(report["topics"], json!([orders]));
    for name in ["brokers", "topics", "records", "transactions", "groups"] {
        let passed = report["passed"].as_array().unwrap();
        assert!(passed.contains(&json!(name)), "{report:#}");
    }
    // The quickstart differs from Headwater's defaults in these settings, and no other is reported.
    let findings = report["findings"].as_array().unwrap().iter();
    let settings = findings.filter(|it| it["check"] == "settings");
    let keys = settings.filter_map(|it| it["message"].as_str()?.split('=').next());
    let expected = [
        "group.initial.rebalance.delay.ms",
        "remote.log.storage.system.enable",
        "remote.storage.enable",
    ];
    assert_eq!(Vec::from_iter(keys), expected, "{report:#}");
    // The partition sizes that this source reports leave out its tier, so the command cannot
    // estimate the copy time.
    let last = report["findings"].as_array().unwrap().last().unwrap();
    assert_eq!(last["check"], "copy_time");
    assert_eq!(last["severity"], "not_checked");
    let text = check(&properties, &["--topics", "orders,tmp-*"])
        .exits(0)
        .stdout;
    for part in ["2 with 4 partitions", "kind: Mirror", "0 blockers"] {
        assert!(text.contains(part), "{text}");
    }

    broker.interrupt();
    let stopped = check(&properties, &flags)
        .exits(1)
        .stderr_contains("1 blocker");
    let report: Value = serde_json::from_str(&stopped.stdout).unwrap();
    assert_eq!(report["findings"][0]["severity"], "blocker");
    assert_eq!(report["passed"], json!([]));
}

#[test]
fn an_unusable_file_is_a_usage_error_with_a_remedy() {
    check("", &[])
        .exits(2)
        .stderr_contains("bootstrap.servers=HOST:PORT");
}
