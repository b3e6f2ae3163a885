//! MirrorMaker 2 moves topics and a group between Headwater and Apache Kafka, using the
//! configuration file shown in `docs/guides/migration.md`.

use std::path::Path;
use std::process::Command;

use headwater_e2e::{ApacheKafka, kafka_clients, repository};

use crate::job::{
    Job, QUICK_JVM, create_topics, java_with, kcat, lines, properties, start_kafka_tool,
    topic_settings, try_kcat,
};
use crate::servers::{Apache, Headwater, ThreeBrokers};

/// Checkpoints every second and syncs offsets for every record, so that the group's offset is
/// translated exactly.
const EAGER_SYNC_SETTINGS: &str = "
    sync.group.offsets.interval.seconds = 1
    emit.checkpoints.interval.seconds = 1
    offset.flush.interval.ms = 1000
    offset.lag.max = 0
    plugin.discovery = service_load";

/// One setting per source topic. MirrorMaker 2 copies all of these by default.
const SETTINGS: [&str; 20] = [
    "cleanup.policy=compact",
    "compression.type=lz4",
    "compression.gzip.level=9",
    "compression.zstd.level=10",
    "delete.retention.ms=3600000",
    "file.delete.delay.ms=1000",
    "flush.messages=1",
    "flush.ms=0",
    "index.interval.bytes=8192",
    "max.compaction.lag.ms=86400000",
    "max.message.bytes=20971520",
    "message.timestamp.after.max.ms=9223372036854775807",
    "min.cleanable.dirty.ratio=0.01",
    "min.compaction.lag.ms=60000",
    "preallocate=true",
    "retention.bytes=1073741824",
    "retention.ms=9223372036854775807",
    "segment.index.bytes=41943040",
    "segment.jitter.ms=1000",
    "segment.ms=10000",
];

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn the_way_back_to_an_empty_kafka_delivers_only_committed_records() {
    crate::require_installed();
    go_back(&Apache::start(), &documented_file(), "orders");
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn the_way_back_to_the_old_kafka_keeps_its_topics() {
    crate::require_installed();
    let apache = Apache::start();
    create_topics(&apache.bootstrap, "orders");
    kcat(&apache.bootstrap, "-P -t orders", "old\n");
    let file = documented_file().replace("replication.policy.class", "#");
    go_back(&apache, &file, "headwater.orders");
    assert_eq!(kcat(&apache.bootstrap, "-C -e -t orders", ""), "old\n");
}

/// Runs `file` from a new Headwater broker to Kafka, where `orders` must arrive as `topic`.
fn go_back(apache: &Apache, file: &str, topic: &str) {
    let headwater = Headwater::start(&[]);
    let mut writer = Command::new(kafka_clients().join("python/bin/python"));
    writer.arg(repository().join("e2e/clients/kafka/python/write_batches.py"));
    writer.args([&headwater.bootstrap, "orders"]);
    let batches = "t: a=aborted, t: abort, t: b=first, t: commit, \
                   t: c=aborted, t: abort, t: d=last, t: commit";
    Job::start(&mut writer, batches).finish();

    let directory = tempfile::tempdir().unwrap();
    let settings = file.replace("factor = 3", "factor = 1") + EAGER_SYNC_SETTINGS;
    let kafka = &apache.bootstrap;
    let mut mirror = start_mirror(directory.path(), kafka, &headwater.bootstrap, &settings);
    let read = format!("-C -e -X allow.auto.create.topics=false -t {topic}");
    mirror.wait_until("the last record arrives", |_| {
        try_kcat(kafka, &read).is_some_and(|it| it.contains("last"))
    });
    assert_eq!(kcat(kafka, &read, ""), "first\nlast\n");
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_consumer_continues_on_headwater_where_it_stopped_on_kafka() {
    crate::require_installed();
    let apache = Apache::start();
    let mut headwater = Headwater::start(&[]);
    let old = &apache.bootstrap;
    let new = &headwater.bootstrap.clone();
    let consume = |bootstrap| {
        kcat(
            bootstrap,
            "-X auto.offset.reset=earliest -c 100 -G billing orders",
            "",
        )
    };
    start_kafka_tool(old, "TopicCommand --create --topic orders").finish();
    kcat(old, "-P -t orders", &lines(0..100));
    assert_eq!(consume(old), lines(0..100));

    let directory = tempfile::tempdir().unwrap();
    let trial = documented_settings().replace("factor = 3", "factor = 1") + EAGER_SYNC_SETTINGS;
    let mut mirror = start_mirror(directory.path(), old, new, &trial);
    mirror.wait_until("the group arrives", |_| {
        headwater.committed_offset_sum("billing") == 100
    });

    headwater.kill_and_restart();
    kcat(old, "-P -t orders", &lines(100..200));
    assert_eq!(consume(new), lines(100..200));
    assert_eq!(kcat(new, "-C -e -t orders", ""), lines(0..200));
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn topics_arrive_with_their_records_and_settings() {
    crate::require_installed();
    let apache = ApacheKafka::start(3, QUICK_JVM, "");
    let headwater = ThreeBrokers::start(&["topics.auto_create=true"]);
    let old = &format!("127.0.0.1:{}", apache.ports()[0]);
    let new = &headwater.bootstrap;
    let topics = SETTINGS.map(|setting| format!("orders-{}", setting.split('=').next().unwrap()));
    let definitions = topics
        .iter()
        .zip(SETTINGS)
        .map(|(topic, setting)| format!("{topic} {setting}\n"));
    create_topics(old, &definitions.collect::<String>());
    for topic in &topics {
        // A compacted topic requires keys.
        kcat(old, &format!("-P -k key -t {topic}"), &lines(0..100));
    }

    let directory = tempfile::tempdir().unwrap();
    let mut mirror = start_mirror(directory.path(), old, new, &documented_settings());
    for topic in &topics {
        let read = format!("-C -e -X allow.auto.create.topics=false -t {topic}");
        mirror.wait_until(&format!("{topic} arrives"), |_| {
            try_kcat(new, &read) == Some(lines(0..100))
        });
    }
    let [mirrored, source] = [new, old].map(|bootstrap| {
        let mut settings = topic_settings(bootstrap);
        settings.retain(|topic, _| topics.contains(topic));
        settings
    });
    assert_eq!(source.len(), SETTINGS.len());
    assert_eq!(mirrored, source);

    // Check the replicas of all partitions, including those of MirrorMaker's own topics.
    let listed = headwater.brokers[0].run("cluster partitions -o json");
    let listed: serde_json::Value = serde_json::from_str(&listed).unwrap();
    let partitions = listed["partitions"].as_array().unwrap();
    assert!(partitions.len() > topics.len());
    for partition in partitions {
        assert_eq!(
            partition["replicas"].as_array().unwrap().len(),
            3,
            "{partition}"
        );
    }
}

fn documented_file() -> String {
    let page = std::fs::read_to_string(repository().join("docs/guides/migration.md")).unwrap();
    let file = page
        .split("```")
        .filter_map(|block| block.strip_prefix("properties"))
        .find(|block| block.contains("clusters ="));
    file.expect("the page has the file").to_owned()
}

/// The page shows a move from Headwater back to Kafka. This is the other direction.
fn documented_settings() -> String {
    let file = documented_file().replace("headwater->kafka", "kafka->headwater");
    file.replace("headwater.consumer.", "kafka.consumer.")
}

fn start_mirror(directory: &Path, old: &str, new: &str, settings: &str) -> Job {
    // The last value of a property wins.
    let settings = format!(
        "{settings}
         kafka.bootstrap.servers = {old}
         headwater.bootstrap.servers = {new}"
    );
    let mut command = java_with(
        &["connect/*"],
        QUICK_JVM,
        "org.apache.kafka.connect.mirror.MirrorMaker",
    );
    Job::start(command.arg(properties(directory, &settings)), "")
}
