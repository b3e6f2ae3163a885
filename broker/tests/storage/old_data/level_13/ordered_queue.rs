//! Writes and verifies `ordered`, the fixture's broker from feature level 14 on. Its ordered queue has a
//! stored lock, a record that waits for the locked one's key, and a record with a delivery time.

use std::fs;
use std::path::Path;

use headwater_api_tests::queues::{acknowledge_request, delivered_offsets};
use headwater_proto::v1;
use headwater_proto::v1::DeliveryOutcome::{Accept, Release};
use headwater_record::DELIVER_AT_HEADER;

use super::{UNTIERED_SETTINGS, copy, copy_of};
use crate::{Harness, record};

const BROKER_DIR: &str = "ordered";
/// The file with the locked record's receipt.
const RECEIPT_FILE: &str = "ordered-receipt";
/// A time in 2100. A queue without a dead-letter topic waits for a time beyond the limit of 24 hours,
/// so the record never becomes due.
const DELIVERY_TIME_MS: &str = "4102444800000";
/// A lock is stored once it has been held for this long.
const LOCK_STORED_AFTER_MS: i32 = 1_000;

async fn produce(harness: &mut Harness, key: &'static str, headers: Vec<v1::Header>) {
    let job = v1::Record {
        key: Some(key.into()),
        headers,
        ..record(key)
    };
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        records: [job]
    });
    harness.producer.produce(request).await.unwrap();
}

pub(super) async fn write(root: &Path) {
    let mut harness = Harness::start_with(&UNTIERED_SETTINGS).await;
    harness.create_q(1).await;
    let settings = message!(QueueSettings {
        order: v1::QueueOrder::Key,
        dead_letter_topic: String::new()
    });
    harness.declare("q", &[], settings).await.unwrap();
    let time = v1::Header {
        name: DELIVER_AT_HEADER.to_owned(),
        value: Some(DELIVERY_TIME_MS.into()),
    };
    produce(&mut harness, "locked", Vec::new()).await;
    produce(&mut harness, "locked", Vec::new()).await;
    produce(&mut harness, "delayed", vec![time]).await;
    produce(&mut harness, "done", Vec::new()).await;
    let deliveries = harness.pull("q", 2).await;
    assert_eq!(delivered_offsets(&deliveries), [0, 3]);

    // When the last record returns, the first one's lock is old enough for the accept to store it.
    let mut request = acknowledge_request("q", &deliveries[1..], Release);
    request.acknowledgements[0].delay_ms = Some(LOCK_STORED_AFTER_MS);
    let response = harness.queues().acknowledge(request).await.unwrap();
    assert_eq!(response.into_inner().failures, []);
    harness.process("q", 1, Accept).await;

    harness.broker.stop().await.unwrap();
    copy(harness.dir.path(), &root.join(BROKER_DIR));
    fs::write(root.join(RECEIPT_FILE), &deliveries[0].receipt).unwrap();
}

pub(super) async fn verify(root: &Path) {
    let mut harness = Harness::start_on(copy_of(&root.join(BROKER_DIR)), &UNTIERED_SETTINGS).await;
    produce(&mut harness, "new", Vec::new()).await;
    assert_eq!(
        delivered_offsets(&harness.process("q", 1, Accept).await),
        [4]
    );
    let queue = harness.queue("q").await;
    let partition = &queue.partitions[0];
    assert_eq!(
        [partition.locked, partition.blocked, partition.delayed],
        [1, 1, 1]
    );

    let held = message!(Delivery {
        receipt: fs::read(root.join(RECEIPT_FILE)).unwrap()
    });
    harness.finish(&[held], Accept).await;
    assert_eq!(
        delivered_offsets(&harness.process("q", 1, Accept).await),
        [1]
    );
    harness.await_backlog("q", 1).await;
    harness.broker.stop().await.unwrap();
}
