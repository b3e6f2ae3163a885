//! JSON values and trace context.

use std::collections::{BTreeMap, HashMap};

use headwater_client::{
    Client, ClientConfig, ConsumerRecord, Position, ProducerConfig, ProducerRecord,
};

use crate::fake::FakeBroker;

async fn round_trip(config: ClientConfig, records: Vec<ProducerRecord>) -> Vec<ConsumerRecord> {
    let client = Client::connect_lazy(config).unwrap();
    let producer = client.producer(ProducerConfig::new()).unwrap();
    for record in records {
        drop(producer.send(record).await.unwrap());
    }
    producer.close().await.unwrap();
    let builder = client.consumer().topic("t", Position::Earliest);
    let mut consumer = builder.until_latest(true).build().await.unwrap();
    let mut read = Vec::new();
    while let Some(batch) = consumer.next_batch().await.unwrap() {
        read.extend(batch.records);
    }
    read
}

#[tokio::test]
async fn json_round_trips_and_anything_else_is_an_error_that_names_the_record() {
    let fake = FakeBroker::start(1).await;
    let tombstone = ProducerRecord {
        value: None,
        ..ProducerRecord::new("t", "")
    };
    let records = vec![
        ProducerRecord::json("t", &("tea", 3)).unwrap(),
        ProducerRecord::json("t", &None::<u8>).unwrap(),
        tombstone,
        ProducerRecord::new("t", "tea"),
    ];
    let read = round_trip(fake.config(), records).await;
    assert_eq!(read[0].json::<(&str, u8)>().unwrap(), ("tea", 3));
    assert_eq!(read[1].json::<Option<u8>>().unwrap(), None);
    for (index, start) in [
        (0, "t/0: the record at offset 0 is not the expected JSON"),
        (2, "t/0: the record at offset 2 is a tombstone"),
        (3, "t/0: the record at offset 3 is not the expected JSON"),
    ] {
        let error = read[index].json::<Option<u8>>().unwrap_err();
        assert!(error.to_string().starts_with(start), "{error}");
    }
    let error = ProducerRecord::json("t", &BTreeMap::from([((1, 2), 3)])).unwrap_err();
    assert_eq!(error.reason(), "INVALID_JSON");
}

#[tokio::test]
async fn the_trace_context_is_added_unless_the_record_has_one() {
    let fake = FakeBroker::start(1).await;
    let config = fake.config().trace_context(|headers| {
        headers.insert("traceparent".to_owned(), "current".to_owned());
        headers.insert("tracestate".to_owned(), "a=1".to_owned());
    });
    let records = vec![
        ProducerRecord::new("t", "").header("binary", vec![0xff]),
        ProducerRecord::new("t", "").header("traceparent", "own"),
    ];
    let read = round_trip(config, records).await;
    let context = |pairs: &[(&str, &str)]| -> HashMap<String, String> {
        pairs.iter().map(|it| (it.0.into(), it.1.into())).collect()
    };
    let injected = context(&[("traceparent", "current"), ("tracestate", "a=1")]);
    assert_eq!(read[0].trace_context(), injected);
    assert_eq!(read[1].trace_context(), context(&[("traceparent", "own")]));
}
