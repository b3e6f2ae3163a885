//! Draining brokers.

use super::elections::{
    fence, isr_change, partition_state, propose_isr, restart, three_brokers, unfence,
};
use super::*;
use crate::metadata::command::LostWrites;
use crate::metadata::entities::AdminState;
use crate::metadata::testing::peer;

fn set_admin_state(image: &mut Image, broker: u32, admin_state: AdminState) {
    let broker = BrokerId(broker);
    let set = Command::SetAdminState {
        broker,
        admin_state,
    };
    assert_eq!(image.apply(&set), Ok(Applied::AdminStateChanged));
    assert_eq!(image.apply(&set), Ok(Applied::NoChange));
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
}

#[test]
fn a_drained_broker_transfers_leadership_and_stays_in_sync() {
    let mut image = three_brokers();
    set_admin_state(&mut image, 1, AdminState::Drained);
    let transferred = "led by 2 under 1, in sync [1, 2, 3], eligible []";
    assert_eq!(partition_state(&image), transferred);
    set_admin_state(&mut image, 3, AdminState::Drained);
    assert_eq!(partition_state(&image), transferred);
    set_admin_state(&mut image, 3, AdminState::Active);
    assert_eq!(partition_state(&image), transferred, "2 is as good as 3");
    set_admin_state(&mut image, 1, AdminState::Active);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 2, in sync [1, 2, 3], eligible []"
    );
}

#[test]
fn a_drained_broker_leads_if_no_other_can() {
    let mut image = three_brokers();
    set_admin_state(&mut image, 1, AdminState::Drained);
    fence(&mut image, 2);
    fence(&mut image, 3);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 3, in sync [1], eligible [3]"
    );
    unfence(&mut image, 3);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 3, in sync [1], eligible [3]"
    );
    let third = peer(&image, 3);
    let change = isr_change(&image, 1, &[third]);
    assert_eq!(propose_isr(&mut image, 1, change), Ok(()));
    assert_eq!(
        partition_state(&image),
        "led by 3 under 4, in sync [1, 3], eligible []"
    );
}

#[test]
fn a_drained_broker_stays_drained_after_a_restart() {
    let mut image = three_brokers();
    set_admin_state(&mut image, 1, AdminState::Drained);
    restart(&mut image, 1, LostWrites::None);
    unfence(&mut image, 1);
    assert_eq!(
        image.broker(BrokerId(1)).unwrap().admin_state,
        AdminState::Drained
    );
}

#[test]
fn new_replicas_go_to_drained_brokers_only_where_there_are_too_few_others() {
    let mut image = cluster(3);
    set_admin_state(&mut image, 1, AdminState::Drained);
    let replicas = |image: &mut Image, number: u128, replication_factor| {
        let mut topic = create(&format!("t{number}"), number, 3);
        topic.replication_factor = Some(replication_factor);
        image.apply(&Command::CreateTopic(topic)).unwrap();
        let topic = image.topic_by_id(topic_id(number)).unwrap();
        let leaders: Vec<_> = topic
            .partitions
            .iter()
            .map(|p| p.leader.unwrap().0)
            .collect();
        assert!(!leaders.contains(&1), "{leaders:?}");
        image.broker(BrokerId(1)).unwrap().replica_count
    };
    assert_eq!(replicas(&mut image, 1, 2), 0);
    assert_eq!(replicas(&mut image, 2, 3), 3);
}

#[test]
fn an_unknown_broker_cannot_be_drained() {
    let (broker, admin_state) = (BrokerId(9), AdminState::Drained);
    let set = Command::SetAdminState {
        broker,
        admin_state,
    };
    let message = "there is no broker 9";
    assert_rejected(&three_brokers(), set, "BROKER_NOT_FOUND", message);
}
