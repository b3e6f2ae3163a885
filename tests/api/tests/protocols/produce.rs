//! Appending through the API.

use headwater_api_tests::produce::{stream, streamed};
use headwater_record::{BatchBuilder, Compression, ProducerIdentity, Record};

use super::*;

direct_and_forwarded!(
    records_round_trip_with_keys_headers_and_timestamps,
    keys_choose_the_partition_as_kafkas_murmur2_does,
    a_partial_failure_names_its_records,
    a_stream_acknowledges_every_batch_in_order,
    after_a_rejected_batch_only_a_higher_window_is_accepted,
    an_unknown_topic_on_a_stream_fails_its_batches_and_no_others,
    an_idempotent_retry_is_stored_once_and_flagged_as_a_duplicate,
    retrying_plain_records_without_timestamps_is_deduplicated,
    a_failed_conditional_append_reports_the_actual_offset,
    a_named_producer_keeps_its_id_and_fences_its_predecessor,
);

async fn records_round_trip_with_keys_headers_and_timestamps(mut harness: Harness) {
    harness.create("t", 1).await;
    let sent = v1::Record {
        key: Some(Bytes::from_static(b"key")),
        value: None,
        headers: vec![
            v1::Header {
                name: "a".to_owned(),
                value: Some(Bytes::from_static(b"1")),
            },
            v1::Header {
                name: "a".to_owned(),
                value: None,
            },
        ],
        timestamp_ms: Some(1_357_035_300_000),
        ..v1::Record::default()
    };
    let request = ProduceRequest {
        topic: "default/t".to_owned(),
        records: vec![sent.clone()],
        ..ProduceRequest::default()
    };
    harness.producer.produce(request).await.unwrap();
    let data = harness.fetch("t", 0, earliest()).await.unwrap();
    assert_eq!(data.records, [sent]);
    assert_eq!(
        (data.log_start_offset, data.high_watermark, data.next_offset),
        (0, 1, 1)
    );
}

async fn keys_choose_the_partition_as_kafkas_murmur2_does(mut harness: Harness) {
    harness.create("t", 6).await;
    let keys = ["N14228", "N24211", "N619AA", "N804JB"];
    let keyed = |key: &&str| v1::Record {
        key: Some(Bytes::from((*key).to_owned())),
        ..record("v")
    };
    let request = ProduceRequest {
        topic: "t".to_owned(),
        records: keys.iter().map(keyed).collect(),
        ..ProduceRequest::default()
    };
    let acks = harness
        .producer
        .produce(request)
        .await
        .unwrap()
        .into_inner()
        .acks;
    let mut expected: Vec<i32> = keys
        .iter()
        .map(|key| headwater_record::partition_for_key(key.as_bytes(), 6) as i32)
        .collect();
    expected.sort_unstable();
    expected.dedup();
    assert_eq!(
        acks.iter().map(|ack| ack.partition).collect::<Vec<_>>(),
        expected
    );
}

async fn a_partial_failure_names_its_records(mut harness: Harness) {
    harness.create("t", 6).await;
    let keys = ["N14228", "N24211", "N619AA", "N14228", "N804JB"];
    let keyed = |key: &str| v1::Record {
        key: Some(Bytes::from(key.to_owned())),
        ..record("v")
    };
    let mut records = keys.map(keyed);
    records[3].timestamp_ms = Some(i64::MAX / 2);
    let request = message!(ProduceRequest {
        topic: "t",
        records
    });
    let response = harness.producer.produce(request).await.unwrap();

    let partitions = keys.map(|key| headwater_record::partition_for_key(key.as_bytes(), 6) as i32);
    let located = (0..).zip(partitions);
    let expected = Vec::from_iter(located.filter(|it| it.1 == partitions[3]));
    assert!(expected.len() < keys.len());
    let failed = response.get_ref().failed_records.iter();
    assert_eq!(
        Vec::from_iter(failed.map(|it| (it.index, it.partition))),
        expected
    );
}

async fn a_stream_acknowledges_every_batch_in_order(mut harness: Harness) {
    harness.create("t", 1).await;
    let batches = (0..100).map(|seq| streamed(seq, &["a", "b"])).collect();
    let acks = stream(&mut harness, batches).await;
    let expected: Vec<_> = (0..100).map(|seq| (seq, Ok(seq * 2))).collect();
    assert_eq!(acks, expected);
}

async fn after_a_rejected_batch_only_a_higher_window_is_accepted(mut harness: Harness) {
    harness.create("t", 2).await;
    let mut corrupt = streamed(1, &["x"]);
    corrupt.batch = Bytes::from_static(b"not a batch");
    let other = v1::ProduceStreamBatch {
        partition: 1,
        ..streamed(3, &["other"])
    };
    let next = v1::ProduceStreamBatch {
        window: 1,
        ..streamed(4, &["c"])
    };
    let batches = vec![
        streamed(0, &["a"]),
        corrupt,
        streamed(2, &["b"]),
        other,
        next,
    ];
    let mut acks = stream(&mut harness, batches).await;
    acks.retain(|(seq, _)| *seq != 3);
    let expected = [
        (0, Ok(0)),
        (1, Err("INVALID_BATCH".to_owned())),
        (2, Err("ORDER_BROKEN".to_owned())),
        (4, Ok(1)),
    ];
    assert_eq!(acks, expected);
    assert_eq!(harness.values("t", 0).await, ["a", "c"]);
    assert_eq!(
        harness.values("t", 1).await,
        ["other"],
        "partitions do not disturb each other"
    );
}

async fn an_unknown_topic_on_a_stream_fails_its_batches_and_no_others(mut harness: Harness) {
    harness.create("t", 1).await;
    let lost = v1::ProduceStreamBatch {
        topic: "nope".to_owned(),
        ..streamed(0, &["x"])
    };
    let mut acks = stream(&mut harness, vec![lost, streamed(1, &["a"])]).await;
    acks.sort();
    assert_eq!(acks, [(0, Err("TOPIC_NOT_FOUND".to_owned())), (1, Ok(0))]);
}

async fn an_idempotent_retry_is_stored_once_and_flagged_as_a_duplicate(mut harness: Harness) {
    harness.create("t", 1).await;
    let producer = harness
        .producer
        .init_producer(v1::InitProducerRequest::default())
        .await
        .unwrap()
        .into_inner()
        .producer
        .unwrap();
    let identity = ProducerIdentity {
        id: producer.id,
        epoch: producer.epoch as i16,
        base_sequence: 0,
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(identity);
    let value = Some(Bytes::from_static(b"once"));
    builder
        .push(&Record {
            value,
            timestamp_ms: 1,
            ..Record::default()
        })
        .unwrap();
    let request = ProduceRequest {
        topic: "t".to_owned(),
        partition: Some(0),
        batch: builder.build().unwrap().bytes().clone(),
        ..ProduceRequest::default()
    };
    let mut acks = Vec::new();
    for _ in 0..3 {
        acks.extend(
            harness
                .producer
                .produce(request.clone())
                .await
                .unwrap()
                .into_inner()
                .acks,
        );
    }
    assert_eq!(
        acks.iter().map(|ack| ack.base_offset).collect::<Vec<_>>(),
        [0, 0, 0]
    );
    assert_eq!(
        acks.iter().map(|ack| ack.duplicate).collect::<Vec<_>>(),
        [false, true, true]
    );
    assert_eq!(harness.values("t", 0).await, ["once"]);
}

async fn retrying_plain_records_without_timestamps_is_deduplicated(mut harness: Harness) {
    harness.create("t", 1).await;
    let request = |value: &str| ProduceRequest {
        topic: "t".to_owned(),
        partition: Some(0),
        records: vec![record(value)],
        producer: Some(v1::Producer { id: 7, epoch: 0 }),
        base_sequence: Some(0),
        ..ProduceRequest::default()
    };
    let mut acks = Vec::new();
    for _ in 0..2 {
        let response = harness.producer.produce(request("once")).await.unwrap();
        acks.extend(response.into_inner().acks);
        // Make the retry arrive at a later timestamp.
        while std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64 <= acks[0].append_time_ms
        {
            tokio::task::yield_now().await;
        }
    }
    let outcomes: Vec<_> = acks
        .iter()
        .map(|ack| (ack.base_offset, ack.duplicate))
        .collect();
    assert_eq!(outcomes, [(0, false), (0, true)]);
    let status = harness
        .producer
        .produce(request("another"))
        .await
        .unwrap_err();
    assert_eq!(reason(&status), "SEQUENCE_REUSED");
    assert_eq!(harness.values("t", 0).await, ["once"]);
}

async fn a_failed_conditional_append_reports_the_actual_offset(mut harness: Harness) {
    harness.create("t", 1).await;
    let request = |expected| ProduceRequest {
        topic: "t".to_owned(),
        partition: Some(0),
        records: vec![record("x")],
        expected_offset: Some(expected),
        ..ProduceRequest::default()
    };
    harness.producer.produce(request(0)).await.unwrap();
    let status = harness.producer.produce(request(0)).await.unwrap_err();
    assert_eq!(reason(&status), "OFFSET_MISMATCH");
    let details = status.get_error_details();
    assert_eq!(details.error_info().unwrap().metadata["actual_offset"], "1");
    harness.producer.produce(request(1)).await.unwrap();
}

async fn a_named_producer_keeps_its_id_and_fences_its_predecessor(mut harness: Harness) {
    let request = v1::InitProducerRequest {
        producer_name: "billing".to_owned(),
    };
    let mut seen = Vec::new();
    for _ in 0..2 {
        let response = harness
            .producer
            .init_producer(request.clone())
            .await
            .unwrap();
        seen.push(response.into_inner().producer.unwrap());
    }
    let mut harness = harness.restart(&[]).await;
    let response = harness.producer.init_producer(request).await.unwrap();
    seen.push(response.into_inner().producer.unwrap());
    assert!(seen.iter().all(|producer| producer.id == seen[0].id));
    let epochs: Vec<_> = seen
        .iter()
        .map(|producer| producer.epoch - seen[0].epoch)
        .collect();
    assert_eq!(epochs, [0, 1, 2]);
}
