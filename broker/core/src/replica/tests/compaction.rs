//! Tests compaction on a leader and its followers: how fillers are replicated, and when tombstones
//! may be removed.

use headwater_log::compact::{CompactionConfig, CompactionLimits, Pass, PassRequest, PassStep};
use headwater_record::batches;

use super::follower::{FOLLOWER, catch_up, fetch_response};
use super::support::at;
use super::*;
use crate::limits::COMMIT_MARK_INTERVAL_MS;
use crate::transaction::TransactionOutcome;

const DELETE_RETENTION_MS: u64 = 60_000;

/// Every batch gets its own segment.
fn compacted_config() -> ReplicaConfig {
    let mut config = config(Durability::Fsync);
    config.log.segment_bytes = 1;
    config.log.compaction = Some(CompactionConfig {
        delete_retention_ms: DELETE_RETENTION_MS,
        lag_ms_min: 0,
        lag_ms_max: None,
        dirty_percent_min: 0,
    });
    config
}

fn compacted_replica() -> Harness {
    Harness::open(Arc::new(SimDisk::new(8)), compacted_config())
}

impl Harness {
    fn put(&mut self, key: &'static str, value: Option<&'static str>) {
        let mut builder = BatchBuilder::new(Compression::None);
        let record = Record {
            key: Some(key.into()),
            value: value.map(Bytes::from),
            ..Record::default()
        };
        builder.push(&record).unwrap();
        let request = self.request(builder.build().unwrap());
        self.run(Input::Append(request));
    }

    fn roll(&mut self) {
        self.replica.local.log.seal_below(Offset::MAX).unwrap();
    }

    fn start_pass(&self) -> Pass {
        let request = PassRequest {
            limit: self.replica.log().sealed_end(),
            limits: CompactionLimits {
                map_bytes: 1 << 16,
                decoded_bytes_max: 1 << 16,
                bytes_per_second: 1,
            },
            secret: 1,
            step_bytes: 1 << 16,
            free_bytes_min: 0,
        };
        self.replica.start_pass(request, self.now).unwrap()
    }

    fn compact(&mut self) {
        let mut pass = self.start_pass();
        loop {
            match pass.step(self.now).unwrap() {
                PassStep::Install(update) => drop(self.run(Input::Compacted(update))),
                PassStep::Done(_) => return,
                PassStep::Worked { .. } | PassStep::Waiting => {}
            }
        }
    }

    /// Lets the delete retention time pass. Returns a follower's new fetch.
    fn age(&mut self) -> Option<Fetch> {
        self.now.wall_ms += DELETE_RETENTION_MS as i64;
        self.run(Input::Tick).0
    }

    fn record_offsets(&self) -> Vec<u64> {
        let view = self.replica.view();
        let (mut offsets, mut next) = (Vec::new(), view.local_start());
        while next < view.end() {
            let slice = view.read(next, Offset::MAX, 1 << 20).unwrap();
            let headers = batches(slice.bytes).map(|batch| *batch.unwrap().header());
            offsets.extend(
                headers
                    .filter(|it| !it.is_filler())
                    .map(|it| it.base_offset.get()),
            );
            next = slice.next_offset;
        }
        offsets
    }

    fn tombstone_removal_offset(&self) -> u64 {
        self.replica
            .log()
            .compaction()
            .tombstone_removal_offset
            .get()
    }

    fn lead_without(&mut self, absent: &[BrokerId]) {
        self.partition_epoch += 1;
        self.run(Input::Lead {
            has_intact_peer: false,
            offsets: Default::default(),
            epoch: LeaderEpoch(1),
            partition_epoch: self.partition_epoch,
            in_sync: Vec::new(),
            followers: Vec::new(),
            absent: absent.to_vec(),
            successors: None,
            unclean: None,
        });
    }

    fn restart(self) -> Harness {
        let disk = self.disk.crash(headwater_log::sim::Survival::Nothing);
        Harness::open(Arc::new(disk), compacted_config())
    }
}

/// A leader with a value at 0, its tombstone at 1 and another key at 2, and a follower with only the
/// value.
fn deleted_while_away() -> (Harness, Harness) {
    let (mut leader, mut follower) = (compacted_replica(), compacted_replica());
    leader.lead_with(1, &[], &[FOLLOWER]);
    leader.put("a", Some("old"));
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    leader.lead_without(&[FOLLOWER.broker]);
    leader.put("a", None);
    leader.put("b", Some("new"));
    leader.roll();
    leader.compact();
    leader.age();
    (leader, follower.restart())
}

#[test]
fn a_tombstone_stays_until_an_absent_replica_has_compacted_it() {
    let (mut leader, mut follower) = deleted_while_away();
    leader.compact();
    assert_eq!(leader.record_offsets(), [1, 2]);
    let behind = Obstacle::ReplicasBehind(vec![FOLLOWER.broker]);
    assert_eq!(leader.replica.compaction_status().obstacle, Some(behind));

    leader.lead(1, &[FOLLOWER]);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(
        (follower.end(), leader.tombstone_removal_offset()),
        (3, 0),
        "storing it is not enough"
    );
    follower.roll();
    follower.compact();
    assert_eq!(leader.replica.compaction_status().obstacle, None);
    assert_eq!(follower.run(Input::Tick).0, None, "nor is a recent pass");

    let fetch = follower.age().unwrap();
    catch_up(&mut leader, &mut follower, fetch);
    for replica in [&mut leader, &mut follower] {
        assert_eq!(replica.tombstone_removal_offset(), 2);
        replica.compact();
        assert_eq!(replica.record_offsets(), [2]);
    }
}

#[test]
fn a_roll_without_an_append_is_published() {
    let mut replica = compacted_replica();
    replica.run(lead());
    replica.put("key", Some("value"));
    replica.run(Input::Tick);
    replica.now.monotonic_ms += compacted_config().log.segment_ms;
    let outputs = replica.step([Input::Tick]);
    assert_eq!(replica.replica.log().sealed_end(), Offset::new(1));
    assert!(matches!(outputs[..], [Output::Publish, ..]));
}

#[test]
fn a_suspect_clock_ages_no_pass() {
    let mut leader = compacted_replica();
    leader.lead(1, &[]);
    leader.put("a", None);
    leader.put("b", None);
    leader.put("c", None);
    leader.compact();
    leader.wall_clock_suspect = true;
    leader.age();
    assert_eq!(leader.tombstone_removal_offset(), 0);
    leader.wall_clock_suspect = false;
    leader.age();
    assert_eq!(leader.tombstone_removal_offset(), 1);
}

#[test]
fn a_log_that_was_not_counted_is_copied_again() {
    let (mut leader, mut follower) = deleted_while_away();
    leader.lead_without(&[]);
    leader.compact();
    assert_eq!(leader.record_offsets(), [2]);
    let records = fetch_response(&leader, follower.follow(1), 100).unwrap();
    follower.run(Input::Replicate(records));
    assert_eq!(
        (follower.replica.log_match(), follower.end()),
        (LogMatch::MustCopyAgain, 1)
    );
}

#[test]
fn an_empty_replica_inherits_the_tombstone_removal_offset_before_its_first_record() {
    let (mut leader, _) = deleted_while_away();
    leader.lead_without(&[]);
    let mut follower = compacted_replica();
    let records = fetch_response(&leader, follower.follow(1), 1).unwrap();
    follower.run(Input::Replicate(records));
    assert_eq!(follower.end(), 1);

    let mut follower = follower.restart();
    leader.compact();
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.replica.log_match(), LogMatch::Confirmed);
    assert_eq!(follower.record_offsets(), [2]);
}

#[test]
fn an_inherited_tombstone_removal_offset_does_not_cover_the_records_of_a_dirty_leader() {
    let (mut dirty, mut follower) = (compacted_replica(), compacted_replica());
    dirty.lead_with(1, &[], &[FOLLOWER]);
    dirty.put("a", Some("old"));
    dirty.put("a", None);
    dirty.put("b", Some("new"));
    dirty.put("c", Some("new"));
    let fetch = follower.follow(1);
    let of_compacted_leader = FetchedRecords {
        batches: [].into(),
        tombstone_removal_offset: at(2),
        ..fetch_response(&dirty, fetch, 1).unwrap()
    };
    follower.run(Input::Replicate(of_compacted_leader));
    assert_eq!(follower.tombstone_removal_offset(), 2);

    catch_up(&mut dirty, &mut follower, fetch);
    let mut follower = follower.restart();
    assert_eq!(follower.tombstone_removal_offset(), 0);
    let fetch = follower.follow(1);
    catch_up(&mut dirty, &mut follower, fetch);
    follower.compact();
    assert_eq!(follower.record_offsets(), [1, 2, 3]);
}

#[test]
fn a_follower_inside_a_filler_appends_the_rest_of_it() {
    let (mut leader, mut follower) = (compacted_replica(), compacted_replica());
    leader.lead_with(1, &[], &[FOLLOWER]);
    leader.put("a", Some("1"));
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    leader.lead_without(&[FOLLOWER.broker]);
    for value in ["2", "3", "4", "5"] {
        leader.put("a", Some(value));
    }
    let mut merging = compacted_config();
    merging.log.segment_bytes = 1 << 20;
    leader.run(Input::Configure(merging));
    leader.compact();
    let mut follower = follower.restart();
    let fetch = follower.follow(1);
    let first = fetch_response(&leader, fetch, 1).unwrap().batches[0].clone();
    assert_eq!(
        (first.header().base_offset, first.header().end_offset()),
        (at(0), at(3))
    );
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.record_offsets(), [0, 3, 4]);
}

#[test]
fn a_log_compacted_against_lost_records_is_copied_again() {
    let (mut former, mut elected) = deleted_while_away();
    elected.lead(2, &[]);
    let fetch = former
        .run(Input::Follow {
            epoch: LeaderEpoch(2),
            loss_epoch: LeaderEpoch(2),
            is_leaving: false,
            is_electable: false,
        })
        .0;
    let diverged = fetch_response(&elected, fetch.unwrap(), 100).unwrap_err();
    former.run(Input::Diverged(diverged));
    assert_eq!(
        (former.replica.log_match(), former.end()),
        (LogMatch::MustCopyAgain, 3)
    );
}

fn aborted_while_away() -> (Harness, Harness) {
    ended_while_away(TransactionOutcome::Abort)
}

/// A leader that has ended the transaction at offset 1, and a follower that lacks the marker.
fn ended_while_away(outcome: TransactionOutcome) -> (Harness, Harness) {
    let mut leader = compacted_replica();
    let mut follower = compacted_replica();
    leader.lead_with(1, &[], &[]);
    leader.put("a", Some("committed"));
    transactions::open(&mut leader, 0, 1);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    transactions::end(&mut leader, 1, outcome, None);
    (leader, follower)
}

/// Compacts the leader's log, which replaces the aborted batch with a filler (a batch without
/// data). Returns a follower that has copied the filler, but not yet the abort marker.
fn unfinished_copy(leader: &mut Harness) -> Harness {
    leader.compact();
    let mut copy = compacted_replica();
    let mut fetch = copy.follow(1);
    while copy.end() < 2 {
        let records = fetch_response(leader, fetch, 1).unwrap();
        fetch = copy.run(Input::Replicate(records)).0.unwrap();
    }
    assert_eq!((copy.record_offsets(), copy.end()), (vec![0], 2));
    copy
}

/// Makes the replica follow from outside the ISR, after the partition lost committed records in
/// epoch 2. Returns its fetch.
fn rejoin(follower: &mut Harness, epoch: u32) -> Fetch {
    let follow = Input::Follow {
        epoch: LeaderEpoch(epoch),
        loss_epoch: LeaderEpoch(2),
        is_leaving: false,
        is_electable: false,
    };
    follower.run(follow).0.unwrap()
}

/// Returns a new, empty replica after it has caught up with the leader of epoch 2. It stands for a
/// replica that has discarded its log.
fn copy_after_loss(leader: &mut Harness) -> Harness {
    let mut copy = compacted_replica();
    let fetch = rejoin(&mut copy, 2);
    catch_up(leader, &mut copy, fetch);
    assert_eq!(copy.replica.log_match(), LogMatch::Confirmed);
    copy
}

#[test]
fn a_transaction_that_is_open_at_a_loss_is_copied_from_the_leader() {
    let (mut former, mut follower) = aborted_while_away();
    let mut elected = unfinished_copy(&mut former);
    elected.lead(2, &[]);
    let fetch = rejoin(&mut follower, 2);
    // The follower must not join the ISR with records that it then discards.
    assert!(fetch.stored_end == at(0) && fetch.is_leaving);
    catch_up(&mut elected, &mut follower, fetch);
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);

    let copy = copy_after_loss(&mut elected);
    assert_eq!((copy.record_offsets(), copy.end()), (vec![0], 2));
    assert_eq!(copy.replica.log().transactions().open_count(), 0);
}

#[test]
fn a_log_compacted_with_a_lost_marker_is_copied_again() {
    for outcome in [TransactionOutcome::Abort, TransactionOutcome::Commit] {
        let (mut former, mut elected) = ended_while_away(outcome);
        // The marker is in the active segment, which the compaction pass does not cover.
        former.compact();
        elected.lead(2, &[]);
        let fetch = rejoin(&mut former, 2);
        let diverged = fetch_response(&elected, fetch, 100).unwrap_err();
        former.run(Input::Diverged(diverged));
        assert_eq!(former.replica.log_match(), LogMatch::MustCopyAgain);
    }
}

#[test]
fn a_copy_of_a_log_compacted_with_a_lost_marker_is_copied_again_after_a_restart() {
    let (mut former, mut elected) = aborted_while_away();
    let mut copy = unfinished_copy(&mut former).restart();
    elected.lead(2, &[]);
    let fetch = rejoin(&mut copy, 2);
    // The follower's log is as long as the leader's, but its fetch must keep it out of the ISR.
    // Inside the ISR, it could neither reset its log nor append to it.
    assert!(fetch.stored_end == at(0) && fetch.is_leaving);
    let confirmation = fetch_response(&elected, fetch, 100).unwrap();
    copy.run(Input::Replicate(confirmation));
    assert_eq!(copy.replica.log_match(), LogMatch::MustCopyAgain);
}

#[test]
fn a_pass_from_before_a_loss_is_not_installed() {
    let (mut former, mut elected) = aborted_while_away();
    let mut pass = former.start_pass();
    let update = loop {
        if let PassStep::Install(update) = pass.step(former.now).unwrap() {
            break update;
        }
    };
    elected.lead(2, &[]);
    let fetch = rejoin(&mut former, 2);
    let diverged = fetch_response(&elected, fetch, 100).unwrap_err();
    former.step([Input::Diverged(diverged), Input::Compacted(update)]);
    former.replica.truncate().unwrap();
    assert_eq!((former.record_offsets(), former.end()), (vec![0, 1], 2));
}

#[test]
fn an_empty_log_that_starts_inside_a_batch_of_the_leader_is_copied_again() {
    let mut leader = compacted_replica();
    let mut follower = compacted_replica();
    leader.lead(2, &[]);
    leader.write(3);
    follower.replica.local.reset(at(2), at(2), &[]).unwrap();
    let fetch = follower.follow(2);
    let records = fetch_response(&leader, fetch, 100).unwrap();
    follower.run(Input::Replicate(records));
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);
}

#[test]
fn an_empty_log_that_was_reset_before_a_loss_is_copied_again() {
    let mut leader = compacted_replica();
    let mut follower = compacted_replica();
    leader.lead(2, &[]);
    leader.write(2);
    leader.write(2);
    follower.replica.local.reset(at(2), at(2), &[]).unwrap();
    let fetch = rejoin(&mut follower, 2);
    // The follower's fetch must keep it out of the ISR. Otherwise it could become the leader, and
    // its higher log start would delete the first batch.
    assert!(fetch.stored_end == at(0) && fetch.is_leaving);
    let records = fetch_response(&leader, fetch, 100).unwrap();
    follower.run(Input::Replicate(records));
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);
}

#[test]
fn a_copy_takes_the_referenced_end_of_a_leader_that_knows_no_high_watermark() {
    for outcome in [TransactionOutcome::Abort, TransactionOutcome::Commit] {
        let (mut leader, _) = ended_while_away(outcome);
        leader.compact();
        let mut copy = compacted_replica();
        let mut fetch = copy.follow(1);
        while copy.end() < 2 {
            let records = FetchedRecords {
                high_watermark: at(0),
                ..fetch_response(&leader, fetch, 1).unwrap()
            };
            fetch = copy.run(Input::Replicate(records)).0.unwrap();
        }
        assert_eq!(copy.replica.log().referenced_end(), at(3));
    }
}

#[test]
fn a_copy_of_an_older_leaders_filler_takes_its_high_watermark() {
    let (mut leader, _) = aborted_while_away();
    leader.compact();
    let mut copy = compacted_replica();
    let mut fetch = copy.follow(1);
    for expected in [0, 3] {
        let records = FetchedRecords {
            referenced_end: None,
            ..fetch_response(&leader, fetch, 1).unwrap()
        };
        fetch = copy.run(Input::Replicate(records)).0.unwrap();
        assert_eq!(copy.replica.log().referenced_end(), at(expected));
    }
}

#[test]
fn an_empty_log_is_copied_again_if_its_open_transaction_predates_a_loss() {
    let mut leader = compacted_replica();
    leader.lead_with(1, &[], &[]);
    leader.put("a", Some("committed"));
    transactions::open(&mut leader, 0, 1);
    leader.roll();
    let log = &mut leader.replica.local.log;
    log.drop_local(at(2)).unwrap().run().unwrap();
    let reset = |follower: &mut Harness, fetch| {
        let diverged = fetch_response(&leader, fetch, 100).unwrap_err();
        let diverged = diverged.with_producers(&leader.replica.view()).unwrap();
        let next = follower.run(Input::Diverged(diverged)).0.unwrap();
        assert_eq!(follower.replica.log().transactions().open_count(), 1);
        next
    };
    let confirm = |follower: &mut Harness, fetch| {
        let confirmation = fetch_response(&leader, fetch, 100).unwrap();
        follower.run(Input::Replicate(confirmation));
        follower.replica.log_match()
    };

    let mut stale = compacted_replica();
    let fetch = stale.follow(1);
    reset(&mut stale, fetch);
    let fetch = rejoin(&mut stale, 2);
    assert_eq!(confirm(&mut stale, fetch), LogMatch::MustCopyAgain);

    // A replica that starts again with an empty log must pass the same check. Otherwise the
    // follower would discard its log again and again.
    let mut copy = compacted_replica();
    let fetch = rejoin(&mut copy, 2);
    let fetch = reset(&mut copy, fetch);
    assert_eq!(confirm(&mut copy, fetch), LogMatch::Confirmed);
}

#[test]
fn a_follower_with_a_transaction_in_doubt_fetches_again_when_it_is_removed() {
    let (_, mut follower) = aborted_while_away();
    let first = rejoin(&mut follower, 2);
    let leave = Input::Follow {
        epoch: LeaderEpoch(2),
        loss_epoch: LeaderEpoch(2),
        is_leaving: true,
        is_electable: false,
    };
    assert_eq!(follower.run(leave).0, Some(first));
}

#[test]
fn a_leader_does_not_resign_for_a_compacted_log_from_before_a_loss() {
    let (mut former, mut elected) = aborted_while_away();
    let mut successor = unfinished_copy(&mut former);
    elected.lead_with(2, &[], &[FOLLOWER]);
    let fetch = rejoin(&mut successor, 2);
    catch_up(&mut elected, &mut successor, fetch);
    assert_eq!(elected.proposed, None);
    assert_eq!(successor.replica.log_match(), LogMatch::MustCopyAgain);

    // `successor` has the compacted log, and can become the leader only through another loss, here
    // in epoch 3. The log of `elected` still has the open transaction, so it must be discarded and
    // copied from `successor`.
    successor.lead(3, &[]);
    let (fetch, _) = elected.run(Input::Follow {
        epoch: LeaderEpoch(3),
        loss_epoch: LeaderEpoch(3),
        is_leaving: false,
        is_electable: false,
    });
    let fetch = fetch.unwrap();
    catch_up(&mut successor, &mut elected, fetch);
    assert_eq!(
        (elected.replica.log_match(), fetch.stored_end),
        (LogMatch::MustCopyAgain, at(0))
    );
}

#[test]
fn a_follower_that_has_compacted_is_copied_again_once_after_a_loss() {
    let (mut leader, mut follower) = aborted_while_away();
    follower.compact();
    leader.lead(2, &[]);
    let fetch = rejoin(&mut follower, 2);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);

    // The new replica has no batch from after the loss. Only the epoch that it stores with its high
    // watermark (the commit mark) shows that its log was copied after the loss.
    let mut copy = copy_after_loss(&mut leader);
    copy.compact();
    copy.tick_after(COMMIT_MARK_INTERVAL_MS);
    let mut copy = Harness::open(copy.disk, compacted_config());
    let fetch = rejoin(&mut copy, 2);
    catch_up(&mut leader, &mut copy, fetch);
    assert_eq!(copy.replica.log_match(), LogMatch::Confirmed);
}

#[test]
fn an_unfinished_copy_that_is_elected_takes_no_new_record_for_compacted() {
    let (mut leader, _) = deleted_while_away();
    leader.lead_without(&[]);
    let mut elected = compacted_replica();
    let records = fetch_response(&leader, elected.follow(1), 1).unwrap();
    elected.run(Input::Replicate(records));
    elected.lead(2, &[]);
    elected.put("c", None);
    let restarted = elected.restart();
    assert_eq!(
        (restarted.end(), restarted.tombstone_removal_offset()),
        (2, 1)
    );
}

#[test]
fn the_disks_keep_their_tombstones_while_the_tier_holds_records() {
    let (mut leader, _) = deleted_while_away();
    leader.run(Input::Tiered {
        start: at(0),
        end: at(1),
        first_dirty_offset: at(0),
        eager_local_deletion: false,
    });
    leader.lead_without(&[]);
    assert_eq!(leader.tombstone_removal_offset(), 0);
    let obstacle = leader.replica.compaction_status().obstacle;
    assert_eq!(obstacle, Some(Obstacle::TierHoldsRecords));
}

#[test]
fn local_copies_go_up_to_the_first_dirty_offset_of_the_tier_even_in_the_active_segment() {
    let mut config = compacted_config();
    (config.tiering, config.log.segment_bytes) = (true, 1 << 20);
    let mut leader = Harness::open(Arc::new(SimDisk::new(8)), config);
    leader.lead(1, &[]);
    for value in ["1", "2", "3"] {
        leader.put("a", Some(value));
    }
    assert_eq!(leader.replica.compaction_status().config, None);
    leader.run(Input::Tiered {
        start: at(0),
        end: at(2),
        first_dirty_offset: at(2),
        eager_local_deletion: false,
    });
    assert_eq!(leader.record_offsets(), [2]);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::FollowerIgnoresLoss,
        a_transaction_that_is_open_at_a_loss_is_copied_from_the_leader,
    );
}
