//! The worker of a queue. `tests/cli/tests/commands/queue_worker.rs` runs it against a real broker.

use std::time::Duration;

use futures::future::try_join_all;
use headwater_client::{Code, Error, RedriveOptions, Worker};
use headwater_proto::v1::DeliveryOutcome::{Accept, Release, Return};

use crate::fake::{FakeBroker, status};

async fn worker(broker: &FakeBroker, prefetch: u32) -> Worker {
    let builder = broker.client().worker("jobs").prefetch(prefetch);
    builder.build().await.unwrap()
}

#[tokio::test]
async fn an_accept_waits_for_the_broker_and_does_not_block_later_ones() {
    let broker = FakeBroker::start(1).await;
    let mut worker = worker(&broker, 4).await;
    broker.hold_acks(true);
    let mut confirmations = Vec::new();
    for count in [1, 2] {
        confirmations.push(worker.next().await.unwrap().accept());
        broker
            .wait_until("the call arrives", |it| it.queue.calls.len() == count)
            .await;
    }
    assert!(futures::poll!(&mut confirmations[0]).is_pending());
    broker.hold_acks(false);
    try_join_all(confirmations).await.unwrap();
}

#[tokio::test]
async fn pipelined_accepts_share_calls() {
    const JOBS: u64 = 20_000;
    let broker = FakeBroker::start(1).await;
    let mut worker = worker(&broker, 2_000).await;
    let mut confirmations = Vec::new();
    for _ in 0..JOBS {
        confirmations.push(worker.next().await.unwrap().accept());
    }
    for confirmation in confirmations {
        confirmation.await.unwrap();
    }
    let queue = &broker.state().queue;
    let mut accepted = queue.offsets(Accept);
    accepted.sort_unstable();
    assert_eq!(accepted, Vec::from_iter(0..JOBS));
    assert!(queue.calls.len() < 400, "{} calls", queue.calls.len());
}

#[tokio::test]
async fn close_returns_unstarted_jobs_and_keeps_the_stream_for_a_held_one() {
    let broker = FakeBroker::start(1).await;
    let mut worker = worker(&broker, 4).await;
    let job = worker.next().await.unwrap();
    worker.close().await.unwrap();
    assert_eq!(broker.state().queue.offsets(Return), [1, 2, 3]);
    assert_eq!(broker.state().queue.open_streams(), 1);
    drop(job);
    broker
        .wait_until("the stream ends", |it| it.queue.open_streams() == 0)
        .await;
    assert_eq!(broker.state().queue.offsets(Release), [0]);
}

#[tokio::test]
async fn a_worker_continues_through_a_broker_that_it_has_discovered() {
    let mut first = FakeBroker::start(1).await;
    let second = first.join().await;
    let mut worker = worker(&first, 4).await;
    let job = worker.next().await.unwrap();
    first.stop().await;
    job.accept().await.unwrap();
    second
        .wait_until("the prefetched jobs return", |it| {
            it.queue.offsets(Return) == [1, 2, 3]
        })
        .await;
    assert_eq!(worker.next().await.unwrap().record().offset, 4);
}

#[tokio::test]
async fn only_a_permanent_error_ends_a_worker() {
    let broker = FakeBroker::start(1).await;
    let fail = |reason, retriable| {
        broker.state().queue.stream_faults =
            vec![status(Code::Unavailable, reason, &[], retriable)];
    };
    fail("NOT_COORDINATOR", true);
    let mut worker = worker(&broker, 0).await;
    fail("DRAINING", true);
    let job = worker.next().await.unwrap();
    assert_eq!(worker.take_warnings()[0].reason(), "DRAINING");
    fail("DENIED", false);
    for _ in 0..2 {
        assert_eq!(worker.next().await.unwrap_err().reason(), "DENIED");
    }
    job.accept().await.unwrap();
    worker.close().await.unwrap();
}

#[tokio::test]
async fn an_overdue_job_loses_its_lock() {
    let broker = FakeBroker::start(1).await;
    let builder = broker
        .client()
        .worker("jobs")
        .processing_max(Duration::from_millis(1));
    let mut worker = builder.build().await.unwrap();
    let job = worker.next().await.unwrap();
    broker
        .wait_until("it is released", |it| it.queue.offsets(Release) == [0])
        .await;
    assert!(job.is_lock_lost());
    let error = job.accept().await.unwrap_err();
    assert!(
        matches!(error, Error::LockLost { offset: 0, .. }),
        "{error}"
    );
}

#[test]
fn the_end_of_the_runtime_fails_all_calls() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let broker = runtime.block_on(FakeBroker::start(1));
    let mut worker = runtime.block_on(worker(&broker, 4));
    let job = runtime.block_on(worker.next()).unwrap();
    drop(runtime);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        assert!(matches!(job.accept().await, Err(Error::Closed)));
        assert!(matches!(worker.next().await, Err(Error::Closed)));
    });
}

#[tokio::test]
async fn invalid_options_are_named() {
    let broker = FakeBroker::start(1).await;
    let builder = broker.client().worker("jobs");
    for (builder, name) in [
        (builder.clone().prefetch(10_001), "prefetch"),
        (builder.processing_max(Duration::ZERO), "processing_max"),
    ] {
        assert!(
            builder
                .build()
                .await
                .unwrap_err()
                .to_string()
                .starts_with(name)
        );
    }
}

#[tokio::test]
async fn a_redrive_follows_pages_up_to_its_limit() {
    let broker = FakeBroker::start(1).await;
    let admin = broker.client().admin();
    for (records_max, expected) in [(None, (30, 3)), (Some(13), (13, 2)), (Some(0), (0, 0))] {
        let mut options = RedriveOptions::default();
        options.records_max = records_max;
        let result = admin.redrive_queue("jobs", options).await.unwrap();
        assert_eq!((result.redriven, result.skipped), expected);
    }
}
