//! Writes and verifies `loss`, the fixture's broker after a power failure. Two topics may have lost
//! records. That has aborted a commit in `t`, and an administrator has cleared the finding of
//! `cleared`. In `jobs`, a record was deleted on request.

use std::path::Path;

use headwater_api_tests::cluster::broker_id;
use headwater_api_tests::gaps::{await_gaps, simulate_power_failure};
use headwater_api_tests::transactions::{ABORT, COMMIT, Till, retry};
use headwater_core::metadata::EventKind;
use headwater_proto::v1;
use headwater_proto::v1::transaction_service_client::TransactionServiceClient;
use headwater_wait::{Wait, observe};

use super::{UNTIERED_SETTINGS, copy, copy_of, group_records, now_ms, topic};
use crate::Harness;

const WAIT: Wait = Wait::seconds(60).every_ms(20);
const BROKER_DIR: &str = "loss";
const TRANSACTIONAL_ID: &str = "till";
/// Outlasts the writer.
const TRANSACTION_TIMEOUT_MS: i32 = 600_000;

pub(super) async fn write(root: &Path) {
    let mut harness = Harness::start_with(&UNTIERED_SETTINGS).await;
    harness.create("jobs", 1).await;
    harness.produce("jobs", 0, &["deleted", "kept"]).await;
    harness.delete_jobs_before(1).await;
    let unsynced = message!(TopicConfig {
        durability: v1::Durability::Replicated as i32
    });
    for name in ["t", "cleared"] {
        harness.create_with(name, 1, unsynced).await.unwrap();
    }
    harness.produce("cleared", 0, &["in doubt"]).await;
    let till = Till::with_timeout(&harness, TRANSACTIONAL_ID, TRANSACTION_TIMEOUT_MS);
    let mut till = till.await.unwrap();
    till.send(0, "in doubt").await.unwrap();
    let broker = broker_id(&harness);
    harness.broker.stop().await.unwrap();
    simulate_power_failure(harness.dir.path(), broker, now_ms());

    let mut harness = Harness::start_on(harness.dir, &UNTIERED_SETTINGS).await;
    WAIT.until("both losses are recorded", async || {
        observe(harness.broker.image().recorded_findings(None), |it| {
            it.len() == 2
        })
    })
    .await;
    await_gaps(&harness.broker).await;
    till.channel = harness.channel.clone();
    assert_eq!(till.end(COMMIT).await.unwrap(), ABORT);
    let clear = message!(ClearFindingsRequest {
        revision: harness.broker.image().revision().0 as i64,
        topic: "cleared"
    });
    let response = harness.cluster.clear_findings(clear).await.unwrap();
    assert_eq!(response.into_inner().selected_count, 1);
    harness.broker.stop().await.unwrap();
    copy(harness.dir.path(), &root.join(BROKER_DIR));
}

pub(super) async fn verify(root: &Path) {
    let stored = root.join(BROKER_DIR);
    let mut harness = Harness::start_on(copy_of(&stored), &UNTIERED_SETTINGS).await;
    let image = harness.broker.image();
    for (name, kinds) in [("t", &[EventKind::Loss][..]), ("cleared", &[])] {
        let topic = topic(&image, name);
        assert_eq!(topic.partitions[0].gaps().count(), 1, "{name}");
        let findings = image.recorded_findings(Some(topic.id));
        assert_eq!(Vec::from_iter(findings.iter().map(|it| it.key.kind)), kinds);
    }
    let bounds = topic(&image, "jobs").partitions[0].bounds.as_deref();
    assert_eq!(bounds.unwrap().deleted_end.get(), 1);
    assert_eq!(harness.values("jobs", 0).await, ["kept"]);
    verify_transaction(&harness, &stored).await;
    harness.broker.stop().await.unwrap();
}

async fn verify_transaction(harness: &Harness, stored: &Path) {
    let groups_topic = harness.broker.image().groups_topic().unwrap();
    let mut states =
        group_records::read(stored, groups_topic).filter_map(|it| it.transaction?.state);
    let decision = states.find(|it| it.has_lost_records).unwrap();
    assert!(decision.participants[0].loss_epoch.is_some());

    // A repeated commit fails with an error unless the coordinator knows the reason for the abort.
    let producer = decision.previous_producer.unwrap();
    let commit = message!(EndTransactionRequest {
        transactional_id: TRANSACTIONAL_ID,
        producer: message!(Producer {
            id: producer.id,
            epoch: producer.epoch
        }),
        outcome: COMMIT
    });
    let response = retry(async || {
        let mut client = TransactionServiceClient::new(harness.channel.clone());
        client.end_transaction(commit.clone()).await
    });
    assert_eq!(response.await.unwrap().outcome(), ABORT);
}
