//! A leader appends only at offsets that the quorum has granted.

use super::cluster::Cluster;
use super::support::at;
use super::*;
use crate::limits::RESERVATION_WAIT_MS_MAX;
use crate::metadata::{Command, GAPS_LEVEL};

#[test]
fn a_leader_reserves_at_its_first_append_which_waits_for_the_quorum() {
    let mut cluster = Cluster::new(2, 1);
    assert!(cluster.serves(1));
    assert_eq!(cluster.limit(), 0);
    cluster.write(1, 3);
    cluster.write(1, 1);
    assert_eq!(cluster.broker(1).end(), 0);

    cluster.settle(&[1, 2]);
    let appended: Vec<_> = cluster.take_results().iter().map(appended_range).collect();
    assert_eq!(appended, [(0, 2, false), (3, 3, false)]);
    assert_eq!(cluster.bounds().epochs.entries(), [(LeaderEpoch(0), at(0))]);
}

#[test]
fn a_leader_renews_at_half_for_a_minute_of_its_traffic_and_stops_at_its_limit() {
    let mut cluster = Cluster::new(1, 1);
    cluster.commit(&[1], 1);
    // The leader has reserved 18 offsets: the configured minimum of 16, one for the waiting record,
    // and one for a transaction marker that an append may have to write.
    assert_eq!(cluster.limit(), 18);
    cluster.broker(1).now.monotonic_ms += 6_000;
    cluster.write(1, 9);
    assert_eq!(cluster.broker(1).reserved, None);
    cluster.write(1, 1);
    assert!(cluster.broker(1).reserved.is_some());

    cluster.write(1, 6);
    assert_eq!(cluster.take_results().len(), 3);
    cluster.write(1, 1);
    assert_eq!(cluster.broker(1).end(), 17);

    cluster.settle(&[1]);
    assert_eq!(appended_range(&cluster.take_results()[0]).0, 17);
    // The leader had written 11 records in 6 seconds when it asked for more offsets. A minute at
    // that rate needs 110 offsets.
    assert_eq!(cluster.limit(), 11 + 110);
}

#[test]
fn a_batch_above_the_minimum_reservation_gets_all_its_offsets() {
    let mut cluster = Cluster::new(1, 1);
    assert_eq!(cluster.commit(&[1], 100), 0);
    assert!(cluster.limit() >= 100);
}

#[test]
fn a_held_append_repeats_its_request_and_fails_at_its_deadline() {
    for (is_full, rejection) in [
        (false, Rejection::NotLeader),
        (true, Rejection::StorageFull),
    ] {
        let mut cluster = Cluster::new(1, 1);
        cluster.write(1, 1);
        let leader = cluster.broker(1);
        leader.storage_full = is_full;
        let lost_request = leader.reserved.take().unwrap();
        assert!(leader.replica.needs_tick());
        leader.now.monotonic_ms += RESERVATION_WAIT_MS_MAX - 1;
        assert_eq!(leader.run(Input::Tick).1, []);
        assert_eq!(leader.reserved, Some(lost_request));
        leader.now.monotonic_ms += 1;
        assert_eq!(leader.run(Input::Tick).1, [(1, Err(rejection))]);

        leader.storage_full = false;
        assert_eq!(cluster.commit(&[1], 1), 0, "the failed append stays out");
    }
}

#[test]
fn a_deposed_leader_gets_no_offsets() {
    let mut cluster = Cluster::new(2, 1);
    cluster.fence(1);
    cluster.write(1, 1);
    cluster.propose(1);
    cluster.reconcile(1);
    assert_eq!(cluster.take_results(), [Err(Rejection::NotLeader)]);
    assert_eq!((cluster.limit(), cluster.broker(1).end()), (0, 0));
}

#[test]
fn a_clean_failover_needs_no_reservation_for_reads_and_leaves_no_gap() {
    let mut cluster = Cluster::new(2, 1);
    cluster.commit(&[1, 2], 3);
    cluster.fence(1);
    cluster.reconcile(2);
    assert!(cluster.serves(2));
    assert_eq!(cluster.broker(2).reserved, None);
    assert_eq!(cluster.commit(&[2], 1), 3);
    assert_eq!(cluster.gaps(), []);
}

#[test]
fn a_leader_reserves_as_soon_as_the_feature_level_rises_and_loses_no_append() {
    let mut cluster = Cluster::with(GAPS_LEVEL - 1, Durability::Fsync, 2, 2);
    cluster.commit(&[1, 2], 3);
    assert_eq!(cluster.partition().bounds, None);
    cluster.write(1, 1);
    cluster.apply(Command::RaiseFeatureLevel { level: GAPS_LEVEL });
    cluster.reconcile(1);
    assert!(cluster.broker(1).reserved.is_some());
    cluster.write(1, 1);
    assert_eq!(cluster.broker(1).end(), 4);

    cluster.settle(&[1, 2]);
    let appended: Vec<_> = cluster.take_results().iter().map(appended_range).collect();
    assert_eq!(appended, [(3, 3, false), (4, 4, false)]);
    assert_eq!(cluster.gaps(), []);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::OffsetLimitIgnored,
        a_leader_renews_at_half_for_a_minute_of_its_traffic_and_stops_at_its_limit,
    );
}
