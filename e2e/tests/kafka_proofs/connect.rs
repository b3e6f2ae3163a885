//! A distributed Kafka Connect worker copies a file through a topic into another file.

use std::fs::{self, File};
use std::io::Write as _;

use headwater_e2e::free_port;
use serde_json::{Value, json};

use crate::job::{Job, QUICK_JVM, java, kcat, lines, properties};
use crate::servers::Headwater;

#[test]
#[ignore = "needs clients/kafka/install and clients/kafka/install-proofs"]
fn a_file_is_copied_across_restarts_of_broker_and_worker() {
    crate::require_installed();
    let mut headwater = Headwater::start(&[]);
    headwater.create("lines", 1);
    let folder = tempfile::tempdir().unwrap();
    let [source, sink] = ["source", "sink"].map(|name| folder.path().join(name));
    let rest = format!("http://127.0.0.1:{}", free_port());
    let bootstrap = headwater.bootstrap.clone();
    let settings = format!(
        "bootstrap.servers={bootstrap}
         listeners={rest}
         group.id=workers
         plugin.discovery=service_load
         key.converter=org.apache.kafka.connect.storage.StringConverter
         value.converter=org.apache.kafka.connect.storage.StringConverter
         config.storage.topic=connect-configs
         offset.storage.topic=connect-offsets
         status.storage.topic=connect-status
         config.storage.replication.factor=1
         offset.storage.replication.factor=1
         status.storage.replication.factor=1
         offset.flush.interval.ms=500
         scheduled.rebalance.max.delay.ms=0
         consumer.session.timeout.ms=10000"
    );
    let mut command = java(QUICK_JVM, "org.apache.kafka.connect.cli.ConnectDistributed");
    command.arg(properties(folder.path(), &settings));
    let mut file = File::create(&source).unwrap();
    // Appends lines, and waits until both connectors have committed them. A restart then repeats none.
    let mut copy = |worker: &mut Job, headwater: &Headwater, from: u32, to: u32| {
        file.write_all(lines(from..to).as_bytes()).unwrap();
        let position = json!({"position": lines(0..to).len()}).to_string();
        worker.until("the sink commits", |_| {
            headwater.committed("connect-sink") >= to.into()
        });
        worker.until("the source commits", |_| {
            kcat(&bootstrap, "-C -e -t connect-offsets", "").contains(&position)
        });
        assert_eq!(fs::read_to_string(&sink).unwrap(), lines(0..to));
    };

    let mut worker = Job::start(&mut command, "");
    let reader = json!({"connector.class": "FileStreamSource", "file": source, "topic": "lines"});
    let writer = json!({"connector.class": "FileStreamSink", "file": sink, "topics": "lines"});
    for (name, config) in [("source", reader), ("sink", writer)] {
        let url = format!("{rest}/connectors/{name}/config");
        worker.until("the connector is created", |_| put(&url, &config));
    }
    copy(&mut worker, &headwater, 0, 100);

    headwater.kill_and_restart();
    copy(&mut worker, &headwater, 100, 200);

    // The next worker finds connectors and offsets in its topics.
    drop(worker);
    copy(&mut Job::start(&mut command, ""), &headwater, 200, 300);
}

#[tokio::main(flavor = "current_thread")]
async fn put(url: &str, body: &Value) -> bool {
    // An error means that it is installed already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let request = client.put(url).header("Content-Type", "application/json");
    let answer = request.body(body.to_string()).send().await;
    answer.is_ok_and(|answer| answer.status().is_success())
}
