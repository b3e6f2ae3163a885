//! `mirror verify` says what it has covered, and exits with 0 only if that is everything.

use std::sync::atomic::{AtomicBool, Ordering};

use headwater_test_support::cli::Pair;
use serde_json::{Value, json};

const VERIFY: &str = "headwater mirror verify primary";

fn start() -> Pair {
    let pair = Pair::start();
    let sh = &pair.sh;
    sh.out("headwater mirror create primary && headwater mirror describe primary --wait");
    pair
}

#[test]
fn records_that_were_not_compared_are_shown_before_and_after_a_forced_promotion() {
    let pair = start();
    let sh = &pair.sh;
    sh.out("headwater mirror pause primary");
    sh.out("headwater produce orders -p 1 --file numbers --context primary");
    let gap = "orders/1 is not compared at offsets 100 to 199";
    let paused = sh.says(VERIFY, 1, &format!("{gap}: the copy is paused"));
    let words = Vec::from_iter(paused.stdout.split_whitespace()).join(" ");
    assert!(words.contains("orders 2 100 not checked 100"), "{words}");

    sh.out("headwater mirror promote primary --accept-loss --yes");
    let promoted = sh.says(&format!("{VERIFY} -o json"), 1, "promoted without them");
    let report: Value = serde_json::from_str(&promoted.stdout).unwrap();
    assert_eq!(report["partitions"][0]["checked"], true);
    assert_eq!(report["partitions"][1]["checked"], false);
    assert_eq!(report["partitions"][1]["uncompared"][0]["end_offset"], 200);
    assert_eq!(
        report["inventory"]["partitions"],
        json!({"copied": 1, "different": 0, "unknown": 1})
    );
}

#[test]
fn a_topic_without_a_copy_fails_and_does_not_stop_the_others() {
    let pair = start();
    let sh = &pair.sh;
    sh.out("headwater topic create audit && echo own | headwater produce audit");
    sh.out("headwater topic create audit --context primary");
    let all = sh.says(VERIFY, 1, "topic audit");
    assert!(all.stdout.contains("equal"), "{}", all.stdout);
    sh.says(&format!("{VERIFY} --topics audit"), 1, "topic audit");
    sh.prints(&format!("{VERIFY} --topics orders"), "orders 2 100 equal");
}

#[test]
fn a_source_that_is_written_and_consumed_passes() {
    let pair = start();
    let sh = &pair.sh;
    let is_done = AtomicBool::new(false);
    let run = std::thread::scope(|scope| {
        let work = || {
            sh.out("headwater produce orders -p 1 --file numbers --context primary");
            sh.out("headwater consume orders -g billing --max 10 --context primary");
        };
        work();
        let is_done = &is_done;
        scope.spawn(move || {
            while !is_done.load(Ordering::Relaxed) {
                work();
            }
        });
        let run = sh.run(&format!("{VERIFY} -o json"));
        is_done.store(true, Ordering::Relaxed);
        run
    });
    let report: Value = serde_json::from_str(&run.exits(0).stdout).unwrap();
    assert!(report["partitions"][1]["equal_records"].as_u64() >= Some(200));
    assert_eq!(report["inventory"]["groups"]["copied"], 1);
}

#[test]
fn the_wait_covers_a_partition_that_was_just_added_at_the_source() {
    let pair = start();
    let sh = &pair.sh;
    sh.out("headwater mirror pause primary --topics orders");
    sh.out("headwater topic add-partitions orders --to 3 --yes --context primary");
    sh.out("headwater produce orders -p 2 --file numbers --context primary");
    let missing = "orders/2 exists only at the source; resume its topic";
    let blocked = sh.says("headwater mirror promote primary --dry-run", 1, missing);
    assert!(!blocked.stderr.contains("no leader"), "{}", blocked.stderr);
    sh.out("headwater mirror resume primary --topics orders");
    sh.out("headwater mirror describe primary --wait");
    sh.prints(&format!("{VERIFY} --topics orders"), "orders 3 200 equal");
}

#[test]
fn a_named_topic_without_a_copy_fails_a_promotion_that_has_nothing_else_to_do() {
    let pair = start();
    let sh = &pair.sh;
    sh.out("headwater mirror edit primary --topics orders,payments");
    sh.out("headwater mirror promote primary --accept-loss --yes");
    sh.says(
        "headwater mirror promote primary --yes",
        1,
        "topic payments",
    );
    sh.out("headwater mirror promote primary --topics orders --yes");
}
