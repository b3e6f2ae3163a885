//! Tests that a leader skips all granted offsets after a loss of records. The skipped range is
//! called a gap, and the leader covers it with fillers (batches that hold no data).

use headwater_log::CommitMark;

use super::cluster::Cluster;
use super::support::at;
use super::*;
use crate::metadata::{GAPS_LEVEL, LostWrites};

/// Elects broker 3, which has the records 0 to 2, although brokers 1 and 2 have also committed the
/// records 3 and 4. Broker 3 has not learned of the election yet. Returns the cluster, and the end
/// of the offsets that the quorum has granted so far.
fn lose_two_records(min_in_sync: usize) -> (Cluster, u64) {
    let mut cluster = Cluster::new(3, min_in_sync);
    cluster.commit(&[1, 2, 3], 3);
    cluster.fence(3);
    cluster.commit(&[1, 2], 2);
    cluster.fence(2);
    cluster.fence(1);
    cluster.settle(&[1, 2, 3]);
    cluster.elect_unclean(3);
    let limit = cluster.limit();
    (cluster, limit)
}

#[test]
fn a_leader_continues_at_the_limit_after_a_loss() {
    let (mut cluster, limit) = lose_two_records(1);
    cluster.reconcile(3);
    cluster.write(3, 1);
    assert!(cluster.broker(3).replica.is_recovering() && !cluster.serves(3));
    assert_eq!(cluster.broker(3).end(), 3);

    cluster.settle(&[3]);
    assert_eq!(cluster.gaps(), [(3, limit)]);
    assert_eq!(appended_range(&cluster.take_results()[0]).0, limit);
    assert_eq!(cluster.records(3), [0, 1, 2, limit]);
    assert!(cluster.serves(3));
}

#[test]
fn a_leader_serves_only_once_its_fillers_are_committed() {
    let (mut cluster, limit) = lose_two_records(2);
    // After a restart, the leader does not know that its records are committed.
    cluster.restart(3, LostWrites::None);
    cluster.settle(&[3]);
    assert_eq!(cluster.broker(3).end(), limit);
    assert!(!cluster.serves(3));
    cluster.unfence(1);
    cluster.settle(&[1, 3]);
    assert!(cluster.serves(3));
    assert_eq!(cluster.broker(3).replica.high_watermark(), at(limit));
}

#[test]
fn fillers_after_committed_records_need_no_minimum_isr_but_new_records_do() {
    let (mut cluster, limit) = lose_two_records(2);
    cluster.settle(&[3]);
    assert!(cluster.serves(3));
    cluster.broker(3).append_with(Acks::Leader);
    cluster.broker(3).sync();
    assert_eq!(cluster.broker(3).end(), limit + 1);
    assert_eq!(cluster.broker(3).replica.high_watermark(), at(limit));
}

#[test]
fn a_follower_without_derived_state_keeps_its_log_and_counts_once_it_is_confirmed() {
    let (mut cluster, limit) = lose_two_records(1);
    cluster.commit(&[3], 1);
    cluster.unfence(1);
    cluster.reconcile(1);
    let fetch = cluster.broker(1).replica.fetch.unwrap();
    assert!(fetch.is_leaving && fetch.stored_end == at(0));

    cluster.settle(&[1, 3]);
    assert_eq!(cluster.records(1), [0, 1, 2, limit]);
    assert_eq!(cluster.partition().isr, [BrokerId(1), BrokerId(3)]);
    assert_eq!(cluster.discard_count, 0);
}

#[test]
fn the_gap_starts_at_the_end_of_a_tier_that_has_more_records_than_the_log() {
    let (mut cluster, limit) = lose_two_records(1);
    let tiered = Input::Tiered {
        start: at(0),
        end: at(4),
        first_dirty_offset: at(0),
        eager_local_deletion: false,
    };
    cluster.run(3, tiered);
    assert_eq!(cluster.commit(&[3], 1), limit);
    assert_eq!(cluster.gaps(), [(4, limit)]);
}

#[test]
fn a_leader_that_restarts_before_its_fillers_finishes_the_same_gap() {
    for is_gap_recorded in [false, true] {
        let (mut cluster, limit) = lose_two_records(1);
        cluster.reconcile(3);
        if is_gap_recorded {
            cluster.propose(3);
        }
        cluster.restart(3, LostWrites::Unsynced);
        cluster.settle(&[3]);
        assert!(cluster.serves(3));
        assert_eq!(cluster.gaps(), [(3, limit)]);
        assert_eq!(cluster.commit(&[3], 1), limit);
    }
}

#[test]
fn a_second_loss_before_the_gap_is_recorded_brings_the_records_back() {
    let (mut cluster, limit) = lose_two_records(1);
    cluster.reconcile(3);
    cluster.fence(3);
    cluster.elect_unclean(1);
    cluster.propose(3);
    cluster.settle(&[1]);
    assert_eq!(cluster.gaps(), [(5, limit)]);
    assert_eq!(cluster.records(1), [0, 1, 2, 3, 4]);
}

#[test]
fn a_second_loss_before_the_fillers_keeps_the_recorded_gap_empty() {
    let (mut cluster, _) = lose_two_records(1);
    cluster.reconcile(3);
    cluster.propose(3);
    let limit = cluster.limit();
    cluster.fence(3);
    cluster.elect_unclean(1);
    assert_eq!(cluster.commit(&[1], 1), limit);
    assert_eq!(cluster.gaps(), [(3, limit)]);
    assert_eq!(cluster.records(1), [0, 1, 2, limit]);
}

#[test]
fn a_follower_that_leads_right_after_its_truncation_has_no_commit_mark_beyond_its_log() {
    let (mut cluster, _) = lose_two_records(1);
    cluster.settle(&[3]);
    cluster.reconcile(1);
    cluster.fetch(1, 3);
    assert_eq!(cluster.broker(1).end(), 3);
    cluster.fence(3);
    cluster.elect_unclean(1);
    cluster.reconcile(1);
    // The stored high watermark (the commit mark) must not exceed the log end. In a topic that
    // reuses lost offsets, the leader would otherwise report a new loss again and again.
    assert_eq!(cluster.broker(1).replica.log().commit_mark().end, at(3));
}

#[test]
fn a_deposed_leader_gives_up_the_tail_that_its_successor_has_replaced() {
    for learns_of_successor in [true, false] {
        let mut cluster = Cluster::new(2, 1);
        cluster.commit(&[1, 2], 3);
        cluster.write(1, 2);
        cluster.fence(1);
        assert_eq!(cluster.commit(&[2], 1), 3);
        if learns_of_successor {
            cluster.reconcile(1);
        }
        cluster.fence(2);
        cluster.elect_unclean(1);
        let limit = cluster.limit();
        cluster.settle(&[1]);
        assert_eq!(cluster.records(1), [0, 1, 2]);
        assert_eq!(cluster.gaps(), [(3, limit)]);
        assert_eq!(cluster.take_results(), [Err(Rejection::OutcomeUnknown)]);
    }
}

#[test]
fn a_leader_records_its_epochs_before_it_commits_an_older_tail() {
    let mut cluster = Cluster::new(3, 1);
    cluster.commit(&[1, 2, 3], 3);
    // Broker 1 writes a record at offset 3, and broker 3 copies it. Broker 2 then becomes the
    // leader, and writes a different record at offset 3.
    cluster.write(1, 1);
    cluster.fetch(3, 1);
    cluster.fence(1);
    cluster.reconcile(2);
    cluster.write(2, 1);
    cluster.settle(&[2]);
    assert_eq!(cluster.records(2), [0, 1, 2, 3]);
    cluster.fence(2);

    cluster.reconcile(3);
    assert_eq!(cluster.broker(3).replica.high_watermark(), at(3));
    cluster.settle(&[2, 3]);
    assert_eq!(cluster.broker(3).replica.high_watermark(), at(4));
    let epochs = [(LeaderEpoch(0), at(0)), (LeaderEpoch(2), at(4))];
    assert_eq!(cluster.bounds().epochs.entries(), epochs);
}

#[test]
fn the_power_cut_of_an_only_replica_leaves_a_gap_and_a_plain_restart_does_not() {
    let mut cluster = Cluster::with(GAPS_LEVEL, Durability::Replicated, 1, 1);
    cluster.commit(&[1], 2);
    cluster.restart(1, LostWrites::None);
    assert_eq!(cluster.commit(&[1], 1), 2);
    cluster.broker(1).sync();
    assert_eq!(cluster.commit(&[1], 2), 3);

    let limit = cluster.limit();
    cluster.restart(1, LostWrites::Unsynced);
    assert_eq!(cluster.commit(&[1], 1), limit);
    assert_eq!(cluster.gaps(), [(3, limit)]);

    // A second power cut also loses the batches that covered the gap, because they were unsynced.
    let limit = cluster.limit();
    cluster.restart(1, LostWrites::Unsynced);
    assert_eq!(cluster.commit(&[1], 1), limit);
    assert_eq!(cluster.gaps(), [(3, limit)]);
}

/// Restarts broker 1 without its records from offset 3 on, but with a stored high watermark (commit
/// mark) of 5. The broker does not report lost writes, as if its volume had dropped them silently.
fn restart_below_commit_mark(cluster: &mut Cluster) {
    let log = &mut cluster.broker(1).replica.local.log;
    log.truncate(at(3)).unwrap();
    let (end, epoch) = (at(5), LeaderEpoch(0));
    log.write_commit_mark(CommitMark { end, epoch }).unwrap();
    cluster.restart(1, LostWrites::None);
    cluster.reconcile(1);
    assert_eq!(cluster.partition().leader, Some(BrokerId(1)));
    assert!(cluster.broker(1).replica.is_recovering() && !cluster.serves(1));
}

#[test]
fn an_only_replica_whose_commit_mark_exceeds_its_log_records_one_loss() {
    let mut cluster = Cluster::new(1, 1);
    cluster.commit(&[1], 3);
    cluster.commit(&[1], 2);
    let limit = cluster.limit();
    restart_below_commit_mark(&mut cluster);
    assert_eq!(cluster.commit(&[1], 1), limit);
    cluster.restart(1, LostWrites::None);
    assert_eq!(cluster.commit(&[1], 1), limit + 1);
    assert_eq!(cluster.gaps(), [(3, limit)]);
}

#[test]
fn a_leader_whose_commit_mark_exceeds_its_log_gives_way_to_a_complete_replica() {
    let mut cluster = Cluster::new(2, 2);
    cluster.commit(&[1, 2], 3);
    cluster.commit(&[1, 2], 2);
    cluster.fence(2);
    restart_below_commit_mark(&mut cluster);
    cluster.settle(&[1]);
    assert_eq!(cluster.partition().leader, None);

    cluster.unfence(2);
    assert_eq!(cluster.commit(&[2, 1], 1), 5);
    assert_eq!(cluster.records(1), [0, 1, 2, 3, 4, 5]);
    assert_eq!(cluster.partition().loss_epoch, LeaderEpoch(0));
}

#[test]
fn a_producer_whose_last_batch_precedes_a_gap_counts_as_unknown() {
    let mut cluster = Cluster::new(2, 1);
    let send = |cluster: &mut Cluster, ids: &[u32], base_sequence, pipeline| {
        let producer = ProducerIdentity {
            id: 7,
            epoch: 0,
            base_sequence,
        };
        cluster.settle(ids);
        let request = Append {
            duplicate_match: DuplicateMatch::SameSequences,
            pipeline,
            ..cluster.broker(ids[0]).request(batch_of(1, Some(producer)))
        };
        cluster.run(ids[0], Input::Append(request));
        cluster.settle(ids);
        let result = cluster.take_results().remove(0);
        result.map(|it| appended_range(&Ok(it)).0)
    };
    let (first, resent) = (PipelinePosition::First, PipelinePosition::Resent);
    assert_eq!(send(&mut cluster, &[1, 2], 0, first), Ok(0));
    cluster.fence(2);
    assert_eq!(send(&mut cluster, &[1], 1, first), Ok(1));
    cluster.fence(1);
    cluster.elect_unclean(2);
    let limit = cluster.limit();

    assert_eq!(send(&mut cluster, &[2], 0, resent), Ok(0), "a duplicate");
    let unknown = Err(Rejection::UnknownProducer);
    assert_eq!(send(&mut cluster, &[2], 2, first), unknown);
    assert_eq!(send(&mut cluster, &[2], 2, resent), Ok(limit));
    let out_of_order = Err(Rejection::OutOfOrder {
        expected: 3,
        got: 4,
    });
    assert_eq!(send(&mut cluster, &[2], 4, resent), out_of_order);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::LossLeavesNoGap,
        a_leader_continues_at_the_limit_after_a_loss,
    );
    planted::assert_found(
        Bug::ConflictingLogLeads,
        a_deposed_leader_gives_up_the_tail_that_its_successor_has_replaced,
    );
}

#[test]
fn a_log_that_starts_inside_a_missed_gap_serves_none_of_its_records() {
    let (mut cluster, _) = lose_two_records(1);
    // Broker 1 has not learned of the election. Its retention moves the log start into the batch of
    // the offsets 3 and 4.
    cluster
        .broker(1)
        .replica
        .local
        .move_start(at(4), &mut Vec::new());
    cluster.settle(&[3]);
    cluster.fence(3);
    cluster.elect_unclean(1);
    let limit = cluster.limit();
    assert_eq!(cluster.commit(&[1], 1), limit);
    assert!(cluster.broker(1).replica.log().log_start() >= at(5));
    assert_eq!(cluster.records(1), [limit]);
}

#[test]
fn a_leader_keeps_the_fillers_of_a_gap_that_a_later_loss_has_extended() {
    let mut cluster = Cluster::new(1, 1);
    cluster.commit(&[1], 3);
    let lose = |cluster: &mut Cluster| {
        cluster.restart(1, LostWrites::Any);
        cluster.reconcile(1);
    };
    lose(&mut cluster);
    cluster.settle(&[1]);
    let filled_end = cluster.broker(1).end();
    lose(&mut cluster);
    // The quorum extends the gap, but the leader stops before it learns of that.
    cluster.propose(1);
    lose(&mut cluster);
    assert_eq!(cluster.broker(1).end(), filled_end);
}
