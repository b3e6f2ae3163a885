//! Tests of the unary RPC `ProduceRecords`.

use std::collections::BTreeSet;

use headwater_record::partition_for_key;

use super::*;

direct_and_forwarded!(
    a_repeated_request_stores_each_record_once_although_partitions_were_added,
    a_cursor_that_is_reused_for_other_records_is_rejected,
    a_repeat_is_recognised_after_its_records_were_deleted,
    records_without_a_cursor_are_stored_each_time,
    keyless_records_reach_every_partition_between_other_requests,
    keyless_records_of_alternating_racks_reach_every_partition,
    one_bad_record_stores_none_and_leaves_the_cursor_usable,
    a_cursor_of_another_or_a_deleted_topic_is_rejected,
);

fn keyed(keys: &[&str]) -> Vec<v1::Record> {
    let keyed = |key: &&str| v1::Record {
        key: Some(Bytes::from((*key).to_owned())),
        ..record(key)
    };
    keys.iter().map(keyed).collect()
}

async fn produce(
    harness: &mut Harness,
    cursor: &Bytes,
    records: Vec<v1::Record>,
) -> Result<v1::ProduceRecordsResponse, Status> {
    let request = message!(ProduceRecordsRequest {
        topic: "orders",
        cursor: cursor.clone(),
        records
    });
    Ok(harness
        .producer
        .produce_records(request)
        .await?
        .into_inner())
}

async fn open_cursor(harness: &mut Harness) -> Bytes {
    produce(harness, &Bytes::new(), Vec::new())
        .await
        .unwrap()
        .cursor
}

async fn stored(harness: &mut Harness, partition_count: i32) -> Vec<Vec<String>> {
    let mut partitions = Vec::new();
    for partition in 0..partition_count {
        partitions.push(harness.values("orders", partition).await);
    }
    partitions
}

pub(super) async fn grow(harness: &mut Harness, partitions: i32) {
    let topic = message!(Topic {
        name: "orders",
        partitions
    });
    harness
        .topics
        .update_topic(message!(UpdateTopicRequest { topic }))
        .await
        .unwrap();
    forwarding::wait_for_leader(harness).await;
}

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "a"];

async fn a_repeated_request_stores_each_record_once_although_partitions_were_added(
    mut harness: Harness,
) {
    harness.create("orders", 3).await;
    let cursor = open_cursor(&mut harness).await;
    let records = [keyed(&KEYS), vec![record("keyless")]].concat();
    let first = produce(&mut harness, &cursor, records.clone())
        .await
        .unwrap();
    grow(&mut harness, 7).await;
    let mut harness = harness.restart(&[]).await;
    let repeated = produce(&mut harness, &cursor, records).await.unwrap();
    assert_eq!(repeated.records, first.records);

    let partitions = stored(&mut harness, 7).await;
    assert_eq!(partitions.concat().len(), KEYS.len() + 1);
    for (value, location) in KEYS.iter().chain(&["keyless"]).zip(&first.records) {
        assert_eq!(
            partitions[location.partition as usize][location.offset as usize],
            *value
        );
    }
    let next = produce(&mut harness, &repeated.cursor, keyed(&KEYS))
        .await
        .unwrap();
    for (response, partition_count) in [(first, 3), (next, 7)] {
        for (key, location) in KEYS.iter().zip(response.records) {
            assert_eq!(
                location.partition as u32,
                partition_for_key(key.as_bytes(), partition_count)
            );
        }
    }
}

async fn a_cursor_that_is_reused_for_other_records_is_rejected(mut harness: Harness) {
    harness.create("orders", 1).await;
    let cursor = open_cursor(&mut harness).await;
    produce(&mut harness, &cursor, keyed(&["a"])).await.unwrap();
    let status = produce(&mut harness, &cursor, keyed(&["b"]))
        .await
        .unwrap_err();
    assert_eq!(reason(&status), "SEQUENCE_REUSED");
    assert_eq!(harness.values("orders", 0).await, ["a"]);
}

async fn a_repeat_is_recognised_after_its_records_were_deleted(mut harness: Harness) {
    harness.create("orders", 1).await;
    let cursor = open_cursor(&mut harness).await;
    let first = produce(&mut harness, &cursor, keyed(&["a"])).await.unwrap();
    let partitions = [message!(DeleteRecordsPartition { before_offset: 1 })];
    let request = message!(DeleteRecordsRequest {
        topic: "orders",
        partitions
    });
    harness.topics.delete_records(request).await.unwrap();
    let repeated = produce(&mut harness, &cursor, keyed(&["a"])).await.unwrap();
    assert_eq!(repeated.records, first.records);
}

async fn records_without_a_cursor_are_stored_each_time(mut harness: Harness) {
    harness.create("orders", 2).await;
    for offset in 0..2 {
        let request = message!(ProduceRecordsRequest {
            topic: "orders",
            partition: 1,
            records: keyed(&["a"])
        });
        let response = harness
            .producer
            .produce_records(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(
            response.records,
            [v1::RecordMetadata {
                partition: 1,
                offset
            }]
        );
        assert!(response.cursor.is_empty());
    }
}

/// Produces a keyless record without a cursor, and returns its partition.
async fn produce_keyless(harness: &mut Harness, topic: &str, rack: Option<&str>) -> i32 {
    let mut request = tonic::Request::new(message!(ProduceRecordsRequest {
        topic,
        rack_aware: rack.is_some(),
        records: [record("keyless")]
    }));
    if let Some(rack) = rack {
        let headers = request.metadata_mut();
        headers.insert("headwater-rack", rack.parse().unwrap());
    }
    let response = harness.producer.produce_records(request).await.unwrap();
    response.into_inner().records[0].partition
}

async fn keyless_records_reach_every_partition_between_other_requests(mut harness: Harness) {
    harness.create("orders", 12).await;
    harness.create("payments", 12).await;
    let mut cursor = open_cursor(&mut harness).await;
    let mut partitions = BTreeSet::new();
    for _ in 0..12 {
        partitions.insert(produce_keyless(&mut harness, "orders", None).await);
        produce_keyless(&mut harness, "payments", None).await;
        produce(&mut harness, &Bytes::new(), keyed(&["a"]))
            .await
            .unwrap();
        let with_cursor = produce(&mut harness, &cursor, vec![record("keyless")]).await;
        cursor = with_cursor.unwrap().cursor;
    }
    assert_eq!(partitions, BTreeSet::from_iter(0..12));
}

async fn keyless_records_of_alternating_racks_reach_every_partition(mut harness: Harness) {
    harness.create("orders", 4).await;
    let mut partitions = BTreeSet::new();
    for _ in 0..4 {
        partitions.insert(produce_keyless(&mut harness, "orders", Some("east")).await);
        produce_keyless(&mut harness, "orders", Some("west")).await;
    }
    assert_eq!(partitions, BTreeSet::from_iter(0..4));
}

async fn one_bad_record_stores_none_and_leaves_the_cursor_usable(mut harness: Harness) {
    harness.create("orders", 3).await;
    let opened = produce(&mut harness, &Bytes::new(), Vec::new())
        .await
        .unwrap();
    let large = record(&"x".repeat(opened.batch_bytes_max as usize));
    let future = v1::Record {
        timestamp_ms: Some(i64::MAX / 2),
        ..record("x")
    };
    for (bad, expected) in [(large, "RECORD_TOO_LARGE"), (future, "TIMESTAMP_AHEAD")] {
        let records = [keyed(&KEYS), vec![bad]].concat();
        let status = produce(&mut harness, &opened.cursor, records)
            .await
            .unwrap_err();
        assert_eq!(reason(&status), expected);
    }
    assert!(stored(&mut harness, 3).await.concat().is_empty());
    let largest = record(&"x".repeat(opened.batch_bytes_max as usize - 61 - 32));
    produce(&mut harness, &opened.cursor, vec![largest])
        .await
        .unwrap();
}

async fn a_cursor_of_another_or_a_deleted_topic_is_rejected(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.create("payments", 1).await;
    let cursor = open_cursor(&mut harness).await;
    for (topic, cursor, partition, expected) in [
        ("payments", cursor.clone(), 0, "another topic"),
        ("orders", cursor.slice(1..), 0, "send it back unchanged"),
        ("orders", cursor.clone(), -1, "has partitions 0 to 0"),
        ("oders", cursor.clone(), 0, "did you mean default/orders"),
    ] {
        let request = message!(ProduceRecordsRequest {
            topic,
            cursor,
            partition,
            records: keyed(&["a"])
        });
        let status = harness.producer.produce_records(request).await.unwrap_err();
        assert!(status.message().contains(expected), "{status}");
    }
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "orders" }))
        .await
        .unwrap();
    harness.create("orders", 1).await;
    let status = produce(&mut harness, &cursor, keyed(&["a"]))
        .await
        .unwrap_err();
    assert_eq!(reason(&status), "TOPIC_REPLACED");
}
