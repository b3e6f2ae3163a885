//! Tests how leaders reserve offsets, and how a partition skips offsets after a loss of records.

use headwater_log::{Epochs, PartitionKey};
use headwater_record::Offset;

use super::elections::{KEY, fence, partition_state, restart, three_brokers, unfence};
use super::reassignments::apply;
use super::*;
use crate::ids::{PartitionIdx, ProducerId};
use crate::limits::{
    RECORDED_EPOCHS_MAX, RECORDED_GAPS_MAX, RECOVERY_GAP, RESERVATIONS_PER_COMMAND_MAX,
};
use crate::metadata::command::{CreateGroupsTopic, LostWrites};
use crate::metadata::testing::{change_mirror, link, mirror_config};
use crate::metadata::{
    GAPS_LEVEL, Gap, LinkState, MirrorChange, OffsetBounds, Reservation, ReserveOffsets,
};

fn epochs(entries: &[(u32, u64)]) -> Epochs {
    let entry = |&(epoch, start): &(u32, u64)| (LeaderEpoch(epoch), Offset::new(start));
    Epochs::from_entries(&entries.iter().map(entry).collect::<Vec<_>>()).unwrap()
}

/// Returns the current leader's first request for offsets, which asks for 100. The leader's log
/// ends at `end`, and has the epochs `earlier` before the leader's own epoch.
fn reservation(image: &Image, key: PartitionKey, earlier: &[(u32, u64)], end: u64) -> Reservation {
    let leader_epoch = image.partition(key).unwrap().leader_epoch;
    Reservation {
        partition: key,
        leader_epoch,
        epochs: epochs(&[earlier, &[(leader_epoch.0, end)]].concat()),
        end: Offset::new(end),
        count: 100,
        deleted_end: Offset::ZERO,
        lacks_committed: false,
        time_ms: 1,
    }
}

fn command(image: &Image, reservation: Reservation) -> Command {
    let partition = image.partition(reservation.partition).unwrap();
    Command::ReserveOffsets(ReserveOffsets {
        broker: partition.leader.unwrap(),
        reservations: vec![reservation],
    })
}

fn submit(image: &mut Image, reservation: Reservation) -> Applied {
    apply(image, &command(image, reservation))
}

fn reserve(image: &mut Image, earlier: &[(u32, u64)], end: u64) -> Applied {
    submit(image, reservation(image, KEY, earlier, end))
}

fn bounds(image: &Image) -> &OffsetBounds {
    image.partition(KEY).unwrap().bounds.as_deref().unwrap()
}

fn gaps(image: &Image) -> Vec<(u64, u64)> {
    let gaps = bounds(image).gaps.iter();
    gaps.map(|gap| (gap.start.get(), gap.end.get())).collect()
}

/// A single broker with the topic `orders`, which was created at this feature level.
fn standalone(feature_level: u32) -> Image {
    let mut image = Image {
        feature_level,
        ..cluster(1)
    };
    create_topic(&mut image, "orders", 1, 1);
    image
}

/// Restarts a single broker whose disk may have lost any record.
fn lose_writes(image: &mut Image) {
    let mut register = registration(1, &[100 + u128::from(image.revision().0)]);
    let previous = image.broker(BrokerId(1)).unwrap().incarnation;
    register.incarnations.insert(0, previous);
    register.lost_writes = LostWrites::Any;
    apply(image, &register.into());
}

#[test]
fn a_repeated_or_late_reservation_changes_nothing() {
    let mut image = three_brokers();
    let first = Reservation {
        deleted_end: Offset::new(3),
        ..reservation(&image, KEY, &[], 0)
    };
    let renewal = Reservation {
        end: Offset::new(60),
        deleted_end: Offset::new(7),
        ..first.clone()
    };
    assert_eq!(submit(&mut image, first.clone()), Applied::OffsetsReserved);
    assert_eq!(submit(&mut image, first.clone()), Applied::NoChange);
    assert_eq!(submit(&mut image, renewal), Applied::OffsetsReserved);
    assert_eq!(submit(&mut image, first), Applied::NoChange);
    let bounds = bounds(&image);
    assert_eq!((bounds.limit.get(), bounds.deleted_end.get()), (160, 7));
}

#[test]
fn only_the_current_leader_reserves_and_a_stale_item_spares_the_others() {
    let mut image = three_brokers();
    let stale = reservation(&image, KEY, &[], 500);
    fence(&mut image, 1);
    let current = reservation(&image, KEY, &[], 0);
    let of_deleted_topic = Reservation {
        partition: topic_id(9).partition(PartitionIdx(0)),
        ..current.clone()
    };
    for (broker, limit) in [(1, 0), (3, 0), (2, 100)] {
        let command = ReserveOffsets {
            broker: BrokerId(broker),
            reservations: vec![stale.clone(), of_deleted_topic.clone(), current.clone()],
        };
        apply(&mut image, &Command::ReserveOffsets(command));
        assert_eq!(bounds(&image).limit.get(), limit);
    }
}

#[test]
fn reservations_need_their_feature_level_and_are_limited_per_command() {
    let mut image = standalone(GAPS_LEVEL - 1);
    let item = reservation(&image, KEY, &[], 0);
    assert!(image.apply(&command(&image, item.clone())).is_err());
    lose_writes(&mut image);
    assert_eq!(image.partition(KEY).unwrap().bounds, None);

    let too_many = Command::ReserveOffsets(ReserveOffsets {
        broker: BrokerId(1),
        reservations: vec![item; RESERVATIONS_PER_COMMAND_MAX + 1],
    });
    let result = standalone(GAPS_LEVEL).apply(&too_many);
    assert!(matches!(result, Err(Rejected::LimitExceeded { .. })));
}

#[test]
fn the_limit_and_the_gap_stop_at_the_largest_offset() {
    let mut image = standalone(GAPS_LEVEL);
    let item = Reservation {
        count: u64::MAX,
        ..reservation(&image, KEY, &[], 5)
    };
    submit(&mut image, item);
    lose_writes(&mut image);
    image.skip_offsets(u64::MAX);
    reserve(&mut image, &[], 7);
    assert_eq!(gaps(&image), [(7, Offset::MAX.get())]);
    assert_eq!(bounds(&image).limit, Offset::MAX);
}

#[test]
fn a_loss_leaves_one_gap_from_the_leaders_end_to_the_limit() {
    let mut image = standalone(GAPS_LEVEL);
    reserve(&mut image, &[], 0);
    lose_writes(&mut image);
    assert_eq!(gaps(&image), []);
    assert_eq!(reserve(&mut image, &[(0, 0)], 40), Applied::OffsetsReserved);
    assert_eq!(reserve(&mut image, &[(0, 0)], 40), Applied::NoChange);
    assert_eq!(gaps(&image), [(40, 100)]);
    assert_eq!(bounds(&image).limit.get(), 200);
}

#[test]
fn a_gap_absorbs_the_earlier_ones_that_it_reaches() {
    for (end, expected) in [
        (101, vec![(40, 100), (101, 200)]),
        (100, vec![(40, 200)]),
        (30, vec![(30, 200)]),
    ] {
        let mut image = standalone(GAPS_LEVEL);
        reserve(&mut image, &[], 0);
        for end in [40, end] {
            lose_writes(&mut image);
            reserve(&mut image, &[(0, 0)], end);
        }
        assert_eq!(gaps(&image), expected);
    }
}

#[test]
fn only_the_last_gaps_and_epochs_are_kept() {
    let mut image = standalone(GAPS_LEVEL);
    reserve(&mut image, &[], 0);
    for round in 0..=RECORDED_GAPS_MAX as u64 {
        lose_writes(&mut image);
        reserve(&mut image, &[], round * 100 + 1);
    }
    let gaps = gaps(&image);
    assert_eq!((gaps.len(), gaps[0]), (RECORDED_GAPS_MAX, (101, 200)));
    assert_eq!(bounds(&image).epochs.entries().len(), RECORDED_EPOCHS_MAX);
}

#[test]
fn a_clean_election_leaves_no_gap() {
    let mut image = three_brokers();
    reserve(&mut image, &[], 0);
    restart(&mut image, 1, LostWrites::Any);
    reserve(&mut image, &[(0, 0)], 40);
    assert_eq!(gaps(&image), []);
}

#[test]
fn a_partition_that_was_never_written_gets_no_gap() {
    let mut image = standalone(GAPS_LEVEL);
    lose_writes(&mut image);
    reserve(&mut image, &[], 0);
    assert_eq!(gaps(&image), []);
}

#[test]
fn a_partition_from_an_older_level_gets_the_margin_until_its_first_reservation() {
    for (has_reserved, gap_end) in [(false, 40 + RECOVERY_GAP), (true, 150)] {
        let mut image = standalone(GAPS_LEVEL - 1);
        apply(
            &mut image,
            &Command::RaiseFeatureLevel { level: GAPS_LEVEL },
        );
        if has_reserved {
            reserve(&mut image, &[], 50);
        }
        // The first loss skips extra offsets (its margin). A second loss must not reset that
        // margin.
        lose_writes(&mut image);
        lose_writes(&mut image);
        reserve(&mut image, &[], 40);
        assert_eq!(gaps(&image), [(40, gap_end)]);
    }
}

#[test]
fn a_restore_and_a_recovery_add_the_margin_and_drop_the_epochs() {
    let mut image = three_brokers();
    reserve(&mut image, &[], 0);
    let restored = Image::restored(image.clone(), image.cluster().unwrap(), ProducerId(0));
    for image in [restored, image.into_recovered(BrokerId(1)).unwrap()] {
        let bounds = bounds(&image);
        assert_eq!(bounds.pending_loss.unwrap().margin, RECOVERY_GAP);
        assert_eq!((bounds.limit.get(), bounds.epochs.last()), (100, None));
    }
}

#[test]
fn a_mirror_and_the_groups_topic_use_the_lost_offsets_again() {
    let mut image = cluster(1);
    let (name, config) = ("old".into(), mirror_config());
    apply(&mut image, &Command::CreateMirror { name, config });
    let change = MirrorChange::CreateTopic {
        topic: create("orders", 1, 1),
        link: link(LinkState::Mirroring),
    };
    let create_mirrored = change_mirror(&image, change);
    apply(&mut image, &create_mirrored);
    let groups = CreateGroupsTopic {
        id: topic_id(2),
        create_time_ms: 1,
    };
    apply(&mut image, &Command::CreateGroupsTopic(groups));
    for key in [KEY, topic_id(2).partition(PartitionIdx(0))] {
        let first = Reservation {
            deleted_end: Offset::new(45),
            ..reservation(&image, key, &[], 50)
        };
        submit(&mut image, first);
        lose_writes(&mut image);
        let second = reservation(&image, key, &[], 40);
        submit(&mut image, second);
        let bounds = image.partition(key).unwrap().bounds.clone().unwrap();
        assert_eq!((bounds.pending_loss, bounds.gap_end().get()), (None, 0));
        assert_eq!(bounds.deleted_end.get(), 40, "new records are not deleted");
    }
}

#[test]
fn a_leader_that_lacks_committed_records_is_replaced_once() {
    let mut image = three_brokers();
    let item = Reservation {
        lacks_committed: true,
        ..reservation(&image, KEY, &[], 0)
    };
    let report = command(&image, item);
    assert_eq!(apply(&mut image, &report), Applied::OffsetsReserved);
    assert_eq!(apply(&mut image, &report), Applied::NoChange);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert_eq!(bounds(&image), &OffsetBounds::default());
}

/// Returns an image whose recorded epochs 0 and 1 start at the offsets 0 and 50, and whose leader has
/// epoch 2.
fn two_recorded_epochs() -> Image {
    let mut image = three_brokers();
    fence(&mut image, 1);
    reserve(&mut image, &[(0, 0)], 50);
    unfence(&mut image, 1);
    fence(&mut image, 2);
    image
}

#[test]
fn a_leaders_epochs_replace_the_recorded_ones() {
    let mut image = two_recorded_epochs();
    reserve(&mut image, &[(0, 0)], 55);
    assert_eq!(bounds(&image).epochs, epochs(&[(0, 0), (2, 55)]));
}

#[test]
fn a_log_that_starts_inside_an_epoch_does_not_extend_the_epoch_before() {
    let mut image = two_recorded_epochs();
    // This log was copied from offset 60 on, so its first epoch seems to start there.
    reserve(&mut image, &[(1, 60)], 70);
    assert_eq!(bounds(&image).epochs, epochs(&[(0, 0), (1, 50), (2, 70)]));
}

#[test]
fn a_log_counts_as_far_as_it_agrees_with_the_recorded_epochs() {
    let gap = Gap {
        leader_epoch: LeaderEpoch(2),
        start: Offset::new(8),
        end: Offset::new(15),
    };
    let bounds = OffsetBounds {
        epochs: epochs(&[(4, 20), (6, 30), (8, 40)]),
        gaps: vec![gap],
        ..OffsetBounds::default()
    };
    let cases = [
        (&[(6, 30), (8, 40)][..], 45, 45),
        (&[(4, 20)], 25, 25),
        (&[(4, 20)], 35, 30),
        (&[(4, 20), (5, 28)], 60, 28),
        (&[(6, 30), (9, 42)], 60, 40),
        // These logs share no epoch with the metadata, so they count up to the committed offset 17.
        // The second log also predates the gap of epoch 2, so it counts only up to the gap's start.
        (&[(3, 15)], 19, 17),
        (&[(1, 0)], 19, 8),
        // The recorded epochs go from 4 to 6, so a loss has given up all records of epoch 5.
        (&[(5, 16)], 19, 16),
    ];
    for (log_epochs, end, expected) in cases {
        let agreed = bounds.agreed_end(&epochs(log_epochs), Offset::new(end), Offset::new(17));
        assert_eq!(agreed.get(), expected, "{log_epochs:?} up to {end}");
    }
}

#[test]
fn a_recovery_drops_the_recorded_epochs_but_brings_back_no_record_of_a_gap() {
    let gap = Gap {
        leader_epoch: LeaderEpoch(2),
        start: Offset::new(8),
        end: Offset::new(15),
    };
    let bounds = OffsetBounds {
        gaps: vec![gap],
        ..OffsetBounds::default()
    };
    for (log_epochs, end, expected) in [(&[(1, 0)][..], 12, 8), (&[(1, 0), (2, 8)], 40, 40)] {
        let agreed = bounds.agreed_end(&epochs(log_epochs), Offset::new(end), Offset::ZERO);
        assert_eq!(agreed.get(), expected, "{log_epochs:?} up to {end}");
    }
}

#[test]
fn a_count_of_offsets_excludes_the_parts_of_gaps_in_its_range() {
    let mut image = standalone(GAPS_LEVEL);
    reserve(&mut image, &[], 0);
    for end in [40, 110] {
        lose_writes(&mut image);
        reserve(&mut image, &[], end);
    }
    for (start, end, expected) in [(0, 205, 55), (50, 150, 10), (50, 60, 0), (30, 20, 0)] {
        let offsets = Offset::new(start)..Offset::new(end);
        assert_eq!(bounds(&image).count_outside_gaps(offsets), expected);
    }
}
