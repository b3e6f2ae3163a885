//! The progress that a mirror reports while a transaction stays open.

use super::*;

const TIMEOUT_MS: i32 = 900_000;

/// Starts a mirror whose source has three records. The second belongs to an open transaction.
async fn start_blocked(change: impl FnOnce(&mut Settings)) -> (Harness, Harness, Till, Sources) {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["before"]).await;
    let mut till = Till::with_timeout(&source, "till", TIMEOUT_MS)
        .await
        .unwrap();
    till.send(0, "open").await.unwrap();
    source.produce("t", 0, &["after"]).await;
    let settings = [KAFKA, sources.setting()];
    let copy = Harness::start_with_overrides(cluster::empty_dir(), &settings, change).await;
    copy.create_mirror(everything()).await.unwrap();
    copy.await_mirror("the stable records are copied", |it| {
        it.topics.iter().any(|it| it.lag == Some(2))
    })
    .await;
    (source, copy, till, sources)
}

#[tokio::test]
async fn a_blocked_copy_is_not_caught_up_and_clears_the_error_of_an_outage() {
    let (source, copy, _, _sources) = start_blocked(|_| {}).await;
    assert_eq!(copy.mirror().await.topics[0].caught_up_time_ms, None);

    let address = source.broker.kafka_address().unwrap().to_string();
    let source = source.restart(&[]).await;
    copy.await_mirror("the fetch fails", |it| !it.topics[0].error.is_empty())
        .await;
    let _source = source.restart(&[("listen.kafka", &address)]).await;
    let mirror = copy
        .await_mirror("the error ends", |it| {
            it.topics[0].error.is_empty() && it.topics[0].lag == Some(2)
        })
        .await;
    assert_eq!(mirror.topics[0].caught_up_time_ms, None);
}

#[tokio::test]
async fn exhaustive_an_open_transaction_is_a_finding_until_it_ends() {
    let shorten = |it: &mut Settings| it.mirror_timers.checkpoint_wait_ms_max = 2_000;
    let (_source, copy, mut till, _sources) = start_blocked(shorten).await;
    copy.await_problem("a transaction at offset 1 of the source is still open")
        .await;
    copy.await_mirror_finding(FindingReason::MirrorStalled)
        .await;
    till.end(COMMIT).await.unwrap();
    copy.await_mirror("it has caught up", |it| {
        it.problems.is_empty() && it.topics[0].caught_up_time_ms.is_some()
    })
    .await;
}
