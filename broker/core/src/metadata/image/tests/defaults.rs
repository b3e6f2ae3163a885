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
                   raise the level";
    check(&level_2(), |_| {}, "FEATURE_LEVEL_TOO_LOW", message);
}
