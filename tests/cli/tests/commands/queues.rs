//! Queues from the command line.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use headwater_test_support::cli::{Broker, Shell, interrupt, program};
use headwater_wait::{Wait, observe};
use serde_json::{Value, json};

/// A broker with the queue `jobs`, whose one partition has the numbers below `count`.
pub(crate) fn queue(count: u32, flags: &str) -> (Broker, Shell) {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.write_numbers(count);
    sh.out("headwater topic create jobs -p 1 && headwater produce jobs < numbers");
    sh.out(&format!("headwater queue create jobs {flags}"));
    (broker, sh)
}

/// Returns digits that exceed 2 KiB even when they are compressed.
pub(crate) fn large_value() -> String {
    String::from_iter((1..2_000u64).map(|it| (it.pow(5) % 999_983).to_string()))
}

fn json(sh: &Shell, command: &str) -> Value {
    serde_json::from_str(&sh.out(&format!("headwater queue {command} -o json"))).unwrap()
}

/// Returns the offset and the count of each delivery, sorted.
fn deliveries(sh: &Shell, flags: &str) -> Vec<[u64; 2]> {
    let lines = sh.out(&format!("headwater queue consume jobs -o json {flags}"));
    let mut deliveries = Vec::from_iter(lines.lines().map(|line| {
        let record: Value = serde_json::from_str(line).unwrap();
        ["offset", "delivery_count"].map(|field| record[field].as_u64().unwrap())
    }));
    deliveries.sort_unstable();
    deliveries
}

#[track_caller]
fn wait_for(sh: &Shell, field: &str, count: u64) {
    Wait::seconds(60).until_blocking(field, || {
        observe(json(sh, "describe jobs"), |it| {
            it["partitions"][0][field] == count
        })
    });
}

fn spawn_consumer(broker: &Broker) -> Child {
    let args = ["queue", "consume", "jobs", "--endpoint", &broker.endpoint];
    program().args(args).stdout(Stdio::piped()).spawn().unwrap()
}

#[test]
fn each_record_is_printed_once_and_unprinted_ones_are_not_counted() {
    let (_broker, sh) = queue(500, "");
    let mut all = deliveries(&sh, "--max 7");
    sh.prints(
        "headwater queue list",
        "default/jobs 493 default/jobs default/jobs.dlq",
    );
    all.extend(deliveries(&sh, "--max 3 --prefetch 0"));
    all.extend(deliveries(&sh, "--exit"));
    all.sort_unstable();
    assert_eq!(all, Vec::from_iter((0..500).map(|offset| [offset, 1])));
    sh.prints(
        "headwater queue describe jobs",
        "default/jobs 0 500 0 0 0 0 -",
    );
}

#[test]
fn failed_records_become_dead_letters_and_are_redriven_once() {
    let (_broker, sh) = queue(2, "--delivery-limit 2 --backoff 1h");
    assert_eq!(deliveries(&sh, "-c 1 --reject --reason bad"), [[0, 1]]);
    assert_eq!(
        deliveries(&sh, "-e --release --delay 1ms --reason busy"),
        [[1, 1], [1, 2]]
    );
    sh.prints(
        "headwater consume jobs.dlq -o template='{value} {header:__dlq.errors.message}'",
        "0 bad 1 busy",
    );

    sh.says("headwater queue redrive jobs", 2, "Redrive 2 dead letters");
    sh.prints(
        "headwater queue redrive jobs --dry-run",
        "2 records would be",
    );
    for (flags, count) in [("--max 1 -y", 1), ("-y", 1), ("", 0)] {
        let expected = json!({"redriven": count, "skipped": 0, "dry_run": false});
        assert_eq!(json(&sh, &format!("redrive jobs {flags}")), expected);
    }
    assert_eq!(
        sh.out("headwater queue consume jobs -c 2 --release"),
        "0\n1\n"
    );
    wait_for(&sh, "delayed", 2);
}

#[test]
fn a_dead_letter_that_no_longer_fits_fails_a_dry_run_and_is_skipped_only_on_request() {
    let (_broker, sh) = queue(2, "");
    let large = large_value();
    sh.out(&format!("echo {large} | headwater produce jobs"));
    sh.out("headwater queue consume jobs -e --reject");
    sh.out("headwater topic edit jobs --message-bytes-max 2KiB");
    sh.says("headwater queue redrive jobs --dry-run", 1, "--skip-failed");
    sh.says(
        "headwater queue redrive jobs -y",
        1,
        "before it are redriven",
    );

    let skip = "headwater queue redrive jobs --skip-failed";
    sh.says(&format!("{skip} --dry-run"), 0, "would skip 1 dead letter");
    sh.says(skip, 2, "skip 1 dead letter");
    sh.says(&format!("{skip} -y"), 0, "skipped 1 dead letter");
    let expected = json!({"redriven": 0, "skipped": 0, "dry_run": false});
    assert_eq!(json(&sh, "redrive jobs"), expected);
}

#[test]
fn a_redrive_names_the_command_that_replaces_a_deleted_dead_letter_topic() {
    let (_broker, sh) = queue(1, "");
    sh.out("headwater topic delete jobs.dlq -y");
    let remedy = "headwater queue edit jobs --dead-letter-topic default/jobs.dlq";
    sh.says("headwater queue redrive jobs -y", 3, remedy);
    sh.out(remedy);
    sh.out("headwater queue consume jobs -e --reject");
    assert_eq!(json(&sh, "redrive jobs -y")["redriven"], 1);
}

#[test]
fn an_ordered_queue_of_one_key_is_consumed_in_order_to_its_end() {
    let (_broker, sh) = queue(50, "--order key --from end");
    sh.out("headwater produce jobs -k a < numbers");
    assert_eq!(
        sh.out("headwater queue consume jobs --exit"),
        String::from_iter((0..50).map(|it| format!("{it}\n")))
    );
}

#[test]
fn a_retry_blocks_its_key_until_the_order_is_removed() {
    let (_broker, sh) = queue(3, "--order key --from end --backoff 1h");
    sh.out("headwater produce jobs -k a < numbers && echo other | headwater produce jobs -k b");
    assert_eq!(deliveries(&sh, "-c 2 --release"), [[3, 1], [6, 1]]);
    wait_for(&sh, "blocked", 2);
    wait_for(&sh, "blocking_offset", 3);
    sh.prints("headwater queue describe jobs", "BLOCKED BLOCKING OFFSET");
    assert_eq!(
        json(&sh, "edit jobs --backoff 2h")["settings"]["order"],
        "key"
    );

    assert_eq!(
        json(&sh, "edit jobs --order none")["settings"]["order"],
        "none"
    );
    assert_eq!(deliveries(&sh, "-c 2"), [[4, 1], [5, 1]]);
    sh.says(
        "headwater queue create jobs --if-not-exists --order key",
        0,
        "it keeps no order",
    );
}

#[test]
fn a_delayed_record_waits_in_a_queue_but_not_for_a_consumer() {
    let (_broker, sh) = queue(1, "--from end");
    sh.out("echo late | headwater produce jobs --delay 1h -H headwater-deliver-at=0");
    sh.out("echo soon | headwater produce jobs --delay 1ms");
    assert_eq!(sh.out("headwater queue consume jobs -c 1"), "soon\n");
    wait_for(&sh, "delayed", 1);
    sh.prints("headwater consume jobs -o template='{value}'", "late soon");
}

#[test]
fn only_output_that_was_read_is_accepted() {
    let (broker, sh) = queue(3, "--backoff 1ms");
    let mut consumer = spawn_consumer(&broker);
    wait_for(&sh, "locked", 3);
    drop(consumer.stdout.take());
    assert!(consumer.wait().unwrap().success());
    let state = &json(&sh, "describe jobs")["partitions"][0];
    assert!(state["backlog"] == 3 && state["locked"] == 0, "{state}");

    let mut consumer = spawn_consumer(&broker);
    let mut lines = BufReader::new(consumer.stdout.take().unwrap()).lines();
    assert_eq!(lines.by_ref().take(3).count(), 3);
    wait_for(&sh, "backlog", 0);
    interrupt(&consumer);
    assert_eq!(consumer.wait().unwrap().code(), Some(130));
}

#[test]
fn an_edit_changes_only_the_given_settings_and_topics() {
    let (_broker, sh) = queue(
        3,
        "--lock-duration 2m --max-unfinished 100 --from end --read-committed=false",
    );
    let edited = json(
        &sh,
        "edit jobs --max-backoff 1h --no-dead-letters --copy-records=false --from @-1h",
    );
    let expected = json!({
        "lock_duration_ms": 120_000, "delivery_limit": 5, "max_unfinished": 100, "backoff_ms": 1000,
        "max_backoff_ms": 3_600_000, "dead_letter_topic": null, "copy_records": false,
        "isolation": "uncommitted", "start": "by_duration:PT3600S", "order": "none",
    });
    assert_eq!(edited["settings"], expected);
    assert_eq!(
        json(&sh, "create jobs --if-not-exists --backoff 9s")["settings"],
        expected
    );
    assert_eq!(
        json(&sh, "edit jobs --topic flights --from begin")["backlog"],
        842
    );
    assert_eq!(
        json(&sh, "edit jobs --remove-topic flights -y")["topics"],
        json!(["default/jobs"])
    );

    sh.out("headwater topic create shop/mail && headwater queue create mail -n shop");
    sh.prints(
        "headwater queue list -n shop",
        "LETTERS shop/mail 0 shop/mail shop/mail.dlq",
    );
    sh.out("headwater queue delete jobs -y");
    assert_eq!(sh.out("headwater queue list -o name"), "shop/mail\n");
}

#[test]
fn mistakes_get_a_remedy_and_change_nothing() {
    let (_broker, sh) = queue(3, "");
    let before = json(&sh, "list");
    for (command, code, text) in [
        ("queue create jobs", 1, "headwater queue edit"),
        ("queue create other", 3, "headwater topic create"),
        ("queue create boards -t jobs", 1, "is a consumer group"),
        ("queue create other -t jobs --from 5", 2, "write begin, end"),
        ("queue create other -t jobs --delivery-limit 1", 1, "100"),
        ("queue edit jobs", 2, "no setting"),
        ("queue edit jobs --order offset", 2, "--order"),
        ("produce jobs --delay 25h < numbers", 2, "at most 24h"),
        ("queue edit jobs --dead-letter-topic ''", 2, "is required"),
        ("queue edit jobs --remove-topic jobs", 2, "--yes"),
        (
            "queue edit jobs --remove-topic flights",
            3,
            "not a topic of",
        ),
        ("queue edit other -t jobs", 3, "no queue"),
        ("queue consume other", 3, "no queue"),
        (
            "queue consume jobs -e --release --reject",
            2,
            "cannot be used",
        ),
        ("queue consume jobs -e --reason x", 2, "--release"),
        ("queue consume jobs -e --delay 1s", 2, "--release"),
        ("queue consume jobs -e --release --delay 2d", 2, "24h"),
        ("queue delete jobs", 2, "a backlog of 3 records"),
        ("queue delete boards -y", 1, "is a consumer group"),
        ("group delete jobs -y", 1, "headwater queue delete jobs"),
        ("consume jobs -g jobs -e", 1, "headwater queue consume jobs"),
    ] {
        sh.says(&format!("headwater {command}"), code, text);
    }
    assert_eq!(json(&sh, "list"), before);
}

#[test]
fn group_commands_show_and_reset_a_queue() {
    let (_broker, sh) = queue(3, "");
    let listed = sh.says("headwater group list", 0, "headwater queue list");
    assert!(!listed.stdout.contains("jobs"), "{}", listed.stdout);
    sh.says(
        "headwater group describe jobs",
        0,
        "headwater queue describe jobs",
    );
    sh.out("headwater group reset jobs --to 2 -y");
    assert_eq!(sh.out("headwater group lag jobs -o name"), "1\n");
    assert_eq!(deliveries(&sh, "-e"), [[2, 1]]);
}
