//! An export and an import keep what they are given, or say what they change.

use headwater_test_support::cli::{Broker, Shell};

/// The partitions that kcat 1.7.1 gives these keys in a topic with four. It uses CRC-32, whereas
/// `produce` uses murmur2.
const KCAT_PARTITIONS: [(&str, u32); 8] = [
    ("alice", 3),
    ("bob", 0),
    ("carol", 3),
    ("dave", 0),
    ("erin", 2),
    ("frank", 1),
    ("grace", 3),
    ("heidi", 0),
];

/// Starts a broker with the topic `source`, which has the keys where kcat puts them.
fn start() -> (Broker, Shell) {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    for topic in ["source", "copy"] {
        sh.out(&format!(
            "headwater topic create {topic} -p 4 --cleanup-policy compact"
        ));
    }
    for (key, partition) in KCAT_PARTITIONS {
        sh.out(&format!(
            "echo old | headwater produce source -k {key} -p {partition}"
        ));
    }
    (broker, sh)
}

fn placement(sh: &Shell, topic: &str) -> String {
    sh.out(&format!(
        "headwater consume {topic} --latest-per-key -o template='{{key}} {{partition}} {{timestamp_ms}}'"
    ))
}

#[test]
fn a_copy_keeps_its_partitions_so_that_later_tombstones_delete_their_keys() {
    let (_broker, sh) = start();
    let copy = "headwater consume source -o ndjson --keep-partitions | \
        headwater produce copy --format ndjson --keep-partitions";
    let stderr = sh.says(copy, 0, "8 records").stderr;
    assert_eq!(stderr.lines().count(), 1, "{stderr}");
    assert_eq!(placement(&sh, "copy"), placement(&sh, "source"));
    for (key, partition) in KCAT_PARTITIONS {
        sh.out(&format!(
            "echo | headwater produce copy -k {key} -p {partition} --tombstone"
        ));
    }
    assert_eq!(placement(&sh, "copy"), "");
}

#[test]
fn an_export_without_partitions_says_so_if_a_record_could_move() {
    let (_broker, sh) = start();
    let export = sh.says("headwater consume source -o ndjson", 0, "--keep-partitions");
    assert_eq!(export.stderr.lines().count(), 1, "{}", export.stderr);
    assert!(!export.stdout.contains("partition"), "{}", export.stdout);
    // These keys are where `produce` would put them again.
    assert_eq!(
        sh.run("headwater consume flights -o ndjson")
            .exits(0)
            .stderr,
        ""
    );
    sh.out("headwater topic create keyless -p 2 && echo x | headwater produce keyless");
    sh.says(
        "headwater consume keyless -o ndjson",
        0,
        "--keep-partitions",
    );
}

#[test]
fn an_import_partitions_by_key_and_says_so_once_if_a_record_moves() {
    let (_broker, sh) = start();
    sh.out("headwater topic create narrow -p 2 && headwater consume source -o json > all.ndjson");
    for topic in ["copy", "narrow"] {
        let import = format!("headwater produce {topic} --file all.ndjson");
        let stderr = sh.says(&import, 0, "8 records").stderr;
        assert_eq!(stderr.matches("names partition").count(), 1, "{stderr}");
    }
    assert_ne!(placement(&sh, "copy"), placement(&sh, "source"));
    for silent in [
        "headwater produce narrow --file all.ndjson --repartition",
        "headwater produce narrow --file all.ndjson -p 1",
        "headwater consume copy -o json | headwater produce copy --format ndjson --max 8",
    ] {
        let stderr = sh.says(silent, 0, "8 records").stderr;
        assert!(!stderr.contains("warning"), "{silent}: {stderr}");
    }
}

#[test]
fn partitions_are_not_kept_in_a_topic_of_another_size() {
    let (_broker, sh) = start();
    sh.out("headwater consume source -o ndjson --keep-partitions > all.ndjson");
    for count in [2, 8] {
        let topic = format!("size-{count}");
        sh.out(&format!("headwater topic create {topic} -p {count}"));
        let import = format!("headwater produce {topic} --file all.ndjson");
        sh.says(
            &format!("{import} --keep-partitions"),
            1,
            "its source has 4 partitions",
        )
        .stderr_contains("--partitions 4");
        assert_eq!(sh.out(&format!("headwater consume {topic}")), "");
        let stderr = sh.says(&import, 0, "cannot be kept").stderr;
        assert!(!stderr.contains("--keep-partitions"), "{stderr}");
    }
    let without_count = "headwater consume source -o json | \
        headwater produce size-8 --format ndjson --keep-partitions";
    let stderr = sh.says(without_count, 0, "8 records").stderr;
    assert_eq!(
        stderr.matches("does not say how many").count(),
        1,
        "{stderr}"
    );
}

#[test]
fn a_partition_that_cannot_be_kept_stops_the_import_at_its_line() {
    let (_broker, sh) = start();
    let cases = [
        (
            r#""partition":4,"#,
            "names partition 4, and default/copy has 4 partitions",
        ),
        (r#""partition":-1,"#, "no field `partition`"),
        ("", "no field `partition`"),
        (
            r#""partition":0,"partition_count":2,"#,
            "its source has 2 partitions",
        ),
    ];
    for (field, why) in cases {
        let lines =
            format!(r#"{{"partition":3,"key":"a","value":1}}\n{{{field}"key":"b","value":2}}"#);
        let import =
            format!("printf '{lines}' | headwater produce copy --format ndjson --keep-partitions");
        let run = sh
            .says(&import, 5, why)
            .stderr_contains("partition of line 2")
            .stderr_contains("--skip 1");
        // Resuming with that flag would split the keys.
        assert!(!run.stderr.contains("--repartition"), "{}", run.stderr);
    }
    let stored = sh.out("headwater consume copy --latest-per-key -o template={key}{partition}");
    assert_eq!(stored, "a3\n");
    sh.says(
        "headwater produce copy --keep-partitions",
        2,
        "--format ndjson",
    );
}

#[test]
fn a_replaced_timestamp_and_a_split_value_are_reported() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out("headwater topic create t --timestamp-type append_time");
    let import =
        "headwater consume flights -o ndjson --max 2 | headwater produce t --format ndjson";
    let stderr = sh.says(import, 0, "--timestamp-type create_time").stderr;
    assert_eq!(stderr.matches("replaces timestamps").count(), 1, "{stderr}");
    assert_eq!(sh.run("headwater consume t").exits(0).stderr, "");
    sh.out(r"printf 'a\nb' | headwater produce t --format raw");
    sh.says("headwater consume t", 0, "has a line feed");
}
