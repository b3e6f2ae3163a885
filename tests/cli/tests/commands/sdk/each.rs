//! A group member that handles or commits single records.

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::future::{pending, ready};

use headwater_client::GroupEvent;
use tokio::sync::Notify;

use super::batches::wait_for_members;
use super::*;

type Outcome = Result<(), Box<dyn Error + Send + Sync>>;

#[tokio::test]
async fn a_failing_handler_commits_the_records_before_it_and_gets_its_record_again() {
    let (_broker, client) = start(1, TopicConfig::default()).await;
    produce(&client, 0, 100).await;
    let mut consumer = group(&client).build().await.unwrap();
    // Spawn a task, to check at compile time that the call's future is `Send`.
    let task = tokio::spawn(async move {
        let mut offsets = Vec::new();
        for _ in 0..2 {
            let outcome: Outcome = consumer
                .each(|record| {
                    assert_eq!(record.topic_name(), "orders");
                    offsets.push(record.offset);
                    ready(match record.offset {
                        10 => Err("out of tea".into()),
                        _ => Ok(()),
                    })
                })
                .await;
            assert_eq!(outcome.unwrap_err().to_string(), "out of tea");
            assert_eq!(committed(&client).await, [10]);
        }
        assert_eq!(offsets, Vec::from_iter((0..=10).chain([10])));
        consumer.close().await.unwrap();
        assert_eq!(committed(&client).await, [10]);
    });
    task.await.unwrap();
}

#[tokio::test]
async fn a_stop_waits_for_the_current_record_and_a_cancellation_does_not_commit_it() {
    let (_broker, client) = start(1, TopicConfig::default()).await;
    produce(&client, 0, 100).await;
    let mut consumer = group(&client).build().await.unwrap();
    let stop = Notify::new();
    let handled = consumer.each_until(stop.notified(), async |record| -> Outcome {
        if record.offset == 4 {
            stop.notify_one();
        }
        Ok(())
    });
    handled.await.unwrap();
    assert_eq!(committed(&client).await, [5]);

    let handled = consumer.each(async |record| -> Outcome {
        if record.offset == 7 {
            stop.notify_one();
            pending::<()>().await;
        }
        Ok(())
    });
    tokio::select! {
        outcome = handled => panic!("{outcome:?}"),
        () = stop.notified() => {}
    }
    consumer.close().await.unwrap();
    assert_eq!(committed(&client).await, [7]);
}

#[tokio::test]
async fn a_record_that_outlasts_the_processing_timeout_is_handled_once() {
    let (_broker, client) = start(1, TopicConfig::default()).await;
    produce(&client, 0, 10).await;
    let builder = group(&client).processing_max(Duration::from_secs(1));
    let mut consumer = builder.build().await.unwrap();
    let (stop, offsets) = (Notify::new(), RefCell::new(Vec::new()));
    let handled = consumer.each_until(stop.notified(), async |record| -> Outcome {
        offsets.borrow_mut().push(record.offset);
        match record.offset {
            3 => wait_for_members(&client, 0).await,
            9 => stop.notify_one(),
            _ => {}
        }
        Ok(())
    });
    handled.await.unwrap();
    assert_eq!(offsets.take(), Vec::from_iter(0..10));
    assert_eq!(committed(&client).await, [10]);
}

#[tokio::test]
async fn a_rebalance_takes_a_partition_between_two_records() {
    const COUNT: usize = 10_000;
    let (_broker, client) = start(2, TopicConfig::default()).await;
    produce(&client, 0, COUNT).await;
    produce(&client, 1, COUNT).await;
    let mut first = group(&client).build().await.unwrap();
    let (has_started, stop) = (Notify::new(), Notify::new());
    let next_offsets = [Cell::new(0), Cell::new(0)];
    let handled = first.each_until(stop.notified(), async |record| -> Outcome {
        has_started.notify_one();
        tokio::time::sleep(Duration::from_millis(10)).await;
        next_offsets[record.partition as usize].set(record.offset + 1);
        Ok(())
    });
    let taken_over = async {
        has_started.notified().await;
        let mut second = group(&client).build().await.unwrap();
        let batch = second.next_batch().await.unwrap();
        stop.notify_one();
        (second, batch)
    };
    let (outcome, (_second, batch)) = tokio::join!(handled, taken_over);
    outcome.unwrap();
    let next_offset = next_offsets[batch.partition as usize].get();
    assert_eq!(batch.records[0].offset, next_offset);
}

#[tokio::test]
async fn a_record_is_committed_alone_and_only_while_its_partition_is_assigned() {
    let (_broker, client) = start(2, TopicConfig::default()).await;
    produce(&client, 0, 3).await;
    produce(&client, 1, 3).await;
    let builder = group(&client).auto_commit(None);
    let mut consumer = builder.clone().build().await.unwrap();
    let mut batches = [
        consumer.next_batch().await.unwrap(),
        consumer.next_batch().await.unwrap(),
    ];
    let last = &batches[1];
    consumer.commit_record(&last.records[0]).await.unwrap();
    let mut expected = [0, 0];
    expected[last.partition as usize] = 1;
    assert_eq!(committed(&client).await, expected);

    batches.sort_by_key(|batch| batch.partition);
    let mut other = builder.build().await.unwrap();
    let GroupEvent::Revoked(revoked) = consumer.next_event().await.unwrap() else {
        panic!("the other member takes a partition");
    };
    let records = &batches[revoked[0].partition as usize].records;
    consumer.commit_record(&records[1]).await.unwrap();
    let batch = tokio::select! {
        event = consumer.next_event() => panic!("{event:?}"),
        batch = other.next_batch() => batch.unwrap(),
    };
    assert_eq!(batch.records[0].offset, 2);
    let error = consumer.commit_record(&records[2]).await.unwrap_err();
    assert_eq!(error.reason(), "NOT_ASSIGNED");
}
