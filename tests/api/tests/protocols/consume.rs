//! Reading through the API.

use std::time::{Duration, Instant};

use headwater_api_tests::tier::WAIT;
use headwater_broker::runtime::limits::UNREAD_RESPONSE_TIMEOUT;
use headwater_proto::v1::position::Position;
use headwater_proto::v1::subscribe_response::Message;
use http::uri::PathAndQuery;
use http_body_util::{BodyExt as _, Full};
use prost::Message as _;
use tokio_stream::StreamExt as _;
use tonic_prost::ProstCodec;
use tower::ServiceExt as _;

use super::*;

direct_and_forwarded!(
    positions_resolve_offsets_timestamps_bounds_and_last_n,
    a_long_poll_ends_with_the_first_record_and_not_before,
    a_long_poll_fails_when_its_leader_epoch_ends,
    a_long_poll_without_records_ends_before_the_callers_deadline,
    batches_are_served_byte_for_byte_as_they_were_sent,
    a_subscription_until_latest_reads_all_partitions_and_ends,
    a_subscription_ends_after_max_records,
    a_subscription_tails_sends_heartbeats_and_picks_up_new_partitions,
);

fn whole_topic(topic: &str) -> v1::SubscribeRequest {
    v1::SubscribeRequest {
        subscriptions: vec![v1::Subscription {
            topic: topic.to_owned(),
            ..Default::default()
        }],
        ..v1::SubscribeRequest::default()
    }
}

async fn positions_resolve_offsets_timestamps_bounds_and_last_n(mut harness: Harness) {
    harness.create("t", 1).await;
    let timed = |(index, time)| v1::Record {
        timestamp_ms: Some(time),
        ..record(index)
    };
    for pair in [("a", 1_000), ("b", 3_000), ("c", 2_000), ("d", 4_000)] {
        let request = ProduceRequest {
            topic: "t".to_owned(),
            records: vec![timed(pair)],
            ..ProduceRequest::default()
        };
        harness.producer.produce(request).await.unwrap();
    }
    let cases = [
        (Position::Offset(2), 2, None),
        (Position::Bound(v1::Bound::Earliest.into()), 0, None),
        (Position::Bound(v1::Bound::Latest.into()), 4, None),
        (Position::LastN(3), 1, None),
        (Position::LastN(99), 0, None),
        (Position::TimestampMs(0), 0, Some(1_000)),
        (Position::TimestampMs(1_001), 1, Some(3_000)),
        (Position::TimestampMs(3_001), 3, Some(4_000)),
        (Position::TimestampMs(4_001), 4, None),
    ];
    for (requested, offset, timestamp_ms) in cases {
        let query = v1::ListOffsetsPartition {
            partition: 0,
            position: Some(position(requested)),
        };
        let request = v1::ListOffsetsRequest {
            isolation: 0,
            topic: "t".to_owned(),
            partitions: vec![query],
        };
        let response = harness
            .topics
            .list_offsets(request)
            .await
            .unwrap()
            .into_inner();
        let response = &response.offsets[0];
        assert_eq!(
            (response.offset, response.timestamp_ms),
            (offset, timestamp_ms),
            "{requested:?}"
        );
        assert_eq!(response.error, None, "{requested:?}");
    }
}

/// Starts a long-polling fetch. Returns once a second fetch with a short wait has completed, and
/// the first is still waiting.
async fn start_long_poll(
    harness: &mut Harness,
    request: v1::FetchRequest,
) -> tokio::task::JoinHandle<Result<tonic::Response<v1::FetchResponse>, Status>> {
    let short = v1::FetchRequest {
        max_wait_ms: 10,
        ..request.clone()
    };
    let mut consumer = harness.consumer.clone();
    let polled = tokio::spawn(async move { consumer.fetch(request).await });
    tokio::task::yield_now().await;
    harness.consumer.fetch(short).await.unwrap();
    assert!(!polled.is_finished());
    polled
}

async fn a_long_poll_ends_with_the_first_record_and_not_before(mut harness: Harness) {
    harness.create("t", 2).await;
    let entry = |partition| v1::FetchPartition {
        topic: "t".to_owned(),
        partition,
        position: Some(earliest()),
        ..v1::FetchPartition::default()
    };
    let request = v1::FetchRequest {
        partitions: vec![entry(0), entry(1)],
        max_wait_ms: 20_000,
        min_bytes: 1,
        ..v1::FetchRequest::default()
    };
    let expiry = Instant::now() + Duration::from_millis(request.max_wait_ms as u64);
    let polled = start_long_poll(&mut harness, request).await;
    harness.produce("t", 1, &["a"]).await;
    let response = polled.await.unwrap().unwrap().into_inner();
    assert!(
        Instant::now() < expiry,
        "the fetch returns before its maximum wait"
    );
    assert_eq!(response.partitions[1].records.len(), 1);
}

/// librdkafka mistakes records of a later epoch for a truncation, and then skips records.
async fn a_long_poll_fails_when_its_leader_epoch_ends(mut harness: Harness) {
    harness.create("t", 1).await;
    let entry = v1::FetchPartition {
        topic: "t".to_owned(),
        position: Some(earliest()),
        leader_epoch: Some(
            harness
                .fetch("t", 0, earliest())
                .await
                .unwrap()
                .leader_epoch,
        ),
        ..v1::FetchPartition::default()
    };
    let request = v1::FetchRequest {
        partitions: vec![entry],
        max_wait_ms: 20_000,
        min_bytes: 1,
        ..v1::FetchRequest::default()
    };
    let polled = start_long_poll(&mut harness, request).await;
    let election = v1::ElectLeaderRequest {
        topic: "t".to_owned(),
        broker_id: super::cluster::broker_id(harness.leader.as_deref().unwrap_or(&harness)).0
            as i32,
        accept_loss: true,
        ..v1::ElectLeaderRequest::default()
    };
    let mut cluster =
        v1::cluster_service_client::ClusterServiceClient::new(harness.channel.clone());
    cluster.elect_leader(election).await.unwrap();
    harness.produce("t", 0, &["a"]).await;
    let fetched = polled
        .await
        .unwrap()
        .unwrap()
        .into_inner()
        .partitions
        .remove(0);
    assert_eq!(fetched.records, []);
    assert_eq!(fetched.error.unwrap().reason, "FENCED_LEADER_EPOCH");
}

async fn a_long_poll_without_records_ends_before_the_callers_deadline(mut harness: Harness) {
    harness.create("t", 1).await;
    let entry = v1::FetchPartition {
        topic: "t".to_owned(),
        position: Some(earliest()),
        ..v1::FetchPartition::default()
    };
    let mut request = tonic::Request::new(v1::FetchRequest {
        partitions: vec![entry],
        max_wait_ms: 60_000,
        min_bytes: 1,
        ..v1::FetchRequest::default()
    });
    request.set_timeout(Duration::from_secs(10));
    let response = harness.consumer.fetch(request).await.unwrap().into_inner();
    assert!(response.partitions[0].records.is_empty());
}

async fn batches_are_served_byte_for_byte_as_they_were_sent(mut harness: Harness) {
    harness.create("t", 1).await;
    let sent = batch(&["a", "b", "c"]);
    let request = ProduceRequest {
        topic: "t".to_owned(),
        partition: Some(0),
        batch: sent.bytes().clone(),
        ..ProduceRequest::default()
    };
    harness.producer.produce(request).await.unwrap();
    let entry = v1::FetchPartition {
        topic: "t".to_owned(),
        position: Some(offset(2)),
        ..v1::FetchPartition::default()
    };
    let request = v1::FetchRequest {
        partitions: vec![entry],
        encoding: v1::Encoding::Batches.into(),
        ..v1::FetchRequest::default()
    };
    let response = harness.consumer.fetch(request).await.unwrap().into_inner();
    assert_eq!(response.partitions[0].batches[16..], sent.bytes()[16..]);
    assert_eq!(response.partitions[0].next_offset, 3);
}

async fn a_subscription_until_latest_reads_all_partitions_and_ends(mut harness: Harness) {
    harness.create("t", 3).await;
    for partition in 0..3 {
        harness.produce("t", partition, &["a", "b"]).await;
    }
    let request = v1::SubscribeRequest {
        until_latest: true,
        ..whole_topic("t")
    };
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut seen = Vec::new();
    while let Some(message) = stream.next().await {
        if let Some(Message::Data(data)) = message.unwrap().message {
            seen.extend(
                data.records
                    .iter()
                    .map(|record| (record.partition, record.offset)),
            );
        }
    }
    seen.sort_unstable();
    assert_eq!(seen, [(0, 0), (0, 1), (1, 0), (1, 1), (2, 0), (2, 1)]);
}

async fn a_subscription_ends_after_max_records(mut harness: Harness) {
    harness.create("t", 1).await;
    harness.produce("t", 0, &["a", "b", "c"]).await;
    harness.produce("t", 0, &["d"]).await;
    let request = v1::SubscribeRequest {
        max_records: 2,
        ..whole_topic("t")
    };
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut count = 0;
    while let Some(message) = stream.next().await {
        if let Some(Message::Data(data)) = message.unwrap().message {
            count += data.records.len();
        }
    }
    assert_eq!(count, 2);
}

async fn a_subscription_tails_sends_heartbeats_and_picks_up_new_partitions(mut harness: Harness) {
    harness.create("t", 1).await;
    let request = v1::SubscribeRequest {
        heartbeat_interval_ms: 100,
        ..whole_topic("t")
    };
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let first = stream.next().await.unwrap().unwrap().message.unwrap();
    assert!(matches!(first, Message::Heartbeat(_)), "{first:?}");
    let topic = v1::Topic {
        name: "t".to_owned(),
        partitions: 2,
        ..v1::Topic::default()
    };
    let request = v1::UpdateTopicRequest {
        topic: Some(topic),
        ..Default::default()
    };
    harness.topics.update_topic(request).await.unwrap();
    harness.produce("t", 1, &["new"]).await;
    let waited = tokio::time::timeout(Duration::from_secs(20), async {
        loop {
            if let Message::Data(data) = stream.next().await.unwrap().unwrap().message.unwrap() {
                return data;
            }
        }
    });
    let data = waited.await.unwrap();
    assert_eq!((data.partition, data.records.len()), (1, 1));
}

const MIB: usize = 1 << 20;

/// Produces a batch of one record that compresses to about a thousandth of its size.
async fn produce_zeros(harness: &mut Harness, topic: &str, partition: i32, bytes: usize) {
    let mut builder = BatchBuilder::new(Compression::Zstd);
    let zeros = Record {
        value: Some(vec![0; bytes].into()),
        timestamp_ms: 1,
        ..Record::default()
    };
    builder.push(&zeros).unwrap();
    let batch = builder.build().unwrap();
    assert!(batch.bytes().len() < bytes / 500);
    let request = ProduceRequest {
        topic: topic.to_owned(),
        partition: Some(partition),
        batch: batch.bytes().clone(),
        ..ProduceRequest::default()
    };
    harness.producer.produce(request).await.unwrap();
}

#[tokio::test]
async fn a_response_decodes_no_more_than_its_limit_however_well_batches_compress() {
    const PARTITIONS: i32 = 6;
    const BATCH_BYTES: usize = 3 * MIB;
    const FETCH_BYTES: usize = 7 * MIB;
    let mut harness = Harness::start_with(&[("limits.fetch_bytes_max", "7MiB")]).await;
    harness.create("zeros", PARTITIONS).await;
    for partition in 0..PARTITIONS {
        for _ in 0..3 {
            produce_zeros(&mut harness, "zeros", partition, BATCH_BYTES).await;
        }
    }
    let mut next = vec![0; PARTITIONS as usize];
    let mut responses = 0;
    while next.iter().any(|next| *next < 3) {
        let partitions = next
            .iter()
            .zip(0..)
            .map(|(next, partition)| v1::FetchPartition {
                topic: "zeros".to_owned(),
                partition,
                position: Some(offset(*next)),
                ..v1::FetchPartition::default()
            });
        let request = v1::FetchRequest {
            partitions: partitions.collect(),
            max_bytes: 2 * FETCH_BYTES as i32,
            ..v1::FetchRequest::default()
        };
        let response = harness.consumer.fetch(request).await.unwrap().into_inner();
        let mut bytes = 0;
        for (data, next) in response.partitions.iter().zip(&mut next) {
            assert_eq!(data.error, None);
            for record in &data.records {
                assert_eq!(record.offset, *next, "each once, in order");
                *next += 1;
                bytes += record.value.as_ref().unwrap().len();
            }
            assert_eq!(data.next_offset, *next);
        }
        assert!(0 < bytes && bytes <= FETCH_BYTES, "{bytes}");
        responses += 1;
    }
    assert_eq!(responses, 9, "two batches fit in each");
    harness.broker.stop().await.unwrap();
}

/// Opens a separate connection with a small flow control window.
async fn slow_channel(harness: &Harness) -> Channel {
    let address = format!("http://{}", harness.broker.client_address());
    let endpoint = Channel::from_shared(address).unwrap();
    let endpoint = endpoint.initial_stream_window_size(1 << 16);
    endpoint.connect().await.unwrap()
}

async fn slow_subscriber(
    harness: &Harness,
    topic: &str,
) -> tonic::Streaming<v1::SubscribeResponse> {
    let channel = slow_channel(harness).await;
    let mut consumer = ConsumerServiceClient::new(channel).max_decoding_message_size(usize::MAX);
    consumer
        .subscribe(whole_topic(topic))
        .await
        .unwrap()
        .into_inner()
}

/// Subscribes, and reads only the first bytes of a large response.
async fn partly_read_subscription(harness: &Harness, topic: &str) -> tonic::body::Body {
    let message = whole_topic(topic).encode_to_vec();
    let frame = [&[0][..], &(message.len() as u32).to_be_bytes(), &message].concat();
    let request = http::Request::post("/headwater.v1.ConsumerService/Subscribe")
        .header("content-type", "application/grpc")
        .body(tonic::body::Body::new(Full::new(Bytes::from(frame))));
    let response = slow_channel(harness).await.oneshot(request.unwrap()).await;
    let mut body = response.unwrap().into_body();
    while body
        .frame()
        .await
        .unwrap()
        .unwrap()
        .data_ref()
        .unwrap()
        .len()
        < 1_000
    {}
    body
}

const FETCH_IN_FLIGHT: &str = "headwater_fetch_in_flight_bytes";

#[tokio::test]
async fn a_response_holds_its_memory_until_the_client_has_received_it() {
    const BATCH_BYTES: usize = 12 * MIB;
    let mut harness = Harness::start().await;
    harness.create("zeros", 1).await;
    produce_zeros(&mut harness, "zeros", 0, BATCH_BYTES).await;
    let entry = v1::FetchPartition {
        topic: "zeros".to_owned(),
        position: Some(earliest()),
        ..v1::FetchPartition::default()
    };
    let request = v1::FetchRequest {
        partitions: vec![entry],
        ..v1::FetchRequest::default()
    };
    // Called as a stream of one message, so that the response is read only on demand.
    let client = tonic::client::Grpc::new(slow_channel(&harness).await);
    let mut client = client.max_decoding_message_size(usize::MAX);
    client.ready().await.unwrap();
    let path = PathAndQuery::from_static("/headwater.v1.ConsumerService/Fetch");
    let codec = ProstCodec::<v1::FetchRequest, v1::FetchResponse>::default();
    let mut response = client
        .server_streaming(tonic::Request::new(request), path, codec)
        .await
        .unwrap()
        .into_inner();
    // The headers have arrived, so the handler has returned. The unread response must still hold
    // its memory.
    assert!(harness.fetch_in_flight_bytes() as usize >= BATCH_BYTES);
    assert_eq!(response.next().await.unwrap().unwrap().partitions.len(), 1);
    WAIT.until("the memory is released", async || {
        harness.metric(FETCH_IN_FLIGHT).await == 0.0
    })
    .await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn a_fetch_holds_no_memory_while_it_waits_for_its_first_record() {
    use headwater_broker::facade::{FetchEntry, FetchRequest, ReadFormat};
    use headwater_broker::runtime::auth::{Action, Principal};
    use headwater_broker::storage::partition::read::Position;

    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    harness.produce("t", 0, &["a"]).await;
    let broker = harness.broker.facade().clone();
    let entry = FetchEntry {
        partition: broker
            .authorized_route(&Principal::local(), Action::Read, "t", 0)
            .unwrap(),
        position: Position::Latest,
        leader_epoch: None,
        bytes_max: MIB,
    };
    let mut fetch = Box::pin(broker.fetch(
        &None,
        FetchRequest {
            upcoming: Vec::new(),
            entries: vec![Ok(entry)],
            bytes_min: 1,
            bytes_max: MIB,
            wait: Duration::from_secs(30),
            format: ReadFormat::Stored,
            reader: Default::default(),
        },
    ));
    assert!(futures::FutureExt::now_or_never(&mut fetch).is_none());
    broker.refresh_metrics();
    assert_eq!(harness.broker.metrics().fetch_in_flight_bytes.get(), 0);
    harness.produce("t", 0, &[&"b".repeat(50_000)]).await;
    assert!(fetch.await.1.bytes() > 50_000);
}

#[tokio::test]
async fn unread_decoded_batches_hold_memory_and_their_oldest_reader_yields_it() {
    const BATCH_BYTES: usize = 12 * MIB;
    let dir = tempfile::tempdir().unwrap();
    let short_of_memory = |settings: &mut Settings| settings.memory.fetch_bytes = 32 << 20;
    let mut harness = Harness::start_with_overrides(dir, &[], short_of_memory).await;
    harness.create("zeros", 1).await;
    produce_zeros(&mut harness, "zeros", 0, BATCH_BYTES).await;
    harness.create("small", 1).await;
    harness.produce("small", 0, &["a"]).await;

    // The response initially reserved 1 MiB. After decoding, its reservation has grown to the
    // decoded size.
    let mut first = partly_read_subscription(&harness, "zeros").await;
    WAIT.until("the first response holds its decoded size", async || {
        let held = harness.metric(FETCH_IN_FLIGHT).await as usize;
        (BATCH_BYTES..BATCH_BYTES + MIB).contains(&held)
    })
    .await;
    // The memory budget has room for two such responses, so a third must wait.
    let second = partly_read_subscription(&harness, "zeros").await;
    let mut third = slow_subscriber(&harness, "zeros").await;
    let waits = tokio::time::timeout(Duration::from_secs(2), third.next()).await;
    assert!(waits.is_err(), "a response exceeds the budget");
    // Other readers are not blocked.
    assert_eq!(harness.values("small", 0).await, ["a"]);
    // The third reader waits only until the first is disconnected.
    let received = tokio::time::timeout(UNREAD_RESPONSE_TIMEOUT * 2, third.next()).await;
    let message = received
        .expect("the third reader gets the memory")
        .unwrap()
        .unwrap()
        .message;
    let Some(Message::Data(data)) = message else {
        panic!("data, not {message:?}");
    };
    assert_eq!(data.records.len(), 1);
    let ended = async { while first.frame().await.unwrap().is_ok() {} };
    tokio::time::timeout(Duration::from_secs(10), ended)
        .await
        .expect("the oldest reader is disconnected");
    drop((second, third));
    WAIT.until("all memory is released", async || {
        harness.metric(FETCH_IN_FLIGHT).await == 0.0
    })
    .await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test]
async fn a_nearly_full_response_does_not_try_every_partition() {
    let mut harness = Harness::start().await;
    harness.create("t", 6).await;
    let mut partitions = Vec::new();
    for (partition, size) in (0..).zip([900_000, 900_000, 1, 900_000, 900_000, 1]) {
        let request = ProduceRequest {
            topic: "t".to_owned(),
            partition: Some(partition),
            records: vec![record(&"x".repeat(size))],
            ..ProduceRequest::default()
        };
        harness.producer.produce(request).await.unwrap();
        partitions.push(v1::FetchPartition {
            topic: "t".to_owned(),
            partition,
            position: Some(offset(0)),
            ..v1::FetchPartition::default()
        });
    }
    let request = v1::FetchRequest {
        partitions,
        max_bytes: 1_000_000,
        ..v1::FetchRequest::default()
    };
    let response = harness.consumer.fetch(request).await.unwrap().into_inner();
    let next: Vec<_> = response
        .partitions
        .iter()
        .map(|it| it.next_offset)
        .collect();
    assert_eq!(next, [1, 0, 1, 0, 0, 0]);
    harness.broker.stop().await.unwrap();
}
