//! `Pull`, `Receive` and `Acknowledge`.

use std::time::{Duration, Instant};

use headwater_api_tests::connect::call;
use headwater_broker::runtime::auth::Principal;
use serde_json::json;
use tonic::Streaming;

use super::*;

direct_and_forwarded!(
    a_stream_delivers_its_credit_and_releases_its_locks_at_its_end,
    a_record_that_has_used_half_its_deliveries_is_to_run_alone,
    a_drained_stream_has_locked_only_the_records_that_it_delivered,
);

/// Returns a stream that the broker has confirmed.
async fn receive(
    harness: &Harness,
    queue: &str,
    credit: i32,
) -> Result<
    (
        mpsc::UnboundedSender<v1::ReceiveRequest>,
        Streaming<v1::ReceiveResponse>,
    ),
    Status,
> {
    let (sender, requests) = receive_requests(queue, credit);
    let mut responses = harness.queues().receive(requests).await?.into_inner();
    assert_eq!(
        responses.message().await?,
        Some(message!(ReceiveResponse {
            lock_duration_ms: 30_000
        }))
    );
    Ok((sender, responses))
}

async fn next(responses: &mut Streaming<v1::ReceiveResponse>) -> v1::ReceiveResponse {
    responses.message().await.unwrap().unwrap()
}

async fn a_record_that_has_used_half_its_deliveries_is_to_run_alone(mut harness: Harness) {
    let settings = message!(QueueSettings {
        backoff_ms: 0,
        delivery_limit: 4
    });
    harness.create_jobs(&["a"], settings).await;
    let (_requests, mut responses) = receive(&harness, "jobs", 4).await.unwrap();
    for run_alone in [false, false, true, true] {
        let response = next(&mut responses).await;
        assert_eq!(response.run_alone, run_alone, "{response:?}");
        let release = v1::DeliveryOutcome::Release;
        let failures = harness.acknowledge("jobs", &response.deliveries, release);
        assert_eq!(failures.await, [""; 0]);
    }
}

/// Some jobs must run alone, because they may crash their worker. Before such a job, the worker
/// drains its stream, which stops further deliveries. A crash fails every record that the stream
/// has locked. So a drained stream must hold no lock on a record that it has not delivered.
async fn a_drained_stream_has_locked_only_the_records_that_it_delivered(mut harness: Harness) {
    let settings = message!(QueueSettings {
        backoff_ms: 0,
        delivery_limit: 2
    });
    harness.create_jobs(&["a"; 32], settings).await;
    let failed = harness.pull("jobs", 32).await;
    let failures = harness.acknowledge("jobs", &failed, v1::DeliveryOutcome::Release);
    assert_eq!(failures.await, [""; 0]);
    let broker = harness.broker.facade();
    let key = broker.group_key("", "jobs").unwrap();
    let mut redeliveries = 0;
    // Each record has used half of its delivery limit, so the broker now delivers the records one
    // at a time. A drain request therefore usually arrives while the broker is fetching the next
    // record.
    for _ in 0..20 {
        let (requests, mut responses) = receive(&harness, "jobs", 32).await.unwrap();
        let mut response = next(&mut responses).await;
        let drain = message!(ReceiveRequest { drain: true });
        requests.send(drain).unwrap();
        let mut deliveries = Vec::new();
        while !response.drained {
            deliveries.extend(response.deliveries);
            response = next(&mut responses).await;
        }
        let locked = harness.queue("jobs").await.partitions[0].locked;
        assert_eq!(locked as usize, deliveries.len());
        // Also check the number of redeliveries, which the coordinator raises whenever it locks a
        // record again. It reveals an extra lock even if that lock was returned before the check
        // above.
        redeliveries += deliveries.len() as u64;
        let view = broker.queue_view(&Principal::local(), &key).await.unwrap();
        let status = view.partitions[0].queue.as_ref().unwrap();
        assert_eq!(status.redeliveries, redeliveries);
        let failures = harness.acknowledge("jobs", &deliveries, v1::DeliveryOutcome::Return);
        assert_eq!(failures.await, [""; 0]);
    }
}

async fn a_stream_delivers_its_credit_and_releases_its_locks_at_its_end(mut harness: Harness) {
    harness
        .create_jobs(&["a", "b", "c"], message!(QueueSettings { backoff_ms: 0 }))
        .await;
    let (requests, mut responses) = receive(&harness, "jobs", 2).await.unwrap();
    let first = next(&mut responses).await.deliveries;
    assert_eq!(counts(&first), [(0, 1), (1, 1)]);
    assert_eq!(counts(&harness.process("jobs", 1, Accept).await), [(2, 1)]);
    requests
        .send(message!(ReceiveRequest { credit: 5 }))
        .unwrap();
    harness.produce("jobs", 0, &["d"]).await;
    assert_eq!(counts(&next(&mut responses).await.deliveries), [(3, 1)]);

    requests
        .send(message!(ReceiveRequest { drain: true }))
        .unwrap();
    assert!(next(&mut responses).await.drained);
    harness.produce("jobs", 0, &["e"]).await;
    assert_eq!(counts(&harness.process("jobs", 1, Accept).await), [(4, 1)]);
    assert!(harness.acknowledge("jobs", &first, Accept).await.is_empty());
    drop(requests);
    assert_eq!(responses.message().await.unwrap(), None);
    assert_eq!(harness.queue("jobs").await.partitions[0].locked, 0);
    assert_eq!(counts(&harness.pull("jobs", 1).await), [(3, 2)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_that_stops_ends_its_streams_and_keeps_their_locks() {
    let mut harness = forwarding::start().await;
    harness.create_jobs(&["a"], Default::default()).await;
    let (_requests, mut responses) = receive(&harness, "jobs", 5).await.unwrap();
    next(&mut responses).await;
    let leader = harness.leader.take().unwrap();
    let (stopped, ()) = tokio::join!(harness.broker.stop(), async {
        assert_rejected(responses.message().await, "DRAINING", "about to stop");
        assert_eq!(leader.queue("jobs").await.partitions[0].locked, 1);
    });
    stopped.unwrap();
}

#[tokio::test]
async fn a_late_or_foreign_receipt_changes_nothing() {
    let mut harness = Harness::start().await;
    harness
        .create_jobs(
            &["a"],
            message!(QueueSettings {
                lock_duration_ms: 1_000,
                backoff_ms: 0
            }),
        )
        .await;
    harness
        .declare("other", &["jobs"], Default::default())
        .await
        .unwrap();
    let expired = harness.pull("jobs", 1).await;
    let foreign = harness.pull("other", 1).await;
    harness
        .declare(
            "jobs",
            &[],
            message!(QueueSettings {
                lock_duration_ms: 60_000
            }),
        )
        .await
        .unwrap();
    let returned = harness.process("jobs", 1, Return).await;
    let current = harness.process("jobs", 1, Renew).await;
    assert_eq!(counts(&current), [(0, 2)]);
    let stale = [expired, foreign, returned].concat();
    for outcome in [Accept, Release, Reject, Renew, Return] {
        assert_eq!(
            harness.acknowledge("jobs", &stale, outcome).await,
            ["RECORD_NOT_LOCKED"; 3]
        );
    }
    assert!(
        harness
            .acknowledge("jobs", &current, Accept)
            .await
            .is_empty()
    );
    assert_eq!(
        harness.acknowledge("jobs", &current, Release).await,
        ["RECORD_NOT_LOCKED"]
    );
    assert_eq!(harness.queue("jobs").await.backlog, Some(0));
}

#[tokio::test]
async fn the_backoff_doubles_until_the_record_becomes_a_dead_letter() {
    let mut harness = Harness::start().await;
    harness
        .create_jobs(
            &["a"],
            message!(QueueSettings {
                backoff_ms: 100,
                delivery_limit: 4
            }),
        )
        .await;
    let mut deliveries = harness.pull("jobs", 1).await;
    for (delay_ms, expected_ms) in [(None, 100), (None, 200), (Some(600), 600)] {
        let mut release = acknowledge_request("jobs", &deliveries, Release);
        let started = Instant::now();
        release.acknowledgements[0].delay_ms = delay_ms;
        harness.queues().acknowledge(release).await.unwrap();
        deliveries = harness.pull("jobs", 1).await;
        // Allow one millisecond less, because the broker's clock counts whole milliseconds.
        assert!(started.elapsed() >= Duration::from_millis(expected_ms - 1));
    }
    let mut release = acknowledge_request("jobs", &deliveries, Release);
    release.acknowledgements[0].reason = "€".repeat(100);
    harness.queues().acknowledge(release).await.unwrap();
    harness.await_backlog("jobs", 0).await;
    let letters = harness
        .fetch("jobs.dlq", 0, earliest())
        .await
        .unwrap()
        .records;
    let headers = Vec::from_iter(
        letters[0]
            .headers
            .iter()
            .map(|it| String::from_utf8_lossy(it.value())),
    );
    assert_eq!(headers, ["jobs", "0", "0", "jobs", "4", &"€".repeat(85)]);
}

#[tokio::test]
async fn bad_requests_name_their_field_and_spare_the_valid_entries() {
    let mut harness = Harness::start().await;
    harness.create_jobs(&["a"], Default::default()).await;
    let mut queues = harness.queues();
    let queue = "jobs";
    for (request, field) in [
        (message!(PullRequest { queue: "" }), "queue"),
        (
            message!(PullRequest {
                queue,
                namespace: "A"
            }),
            "namespace",
        ),
        (
            message!(PullRequest {
                queue,
                max_records: -1
            }),
            "max_records",
        ),
        (
            message!(PullRequest {
                queue,
                max_bytes: -1
            }),
            "max_bytes",
        ),
        (
            message!(PullRequest {
                queue,
                max_wait_ms: -1
            }),
            "max_wait_ms",
        ),
    ] {
        assert_rejected(queues.pull(request).await, "INVALID_FIELD", field);
    }
    assert_rejected(
        queues.pull(message!(PullRequest { queue: "job" })).await,
        "GROUP_NOT_FOUND",
        "queue create",
    );
    assert_rejected(
        receive(&harness, "job", 1).await,
        "GROUP_NOT_FOUND",
        "queue create",
    );
    assert_rejected(
        receive(&harness, queue, -1).await,
        "INVALID_FIELD",
        "credit",
    );
    let listed = queues
        .list_queues(message!(ListQueuesRequest { page_token: "x" }))
        .await;
    assert_rejected(listed, "INVALID_FIELD", "page_token");
    let redriven = queues
        .redrive(message!(RedriveRequest {
            queue,
            page_token: "x"
        }))
        .await;
    assert_rejected(redriven, "INVALID_FIELD", "page_token");

    let delivery = harness.pull(queue, 1).await.remove(0);
    let (requests, mut responses) = receive(&harness, queue, 10_000).await.unwrap();
    requests
        .send(message!(ReceiveRequest { credit: 1 }))
        .unwrap();
    assert_rejected(
        responses.message().await,
        "INVALID_FIELD",
        "the limit is 10000",
    );
    let acknowledgements = vec![v1::Acknowledgement::default(); 10_001];
    let too_many = queues
        .acknowledge(message!(AcknowledgeRequest {
            queue,
            acknowledgements
        }))
        .await;
    assert_rejected(
        too_many,
        "INVALID_FIELD",
        "acknowledgements: more than 10000",
    );

    let damaged = Vec::from_iter((0..delivery.receipt.len()).map(|index| {
        let mut receipt = delivery.receipt.to_vec();
        receipt[index] ^= 0xff;
        message!(Delivery { receipt })
    }));
    assert_eq!(
        harness.acknowledge(queue, &damaged, Accept).await.len(),
        damaged.len()
    );
    let mut request = acknowledge_request(queue, &vec![delivery; 5], Accept);
    request.acknowledgements[0].receipt.truncate(9);
    request.acknowledgements[1].outcome = 0;
    request.acknowledgements[3].delay_ms = Some(-1);
    request.acknowledgements[4].delay_ms = Some(i32::MAX);
    let failures = queues
        .acknowledge(request)
        .await
        .unwrap()
        .into_inner()
        .failures;
    let fields = failures
        .iter()
        .filter_map(|it| Some((it.index, it.error.as_ref()?.message.split_once(':')?.0)));
    assert_eq!(
        Vec::from_iter(fields),
        [
            (0, "receipt"),
            (1, "outcome"),
            (3, "delay_ms"),
            (4, "delay_ms")
        ]
    );
    assert_eq!(harness.queue(queue).await.backlog, Some(0));
}

#[tokio::test]
async fn a_worker_needs_only_json_over_http() {
    let mut harness = Harness::start().await;
    harness.create("jobs", 1).await;
    harness.produce("jobs", 0, &["[1]"; 3]).await;
    let declare =
        json!({"queue": "jobs", "topics": ["jobs"], "settings": {"lockDurationMs": 60_000}});
    assert_eq!(
        call(&harness, "QueueService/DeclareQueue", declare).await["queue"]["backlog"],
        "3"
    );
    for (query, value) in [
        ("", json!("WzFd")),
        ("?format=text", json!("[1]")),
        ("?format=json", json!([1])),
    ] {
        let pulled = call(
            &harness,
            &format!("QueueService/Pull{query}"),
            json!({"queue": "jobs"}),
        )
        .await;
        let delivery = &pulled["deliveries"][0];
        assert_eq!(delivery["record"]["value"], value);
        assert_eq!(
            (&delivery["deliveryCount"], &pulled["lockDurationMs"]),
            (&json!(1), &json!(60_000))
        );
        let entry = json!({"receipt": delivery["receipt"], "outcome": "DELIVERY_OUTCOME_ACCEPT"});
        let acknowledge = json!({"queue": "jobs", "acknowledgements": [entry]});
        assert_eq!(
            call(&harness, "QueueService/Acknowledge", acknowledge).await["failures"],
            json!([])
        );
    }
    let pulled = call(
        &harness,
        "QueueService/Pull",
        json!({"queue": "jobs", "maxWaitMs": 0}),
    )
    .await;
    assert_eq!(pulled["deliveries"], json!([]));
}
