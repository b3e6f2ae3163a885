//! `headwater mirror reverse` between two brokers.

use std::collections::BTreeSet;

use headwater_client::{Client, ClientConfig, ProducerRecord, TransactionConfig};
use headwater_test_support::cli::{Pair, Shell};
use headwater_wait::{Wait, observe};
use serde_json::Value;

const REVERSE: &str = "headwater mirror reverse standby --from standby --context primary";

fn on_primary(sh: &Shell, command: &str) -> String {
    sh.out(&format!("{command} --context primary"))
}

/// Lets the standby copy everything, and promotes it while the primary still accepts writes.
fn fail_over(sh: &Shell) {
    sh.out("headwater mirror create primary && headwater mirror describe primary --wait");
    sh.out("headwater mirror promote primary --accept-loss --yes");
    sh.out("headwater mirror pause primary");
}

/// Reverses the mirror, and returns the saved file of each topic.
fn reverse(sh: &Shell) -> impl Fn(&str) -> String {
    let output = sh.out(&format!("{REVERSE} --save saved --yes -o json"));
    let output: Value = serde_json::from_str(&output).unwrap();
    move |topic| {
        let files = output["files"].as_array().unwrap();
        let mut files = files.iter().filter(|it| it["topic"] == topic);
        let file = files.next().unwrap_or_else(|| panic!("{topic}: {output}"));
        assert_eq!(files.next(), None);
        file["path"].as_str().unwrap().to_owned()
    }
}

fn saved_records(sh: &Shell, path: &str) -> Vec<Value> {
    let text = sh.out(&format!("/bin/cat {path}"));
    let lines = text.lines();
    lines.map(|it| serde_json::from_str(it).unwrap()).collect()
}

fn assert_equal_on_both(sh: &Shell, topic: &str, partition: u32) {
    let consume = format!("headwater consume {topic} -p {partition} -o json");
    assert_eq!(on_primary(sh, &consume), sh.out(&consume));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
async fn exhaustive_records_behind_an_open_transaction_are_saved() {
    let pair = Pair::start();
    let sh = &pair.sh;
    fail_over(sh);
    let client = Client::connect(ClientConfig::new(&pair.primary.endpoint));
    let client = client.await.unwrap();
    let producer = client.transactional_producer(TransactionConfig::new("till"));
    let mut producer = producer.await.unwrap();
    let mut open = producer.begin().await.unwrap();
    // More than one batch, so that some records are stored without a commit.
    for _ in 0..3 {
        let large = ProducerRecord::new("orders", vec![b'x'; 400 << 10]);
        open.send(large.partition(1)).await.unwrap();
    }
    Wait::seconds(60)
        .every_ms(200)
        .until_blocking("the transaction has records", || {
            let read =
                sh.run("headwater consume orders -p 1 --from 100 --until end --context primary");
            observe(read.stderr, |it| {
                it.contains("open transaction at offset 100")
            })
        });
    on_primary(sh, "echo behind | headwater produce orders -p 1");

    // The transaction ends only once the command has said that it waits.
    let output = sh.out(&format!(
        "{REVERSE} --save saved --yes -o name 2>&1 >files | while read -r line; do
           case $line in waiting:*) headwater transaction abort till --yes --context primary; esac
         done; /bin/cat files"
    ));
    let records = saved_records(sh, output.trim());
    assert_eq!(
        Vec::from_iter(records.iter().map(|it| &it["value"])),
        ["behind"]
    );
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_every_uncopied_record_is_saved_and_can_be_produced_again() {
    let pair = Pair::start();
    let sh = &pair.sh;
    on_primary(sh, "headwater topic create wide -p 120");
    on_primary(sh, "headwater topic create settled");
    on_primary(sh, "echo kept | headwater produce settled");
    fail_over(sh);
    on_primary(sh, "headwater topic add-partitions wide --to 121 --yes");
    let lines = (0..121).map(|partition| {
        format!(
            r#"{{"partition":{partition},"timestamp_ms":1700000000000,"key_base64":"/wA=","value":" {{\"a\": 1}}","headers":[{{"name":"h","value":null}}]}}"#
        )
    });
    sh.out(&format!(
        "printf '%s\\n' '{}' > wide",
        Vec::from_iter(lines).join("\n")
    ));
    let produce = "headwater produce wide --format ndjson --keep-partitions --file";
    on_primary(sh, &format!("{produce} wide"));
    let read_last = "headwater consume wide -p 120 -o json";
    let last_record = on_primary(sh, read_last);
    on_primary(sh, "headwater topic create late");
    on_primary(sh, "echo never-copied | headwater produce late");

    sh.prints(
        &format!("{REVERSE} --save saved --dry-run"),
        "default/wide truncate 121 121",
    );
    on_primary(sh, "echo still-writable | headwater produce late");
    let file = reverse(sh);
    let records = saved_records(sh, &file("default/wide"));
    let partitions = BTreeSet::from_iter(records.iter().map(|it| it["partition"].as_u64()));
    assert_eq!(partitions.len(), 121);
    assert_eq!(saved_records(sh, &file("default/late")).len(), 2);
    assert_eq!(
        on_primary(sh, "headwater consume late"),
        "never-copied\nstill-writable\n"
    );

    sh.out("headwater topic add-partitions wide --to 121 --yes");
    sh.out(&format!("{produce} {}", file("default/wide")));
    assert_eq!(sh.out(read_last), last_record);
    on_primary(sh, "headwater mirror describe standby --wait");
    assert_equal_on_both(sh, "wide", 7);
    assert_eq!(on_primary(sh, "headwater consume settled"), "kept\n");
    assert_eq!(reverse(sh)("default/wide"), file("default/wide"));
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_the_former_primary_gets_the_new_ones_records_and_no_group_skips_one() {
    let pair = Pair::start();
    let sh = &pair.sh;
    on_primary(
        sh,
        "headwater topic delete-records orders -p 1 --before 10 --yes",
    );
    on_primary(
        sh,
        "headwater topic create state -p 1 --cleanup-policy compact",
    );
    on_primary(sh, "echo shared | headwater produce state -k key");
    fail_over(sh);
    on_primary(sh, "headwater produce orders -p 1 --file numbers");
    on_primary(sh, "echo lost | headwater produce state -k key");
    on_primary(
        sh,
        "headwater group reset local --topic orders -p 1 --to 150 --yes",
    );
    sh.out("echo new | headwater produce orders -p 1");

    let file = reverse(sh);
    assert_eq!(saved_records(sh, &file("default/orders")).len(), 100);
    on_primary(sh, "headwater mirror describe standby --wait");
    Wait::seconds(60)
        .every_ms(200)
        .until_blocking("the replaced topics are deleted", || {
            observe(on_primary(sh, "headwater topic list"), |it| {
                !it.contains("replaced")
            })
        });
    assert_equal_on_both(sh, "orders", 1);
    assert_eq!(on_primary(sh, "headwater consume state"), "shared\n");
    assert_eq!(
        on_primary(sh, "headwater consume orders -g billing --max 1"),
        "40\n"
    );
    assert_eq!(
        on_primary(sh, "headwater consume orders -g local --max 1"),
        "new\n"
    );
    assert_eq!(sh.out("headwater mirror list -o name").trim(), "");
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_a_refused_or_failed_reversal_removes_nothing() {
    let pair = Pair::start();
    let sh = &pair.sh;
    sh.says(
        &format!("{REVERSE} --save saved --yes"),
        1,
        "no promoted mirror",
    );
    fail_over(sh);
    on_primary(sh, "headwater produce orders -p 1 --file numbers");
    let reversed = |arguments| format!("headwater mirror reverse {arguments} --save saved --yes");
    sh.says(&reversed("primary --from primary"), 1, "swap the values");
    sh.says(
        &reversed("standby --from standby"),
        2,
        "this cluster itself",
    );
    sh.says(
        &reversed("typo --from standby --context primary"),
        1,
        "typo.properties",
    );
    sh.says(&format!("{REVERSE} --save saved"), 2, "needs confirmation");
    // A limit on the size of files fails a write, as a full disk does.
    let full = format!("trap '' XFSZ; ulimit -f 1; {REVERSE} --save saved --yes");
    sh.says(&full, 1, "cannot save records");
    assert_eq!(sh.out("echo saved/*"), "saved/*\n");
    assert_eq!(
        on_primary(sh, "headwater consume orders").lines().count(),
        200
    );

    assert_eq!(saved_records(sh, &reverse(sh)("default/orders")).len(), 100);
    sh.says(&reversed("primary --from primary"), 1, "no promoted mirror");
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_a_reversal_names_what_it_leaves_behind() {
    let pair = Pair::start();
    let sh = &pair.sh;
    let command = format!("{REVERSE} --save saved --yes");
    on_primary(sh, "headwater topic create payments");
    on_primary(sh, "headwater topic create __own");
    sh.out("headwater mirror create primary && headwater mirror describe primary --wait");
    sh.out("headwater mirror promote primary --topics orders --accept-loss --yes");
    sh.says(&command, 1, "standby has not promoted payments");

    sh.out("headwater mirror edit primary --exclude-topics payments");
    on_primary(sh, "headwater produce orders -p 1 --file numbers");
    on_primary(
        sh,
        "headwater topic delete-records orders -p 1 --before 120 --yes",
    );
    let earlier = "saved/default.orders-00000000-0000-4000-8000-000000000001-1.ndjson";
    let line = r#"{"topic":"default/orders","partition":0,"offset":0,"value":"old"}"#;
    sh.out(&format!("/bin/mkdir saved; echo '{line}' > {earlier}"));
    let run = sh
        .says(
            &command,
            0,
            "offsets 100 to 120 of default/orders/1 are lost",
        )
        .stderr_contains("not saved: default/__own, default/payments");
    assert_eq!(run.stderr.matches("headwater produce").count(), 1);
    assert!(!run.stderr.contains(earlier), "{}", run.stderr);
    on_primary(sh, "echo writable | headwater produce __own");
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_a_mirror_that_was_created_by_hand_is_no_reversal() {
    let pair = Pair::start();
    let sh = &pair.sh;
    let command = format!("{REVERSE} --save saved --yes");
    fail_over(sh);
    on_primary(sh, "headwater topic edit orders --read-only");
    on_primary(sh, "headwater mirror create standby");
    on_primary(sh, "headwater mirror describe standby --wait");
    on_primary(sh, "headwater mirror promote standby --accept-loss --yes");
    sh.says(&command, 1, "each cluster has promoted a mirror");

    sh.out("headwater mirror delete primary --yes");
    on_primary(sh, "headwater mirror delete standby --yes");
    on_primary(sh, "headwater mirror create standby");
    sh.says(&command, 1, "neither mirrored nor saved: default/orders");
}

#[test]
#[ignore = "needs half a minute for two mirrors' checkpoints"]
fn exhaustive_a_failover_right_after_a_reversal_keeps_the_records_and_the_groups() {
    let mut pair = Pair::start();
    let sh = &pair.sh;
    fail_over(sh);
    on_primary(sh, "echo uncopied | headwater produce orders -p 1");
    sh.out(&format!("{REVERSE} --save saved --yes"));
    pair.standby.interrupt();

    let promote = "headwater mirror promote standby --accept-loss --yes --context primary";
    Wait::seconds(60)
        .every_ms(200)
        .until_blocking("the shared records are copied", || {
            observe(sh.run(promote).stderr, |it| it.contains("1 topic promoted"))
        });
    let records = on_primary(sh, "headwater consume orders");
    assert_eq!(records.lines().count(), 100);
    assert_eq!(
        on_primary(sh, "headwater consume orders -g billing --max 1"),
        "40\n"
    );
}
