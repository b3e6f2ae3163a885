//! Cluster-wide topic defaults.

use super::*;
use crate::metadata::testing::{level_2, topic_defaults};

#[test]
fn the_latest_topic_defaults_apply() {
    let mut image = cluster(1);
    assert_eq!(image.topic_defaults(), None);
    let mut defaults = topic_defaults(3);
    let set = |defaults: &TopicDefaults| Command::SetTopicDefaults(defaults.clone());
    assert_eq!(image.apply(&set(&defaults)), Ok(Applied::TopicDefaultsSet));
    assert_eq!(image.topic_defaults(), Some(&defaults));
    assert_eq!(image.apply(&set(&defaults)), Ok(Applied::NoChange));
    defaults.config.retention_ms = Some(Retention::Unbounded);
    assert_eq!(image.apply(&set(&defaults)), Ok(Applied::TopicDefaultsSet));
    assert_eq!(image.topic_defaults(), Some(&defaults));
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
}

#[test]
fn defaults_out_of_bounds_or_of_a_higher_level_are_rejected_with_the_reason() {
    let check = |image: &Image, change: fn(&mut TopicDefaults), reason: &str, message: &str| {
        let mut defaults = topic_defaults(3);
        change(&mut defaults);
        let set = Command::SetTopicDefaults(defaults);
        assert_rejected(image, set, reason, message);
    };
    let image = cluster(1);
    let message = "partitions is \"0\"; give 1 to 10000";
    check(&image, |d| d.partition_count = 0, "INVALID_FIELD", message);
    let message = "segment_bytes is 1; give 65536 to 2147483647";
    let change = |d: &mut TopicDefaults| d.config.segment_bytes = Some(1);
    check(&image, change, "INVALID_CONFIG", message);
    let message = "this needs feature level 3, the cluster is at 2; upgrade every broker, then \
                   raise the level with `headwater cluster upgrade`";
    check(&level_2(), |_| {}, "FEATURE_LEVEL_TOO_LOW", message);
}

#[test]
fn a_setting_comes_from_the_topic_then_the_cluster_then_the_broker() {
    let mut image = cluster(3);
    let mut orders = create("orders", 1, 1);
    orders.config.segment_ms = Some(60_000);
    image.apply(&Command::CreateTopic(orders)).unwrap();
    let broker_defaults = EffectiveConfig {
        segment_bytes: 1 << 20,
        min_in_sync_replicas: 1,
        ..EffectiveConfig::default()
    };
    assert_eq!(image.default_config(&broker_defaults), broker_defaults);

    let mut defaults = topic_defaults(3);
    defaults.config.segment_ms = Some(120_000);
    image.apply(&Command::SetTopicDefaults(defaults)).unwrap();
    let expected = EffectiveConfig {
        segment_ms: 60_000,
        retention_ms: Retention::Bounded(86_400_000),
        // The default for three replicas.
        min_in_sync_replicas: 2,
        ..broker_defaults.clone()
    };
    let topic = image.topic(&name("orders")).unwrap();
    assert_eq!(image.effective_config(topic, &broker_defaults), expected);
}
