//! Tests that the CLI never silently ignores or reinterprets an argument, and that it accepts the
//! values that it prints.

use headwater_test_support::cli::{Broker, Shell};
use serde_json::Value;

#[test]
fn printed_values_can_be_typed_back() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.write_numbers(1_200);
    sh.out("headwater topic create t --timestamp-ahead-max 3600250ms && headwater produce t --file numbers");
    assert_eq!(
        sh.out("headwater consume t --from 1,100 --until 1,101"),
        "1100\n"
    );
    sh.prints(
        "headwater group reset g --topic t --to 1,100 --yes",
        "- 1,100",
    );
    sh.prints("headwater group reset g --shift -1,000 --yes", "1,100 100");
    sh.prints(
        "headwater topic delete-records t --before 1,000 --yes",
        "0 1000",
    );
    sh.says("headwater consume t --from 1,10", 2, "not a position");
    sh.out("headwater cluster move $(headwater cluster partitions t -o name) --to 1 --dry-run");
    let time = sh.out("headwater consume t --max 1 -o template={time}");
    assert_eq!(
        sh.out(&format!("headwater consume t --max 1 --from {time}")),
        "1000\n"
    );

    let config = || {
        let described: Value =
            serde_json::from_str(&sh.out("headwater topic describe t -o json")).unwrap();
        described["topic"]["effective_config"].clone()
    };
    let before = config();
    let described = sh.out("headwater topic describe t");
    let rows = described.split("\n\n").nth(1).unwrap().lines().skip(1);
    let flags = Vec::from_iter(rows.map(|row| {
        let (name, value) = row.rsplit_once(' ').unwrap().0.split_once(' ').unwrap();
        format!("--{name} '{}'", value.trim())
    }));
    assert_eq!(flags.len(), before.as_object().unwrap().len());
    let pairs = before.as_object().unwrap().iter();
    for flags in [
        flags,
        pairs
            .map(|(key, value)| format!("--set {key}={value}"))
            .collect(),
    ] {
        sh.out(&format!("headwater topic edit t {}", flags.join(" ")));
        assert_eq!(config(), before);
    }
    sh.out("headwater user quota alice --produce-bytes '1.5 MiB/s' --consume-bytes 10MB");
    sh.prints(
        "headwater user describe alice",
        "consume-bytes 10000000B/s, produce-bytes 1.5 MiB/s",
    );
}

#[test]
fn an_input_without_its_likely_effect_is_reported() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    #[rustfmt::skip]
    let cases = [
        ("group reset bords --topic flights -p 0 --to end --yes", "does not exist; did you mean default/boards?\nbords created"),
        ("produce flights --skip 5", "--skip exceeds"),
        ("consume flights --from 1357059600000", "a time starts with @"),
        ("consume flights --from 20 --until 10", "--until is before"),
        ("consume flights -g boards --from begin -e", "--from has no effect"),
        ("topic create flights --if-not-exists -p 99", "--partitions is not applied"),
        ("topic create flights --if-not-exists --compression gzip", "--compression is not applied"),
        ("topic create shop/c --cleanup-policy compact --retention 1d", "--retention has no effect"),
        ("topic edit flights --min-compaction-lag 1h", "--min-compaction-lag has no effect"),
    ];
    for (line, warning) in cases {
        sh.says(&format!("headwater {line}"), 0, warning);
    }
    sh.prints("headwater group list", "default/bords empty 0 unknown");
    assert_eq!(
        sh.out("headwater cluster partitions -n shop -o name"),
        "shop/c/0\n"
    );
    sh.says(
        "headwater topic edit flights --retention 1d -c retention.ms=1000",
        2,
        "set twice",
    );
    sh.says(
        "headwater topic edit flights retention.ms=1000",
        2,
        "--set ",
    );
    sh.says("headwater consume flights -o -5", 2, "write --from -5");
    sh.says(
        "headwater produce flights hello",
        2,
        "echo hello | headwater produce",
    );

    let (start, _) = broker
        .startup_output
        .split_once(" for Kafka clients")
        .unwrap();
    let kafka = start.rsplit(' ').next().unwrap();
    let report = sh
        .run(&format!("headwater doctor --endpoint {kafka}"))
        .exits(1)
        .stdout;
    assert!(
        report.contains("is a port for Kafka clients") && report.contains("listen.client"),
        "{report}"
    );
}
