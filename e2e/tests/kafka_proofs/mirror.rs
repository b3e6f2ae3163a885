//! MirrorMaker 2 moves a topic and a group from Apache Kafka to Headwater, with the file of `docs/clients.md`.

use headwater_e2e::repository;

use crate::job::{Job, QUICK_JVM, java, kcat, lines, properties, tool};
use crate::servers::{Apache, Headwater};

/// Checkpoints every second and offset syncs for every record, so that the group's offset is translated exactly.
const EAGER: &str = "
    sync.group.offsets.interval.seconds = 1
    emit.checkpoints.interval.seconds = 1
    offset.flush.interval.ms = 1000
    offset.lag.max = 0
    plugin.discovery = service_load";

#[test]
#[ignore = "needs clients/kafka/install and clients/kafka/install-proofs"]
fn a_consumer_continues_on_headwater_where_it_stopped_on_kafka() {
    crate::require_installed();
    let (apache, mut headwater) = (Apache::start(QUICK_JVM), Headwater::start(&[]));
    let (old, new) = (&apache.bootstrap, &headwater.bootstrap.clone());
    let consume = |bootstrap| {
        kcat(
            bootstrap,
            "-X auto.offset.reset=earliest -c 100 -G billing orders",
            "",
        )
    };
    tool(old, "TopicCommand --create --topic orders").finish();
    kcat(old, "-P -t orders", &lines(0..100));
    assert_eq!(consume(old), lines(0..100));

    let page = std::fs::read_to_string(repository().join("docs/clients.md")).unwrap();
    let documented = page
        .split("```")
        .find_map(|it| it.strip_prefix("properties"));
    // The last value of a property counts.
    let settings = format!(
        "{}{EAGER}
         kafka.bootstrap.servers = {old}
         headwater.bootstrap.servers = {new}",
        documented.expect("the page has the file")
    );
    let folder = tempfile::tempdir().unwrap();
    let mut command = java(QUICK_JVM, "org.apache.kafka.connect.mirror.MirrorMaker");
    let mut mirror = Job::start(command.arg(properties(folder.path(), &settings)), "");
    mirror.until("the group arrives", |_| {
        headwater.committed("billing") == 100
    });

    headwater.kill_and_restart();
    kcat(old, "-P -t orders", &lines(100..200));
    assert_eq!(consume(new), lines(100..200));
    assert_eq!(kcat(new, "-C -e -t orders", ""), lines(0..200));
}
