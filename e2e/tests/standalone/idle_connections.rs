//! Thousands of idle connections use little memory and do not lock out other clients for long.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use bytes::Bytes;
use headwater_client::types::TopicConfig;
use headwater_client::{Client, Record};
use headwater_e2e::{Broker, BrokerOptions};

/// The broker's connection limit (`ALLOWED`), and the number of connections attempted
/// (`ATTEMPTED`).
const ALLOWED: usize = 4_000;
const ATTEMPTED: usize = 5_000;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs thousands of open files, and is slow"]
async fn idle_connections_are_limited_and_do_not_block_active_clients() {
    let settings = vec![format!("limits.connections_max={ALLOWED}")];
    let broker = Broker::start_with(BrokerOptions {
        settings,
        ..BrokerOptions::default()
    });
    let client = broker.client().await;
    client
        .admin()
        .create_topic("busy", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    append(&client, 0).await;

    let before = broker.resident_bytes();
    let (mut holder, open) = hold_connections(&broker);
    let bytes_per_connection = (broker.resident_bytes() - before) / open as u64;
    eprintln!(
        "{open} of {ATTEMPTED} idle connections stayed open, {bytes_per_connection} bytes of memory each"
    );
    // The client's own connections count too.
    assert!(
        (ALLOWED - 10..=ALLOWED).contains(&open),
        "{open} connections stayed open"
    );
    assert!(
        bytes_per_connection < 64 << 10,
        "{bytes_per_connection} bytes for each idle connection"
    );
    append(&client, 1).await;

    drop(holder.stdin.take());
    holder.wait().unwrap();
    let newcomer = broker.client().await;
    append(&newcomer, 2).await;
}

async fn append(client: &Client, expected_offset: u64) {
    let record = Record {
        value: Some(Bytes::from_static(b"x")),
        ..Record::default()
    };
    let ack = client
        .append("busy", 0, Some(expected_offset), vec![record])
        .await
        .unwrap();
    assert_eq!(ack.base_offset, Some(expected_offset));
}

/// Starts the process that holds the connections, and returns how many stayed open.
fn hold_connections(broker: &Broker) -> (Child, usize) {
    let mut holder = Command::new(env!("CARGO_BIN_EXE_hold-connections"))
        .args([&broker.endpoint(), &ATTEMPTED.to_string()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut line = String::new();
    BufReader::new(holder.stdout.take().unwrap())
        .read_line(&mut line)
        .unwrap();
    (holder, line.trim().parse().expect("a count"))
}
