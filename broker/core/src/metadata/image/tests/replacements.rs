//! Replacing a topic, and deleting the replaced one.

use headwater_record::Offset;

use crate::group::Topology;
use crate::ids::Revision;
use crate::metadata::testing::*;
use crate::metadata::wire::{Outcome, decode_command, encode_command};
use crate::metadata::{
    Command, CopyPhase, DeleteTopic, Image, LinkState, MirrorChange, ReplaceTopic, Replacement,
};
use crate::security::{
    ChangeSecurity, Owner, PrincipalChange, PrincipalName, QuotaKind, SecurityChange,
};

fn set_read_only(is_read_only: bool) -> Command {
    Command::SetReadOnly {
        id: topic_id(1),
        is_read_only,
    }
}

/// Returns a cluster with a mirror, and the read-only topic `orders` with three partitions.
fn stopped() -> Image {
    let mut image = cluster(1);
    let mirror = Command::CreateMirror {
        name: "old".into(),
        config: mirror_config(),
    };
    let topic = Command::CreateTopic(create("orders", 1, 3));
    for command in [mirror, topic, set_read_only(true)] {
        image.apply(&command).unwrap();
    }
    image
}

fn replace(image: &Image, change: impl FnOnce(&mut ReplaceTopic)) -> Command {
    let mut replace = ReplaceTopic {
        id: topic_id(1),
        expected_revision: image.topic_by_id(topic_id(1)).unwrap().revision,
        replacement: Replacement {
            successor: topic_id(2),
            shared_ends: vec![Offset::new(5); 2],
        },
        default_namespace: "default".into(),
        create_time_ms: 1,
    };
    change(&mut replace);
    change_mirror(image, MirrorChange::ReplaceTopic(replace))
}

fn delete_replaced(image: &Image) -> Command {
    let delete = DeleteTopic {
        id: topic_id(1),
        tiered: false,
    };
    change_mirror(image, MirrorChange::DeleteReplaced(delete))
}

fn link_successor(image: &mut Image, phase: CopyPhase) {
    let mut link = link(LinkState::Mirroring);
    link.phase = phase;
    let updates = vec![image.topic(&name("orders")).unwrap().link_update(link)];
    let command = change_mirror(image, MirrorChange::SetLinks { updates });
    image.apply(&command).unwrap();
}

#[test]
fn a_rename_makes_no_produce_cursor_invalid() {
    use crate::produce::CursorMismatch::{StaleImage, TopicGone};
    use crate::produce::ProduceCursor;
    let before = stopped();
    let mut after = before.clone();
    after.apply(&replace(&before, |_| {})).unwrap();
    for (origin, current, expected) in [(&before, &after, TopicGone), (&after, &before, StaleImage)]
    {
        let topic = origin.topic_by_id(topic_id(1)).unwrap();
        let cursor = ProduceCursor::new(crate::ids::ProducerId(7), topic);
        assert_eq!(cursor.topic(current, &topic.name).err(), Some(expected));
    }
}

#[test]
fn a_replaced_topic_is_renamed_and_never_seen_as_deleted() {
    let before = stopped();
    let mut after = before.clone();
    let command = replace(&before, |_| {});
    assert_eq!(decode_command(&encode_command(&command)).unwrap(), command);
    let result = after.apply(&command);

    let successor = after.topic(&name("orders")).unwrap();
    assert_eq!(successor.id, topic_id(2));
    assert_eq!(successor.partitions.len(), 2);
    assert!(successor.is_read_only);
    let replaced = after.predecessor(successor).unwrap();
    let original = before.topic(&name("orders")).unwrap();
    assert_eq!(replaced.partitions, original.partitions);
    assert!(successor.partitions[0].leader_epoch > original.partitions[0].leader_epoch);
    assert!(after.changed_topics(&before).all(|it| it.after.is_some()));

    let encoded = Outcome::encode(&before, &after, &result);
    let followed = Outcome::decode(&encoded).unwrap().apply(&before).unwrap();
    assert_eq!(followed.as_ref(), Some(&after));
    assert_eq!(Image::decode(&after.encode()).unwrap(), after);
    let topology = Topology::from_image(&before).updated(&before, &after);
    assert_eq!(topology, Topology::from_image(&after));
}

#[test]
fn a_rejected_replacement_changes_nothing() {
    let mut writable = stopped();
    writable.apply(&set_read_only(false)).unwrap();
    let mut replaced = stopped();
    replaced.apply(&replace(&replaced, |_| {})).unwrap();
    type Change = fn(&mut ReplaceTopic);
    let cases: [(Image, Change); 5] = [
        (writable, |_| {}),
        (replaced, |it| it.replacement.successor = topic_id(3)),
        (stopped(), |it| it.expected_revision = Revision(1)),
        (stopped(), |it| it.replacement.successor = topic_id(1)),
        (stopped(), |it| it.replacement.shared_ends.clear()),
    ];
    for (before, change) in cases {
        let mut after = before.clone();
        after.apply(&replace(&before, change)).unwrap_err();
        assert_eq!(after, before);
    }
    let level = replace(&stopped(), |_| {}).feature_level();
    assert_eq!(level, crate::metadata::GAPS_LEVEL);
}

#[test]
fn a_replaced_topic_is_deleted_only_after_its_successor_has_caught_up() {
    let mut image = stopped();
    image.apply(&replace(&image, |_| {})).unwrap();
    link_successor(&mut image, CopyPhase::FirstCopy);
    image.apply(&delete_replaced(&image)).unwrap_err();
    link_successor(&mut image, CopyPhase::Checkpointed);

    let mut reopened = image.clone();
    reopened.apply(&set_read_only(false)).unwrap();
    reopened.apply(&delete_replaced(&reopened)).unwrap_err();

    image.apply(&delete_replaced(&image)).unwrap();
    assert_eq!(image.topic_by_id(topic_id(1)), None);
    assert_eq!(image.topic(&name("orders")).unwrap().id, topic_id(2));
}

#[test]
fn a_replaced_topic_counts_against_no_quota_and_a_plan_finds_an_exceeded_one() {
    for (limit, fits) in [(3, true), (1, false)] {
        let mut image = stopped();
        let quota = PrincipalChange::SetQuota(QuotaKind::Partitions, Some(limit));
        let change = SecurityChange::Principal(PrincipalName::of_namespace("default"), quota);
        let command = Command::ChangeSecurity(ChangeSecurity {
            owner: Owner::from_text("admin"),
            replace: false,
            time_ms: 0,
            changes: vec![change],
        });
        image.apply(&command).unwrap();
        let replacement = Replacement {
            successor: topic_id(2),
            shared_ends: vec![Offset::new(5); 2],
        };
        let checked = image.check_replacement(topic_id(1), replacement, "default");
        let replaced = image.apply(&replace(&image, |_| {}));
        assert_eq!((checked.is_ok(), replaced.is_ok()), (fits, fits));
        assert_eq!(image.topics_of("default", "default").count(), 1);
    }
}
