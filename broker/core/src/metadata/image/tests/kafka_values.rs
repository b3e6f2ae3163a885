//! Topics with the settings and names of feature level 8.

use super::*;
use crate::limits::{KAFKA_LONG_VALUES_BYTES_MAX, NAME_BYTES_MAX};
use crate::metadata::testing::level_2;

fn create_with_setting(topic: &str, number: u128, key: &str, value: &str) -> CreateTopic {
    let mut create = create(topic, number, 1);
    create.config.set_kafka(key, value).unwrap();
    create
}

#[test]
fn kafka_values_and_long_names_need_their_feature_level() {
    let image = level_2();
    assert!(!image.supports_feature_level(KAFKA_LEVEL));
    let hinted = create_with_setting("t", 9, "compression.type", "lz4");
    let long = create(&"n".repeat(NAME_BYTES_MAX), 9, 1);
    assert!(!image.supports_topic_name(&long.name));
    assert!(image.supports_topic_name(&name("t")));
    let with_factor = update(&image, "payments", |update| {
        update.replication_factor = Some(1);
        update.config = hinted.config.clone();
    });
    let message = "this needs feature level 8, the cluster is at 2; upgrade every broker, then \
                   raise the level with `headwater cluster upgrade`";
    for command in [
        Command::CreateTopic(hinted),
        Command::CreateTopic(long),
        with_factor,
    ] {
        assert_rejected(&image, command, "FEATURE_LEVEL_TOO_LOW", message);
    }
}

#[test]
fn a_long_name_is_accepted_only_in_the_default_namespace() {
    let mut image = cluster(1);
    let long = create(&"n".repeat(NAME_BYTES_MAX), 1, 1);
    assert!(image.supports_topic_name(&long.name));
    let qualified = Command::CreateTopic(CreateTopic {
        default_namespace: "shop".to_owned(),
        ..long.clone()
    });
    let error = image.apply(&qualified).unwrap_err();
    assert_eq!(error.reason().name(), "INVALID_FIELD");
    image.apply(&Command::CreateTopic(long)).unwrap();
}

#[test]
fn a_minimum_isr_from_a_kafka_client_follows_the_replication_factor() {
    let mut image = cluster(3);
    let mut create = create_with_setting("t", 1, "min.insync.replicas", "2");
    create.replication_factor = Some(1);
    image.apply(&Command::CreateTopic(create)).unwrap();
    for (factor, expected) in [(1, 1), (3, 2), (1, 1)] {
        let change = update(&image, "t", |it| it.replication_factor = Some(factor));
        image.apply(&change).unwrap();
        assert_eq!(image.topic(&name("t")).unwrap().min_in_sync(), expected);
    }
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
}

#[test]
fn long_values_are_bounded_over_all_topics() {
    let mut image = cluster(1);
    let list = "0:1,".repeat(8_000);
    let create = |number: usize, list: &str| {
        let key = "leader.replication.throttled.replicas";
        Command::CreateTopic(create_with_setting(
            &format!("t{number}"),
            number as u128,
            key,
            list,
        ))
    };
    let count = KAFKA_LONG_VALUES_BYTES_MAX / list.len();
    for number in 0..count {
        image.apply(&create(number, &list)).unwrap();
    }
    let error = image.apply(&create(count, &list)).unwrap_err();
    assert!(matches!(error, Rejected::LimitExceeded { .. }), "{error}");
    let remainder = &list[..KAFKA_LONG_VALUES_BYTES_MAX % list.len()];
    image.apply(&create(count, remainder)).unwrap();
    let grow = update(&image, "t0", |update| update.partition_count = Some(2));
    image.apply(&grow).unwrap();
}

#[test]
fn the_keys_of_kafka_4_4_need_level_13_unless_they_have_their_default() {
    let mut image = cluster(1);
    for (value, level) in [("0", 1), ("5", 13)] {
        let mut create = create_with_setting("t", 9, "remote.copy.lag.ms", value);
        create.config.kafka.drop_recent_defaults();
        let mut command = Command::CreateTopic(create);
        for current in [10, 12] {
            image.feature_level = current;
            assert_eq!(image.adapt_topic_command(&mut command), Ok(level));
            assert_eq!(image.clone().apply(&command).is_ok(), level == 1);
        }
    }
}
