//! Tier heads, deletions that wait for the tier, adoption, and their feature level.

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::*;
use crate::ids::PartitionIdx;
use crate::limits::{DELETED_TOPIC_HEADS_MAX, TIER_HEADS_PER_COMMAND_MAX};
use crate::metadata::EncodedCommand;
use crate::metadata::feature_level::COMPACTION_LEVEL;
use crate::metadata::testing::level_1;
use crate::metadata::tier::{
    CommitTierHeads, RestoredFrom, TierHead, TierHeadCommit, TierHeadRejected, TierHeadResults,
};

fn partition(index: u32) -> PartitionKey {
    topic_id(1).partition(PartitionIdx(index))
}

/// A head of leader epoch 0.
fn head(number: u64, start: u64, end: u64) -> TierHead {
    TierHead {
        number,
        leader_epoch: LeaderEpoch(0),
        start: Offset::new(start),
        end: Offset::new(end),
        record_epoch: None,
        first_dirty_offset: Offset::ZERO,
    }
}

fn head_commit(parent: Option<u64>, index: u32, head: TierHead) -> TierHeadCommit {
    TierHeadCommit {
        partition: partition(index),
        parent,
        head,
    }
}

/// A command from the broker that leads every partition of [`tiered_image`].
fn commit(heads: Vec<TierHeadCommit>) -> Command {
    Command::CommitTierHeads(CommitTierHeads {
        broker: BrokerId(1),
        heads,
    })
}

/// One broker, a topic of three partitions, and a head in the first of them.
fn tiered_image() -> Image {
    let mut image = cluster(1);
    create_topic(&mut image, "orders", 1, 3);
    let command = commit(vec![head_commit(None, 0, head(4, 10, 20))]);
    let committed = Applied::TierHeads(TierHeadResults {
        committed: vec![partition(0)],
        rejected: vec![],
    });
    assert_eq!(image.apply(&command), Ok(committed));
    image
}

fn tier_head(image: &Image, index: u32) -> Option<TierHead> {
    image.partition(partition(index)).unwrap().tier
}

#[test]
fn a_head_replaces_the_one_that_it_names_as_its_parent() {
    let mut image = tiered_image();
    assert_eq!(tier_head(&image, 0), Some(head(4, 10, 20)));
    let next = head(9, 10, 35);
    let command = commit(vec![head_commit(Some(4), 0, next)]);
    let before = image.revision();
    image.apply(&command).unwrap();
    assert_eq!(tier_head(&image, 0), Some(next));
    assert_eq!(image.revision(), Revision(before.0 + 1));
    let topic = image.topic(&name("orders")).unwrap();
    assert_eq!(
        topic.revision,
        Revision(3),
        "a tier head does not change the topic's revision"
    );
    assert_eq!(image.partition(partition(3)), None);
    let trimmed = head_commit(Some(9), 0, head(10, 30, 35));
    image.apply(&commit(vec![trimmed])).unwrap();
    assert_eq!(tier_head(&image, 0), Some(trimmed.head));
}

#[test]
fn the_first_dirty_offset_needs_its_feature_level_and_stays_between_the_previous_one_and_the_end() {
    let mut image = tiered_image();
    let commit_compacted = |image: &mut Image, first_dirty_offset| {
        let parent = tier_head(image, 0).unwrap().number;
        let next = TierHead {
            first_dirty_offset: Offset::new(first_dirty_offset),
            ..head(parent + 1, 10, 20)
        };
        let command = commit(vec![head_commit(Some(parent), 0, next)]);
        image.apply(&command).unwrap();
        tier_head(image, 0).unwrap().first_dirty_offset.get()
    };
    image.feature_level = COMPACTION_LEVEL - 1;
    assert_eq!(commit_compacted(&mut image, 15), 0);
    image.feature_level = COMPACTION_LEVEL;
    let stored = [15, 14, 21, 20].map(|end| commit_compacted(&mut image, end));
    assert_eq!(stored, [15, 15, 15, 20]);
}

#[test]
fn an_invalid_head_is_rejected_with_the_reason_and_changes_nothing() {
    let mut image = tiered_image();
    create_topic(&mut image, "other", 2, 1);
    let check = |broker, commit: TierHeadCommit, reason: TierHeadRejected, message: &str| {
        let mut after = image.clone();
        let command = Command::CommitTierHeads(CommitTierHeads {
            broker: BrokerId(broker),
            heads: vec![commit],
        });
        let rejected = Applied::TierHeads(TierHeadResults {
            committed: vec![],
            rejected: vec![(commit.partition, reason)],
        });
        assert_eq!(after.apply(&command), Ok(rejected));
        assert_eq!(after, image, "{reason:?}: not even the revision changes");
        assert_eq!(reason.to_string(), message);
    };
    let good = head_commit(Some(4), 0, head(5, 10, 30));

    let deleted_message = "the topic is gone; delete what was uploaded";
    let no_topic = TierHeadCommit {
        partition: topic_id(3).partition(PartitionIdx(0)),
        ..good
    };
    check(1, no_topic, TierHeadRejected::TopicDeleted, deleted_message);
    let no_partition = head_commit(None, 3, head(5, 10, 30));
    check(
        1,
        no_partition,
        TierHeadRejected::TopicDeleted,
        deleted_message,
    );

    let message = "the broker does not lead the partition; leave the tier to the leader";
    check(2, good, TierHeadRejected::NotLeader, message);

    let mut later = good;
    later.head.leader_epoch = LeaderEpoch(1);
    let current = LeaderEpoch(0);
    let message = "the leader epoch is 0; commit under that one";
    check(1, later, TierHeadRejected::StaleEpoch { current }, message);

    for parent in [None, Some(3), Some(5)] {
        let wrong = TierHeadRejected::WrongParent { current: Some(4) };
        let message = "the current head is 4; retry from that one";
        check(1, TierHeadCommit { parent, ..good }, wrong, message);
    }
    let first = head_commit(Some(1), 1, head(5, 10, 30));
    let wrong = TierHeadRejected::WrongParent { current: None };
    let message = "the current head is none; retry from that one";
    check(1, first, wrong, message);

    for number in [0, 3, 4] {
        let commit = head_commit(Some(4), 0, head(number, 10, 30));
        let message = "the number is not above the current head's; use the next free one";
        check(1, commit, TierHeadRejected::NumberNotIncreasing, message);
    }
    for (start, end) in [(9, 30), (10, 19), (31, 30)] {
        let commit = head_commit(Some(4), 0, head(5, start, end));
        let message = "start or end of the head would move back; offsets in the tier only move \
                       forward";
        check(1, commit, TierHeadRejected::OffsetsRegress, message);
    }
    let first = head_commit(None, 1, head(5, 31, 30));
    let message = TierHeadRejected::OffsetsRegress.to_string();
    check(1, first, TierHeadRejected::OffsetsRegress, &message);
}

#[test]
fn a_head_of_an_earlier_leader_epoch_is_rejected() {
    let mut image = tiered_image();
    image.apply(&register(1, &[1, 2])).unwrap();
    let stale = head_commit(Some(4), 0, head(5, 10, 30));
    let Ok(Applied::TierHeads(TierHeadResults { rejected, .. })) =
        image.apply(&commit(vec![stale]))
    else {
        panic!("expected tier head results");
    };
    let current = LeaderEpoch(1);
    let reason = TierHeadRejected::StaleEpoch { current };
    assert_eq!(rejected, [(partition(0), reason)]);
    let mut fresh = stale;
    fresh.head.leader_epoch = current;
    image.apply(&commit(vec![fresh])).unwrap();
    assert_eq!(tier_head(&image, 0), Some(fresh.head));
}

#[test]
fn heads_of_one_command_are_validated_in_order() {
    let mut image = tiered_image();
    let before = image.revision();
    let command = commit(vec![
        head_commit(None, 2, head(1, 0, 10)),
        head_commit(None, 0, head(7, 10, 30)),
        head_commit(None, 1, head(1, 0, 0)),
        // Its parent is the head committed earlier in this command.
        head_commit(Some(1), 2, head(2, 0, 20)),
        head_commit(Some(1), 2, head(3, 0, 30)),
    ]);
    let wrong = |number| TierHeadRejected::WrongParent {
        current: Some(number),
    };
    let results = Applied::TierHeads(TierHeadResults {
        committed: vec![partition(2), partition(1), partition(2)],
        rejected: vec![(partition(0), wrong(4)), (partition(2), wrong(2))],
    });
    assert_eq!(image.apply(&command), Ok(results));
    assert_eq!(tier_head(&image, 0), Some(head(4, 10, 20)));
    assert_eq!(tier_head(&image, 1), Some(head(1, 0, 0)));
    assert_eq!(tier_head(&image, 2), Some(head(2, 0, 20)));
    assert_eq!(image.revision(), Revision(before.0 + 1));
}

#[test]
fn a_command_names_a_bounded_number_of_heads() {
    let mut image = tiered_image();
    let nothing = Applied::TierHeads(TierHeadResults {
        committed: vec![],
        rejected: vec![],
    });
    let before = image.clone();
    assert_eq!(image.apply(&commit(vec![])), Ok(nothing));
    assert_eq!(image, before);
    let same = head_commit(None, 1, head(1, 0, 1));
    let at_limit = commit(vec![same; TIER_HEADS_PER_COMMAND_MAX]);
    let bytes = crate::metadata::wire::encode_command(&at_limit).len();
    assert!(bytes < crate::limits::COMMAND_BYTES_MAX, "{bytes}");
    image.apply(&at_limit).unwrap();
    let over_limit = commit(vec![same; TIER_HEADS_PER_COMMAND_MAX + 1]);
    let message = "tier heads in one command are limited to 10000; send several commands";
    assert_rejected(&image, over_limit, "LIMIT_EXCEEDED", message);
}

fn delete(tiered: bool) -> Command {
    Command::DeleteTopic(DeleteTopic {
        id: topic_id(1),
        tiered,
    })
}

fn confirm_by_broker() -> Command {
    Command::ConfirmTopicDeleted {
        id: topic_id(1),
        broker: BrokerId(1),
    }
}

fn confirm_by_tier() -> Command {
    Command::ConfirmTierDeleted { id: topic_id(1) }
}

#[test]
fn a_deleted_topic_keeps_its_heads_until_broker_and_tier_confirm_in_either_order() {
    for [first, second] in [
        [confirm_by_broker(), confirm_by_tier()],
        [confirm_by_tier(), confirm_by_broker()],
    ] {
        let mut image = tiered_image();
        image.apply(&delete(true)).unwrap();
        let deleted = image.deleted_topic(topic_id(1)).unwrap();
        assert!(deleted.tiered);
        assert_eq!(deleted.heads, [(0, head(4, 10, 20))].into());
        let confirmed = |last| {
            Ok(Applied::TopicDeletionConfirmed {
                was_last_confirmation: last,
            })
        };
        assert_eq!(image.apply(&first), confirmed(false));
        assert_eq!(image.apply(&first), Ok(Applied::NoChange));
        let remaining = image.deleted_topics().next().unwrap().1.clone();
        assert_eq!(remaining.tiered, !remaining.heads.is_empty());
        assert_eq!(image.apply(&second), confirmed(true));
        assert_eq!(image.deleted_topics().count(), 0);
        for confirm in [confirm_by_broker(), confirm_by_tier()] {
            assert_eq!(image.apply(&confirm), Ok(Applied::NoChange));
        }
    }
}

#[test]
fn a_deleted_topic_waits_for_the_tier_if_it_has_a_head_or_the_proposer_has_a_tier() {
    let with_head = tiered_image();
    let mut without_head = cluster(1);
    create_topic(&mut without_head, "orders", 1, 3);
    let cases = [
        (&with_head, false, true),
        (&with_head, true, true),
        (&without_head, true, true),
        (&without_head, false, false),
    ];
    for (image, proposer_has_tier, waits_for_tier) in cases {
        let mut image = image.clone();
        image.apply(&delete(proposer_has_tier)).unwrap();
        let last = !waits_for_tier;
        let confirmed = Applied::TopicDeletionConfirmed {
            was_last_confirmation: last,
        };
        assert_eq!(
            image.apply(&confirm_by_broker()),
            Ok(confirmed),
            "{proposer_has_tier}"
        );
    }
}

#[test]
fn heads_of_deleted_topics_are_bounded() {
    let mut image = tiered_image();
    image.apply(&delete(true)).unwrap();
    let deleted = Arc::make_mut(image.deleted_topics.get_mut(&topic_id(1)).unwrap());
    let heads_max = DELETED_TOPIC_HEADS_MAX as u32;
    deleted.heads = (0..heads_max).map(|index| (index, head(1, 0, 1))).collect();
    create_topic(&mut image, "next", 2, 1);
    let next = topic_id(2).partition(PartitionIdx(0));
    let leader_epoch = image.partition(next).unwrap().leader_epoch;
    let command = commit(vec![TierHeadCommit {
        partition: next,
        parent: None,
        head: TierHead {
            leader_epoch,
            ..head(1, 0, 1)
        },
    }]);
    let delete_next = Command::DeleteTopic(DeleteTopic {
        id: topic_id(2),
        tiered: true,
    });
    image.clone().apply(&delete_next).unwrap();
    image.apply(&command).unwrap();
    let message = "partitions of deleted topics that are in the tier are limited to 1000000; \
                   restore access to the object store, so that their objects can be deleted";
    assert_rejected(&image, delete_next.clone(), "LIMIT_EXCEEDED", message);
    let deleted = Arc::make_mut(image.deleted_topics.get_mut(&topic_id(1)).unwrap());
    deleted.heads.pop_last();
    image.apply(&delete_next).unwrap();
}

#[test]
fn only_the_source_cluster_can_be_adopted() {
    let mut image = tiered_image();
    let adopt = |cluster| Command::AdoptTier { cluster };
    let message =
        format!("this cluster was not restored from cluster {CLUSTER}; name the one it comes from");
    assert_rejected(&image, adopt(CLUSTER), "NOT_RESTORED_FROM", &message);
    let from = |adopted| {
        Some(RestoredFrom {
            cluster: CLUSTER,
            adopted,
        })
    };
    image.restored_from = from(false);
    let other = ClusterId(STORAGE.0);
    assert_eq!(
        image.apply(&adopt(other)).unwrap_err().reason().name(),
        "NOT_RESTORED_FROM"
    );
    assert_eq!(image.apply(&adopt(CLUSTER)), Ok(Applied::TierAdopted));
    assert_eq!(image.restored_from(), from(true));
    assert_eq!(image.apply(&adopt(CLUSTER)), Ok(Applied::NoChange));
}

/// The commands that an image from before tiered storage must reject.
fn tier_commands() -> Vec<Command> {
    let mut tiering = create("more", 9, 1);
    tiering.config.tiering = Some(false);
    let mut local_ms = create("more", 9, 1);
    local_ms.config.local_retention_ms = Some(Retention::Bounded(0));
    let settings = UpdateTopic {
        id: topic_id(1),
        expected_revision: Revision(3),
        partition_count: None,
        replication_factor: None,
        assignments: Vec::new(),
        config: crate::metadata::TopicConfig {
            local_retention_bytes: Some(Retention::Unbounded),
            ..crate::metadata::TopicConfig::default()
        },
    };
    vec![
        commit(vec![]),
        confirm_by_tier(),
        Command::AdoptTier { cluster: CLUSTER },
        delete(true),
        Command::CreateTopic(tiering),
        Command::CreateTopic(local_ms),
        Command::UpdateTopic(settings),
    ]
}

#[test]
fn a_pre_tier_image_rejects_tier_commands_until_its_level_is_raised() {
    let mut image = level_1();
    let message = "this needs feature level 2, the cluster is at 1; upgrade every broker, then \
                   raise the level with `headwater cluster upgrade`";
    for command in tier_commands() {
        assert_rejected(&image, command, "FEATURE_LEVEL_TOO_LOW", message);
    }
    create_topic(&mut image, "plain", 8, 1);
    assert_eq!(
        image.feature_level(),
        1,
        "other commands still work at the old level"
    );

    let raise = |level| Command::RaiseFeatureLevel { level };
    let message = "feature level 2 is above 1, the highest that all brokers support; upgrade them";
    assert_rejected(&image, raise(2), "FEATURE_LEVEL_UNKNOWN", message);
    assert_eq!(image.apply(&raise(1)), Ok(Applied::NoChange));
    image.apply(&register(1, &[2, 3])).unwrap();
    let raised = Applied::FeatureLevelRaised { level: 2 };
    assert_eq!(image.apply(&raise(2)), Ok(raised));
    assert_eq!(image.apply(&raise(2)), Ok(Applied::NoChange));
    assert_eq!(image.apply(&raise(1)), Ok(Applied::NoChange));
    assert_eq!(image.feature_level(), 2);
    for command in tier_commands() {
        let needs_more =
            |rejected: Rejected| matches!(rejected, Rejected::FeatureLevelTooLow { .. });
        assert!(!image.clone().apply(&command).is_err_and(needs_more));
    }
}

#[test]
fn a_level_is_raised_only_as_far_as_all_brokers_support() {
    let mut image = cluster(2);
    let message =
        "feature level 15 is above 14, the highest that all brokers support; upgrade them";
    let raise = Command::RaiseFeatureLevel { level: 15 };
    assert_rejected(&image, raise.clone(), "FEATURE_LEVEL_UNKNOWN", message);
    let mut newer = registration(1, &[1, 2]);
    newer.feature_level_max = 15;
    image.apply(&Command::RegisterBroker(newer)).unwrap();
    assert_rejected(&image, raise.clone(), "FEATURE_LEVEL_UNKNOWN", message);
    let mut empty = Image::default();
    empty.apply(&form_cluster()).unwrap();
    assert_rejected(&empty, raise, "FEATURE_LEVEL_UNKNOWN", message);
}

/// Released brokers exit when they find a command that they cannot read in the metadata log.
#[test]
fn no_command_is_encoded_that_a_broker_cannot_read() {
    let mut image = Image::empty_at(6);
    image.apply(&form_cluster()).unwrap();
    let mut released = registration(1, &[1]);
    released.feature_level_max = 6;
    image.apply(&Command::RegisterBroker(released)).unwrap();
    let raise = Command::RaiseFeatureLevel { level: 8 };
    let rejection = Rejected::FeatureLevelUnsupported {
        requested: 8,
        known: 6,
    };
    assert_eq!(EncodedCommand::encode(&raise, &image), Err(rejection));
    let upgraded = registration(1, &[1, 2]);
    image.apply(&Command::RegisterBroker(upgraded)).unwrap();
    EncodedCommand::encode(&raise, &image).unwrap();
}

#[test]
fn a_head_keeps_the_epoch_of_its_last_record_from_level_9() {
    for (level, expected) in [(8, None), (9, Some(LeaderEpoch(0)))] {
        let mut image = tiered_image();
        image.feature_level = level;
        let mut next = head(5, 10, 30);
        next.record_epoch = Some(LeaderEpoch(0));
        image
            .apply(&commit(vec![head_commit(Some(4), 0, next)]))
            .unwrap();
        assert_eq!(tier_head(&image, 0).unwrap().record_epoch, expected);
    }
}
