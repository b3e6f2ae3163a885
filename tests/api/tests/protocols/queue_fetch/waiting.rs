//! Fetches that wait, and fetches that are cancelled.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use headwater_broker::facade::{QueueFetch, ReadFormat};
use headwater_broker::runtime::auth::Principal;
use headwater_core::group::MemberId;
use headwater_core::group::queue::Holder;
use tokio::task::JoinSet;

use super::*;

direct_and_forwarded!(
    each_record_wakes_one_idle_worker,
    a_cancelled_fetch_returns_its_records,
    an_interrupted_fetch_stops_waiting,
    a_waiting_fetch_sees_a_new_partition,
    a_full_queue_resumes_after_an_acknowledgement,
);

async fn each_record_wakes_one_idle_worker(mut harness: Harness) {
    harness.create_q(12).await;
    let mut workers = JoinSet::new();
    for _ in 0..50 {
        let mut queues = harness.queues();
        let request = message!(PullRequest {
            queue: "q",
            max_wait_ms: 30_000
        });
        workers.spawn(async move { queues.pull(request).await });
    }
    for number in 0..24 {
        let value = number.to_string();
        harness.produce("t", number % 12, &[&value]).await;
        let response = workers.join_next().await.unwrap().unwrap().unwrap();
        assert_eq!(delivered_values(&response.get_ref().deliveries), [value]);
    }
    if harness.leader.is_none() {
        assert_eq!(
            harness.metric("headwater_fetched_records_total").await,
            24.0,
            "each record is read once"
        );
    }
    WAIT.until("idle workers hold no memory", async || {
        harness.fetch_in_flight_bytes() == 0
    })
    .await;

    // Delete the queue through the other broker, if there is one. The workers' broker must notice
    // the deletion by itself.
    let mut queues = harness.leader.as_deref().unwrap_or(&harness).queues();
    queues
        .delete_queue(message!(DeleteQueueRequest { queue: "q" }))
        .await
        .unwrap();
    for response in workers.join_all().await {
        assert_eq!(reason(&response.unwrap_err()), "GROUP_NOT_FOUND");
    }
}

async fn a_waiting_fetch_sees_a_new_partition(mut harness: Harness) {
    harness.create_q(1).await;
    harness
        .declare(
            "q",
            &[],
            message!(QueueSettings {
                start: "latest".to_owned()
            }),
        )
        .await
        .unwrap();
    assert_eq!(harness.pull_now(1).await.deliveries, []);
    let mut queues = harness.queues();
    let request = message!(PullRequest {
        queue: "q",
        max_wait_ms: 30_000
    });
    let grow = async {
        let topic = message!(Topic {
            name: "t",
            partitions: 2
        });
        let update_mask = prost_types::FieldMask {
            paths: vec!["partitions".to_owned()],
        };
        harness
            .topics
            .update_topic(message!(UpdateTopicRequest { topic, update_mask }))
            .await
            .unwrap();
        forwarding::wait_for_leader(&harness).await;
        harness.produce("t", 1, &["first"]).await;
    };
    let (response, ()) = tokio::join!(queues.pull(request), grow);
    assert_eq!(
        delivered_values(&response.unwrap().get_ref().deliveries),
        ["first"]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn workers_on_two_brokers_get_each_record_once() {
    let mut harness = forwarding::start().await;
    harness.create_q(3).await;
    harness
        .declare(
            "q",
            &[],
            message!(QueueSettings {
                max_unfinished: 100
            }),
        )
        .await
        .unwrap();
    let brokers = [&harness, harness.leader.as_deref().unwrap()];
    let workers = join_all((0..20).map(async |number| {
        let mut deliveries = Vec::new();
        for count in [1, 4, 10].repeat(4) {
            deliveries.extend(brokers[number % 2].process("q", count, Accept).await);
        }
        deliveries
    }));
    let producers = join_all((0..3).map(async |partition: i32| {
        for _ in 0..40 {
            let request = message!(ProduceRequest {
                topic: "t",
                partition,
                records: vec![record("x"); 10]
            });
            harness.producer.clone().produce(request).await.unwrap();
        }
    }));
    let deliveries = tokio::join!(workers, producers).0.concat();
    let distinct = delivered_records(&deliveries).map(|it| (it.partition, it.offset));
    assert_eq!(BTreeSet::from_iter(distinct).len(), 1_200);
    harness.await_backlog("q", 0).await;
}

/// Returns a fetch of one batch from `q`, which waits for 30 seconds.
fn batch_fetch(harness: &Harness) -> QueueFetch {
    QueueFetch {
        group: harness.broker.facade().group_key("", "q").unwrap(),
        holder: Holder {
            owner: MemberId::new("worker").unwrap(),
            session: 0,
        },
        partitions: None,
        format: ReadFormat::Stored,
        records_max: 1,
        completes_batch: true,
        bytes_max: 1 << 20,
        wait: Duration::from_secs(30),
        interrupt: Default::default(),
        reader: Default::default(),
    }
}

async fn an_interrupted_fetch_stops_waiting(mut harness: Harness) {
    harness.create_q(1).await;
    let broker = harness.broker.facade();
    let principal = Principal::local();
    let request = batch_fetch(&harness);
    let interrupt = request.interrupt.clone();
    let timeout = request.wait / 2;
    let mut fetch = Box::pin(broker.fetch_queue(&principal, request));
    assert!(futures::poll!(&mut fetch).is_pending());
    interrupt.cancel();
    let fetched = tokio::time::timeout(timeout, fetch).await.unwrap();
    assert!(fetched.unwrap().partitions.is_empty());
}

async fn a_cancelled_fetch_returns_its_records(mut harness: Harness) {
    harness.create_q(1).await;
    harness.produce("t", 0, &["x"; 3]).await;
    let broker = harness.broker.facade();
    let principal = Principal::local();
    let mut fetch = Box::pin(broker.fetch_queue(&principal, batch_fetch(&harness)));
    assert!(futures::poll!(&mut fetch).is_pending());
    WAIT.until("the batch is locked", async || {
        observe(harness.queue("q").await, |it| it.partitions[0].locked == 3)
    })
    .await;
    drop(fetch);

    let deliveries = harness.pull("q", 3).await;
    assert_offsets(&deliveries, 0..3);
    assert!(
        deliveries.iter().all(|it| it.delivery_count == 1),
        "{deliveries:?}"
    );
}

async fn a_full_queue_resumes_after_an_acknowledgement(mut harness: Harness) {
    harness.create_q(1).await;
    harness
        .declare(
            "q",
            &[],
            message!(QueueSettings {
                max_unfinished: 100
            }),
        )
        .await
        .unwrap();
    harness.produce("t", 0, &["x"; 300]).await;
    let held = harness.pull("q", 100).await;
    assert_eq!(harness.pull_now(1).await.deliveries, []);
    WAIT.until("the rest of the read is dropped", async || {
        harness.fetch_in_flight_bytes() == 0
    })
    .await;

    let workers = join_all((0..20).map(|_| harness.process("q", 10, Accept)));
    let (rest, ()) = tokio::join!(workers, harness.finish(&held[..20], Accept));
    assert_offsets(&rest.concat(), 100..300);
}
