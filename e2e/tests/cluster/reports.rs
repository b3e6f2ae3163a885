//! Reports cover all brokers, regardless of which one serves them.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, free_port, headwater, sample_day, start_cluster};
use headwater_wait::{Wait, observe};

/// Repeats a command until its output contains `expected`. Returns whether that run succeeded.
fn wait_for_output(endpoint: &str, line: &str, expected: &str) -> bool {
    let output = Wait::seconds(40).every_ms(100).until_blocking(
        &format!("{expected:?} in `{line}`"),
        || {
            let output = headwater(endpoint, &line.split(' ').collect::<Vec<_>>());
            observe(output, |output| {
                String::from_utf8_lossy(&output.stdout).contains(expected)
            })
        },
    );
    output.status.success()
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn one_broker_reports_on_all_and_names_those_that_are_down() {
    let tier = tempfile::tempdir().unwrap();
    let options = BrokerOptions {
        settings: vec![
            format!("tier.url=fs://{}", tier.path().display()),
            "tier.commit_interval=250ms".to_owned(),
            "topics.segment_bytes=1048576".to_owned(),
        ],
        ..BrokerOptions::default()
    };
    let (mut brokers, _secret) = start_cluster(vec![options; 3]);
    let first = brokers[0].endpoint();
    let prints = |line, expected| wait_for_output(&first, line, expected);
    assert!(prints("cluster health", "✓ healthy"));
    assert!(prints(
        "topic create t --partitions 3 --replication-factor 1",
        ""
    ));
    assert!(prints(
        "perf produce --topic t --record-size 16KiB --count 600 --warm-up 0s",
        ""
    ));
    assert!(prints("tier verify --quick", "of 3 partitions"));
    for partition in ["default/t/0", "default/t/1", "default/t/2"] {
        assert!(prints("tier status", partition));
    }

    assert!(prints("quorum status", "2 of 3"));
    let quorum = headwater(&brokers[1].endpoint(), &["quorum", "status", "-o", "json"]);
    let quorum: serde_json::Value = serde_json::from_slice(&quorum.stdout).unwrap();
    assert_eq!(quorum["view_of"], quorum["leader"], "{quorum}");
    let third = &quorum["progress"][2];
    assert!(third["last_contact_ms"].is_u64() && third["lag_entries"].is_u64());

    brokers[2].kill();
    assert!(prints("quorum status", "broker 3 did not respond"));
    assert!(!prints("cluster health", "NO_LEADER"));
    prints("cluster health", "broker 3 did not respond");
    prints("topic describe t -o json", "\"high_watermark\": null");
    prints("tier status", "to upload     ?");
    assert!(prints("tier verify", "of 3 partitions"));

    brokers[1].kill();
    assert!(!prints("tier verify", "partitions not checked: 3"));
    prints("topic list", "without contact to the quorum");
    prints("quorum status", "without contact to the quorum");
    prints("quorum status", "    2              ?     ?");
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn every_broker_knows_the_age_of_a_groups_lag_in_every_partition() {
    let (brokers, _secret) = start_cluster(vec![BrokerOptions::default(); 3]);
    // Each broker leads one partition, follows another, and has no replica of the third.
    brokers[0].run("topic create t --partitions 3 --replication-factor 2");
    brokers[0].run(&format!("produce t --file {}", sample_day().display()));
    brokers[0].run("group reset readers --topic t --to begin --yes");
    for broker in &brokers {
        Wait::seconds(40)
            .every_ms(100)
            .until_blocking("three ages", || {
                let group = broker.run("group describe readers -o json");
                observe(group, |it| it.matches("\"lag_ms\"").count() == 3)
            });
    }
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_read_that_starts_during_an_election_covers_all_partitions() {
    let (mut brokers, _secret) = start_cluster(vec![BrokerOptions::default(); 3]);
    brokers[0].run("topic create t --partitions 3");
    brokers[0].run(&format!("produce t --file {}", sample_day().display()));
    brokers[2].kill();
    assert_eq!(brokers[0].run("consume t").lines().count(), 842);
}

/// Sends Kafka's FindCoordinator, version 0, for the group `g`. Returns `None` after an error code.
fn find_coordinator(broker: &Broker) -> Option<i32> {
    let mut stream = TcpStream::connect(broker.setting("listen.kafka")).unwrap();
    stream
        .set_read_timeout(Some(Duration::from_secs(60)))
        .unwrap();
    stream
        .write_all(b"\0\0\0\x0d\0\x0a\0\0\0\0\0\x01\0\0\0\x01g")
        .unwrap();
    // The length, the correlation id, the error code and the node id.
    let mut response = [0; 14];
    stream.read_exact(&mut response).unwrap();
    (response[8..10] == [0, 0]).then(|| i32::from_be_bytes(*response.last_chunk().unwrap()))
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn all_brokers_name_the_same_coordinator_for_the_first_group() {
    let (brokers, _secret) = start_cluster([(); 3].map(|()| BrokerOptions {
        settings: vec![format!("listen.kafka=127.0.0.1:{}", free_port())],
        ..BrokerOptions::default()
    }));
    Wait::seconds(30)
        .every_ms(100)
        .until_blocking("the brokers agree", || {
            let ids: Vec<_> = brokers.iter().map(find_coordinator).collect();
            observe(ids, |ids| {
                ids.iter().all(|it| it.is_some() && *it == ids[0])
            })
        });
}
