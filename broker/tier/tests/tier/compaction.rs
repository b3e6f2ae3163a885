//! Compaction of a partition's objects, driven by its planner.

mod faults;
mod leader;
mod store;

use std::collections::BTreeSet;

use headwater_core::compaction::CompactionBudget;
use headwater_log::compact::CompactionLimits;
use headwater_record::{Batch, BatchBuilder, BatchHeader, Compression, Offset};
use headwater_tier::limits::COMPACTION_PIECE_BYTES;
use headwater_tier::{Action, CompactJob, VerifyDepth};

use self::leader::{DELETE_RETENTION_MS, LIMITS, Leader};
use crate::fixture::{EPOCH, KEY, at, block_on};
use crate::gc::GRACE_MS;

/// Eight segments. The key `d` ends with a tombstone, and `e` has one in between.
const SEGMENTS: &str = "abc de/ab fE/ga/hb aa/eD/ia b/jc/ab";
const COMPACTED: &str = "fgheDijcab";
const ERASED: &str = "fgheijcab";

fn leader_with(segments: &str) -> Leader {
    let mut leader = Leader::new();
    leader.upload(segments);
    leader
}

fn ranges(leader: &Leader) -> Vec<(u64, u64)> {
    let entries = leader.entries().into_iter();
    entries.map(|it| (it.start.get(), it.end.get())).collect()
}

/// Runs until a step of a pass is planned, after `earlier_steps` others.
fn next_step(leader: &mut Leader, mut earlier_steps: u32) -> CompactJob {
    for _ in 0..100 {
        for action in leader.plan() {
            if let Action::Compact(job) = &action {
                let Some(remaining) = earlier_steps.checked_sub(1) else {
                    return job.clone();
                };
                earlier_steps = remaining;
            }
            if let Some(proposal) = leader.execute(action) {
                leader.commit(proposal);
            }
        }
    }
    panic!("no step is planned");
}

#[test]
fn a_pass_keeps_the_latest_records_and_replaced_objects_go_after_the_grace() {
    let mut leader = leader_with(SEGMENTS);
    leader.run_for(2 * GRACE_MS - 1);
    let before = leader.head();
    assert_eq!(leader.letters(), COMPACTED);
    assert_eq!(before.first_dirty_offset, before.end);
    leader.upload("ab/ab");
    let uploaded = leader.head();
    let old_batches = leader.batches(uploaded);
    leader.run_for(GRACE_MS / 2);
    assert_eq!(leader.letters(), COMPACTED);
    assert_eq!(leader.batches(uploaded), old_batches, "for a slow reader");
    leader.run_for(GRACE_MS);
    assert_eq!(leader.garbage(), BTreeSet::new());
    assert_eq!(leader.status().dirty_bytes, 0);
    for entry in leader.entries() {
        let problem = block_on(leader.tier.verify_entry(KEY, &entry, VerifyDepth::Checksum));
        assert_eq!(problem, None);
    }
}

#[test]
fn a_tombstone_ages_from_the_commit_of_its_pass_and_not_on_a_suspect_clock() {
    let mut leader = leader_with("ab/Ac");
    let proposal = std::iter::repeat_with(|| leader.step_without_commit().0);
    let proposal = proposal.take(10).flatten().next().unwrap();
    leader.fixture.store.wait(DELETE_RETENTION_MS);
    leader.commit(proposal);
    leader.run_for(DELETE_RETENTION_MS - GRACE_MS);
    assert_eq!(leader.letters(), "bAc");
    leader.policy.wall_clock_suspect = true;
    leader.run_for(2 * GRACE_MS);
    assert_eq!(leader.letters(), "bAc");
    leader.policy.wall_clock_suspect = false;
    leader.crash();
    leader.settle();
    assert_eq!(leader.letters(), "bc");
    assert_eq!(leader.status().tombstone_removal_offset, at(3));
}

#[test]
fn the_last_tombstone_stays_without_further_passes_until_a_record_follows() {
    let mut leader = leader_with("abc/BC");
    leader.run_for(2 * DELETE_RETENTION_MS);
    let head = leader.head();
    leader.run_for(2 * DELETE_RETENTION_MS);
    assert_eq!((leader.letters().as_str(), leader.head()), ("aC", head));
    leader.append("d");
    leader.run_for(2 * DELETE_RETENTION_MS);
    assert_eq!(leader.letters(), "ad");
}

#[test]
fn no_pass_runs_while_cleanup_is_paused() {
    let mut leader = leader_with("ab/ac");
    leader.policy.is_cleanup_paused = true;
    leader.run_for(2 * GRACE_MS);
    assert_eq!(leader.letters(), "abac");
    leader.policy.is_cleanup_paused = false;
    leader.settle();
    assert_eq!(leader.letters(), "bac");
}

#[test]
fn an_object_that_loses_nothing_is_kept_unless_it_has_a_small_neighbour() {
    let mut leader = leader_with("abcd/e/fghi/jklm/n/o/pqrj");
    leader.compaction().segment_bytes = 600;
    let before = leader.object_ids();
    leader.settle();
    let expected = [(0, 4), (4, 5), (5, 9), (9, 13), (13, 15), (15, 19)];
    assert_eq!(ranges(&leader), expected);
    let is_kept = leader
        .object_ids()
        .into_iter()
        .map(|id| before.contains(&id));
    assert_eq!(
        Vec::from_iter(is_kept),
        [true, true, true, false, false, true]
    );
}

#[test]
fn a_merged_object_has_the_epochs_times_and_last_producer_state_of_its_sources() {
    let mut leader = leader_with("ab/ac");
    leader.crash();
    leader.fixture.store.wait(500);
    leader.upload("ad");
    leader.settle();
    let [entry] = leader.entries()[..] else {
        panic!("the objects are merged");
    };
    let footer = block_on(leader.tier.footer(KEY, &entry)).unwrap();
    let epochs = [(EPOCH, at(0)), (leader.head().leader_epoch, at(4))];
    assert_eq!(footer.epochs.entries(), epochs);
    let markers = [(at(0), 1_000), (at(2), 1_000), (at(4), 1_500)];
    assert_eq!(footer.append_markers, markers);
    assert_eq!(entry.latest_append_ms, Some(1_500));
    assert_eq!(footer.producers.as_deref(), Some(&b"6"[..]));
}

#[test]
fn merging_does_not_keep_records_from_expiring() {
    let mut leader = Leader::new();
    leader.compaction().merge_window_ms = Some(2 * GRACE_MS);
    for segment in ["a", "b", "c", "d", "e", "f"] {
        leader.append(segment);
        leader.run_for(GRACE_MS);
    }
    assert_eq!(ranges(&leader), [(0, 2), (2, 4), (4, 6)]);
    leader.policy.retention.ms = Some(4 * GRACE_MS);
    leader.run_for(GRACE_MS / 2);
    assert_eq!(leader.letters(), "cdef");
}

#[test]
fn a_pass_waits_for_the_dirty_ratio_or_the_maximum_lag() {
    let mut leader = leader_with("abcdefgh");
    leader.compaction().config.dirty_percent_min = 50;
    leader.compaction().config.lag_ms_max = Some(2 * GRACE_MS);
    leader.settle();
    leader.append("a");
    leader.run_for(GRACE_MS);
    assert_eq!(leader.letters(), "abcdefgha");
    assert!(leader.status().dirty_bytes > 0);
    leader.run_for(GRACE_MS);
    assert_eq!(leader.letters(), "bcdefgha");
}

#[test]
fn records_below_the_minimum_lag_replace_none() {
    let mut leader = leader_with("a/a");
    leader.compaction().config.lag_ms_min = 2 * GRACE_MS;
    leader.run_for(GRACE_MS);
    leader.append("ab/b/b");
    leader.settle();
    assert_eq!(leader.letters(), "aaabbb");
    leader.run_for(GRACE_MS);
    assert_eq!(leader.letters(), "aabbb");
    leader.run_for(GRACE_MS);
    assert_eq!(leader.letters(), "ab");
}

#[test]
fn a_full_key_map_takes_several_passes() {
    let alphabet = "abcdefghij klmnopqrst/uvwxyz";
    let mut leader = leader_with(&format!("{alphabet}/{alphabet}/ABC"));
    leader.compaction().config.dirty_percent_min = 90;
    let map_bytes = 0;
    leader.budget = CompactionBudget::new(CompactionLimits {
        map_bytes,
        ..LIMITS
    });
    leader.run_for(DELETE_RETENTION_MS + GRACE_MS);
    assert_eq!(leader.letters(), "defghijklmnopqrstuvwxyzC");
}

#[test]
fn objects_of_several_pieces_are_filtered_and_indexed() {
    // Each record has more than 100 bytes.
    let count = COMPACTION_PIECE_BYTES / 50;
    let keys: Vec<char> = ('\u{20000}'..).take(count).collect();
    let (first, last) = keys.split_at(count * 2 / 3);
    let batches: Vec<String> = keys.chunks(1_000).map(String::from_iter).collect();
    let replaced = String::from_iter(last.iter().step_by(2));
    let mut leader = leader_with(&format!("{}/{replaced}", batches.join(" ")));
    let map_bytes = 1 << 24;
    leader.budget = CompactionBudget::new(CompactionLimits {
        map_bytes,
        ..LIMITS
    });
    leader.settle();
    let kept = String::from_iter(first.iter().chain(last.iter().skip(1).step_by(2)));
    assert!(leader.letters() == kept + &replaced);
    let head = leader.head();
    for offset in (0..head.end.get()).step_by(2_500).map(at) {
        let slice = block_on(leader.tier.read(KEY, head.number, offset, head.end, 1)).unwrap();
        let header = BatchHeader::decode(&slice.bytes).unwrap();
        assert!((header.base_offset..header.end_offset()).contains(&offset));
    }
}

#[test]
fn an_entry_may_start_inside_another_replicas_filler() {
    let mut leader = Leader::new();
    let batches = ["x", "a", "a", "ab"].map(|letters| leader.batch(letters));
    leader.seal(batches[..2].to_vec());
    leader.upload_sealed();
    let filler = Batch::filler(at(1)..at(3), EPOCH, None);
    leader.seal(vec![batches[0].clone(), filler, batches[3].clone()]);
    leader.upload_sealed();
    assert_eq!(ranges(&leader), [(0, 2), (2, 5)]);
    assert_eq!(leader.letters(), "xaab");
    leader.settle();
    assert_eq!(
        (leader.letters().as_str(), ranges(&leader)),
        ("xab", vec![(0, 5)])
    );
    assert_eq!(leader.batches(leader.head()).len(), 3, "one filler");
}

#[test]
fn records_that_an_entry_does_not_serve_leave_the_bucket() {
    let mut leader = leader_with("a b cd e");
    leader.log_start = 3;
    leader.run_for(3 * GRACE_MS);
    assert_eq!(leader.letters(), "de");
    leader.append("CD f");
    leader.run_for(DELETE_RETENTION_MS + GRACE_MS);
    let batches = leader.batches(leader.head());
    let has_records = batches.iter().map(|batch| !batch.header().is_filler());
    assert_eq!(Vec::from_iter(has_records), [false, true, false, true]);
    assert_eq!(leader.entries()[0].base_offset, at(2));
}

#[test]
fn a_time_lookup_skips_fillers_and_removed_records() {
    let mut leader = leader_with("a a/a a/a/xab a/y");
    leader.settle();
    let number = leader.head().number;
    let find = |ms| {
        block_on(
            leader
                .tier
                .find_time(KEY, number, Offset::ZERO, ms, 1 << 20),
        )
    };
    let found = [0, 6, 9, 10].map(|ms| find(ms).unwrap());
    let record = |offset| Some((at(offset), offset as i64));
    assert_eq!(found, [record(5), record(7), record(9), None]);
}

#[test]
fn uploads_and_deletions_continue_during_a_step_and_are_not_undone() {
    for log_start in [1, 7, 11, 16, 25] {
        let mut leader = leader_with(SEGMENTS);
        let step = next_step(&mut leader, 1);
        leader.append("ka/l");
        leader.log_start = log_start;
        leader.run_for(3 * GRACE_MS);
        assert_eq!(
            (leader.head().start, leader.head().end),
            (at(log_start), at(27))
        );
        leader.execute(Action::Compact(step));
        assert_eq!(leader.status().error, None);
        leader.run_for(3 * GRACE_MS);
        assert_eq!(
            (leader.head().start, leader.head().end),
            (at(log_start), at(27))
        );
        assert_eq!(leader.status().first_dirty_offset, at(27));
        assert_eq!(leader.garbage(), BTreeSet::new());
    }
}

#[test]
fn a_pass_is_throttled() {
    let mut leader = leader_with(SEGMENTS);
    let bytes = |leader: &Leader| {
        leader
            .entries()
            .iter()
            .map(|it| it.segment_bytes)
            .sum::<u64>()
    };
    let (bytes_before, start_ms) = (bytes(&leader), leader.now().monotonic_ms);
    let bytes_per_second = 1_000;
    leader.budget = CompactionBudget::new(CompactionLimits {
        bytes_per_second,
        ..LIMITS
    });
    leader.settle();
    // The input is read at least twice. The output is written and read back.
    let transferred = 2 * bytes_before + 2 * bytes(&leader);
    assert!(leader.now().monotonic_ms - start_ms >= transferred);
}

#[test]
fn a_pass_needs_the_permit_and_returns_it_when_compaction_is_turned_off() {
    let mut leader = leader_with(SEGMENTS);
    let (before, permit) = (leader.head(), leader.budget.try_acquire());
    leader.settle();
    assert!(leader.planner.compactor().wants_permit());
    drop(permit);
    let step = next_step(&mut leader, 1);
    assert!(leader.budget.try_acquire().is_none());
    leader.policy.compaction = None;
    leader.settle();
    leader.execute(Action::Compact(step));
    leader.settle();
    assert!(leader.budget.try_acquire().is_some());
    assert_eq!(leader.head(), before);
}

#[test]
fn an_undecodable_batch_is_reported_and_keeps_later_tombstones_until_it_is_deleted() {
    let mut leader = Leader::new();
    leader.compaction().segment_bytes = 0;
    let mut large = BatchBuilder::new(Compression::Gzip);
    for record in leader.batch("abcdefgh").records(1 << 20).unwrap() {
        large.push(&record.record).unwrap();
    }
    leader.seal(vec![large.build().unwrap().stamped(at(0), EPOCH)]);
    leader.upload("Ax/x");
    let decoded_bytes_max = 500;
    leader.budget = CompactionBudget::new(CompactionLimits {
        decoded_bytes_max,
        ..LIMITS
    });
    leader.run_for(2 * DELETE_RETENTION_MS);
    assert_eq!(leader.letters(), "abcdefghAx");
    assert_eq!(leader.status().first_unreadable, Some(at(0)));
    leader.log_start = 8;
    leader.run_for(2 * DELETE_RETENTION_MS);
    assert_eq!(leader.letters(), "x");
    assert_eq!(leader.status().first_unreadable, None);
}

#[test]
fn the_first_step_of_a_pass_records_how_far_it_has_mapped() {
    let mut leader = leader_with(SEGMENTS);
    while leader.head().first_dirty_offset == at(0) {
        assert!(leader.step());
    }
    let head = leader.head();
    let manifest = block_on(leader.reader().manifest(KEY, head.number)).unwrap();
    assert!(manifest.first_dirty_offset < head.end);
    assert_eq!(manifest.mapped_end, head.end);
}
