//! Copies that have the same end offset as their source, but differ from it because of compaction.

use std::process::Command;

use super::*;

const COMPACTS: [(&str, &str); 2] = [
    ("compaction.check_interval", "100ms"),
    ("storage.retention_check_interval", "200ms"),
];

async fn create_compacted(source: &mut Harness) {
    let config = message!(TopicConfig {
        cleanup_policy: v1::CleanupPolicy::Compact as i32,
        max_compaction_lag_ms: 1_i64
    });
    source.create_with("t", 1, config).await.unwrap();
}

pub(super) async fn write_keys(source: &mut Harness, keys: &[&'static str]) {
    let records = Vec::from_iter(keys.iter().map(|&key| v1::Record {
        key: Some(key.into()),
        ..record("v")
    }));
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        records
    });
    source.producer.produce(request).await.unwrap();
}

async fn await_offsets(harness: &mut Harness, kept: &[i64]) {
    WAIT.until("the log has these offsets", async || {
        let records = harness.committed_records("t", 0).await?;
        observe(offsets_of(&records), |it| it == kept)
    })
    .await;
}

async fn assert_promotion_is_blocked(copy: &Harness) {
    let promotion = copy.promote(false).await;
    assert!(
        promotion
            .blockers
            .concat()
            .contains("partition t/0, offset"),
        "{promotion:?}"
    );
    assert!(promotion.topics[0].needs_verification);
    assert_eq!(promotion.topics[0].state(), MirrorState::Mirroring);
}

#[tokio::test]
async fn a_copy_that_compacted_records_which_the_source_keeps_blocks_a_planned_promotion() {
    let (mut source, sources) = start_source(&[("compaction.check_interval", "1h")]).await;
    create_compacted(&mut source).await;
    let mut copy = start_copy(&sources, &COMPACTS).await;
    copy.await_state(MirrorState::Mirroring).await;
    write_keys(&mut source, &["fig", "pear", "pear"]).await;
    await_offsets(&mut copy, &[0, 2]).await;

    let config = message!(TopicConfig {
        cleanup_policy: v1::CleanupPolicy::Delete as i32
    });
    let topic = message!(Topic { name: "t", config });
    let update_mask = prost_types::FieldMask {
        paths: vec!["config.cleanup_policy".to_owned()],
    };
    let request = message!(UpdateTopicRequest { topic, update_mask });
    source.topics.update_topic(request).await.unwrap();
    await_offsets(&mut source, &[0, 1, 2]).await;
    assert_promotion_is_blocked(&copy).await;
}

#[tokio::test]
async fn a_divergence_that_compaction_hides_blocks_a_planned_promotion() {
    let (mut source, sources) = start_source(&[]).await;
    let address = source.broker.kafka_address().unwrap().to_string();
    let listen = [("listen.kafka", &*address)];
    create_compacted(&mut source).await;
    write_keys(&mut source, &["fig"]).await;
    let Harness { dir, broker, .. } = source;
    broker.stop().await.unwrap();
    let backup = tempfile::tempdir().unwrap();
    let copied = Command::new("cp")
        .arg("-a")
        .arg(dir.path().join("."))
        .arg(backup.path())
        .status();
    assert!(copied.unwrap().success());

    let mut source = Harness::start_on(dir, &listen).await;
    write_keys(&mut source, &["lost", "pear"]).await;
    let mut copy = start_copy(&sources, &[]).await;
    copy.await_state(MirrorState::Mirroring).await;
    source.broker.stop().await.unwrap();

    // Start the source from its backup, out of the mirror's reach. It writes different records at
    // two offsets that the mirror has already copied. Compaction then removes the source's record
    // at the copy's last offset.
    let mut source = Harness::start_on(backup, &COMPACTS).await;
    write_keys(&mut source, &["other", "plum", "plum"]).await;
    await_offsets(&mut source, &[0, 1, 3]).await;
    let _source = source.restart(&listen).await;
    await_offsets(&mut copy, &[0, 1, 2, 3]).await;
    assert_promotion_is_blocked(&copy).await;
}
