//! Disruption tokens, and the operator's other commands around a restart.

use super::elections::{
    fence, isr_change, partition_state, propose_isr, restart, three_brokers, unfence,
};
use super::*;
use crate::limits::DISRUPTION_TOKEN_MS;
use crate::metadata::EncodedCommand;
use crate::metadata::command::LostWrites;
use crate::metadata::testing::peer;
use crate::placement::Operation;

/// Applies a command and checks that it and the image survive encoding.
fn apply_and_round_trip(image: &mut Image, command: Command) {
    let encoded = EncodedCommand::encode(&command, image).unwrap();
    assert_eq!(encoded.decode().as_ref(), Ok(&command));
    image.apply(&command).unwrap();
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
}

fn take_token(broker: u32, time_ms: i64) -> Command {
    let broker = BrokerId(broker);
    Command::TakeDisruptionToken { broker, time_ms }
}

fn assert_may_not_stop(image: &Image, broker: u32, cause: &str) {
    let message = format!("broker {broker} may not stop now: {cause}");
    assert_rejected(image, take_token(broker, 1), "DISRUPTION_UNSAFE", &message);
    assert!(!image.may_any_broker_stop());
}

#[test]
fn the_next_broker_waits_until_the_restarted_one_is_in_sync() {
    let mut image = three_brokers();
    assert!(image.may_any_broker_stop());
    apply_and_round_trip(&mut image, take_token(1, 0));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [1, 2, 3], eligible []"
    );
    assert_eq!(image.partitions_with_non_preferred_leader().count(), 0);
    assert_may_not_stop(&image, 2, "broker 1 is about to stop");
    restart(&mut image, 1, LostWrites::None);
    assert_may_not_stop(&image, 2, "broker 1 is down");
    unfence(&mut image, 1);
    let too_few = "partition default/orders/0 would have too few in-sync replicas (minimum 2)";
    assert_may_not_stop(&image, 2, too_few);
    apply_and_round_trip(&mut image.clone(), take_token(1, 0));

    let all = isr_change(&image, 2, &[peer(&image, 1), peer(&image, 3)]);
    propose_isr(&mut image, 2, all).unwrap();
    assert!(image.may_any_broker_stop());
    for command in Operation::ElectPreferredLeaders
        .plan(&image, &Default::default())
        .unwrap()
        .commands
    {
        apply_and_round_trip(&mut image, command);
    }
    assert_eq!(
        partition_state(&image),
        "led by 1 under 2, in sync [1, 2, 3], eligible []"
    );
    apply_and_round_trip(&mut image, take_token(2, 1));
}

#[test]
fn a_token_ends_only_by_return_expiry_or_fencing() {
    let mut with_token = three_brokers();
    apply_and_round_trip(&mut with_token, take_token(1, 0));
    create_topic(&mut with_token, "unrelated", 2, 1);
    let return_token = |broker| Command::ReturnDisruptionToken {
        broker: BrokerId(broker),
    };
    apply_and_round_trip(&mut with_token, return_token(2));
    assert_may_not_stop(&with_token, 2, "broker 1 is about to stop");
    let token = with_token.disruption_token().unwrap();
    assert_eq!(
        (token.broker, token.expire_time_ms),
        (BrokerId(1), DISRUPTION_TOKEN_MS)
    );

    apply_and_round_trip(&mut with_token.clone(), take_token(2, DISRUPTION_TOKEN_MS));
    let mut returned = with_token.clone();
    apply_and_round_trip(&mut returned, return_token(1));
    assert!(returned.may_any_broker_stop() && partition_state(&returned).starts_with("led by 1"));
    fence(&mut with_token, 3);
    assert_eq!(with_token.disruption_token(), None);
    assert_may_not_stop(&with_token, 1, "broker 3 is down");
}

#[test]
fn a_token_holder_may_not_stop_once_a_partition_needs_it() {
    let mut image = three_brokers();
    assert!(!image.may_token_holder_stop());
    apply_and_round_trip(&mut image, take_token(2, 0));
    assert!(image.may_token_holder_stop());
    let without_third = isr_change(&image, 1, &[peer(&image, 2)]);
    propose_isr(&mut image, 1, without_third).unwrap();
    assert!(image.disruption_token().is_some() && !image.may_token_holder_stop());
}

#[test]
fn a_topic_that_needs_all_of_its_replicas_blocks_no_restart() {
    for replicas in 1..=3 {
        let mut image = cluster(3);
        let mut topic = create("strict", 1, 3);
        topic.replication_factor = Some(replicas);
        topic.config.min_in_sync_replicas = Some(replicas);
        apply_and_round_trip(&mut image, Command::CreateTopic(topic));
        apply_and_round_trip(&mut image, take_token(1, 0));
    }
}

#[test]
fn a_rack_set_by_command_survives_a_restart() {
    let mut image = three_brokers();
    let (broker, rack) = (BrokerId(2), "zone-b".to_owned());
    apply_and_round_trip(&mut image, Command::SetRack { broker, rack });
    restart(&mut image, 2, LostWrites::None);
    assert_eq!(image.broker(broker).unwrap().rack, "zone-b");
}

#[test]
fn a_scale_in_moves_each_replica_once_or_is_rejected_entirely() {
    let mut image = cluster(5);
    create_topic(&mut image, "orders", 1, 10);
    let scale_in = |from| {
        Operation::ScaleIn((from..=5).map(BrokerId).collect()).plan(&image, &Default::default())
    };
    let moves = scale_in(4).unwrap().plan.moves;
    let mut targets = moves.iter().flat_map(|planned| &planned.after.replicas);
    assert!(
        moves.len() == 9 && targets.all(|broker| broker.0 <= 3),
        "{moves:?}"
    );
    assert!(matches!(
        scale_in(3),
        Err(Rejected::TooFewBrokersLeft { .. })
    ));
}

#[test]
fn the_second_of_two_lost_disks_has_the_last_copy() {
    let mut image = cluster(5);
    let mut topic = create("pair", 1, 1);
    (topic.replication_factor, topic.config.min_in_sync_replicas) = (Some(2), Some(2));
    apply_and_round_trip(&mut image, Command::CreateTopic(topic));
    fence(&mut image, 1);
    fence(&mut image, 2);
    let replace = |old| Operation::Replace {
        old: BrokerId(old),
        new: None,
        last_copies: crate::placement::LastCopies::Reject,
    };
    for command in replace(1)
        .plan(&image, &Default::default())
        .unwrap()
        .commands
    {
        apply_and_round_trip(&mut image, command);
    }
    assert!(matches!(
        replace(2).plan(&image, &Default::default()),
        Err(Rejected::LastCopy { .. })
    ));
}
