//! The ISR still lists a dead broker until that broker is fenced. These tests check that neither a
//! replica move nor an election relies on such a broker.

use headwater_record::{LeaderEpoch, Offset};

use super::elections::{KEY, fence};
use super::moves::replicas;
use super::reassignments::{apply, reassign, set_followers, with_topic};
use super::repair::report;
use super::*;
use crate::metadata::{LogEnd, OUTCOMES_LEVEL, RECOVERY_LEVEL, ReplicaHealth};
use crate::placement::{Copies, LastCopies, LogCopy, Operation};

/// Runs an operation and returns the resulting leader. Each reported log is given as its broker,
/// its end offset and whether it is intact.
fn run(
    image: &mut Image,
    operation: Operation,
    logs: &[(u32, u64, bool)],
) -> Result<u32, Rejected> {
    assert_eq!(operation.unclean_partitions(image), [KEY]);
    let mut copies = Copies::default();
    for &(broker, end, is_intact) in logs {
        let end = LogEnd {
            leader_epoch: Some(LeaderEpoch(0)),
            offset: Offset::new(end),
        };
        let copy = LogCopy {
            end,
            epoch_start: Offset::ZERO,
            committed: None,
            is_intact,
        };
        copies.insert(KEY, BrokerId(broker), copy);
    }
    for command in operation.plan(image, &copies)?.commands {
        apply(image, &command);
    }
    Ok(image.partition(KEY).unwrap().leader.unwrap().0)
}

fn elect(broker: u32) -> Operation {
    Operation::ElectUncleanLeader {
        partition: KEY,
        broker: BrokerId(broker),
    }
}

#[test]
fn in_sync_replicas_leave_only_after_a_remaining_one_has_reported() {
    let mut image = with_topic(&[&[1, 2, 3]]);
    apply(&mut image, &reassign(&[1]));
    assert!(!report(&mut image, 2, ReplicaHealth::Healthy));
    assert_eq!(replicas(&image), (vec![1, 2, 3], vec![1]));

    let mut after_failover = image.clone();
    fence(&mut after_failover, 1);
    assert!(!report(&mut after_failover, 1, ReplicaHealth::Healthy));
    assert_eq!(
        after_failover.partition(KEY).unwrap().leader,
        Some(BrokerId(2))
    );

    assert!(report(&mut image, 1, ReplicaHealth::Healthy));
    assert_eq!(replicas(&image), (vec![1], vec![]));
}

#[test]
fn a_running_replica_stays_although_a_lower_replication_factor_ends_its_eligibility() {
    let mut image = with_topic(&[&[1, 2, 3]]);
    set_followers(&mut image, 1, &[2]);
    set_followers(&mut image, 1, &[]);
    assert_eq!(image.partition(KEY).unwrap().eligible, [BrokerId(2)]);

    apply(&mut image, &reassign(&[1]));
    assert_eq!(image.partition(KEY).unwrap().eligible, []);
    assert_eq!(replicas(&image), (vec![1, 2, 3], vec![1]));
    assert!(report(&mut image, 1, ReplicaHealth::Healthy));
    assert_eq!(replicas(&image), (vec![1], vec![]));
}

#[test]
fn an_isr_change_confirms_a_move_only_if_a_target_replica_joins() {
    let mut image = with_topic(&[&[1, 2, 3]]);
    apply(&mut image, &reassign(&[2]));
    set_followers(&mut image, 1, &[2]);
    set_followers(&mut image, 1, &[2, 3]);
    assert_eq!(replicas(&image), (vec![1, 2, 3], vec![2]));
    set_followers(&mut image, 1, &[3]);
    set_followers(&mut image, 1, &[2, 3]);
    assert_eq!(replicas(&image), (vec![2], vec![]));
}

#[test]
fn an_older_broker_is_not_waited_for() {
    let mut image = with_topic(&[&[1, 2]]);
    assert_eq!(Copies::brokers_to_query(&image).len(), 4);
    image
        .brokers
        .get_mut(&BrokerId(1))
        .unwrap()
        .feature_level_max = RECOVERY_LEVEL - 1;
    image.feature_level = OUTCOMES_LEVEL;
    assert_eq!(Copies::brokers_to_query(&image), []);
    image.apply(&reassign(&[1])).unwrap();
    assert_eq!(replicas(&image), (vec![1], vec![]));
}

#[test]
fn the_longest_copy_leads_then_an_intact_one_then_the_named_one() {
    for (logs, leader) in [
        ([(2, 5, true), (3, 9, false)], 3),
        ([(2, 9, false), (3, 9, true)], 3),
        ([(2, 9, true), (3, 9, true)], 2),
    ] {
        let mut image = with_topic(&[&[1]]);
        fence(&mut image, 1);
        let error = run(&mut image, elect(4), &logs).unwrap_err().to_string();
        assert!(error.contains("such as broker 3"), "{error}");
        assert_eq!(run(&mut image, elect(2), &logs), Ok(leader));
        assert_eq!(replicas(&image), (vec![leader], vec![]));
    }
}

#[test]
fn a_replacement_copies_the_log_of_a_former_replica() {
    let mut image = with_topic(&[&[1]]);
    fence(&mut image, 1);
    let replace = Operation::Replace {
        old: BrokerId(1),
        new: Some(BrokerId(4)),
        last_copies: LastCopies::Abandon,
    };
    assert_eq!(run(&mut image, replace, &[(2, 9, true)]), Ok(2));
    set_followers(&mut image, 2, &[4]);
    assert_eq!(replicas(&image), (vec![4], vec![]));
}

#[test]
fn a_damaged_replica_goes_offline_in_a_new_leader_epoch() {
    for damaged in [1, 2] {
        let mut image = with_topic(&[&[1, 2]]);
        let before = image.partition(KEY).unwrap().leader_epoch;
        assert!(report(&mut image, damaged, ReplicaHealth::Damaged));
        assert_eq!(image.partition(KEY).unwrap().leader_epoch.0, before.0 + 1);
    }
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::LiveCopiesIgnored,
        a_replacement_copies_the_log_of_a_former_replica,
    );
}
