//! A paused mirror with filters and a rate limit. It has one failed, one paused and one promoted
//! topic.

use headwater_api_tests::mirror::{NAME, everything};
use headwater_proto::v1::{self, MirrorState};

use crate::Harness;

/// The mirrored topics and their states, sorted by name.
const LINKS: [(&str, MirrorState); 3] = [
    ("failed", MirrorState::Failed),
    ("paused", MirrorState::Paused),
    ("promoted", MirrorState::Promoted),
];

fn config() -> v1::MirrorConfig {
    v1::MirrorConfig {
        exclude_topics: vec!["tmp-*".to_owned()],
        exclude_groups: vec!["test-*".to_owned()],
        principals: [("User:till".to_owned(), "shop/till".to_owned())].into(),
        bytes_per_second_max: 1 << 20,
        ..everything()
    }
}

fn has_final_states(mirror: &v1::Mirror) -> bool {
    let states = mirror
        .topics
        .iter()
        .map(|it| (&*it.source_topic, it.state()));
    states.eq(LINKS)
}

pub(super) async fn write(source: &mut Harness, harness: &Harness) {
    for (topic, _) in LINKS {
        source.create(topic, 1).await;
        source.produce(topic, 0, &[topic]).await;
    }
    harness.create_mirror(config()).await.unwrap();
    let has_copied = |mirror: &v1::Mirror| {
        let topics = mirror.topics.iter();
        let copied = topics.filter(|it| it.state() == MirrorState::Mirroring && it.lag == Some(0));
        copied.count() == LINKS.len()
    };
    harness.await_mirror("all is copied", has_copied).await;

    let mut mirrors = harness.mirrors();
    let promote = message!(PromoteMirrorRequest {
        name: NAME,
        topics: ["promoted".to_owned()],
        accept_loss: true
    });
    mirrors.promote_mirror(promote).await.unwrap();
    let pause = message!(PauseMirrorRequest {
        name: NAME,
        topics: ["paused".to_owned()]
    });
    mirrors.pause_mirror(pause).await.unwrap();
    let delete = message!(DeleteTopicRequest { name: "failed" });
    source.topics.delete_topic(delete).await.unwrap();
    source.create("failed", 1).await;
    harness.await_mirror("a link fails", has_final_states).await;
    let pause_all = message!(PauseMirrorRequest { name: NAME });
    mirrors.pause_mirror(pause_all).await.unwrap();
}

pub(super) async fn verify(harness: &mut Harness) {
    let mirror = harness.mirror().await;
    assert!(mirror.paused && has_final_states(&mirror), "{mirror:?}");
    assert_ne!(mirror.topics[0].error, "");
    assert_eq!(mirror.config, Some(config()));
    for (topic, state) in LINKS {
        assert_eq!(harness.values(topic, 0).await, [topic]);
        let (is_read_only, _) = harness.read_only(topic).await;
        assert_eq!(is_read_only, state != MirrorState::Promoted, "{topic}");
    }
}
