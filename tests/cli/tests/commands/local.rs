//! The flags that `quickstart` and `cluster start` share, and `cluster restart`.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use headwater_test_support::cli::{Broker, Cluster, choose_ports, run, run_with_input};
use headwater_test_support::free_port;

/// Sends ApiVersions v0 and expects its correlation id back.
fn assert_serves_kafka(address: &str) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream
        .write_all(&[0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0, 0])
        .unwrap();
    let mut head = [0; 8];
    stream.read_exact(&mut head).unwrap();
    assert_eq!(head[4..], [0, 0, 0, 7]);
}

#[test]
fn quickstart_on_another_port_serves_kafka_and_prints_where() {
    let broker = Broker::start();
    let (before, _) = broker
        .startup_output
        .split_once(" for Kafka clients")
        .expect(&broker.startup_output);
    assert_serves_kafka(before.rsplit(' ').next().unwrap());
}

#[test]
fn port_in_use_error_names_its_flag() {
    let occupant = TcpListener::bind("127.0.0.1:0").unwrap();
    let used = occupant.local_addr().unwrap().to_string();
    for command in [&["quickstart", "--once"][..], &["cluster", "start"]] {
        for (flag, dir_flag) in [
            ("--listen", "--dir"),
            ("--kafka", "--data-dir"),
            ("--http", "--dir"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let flags = [dir_flag, dir.path().to_str().unwrap(), flag, &used];
            run(&[command, &flags].concat())
                .exits(1)
                .stderr_contains(&format!("cannot listen on {used} ({flag})"));
        }
    }
}

#[test]
fn address_flags_apply_to_a_new_and_to_an_existing_cluster() {
    let dir = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let [listen, kafka, http] = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
        let flags = [
            "--brokers",
            "1",
            "--listen",
            &listen,
            "--kafka",
            &kafka,
            "--http",
            &http,
        ];
        let mut cluster = Cluster::start_with(dir.path(), &flags);
        assert_eq!(cluster.endpoint, listen);
        // The only broker can be restarted too, and keeps the addresses of this run.
        run(&[
            "cluster",
            "restart",
            "1",
            "--dir",
            dir.path().to_str().unwrap(),
            "--timeout=5m",
        ])
        .exits(0);
        assert_serves_kafka(&kafka);
        TcpStream::connect(&http).unwrap();
        cluster.stop();
    }
}

#[test]
fn single_broker_is_restarted_whether_running_or_killed() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().to_str().unwrap();
    let restart = |broker| {
        run(&[
            "cluster",
            "restart",
            broker,
            "--data-dir",
            path,
            "--timeout=5m",
        ])
    };
    restart("1")
        .exits(3)
        .stderr_contains("no local cluster is running");
    choose_ports(dir.path(), 3);
    let mut cluster = Cluster::start(dir.path());
    run(&["cluster", "start", "--dir", path])
        .exits(1)
        .stderr_contains("already running");
    restart("4").exits(1).stderr_contains("brokers 1 to 3");
    cluster.run(&["topic", "create", "t"]).exits(0);
    run_with_input(
        &["produce", "t", "--endpoint", &cluster.endpoint],
        b"kept\n",
    )
    .exits(0);

    restart("broker-1")
        .exits(0)
        .stderr_contains("broker-1 restarted");
    assert!(cluster.read_line().contains("broker-1 restarted"));

    let signal = |signal, process: &str| {
        Command::new("kill")
            .args([signal, process])
            .status()
            .unwrap()
    };
    assert!(signal("-9", &cluster.broker_pids[1]).success());
    assert!(cluster.read_line().contains("broker-2 has ended"));
    let hint = cluster.read_line();
    assert!(
        hint.ends_with(&format!("cluster restart 2 --data-dir {path}")),
        "{hint}"
    );
    let config = dir.path().join("broker-2.yaml");
    let valid = std::fs::read_to_string(&config).unwrap();
    std::fs::write(&config, "log:\n\tlevel: info\n").unwrap();
    restart("2").exits(1).stderr_contains("line 2 has a tab");
    std::fs::write(&config, valid).unwrap();
    restart("2").exits(0);

    let second = cluster.endpoint.split(',').nth(1).unwrap();
    assert_eq!(
        run(&["consume", "t", "--endpoint", second]).exits(0).stdout,
        "kept\n"
    );
    assert!(
        signal("-0", &cluster.broker_pids[2]).success(),
        "broker-3 kept its process"
    );
    cluster.stop();
}

#[test]
fn topic_create_uses_the_brokers_default_partition_count() {
    let dir = tempfile::tempdir().unwrap();
    choose_ports(dir.path(), 1);
    let config = dir.path().join("broker-1.yaml");
    let text = std::fs::read_to_string(&config).unwrap();
    std::fs::write(&config, text + "topics:\n  partitions: 3\n").unwrap();
    let cluster = Cluster::start(dir.path());
    cluster
        .run(&["topic", "create", "a"])
        .exits(0)
        .stderr_contains("with 3 partitions");
    cluster
        .run(&["topic", "create", "b", "--partitions", "2"])
        .exits(0)
        .stderr_contains("with 2 partitions");
}

#[test]
fn a_topic_without_a_partition_count_gets_the_brokers_default() {
    Broker::start()
        .run(&["topic", "create", "orders"])
        .exits(0)
        .stderr_contains("created with 1 partition");
}
