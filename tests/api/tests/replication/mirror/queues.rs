//! Queues follow their source, and skip no record.

use headwater_api_tests::queues::{delivered_values, receive_requests};
use headwater_proto::v1::DeliveryOutcome::{Accept, Reject};
use headwater_proto::v1::reset_offsets_request::To;
use headwater_proto::v1::{MirrorCoverage, MirrorSubject};

use super::*;

const JOBS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

/// Starts a source whose queue `q` has finished the first two of [`JOBS`] in the topic `t`.
pub(super) async fn start_with_queue() -> (Harness, Sources) {
    let (mut source, sources) = start_source(&[]).await;
    source.create_q(1).await;
    source.produce("t", 0, &JOBS).await;
    source.process("q", 2, Accept).await;
    (source, sources)
}

pub(super) async fn await_start(
    harness: &Harness,
    namespace: &str,
    queue: &str,
    start: i64,
) -> v1::Queue {
    WAIT.until(&format!("{queue} starts at {start}"), async || {
        let request = message!(GetQueueRequest { namespace, queue });
        let response = harness.queues().get_queue(request).await;
        let queue = response.map_err(|it| it.to_string())?.into_inner().queue;
        observe(queue.unwrap(), |it| {
            it.partitions.first().map(|it| it.start_offset) == Some(start)
        })
    })
    .await
}

async fn await_promotion(copy: &Harness) -> v1::PromoteMirrorResponse {
    WAIT.until("nothing blocks the promotion", async || {
        observe(copy.promote(false).await, |it| it.blockers.is_empty())
    })
    .await
}

async fn reset(harness: &Harness, to: v1::Position) {
    let request = message!(ResetOffsetsRequest {
        group: "q",
        to: To::Position(to)
    });
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    groups.reset_offsets(request).await.unwrap();
}

async fn redrive(harness: &Harness) -> i64 {
    let request = message!(RedriveRequest { queue: "q" });
    let response = harness.queues().redrive(request).await.unwrap();
    response.into_inner().redriven
}

async fn queue_items(copy: &Harness) -> Vec<(String, MirrorCoverage)> {
    let request = message!(GetMirrorRequest {
        name: NAME,
        take_inventory: true
    });
    let response = copy.mirrors().get_mirror(request).await.unwrap();
    let inventory = response.into_inner().mirror.unwrap().inventory.unwrap();
    let items = inventory.items.iter();
    let queues = items.filter(|it| it.subject() == MirrorSubject::Queue);
    queues.map(|it| (it.name.clone(), it.coverage())).collect()
}

#[tokio::test]
async fn a_switch_moves_a_queue_with_its_settings_dead_letters_and_redrives() {
    let (mut source, sources) = start_with_queue().await;
    source.process("q", 1, Reject).await;
    await_start(&source, "", "q", 3).await;
    assert_eq!(redrive(&source).await, 1);
    let mut copy = start_copy(&sources, &[]).await;
    let queue = await_start(&copy, "", "q", 3).await;
    assert_eq!(queue.settings, source.queue("q").await.settings);

    let held = source.pull("q", 1).await;
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("queue q still has workers"), "{blockers}");
    source.finish(&held, Accept).await;
    await_promotion(&copy).await;

    assert_eq!(redrive(&copy).await, 0);
    let rest = copy.process("q", 3, Reject).await;
    assert_eq!(delivered_values(&rest), ["e", "f", "c"]);
    copy.await_backlog("q", 0).await;
    assert_eq!(copy.values("q.dlq", 0).await, ["c", "e", "f", "c"]);
    assert_eq!(source.values("q.dlq", 0).await, ["c"]);
}

#[tokio::test]
async fn a_waiting_worker_blocks_a_planned_promotion() {
    let (source, sources) = start_with_queue().await;
    source.process("q", 4, Accept).await;
    let (sender, requests) = receive_requests("q", 1);
    let worker = source.queues().receive(requests).await.unwrap();
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 6).await;
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("queue q still has workers"), "{blockers}");
    drop((sender, worker));
    await_promotion(&copy).await;
}

#[tokio::test]
async fn a_copy_replaces_a_local_position_keeps_early_work_and_follows_a_reset() {
    let (source, sources) = start_with_queue().await;
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 2).await;
    reset(&copy, headwater_api_tests::offset(6)).await;
    await_start(&copy, "", "q", 2).await;

    let early = copy.pull("q", 3).await;
    copy.finish(&early[1..], Accept).await;
    source.process("q", 1, Accept).await;
    copy.finish(&early[..1], v1::DeliveryOutcome::Release).await;
    await_start(&copy, "", "q", 5).await;
    let copied = ("q".to_owned(), MirrorCoverage::Copied);
    assert_eq!(queue_items(&copy).await, [copied]);

    reset(&source, earliest()).await;
    await_start(&copy, "", "q", 0).await;
}

#[tokio::test]
async fn a_partition_in_which_the_source_has_not_started_is_delivered_from_its_start() {
    let (mut source, sources) = start_source(&[]).await;
    source.create("t", 1).await;
    source.produce("t", 0, &["old"]).await;
    let start = "latest".to_owned();
    let settings = message!(QueueSettings { start });
    source.declare("q", &["t"], settings).await.unwrap();
    source.change_field("partitions").await.unwrap();
    source.produce("t", 2, &["new"]).await;
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 1).await;
    drop(source);
    let warnings = copy.promote(true).await.warnings.concat();
    assert!(warnings.contains("queues"), "{warnings}");
    assert_eq!(copy.queue("q").await.backlog, Some(1));
    assert_eq!(delivered_values(&copy.pull("q", 1).await), ["new"]);
}

#[tokio::test]
async fn a_queue_that_cannot_be_copied_is_named_and_holds_up_no_other() {
    let (mut source, sources) = start_with_queue().await;
    source.create("shop/jobs", 1).await;
    source.produce("shop/jobs", 0, &["x"]).await;
    let request = message!(DeclareQueueRequest {
        namespace: "shop",
        queue: "q",
        topics: ["shop/jobs".to_owned()]
    });
    source.queues().declare_queue(request).await.unwrap();
    let mut copy = Harness::start_with(&[sources.setting()]).await;
    copy.create("local", 1).await;
    copy.commit_at("q", "local", 0).await;
    copy.create_mirror(everything()).await.unwrap();

    let queue = await_start(&copy, "shop", "q", 0).await;
    assert_eq!(queue.topics, ["shop/jobs"]);
    copy.await_problem("cannot copy queue q: a consumer group")
        .await;
    copy.await_state(MirrorState::Mirroring).await;
    let expected = [
        ("q".to_owned(), MirrorCoverage::Different),
        ("shop/q".to_owned(), MirrorCoverage::Copied),
    ];
    assert_eq!(queue_items(&copy).await, expected);
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("queue q"), "{blockers}");
}

#[tokio::test]
async fn a_queue_does_not_pass_a_dead_letter_that_is_not_copied() {
    let (source, sources) = start_with_queue().await;
    source
        .declare("control", &["t"], <_>::default())
        .await
        .unwrap();
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 2).await;
    let request = message!(PauseMirrorRequest {
        name: NAME,
        topics: ["q.dlq".to_owned()]
    });
    copy.mirrors().pause_mirror(request).await.unwrap();
    source.process("q", 1, Reject).await;
    await_start(&source, "", "q", 3).await;
    // The second change proves that a whole checkpoint has run since the dead letter.
    for start in [1, 2] {
        source.process("control", 1, Accept).await;
        await_start(&copy, "", "control", start).await;
    }
    assert_eq!(copy.queue("q").await.partitions[0].start_offset, 2);
}

#[tokio::test]
async fn a_local_dead_letter_topic_counts_only_if_it_accepts_dead_letters() {
    let (_source, sources) = start_with_queue().await;
    let mut copy = Harness::start_with(&[sources.setting()]).await;
    copy.create("q.dlq", 1).await;
    let mut config = everything();
    config.include_topics = vec!["t".to_owned()];
    copy.create_mirror(config).await.unwrap();
    await_start(&copy, "", "q", 2).await;
    WAIT.until("the topic blocks the promotion", async || {
        observe(copy.promote(false).await.blockers, |blockers| {
            let mut blockers = blockers.iter();
            blockers.any(|it| it.contains("errors.deadletterqueue.group.enable=true"))
        })
    })
    .await;
}

/// Truncates the topic `t` at offset 2, as a reversal does.
pub(super) async fn replace_at_2(old: &Harness, topic_id: &str) {
    old.set_read_only(true).await.unwrap();
    let idle = message!(MirrorConfig {
        source: NAME,
        include_topics: ["none".to_owned()]
    });
    old.create_mirror(idle).await.unwrap();
    WAIT.until("the topic is replaced", async || {
        let request = message!(PlanReversalRequest {
            topic_id,
            promoted_ends: [2],
            config: everything()
        });
        let plan = old
            .mirrors()
            .plan_reversal(request)
            .await
            .unwrap()
            .into_inner();
        let request = message!(ReplaceTopicRequest {
            name: NAME,
            topic_id,
            promoted_ends: [2],
            revision: plan.revision,
            saved: plan.partitions
        });
        let replaced = old.mirrors().replace_topic(request).await;
        replaced.map_err(|it| it.to_string())
    })
    .await;
    old.delete_mirror().await;
}

#[tokio::test]
async fn after_a_reversal_no_queue_skips_the_records_that_replace_uncopied_ones() {
    let new_sources = Sources::empty();
    let (mut old, old_sources) = start_source(&[new_sources.setting()]).await;
    let topic_id = old.create("t", 1).await.topic_id;
    old.declare_q().await;
    old.declare("own", &["t"], <_>::default()).await.unwrap();
    old.produce("t", 0, &["a", "b"]).await;
    let mut new = Harness::start_with(&[KAFKA, old_sources.setting()]).await;
    new_sources.point_at(&new);
    let config = v1::MirrorConfig {
        exclude_groups: vec!["own".to_owned()],
        ..everything()
    };
    new.create_mirror(config).await.unwrap();
    await_start(&new, "", "q", 0).await;
    new.promote(true).await;
    new.delete_mirror().await;
    old.produce("t", 0, &["lost", "lost"]).await;
    old.process("q", 4, Accept).await;
    old.process("own", 4, Accept).await;
    new.produce("t", 0, &["c", "d", "e"]).await;
    new.process("q", 1, Accept).await;

    replace_at_2(&old, &topic_id).await;
    let config = v1::MirrorConfig {
        include_topics: vec!["t".to_owned()],
        ..everything()
    };
    old.create_mirror(config).await.unwrap();
    await_start(&old, "", "q", 1).await;
    assert_eq!(old.queue("own").await.topics, ["default/t"]);
    assert_eq!(delivered_values(&old.pull("own", 3).await), ["c", "d", "e"]);
    assert_eq!(
        delivered_values(&old.pull("q", 4).await),
        ["b", "c", "d", "e"]
    );
}

#[tokio::test]
async fn a_failover_before_a_reversals_first_checkpoint_keeps_the_positions() {
    let (mut new, sources) = start_source(&[]).await;
    new.create("t", 1).await;
    let mut old = Harness::start_with(&[sources.setting()]).await;
    let topic_id = old.create("t", 1).await.topic_id;
    old.declare_q().await;
    old.produce("t", 0, &["a", "b", "lost"]).await;
    old.process("q", 3, Accept).await;
    old.commit_at("g", "t", 3).await;
    // The successor of a compacted topic starts empty, so it ends below the shared end.
    let config = message!(TopicConfig {
        cleanup_policy: v1::CleanupPolicy::Compact as i32
    });
    let topic = message!(Topic { name: "t", config });
    let paths = vec!["config.cleanup_policy".to_owned()];
    let update_mask = prost_types::FieldMask { paths };
    let request = message!(UpdateTopicRequest { topic, update_mask });
    old.topics.update_topic(request).await.unwrap();
    replace_at_2(&old, &topic_id).await;
    // An open transaction keeps the first copy from ending.
    let mut till = Till::start(&new, "till").await;
    till.send(0, "open").await.unwrap();
    old.create_mirror(everything()).await.unwrap();
    old.await_mirror("the copy waits for the transaction", |it| {
        it.topics.iter().any(|it| it.lag == Some(1))
    })
    .await;
    assert_eq!(old.promote(true).await.blockers, [""; 0]);

    let mut writer = Till::start(&old, "writer").await;
    writer.write("next", COMMIT).await;
    let request = message!(FetchOffsetsRequest { group: "g" });
    let mut groups = GroupServiceClient::new(old.channel.clone());
    let offsets = groups.fetch_offsets(request).await.unwrap().into_inner();
    let offset = offsets.offsets.iter().find(|it| it.topic == "default/t");
    assert_eq!(offset.map(|it| it.offset), Some(0));
    assert_eq!(delivered_values(&old.pull("q", 1).await), ["next"]);
}

async fn delete_q(harness: &Harness) {
    let request = message!(DeleteQueueRequest { queue: "q" });
    harness.queues().delete_queue(request).await.unwrap();
}

#[tokio::test]
async fn a_deleted_queue_blocks_and_a_recreated_one_redrives_from_the_first_dead_letter() {
    let (source, sources) = start_with_queue().await;
    source.process("q", 1, Reject).await;
    await_start(&source, "", "q", 3).await;
    assert_eq!(redrive(&source).await, 1);
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 3).await;

    delete_q(&source).await;
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("queue q was deleted"), "{blockers}");
    source.declare_q().await;
    await_promotion(&copy).await;
    assert_eq!(redrive(&copy).await, 1);
}

#[tokio::test]
async fn a_failover_names_each_queue_with_its_position() {
    let (source, sources) = start_with_queue().await;
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 2).await;
    drop(source);
    let warnings = copy.promote(true).await.warnings.concat();
    assert!(warnings.contains("resumes t/0 at 2"), "{warnings}");
}
