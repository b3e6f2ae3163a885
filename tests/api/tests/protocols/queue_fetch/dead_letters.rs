//! Tests of how a queue writes its dead letters.

use headwater_api_tests::cluster::log_file;
use headwater_api_tests::queues::dead_letters_in;

use super::*;

fn source_offset(letter: &v1::Record) -> i64 {
    let header = letter
        .headers
        .iter()
        .find(|it| it.name == "__dlq.errors.offset");
    str::from_utf8(header.unwrap().value.as_ref().unwrap())
        .unwrap()
        .parse()
        .unwrap()
}

#[tokio::test]
async fn a_failed_record_waits_for_a_usable_dead_letter_topic() {
    let mut harness = Harness::start().await;
    harness.create_q(1).await;
    harness.produce("t", 0, &["a", "b", "c"]).await;
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "q.dlq" }))
        .await
        .unwrap();
    harness.process("q", 2, Reject).await;
    harness
        .await_dead_letter_error("does not exist; create it")
        .await;
    harness.process("q", 1, Accept).await;

    harness.create("q.dlq", 1).await;
    harness
        .await_dead_letter_error("set errors.deadletterqueue.group.enable=true")
        .await;
    let mut harness = harness.restart(&[]).await;
    assert_eq!(
        harness.queue("q").await.partitions[0].pending_dead_letters,
        2
    );

    harness
        .declare("q", &[], dead_letters_in("failed"))
        .await
        .unwrap();
    harness.await_backlog("q", 0).await;
    assert_eq!(harness.values("failed", 0).await, ["a", "b"]);
    assert_eq!(harness.values("q.dlq", 0).await, [""; 0]);
}

#[tokio::test]
async fn a_record_that_reuses_the_offset_of_a_failed_one_is_no_dead_letter() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    harness.produce("t", 0, &["kept"]).await;
    let log = log_file(harness.dir.path());
    let directories = [log.parent().unwrap(), &harness.dir.path().join("marks")];
    harness.broker.stop().await.unwrap();
    let files = directories
        .iter()
        .flat_map(|it| it.read_dir().unwrap())
        .map(|it| it.unwrap().path());
    let saved: Vec<_> = files
        .map(|path| (std::fs::read(&path).unwrap(), path))
        .collect();
    let mut harness = Harness::start_on(harness.dir, &[]).await;
    harness.declare_q().await;
    let delete = message!(DeleteTopicRequest { name: "q.dlq" });
    harness.topics.delete_topic(delete).await.unwrap();
    harness.produce("t", 0, &["lost"]).await;
    harness.process("q", 2, Reject).await;

    harness.broker.stop().await.unwrap();
    for (bytes, path) in saved {
        std::fs::write(path, bytes).unwrap();
    }
    let mut harness = Harness::start_on(harness.dir, &[]).await;
    harness.produce("t", 0, &["new"]).await;
    assert_eq!(harness.values("t", 0).await, ["kept", "new"]);

    harness
        .declare("q", &[], dead_letters_in("failed"))
        .await
        .unwrap();
    WAIT.until("the dead letters are written", async || {
        observe(harness.queue("q").await, |it| {
            it.partitions[0].pending_dead_letters == 0
        })
    })
    .await;
    assert_eq!(harness.values("failed", 0).await, ["kept"]);
    assert_eq!(delivered_values(&harness.pull("q", 1).await), ["new"]);
}

#[tokio::test]
async fn only_a_deleted_or_oversized_record_loses_its_payload() {
    let mut harness = Harness::start().await;
    harness.create_q(1).await;
    let config = message!(TopicConfig {
        message_bytes_max: 2_000
    });
    harness.create_with("small", 1, config).await.unwrap();
    harness
        .declare("q", &[], dead_letters_in("small"))
        .await
        .unwrap();
    let random: String = (0..300).map(|_| uuid::Uuid::new_v4().to_string()).collect();
    let compressible = "x".repeat(10_000);
    let values = [
        "deleted",
        "kept",
        &random,
        &compressible,
        &random[..1_500],
        &random[..1_500],
    ];
    for value in values {
        harness.produce("t", 0, &[value]).await;
    }
    let deliveries = harness.pull("q", values.len()).await;
    harness.delete_t_before(1).await;
    harness.finish(&deliveries, Reject).await;
    harness.await_backlog("q", 0).await;

    let letters = harness.fetch("small", 0, earliest()).await.unwrap().records;
    let letters = letters
        .iter()
        .map(|it| (source_offset(it), it.value.as_deref()));
    let expected = (0..).zip(values).map(|(offset, value)| {
        (
            offset,
            (![0, 2].contains(&offset)).then_some(value.as_bytes()),
        )
    });
    assert_eq!(Vec::from_iter(letters), Vec::from_iter(expected));
}

direct_and_forwarded!(a_batch_that_is_too_large_to_decode_becomes_dead_letters);

async fn a_batch_that_is_too_large_to_decode_becomes_dead_letters(mut harness: Harness) {
    harness.create_q(1).await;
    harness
        .declare("q", &[], dead_letters_in(""))
        .await
        .unwrap();
    let mut builder = BatchBuilder::new(Compression::Zstd);
    let value = Some(Bytes::from(vec![0; 1 << 20]));
    let record = Record {
        value,
        timestamp_ms: 1,
        ..Record::default()
    };
    (0..17).for_each(|_| builder.push(&record).unwrap());
    let batch = builder.build().unwrap().bytes().clone();
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        batch
    });
    harness.producer.produce(request).await.unwrap();
    harness.produce("t", 0, &["next"]).await;
    WAIT.until(
        "a queue without dead letters reports the batch",
        async || {
            let pulled = harness.pull_now(1).await;
            assert_eq!(pulled.deliveries, []);
            observe(pulled.warnings, |it| {
                it.iter().any(|it| it.reason == "DATA_LOSS")
            })
        },
    )
    .await;

    harness
        .declare("q", &[], dead_letters_in("q.dlq"))
        .await
        .unwrap();
    WAIT.until("the next record is delivered", async || {
        observe(harness.pull_now(1).await.deliveries, |it| {
            delivered_values(it) == ["next"]
        })
    })
    .await;
    harness.await_backlog("q", 1).await;
    let letters = harness.fetch("q.dlq", 0, earliest()).await.unwrap().records;
    assert!(letters.iter().map(source_offset).eq(0..17));
}
