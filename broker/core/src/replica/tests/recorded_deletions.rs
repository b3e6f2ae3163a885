//! Tests that no later leader undoes a successful delete-records request.

use super::cluster::Cluster;
use super::support::{at, delete_before};
use super::*;
use crate::limits::REPLICA_LAG_MS_MAX;
use crate::metadata::GAPS_LEVEL;

fn delete(cluster: &mut Cluster, before: u64) {
    cluster.settle(&[1]);
    cluster.run(1, delete_before(before));
    cluster.settle(&[1]);
    let deleted = Ok(Outcome::StartMoved(at(before)));
    assert_eq!(cluster.take_results(), [deleted]);
}

#[test]
fn a_deletion_succeeds_only_once_the_quorum_has_recorded_it() {
    let mut cluster = Cluster::new(1, 1);
    cluster.commit(&[1], 3);
    cluster.run(1, delete_before(2));
    assert_eq!(cluster.take_results(), []);
    cluster.settle(&[1]);
    assert_eq!(cluster.take_results(), [Ok(Outcome::StartMoved(at(2)))]);
    assert_eq!(cluster.bounds().deleted_end, at(2));
}

#[test]
fn a_deletion_holds_across_a_loss_and_spares_the_new_records() {
    // In the second case, the deletion's offset is beyond the next leader's log end.
    for (before, kept) in [(2, vec![2]), (4, vec![])] {
        let mut cluster = Cluster::new(2, 1);
        cluster.commit(&[1, 2], 3);
        cluster.fence(2);
        cluster.commit(&[1], 2);
        delete(&mut cluster, before);
        cluster.fence(1);
        cluster.elect_unclean(2);
        let new_record = cluster.commit(&[2], 1);
        let expected = [kept, vec![new_record]].concat();
        assert_eq!(cluster.broker(2).replica.log().log_start(), at(before));
        assert_eq!(cluster.records(2), expected);

        cluster.unfence(1);
        cluster.settle(&[1, 2]);
        assert_eq!(cluster.records(1), expected);
        assert_eq!(cluster.partition().isr, [BrokerId(1), BrokerId(2)]);
    }
}

#[test]
fn an_eligible_replica_repeats_a_deletion_that_it_has_missed() {
    let mut cluster = Cluster::new(2, 2);
    cluster.commit(&[1, 2], 3);
    cluster.fence(2);
    delete(&mut cluster, 2);
    cluster.fence(1);
    cluster.unfence(2);
    cluster.unfence(1);
    cluster.settle(&[1, 2]);
    assert!(cluster.serves(2));
    assert_eq!(cluster.records(2), [2]);
}

/// Returns two replicas with three records, in a cluster whose metadata cannot record deletions.
fn below_gaps_level() -> Cluster {
    let mut cluster = Cluster::with(GAPS_LEVEL - 1, Durability::Fsync, 2, 2);
    cluster.commit(&[1, 2], 3);
    cluster
}

#[test]
fn an_unrecorded_deletion_is_rejected_below_the_minimum_isr() {
    let mut cluster = below_gaps_level();
    cluster.fence(2);
    cluster.reconcile(1);
    cluster.run(1, delete_before(2));
    let rejection = Rejection::NotEnoughReplicas { in_sync: 1, min: 2 };
    assert_eq!(cluster.take_results(), [Err(rejection)]);
    assert_eq!(cluster.records(1), [0, 1, 2]);
}

#[test]
fn an_unrecorded_deletion_does_not_succeed_because_the_isr_falls_below_its_minimum() {
    let mut cluster = below_gaps_level();
    cluster.run(1, delete_before(2));
    cluster.fence(2);
    cluster.settle(&[1]);
    cluster.broker(1).now.monotonic_ms += REPLICA_LAG_MS_MAX + 1;
    cluster.run(1, Input::Tick);
    assert_eq!(cluster.take_results(), [Err(Rejection::OutcomeUnknown)]);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::DeletionUnrecorded,
        a_deletion_holds_across_a_loss_and_spares_the_new_records,
    );
}
