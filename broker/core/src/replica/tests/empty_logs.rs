//! Tests the move of an idle partition whose records are all in the tier, so that every log is
//! empty.
//!
//! A rejected append adds a leader epoch, but no batch, to the old leader's log. Followers learn
//! epochs from batches, so the new replica never learns that epoch. The old leader's log then looks
//! more recent than the new replica's.

use super::follower::{FOLLOWER, catch_up, empty_replica};
use super::mirrored::make_read_only;
use super::support::{at, follow_after_loss};
use super::*;

const TIER_END: u64 = 42;
const HANDOVERS_MAX: u32 = 5;

/// Returns the leader of epoch 1, whose log has that epoch but no record.
fn old_leader() -> Harness {
    let mut leader = empty_replica();
    make_read_only(&mut leader, None);
    leader.run(Input::Tiered {
        start: at(0),
        end: at(TIER_END),
        first_dirty_offset: at(0),
        eager_local_deletion: false,
    });
    leader.lead(1, &[]);
    assert!(leader.write(1)[0].1.is_err());
    assert_eq!(leader.end(), TIER_END);
    assert_eq!(leader.replica.log().last_epoch(), Some(LeaderEpoch(1)));
    leader
}

/// Makes `follower` follow `leader` from outside the ISR until the leader has confirmed its log. If
/// the log must be copied again, it is replaced with an empty one, as the reconciler would do.
fn join_isr(leader: &mut Harness, follower: &mut Harness, epoch: u32, loss_epoch: u32) {
    let follow = |leader: &mut Harness, follower: &mut Harness| {
        let (fetch, _) = follower.run(Input::Follow {
            epoch: LeaderEpoch(epoch),
            loss_epoch: LeaderEpoch(loss_epoch),
            is_leaving: false,
            is_electable: false,
        });
        catch_up(leader, follower, fetch.unwrap());
    };
    follow(leader, follower);
    if follower.replica.log_match() == LogMatch::MustCopyAgain {
        *follower = empty_replica();
        follow(leader, follower);
    }
    assert_eq!(follower.replica.log_match(), LogMatch::Confirmed);
    assert_eq!(follower.end(), TIER_END);
}

/// Hands the leadership to the new replica again and again, until the replica keeps it. Returns the
/// number of handovers, or `None` if the replica resigned every time.
fn handovers_until_moved(loss_epoch: u32) -> Option<u32> {
    let mut old = old_leader();
    let mut new = empty_replica();
    for handover in 1..=HANDOVERS_MAX {
        let epoch = 2 * handover;
        join_isr(&mut old, &mut new, epoch - 1, loss_epoch);
        new.lead(epoch, &[FOLLOWER]);
        let (fetch, _) = old.run(follow_after_loss(epoch, loss_epoch));
        new.receive(fetch.unwrap());
        let proposal = new.proposed.take();
        if proposal.and_then(|it| it.resign_in_favor_of).is_none() {
            return Some(handover);
        }
        old.lead(epoch + 1, &[]);
    }
    None
}

#[test]
fn a_new_leader_resigns_once_for_an_epoch_without_records() {
    assert_eq!(handovers_until_moved(0), Some(2));
}

/// After a loss, the new replica must not discard its log at each handover. It would forget that it
/// has already resigned once, and so would resign every time.
#[test]
fn after_a_loss_the_leadership_of_an_empty_log_settles_too() {
    assert_eq!(handovers_until_moved(1), Some(2));
}

#[test]
fn an_empty_log_that_has_applied_a_loss_is_kept_after_a_restart() {
    let (mut leader, mut follower) = (old_leader(), empty_replica());
    join_isr(&mut leader, &mut follower, 1, 1);
    let follow = |loss_epoch| Input::Follow {
        epoch: LeaderEpoch(2),
        loss_epoch: LeaderEpoch(loss_epoch),
        is_leaving: false,
        is_electable: false,
    };
    leader.lead(2, &[]);
    for (loss_epoch, expected) in [(2, LogMatch::MustCopyAgain), (1, LogMatch::Confirmed)] {
        let disk = Arc::new(follower.disk.snapshot());
        let mut restarted = Harness::open(disk, config(Durability::Fsync));
        let fetch = restarted.run(follow(loss_epoch)).0.unwrap();
        catch_up(&mut leader, &mut restarted, fetch);
        assert_eq!(restarted.replica.log_match(), expected);
    }
}
