//! Limits on the size of commands, on brokers, and on the replicas that moves add to a broker.

use headwater_record::Offset;
use uuid::Uuid;

use super::elections::{KEY, isr_change, three_brokers};
use super::moves::replica_move;
use super::reassignments::with_topic;
use super::*;
use crate::limits::{
    BROKER_PARTITIONS_MAX, BROKERS_MAX, IN_SYNC_CHANGES_PER_COMMAND_MAX, LOG_ENDS_PER_COMMAND_MAX,
    MOVES_PER_COMMAND_MAX, REPLICA_REPORTS_PER_COMMAND_MAX,
};
use crate::metadata::testing::peer;
use crate::metadata::{
    AlterIsr, LogEnd, MoveReplicas, ReplicaHealth, ReportLogEnds, ReportReplicas,
};

/// Asserts that the command for `limit` items is accepted, and the one for more is rejected.
#[track_caller]
fn assert_limit(image: &Image, limit: usize, command: impl Fn(usize) -> Command) {
    image.clone().apply(&command(limit)).unwrap();
    let error = image.clone().apply(&command(limit + 1)).unwrap_err();
    assert!(matches!(error, Rejected::LimitExceeded { .. }), "{error}");
}

#[test]
fn a_command_names_a_bounded_number_of_partitions() {
    let image = three_brokers();
    let broker = peer(&image, 1);
    assert_limit(&image, IN_SYNC_CHANGES_PER_COMMAND_MAX, |count| {
        let (broker, changes) = (broker.broker, vec![isr_change(&image, 1, &[]); count]);
        Command::AlterIsr(AlterIsr { broker, changes })
    });
    assert_limit(&image, LOG_ENDS_PER_COMMAND_MAX, |count| {
        let end = LogEnd {
            leader_epoch: None,
            offset: Offset::ZERO,
        };
        let ends = vec![(KEY, end); count];
        Command::ReportLogEnds(ReportLogEnds { broker, ends })
    });
    assert_limit(&image, REPLICA_REPORTS_PER_COMMAND_MAX, |count| {
        let conditions = vec![(KEY, ReplicaHealth::Healthy); count];
        Command::ReportReplicas(ReportReplicas { broker, conditions })
    });
    assert_limit(&image, MOVES_PER_COMMAND_MAX, |count| {
        let moves = vec![replica_move(0, &[]); count];
        Command::MoveReplicas(MoveReplicas { moves })
    });
}

#[test]
fn moves_fill_a_broker_only_up_to_its_partition_limit() {
    let mut image = with_topic(&[&[1], &[1], &[1]]);
    image.brokers.get_mut(&BrokerId(2)).unwrap().replica_count = BROKER_PARTITIONS_MAX - 2;
    for command in [Command::MoveReplicas, Command::ReassignPartitions] {
        assert_limit(&image, 2, |count| {
            let moves = (0..count as u32)
                .map(|index| replica_move(index, &[2]))
                .collect();
            command(MoveReplicas { moves })
        });
    }
}

#[test]
fn retired_brokers_count_towards_the_broker_limit() {
    let mut image = cluster(2);
    let retired = |id: u32| (StorageId(Uuid::from_u64_pair(1, id.into())), BrokerId(id));
    image.retired_brokers = (3..BROKERS_MAX as u32).map(retired).collect();
    image.next_broker_id = BrokerId(BROKERS_MAX as u32);
    image.apply(&register(3, &[3])).unwrap();
    let message =
        "brokers are limited to 10000; use another cluster; ids of brokers are never reused";
    assert_rejected(&image, register(4, &[4]), "LIMIT_EXCEEDED", message);
}
