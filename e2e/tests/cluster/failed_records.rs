//! If a member fails to process records, its group receives them again.

use std::fs::File;
use std::io::Read as _;
use std::process::{Child, Command, Stdio};

use headwater_client::{Client, GroupConsumer, Position, Record};
use headwater_e2e::{Broker, Program};
use headwater_wait::observe;

use crate::fixture::WAIT;
use crate::no_loss::produce;

fn start() -> Broker {
    let broker = Broker::start();
    broker.run("topic create t --partitions 1");
    broker
}

fn spawn_consumer(broker: &Broker, flags: &[&str], stdout: impl Into<Stdio>) -> Child {
    Command::new(Program::Cli.path())
        .env_clear()
        .args(["consume", "t", "-g", "g", "--endpoint", &broker.endpoint()])
        .args(flags)
        .stdout(stdout)
        .spawn()
        .unwrap()
}

fn lag(broker: &Broker) -> u64 {
    broker.run("group lag g -o name").trim().parse().unwrap()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux for /dev/full")]
fn records_that_a_full_disk_rejects_are_not_committed() {
    let broker = start();
    produce(&broker, "one", 10, "");
    for flags in [&[][..], &["--max", "5"]] {
        let full = File::options().write(true).open("/dev/full").unwrap();
        assert!(
            !spawn_consumer(&broker, flags, full)
                .wait()
                .unwrap()
                .success()
        );
        assert_eq!(lag(&broker), 10, "{flags:?}");
    }
    let file = tempfile::tempfile().unwrap();
    assert!(
        spawn_consumer(&broker, &["--max", "4"], file)
            .wait()
            .unwrap()
            .success()
    );
    assert_eq!(lag(&broker), 6);
}

#[test]
fn records_that_remain_in_a_broken_pipe_are_not_committed() {
    let broker = start();
    produce(&broker, "one", 10, "");
    for flags in [&[][..], &["--max", "5"]] {
        let mut consumer = spawn_consumer(&broker, flags, Stdio::piped());
        consumer
            .stdout
            .take()
            .unwrap()
            .read_exact(&mut [0])
            .unwrap();
        consumer.wait().unwrap();
        assert_eq!(lag(&broker), 10, "{flags:?}");
    }
    let mut consumer = spawn_consumer(&broker, &[], Stdio::piped());
    let mut pipe = consumer.stdout.take().unwrap();
    pipe.read_exact(&mut [0; 10 * 1_001]).unwrap();
    WAIT.until_blocking("the records that were read are committed", || {
        observe(lag(&broker), |lag| *lag == 0)
    });
    drop(pipe);
    assert!(consumer.wait().unwrap().success());
}

async fn join(client: &Client) -> GroupConsumer {
    let builder = client.group("g").topic("t").start(Position::Earliest);
    builder.build().await.unwrap()
}

/// Returns a new member that is processing the record at offset 1.
async fn receive_again(client: &Client) -> GroupConsumer {
    let mut consumer = join(client).await;
    let batch = consumer.next_batch().await.unwrap();
    assert_eq!(batch.records[0].offset, 1);
    consumer
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sdk_commits_a_batch_only_once_it_is_declared_processed() {
    let broker = start();
    let client = broker.client().await;
    let append = async || {
        client
            .append("t", 0, None, vec![Record::default()])
            .await
            .unwrap()
    };
    let mut marking = join(&client).await;
    append().await;
    let first = marking.next_batch().await.unwrap();
    marking.mark(&first.records[0]);
    append().await;
    marking.next_batch().await.unwrap();
    marking.close().await.unwrap();
    assert_eq!(lag(&broker), 1);

    receive_again(&client).await.abort().await.unwrap();
    assert_eq!(lag(&broker), 1);

    let mut retrying = receive_again(&client).await;
    retrying
        .seek("default/t", 0, Position::Offset(1))
        .await
        .unwrap();
    retrying.close().await.unwrap();
    assert_eq!(lag(&broker), 1);

    let consumer = receive_again(&client).await;
    let panicking = tokio::spawn(async move {
        let _dropped = consumer;
        panic!("the processing fails");
    });
    assert!(panicking.await.is_err());
    WAIT.until_blocking("the member has left", || {
        observe(broker.run("group describe g"), |group| {
            group.contains("empty")
        })
    });
    assert_eq!(lag(&broker), 1);

    receive_again(&client).await.close().await.unwrap();
    assert_eq!(lag(&broker), 0);
}
