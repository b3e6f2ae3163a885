//! Writes and verifies `reversed`, the former primary of the fixture's `standby`. A reversal has
//! replaced its topic `t`. Its mirror skips schemas and selects no topic yet, so the replaced topic
//! still exists.

use std::path::Path;

use headwater_api_tests::mirror::{NAME, WAIT, everything};
use headwater_proto::v1;
use headwater_record::Offset;
use headwater_wait::observe;

use super::{UNTIERED_SETTINGS, copy, copy_of, topic};
use crate::Harness;

const BROKER_DIR: &str = "reversed";

/// Takes the steps of `headwater mirror reverse` up to the replacement.
pub(super) async fn write(root: &Path, primary: Harness, promoted_end: i64) {
    let config = v1::MirrorConfig {
        exclude_topics: vec!["*".to_owned()],
        skip_schemas: true,
        ..everything()
    };
    primary.create_mirror(config).await.unwrap();
    WAIT.until("the mirror reaches its source", async || {
        let image = primary.broker.image();
        image.mirror(NAME).unwrap().source_cluster.is_some()
    })
    .await;
    primary.set_read_only(true).await.unwrap();

    let topic_id = topic(&primary.broker.image(), "t").id.to_string();
    let request = message!(PlanReversalRequest {
        topic_id: topic_id.clone(),
        promoted_ends: [promoted_end],
        config: everything()
    });
    let plan = WAIT.until("the ends are final", async || {
        let response = primary.mirrors().plan_reversal(request.clone()).await;
        observe(response.unwrap().into_inner(), |it| it.stopped)
    });
    let plan = plan.await;
    let replace = message!(ReplaceTopicRequest {
        name: NAME,
        topic_id,
        promoted_ends: [promoted_end],
        revision: plan.revision,
        saved: plan.partitions
    });
    primary.mirrors().replace_topic(replace).await.unwrap();
    primary.broker.stop().await.unwrap();
    copy(primary.dir.path(), &root.join(BROKER_DIR));
}

pub(super) async fn verify(root: &Path) {
    let mut harness = Harness::start_on(copy_of(&root.join(BROKER_DIR)), &UNTIERED_SETTINGS).await;
    let image = harness.broker.image();
    assert!(image.mirror(NAME).unwrap().config.skips_schemas);
    let successor = topic(&image, "t");
    assert!(successor.is_read_only);
    assert_eq!(harness.values("t", 0).await, [""; 0]);

    let replaced = image.predecessor(successor).unwrap();
    let replacement = replaced.replacement.as_ref().unwrap();
    assert_eq!(replacement.shared_ends, [Offset::new(3)]);
    let values = harness.values(replaced.name.as_str(), 0).await;
    assert_eq!(values, ["shared", "uncopied"]);
    harness.broker.stop().await.unwrap();
}
