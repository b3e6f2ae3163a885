//! Tests that fetch responses contain only kinds of batches that Kafka itself sends, and that every
//! consumer can advance past offsets without records.

use std::time::{Duration, Instant};

use bytes::Buf as _;
use headwater_api_tests::transactions::{ABORT, COMMIT, Till};
use headwater_proto::v1;
use headwater_wait::{Wait, observe};
use kafka_protocol::records::RecordBatchDecoder;

use super::*;

const QUICK: [(&str, &str); 3] = [
    LISTEN,
    ("compaction.check_interval", "100ms"),
    ("storage.retention_check_interval", "100ms"),
];

/// Reads partition 0 of `t`, whose batches have one record each.
struct Reader {
    client: Client,
    version: i16,
    request: FetchRequest,
}

impl Reader {
    async fn new(harness: &Harness, version: i16, isolation: i8, bytes_max: i32) -> Reader {
        let mut client = Client::connect(harness).await;
        let partition = FetchPartition::default().with_partition_max_bytes(bytes_max);
        let topic = FetchTopic::default().with_partitions(vec![partition]);
        let topic = match version {
            ..13 => topic.with_topic(topic_name("t")),
            _ => topic.with_topic_id(metadata(&mut client, Some(&["t"])).await.topics[0].topic_id),
        };
        let request = FetchRequest::default()
            .with_min_bytes(1)
            .with_isolation_level(isolation)
            .with_topics(vec![topic]);
        Reader {
            client,
            version,
            request,
        }
    }

    /// Returns the offset of each batch, and its key or kind.
    async fn fetch(&mut self, from: i64) -> Vec<(i64, String)> {
        self.request.topics[0].partitions[0].fetch_offset = from;
        let response = self.client.call(self.version, &self.request).await;
        let partition = &response.responses[0].partitions[0];
        assert_eq!(partition.error_code, 0);
        let mut bytes = partition.records.clone().unwrap();
        let mut batches = Vec::new();
        while !bytes.is_empty() {
            let offset = bytes.clone().get_i64();
            let kind = match &RecordBatchDecoder::decode(&mut bytes).unwrap().records[..] {
                [] => "empty".to_owned(),
                [marker] if marker.control => {
                    assert!(marker.transactional, "{marker:?}");
                    assert_eq!(marker.value.as_deref(), Some(&[0; 6][..]));
                    ["abort", "commit"][marker.key.clone().unwrap().get_u32() as usize].to_owned()
                }
                [record, ..] => String::from_utf8_lossy(record.key.as_ref().unwrap()).into_owned(),
            };
            batches.push((offset, kind));
        }
        batches
    }

    /// Reads like sarama 1.28 and KafkaJS, which ignore empty batches.
    async fn read(&mut self, end: i64) -> String {
        let mut position = 0;
        let mut read = Vec::new();
        // Each fetch must advance by at least one stored batch, so `end` fetches are enough.
        for _ in 0..end {
            for (offset, kind) in self.fetch(position).await {
                if kind != "empty" {
                    position = offset + 1;
                    read.push(format!("{offset}:{kind}"));
                }
            }
            if position == end {
                break;
            }
        }
        read.join(" ")
    }
}

async fn write(harness: &Harness) {
    let mut till = Till::start(harness, "till").await;
    for (keys, outcome) in [("x x x", ABORT), ("a b b", COMMIT), ("a", ABORT)] {
        for key in keys.split(' ') {
            till.send(0, key).await.unwrap();
        }
        till.end(outcome).await.unwrap();
    }
}

async fn check_versions(harness: &Harness, isolation: i8, expected: &str) {
    for version in 4..=18 {
        for bytes_max in [1, 1 << 20] {
            let mut reader = Reader::new(harness, version, isolation, bytes_max).await;
            assert_eq!(reader.read(10).await, expected, "v{version}, {bytes_max} B");
        }
    }
}

async fn check_compacted(brokers: &mut [Harness]) {
    let config = v1::TopicConfig {
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        delete_retention_ms: Some(0),
        max_compaction_lag_ms: Some(100),
        ..v1::TopicConfig::default()
    };
    brokers[0].create_with("t", 1, config).await.unwrap();
    write(&brokers[0]).await;
    let expected = "4:a 6:b 7:commit 9:abort";
    let mut reader = Reader::new(&brokers[0], 12, 0, 1 << 20).await;
    let is_compacted = async || observe(reader.read(10).await, |it| it == expected);
    Wait::seconds(60)
        .until("the topic is compacted", is_compacted)
        .await;
    for harness in brokers {
        check_versions(harness, 0, expected).await;
        check_versions(harness, 1, expected).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compacted_records_leave_gaps_on_the_leader_and_when_forwarded() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let settings = [&QUICK[..], &[("listen.kafka_brokers", "one")]].concat();
    check_compacted(&mut crate::cluster::start_with(dirs.into(), &settings).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compacted_records_leave_gaps_in_the_tier() {
    let settings = [&crate::tier::FS[..], &QUICK[..2]].concat();
    check_compacted(&mut [Harness::start_with(&settings).await]).await;
}

async fn wait_until_stable(harness: &Harness, offset: i64) {
    let mut reader = Reader::new(harness, 12, 1, 1).await;
    let is_stable = async || !reader.fetch(offset).await.is_empty();
    Wait::seconds(60)
        .until("the marker is committed", is_stable)
        .await;
}

#[tokio::test]
async fn aborted_records_leave_gaps_for_readers_of_committed_records() {
    let (mut harness, _) = start(&[]).await;
    harness.create("t", 1).await;
    write(&harness).await;
    wait_until_stable(&harness, 8).await;
    let all = "0:x 1:x 2:x 3:abort 4:a 5:b 6:b 7:commit 8:a 9:abort";
    check_versions(&harness, 0, all).await;
    check_versions(&harness, 1, "3:abort 4:a 5:b 6:b 7:commit 9:abort").await;
}

#[tokio::test]
async fn a_gap_at_the_end_becomes_an_empty_batch_and_causes_no_busy_loop() {
    let (mut harness, _) = start(&[]).await;
    harness.create("t", 1).await;
    let mut aborted = Till::start(&harness, "aborted").await;
    let mut open = Till::start(&harness, "open").await;
    aborted.write("a", COMMIT).await;
    aborted.send(0, "x").await.unwrap();
    aborted.send(0, "x").await.unwrap();
    open.send(0, "b").await.unwrap();
    aborted.end(ABORT).await.unwrap();
    wait_until_stable(&harness, 2).await;

    let [marker, empty] = [(1, "commit"), (3, "empty")].map(|it| (it.0, it.1.to_owned()));
    let mut readers = Vec::new();
    for (version, alone) in [(10, vec![]), (11, vec![empty.clone()])] {
        let mut reader = Reader::new(&harness, version, 1, 1 << 20).await;
        assert_eq!(reader.fetch(1).await, [marker.clone(), empty.clone()]);
        reader.request.max_wait_ms = 100;
        for _ in 0..2 {
            let start = Instant::now();
            assert_eq!(reader.fetch(2).await, alone);
            assert!(start.elapsed() >= Duration::from_millis(100));
        }
        readers.push(reader);
    }
    open.end(COMMIT).await.unwrap();
    wait_until_stable(&harness, 4).await;
    for mut reader in readers {
        assert_eq!(reader.fetch(2).await[0], (4, "b".to_owned()));
    }
}
