//! Validation of produced batches. Expected codes are those of Apache Kafka 4.3.1, unless a test says otherwise.

use headwater_api_tests::produce::stream;
use headwater_proto::v1;
use headwater_record::{Batch, LeaderEpoch, Offset, Retained};
use kafka_protocol::messages::ProduceRequest;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};

use super::raw::{
    APPEND_TIME, GZIP, LZ4, RawBatch, SNAPPY, TIME_MS, ZSTD, record, record_with, varint,
};
use super::*;
use crate::{earliest, reason};

const UNKNOWN_SERVER_ERROR: i16 = -1;
const CORRUPT_MESSAGE: i16 = 2;
pub(super) const INVALID_TIMESTAMP: i16 = 32;
const UNSUPPORTED_COMPRESSION_TYPE: i16 = 76;
pub(super) const INVALID_RECORD: i16 = 87;

const CODECS: [Compression; 4] = [
    Compression::Gzip,
    Compression::Snappy,
    Compression::Lz4,
    Compression::Zstd,
];
pub(super) const NO_VALIDATION: (&str, &str) = ("produce.validate_batches", "false");

fn batch_of_zeros(codec: Compression, bytes: usize) -> Batch {
    let mut builder = BatchBuilder::new(codec);
    let record = Record {
        value: Some(vec![0; bytes].into()),
        timestamp_ms: TIME_MS,
        ..Record::default()
    };
    builder.push(&record).unwrap();
    builder.build().unwrap()
}

fn malformed_batches() -> Vec<(String, RawBatch, i16)> {
    let one = RawBatch::of(&[record(0, 0)]);
    let two = RawBatch::of(&[record(0, 0), record(1, 0)]);
    let headers = |bytes: &[u8]| RawBatch::of(&[record_with(0, 0, b"v", bytes)]);
    let invalid = [
        ("count too high", one.clone().with(|it| it.count = 3)),
        ("count too low", two.with(|it| it.count = 1)),
        ("count 0", RawBatch::of(&[])),
        ("no records", RawBatch::of(&[]).with(|it| it.count = 1)),
        ("trailing byte", one.clone().with(|it| it.payload.push(1))),
        ("byte after the headers", headers(&[0, 1])),
        ("negative header count", headers(&varint(-1))),
        ("header count too high", headers(&varint(99))),
        (
            "null header name",
            headers(&[1, -1, -1].map(varint).concat()),
        ),
        ("null record", one.clone().with(|it| it.payload[0] = 1)),
        ("empty record", one.clone().with(|it| it.payload[0] = 0)),
    ];
    let mut cases = Vec::new();
    for (name, raw) in invalid {
        cases.push((format!("zstd, {name}"), raw.clone().zstd(), INVALID_RECORD));
        cases.push((name.to_owned(), raw, INVALID_RECORD));
    }
    let mut add = |name: &str, raw, code| cases.push((name.to_owned(), raw, code));
    let long = one.clone().with(|it| it.payload[0] += 6);
    add("record length too high", long, INVALID_RECORD);
    add(
        "magic 3",
        one.clone().with(|it| it.magic = 3),
        CORRUPT_MESSAGE,
    );
    add(
        "overflow",
        RawBatch::of(&[record(0, i64::MAX)]),
        INVALID_TIMESTAMP,
    );
    for deltas in [[0, 0], [0, 5], [-1, 0]] {
        let raw = RawBatch::of(&deltas.map(|delta| record(delta, 0)));
        add(
            "zstd, offset deltas",
            raw.clone().zstd(),
            UNKNOWN_SERVER_ERROR,
        );
        // Kafka accepts this uncompressed batch, and its consumers then see repeated or missing
        // offsets. Headwater rejects it.
        add("offset deltas", raw, INVALID_RECORD);
    }
    for codec in [GZIP, SNAPPY, LZ4, ZSTD, 5, 6, 7] {
        let raw = one
            .clone()
            .with(|it| it.payload = b"not compressed at all".into());
        let raw = raw.with(|it| it.attributes = codec);
        add(&format!("codec {codec}"), raw, UNKNOWN_SERVER_ERROR);
    }
    for codec in CODECS {
        let batch = batch_of_zeros(codec, 300);
        let payload = &batch.bytes()[61..];
        for kept in [payload.len() / 2, payload.len() - 1] {
            let raw = one.clone().with(|it| it.payload = payload[..kept].into());
            let raw = raw.with(|it| it.attributes = codec as u16);
            add(&format!("{codec}, truncated"), raw, UNKNOWN_SERVER_ERROR);
        }
    }
    let linked = one.clone().with(|it| {
        let size = (it.payload.len() as u32 | 1 << 31).to_le_bytes();
        let frame = [0x04, 0x22, 0x4d, 0x18, 0x40, 0x40, 0xc0];
        it.payload = [&frame[..], &size, &it.payload, &[0; 4]].concat();
        it.attributes = LZ4;
    });
    add("lz4, linked blocks", linked, UNKNOWN_SERVER_ERROR);
    let window = one.zstd().with(|it| it.payload[5] = 18 << 3);
    add("zstd, window of 256 MiB", window, UNKNOWN_SERVER_ERROR);
    cases
}

pub(super) async fn produce_grpc(
    harness: &mut Harness,
    batch: Bytes,
) -> Result<(i64, bool), String> {
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        batch
    });
    let response = harness.producer.produce(request).await;
    let ack = response
        .map_err(|status| reason(&status))?
        .into_inner()
        .acks
        .remove(0);
    Ok((ack.base_offset, ack.duplicate))
}

#[tokio::test]
async fn malformed_batches_are_rejected_on_both_protocols() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let invalid = "INVALID_BATCH".to_owned();
    for (name, raw, code) in malformed_batches() {
        let stored = produce(&mut kafka, "t", &[raw.bytes()]).await;
        assert_eq!(stored, [(code, -1)], "{name}");
        let unary = produce_grpc(&mut harness, raw.bytes()).await;
        assert_eq!(unary, Err(invalid.clone()), "{name}");
        let streamed = message!(ProduceStreamBatch { batch: raw.bytes() });
        let acks = stream(&mut harness, vec![streamed]).await;
        assert_eq!(acks, [(0, Err(invalid.clone()))], "{name}");
    }
    let valid = RawBatch::of(&[record(0, 0)]).zstd().bytes();
    assert_eq!(produce(&mut kafka, "t", &[valid]).await, [(0, 0)]);
}

#[tokio::test]
async fn clients_cannot_store_the_batches_that_compaction_writes() {
    let filler = |end| Batch::filler(Offset::ZERO..Offset::new(end), LeaderEpoch(0), None);
    let decoded = batch(&["a", "b", "c"]).decode(1 << 20).unwrap();
    let Ok(Retained::Some(filtered)) = decoded.retain(|it| it.offset.get() != 1) else {
        panic!("two of three records remain");
    };
    let mut damaged = filtered.bytes().to_vec();
    damaged[17] ^= 1;
    let cases = [
        (filler(1).bytes().clone(), "CONTROL_BATCH"),
        (filler(5).bytes().clone(), "INVALID_BATCH"),
        (filtered.bytes().clone(), "INVALID_BATCH"),
        (damaged.into(), "INVALID_BATCH"),
    ];
    for settings in [&[][..], &[NO_VALIDATION]] {
        let (mut harness, mut kafka) = start(settings).await;
        harness.create("t", 1).await;
        for (batch, reason) in cases.clone() {
            let stored = produce(&mut kafka, "t", std::slice::from_ref(&batch)).await;
            assert_eq!(stored, [(INVALID_RECORD, -1)]);
            let unary = produce_grpc(&mut harness, batch.clone()).await;
            assert_eq!(unary.unwrap_err(), reason);
            let acks = stream(&mut harness, vec![message!(ProduceStreamBatch { batch })]).await;
            assert_eq!(acks, [(0, Err(reason.to_owned()))]);
        }
        assert_eq!(harness.produce("t", 0, &["first"]).await, 0);
    }
}

#[tokio::test]
async fn kafka_clients_need_base_offset_0_and_version_7_for_zstd() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let one = RawBatch::of(&[record(0, 0)]);
    let stamped = one.clone().with(|it| it.base_offset = 5).bytes();
    assert_eq!(
        produce(&mut kafka, "t", &[stamped]).await,
        [(INVALID_RECORD, -1)]
    );
    let partition = PartitionProduceData::default().with_records(Some(one.zstd().bytes()));
    let topic = TopicProduceData::default().with_name(topic_name("t"));
    let topics = vec![topic.with_partition_data(vec![partition])];
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_topic_data(topics);
    for (version, code) in [(6, UNSUPPORTED_COMPRESSION_TYPE), (7, 0)] {
        let response = kafka.call(version, &request).await;
        assert_eq!(
            response.responses[0].partition_responses[0].error_code,
            code
        );
    }
}

#[tokio::test]
async fn the_maximum_timestamp_is_corrected_and_the_records_stay_as_sent() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let plain = RawBatch::of(&[record(0, 0), record(1, 9), record(2, 3)]);
    for max_ms in [-1, TIME_MS + 3, i64::MAX] {
        for raw in [plain.clone(), plain.clone().zstd()] {
            let sent = raw.clone().with(|it| it.max_ms = max_ms).bytes();
            let corrected = raw.with(|it| it.max_ms = TIME_MS + 9).bytes();
            let by_grpc = produce_grpc(&mut harness, sent.clone()).await.unwrap().0;
            let by_kafka = produce(&mut kafka, "t", &[sent]).await[0].1;
            for offset in [by_grpc, by_kafka] {
                let (_, read) = fetch(&mut kafka, "t", offset, 0).await;
                assert_eq!(read[16..corrected.len()], corrected[16..]);
            }
        }
    }
}

#[tokio::test]
async fn a_future_timestamp_cannot_be_hidden_by_the_batch_header() {
    const CENTURY_MS: i64 = 100 * 365 * 86_400_000;
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let plain = RawBatch::of(&[record(0, 0), record(1, CENTURY_MS)]);
    for raw in [plain.clone(), plain.zstd()] {
        let flagged = raw.clone().with(|it| it.attributes |= APPEND_TIME);
        let stored = produce(&mut kafka, "t", &[raw.bytes(), flagged.bytes()]).await;
        assert_eq!(stored, [(INVALID_TIMESTAMP, -1); 2]);
        for sent in [raw, flagged] {
            let unary = produce_grpc(&mut harness, sent.bytes()).await;
            assert_eq!(unary.unwrap_err(), "TIMESTAMP_AHEAD");
        }
    }
}

#[tokio::test]
async fn a_header_name_that_is_not_utf8_is_accepted_and_read() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let header = [varint(1), varint(1), vec![0xff], varint(-1)].concat();
    let sent = RawBatch::of(&[record_with(0, 0, b"v", &header)]).bytes();
    assert_eq!(produce(&mut kafka, "t", &[sent]).await, [(0, 0)]);
    let data = harness.fetch("t", 0, earliest()).await.unwrap();
    assert_eq!(data.records[0].headers[0].name, "\u{fffd}");
}

#[tokio::test]
#[ignore = "needs CPU time for large batches"]
async fn exhaustive_highly_compressible_batches_are_accepted_and_found_by_time() {
    let (mut harness, mut kafka) = start(&[]).await;
    for codec in CODECS {
        let topic = codec.to_string();
        harness.create(&topic, 1).await;
        // The largest batch is validated by streaming, the middle one on a blocking thread, and the
        // smallest on the runtime.
        let sent =
            [18 << 20, 1 << 20, 1 << 10].map(|bytes| batch_of_zeros(codec, bytes).bytes().clone());
        assert_eq!(
            produce(&mut kafka, &topic, &sent).await,
            [(0, 0), (0, 1), (0, 2)]
        );
        let found = timestamps::list_offset(&mut kafka, &topic, TIME_MS).await;
        assert_eq!(found, (0, TIME_MS));
    }
}

#[tokio::test]
async fn a_retry_is_a_duplicate_whichever_attempt_was_corrected() {
    let with_sequence = |sequence| {
        let raw = RawBatch::of(&[record(0, 5)]).with(|it| it.max_ms = -1);
        raw.with(|it| it.producer = (7, sequence)).bytes()
    };
    let mut harness = Harness::start_with(&[NO_VALIDATION]).await;
    harness.create("t", 1).await;
    assert_eq!(
        produce_grpc(&mut harness, with_sequence(0)).await,
        Ok((0, false))
    );
    let mut harness = harness.restart(&[LISTEN]).await;
    assert_eq!(
        produce_grpc(&mut harness, with_sequence(0)).await,
        Ok((0, true))
    );
    assert_eq!(
        produce_grpc(&mut harness, with_sequence(1)).await,
        Ok((1, false))
    );
    assert_eq!(
        produce_grpc(&mut harness, with_sequence(1)).await,
        Ok((1, true))
    );
    let mut kafka = Client::connect(&harness).await;
    let stored = produce(&mut kafka, "t", &[0, 2, 2].map(with_sequence)).await;
    assert_eq!(stored, [(0, 0), (0, 2), (0, 2)]);
    let mut harness = harness.restart(&[NO_VALIDATION]).await;
    assert_eq!(
        produce_grpc(&mut harness, with_sequence(1)).await,
        Ok((1, true))
    );
    let other = RawBatch::of(&[record(0, 6)]).with(|it| it.producer = (7, 1));
    let reused = produce_grpc(&mut harness, other.bytes()).await;
    assert_eq!(reused.unwrap_err(), "SEQUENCE_REUSED");
}

#[tokio::test]
async fn without_validation_a_batch_is_stored_as_sent() {
    let (mut harness, mut kafka) = start(&[NO_VALIDATION]).await;
    harness.create("t", 1).await;
    let sent = RawBatch::of(&[record(0, 0)]).with(|it| (it.attributes, it.max_ms) = (GZIP, -1));
    assert_eq!(produce(&mut kafka, "t", &[sent.bytes()]).await, [(0, 0)]);
    assert_eq!(
        fetch(&mut kafka, "t", 0, 0).await.1[16..],
        sent.bytes()[16..]
    );
}
