//! Memory use of many concurrent timestamp lookups: only one highly compressed batch is
//! decompressed at a time.

use headwater_broker::config::Settings;
use headwater_proto::v1;
use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_record::{BatchBuilder, Compression, Record};
use peak_alloc::PeakAlloc;

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

const PARTITIONS: i32 = 48;
const MIB: usize = 1 << 20;
/// Decompressed size of each batch. The decompression buffer grows by doubling, so peak memory can
/// be up to twice this size.
const DECOMPRESSED_BYTES: usize = 12 * MIB;

fn zeros() -> bytes::Bytes {
    let mut builder = BatchBuilder::new(Compression::Zstd);
    let zeros = Record {
        value: Some(vec![0; DECOMPRESSED_BYTES].into()),
        timestamp_ms: 1_000,
        ..Record::default()
    };
    builder.push(&zeros).unwrap();
    builder.build().unwrap().bytes().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn timestamp_lookups_decompress_one_batch_at_a_time() {
    let dir = tempfile::tempdir().unwrap();
    let settings = [
        ("data_dir", dir.path().to_str().unwrap()),
        ("form", "true"),
        ("listen.client", "127.0.0.1:0"),
        ("listen.http", "127.0.0.1:0"),
        ("disk_guard.reserve_bytes", "1MiB"),
    ];
    let settings = Settings::embedded(&settings).unwrap();
    let broker = headwater_broker::start(settings).await.unwrap();
    let address = format!("http://{}", broker.client_address());
    let mut topics = TopicServiceClient::connect(address.clone()).await.unwrap();
    let mut producer = ProducerServiceClient::connect(address).await.unwrap();
    let topic = v1::Topic {
        name: "zeros".to_owned(),
        partitions: PARTITIONS,
        ..v1::Topic::default()
    };
    let request = v1::CreateTopicRequest {
        topic: Some(topic),
        validate_only: false,
        extended_config: None,
    };
    topics.create_topic(request).await.unwrap();
    let batch = zeros();
    for partition in 0..PARTITIONS {
        let request = v1::ProduceRequest {
            topic: "zeros".to_owned(),
            partition: Some(partition),
            batch: batch.clone(),
            ..v1::ProduceRequest::default()
        };
        producer.produce(request).await.unwrap();
    }

    let partitions = (0..PARTITIONS).map(|partition| v1::ListOffsetsPartition {
        partition,
        position: Some(v1::Position {
            position: Some(v1::position::Position::TimestampMs(1_000)),
        }),
    });
    let request = v1::ListOffsetsRequest {
        isolation: 0,
        topic: "zeros".to_owned(),
        partitions: partitions.collect(),
    };
    MEMORY.reset_peak_usage();
    let before = MEMORY.peak_usage();
    let response = topics.list_offsets(request).await.unwrap().into_inner();
    let peak = MEMORY.peak_usage() - before;
    assert_eq!(response.offsets.len(), PARTITIONS as usize);
    for found in response.offsets {
        assert_eq!((found.offset, found.timestamp_ms), (0, Some(1_000)));
    }
    assert!(
        DECOMPRESSED_BYTES < peak && peak < 3 * DECOMPRESSED_BYTES,
        "{peak}"
    );
    broker.stop().await.unwrap();
}
