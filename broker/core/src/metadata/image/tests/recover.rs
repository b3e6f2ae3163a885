//! The image after a quorum recovery from one surviving broker.

use headwater_record::Offset;

use super::elections::{KEY, fence, partition_state, three_brokers};
use super::*;
use crate::limits::{RECOVERY_BROKER_ID_GAP, RECOVERY_GAP, RECOVERY_LEADER_EPOCH_GAP};

/// Returns the images before and after a recovery from broker 2, which is fenced and out of sync.
fn recovery() -> (Image, Image) {
    let mut before = three_brokers();
    create_topic(&mut before, "payments", 2, 2);
    fence(&mut before, 2);
    let after = before.clone().into_recovered(BrokerId(2)).unwrap();
    assert_eq!(Image::decode(&after.encode()).as_ref(), Ok(&after));
    (before, after)
}

#[test]
fn the_survivor_leads_alone_and_a_loss_is_recorded() {
    let (before, image) = recovery();
    let leader_epoch = RECOVERY_LEADER_EPOCH_GAP + 1;
    let expected = format!("led by 2 under {leader_epoch}, in sync [2], eligible []");
    assert_eq!(partition_state(&image), expected);
    let partition = image.partition(KEY).unwrap();
    assert_eq!(partition.replicas, [BrokerId(2)]);
    assert_eq!(partition.loss_epoch, partition.leader_epoch);
    assert!(partition.epoch > before.partition(KEY).unwrap().epoch);
    assert_eq!(image.topic(&name("orders")).unwrap().min_in_sync(), 1);
}

#[test]
fn every_broker_but_the_survivor_is_retired() {
    let (_, image) = recovery();
    let brokers = image
        .brokers()
        .map(|it| (it.id.0, it.fenced, it.replica_count));
    assert_eq!(brokers.collect::<Vec<_>>(), [(2, false, 3)]);
    let lost = [1, 3].map(|number| registration(number, &[]).storage);
    assert_eq!(image.retired_storage().collect::<Vec<_>>(), lost);
}

#[test]
fn counters_skip_the_values_that_the_lost_majority_may_have_used() {
    let (before, image) = recovery();
    assert_eq!(image.revision().0, before.revision().0 + RECOVERY_GAP);
    assert_eq!(image.next_producer_id().0, 1 + RECOVERY_GAP as i64);
    assert_eq!(image.next_broker_id().0, 4 + RECOVERY_BROKER_ID_GAP);
    assert_eq!(image.first_leader_epoch.0, RECOVERY_LEADER_EPOCH_GAP);
}

#[test]
fn a_second_disaster_continues_beyond_the_gap_of_the_first() {
    let next = |image: &Image| image.offset_after_loss(KEY, Offset::ZERO).get();
    let (_, first) = recovery();
    assert_eq!(next(&first), RECOVERY_GAP);
    let restored = Image::restored(first.clone(), first.cluster().unwrap(), ProducerId(0));
    let recovered = first.into_recovered(BrokerId(2)).unwrap();
    assert_eq!([&restored, &recovered].map(next), [2 * RECOVERY_GAP; 2]);

    // A surviving broker with old metadata learns the higher offset limit from a newer snapshot,
    // such as the one in the bucket.
    let mut survivor = three_brokers();
    survivor.catch_up(&recovered);
    let survivor = survivor.into_recovered(BrokerId(2)).unwrap();
    assert_eq!(next(&survivor), 3 * RECOVERY_GAP);
}
