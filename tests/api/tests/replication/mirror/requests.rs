//! Read-only topics, invalid requests, and sources that cannot be used.

use super::*;

const POLICY_VIOLATION: i16 = 44;

/// Asserts that writes to the read-only topic are rejected. Returns the message of the gRPC error.
async fn assert_rejects_writes(harness: &mut Harness) -> String {
    let error = harness.try_produce(0, "x").await.unwrap_err();
    assert_eq!(reason(&error), "TOPIC_READ_ONLY");
    assert_eq!(harness.delete_before(1).await.unwrap(), "TOPIC_READ_ONLY");
    let mut client = kafka::Client::connect(harness).await;
    let results = kafka::produce(&mut client, "t", &[batch(&["x"]).bytes().clone()]).await;
    assert_eq!(results, [(POLICY_VIOLATION, -1)]);
    error.message().to_owned()
}

async fn check_read_only(start: impl AsyncFnOnce(&[(&str, &str)]) -> Harness) {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["a"]).await;
    let mut copy = start(&[sources.setting()]).await;
    copy.create("t", 1).await;
    copy.create_mirror(everything()).await.unwrap();
    await_equal(&mut source, &mut copy, "t", 0).await;
    assert!(
        assert_rejects_writes(&mut copy)
            .await
            .contains("mirror old")
    );
    assert_eq!(
        reason(&copy.set_read_only(false).await.unwrap_err()),
        "TOPIC_MIRRORED"
    );
    assert_eq!(copy.read_only("t").await, (true, NAME.to_owned()));

    let config = v1::MirrorConfig {
        exclude_topics: vec!["t".to_owned()],
        ..everything()
    };
    copy.mirrors()
        .update_mirror(message!(UpdateMirrorRequest { name: NAME, config }))
        .await
        .unwrap();
    assert_eq!(copy.read_only("t").await, (true, String::new()));
    assert_rejects_writes(&mut copy).await;
    copy.set_read_only(false).await.unwrap();
    let produced = WAIT.until("the leader accepts a record", async || {
        copy.try_produce(0, "b").await.ok()
    });
    assert_eq!(produced.await, 1);
}

#[tokio::test]
async fn a_read_only_topic_rejects_writes_on_both_protocols() {
    check_read_only(async |settings| Harness::start_with(&[settings, &[KAFKA]].concat()).await)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_only_topic_rejects_forwarded_writes() {
    check_read_only(async |settings| forwarding::start_with_settings(settings).await).await;
}

#[tokio::test]
async fn invalid_requests_name_their_field_and_keep_the_feature_level() {
    let sources = Sources::empty();
    let dir = fixtures::fixture("data-0.1");
    let mut harness = Harness::start_on(dir, &[sources.setting()]).await;
    harness.create("t", 1).await;
    let level = harness.broker.image().feature_level();
    let changed = |change: fn(&mut v1::MirrorConfig)| {
        let mut config = everything();
        change(&mut config);
        config
    };
    for (field, config) in [
        ("config.source", changed(|it| it.source = "../old".into())),
        (
            "config.include_topics",
            changed(|it| it.include_topics.clear()),
        ),
        (
            "config.exclude_groups",
            changed(|it| it.exclude_groups = vec!["g".into(); 1_001]),
        ),
        (
            "config.bytes_per_second_max",
            changed(|it| it.bytes_per_second_max = -1),
        ),
        ("config.copy_acls", changed(|it| it.copy_acls = true)),
    ] {
        let error = harness.create_mirror(config).await.unwrap_err();
        assert!(error.message().contains(field), "{error}");
    }
    let missing = harness
        .mirrors()
        .get_mirror(message!(GetMirrorRequest { name: NAME }))
        .await;
    assert_eq!(reason(&missing.unwrap_err()), "MIRROR_NOT_FOUND");
    harness.set_read_only(false).await.unwrap();
    assert_eq!(harness.broker.image().feature_level(), level);

    harness.create_mirror(everything()).await.unwrap();
    assert!(harness.broker.image().feature_level() > level);
    assert_eq!(
        reason(&harness.create_mirror(everything()).await.unwrap_err()),
        "MIRROR_EXISTS"
    );
    let mut mirrors = harness.mirrors();
    let long = "x".repeat(100_000);
    let config = changed(|it| it.copy_acls = true);
    for error in [
        mirrors
            .update_mirror(message!(UpdateMirrorRequest { name: NAME, config }))
            .await
            .err(),
        mirrors
            .get_mirror(message!(GetMirrorRequest { name: &long }))
            .await
            .err(),
        mirrors
            .pause_mirror(message!(PauseMirrorRequest {
                name: NAME,
                topics: [long]
            }))
            .await
            .err(),
        mirrors
            .verify_mirror(message!(VerifyMirrorRequest {
                name: NAME,
                partition: -1
            }))
            .await
            .err(),
    ] {
        assert_eq!(reason(&error.unwrap()), "INVALID_FIELD");
    }
}

#[tokio::test]
async fn a_mirror_needs_the_setting_and_waits_for_the_file_of_its_source() {
    let (mut source, _) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["a"]).await;
    let error = source.create_mirror(everything()).await.unwrap_err();
    assert!(error.message().contains("mirror.sources_dir"), "{error}");

    let sources = Sources::empty();
    let mut copy = start_copy(&sources, &[]).await;
    copy.await_problem("old.properties").await;
    sources.point_at(&copy);
    copy.await_problem("this cluster itself").await;
    sources.point_at(&source);
    await_equal(&mut source, &mut copy, "t", 0).await;

    let mut copy = copy.restart(&[]).await;
    copy.await_problem("has no mirror.sources_dir").await;
    copy.promote(true).await;
    assert_eq!(copy.produce("t", 0, &["b"]).await, 1);
}
