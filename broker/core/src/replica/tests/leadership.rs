//! The verification of a new leader's log, its resignation, and its conflicts with the tier.

use super::follower::{FOLLOWER, SILENT_FOLLOWER, empty_replica, fetch_response};
use super::support::{at, fetch_at, follow_after_loss, lead_at, leader_with};
use super::*;
use crate::ids::BrokerEpoch;

fn successors() -> Option<Vec<BrokerId>> {
    Some(vec![FOLLOWER.broker])
}

/// An empty leader, after a follower has refused to truncate committed records.
fn leader_that_lacks_records(successors: Option<Vec<BrokerId>>) -> Harness {
    let mut leader = empty_replica();
    leader.run(lead_at(1, successors));
    leader.receive(Fetch {
        rejected_truncation: Some(Offset::ZERO),
        ..fetch_at(1, 5)
    });
    leader
}

fn tier_head(start: u64, end: u64) -> Input {
    Input::Tiered {
        start: at(start),
        end: at(end),
        eager_local_deletion: false,
        first_dirty_offset: Offset::ZERO,
    }
}

/// Makes the replica the leader of epoch 6, after a loss at epoch 5. The tier holds three records
/// of epoch 2. Runs no truncation.
fn elect_after_loss(replica: &mut Harness) {
    let lead = Input::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        epoch: LeaderEpoch(6),
        partition_epoch: 9,
        in_sync: Vec::new(),
        followers: vec![FOLLOWER],
        successors: Some(Vec::new()),
        unclean: Some(UncleanElection {
            loss_epoch: LeaderEpoch(5),
            tier_epoch: LeaderEpoch(2),
            record_epoch: None,
        }),
        absent: Vec::new(),
    };
    replica.step([tier_head(0, 3), lead]);
}

#[test]
#[should_panic(expected = "leader epoch")]
fn a_change_of_role_requires_a_higher_leader_epoch() {
    leader_with(&[], &[]).follow(1);
}

#[test]
fn the_leader_of_a_new_partition_serves_reads_before_any_fetch() {
    let mut leader = empty_replica();
    leader.run(lead_at(0, successors()));
    assert_eq!(leader.replica.leader_epoch(), Some(LeaderEpoch(1)));
}

#[test]
fn a_removed_replica_or_an_earlier_registration_does_not_verify_the_leader() {
    let mut leader = leader_with(&[FOLLOWER], &[]);
    let fetch = fetch_at(1, 0);
    leader.receive(Fetch {
        is_leaving: true,
        ..fetch
    });
    let follower = Peer {
        epoch: BrokerEpoch(6),
        ..FOLLOWER
    };
    leader.run(Input::FetchReceived { follower, fetch });
    assert!(leader.replica.unverified_leader().is_some());
    leader.receive(fetch);
    assert_eq!(leader.replica.unverified_leader(), None);
}

#[test]
fn an_unverified_leader_is_behind_only_a_longer_log_and_only_if_it_has_a_successor() {
    let is_behind = |in_sync: &[Peer], end| {
        let mut replica = leader_with(&[FOLLOWER], &[3]);
        replica.follow(2);
        replica.lead(3, in_sync);
        let leader = replica.replica.unverified_leader().unwrap();
        leader.is_behind_follower(&fetch_at(1, end))
    };
    let ends = [2, 3, 4];
    assert_eq!(
        ends.map(|end| is_behind(&[FOLLOWER], end)),
        [false, false, true]
    );
    assert!(!is_behind(&[], 4));
}

#[test]
fn an_unverified_leader_does_not_resign_for_an_out_of_sync_follower() {
    let mut leader = empty_replica();
    leader.lead_with(1, &[SILENT_FOLLOWER], &[FOLLOWER]);
    leader.receive(fetch_at(1, 5));
    assert_eq!(leader.proposed, None);
}

#[test]
fn a_leader_does_not_resign_below_the_required_feature_level() {
    assert_eq!(leader_that_lacks_records(None).proposed, None);
}

#[test]
fn a_resignation_is_repeated_until_the_partition_epoch_changes() {
    let mut leader = leader_that_lacks_records(successors());
    for (partition_epoch, is_resigning) in [(1, true), (2, false)] {
        leader.proposed = None;
        leader.run(lead_at(partition_epoch, successors()));
        assert_eq!(leader.replica.needs_tick(), is_resigning);
        leader.run(Input::Tick);
        assert_eq!(leader.proposed.is_some(), is_resigning);
    }
}

#[test]
fn a_leader_that_conflicts_with_the_tier_ignores_fetches_until_its_reset() {
    let mut leader = leader_with(&[FOLLOWER], &[5]);
    leader.follow(2);
    elect_after_loss(&mut leader);
    leader.receive(Fetch {
        leader_epoch: LeaderEpoch(6),
        ..fetch_at(1, 5)
    });
    assert_eq!(leader.proposed, None);
}

#[test]
fn a_log_that_a_leader_confirmed_since_the_loss_does_not_conflict_with_the_tier() {
    let mut replica = leader_with(&[FOLLOWER], &[5]);
    let mut leader = leader_with(&[FOLLOWER], &[5]);
    leader.lead(5, &[FOLLOWER]);
    let fetch = replica.run(follow_after_loss(5, 5)).0.unwrap();
    replica.run(Input::Replicate(
        fetch_response(&leader, fetch, 100).unwrap(),
    ));
    elect_after_loss(&mut replica);
    replica.replica.truncate().unwrap();
    assert_eq!(replica.end(), 5);
}

#[test]
fn a_leader_behind_the_tier_adopts_its_start_only_with_the_reset() {
    let mut leader = leader_with(&[], &[5]);
    leader.step([tier_head(3, 9)]);
    assert_eq!(leader.replica.log().log_start(), at(0));
    leader.replica.truncate().unwrap();
    assert_eq!((leader.replica.log().log_start(), leader.end()), (at(3), 9));
}
