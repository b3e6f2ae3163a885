//! Everyday tasks, numbered in the comments below. Each is first tried as a user of rpk, kcat or
//! Kafka's tools would type it. That must either work, or print a message that names the right
//! command.

use headwater_client::{Client, ClientConfig, Position, ProducerRecord, TransactionConfig};
use headwater_test_support::cli::{AuthenticatedBroker, Broker, Cluster, Shell, choose_ports};
use headwater_wait::Wait;
use serde_json::Value;

#[test]
fn twenty_five_tasks_work_or_name_their_command() {
    let dir = tempfile::tempdir().unwrap();
    choose_ports(dir.path(), 3);
    let cluster = Cluster::start(dir.path());
    let shell = Shell::new(&cluster.endpoint);
    topic_tasks(&shell);
    record_tasks(&shell);
    group_tasks(&shell);
    cluster_tasks(&shell, &cluster);
}

fn topic_tasks(sh: &Shell) {
    // 1 to 3: create, list and describe.
    sh.out("headwater topic create orders -p 6 -r 3 && headwater topic create audit");
    sh.prints("headwater topic list", "default/orders 6");
    sh.prints(
        "headwater topic describe orders",
        "partitions 6 replication 3",
    );
    // 4: change a setting.
    sh.out("headwater topic edit orders --set retention.ms=172800000");
    sh.prints("headwater topic describe orders", "retention 2d set");
    // 5: add partitions.
    sh.says(
        "headwater topic edit orders --partitions 7",
        2,
        "`headwater topic add-partitions TOPIC --to 7`",
    );
    sh.says(
        "headwater topic add-partitions orders --to 7 --yes",
        0,
        "has 7 partitions",
    );
    // 6: load a file.
    sh.write_numbers(1_200);
    sh.says(
        "headwater produce orders --file numbers --batch-size 1KiB",
        0,
        "1,200 records",
    );
    sh.says(
        "headwater topic edit orders --retention 1d --dry-run",
        0,
        "0 of 1,200 records now, and the others as they reach the new limit\n",
    );
    // 7: filter topics, and list their sizes.
    assert_eq!(
        sh.out("headwater topic list 'ord*' -o name"),
        "default/orders\n"
    );
    sh.prints(
        "headwater topic list --sizes",
        "IN TIER default/orders 7 1,200",
    );
}

fn record_tasks(sh: &Shell) {
    // 8 to 10: keys, headers and tombstones.
    sh.out("echo alice:tea | headwater produce audit -K:");
    sh.out("echo rum | headwater produce audit -k bob -H source:web");
    sh.says(
        "headwater produce audit -k alice --tombstone",
        0,
        "`echo | headwater produce TOPIC -k KEY --tombstone`",
    );
    sh.out("echo | headwater produce audit -k alice --tombstone");
    // 11: read as JSON.
    sh.prints(
        "headwater consume audit -o json",
        r#""key":"alice","value":null"#,
    );
    sh.prints(
        "headwater consume audit -o json",
        r#"{"name":"source","value":"web"}"#,
    );
    // 12: choose the fields.
    let flag = "-o template='{key} {value}'";
    sh.says("headwater consume audit -f '%k %v'", 2, flag);
    sh.says("headwater consume audit --format '%k %v'", 2, flag);
    assert_eq!(
        sh.out(&format!("headwater consume audit {flag}")),
        "alice tea\nbob rum\nalice \n"
    );
    // 13: read only the first five records.
    sh.says("headwater consume default/orders -n 5", 0, "--max 5");
    assert!(
        !sh.says("headwater tail -n 5 orders", 3, "--from -5")
            .stderr
            .contains("topic create")
    );
    for flag in ["--max", "-c", "--num", "--from-beginning --max-messages"] {
        assert_eq!(
            sh.out(&format!("headwater consume orders {flag} 5"))
                .lines()
                .count(),
            5
        );
    }
    // 14: find by key or text.
    for filter in [
        "--key bob --max 1",
        "--contains um",
        "--contains web",
        "-k bob --contains b",
    ] {
        assert_eq!(
            sh.out(&format!("headwater consume audit {filter}")),
            "rum\n"
        );
    }
    sh.says(
        "headwater consume audit --key bo",
        0,
        "no match in 3 records",
    );
}

fn group_tasks(sh: &Shell) {
    sh.out(
        r#"echo '{"timestamp":"2013-01-01T00:00Z","value":"old"} {"value":"new"}' > times.ndjson"#,
    );
    sh.out("headwater topic create times && headwater produce times --file times.ndjson");
    // 15: read a group to the end.
    assert_eq!(
        sh.out("headwater consume orders times -g billing -e")
            .lines()
            .count(),
        1_202
    );
    assert_eq!(
        sh.out("headwater consume orders times -g billing --until end"),
        ""
    );
    // 16: describe it.
    sh.prints("headwater group describe billing", "default/times 0 2 2 0");
    // 17: rewind five minutes.
    sh.says(
        "headwater group reset billing --to -5m --yes",
        0,
        "5,000,000 records before the end; write --to @-5m",
    );
    // 18: the lag of all groups.
    sh.prints("headwater group list", "LAG default/billing empty 0 1,202");
    sh.prints(
        "headwater group reset billing --to @-5m --yes",
        "default/times 0 0 1",
    );
    // 19 and 20: delete a group and a topic.
    sh.out("headwater group delete billing --yes && headwater topic delete times --yes");
    assert_eq!(
        sh.out("headwater group list && headwater topic list times"),
        ""
    );
}

fn cluster_tasks(sh: &Shell, cluster: &Cluster) {
    // 21 and 22: health and brokers.
    sh.prints("headwater cluster health -o json", r#""healthy": true"#);
    assert_eq!(sh.out("headwater broker list -o name"), "1\n2\n3\n");
    // 23: the settings of each broker, through one of them.
    for id in 1..=3 {
        sh.prints(
            &format!("headwater broker settings {id}"),
            &format!("node_name broker-{id}"),
        );
    }
    sh.says("headwater broker settings 9", 3, "broker 9");
    // 24: add a context.
    sh.out("headwater context add local --endpoint $HEADWATER_ENDPOINT");
    sh.prints("HEADWATER_ENDPOINT= headwater topic list", "default/orders");
    // 25: the partitions out of sync.
    let command = "headwater cluster partitions --out-of-sync";
    sh.says(
        "headwater topic describe --under-replicated-partitions",
        2,
        command,
    );
    let await_count = |count: usize| {
        Wait::seconds(120).until_blocking("the in-sync replicas change", || {
            let listed = sh.run(&format!("{command} -o name"));
            listed.code == Some(0) && listed.stdout.lines().count() == count
        });
    };
    await_count(0);
    sh.out(&format!("kill -KILL {}", cluster.broker_pids[2]));
    await_count(8);
    sh.says("headwater broker settings 3", 1, "broker 3");
}

#[test]
fn a_csv_file_gives_a_record_per_row_or_a_hint() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out(r#"printf 'id,note\n"07","two\nlines"\n8,tea\n' > n.csv"#);
    sh.out("headwater topic create lines && headwater topic create rows");
    sh.says("headwater produce lines --file n.csv", 0, "--format csv")
        .stderr_contains("4 records");
    assert!(
        !sh.says(
            "headwater produce lines --file n.csv --format text",
            0,
            "4 records"
        )
        .stderr
        .contains("csv")
    );
    sh.out("headwater produce rows --file n.csv --format csv --key-column id --max 1");
    sh.out("headwater produce rows --key-column id --skip 1 < n.csv");
    let records = sh.out("headwater consume rows -o template='{key} {value}'");
    assert_eq!(
        Vec::from_iter(records.lines()),
        [
            r#"07 {"id":"07","note":"two\nlines"}"#,
            r#"8 {"id":"8","note":"tea"}"#
        ]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_stops_at_its_end_and_leaves_the_rest_to_the_group() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    let count = |flags: &str| {
        sh.out(&format!("headwater consume {flags}"))
            .lines()
            .count()
    };
    let counts =
        ["0", "10", "5", "end", "end"].map(|end| count(&format!("flights -g g --until {end}")));
    assert_eq!(counts, [0, 60, 0, 782, 0]);

    // The log will end with a transaction marker, so no record is delivered at its last offset.
    sh.out("headwater topic create t -p 2");
    let client = Client::connect(ClientConfig::new(&broker.endpoint))
        .await
        .unwrap();
    let mut producer = client
        .transactional_producer(TransactionConfig::new("till"))
        .await
        .unwrap();
    let mut transaction = producer.begin().await.unwrap();
    for partition in 0..2 {
        transaction
            .send(ProducerRecord::new("t", "x").partition(partition))
            .await
            .unwrap();
    }
    transaction.commit().await.into_result().unwrap();
    Wait::seconds(60).until_blocking("the markers are written", || count("t") == 2);
    assert_eq!(count("t -g alone -e"), 2);

    // Let another member own both partitions. The command must then wait until that member releases
    // one.
    let other = client
        .group("shared")
        .topic("t")
        .start(Position::Earliest)
        .auto_commit(None);
    let mut other = other.build().await.unwrap();
    other.next_batch().await.unwrap();
    let polling = tokio::spawn(async move { while other.next_batch().await.is_ok() {} });
    assert_eq!(count("t -g shared -e"), 1);
    polling.abort();
}

#[test]
fn retention_deletes_as_many_records_as_its_preview_counts() {
    let broker =
        AuthenticatedBroker::start(&["tier.url=fs:", "storage.retention_check_interval=100ms"]);
    broker.write("lines", &("x".repeat(1_000) + "\n").repeat(600));
    let json = |line: String| -> Value {
        serde_json::from_str(&broker.run(&line).exits(0).stdout).unwrap()
    };
    for (topic, flag) in [
        ("local", "--tiering false"),
        ("tiered", "--local-retention 0"),
    ] {
        broker
            .run(&format!(
                "topic create {topic} --segment-bytes 64KiB {flag}"
            ))
            .exits(0);
        broker
            .run(&format!("produce {topic} --file lines --batch-size 16KiB"))
            .exits(0);
        let partition = || json(format!("topic describe {topic} -o json"))["partitions"][0].clone();
        Wait::seconds(120).until_blocking("the local copies are deleted", || {
            topic == "local" || partition()["segments"] == 1
        });
        let edit = broker
            .run(&format!("topic edit {topic} --retention-bytes 200KiB"))
            .exits(0);
        Wait::seconds(120)
            .until_blocking("retention runs", || partition()["log_start_offset"] != 0);
        edit.stderr_contains(&format!(
            "deletes {} of 600 records",
            partition()["log_start_offset"]
        ));
    }
}
