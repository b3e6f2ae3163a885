//! Deletion of local copies that are in the tier, and retention of those that are not.

use headwater_log::sim::{Fault, SimOp};
use headwater_record::{Marker, TransactionOutcome};

use super::follower::FOLLOWER;
use super::support::{at, follow_after_loss};
use super::*;

const RECORDS_PER_SEGMENT: u64 = 10;
/// Time between the appends of two segments.
const MINUTE_MS: u64 = 60_000;

/// Returns the configuration of a tiered topic without a local retention limit. Its total retention
/// is one byte, so the replica would delete every sealed segment at once if it applied that
/// retention itself.
fn tiered_config() -> ReplicaConfig {
    let mut config = config(Durability::Fsync);
    config.tiering = true;
    config.log.segment_bytes = 64;
    config.log.retention_bytes = Some(1);
    config
}

/// Returns a replica with `sealed` sealed segments and an active one, each written a minute after
/// the previous one.
fn replica_with_segments(config: ReplicaConfig, sealed: u64) -> Harness {
    let mut harness = Harness::new(Durability::Fsync);
    harness.step([Input::Configure(config)]);
    for _ in 0..=sealed {
        let request = harness.request(batch_of(RECORDS_PER_SEGMENT as usize, None));
        harness.append(request);
        harness.sync();
        harness.now.wall_ms += MINUTE_MS as i64;
        harness.now.monotonic_ms += MINUTE_MS;
    }
    let view = harness.replica.tier_view();
    assert_eq!(view.sealed.len() as u64, sealed);
    assert_eq!(
        (view.upload_limit, view.end),
        (segment_start(sealed + 1), segment_start(sealed + 1))
    );
    harness
}

/// Returns the base offset of segment `number`.
fn segment_start(number: u64) -> Offset {
    Offset::new(number * RECORDS_PER_SEGMENT)
}

impl Harness {
    /// Runs a step and its jobs. Returns the log start and local start as segment numbers, and the
    /// number of segments on disk.
    fn settle(&mut self, input: Input) -> (u64, u64, usize) {
        let outputs = self.step([input]);
        for output in outputs {
            if let Output::MoveStart(job) = output {
                job.run().unwrap();
                let outputs = self.step([Input::StartMoved(job.log_start)]);
                let reclaims = |output: &Output| matches!(output, Output::NeedReclaim);
                assert!(outputs.iter().any(reclaims));
            }
        }
        while self.replica.reclaim(1).unwrap() {}
        let log = self.replica.log();
        (
            log.log_start().get() / RECORDS_PER_SEGMENT,
            log.local_start().get() / RECORDS_PER_SEGMENT,
            log.segment_count(),
        )
    }
}

fn tier_head(end: u64) -> Input {
    Input::Tiered {
        start: Offset::ZERO,
        end: segment_start(end),
        eager_local_deletion: false,
        first_dirty_offset: Offset::ZERO,
    }
}

fn tier_head_with_eager_deletion(end: u64) -> Input {
    Input::Tiered {
        start: Offset::ZERO,
        end: segment_start(end),
        eager_local_deletion: true,
        first_dirty_offset: Offset::ZERO,
    }
}

fn retain(start: u64) -> Input {
    Input::ApplyRetention {
        start: segment_start(start),
    }
}

#[test]
fn untiered_segments_are_never_dropped() {
    let zero_local_retention = ReplicaConfig {
        local_retention_ms: Some(0),
        local_retention_bytes: Some(0),
        ..tiered_config()
    };
    let mut harness = replica_with_segments(zero_local_retention, 4);
    harness.storage_full = true;
    assert_eq!(harness.settle(Input::Tick), (0, 0, 5));
    assert_eq!(harness.settle(tier_head_with_eager_deletion(0)), (0, 0, 5));
    let head_inside_segment = Input::Tiered {
        start: Offset::ZERO,
        end: segment_start(2).plus(3),
        eager_local_deletion: true,
        first_dirty_offset: Offset::ZERO,
    };
    assert_eq!(
        harness.settle(head_inside_segment),
        (0, 2, 3),
        "whole segments only"
    );
    assert_eq!(harness.settle(Input::Tick), (0, 2, 3));
    assert_eq!(
        harness.settle(tier_head_with_eager_deletion(5)),
        (0, 4, 1),
        "never the active segment"
    );
}

#[test]
fn an_eager_tier_drops_local_copies_on_each_head() {
    let mut harness = replica_with_segments(tiered_config(), 3);
    assert_eq!(harness.settle(tier_head_with_eager_deletion(2)), (0, 2, 2));
    assert_eq!(harness.settle(tier_head_with_eager_deletion(3)), (0, 3, 1));
    let view = harness.replica.tier_view();
    assert_eq!(
        (view.log_start, view.local_start),
        (segment_start(0), segment_start(3))
    );
    assert!(view.sealed.is_empty());
}

#[test]
fn the_local_start_is_published_before_a_copy_is_deleted() {
    let mut harness = replica_with_segments(tiered_config(), 2);
    let outputs = harness.step([tier_head_with_eager_deletion(1)]);
    assert!(matches!(
        outputs.as_slice(),
        [Output::Publish, Output::MoveStart(job)] if job.local_start == segment_start(1)
    ));
    assert_eq!(harness.replica.view().local_start(), segment_start(1));
    assert!(!harness.replica.reclaim(9).unwrap());
    assert_eq!(
        harness.replica.log().segment_count(),
        3,
        "nothing is unlinked before the local start is durable"
    );
}

#[test]
fn local_copies_follow_local_retention() {
    let by_age = ReplicaConfig {
        local_retention_ms: Some(3 * MINUTE_MS),
        ..tiered_config()
    };
    let mut harness = replica_with_segments(by_age, 4);
    harness.settle(tier_head(4));
    // The sealed segments were written five, four, three and two minutes ago. A segment's age is
    // known only to within one minute.
    assert_eq!(harness.settle(Input::Tick), (0, 2, 3));

    let mut harness = replica_with_segments(tiered_config(), 4);
    harness.settle(tier_head(4));
    assert_eq!(harness.settle(Input::Tick), (0, 0, 5), "there is no bound");
    let segment_bytes = harness.replica.tier_view().sealed[0].size_bytes;
    let by_size = ReplicaConfig {
        local_retention_bytes: Some(3 * segment_bytes),
        ..tiered_config()
    };
    harness.step([Input::Configure(by_size)]);
    assert_eq!(harness.settle(Input::Tick), (0, 2, 3));
}

#[test]
fn a_full_disk_drops_all_tiered_copies() {
    let mut harness = replica_with_segments(tiered_config(), 4);
    harness.settle(tier_head(3));
    assert_eq!(harness.settle(Input::Tick), (0, 0, 5));
    harness.storage_full = true;
    assert_eq!(harness.settle(Input::Tick), (0, 3, 2));
}

#[test]
fn copies_are_dropped_even_if_the_disk_is_too_full_to_roll() {
    let mut harness = replica_with_segments(tiered_config(), 3);
    harness.settle(tier_head(3));
    harness.now.monotonic_ms += 86_400_000;
    harness.storage_full = true;
    let fault = harness.disk.inject(Fault::once(SimOp::Open).disk_full());
    assert_eq!(harness.settle(Input::Tick), (0, 3, 1));
    assert_eq!(
        harness.disk.trigger_count(fault),
        1,
        "the active segment was due"
    );
}

#[test]
fn a_suspect_wall_clock_suspends_local_retention_by_age() {
    let both = ReplicaConfig {
        local_retention_ms: Some(MINUTE_MS),
        local_retention_bytes: Some(1 << 20),
        ..tiered_config()
    };
    let mut harness = replica_with_segments(both.clone(), 4);
    harness.settle(tier_head(4));
    harness.wall_clock_suspect = true;
    assert_eq!(harness.settle(Input::Tick), (0, 0, 5));
    let at_once = ReplicaConfig {
        local_retention_bytes: Some(1),
        ..both.clone()
    };
    harness.step([Input::Configure(at_once)]);
    assert_eq!(
        harness.settle(Input::Tick),
        (0, 4, 1),
        "retention by size does not depend on the clock, and the active segment alone exceeds \
         the limit"
    );
    let mut harness = replica_with_segments(both, 4);
    harness.settle(tier_head(4));
    assert_eq!(harness.settle(Input::Tick), (0, 4, 1));
}

#[test]
fn the_planner_owns_total_retention_of_a_tiered_topic() {
    let mut harness = replica_with_segments(tiered_config(), 4);
    assert_eq!(
        harness.settle(Input::Tick),
        (0, 0, 5),
        "retention applied by the replica itself would leave only the active segment"
    );
    harness.settle(tier_head_with_eager_deletion(2));
    assert_eq!(harness.settle(retain(1)), (1, 2, 3));
    assert_eq!(
        harness.settle(retain(1)),
        (1, 2, 3),
        "the log start is already at this offset"
    );
    assert_eq!(harness.settle(retain(0)), (1, 2, 3), "it never goes back");
    assert_eq!(
        harness.settle(retain(3)),
        (3, 3, 2),
        "the local start follows the log start"
    );
}

#[test]
fn a_leader_adopts_the_start_of_a_tier_that_a_former_leader_trimmed() {
    let mut harness = replica_with_segments(tiered_config(), 4);
    assert_eq!(harness.settle(tier_head_with_eager_deletion(3)), (0, 3, 2));
    let trimmed = Input::Tiered {
        start: segment_start(2),
        end: segment_start(3),
        eager_local_deletion: false,
        first_dirty_offset: Offset::ZERO,
    };
    assert_eq!(harness.settle(trimmed), (2, 3, 2));
}

#[test]
fn a_new_leader_adopts_the_start_of_the_tier_before_it_serves() {
    let disk = replica_with_segments(tiered_config(), 4).disk;
    let mut harness = Harness::open(disk, tiered_config());
    harness.step([Input::Tiered {
        start: segment_start(2),
        end: segment_start(3),
        eager_local_deletion: false,
        first_dirty_offset: Offset::ZERO,
    }]);
    harness.lead(2, &[FOLLOWER]);
    let fetch = Fetch {
        leader_epoch: LeaderEpoch(2),
        fetch_offset: segment_start(5),
        last_epoch: Some(LeaderEpoch(1)),
        stored_end: segment_start(5),
        log_start: Some(Offset::ZERO),
        rejected_truncation: None,
        is_leaving: false,
        local_tombstone_removal_offset: Offset::ZERO,
    };
    let follower = FOLLOWER;
    harness.step([Input::FetchReceived { follower, fetch }]);
    assert_eq!(harness.replica.leader_epoch(), Some(LeaderEpoch(2)));
    assert_eq!(harness.replica.log().log_start(), segment_start(2));
}

#[test]
fn a_dropped_segment_does_not_count_towards_retention_before_it_is_reclaimed() {
    let mut harness = replica_with_segments(tiered_config(), 2);
    let active_bytes = harness.replica.tier_view().remaining_bytes;
    harness.step([tier_head_with_eager_deletion(2)]);
    let view = harness.replica.tier_view();
    assert_eq!((view.sealed.len(), view.remaining_bytes), (0, active_bytes));
}

#[test]
fn a_log_start_beyond_the_high_watermark_is_ignored() {
    let mut harness = replica_with_segments(tiered_config(), 2);
    assert_eq!(harness.settle(retain(4)), (0, 0, 3));
    assert!(harness.step([retain(4)]).is_empty());
    assert_eq!(harness.settle(retain(3)).0, 3);
}

#[test]
fn a_replica_that_does_not_lead_moves_no_log_start() {
    let mut harness = replica_with_segments(tiered_config(), 2);
    let epoch = LeaderEpoch(2);
    harness.step([Input::Follow {
        is_leaving: false,
        is_electable: true,
        epoch,
        loss_epoch: LeaderEpoch::default(),
    }]);
    assert!(harness.step([retain(1)]).is_empty());
    assert_eq!(harness.replica.log().log_start(), Offset::ZERO);
}

#[test]
fn with_tiering_off_the_planner_owns_retention_until_the_tier_is_empty() {
    let mut harness = replica_with_segments(tiered_config(), 4);
    harness.settle(tier_head(2));
    let off = ReplicaConfig {
        tiering: false,
        local_retention_ms: Some(0),
        ..tiered_config()
    };
    harness.step([Input::Configure(off)]);
    assert_eq!(
        harness.settle(Input::Tick),
        (0, 2, 3),
        "tiered records stay readable, and the rest is not tiered"
    );
    harness.storage_full = true;
    assert_eq!(harness.settle(Input::Tick), (0, 2, 3));
    harness.storage_full = false;
    // From here on the tier is empty, so the replica's own retention deletes every sealed segment.
    assert_eq!(harness.settle(retain(2)), (2, 2, 3));
    assert_eq!(harness.settle(Input::Tick), (4, 4, 1));
}

#[test]
fn a_replica_without_a_head_yet_keeps_its_tiered_records() {
    let mut harness = replica_with_segments(tiered_config(), 4);
    harness.settle(tier_head_with_eager_deletion(2));
    let Harness { replica, .. } = harness;
    let off = ReplicaConfig {
        tiering: false,
        ..tiered_config()
    };
    harness.replica = Replica::new(replica.local.log, off);
    harness.step([Input::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        unclean: None,
        successors: None,
        epoch: LeaderEpoch(2),
        partition_epoch: 0,
        in_sync: Vec::new(),
        followers: Vec::new(),
        absent: Vec::new(),
    }]);
    assert_eq!(harness.settle(Input::Tick), (0, 2, 3));
}

#[test]
fn a_leader_that_lost_tiered_records_continues_after_them() {
    let disk = replica_with_segments(tiered_config(), 1).disk;
    let mut harness = Harness::open(disk, tiered_config());
    harness.step([tier_head(9)]);
    let outputs = harness.step([lead()]);
    let truncates = |output: &Output| matches!(output, Output::NeedTruncate);
    assert!(outputs.iter().any(truncates));
    let early = harness.request(batch_of(1, None));
    assert_eq!(harness.append(early)[0].1, Err(Rejection::NotLeader));
    assert_eq!(harness.replica.leader_epoch(), None);

    harness.replica.truncate().unwrap();
    let request = harness.request(batch_of(1, None));
    harness.append(request);
    let responses = harness.sync();
    let next = segment_start(9).get();
    assert_eq!(appended_range(&responses[0].1), (next, next, false));
    let view = harness.replica.tier_view();
    assert_eq!(
        (view.log_start, view.local_start),
        (segment_start(0), segment_start(9))
    );
    assert_eq!(view.leader_epoch, Some(LeaderEpoch(1)));
}

/// Returns the input that makes a replica the sole leader, after an unclean election in epoch 5.
fn lead_after_loss(epoch: u32, tier_epoch: u32, record_epoch: Option<u32>) -> Input {
    Input::Lead {
        has_intact_peer: false,
        offsets: OffsetRules {
            loss_epoch: LeaderEpoch(5),
            ..OffsetRules::default()
        },
        successors: Some(Vec::new()),
        unclean: Some(crate::replica::UncleanElection {
            loss_epoch: LeaderEpoch(5),
            tier_epoch: LeaderEpoch(tier_epoch),
            record_epoch: record_epoch.map(LeaderEpoch),
        }),
        epoch: LeaderEpoch(epoch),
        partition_epoch: 1,
        in_sync: Vec::new(),
        followers: Vec::new(),
        absent: Vec::new(),
    }
}

/// Lets a replica win an unclean election, and returns its local start and log end once it serves
/// requests.
///
/// The replica has four sealed segments of epoch 1, of which the first `committed` are known to be
/// committed. The tier holds two segments.
fn after_unclean_election(
    committed: u64,
    tier_epoch: u32,
    record_epoch: Option<u32>,
    follows_first: bool,
) -> (Offset, Offset) {
    let Harness { disk, replica, .. } = replica_with_segments(tiered_config(), 4);
    let (end, epoch) = (segment_start(committed), LeaderEpoch(1));
    let mark = headwater_log::CommitMark { end, epoch };
    replica.log().write_commit_mark(mark).unwrap();
    drop(replica);
    let mut harness = Harness::open(disk, tiered_config());
    let loss_epoch = LeaderEpoch(5);
    harness.step([tier_head(2)]);
    if follows_first {
        harness.step([Input::Follow {
            epoch: loss_epoch,
            loss_epoch,
            is_leaving: false,
            is_electable: true,
        }]);
    }
    harness.step([lead_after_loss(6, tier_epoch, record_epoch)]);
    harness.replica.truncate().unwrap();
    harness.step([Input::Tick]);
    let view = harness.replica.tier_view();
    assert_eq!(view.leader_epoch, Some(LeaderEpoch(6)));
    (view.local_start, view.end)
}

#[test]
fn an_unclean_leader_discards_only_a_tail_that_a_later_leader_may_have_replaced_in_the_tier() {
    for follows_first in [false, true] {
        let replaced = after_unclean_election(1, 2, None, follows_first);
        assert_eq!(replaced, (segment_start(2), segment_start(2)));
        for (committed, tier_epoch) in [(2, 2), (1, 1)] {
            let (_, end) = after_unclean_election(committed, tier_epoch, None, follows_first);
            assert!(end >= segment_start(4), "{committed} {tier_epoch}");
        }
    }
}

#[test]
fn an_unclean_leader_discards_committed_records_that_an_earlier_loss_has_replaced_in_the_tier() {
    for follows_first in [false, true] {
        let replaced = after_unclean_election(4, 3, Some(2), follows_first);
        assert_eq!(replaced, (segment_start(2), segment_start(2)));
        let (_, end) = after_unclean_election(4, 3, Some(1), follows_first);
        assert!(end >= segment_start(4));
    }
}

#[test]
fn an_unclean_leader_keeps_a_log_that_continues_the_tier_although_its_commit_mark_lags() {
    for follows_first in [false, true] {
        let (_, end) = after_unclean_election(1, 3, Some(1), follows_first);
        assert!(end >= segment_start(4));
    }
}

#[test]
fn an_unclean_leader_keeps_its_records_after_an_empty_tier_although_its_commit_mark_lags() {
    let Harness { disk, replica, .. } = replica_with_segments(tiered_config(), 4);
    let end = segment_start(1);
    let epoch = LeaderEpoch(1);
    let mark = headwater_log::CommitMark { end, epoch };
    replica.log().write_commit_mark(mark).unwrap();
    drop(replica);
    let mut harness = Harness::open(disk, tiered_config());
    // The tier's range was uploaded by another leader, so it may end in the middle of a batch of
    // this log.
    let start = segment_start(2).plus(1);
    harness.step([Input::Tiered {
        start,
        end: start,
        eager_local_deletion: false,
        first_dirty_offset: start,
    }]);
    harness.step([lead_after_loss(6, 3, None)]);
    harness.replica.truncate().unwrap();
    harness.run(Input::Tick);
    let log = harness.replica.log();
    assert_eq!((log.log_start(), log.end()), (start, segment_start(5)));
}

#[test]
fn an_unclean_leader_discards_records_that_follow_the_tier_with_an_earlier_epoch() {
    for (record_epoch, is_kept) in [(1, true), (2, false)] {
        let mut harness = replica_with_segments(tiered_config(), 4);
        harness.run(tier_head_with_eager_deletion(2));
        assert_eq!(harness.replica.log().local_start(), segment_start(2));
        harness.run(follow_after_loss(5, 5));
        harness.step([lead_after_loss(6, 3, Some(record_epoch))]);
        harness.replica.truncate().unwrap();
        assert_eq!(harness.replica.log().end() > segment_start(2), is_kept);
    }
}

#[test]
fn a_conflict_with_the_tier_outlasts_a_leadership_that_ends_before_the_reset() {
    let Harness { disk, replica, .. } = replica_with_segments(tiered_config(), 4);
    drop(replica);
    let mut harness = Harness::open(disk, tiered_config());
    harness.step([tier_head(2), lead_after_loss(5, 3, Some(2))]);
    harness.step([follow_after_loss(6, 5)]);
    harness.step([lead_after_loss(7, 3, Some(2))]);
    assert_eq!(harness.replica.leader_epoch(), None);

    harness.replica.truncate().unwrap();
    assert_eq!(harness.replica.leader_epoch(), Some(LeaderEpoch(7)));
    assert_eq!(harness.replica.log().end(), segment_start(2));
}

#[test]
fn a_failed_replica_drops_nothing() {
    let mut harness = replica_with_segments(tiered_config(), 2);
    harness.step([Input::StopWrites]);
    assert!(
        harness
            .step([tier_head_with_eager_deletion(2), retain(1), Input::Tick])
            .is_empty()
    );
    assert_eq!(harness.replica.log().local_start(), Offset::ZERO);
}

#[test]
fn segments_left_by_a_stop_are_reclaimed_at_the_next_start() {
    let mut harness = replica_with_segments(tiered_config(), 3);
    let outputs = harness.step([tier_head_with_eager_deletion(3)]);
    let job = outputs.into_iter().find_map(|output| match output {
        Output::MoveStart(job) => Some(job),
        _ => None,
    });
    // The broker stops after the start has moved, but before the segments are unlinked.
    job.expect("all sealed segments can be dropped")
        .run()
        .unwrap();
    let disk = harness.disk.clone();
    drop(harness);
    let mut harness = Harness::open(disk, tiered_config());
    let outputs = harness.step([lead()]);
    assert!(matches!(
        outputs[..],
        [Output::Publish, Output::NeedReclaim]
    ));
    while harness.replica.reclaim(1).unwrap() {}
    let log = harness.replica.log();
    assert_eq!(
        (log.local_start(), log.segment_count()),
        (segment_start(3), 1)
    );
}

/// Returns a follower that has copied three records of epoch 1, and their abort marker of epoch 2.
fn follower_with_abort(config: ReplicaConfig, loss_epoch: u32, tier_end: u64) -> Harness {
    let producer = ProducerIdentity {
        id: 7,
        epoch: 0,
        base_sequence: 0,
    };
    let records = batch_of(3, Some(producer)).with_transactional(true);
    let abort = Marker {
        producer_id: producer.id,
        producer_epoch: producer.epoch,
        outcome: TransactionOutcome::Abort,
        serial: 0,
        first_offset: Some(at(0)),
        oldest_open: None,
    };
    let batches = vec![
        records.stamped(at(0), LeaderEpoch(1)),
        abort.to_batch(START_MS).stamped(at(3), LeaderEpoch(2)),
    ];
    let mut follower = Harness::open(Arc::new(SimDisk::new(8)), config);
    replicate_after_loss(&mut follower, loss_epoch, tier_end, batches);
    follower
}

fn replicate_after_loss(
    follower: &mut Harness,
    loss_epoch: u32,
    tier_end: u64,
    batches: Vec<Batch>,
) {
    follower.run(Input::Tiered {
        start: at(0),
        end: at(tier_end),
        first_dirty_offset: at(0),
        eager_local_deletion: false,
    });
    follower.run(follow_after_loss(2, loss_epoch));
    follower.run(Input::Replicate(FetchedRecords {
        leader_epoch: LeaderEpoch(2),
        batches: batches.into(),
        append_time_ms: START_MS,
        append_markers: Vec::new(),
        high_watermark: at(4),
        log_start: at(0),
        tombstone_removal_offset: at(0),
        referenced_end: None,
    }));
}

#[test]
fn a_follower_drops_tiered_batches_whose_marker_may_replace_a_lost_one() {
    for (loss_epoch, tier_end, local_start) in [(2, 3, 3), (1, 3, 0), (2, 0, 0)] {
        let follower = follower_with_abort(tiered_config(), loss_epoch, tier_end);
        let log = follower.replica.log();
        assert_eq!((log.local_start(), log.end()), (at(local_start), at(4)));
    }
}

/// A leader that was copied after the deletion does not know the transaction, so no marker may come.
#[test]
fn a_follower_forgets_an_open_transaction_once_all_its_records_are_deleted() {
    let producer = ProducerIdentity {
        id: 7,
        epoch: 0,
        base_sequence: 0,
    };
    let open = batch_of(3, Some(producer)).with_transactional(true);
    let mut batches = vec![
        open.stamped(at(0), LeaderEpoch(2)),
        batch_of(1, None).stamped(at(3), LeaderEpoch(2)),
    ];
    let mut config = config(Durability::Fsync);
    config.log.segment_bytes = 64;
    let mut follower = Harness::open(Arc::new(SimDisk::new(8)), config);
    follower.run(follow_after_loss(2, 0));
    for (log_start, stable) in [(0, 0), (2, 2), (3, 4)] {
        follower.run(Input::Replicate(FetchedRecords {
            leader_epoch: LeaderEpoch(2),
            batches: std::mem::take(&mut batches).into(),
            append_time_ms: START_MS,
            append_markers: Vec::new(),
            high_watermark: at(4),
            log_start: at(log_start),
            tombstone_removal_offset: at(0),
            referenced_end: None,
        }));
        assert_eq!(follower.replica.last_stable_offset(), at(stable));
    }
}

#[test]
fn batches_whose_outcome_is_in_the_tier_are_unstable_until_they_are_dropped() {
    let config = ReplicaConfig {
        tiering: true,
        ..config(Durability::Replicated)
    };
    let mut follower = follower_with_abort(config, 2, 3);
    assert_eq!(follower.replica.log().local_start(), at(0));
    assert_eq!(follower.replica.last_stable_offset(), at(0));
    follower.sync();
    assert_eq!(follower.replica.log().local_start(), at(3));
    assert_eq!(follower.replica.last_stable_offset(), at(4));
}

#[test]
fn a_restart_before_the_drop_still_prefers_the_outcome_in_the_tier() {
    let config = ReplicaConfig {
        tiering: true,
        ..config(Durability::Replicated)
    };
    for (loss_epoch, local_start) in [(2, 3), (1, 0)] {
        let Harness { disk, replica, .. } = follower_with_abort(config.clone(), loss_epoch, 3);
        drop(replica);
        let mut restarted = Harness::open(disk, config.clone());
        assert_eq!(restarted.replica.log().local_start(), at(0));
        replicate_after_loss(&mut restarted, loss_epoch, 3, Vec::new());
        assert_eq!(restarted.replica.log().local_start(), at(local_start));
        assert_eq!(restarted.replica.last_stable_offset(), at(4));
    }
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::TierStartIgnored,
        a_new_leader_adopts_the_start_of_the_tier_before_it_serves,
    );
}
