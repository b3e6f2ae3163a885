//! Tests that a transaction stays committed or aborted even if a partition loses the transaction's
//! marker.

use std::fs;
use std::path::Path;

use headwater_client::{Client, Error, Position};
use headwater_e2e::Broker;
use headwater_record::{BatchHeader, headers};
use headwater_wait::observe;

use crate::fixture::{WAIT, json, run, wait_until_live};
use crate::kafka::{TransactionalProducer, Version, start};
use crate::no_loss::{produce, wait_for_isr};

/// The producer's next step after its transaction's marker is lost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Next {
    Transaction,
    NewInstance,
    /// A transaction that writes no record to the partition, which therefore gets only its marker.
    EmptyTransaction,
    Nothing,
}

/// A transaction that loses its marker. The producer's next transaction has the opposite outcome.
struct Case {
    name: String,
    producer: TransactionalProducer,
    version: Version,
    commits: bool,
    next: Next,
}

async fn begin_all(brokers: &[Broker]) -> Vec<Case> {
    let mut cases = Vec::new();
    for next in [
        Next::Transaction,
        Next::NewInstance,
        Next::EmptyTransaction,
        Next::Nothing,
    ] {
        for version in [Version::V1, Version::V2] {
            for commits in [true, false] {
                let name = format!("{next:?}-{version:?}-{commits}");
                let mut producer = TransactionalProducer::start(brokers, &name, version).await;
                producer.send(&name).await.unwrap();
                cases.push(Case {
                    name,
                    producer,
                    version,
                    commits,
                    next,
                });
            }
        }
    }
    cases
}

async fn end_all(cases: &mut [Case]) {
    for case in cases {
        case.producer.end(case.commits).await.unwrap();
    }
}

/// Takes each producer's next step, and returns all committed values.
async fn continue_all(brokers: &[Broker], cases: Vec<Case>) -> Vec<String> {
    let committed = cases.iter().filter(|case| case.commits);
    let mut values: Vec<String> = committed.map(|case| case.name.clone()).collect();
    for mut case in cases.into_iter().filter(|case| case.next != Next::Nothing) {
        if case.next == Next::NewInstance {
            case.producer = TransactionalProducer::start(brokers, &case.name, case.version).await;
        }
        if case.next == Next::EmptyTransaction {
            case.producer.add_partition().await.unwrap();
        } else {
            let value = format!("after-{}", case.name);
            case.producer.send(&value).await.unwrap();
            values.extend((!case.commits).then_some(value));
        }
        case.producer.end(!case.commits).await.unwrap();
    }
    values
}

/// Returns the committed values of `t`, once they end with `last`.
pub(crate) async fn committed_up_to(broker: &Broker, last: &str) -> Vec<String> {
    let client = broker.client().await;
    WAIT.until(&format!("{last} is read"), async || {
        let values = read_committed(&client)
            .await
            .map_err(|error| error.to_string())?;
        observe(values, |values| {
            values.last().is_some_and(|value| value == last)
        })
    })
    .await
}

async fn read_committed(client: &Client) -> Result<Vec<String>, Error> {
    let consumer = client.consumer().topic("t", Position::Earliest);
    let mut consumer = consumer
        .until_latest(true)
        .skip_data_loss(true)
        .build()
        .await?;
    let mut values = Vec::new();
    while let Some(batch) = consumer.next_batch().await? {
        let read = batch.records.into_iter().filter_map(|record| record.value);
        values.extend(read.map(|value| String::from_utf8_lossy(&value).into_owned()));
    }
    Ok(values)
}

/// Flips a bit in the selected batches of a replica's first segment.
pub(crate) fn damage(replica: &Path, mut is_selected: impl FnMut(&BatchHeader) -> bool) {
    let path = replica.join(format!("{:020}.log", 0));
    let intact = fs::read(&path).unwrap();
    let mut bytes = intact.clone();
    let mut end = 0;
    for header in headers(&intact) {
        end += header.size_bytes;
        bytes[end - 2] ^= u8::from(is_selected(&header));
    }
    assert_ne!(bytes, intact);
    fs::write(path, bytes).unwrap();
}

#[tokio::test]
#[ignore = "needs three broker processes, and is slow"]
async fn an_election_that_loses_markers_changes_no_outcome() {
    let (mut brokers, _secret) = start(3, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2 --min-in-sync-replicas 1",
    );
    run(&brokers[0], "cluster move t 0 --to 2,3 --yes --wait");
    let mut cases = begin_all(&brokers).await;
    brokers[2].stop();
    wait_for_isr(&brokers[0], &[2]);
    end_all(&mut cases).await;
    brokers[1].kill();
    brokers[2].restart();
    WAIT.until_blocking("broker 2 is fenced", || {
        observe(json(&brokers[0], "cluster brokers"), |list| {
            list["brokers"][1]["state"] != "live"
        })
    });
    wait_until_live(&brokers[0], 2);
    run(
        &brokers[0],
        "cluster elect-leader t 0 --broker 3 --accept-loss --yes",
    );

    let expected = continue_all(&brokers, cases).await;
    assert_eq!(
        committed_up_to(&brokers[0], expected.last().unwrap()).await,
        expected
    );
}

#[tokio::test]
#[ignore = "needs a broker process, and is slow"]
async fn damaged_markers_change_no_outcome() {
    let (mut brokers, _secret) = start(1, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    let topic = json(&brokers[0], "topic describe t");
    let replica = brokers[0].replica_dir(topic["topic"]["topic_id"].as_str().unwrap(), 0);
    let mut cases = begin_all(&brokers).await;
    end_all(&mut cases).await;
    produce(&brokers[0], "plain", 1, "");
    brokers[0].stop();
    damage(&replica, BatchHeader::is_marker);
    brokers[0].restart();
    // Crash the broker. Its recovery rebuilds the producers' state from the log, in which it cannot
    // read the damaged markers.
    produce(&brokers[0], "plain", 1, "");
    brokers[0].kill();
    brokers[0].restart();

    let expected = continue_all(&brokers, cases).await;
    let mut values = committed_up_to(&brokers[0], expected.last().unwrap()).await;
    values.retain(|value| !value.starts_with("plain"));
    assert_eq!(values, expected);
}
