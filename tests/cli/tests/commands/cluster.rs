//! `headwater cluster start`, and the other commands against several brokers.

use std::process::Command;

use headwater_test_support::cli::{Cluster, choose_ports, run, run_with_input};

#[test]
fn a_cluster_on_one_machine_survives_a_broker_and_stops_with_ctrl_c() {
    let dir = tempfile::tempdir().expect("a directory");
    choose_ports(dir.path(), 3);
    let mut cluster = Cluster::start(dir.path());
    assert_eq!(cluster.broker_pids.len(), 3);
    let ids = cluster.run(&["cluster", "brokers", "-o", "name"]).exits(0);
    assert_eq!(ids.stdout, "1\n2\n3\n");
    let create = ["topic", "create", "t", "--partitions", "6"];
    cluster
        .run(&[&create[..], &["--replication-factor", "3"]].concat())
        .exits(0);
    let described = cluster.run(&["topic", "describe", "t"]).exits(0).stdout;
    assert!(
        described.contains("REPLICAS") && described.contains("2,3,1"),
        "{described}"
    );

    let quorum = cluster.run(&["quorum", "status", "-o", "name"]).exits(0);
    assert_eq!(quorum.stdout, "1\n2\n3\n");
    let drain = ["broker", "drain", "1"];
    let rejected = cluster.run(&drain).exits(2);
    let plan = "BROKER   REPLICAS   LEADS\n     1   +0 -0      +0 -2\n";
    assert!(rejected.stdout.contains(plan), "{}", rejected.stdout);
    let drained = [&drain[..], &["--yes", "--wait"]].concat();
    cluster.run(&drained).exits(0);
    let brokers = cluster.run(&["cluster", "brokers"]).exits(0).stdout;
    assert!(brokers.contains("live, drained       0"), "{brokers}");
    cluster.run(&["broker", "undrain", "1", "--yes"]).exits(0);
    let to = [
        "cluster", "move", "t", "5", "--to", "1,2,3", "--yes", "--wait",
    ];
    cluster.run(&to).exits(0);
    let partitions = cluster.run(&["cluster", "partitions", "t"]).exits(0);
    let moved = "default/t           5        1   1,2,3";
    assert!(partitions.stdout.contains(moved), "{}", partitions.stdout);
    let led = "default/t           0        1   1,2,3      1,2,3";
    assert!(partitions.stdout.contains(led), "{}", partitions.stdout);

    let lines: String = (0..500).map(|number| format!("{number}\n")).collect();
    let endpoint = cluster.endpoint.clone();
    let produce = ["produce", "t", "--endpoint", &endpoint];
    run_with_input(&produce, lines.as_bytes()).exits(0);
    let killed = Command::new("kill")
        .args(["-9", &cluster.broker_pids[0]])
        .status();
    assert!(killed.expect("there is a kill").success());
    let line = cluster.read_line();
    assert!(
        line.contains("broker-1 has ended; the others keep running"),
        "{line}"
    );
    run_with_input(&produce, lines.as_bytes()).exits(0);
    let read = cluster
        .run(&["consume", "t", "--from", "earliest", "-q"])
        .exits(0);
    let mut numbers: Vec<usize> = read.stdout.lines().map(|it| it.parse().unwrap()).collect();
    numbers.sort_unstable();
    let expected: Vec<usize> = (0..1000).map(|index| index / 2).collect();
    assert_eq!(numbers, expected);

    cluster.stop();
}

#[test]
fn cluster_does_not_start_with_fewer_brokers_than_its_data_directory_has() {
    let dir = tempfile::tempdir().expect("a directory");
    choose_ports(dir.path(), 3);
    let path = dir.path().to_str().expect("Unicode");
    run(&["cluster", "start", "--brokers", "2", "--data-dir", path])
        .exits(2)
        .stderr_contains("has 3 brokers, which hold its data")
        .stderr_contains("leave --brokers out");
}

#[test]
fn single_broker_and_cluster_data_directories_are_not_confused() {
    let dir = tempfile::tempdir().expect("a directory");
    choose_ports(dir.path(), 1);
    let path = dir.path().to_str().expect("Unicode");
    run(&[
        "quickstart",
        "--once",
        "--listen",
        "127.0.0.1:0",
        "--dir",
        path,
    ])
    .exits(2)
    .stderr_contains("has the data of a cluster of several brokers")
    .stderr_contains("headwater cluster start --data-dir");
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::write(dir.path().join("identity"), "").expect("it can be written");
    let path = dir.path().to_str().expect("Unicode");
    run(&["cluster", "start", "--data-dir", path])
        .exits(2)
        .stderr_contains("has the data of a single broker")
        .stderr_contains("headwater quickstart --dir");
}
