//! A verification reports the offsets that it could not compare, and stores a difference.

use std::process::Command;

use super::*;

async fn verify(copy: &Harness, partitions: &[(&str, i32)]) -> Vec<v1::VerifiedPartition> {
    let partitions = partitions
        .iter()
        .map(|&(topic, partition)| message!(SourcePartition { topic, partition }));
    let request = v1::VerifyMirrorRequest {
        name: NAME.to_owned(),
        partitions: partitions.collect(),
        ..Default::default()
    };
    let response = copy.mirrors().verify_mirror(request).await.unwrap();
    response.into_inner().partitions
}

/// Asserts that `t/0` has one range of uncompared offsets, and that a call for that partition alone
/// fails.
async fn assert_uncompared(copy: &Harness, offsets: std::ops::Range<i64>, cause: &str) {
    let request = message!(VerifyMirrorRequest {
        name: NAME,
        topic: "t"
    });
    let error = copy.mirrors().verify_mirror(request).await.unwrap_err();
    assert!(error.message().contains(cause), "{error}");
    let result = verify(copy, &[("t", 0)]).await.remove(0);
    let [gap] = &result.uncompared[..] else {
        panic!("{result:?}");
    };
    assert_eq!(gap.start_offset..gap.end_offset, offsets);
}

#[tokio::test]
async fn uncopied_and_missed_records_are_never_equal() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["a"]).await;
    let copy = start_copy(&sources, &[]).await;
    copy.stop_copying_t().await;
    source.produce("t", 0, &["b", "c"]).await;
    assert_uncompared(&copy, 1..3, "paused").await;

    let results = verify(&copy, &[("absent", 0), ("t", 1), ("t", 0)]).await;
    assert!(results[0].error().contains("no such topic"));
    assert!(results[1].error().contains("index"));
    assert_eq!(results[2].equal_records, 1);
    let request = v1::VerifyMirrorRequest {
        name: NAME.to_owned(),
        partitions: vec![v1::SourcePartition::default(); 101],
        ..Default::default()
    };
    let error = copy.mirrors().verify_mirror(request).await.unwrap_err();
    assert!(error.message().contains("at most 100"), "{error}");

    assert_eq!(source.delete_before(2).await, None);
    let resume = message!(ResumeMirrorRequest { name: NAME });
    copy.mirrors().resume_mirror(resume).await.unwrap();
    copy.await_mirror_finding(FindingReason::MirrorRecordsMissed)
        .await;
    assert_uncompared(&copy, 1..2, "before they were copied").await;
}

#[tokio::test]
async fn exhaustive_records_behind_an_open_transaction_are_compared_once_it_has_ended() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    let copy = start_copy(&sources, &[]).await;
    copy.await_state(MirrorState::Mirroring).await;
    let mut till = Till::with_timeout(&source, "till", 900_000).await.unwrap();
    till.send(0, "open").await.unwrap();
    source.produce("t", 0, &["after"]).await;
    assert_uncompared(&copy, 0..2, "open transaction").await;
    till.end(COMMIT).await.unwrap();
    assert_eq!(copy.verified_records(0).await, 2);
}

/// Both histories of the source end with the same record, which is all that a mirror checks.
async fn write_history(source: &mut Harness, value: &str) {
    let last = v1::Record {
        timestamp_ms: Some(1),
        ..record("last")
    };
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        records: [record(value), last]
    });
    source.producer.produce(request).await.unwrap();
}

#[tokio::test]
async fn a_difference_that_only_a_verification_finds_blocks_a_planned_promotion() {
    let (mut source, sources) = start_source(&[]).await;
    let address = source.broker.kafka_address().unwrap().to_string();
    let listen = [("listen.kafka", &*address)];
    source.create("t", 1).await;
    let Harness { dir, broker, .. } = source;
    broker.stop().await.unwrap();
    let backup = tempfile::tempdir().unwrap();
    let mut cp = Command::new("cp");
    cp.arg("-a").arg(dir.path().join(".")).arg(backup.path());
    assert!(cp.status().unwrap().success());

    let mut source = Harness::start_on(dir, &listen).await;
    write_history(&mut source, "lost").await;
    let copy = start_copy(&sources, &[]).await;
    copy.await_state(MirrorState::Mirroring).await;
    source.broker.stop().await.unwrap();
    let mut source = Harness::start_on(backup, &[]).await;
    write_history(&mut source, "other").await;
    let mut source = source.restart(&listen).await;
    source.produce("t", 0, &["later"]).await;
    let mirror = copy
        .await_mirror("the copy continues", |it| {
            it.topics[0].partitions[0].end_offset == Some(3)
        })
        .await;
    assert!(!mirror.topics[0].needs_verification);

    let results = verify(&copy, &[("t", 0)]).await;
    assert_eq!(results[0].difference_offset, Some(0));
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("partition t/0, offset 0"), "{blockers}");
}
