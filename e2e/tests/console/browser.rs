//! Prepares three brokers for `walk.mjs`, which walks through each screen in Chromium.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::process::{Command, Stdio};
use std::time::Duration;

use headwater_client::{Client, ProducerConfig, ProducerRecord, ResetTo};
use headwater_e2e::{AuthenticatedCluster, Process, Tool, repository, require, sample_day};
use headwater_wait::Wait;

use crate::mirrors::Mirrored;
use crate::queues::BusyQueue;
use crate::site::{report_resources, settings, three_brokers, url};

/// `walk.mjs` expects this text.
const HOSTILE: &[u8] = b"<img src=x onerror=alert(1)>\"'&amp; 9007199254740993 \xff";

fn walk(arguments: &[&str]) {
    let script = repository().join("e2e/tests/console/walk.mjs");
    let mut node = Process::start(Command::new("node").arg(script).args(arguments)).unwrap();
    let status = node.wait(Duration::from_secs(600)).expect("walk.mjs ends");
    assert!(status.success(), "walk.mjs failed; see its output above");
}

/// The commands that create the topic and the group that both walks expect.
fn preparation() -> [String; 3] {
    [
        "topic create flights --partitions 6 --replication-factor 2".to_owned(),
        format!("produce flights --file {}", sample_day().display()),
        "group reset delays --topic flights --to 7 --yes".to_owned(),
    ]
}

/// Makes `clicks` the busiest topic, and lets the group `catching-up` work off its lag.
async fn keep_busy(client: Client) {
    let admin = client.admin();
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    let producer = client.producer(ProducerConfig::new()).unwrap();
    loop {
        ticks.tick().await;
        for _ in 0..100 {
            drop(
                producer
                    .send(ProducerRecord::new("clicks", ""))
                    .await
                    .unwrap(),
            );
        }
        // Ignore errors. The reset fails while the browser test moves the group's coordinator.
        drop(
            admin
                .reset_offsets("catching-up", &[], ResetTo::Shift(1), false)
                .await,
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "needs chromium, kcat and examples/check"]
async fn every_screen_works_without_a_login() {
    require(&[Tool::Node, Tool::Kcat]);
    let (mut brokers, _secret) = three_brokers(&[
        "groups.first_rebalance_delay=0s",
        "web.cluster_name=<b>production",
    ]);
    for line in preparation() {
        brokers[0].run(&line);
    }
    brokers[0].run("topic create hostile --partitions 1");
    let client = brokers[0].client().await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    for record in [
        ProducerRecord::new("hostile", HOSTILE)
            .key(HOSTILE)
            .header(String::from_utf8_lossy(HOSTILE), HOSTILE),
        ProducerRecord::new("hostile", r#"{"id":9007199254740993,"<b>":"</script>"}"#),
    ] {
        producer.send(record).await.unwrap().await.unwrap();
    }
    for (topic, group) in [("photos", "catching-up"), ("clicks", "falling-behind")] {
        brokers[0].run(&format!("topic create {topic} --partitions 1"));
        brokers[0].run(&format!(
            "group reset {group} --topic {topic} --to begin --yes"
        ));
    }
    for _ in 0..1_200 {
        let photo = ProducerRecord::new("photos", rand::random::<[u8; 2_048]>().to_vec());
        drop(producer.send(photo).await.unwrap());
    }
    brokers[0].run("topic create delayed --partitions 2");
    let record = ProducerRecord::new("delayed", "unread").partition(1);
    producer.send(record).await.unwrap().await.unwrap();
    brokers[0].run("group reset partial --topic delayed --partition 0 --to end --yes");
    report_resources(&brokers[1], &["clicks", "falling-behind"]).await;
    let load = tokio::spawn(keep_busy(client.clone()));
    let mut kcat = Command::new("kcat");
    kcat.args(["-b", brokers[0].setting("listen.kafka"), "-G"])
        .arg(OsStr::from_bytes(HOSTILE));
    kcat.arg("-X")
        .arg(OsStr::from_bytes(&[b"client.id=", HOSTILE].concat()))
        .arg("hostile");
    let _member = Process::start(kcat.stdout(Stdio::null())).unwrap();
    Wait::seconds(60).until_blocking("kcat joins", || {
        brokers[0].run("group list").contains("stable")
    });

    walk(&["anonymous", &url(&brokers[1])]);
    load.abort();
    brokers[2].kill();
    walk(&["degraded", &url(&brokers[1])]);
    brokers[0].kill();
    walk(&["no-quorum", &url(&brokers[1])]);
}

#[test]
#[ignore = "needs chromium and examples/check"]
fn every_screen_works_with_a_login() {
    require(&[Tool::Node]);
    let cluster = AuthenticatedCluster::start([(); 3].map(|()| settings(&[])));
    cluster.administer("topic create salaries");
    cluster.create_user("operator", "the-password-of-operator", "--role admin --all");
    cluster.create_user(
        "reader",
        "the-password-of-reader",
        "--action read --topic flights",
    );
    let (ca, password) = (
        cluster.path("tls/ca.crt"),
        cluster.path("operator.password"),
    );
    for line in preparation() {
        cluster.brokers[0].run(&format!(
            "{line} --ca-file {ca} --user operator --password-file {password}"
        ));
    }
    walk(&["login", &url(&cluster.brokers[1])]);
}

#[test]
#[ignore = "needs chromium and examples/check"]
fn the_screens_of_a_mirror_work() {
    require(&[Tool::Node]);
    let brokers = Mirrored::start();
    walk(&["mirror", &url(&brokers.target)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "needs chromium and examples/check"]
async fn the_screens_of_a_queue_work() {
    require(&[Tool::Node]);
    let queue = BusyQueue::start().await;
    walk(&["queue", &url(&queue.broker)]);
}
