//! Brokers that are slow or silent, belong to another cluster, or send malformed responses.

use std::time::{Duration, Instant};

use headwater_kafka::{ApiKey, Request, Response};
use headwater_mirror::source::{Position, Source as _};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use tokio::io::AsyncWriteExt as _;

use super::assert_fails;
use super::cluster::{Cluster, Exchange, fetch_request, kafka_2_3, listen, partition};
use crate::limits::CONNECT_TIMEOUT;

#[tokio::test]
async fn a_bad_frame_fails_its_call_and_not_the_next() {
    let (cluster, source) = Cluster::start().await;
    let check = async |script: fn(&mut Exchange), expected| {
        source.metadata().await.unwrap();
        cluster.script(script);
        assert_fails(source.acls().await, expected);
        cluster.script(|_| {});
        assert_eq!(source.acls().await.unwrap().len(), 1);
    };
    check(|it| it.raw = Some(vec![1, 0, 0, 1]), "16777216 allowed").await;
    check(|it| it.raw = Some(vec![0xff; 4]), "16777216 allowed").await;
    check(|it| it.raw = Some(vec![0; 4]), "4 bytes are needed").await;
    check(|it| it.header.correlation_id += 1, "correlation id").await;
    let truncate = |it: &mut Exchange| {
        it.raw = Some(it.frame()[..9].into());
        it.closes = true;
    };
    check(truncate, "broke within a response").await;
    let repeat_name = |it: &mut Exchange| {
        if let Response::DescribeAcls(response) = &mut it.response {
            response.resources[0].resource_name = "n".repeat(32_000).into();
            response.resources[0].acls = vec![Default::default(); 5_000];
        }
    };
    check(repeat_name, "more than 128 MiB").await;
}

#[tokio::test]
async fn memory_is_reserved_once_and_before_the_body() {
    let (cluster, source) = Cluster::start().await;
    source.fetch(0, fetch_request(&[0])).await.unwrap();
    cluster.script(|it| {
        it.raw = Some(vec![1, 0, 0, 0]);
        it.closes = true;
    });
    assert_fails(source.fetch(0, fetch_request(&[0])).await, "broke");
    assert_eq!(cluster.reserved.lock()[1..], [32 << 20]);
}

#[tokio::test]
async fn an_oversized_batch_fails_only_its_partition() {
    let (cluster, source) = Cluster::start().await;
    for culprit in 0..5 {
        cluster.script(move |it| {
            if let Request::Fetch(request) = &it.request
                && request.topics[0]
                    .partitions
                    .iter()
                    .any(|it| it.partition == culprit)
            {
                it.raw = Some(vec![1, 1, 0, 0]);
            }
        });
        let response = source.fetch(0, fetch_request(&[0, 1, 2, 3, 4])).await;
        let mut partitions = response.unwrap().partitions;
        assert_fails(partitions.remove(culprit as usize).unwrap(), "16 MiB");
        assert!(partitions.iter().all(Option::is_none));
    }
    assert!(cluster.reserved.lock().iter().all(|it| *it < 1_000));
}

#[tokio::test]
async fn every_connection_checks_the_cluster_id() {
    let (cluster, source) = Cluster::start().await;
    assert_fails(
        cluster.source(Some("two")).acls().await,
        "one instead of two",
    );
    cluster.script(|it| {
        if let (1, Response::Metadata(response)) = (it.node, &mut it.response) {
            response.cluster_id = Some("two".into());
        }
    });
    assert_fails(
        source.fetch(1, fetch_request(&[0])).await,
        "two instead of one",
    );
    assert!(cluster.versions(ApiKey::Fetch).is_empty());
}

#[tokio::test]
async fn an_old_broker_is_rejected() {
    let (cluster, source) = Cluster::start().await;
    cluster.script(|it| {
        if let Response::ApiVersions(response) = &mut it.response {
            response
                .api_keys
                .iter_mut()
                .for_each(|it| it.max_version = 10);
        }
    });
    assert_fails(source.metadata().await, "Kafka 2.3");
}

#[tokio::test]
async fn a_connection_that_the_broker_closed_is_reopened() {
    let (cluster, source) = Cluster::start().await;
    cluster.script(|it| it.closes = matches!(it.header.api, ApiKey::Fetch | ApiKey::DescribeAcls));
    let connection = async || {
        source.acls().await.unwrap();
        source
            .fetch(0, fetch_request(&[0]))
            .await
            .unwrap()
            .connection
    };
    assert_ne!(connection().await, connection().await);
}

#[tokio::test]
async fn a_stalled_call_delays_no_other_and_its_cancellation_discards_the_connection() {
    let (cluster, source) = Cluster::start().await;
    let connection = async |node| {
        source
            .fetch(node, fetch_request(&[0]))
            .await
            .unwrap()
            .connection
    };
    let first = connection(0).await;
    cluster.script(|it| it.raw = (it.node == 0).then(Vec::new));
    let other = async {
        cluster.stalled.notified().await;
        connection(1).await
    };
    tokio::select! {
        _ = connection(0) => panic!("the broker has not responded"),
        other = other => assert_ne!(other, first),
    }
    cluster.script(|_| {});
    assert_ne!(connection(0).await, first);
}

#[tokio::test]
async fn a_silent_bootstrap_server_does_not_hide_the_next() {
    let (cluster, source) = Cluster::start().await;
    let silent = listen().await;
    let silent = silent.local_addr().unwrap();
    let port = cluster.ports[0];
    cluster.configure(&format!("bootstrap.servers={silent},127.0.0.1:{port}"));
    let start = Instant::now();
    source.metadata().await.unwrap();
    assert!(start.elapsed() < CONNECT_TIMEOUT);
}

#[tokio::test]
async fn known_brokers_replace_a_bootstrap_server_until_the_file_names_others() {
    let (cluster, source) = Cluster::start().await;
    source.metadata().await.unwrap();
    cluster.script(|it| (it.raw, it.closes) = ((it.node == 0).then(Vec::new), it.node == 0));
    source.metadata().await.unwrap();
    let port = cluster.ports[0];
    cluster.configure(&format!(
        "bootstrap.servers=127.0.0.1:{port},127.0.0.1:{port}"
    ));
    assert_fails(source.fetch(1, fetch_request(&[0])).await, "closed");
}

#[tokio::test]
async fn the_next_request_waits_for_the_throttle_time() {
    let (cluster, source) = Cluster::start().await;
    source.fetch(0, fetch_request(&[0])).await.unwrap();
    cluster.script(|it| it.response.set_throttle_time_ms(300));
    let start = Instant::now();
    for _ in 0..2 {
        source.fetch(0, fetch_request(&[0])).await.unwrap();
    }
    assert!(start.elapsed() >= Duration::from_millis(300));
}

#[tokio::test]
#[ignore = "needs 30 seconds"]
async fn exhaustive_silent_and_trickling_brokers_time_out() {
    let (cluster, source) = Cluster::start().await;
    cluster.script(|it| {
        if matches!(it.header.api, ApiKey::Fetch | ApiKey::DescribeAcls) {
            it.raw = Some(it.frame()[..9 * it.node].into());
        }
    });
    let (other, trickled) = Cluster::start().await;
    let listener = listen().await;
    other.configure(&format!(
        "bootstrap.servers={}",
        listener.local_addr().unwrap()
    ));
    tokio::spawn(async move {
        let (mut tcp, _) = listener.accept().await.unwrap();
        let mut pace = tokio::time::interval(Duration::from_secs(1));
        while tcp.write_u32(1_000).await.is_ok() {
            pace.tick().await;
        }
    });
    let fetch = |node| source.fetch(node, fetch_request(&[0]));
    let results = tokio::join!(fetch(0), fetch(1), source.acls(), trickled.acls());
    assert_fails(results.0, "timed out");
    assert_fails(results.1, "timed out");
    assert_fails(results.2, "timed out");
    assert_fails(results.3, "connecting timed out");
}

/// An edit of a response: a position, the number of bytes to remove there, and the bytes to insert.
type Edit = (Index, Option<usize>, Vec<u8>);

/// Applies the edits, but leaves the length and the correlation id valid. An edit without a number
/// of bytes to remove overwrites.
fn mutate(mut frame: Vec<u8>, edits: &[Edit]) -> Vec<u8> {
    for (position, removed, inserted) in edits {
        let start = 8 + position.index(frame.len() - 7);
        let end = frame.len().min(start + removed.unwrap_or(inserted.len()));
        frame.splice(start..end, inserted.iter().copied());
    }
    let length = frame.len() as u32 - 4;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    frame
}

async fn call_with_mutations(api: ApiKey, is_old: bool, edits: Vec<Edit>) {
    let (cluster, source) = Cluster::start().await;
    cluster.script(move |it| {
        if is_old {
            kafka_2_3(it);
        }
        // The handshake's metadata stays intact, so that no mutated address is ever contacted.
        let has_addresses = matches!(&it.request, Request::Metadata(it) if it.topics.is_some());
        if it.header.api == api && !has_addresses {
            it.raw = Some(mutate(it.frame(), &edits));
            // A mutated throttle time would only delay the test.
            if let (Some(raw), false) = (&mut it.raw, api == ApiKey::ApiVersions)
                && let Ok(mut read) = Response::read(&it.header, raw[4..].to_vec().into(), 1 << 20)
            {
                read.set_throttle_time_ms(0);
                *raw = read.write(&it.header).unwrap().concat();
            }
        }
    });
    let names = ["classic", "consumer", "orders"].map(String::from);
    let partitions = [0, 1, 2].map(partition);
    let count = match api {
        ApiKey::Metadata => {
            let mut topics = source.metadata().await.into_iter().flat_map(|it| it.topics);
            return assert!(topics.all(|(_, it)| !it.leaders.is_empty()));
        }
        ApiKey::DescribeAcls => return drop(source.acls().await),
        ApiKey::ListGroups => return drop(source.groups().await),
        ApiKey::Fetch => source
            .fetch(0, fetch_request(&[0, 1, 2]))
            .await
            .map(|it| it.partitions.len()),
        ApiKey::ListOffsets => source
            .list_offsets(0, &partitions, Position::LogStart)
            .await
            .map(|it| it.len()),
        ApiKey::DescribeConfigs => source.topic_settings(&names).await.map(|it| it.len()),
        ApiKey::OffsetFetch => source.group_offsets(&names, true).await.map(|it| it.len()),
        _ => source.group_topics(&names).await.map(|it| it.len()),
    };
    assert!(matches!(count, Ok(3) | Err(_)), "{count:?}");
}

const MUTATED: &[ApiKey] = &[
    ApiKey::ApiVersions,
    ApiKey::Metadata,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::DescribeConfigs,
    ApiKey::DescribeAcls,
    ApiKey::ListGroups,
    ApiKey::FindCoordinator,
    ApiKey::OffsetFetch,
    ApiKey::DescribeGroups,
    ApiKey::ConsumerGroupDescribe,
];

fn edit() -> impl Strategy<Value = Edit> {
    let byte = prop_oneof![any::<u8>(), select(&[0, 1, 0x7f, 0x80, 0xff][..])];
    (
        any::<Index>(),
        prop::option::weighted(0.2, 0..9_usize),
        vec(byte, 1..5),
    )
}

proptest! {
    #[test]
    fn a_mutated_response_gives_an_error_or_one_result_per_entry(
        api in select(MUTATED),
        is_old in any::<bool>(),
        edits in vec(edit(), 1..3),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.unwrap().block_on(call_with_mutations(api, is_old, edits));
    }
}
