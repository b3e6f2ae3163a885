//! Writes and verifies `standby`, the fixture's broker with a mirror of feature level 14.
//!
//! - `t` has a copied schema. It has missed a record, and its source was written after its promotion.
//! - `jobs` is still mirrored. It has a copied queue. A client has committed over a copied offset,
//!   so its group stores that offset as a [`Baseline`].
//! - `own` has no copy, because a local topic with a record has its name.

use std::path::Path;

use headwater_api_tests::mirror::{NAME, Sources, WAIT, everything, start_source};
use headwater_core::group::Baseline;
use headwater_core::metadata::{EventKind, SourceRegistry};
use headwater_core::schemas::SchemaId;
use headwater_proto::v1::{self, DeliveryOutcome::Accept};
use headwater_record::Offset;
use headwater_wait::observe;

use super::{UNTIERED_SETTINGS, copy, copy_of, describe, group_records, reversal, schema, topic};
use crate::Harness;

const BROKER_DIR: &str = "standby";
const PROMOTED_END: i64 = 3;

/// Also writes `reversed`, which is this mirror's source after a reversal. [`reversal`] verifies it.
pub(super) async fn write(root: &Path) {
    let back = Sources::empty();
    let (mut primary, forward) =
        start_source(&[&UNTIERED_SETTINGS[..], &[back.setting()]].concat()).await;
    let (mut standby, _) =
        start_source(&[&UNTIERED_SETTINGS[..], &[forward.setting()]].concat()).await;
    back.point_at(&standby);
    fill_primary(&mut primary).await;
    standby.create("own", 1).await;
    standby.produce("own", 0, &["local"]).await;
    standby.create_mirror(everything()).await.unwrap();
    WAIT.until("the uncopied topic is recorded", async || {
        let image = standby.broker.image();
        image.mirror(NAME).unwrap().uncopied_topics == ["own"]
    })
    .await;

    standby.await_offset("billing", 1).await;
    standby.commit_at("billing", "jobs", 2).await;
    WAIT.until("the queue is copied", async || {
        has_copied_start(&standby, standby.dir.path())
    })
    .await;
    miss_record(&mut primary, &mut standby).await;
    let promote = message!(PromoteMirrorRequest {
        name: NAME,
        topics: ["t".to_owned()],
        accept_loss: true
    });
    standby.mirrors().promote_mirror(promote).await.unwrap();
    primary.produce("t", 0, &["uncopied"]).await;
    await_event(&standby, EventKind::SourceWritten).await;

    reversal::write(root, primary, PROMOTED_END).await;
    standby.broker.stop().await.unwrap();
    copy(standby.dir.path(), &root.join(BROKER_DIR));
}

async fn fill_primary(primary: &mut Harness) {
    schema::register(primary).await;
    for name in ["t", "jobs", "own"] {
        primary.create(name, 1).await;
    }
    primary.produce("t", 0, &["copied"]).await;
    primary.produce("jobs", 0, &["done", "open"]).await;
    primary.declare_q_on("jobs").await;
    primary.process("q", 1, Accept).await;
    primary.commit_at("billing", "jobs", 1).await;
}

async fn miss_record(primary: &mut Harness, standby: &mut Harness) {
    await_records(standby, 1).await;
    standby.stop_copying_t().await;
    primary.produce("t", 0, &["missed", "shared"]).await;
    assert_eq!(primary.delete_before(2).await, None);
    let resume = message!(ResumeMirrorRequest { name: NAME });
    standby.mirrors().resume_mirror(resume).await.unwrap();
    await_event(standby, EventKind::RecordsMissed).await;
    await_records(standby, PROMOTED_END).await;
}

async fn await_records(standby: &mut Harness, end: i64) {
    WAIT.until("the records are copied", async || {
        observe(standby.committed_records("t", 0).await?, |records| {
            records.last().is_some_and(|it| it.offset == end - 1)
        })
    })
    .await;
}

async fn await_event(standby: &Harness, kind: EventKind) {
    WAIT.until("the event is recorded", async || {
        observe(standby.broker.image().recorded_findings(None), |findings| {
            findings.iter().any(|it| it.key.kind == kind)
        })
    })
    .await;
}

fn has_copied_start(standby: &Harness, data_dir: &Path) -> bool {
    let groups_topic = standby.broker.image().groups_topic().unwrap();
    group_records::read(data_dir, groups_topic)
        .filter_map(|it| it.queue_partition?.copied)
        .any(|it| it.offset == 1)
}

pub(super) async fn verify(root: &Path) {
    let stored = root.join(BROKER_DIR);
    let harness = Harness::start_on(copy_of(&stored), &UNTIERED_SETTINGS).await;
    let image = harness.broker.image();
    let findings = image.recorded_findings(Some(topic(&image, "t").id));
    let events = findings
        .iter()
        .map(|it| (it.key.kind, it.start.get(), it.end.map(Offset::get)));
    let mut events = Vec::from_iter(events);
    events.sort_unstable();
    let expected = [
        (EventKind::RecordsMissed, 1, Some(2)),
        (EventKind::SourceWritten, 3, Some(4)),
    ];
    assert_eq!(events, expected);

    let mirror = image.mirror(NAME).unwrap();
    assert_eq!(mirror.uncopied_topics, ["own"]);
    let source_registry = SourceRegistry {
        last_id: SchemaId(1),
        is_released: true,
    };
    assert_eq!(mirror.source_registry, Some(source_registry));
    schema::assert_registered(&image);
    let subject = image.schemas().subject(schema::SUBJECT).unwrap();
    assert_eq!(Some(&subject.copied_from), mirror.source_cluster.as_ref());

    harness.await_offset("billing", 2).await;
    let (_, offset) = &describe(&harness, "billing").await.offsets[0];
    assert_eq!(offset.baseline, Some(Baseline::at(Offset::new(1))));
    assert!(has_copied_start(&harness, &stored));
    harness.await_backlog("q", 1).await;
    harness.broker.stop().await.unwrap();
}
