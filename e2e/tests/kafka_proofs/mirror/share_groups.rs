//! A share group of Kafka continues as a queue after a planned promotion.

use headwater_e2e::headwater;
use headwater_wait::observe;

use super::{Sources, WAIT, promote, start_kafka};
use crate::job::{create_topics, kcat, lines, start_kafka_tool};
use crate::servers::Headwater;

const CONSUMER: &str = "consumer.ConsoleShareConsumer --topic jobs --group workers";

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_share_group_keeps_its_settings_and_its_backlog() {
    let kafka = start_kafka("apache", 1, |_| {
        "share.coordinator.state.topic.replication.factor=1
         share.coordinator.state.topic.min.isr=1
         share.coordinator.state.topic.num.partitions=1"
            .to_owned()
    });
    let old = &kafka.bootstrap();
    create_topics(old, "jobs");
    let settings = "share.auto.offset.reset=earliest,share.record.lock.duration.ms=45000";
    let line = format!(
        "ConfigCommand --entity-type groups --entity-name workers --alter --add-config {settings}"
    );
    start_kafka_tool(old, &line).finish();
    kcat(old, "-P -t jobs", &lines(0..6));
    let mut worker = start_kafka_tool(old, CONSUMER);
    worker.wait_until("the jobs are done", |it| it.read("stdout") == lines(0..6));
    // Kafka stores the start offset from before its last acknowledgement. This job makes that
    // offset 6, and is therefore delivered again after the switch.
    kcat(old, "-P -t jobs", &lines(6..7));
    worker.wait_until("it is done too", |it| it.read("stdout") == lines(0..7));

    let sources = Sources::new(old);
    let cluster = Headwater::start(&[&sources.setting()]);
    let broker = &cluster.broker;
    broker.run("mirror create old");
    broker.run("mirror describe old --wait");
    WAIT.until_blocking("the worker blocks the promotion", || {
        let arguments = ["mirror", "promote", "old", "--dry-run"];
        let output = headwater(&broker.endpoint(), &arguments);
        let text = [output.stdout, output.stderr].concat();
        observe(String::from_utf8(text).unwrap(), |it| {
            it.contains("queue workers still has workers")
        })
    });
    worker.stop();
    kcat(old, "-P -t jobs", &lines(7..10));
    broker.run("mirror describe old --wait");
    promote(broker);
    drop(kafka);

    let queue = broker.run("queue describe workers -o json");
    assert!(queue.contains("45000"), "{queue}");
    let worker = start_kafka_tool(&cluster.bootstrap, &format!("{CONSUMER} --max-messages 4"));
    assert_eq!(worker.finish(), lines(6..10));
}
