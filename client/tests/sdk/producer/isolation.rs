//! Tests that a failure of one caller, record or partition does not affect the others, and that no
//! failure goes unreported.

use std::process::Command;
use std::sync::Arc;

use futures::FutureExt as _;
use tokio::sync::oneshot;
use tracing::span;

use super::*;

const TIMEOUT: Duration = Duration::from_secs(60);

fn set_offline(fake: &FakeBroker, partition: usize, is_offline: bool) {
    fake.state().topics.get_mut("default/t").expect("exists")[partition].is_offline = is_offline;
}

#[tokio::test]
async fn a_task_learns_of_its_failure_after_another_task_has_flushed() {
    let fake = FakeBroker::start(1).await;
    fake.set_faults([fatal("READ_ONLY")]);
    let producer = fake.client().producer(ProducerConfig::new()).unwrap();
    let (sent, has_sent) = oneshot::channel();
    let (flushed, has_flushed) = oneshot::channel();
    let clone = producer.clone();
    let task = tokio::spawn(async move {
        drop(send_all(&clone, &record_values(1)).await);
        sent.send(()).unwrap();
        has_flushed.await.unwrap();
        [clone.flush().await.is_ok(), clone.flush().await.is_ok()]
    });
    has_sent.await.unwrap();
    assert_eq!(producer.flush().await.unwrap_err().reason(), "READ_ONLY");
    producer.flush().await.expect("it is reported");
    flushed.send(()).unwrap();
    assert_eq!(task.await.unwrap(), [false, true]);
}

#[tokio::test]
async fn concurrent_flushes_all_report_an_earlier_failure() {
    let fake = FakeBroker::start(1).await;
    fake.set_faults([fatal("READ_ONLY")]);
    let producer = fake.client().producer(ProducerConfig::new()).unwrap();
    send_one(&producer, "rejected").await.unwrap_err();
    drop(send_all(&producer, &record_values(1)).await);
    let flushes = join_all([producer.flush(), producer.flush()]).await;
    assert!(flushes.iter().all(Result::is_err), "{flushes:?}");
    producer.flush().await.expect("it is reported");
}

#[tokio::test]
async fn a_flush_leaves_a_later_failure_to_the_next_one() {
    let fake = FakeBroker::start(1).await;
    fake.set_faults([Fault::None, fatal("READ_ONLY")]);
    let producer = fake.client().producer(one_record_per_batch()).unwrap();
    drop(send_all(&producer, &record_values(1)).await);
    let mut flush = producer.flush().boxed();
    assert!(futures::poll!(&mut flush).is_pending());
    send_one(&producer, "later").await.unwrap_err();
    flush.await.expect("its record is stored");
    producer.flush().await.unwrap_err();
}

#[tokio::test]
async fn records_without_a_key_avoid_an_offline_partition() {
    let fake = FakeBroker::start(3).await;
    set_offline(&fake, 1, true);
    let producer = fake.client().producer(one_record_per_batch()).unwrap();
    for value in record_values(12) {
        drop(producer.send(ProducerRecord::new("t", value)).await);
    }
    fake.wait_until("all are stored", |state| {
        let logs = state.topics["default/t"].iter();
        logs.map(|log| log.end()).eq([6, 0, 6])
    })
    .await;
}

#[tokio::test]
async fn an_offline_partition_leaves_buffer_space_to_the_others() {
    let fake = FakeBroker::start(2).await;
    set_offline(&fake, 1, true);
    let config = ProducerConfig::new().buffer_bytes_max(100_000);
    let producer = fake.client().producer(config).unwrap();
    send_one(&producer, "first").await.unwrap();
    let value = "x".repeat(1000);
    let stalled = join_all((0..200).map(|_| {
        let record = ProducerRecord::new("t", value.clone()).partition(1);
        async { producer.send(record).await?.await }
    }));
    let healthy = async {
        for _ in 0..200 {
            send_one(&producer, &value).await.unwrap();
        }
        set_offline(&fake, 1, false);
    };
    let both = timeout(TIMEOUT, async { tokio::join!(stalled, healthy) });
    let (outcomes, ()) = both.await.expect("the healthy partition is not blocked");
    assert!(outcomes.iter().all(Result::is_ok));
}

#[tokio::test]
async fn the_buffer_stays_bounded_while_the_broker_is_down() {
    let mut fake = FakeBroker::start(1).await;
    let config = ProducerConfig::new()
        .buffer_bytes_max(10_000)
        .delivery_timeout(Duration::from_secs(2));
    let producer = fake.client().producer(config).unwrap();
    let record = || ProducerRecord::new("t", vec![b'x'; 1000]);
    drop(producer.send(record()).await.unwrap().await);
    fake.stop().await;
    let mut pending: Vec<Delivery> = Vec::new();
    for _ in 0..20 {
        pending.push(producer.send(record()).await.unwrap());
        pending.retain(|it| {
            tokio::task::unconstrained(it.clone())
                .now_or_never()
                .is_none()
        });
        assert!(pending.len() <= 10, "{} records are held", pending.len());
    }
    producer.flush().await.unwrap_err();
}

#[tokio::test]
async fn a_producer_per_record_keeps_the_order_and_one_id() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    let mut deliveries = Vec::new();
    for value in record_values(100) {
        let producer = client.producer(ProducerConfig::new()).unwrap();
        deliveries.extend(send_all(&producer, &[value]).await);
    }
    assert!(join_all(deliveries).await.iter().all(Result::is_ok));
    assert_eq!(fake.values(0), record_values(100));
    assert_eq!(fake.state().next_producer, 2);
}

#[tokio::test]
async fn a_successor_neither_waits_nor_fails_for_a_dropped_producer() {
    let fake = FakeBroker::start(2).await;
    set_offline(&fake, 1, true);
    fake.set_faults([fatal("READ_ONLY")]);
    let client = fake.client();
    let dropped = client.producer(ProducerConfig::new()).unwrap();
    send_one(&dropped, "rejected").await.unwrap_err();
    let record = ProducerRecord::new("t", "stalled").partition(1);
    let stalled = dropped.send(record).await.unwrap();
    drop(dropped);

    let successor = client.producer(ProducerConfig::new()).unwrap();
    let other = client.producer(ProducerConfig::new()).unwrap();
    drop(send_all(&successor, &record_values(1)).await);
    timeout(TIMEOUT, successor.close()).await.unwrap().unwrap();
    send_one(&other, "r1").await.expect("it is not closed");
    set_offline(&fake, 1, false);
    stalled.await.expect("it is still sent");
}

/// Fails 50 records that nothing awaits, and ends the runtime while three are pending.
fn lose_records() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (producer, unsent, _fake) = runtime.block_on(async {
        let fake = FakeBroker::start(1).await;
        let config = one_record_per_batch().batches_in_flight_max(1);
        let producer = fake.client().producer(config).unwrap();
        fake.set_faults(vec![fatal("READ_ONLY"); 50]);
        drop(send_all(&producer, &record_values(50)).await);
        send_one(&producer, "stored").await.unwrap();
        fake.hold_acks(true);
        let unsent = send_all(&producer, &record_values(3)).await.pop().unwrap();
        (producer, unsent, fake)
    });
    drop(runtime);
    assert!(matches!(unsent.now_or_never(), Some(Err(Error::Closed))));
    assert!(matches!(producer.flush().now_or_never(), Some(Err(_))));
    let send = producer.send(ProducerRecord::new("t", "late"));
    assert!(matches!(send.now_or_never(), Some(Err(Error::Closed))));
}

/// The test runs itself as a child process, so that it can read the standard error of a program
/// without a `tracing` subscriber.
#[test]
fn failed_and_abandoned_records_are_counted_on_standard_error() {
    const CHILD_ENV: &str = "LOSE_RECORDS";
    if std::env::var_os(CHILD_ENV).is_some() {
        return lose_records();
    }
    let output = Command::new(std::env::current_exe().unwrap())
        .arg("failed_and_abandoned_records_are_counted_on_standard_error")
        .env(CHILD_ENV, "1")
        .output()
        .unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    let count = |line: &str| -> Option<u32> {
        let rest = line.strip_prefix("headwater: records for t have failed with READ_ONLY, ")?;
        rest.split(' ').next()?.parse().ok()
    };
    let counts: Vec<u32> = log.lines().filter_map(count).collect();
    assert_eq!(counts.iter().sum::<u32>(), 50, "{log}");
    assert!(counts.len() < 50, "{log}");
    // While the runtime shuts down, the producer may still notice that its connection has ended. It
    // then reports the pending records as failed instead of as abandoned.
    let pending_count = |line: &str| -> Option<u32> {
        let (before, _) = line
            .split_once(" in all")
            .filter(|_| count(line).is_none())?;
        before.rsplit(' ').next()?.parse().ok()
    };
    assert_eq!(
        log.lines().filter_map(pending_count).sum::<u32>(),
        3,
        "{log}"
    );
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{stdout}");
}

/// A subscriber that keeps only errors, as `EnvFilter` does by default.
#[derive(Clone, Default)]
struct ErrorLog(Arc<parking_lot::Mutex<String>>);

impl tracing::Subscriber for ErrorLog {
    fn enabled(&self, metadata: &tracing::Metadata<'_>) -> bool {
        *metadata.level() == tracing::Level::ERROR
    }

    fn event(&self, event: &tracing::Event<'_>) {
        *self.0.lock() += &format!("{event:?}");
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}

#[test]
fn a_program_that_ends_without_a_flush_logs_its_lost_records_as_errors() {
    let log = ErrorLog::default();
    let _guard = tracing::subscriber::set_default(log.clone());
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build().unwrap();
    runtime.block_on(async {
        let fake = FakeBroker::start(1).await;
        fake.set_faults([fatal("READ_ONLY")]);
        let producer = fake.client().producer(ProducerConfig::new()).unwrap();
        send_one(&producer, "rejected").await.unwrap_err();
        drop(send_all(&producer, &record_values(3)).await);
    });
    drop(runtime);
    let log = log.0.lock();
    for text in ["READ_ONLY, 1 in all", "3 in all; await Producer::close"] {
        assert!(log.contains(text), "{log}");
    }
}
