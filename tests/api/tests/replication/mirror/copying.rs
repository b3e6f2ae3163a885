//! Records, settings and group offsets follow the source.

use super::*;

#[tokio::test]
async fn records_and_offsets_follow_the_source_across_a_restart() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 2).await;
    source.produce("t", 0, &["a", "b", "c"]).await;
    source.produce("t", 1, &["x"]).await;
    for group in ["follows", "moved/early"] {
        source.commit_at(group, "t", 1).await;
    }
    let mut copy = start_copy(&sources, &[]).await;
    let mirror = copy.await_state(MirrorState::Mirroring).await;
    assert_eq!(mirror.config, Some(everything()));
    assert_eq!(
        mirror.source_cluster_id,
        source.broker.facade().kafka_cluster_id()
    );
    let ends = mirror.topics[0].partitions.iter().map(|it| it.end_offset);
    assert_eq!(Vec::from_iter(ends), [Some(3), Some(1)]);
    let copied = copy.await_offset("moved/early", 1).await;
    assert_eq!((copied.leader_epoch, &*copied.metadata), (None, "note"));
    copy.commit_at("moved/early", "t", 2).await;

    await_equal(&mut source, &mut copy, "t", 1).await;
    let mut copy = copy.restart(&[sources.setting()]).await;
    source.produce("t", 0, &["d"]).await;
    for group in ["moved/early", "follows"] {
        source.commit_at(group, "t", 4).await;
    }
    copy.await_offset("follows", 4).await;
    copy.await_mirror("the group is reported", |it| {
        it.problems.iter().any(|it| it.contains("moved/early"))
    })
    .await;
    copy.await_offset("moved/early", 2).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    assert_eq!(copy.verified_records(0).await, 4);

    copy.await_samples(&["mirror_lag_offsets{mirror=\"old\"} 0"])
        .await;
    copy.delete_mirror().await;
    assert_eq!(copy.read_only("t").await, (true, String::new()));
    WAIT.until("its series end", async || {
        !copy.scrape().await.contains("mirror=")
    })
    .await;
}

#[tokio::test]
async fn effective_settings_new_partitions_and_new_topics_are_copied() {
    let (mut source, sources) = start_source(&[("topics.retention_time", "forever")]).await;
    source.create("t", 1).await;
    let mut copy = start_copy(&sources, &[]).await;
    let settings = async |harness: &mut Harness| {
        let response = harness
            .topics
            .get_topic(message!(GetTopicRequest { name: "t" }))
            .await;
        let topic = response.ok()?.into_inner().topic?;
        Some((topic.partitions, topic.effective_config?.retention_ms?))
    };
    let first = WAIT
        .until("the topic exists", async || settings(&mut copy).await)
        .await;
    assert_eq!(first, (1, -1));
    for path in ["partitions", "config.retention_ms"] {
        assert_eq!(
            reason(&copy.change_field(path).await.unwrap_err()),
            "TOPIC_MIRRORED"
        );
        source.change_field(path).await.unwrap();
    }
    copy.change_field("config.segment_ms").await.unwrap();
    source.create("later", 1).await;
    for (topic, partition) in [("t", 2), ("later", 0)] {
        source.produce(topic, partition, &["a"]).await;
        await_equal(&mut source, &mut copy, topic, partition).await;
    }
    WAIT.until("the settings follow", async || {
        observe(settings(&mut copy).await, |it| *it == Some((3, 86_400_000)))
    })
    .await;
}

#[tokio::test]
async fn the_log_start_follows_and_missed_records_are_a_finding() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["a", "b", "c", "d"]).await;
    assert_eq!(source.delete_before(1).await, None);
    let mut copy = start_copy(&sources, &[]).await;
    assert_eq!(
        offsets_of(&await_equal(&mut source, &mut copy, "t", 0).await),
        [1, 2, 3]
    );
    source.delete_before(3).await;
    assert_eq!(
        offsets_of(&await_equal(&mut source, &mut copy, "t", 0).await),
        [3]
    );
    copy.await_state(MirrorState::Mirroring).await;
    assert!(!has_finding(&copy, FindingReason::MirrorRecordsMissed));

    copy.stop_copying_t().await;
    assert_eq!(
        copy.await_state(MirrorState::Paused).await.topics[0].lag,
        None
    );
    source.produce("t", 0, &["missed", "f"]).await;
    source.delete_before(5).await;
    copy.mirrors()
        .resume_mirror(message!(ResumeMirrorRequest { name: NAME }))
        .await
        .unwrap();
    assert_eq!(
        offsets_of(&await_equal(&mut source, &mut copy, "t", 0).await),
        [5]
    );
    copy.await_mirror_finding(FindingReason::MirrorRecordsMissed)
        .await;
}

#[tokio::test]
async fn a_compacted_topic_keeps_its_gaps_and_compacts_in_the_copy_too() {
    let settings = [
        ("compaction.check_interval", "100ms"),
        ("storage.retention_check_interval", "200ms"),
    ];
    let (mut source, sources) = start_source(&settings).await;
    let config = message!(TopicConfig {
        cleanup_policy: v1::CleanupPolicy::Compact as i32,
        max_compaction_lag_ms: 1_i64
    });
    source.create_with("t", 1, config).await.unwrap();
    let write = async |source: &mut Harness, keys: &[&'static str], kept: &[i64]| {
        super::in_doubt::write_keys(source, keys).await;
        WAIT.until("the source compacts", async || {
            observe(offsets_of(&source.committed_records("t", 0).await?), |it| {
                it == kept
            })
        })
        .await;
    };
    write(&mut source, &["fig"], &[0]).await;
    write(&mut source, &["pear", "fig", "plum", "fig"], &[1, 3, 4]).await;
    let mut copy = start_copy(&sources, &settings).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    write(&mut source, &["pear"], &[3, 4, 5]).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    assert_eq!(copy.verified_records(0).await, 3);
}

#[tokio::test]
async fn only_committed_records_are_copied_and_local_producers_are_no_duplicates() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    let mut till = Till::start(&source, "till").await;
    till.write("aborted", ABORT).await;
    till.write("first", COMMIT).await;
    till.send(0, "open").await.unwrap();
    till.add_offset(3).await;
    let mut copy = start_copy(&sources, &[]).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    assert_eq!(
        copy.read_with(0, v1::Isolation::Uncommitted).await,
        ["first"]
    );
    let mut local = Till::start(&copy, "till").await;
    assert_eq!(
        reason(&local.send(0, "early").await.unwrap_err()),
        "TOPIC_READ_ONLY"
    );

    till.end(COMMIT).await.unwrap();
    copy.await_offset("billing", 3).await;
    assert_eq!(
        offsets_of(&await_equal(&mut source, &mut copy, "t", 0).await),
        [2, 4]
    );
    assert_eq!(copy.verified_records(0).await, 2);
    copy.promote(true).await;
    local.write("own", COMMIT).await;
    assert_eq!(
        copy.read_with(0, v1::Isolation::Uncommitted).await,
        ["first", "open", "own"]
    );
}

#[tokio::test]
async fn a_copy_is_tiered_and_is_verified_and_continued_from_its_tier() {
    let (mut source, sources) = start_source(&tier::FS).await;
    source
        .create_with("t", 1, tier::small_segments())
        .await
        .unwrap();
    let value = "x".repeat(10_000);
    for _ in 0..20 {
        source.produce("t", 0, &[&value]).await;
    }
    source.settle("t").await;
    let settings = [
        &tier::FS[..],
        &[sources.setting(), ("tier.recovery_point", "10s")],
    ]
    .concat();
    let mut copy = Harness::start_with(&settings).await;
    // Create the topic first, with settings that move even its last segment from the disk to the
    // tier. The mirror takes over an existing empty topic, and keeps these settings.
    let config = tier::small_segments();
    copy.create_with("t", 1, config).await.unwrap();
    copy.create_mirror(everything()).await.unwrap();
    await_equal(&mut source, &mut copy, "t", 0).await;
    WAIT.until("only the tier has records", async || {
        observe(copy.settle("t").await, |it| it[0].local_bytes == 0)
    })
    .await;

    let mut copy = copy.restart(&settings).await;
    source.produce("t", 0, &["new"]).await;
    source.delete_before(8).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    assert_eq!(copy.verified_records(0).await, 13);
}

#[tokio::test]
async fn a_recreated_source_fails_the_topic_until_the_copy_is_deleted() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["same"]).await;
    let mut copy = start_copy(&sources, &[]).await;
    await_equal(&mut source, &mut copy, "t", 0).await;
    let delete = message!(DeleteTopicRequest { name: "t" });
    source.topics.delete_topic(delete.clone()).await.unwrap();
    source.create("t", 1).await;
    source.produce("t", 0, &["same", "other"]).await;

    let failed = copy.await_state(MirrorState::Failed).await;
    assert!(failed.topics[0].error.contains("recreated"), "{failed:?}");
    assert!(has_finding(&copy, FindingReason::MirrorTopicFailed));
    assert_eq!(copy.promote(false).await.blockers.len(), 1);
    assert_eq!(copy.values("t", 0).await, ["same"]);

    copy.topics.delete_topic(delete).await.unwrap();
    assert_eq!(await_equal(&mut source, &mut copy, "t", 0).await.len(), 2);
    assert!(!has_finding(&copy, FindingReason::MirrorTopicFailed));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_brokers_continue_without_the_quorums_leader() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 3).await;
    let dirs = (0..3).map(|_| cluster::empty_dir()).collect();
    let mut brokers = cluster::start_with(dirs, &[sources.setting()]).await;
    brokers[1].create_mirror(everything()).await.unwrap();
    for count in 1..=2 {
        if count == 2 {
            let leader = brokers
                .iter()
                .position(|it| it.broker.metadata().leadership().is_quorum_leader);
            brokers.remove(leader.unwrap()).broker.stop().await.unwrap();
        }
        for partition in 0..3 {
            source.produce("t", partition, &["a"]).await;
        }
        // Use several groups, so that they have different coordinators.
        let groups = ["a", "b", "c", "d"];
        for group in groups {
            source.commit_at(group, "t", count).await;
        }
        for group in groups {
            brokers[0].await_offset(group, count).await;
        }
        for partition in 0..3 {
            assert_eq!(brokers[0].verified_records(partition).await, count);
        }
    }
    assert_eq!(brokers[1].promote(false).await.blockers, [""; 0]);
    for partition in 0..3 {
        let produced = WAIT.until("the leader accepts a record", async || {
            brokers[0].try_produce(partition, "own").await.ok()
        });
        assert_eq!(produced.await, 2);
    }
}
