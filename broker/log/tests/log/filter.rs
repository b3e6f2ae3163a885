//! The parts of a compaction pass that do no I/O.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use headwater_log::Now;
use headwater_log::compact::{
    Backlog, CompactionConfig, CompactionLimits, FillerMerger, Filter, KeyMap, PassResult, Progress,
};
use headwater_log::limits::COMPACTION_PASSES_MAX;
use headwater_record::limits::FILLER_OFFSETS_MAX;
use headwater_record::{
    Batch, BatchBuilder, Compression, LeaderEpoch, Offset, ProducerIdentity, Record, Retained,
};
use proptest::prelude::*;

/// Room for 7 keys, the minimum.
const SMALL: CompactionLimits = CompactionLimits {
    map_bytes: 0,
    decoded_bytes_max: 1_000,
    bytes_per_second: u64::MAX,
};

fn at(offset: u64) -> Offset {
    Offset::new(offset)
}

fn time(wall_ms: i64) -> Now {
    Now {
        monotonic_ms: 0,
        wall_ms,
    }
}

/// Builds consecutive batches of records such as `key=value`. `key` alone is a tombstone, and `-`
/// is a null key.
fn log_of(batches: &[impl AsRef<str>]) -> Vec<Batch> {
    let mut end = Offset::ZERO;
    let build = |text: &str| {
        let mut builder = BatchBuilder::new(Compression::Lz4);
        for word in text.split(' ') {
            let mut fields = word.split('=').map(|it| Bytes::from(it.to_owned()));
            let record = Record {
                key: fields.next().filter(|key| key != "-"),
                value: fields.next(),
                ..Record::default()
            };
            builder.push(&record).unwrap();
        }
        let batch = builder.build().unwrap().stamped(end, LeaderEpoch(1));
        end = batch.header().end_offset();
        batch
    };
    batches.iter().map(AsRef::as_ref).map(build).collect()
}

fn records(log: &[Batch]) -> Vec<(u64, Record)> {
    let batches = log.iter().filter(|batch| !batch.header().is_filler());
    let records = batches.flat_map(|batch| batch.records(1 << 20).unwrap());
    records.map(|it| (it.offset.get(), it.record)).collect()
}

fn offsets(log: &[Batch]) -> Vec<u64> {
    records(log).into_iter().map(|(offset, _)| offset).collect()
}

/// Compacts `log` in place, and checks that its batches stay contiguous.
fn pass(log: &mut Vec<Batch>, progress: &mut Progress, limits: &CompactionLimits) -> PassResult {
    let mut keys = KeyMap::new(progress.first_dirty_offset, limits, 7);
    log.iter().for_each(|batch| keys.add(batch));
    let mut filter = Filter::new(keys, progress.tombstone_removal_offset);
    let mut merger = FillerMerger::default();
    let count = records(log).len() as u64;
    for batch in std::mem::take(log) {
        log.extend(merger.push(filter.apply(&batch).unwrap_or(batch)));
    }
    log.extend(merger.flush());
    let result = *filter.result();
    let end = log.iter().fold(Offset::ZERO, |end, batch| {
        assert_eq!(batch.header().base_offset, end);
        batch.header().end_offset()
    });
    assert_eq!(end, result.filtered_end);
    assert_eq!(count - result.removed_records, records(log).len() as u64);
    progress.record_pass(&result, 0);
    result
}

#[test]
fn an_empty_key_is_a_key_and_an_empty_value_is_no_tombstone() {
    let mut log = log_of(&["=1 a=1 -=1 b=1", "=2 a= - b -=1"]);
    let mut progress = Progress::default();
    pass(&mut log, &mut progress, &SMALL);
    assert_eq!(offsets(&log), [2, 4, 5, 6, 7, 8]);
    assert_eq!(progress.first_tombstone, Some(at(7)));
    progress.raise_tombstone_removal_offset(at(7));
    assert!(!progress.has_erasable_tombstone(at(9)));
    assert_eq!(pass(&mut log, &mut progress, &SMALL).removed_records, 0);
    progress.raise_tombstone_removal_offset(at(8));
    assert!(progress.has_erasable_tombstone(at(9)));
    pass(&mut log, &mut progress, &SMALL);
    assert_eq!(offsets(&log), [2, 4, 5, 6, 8]);
    assert_eq!(progress.first_tombstone, None);
}

#[test]
fn a_map_that_fills_inside_a_batch_ends_the_pass_at_the_first_new_key() {
    let mut log = log_of(&["a=0 b=0 c=0 d=0", "e=0 f=0 g=0 a=1 h=0 b h=1", "c=1"]);
    let mut progress = Progress::default();
    let first = pass(&mut log, &mut progress, &SMALL);
    assert_eq!((first.mapped_end, first.is_map_full), (at(8), true));
    assert_eq!(offsets(&log), (1..12).collect::<Vec<_>>());
    assert_eq!(
        (progress.is_unfinished, progress.first_tombstone),
        (true, None)
    );
    progress.raise_tombstone_removal_offset(Offset::MAX);
    pass(&mut log, &mut progress, &SMALL);
    assert_eq!(offsets(&log), [3, 4, 5, 6, 7, 9, 10, 11]);
    assert_eq!(
        (progress.first_dirty_offset, progress.is_unfinished),
        (at(12), false)
    );
}

#[test]
fn the_number_of_keys_follows_the_memory_limit() {
    let words: Vec<_> = (0..4_000).map(|key| format!("{key}=")).collect();
    let log = log_of(&[words.join(" ")]);
    // A table of 2,048 buckets and its predecessor take 21 x 3,072 bytes.
    for (map_bytes, key_count) in [(0, 7), (64_511, 896), (64_512, 1_792), (131_072, 3_584)] {
        let limits = CompactionLimits {
            map_bytes,
            decoded_bytes_max: 1 << 20,
            ..SMALL
        };
        let mut keys = KeyMap::new(Offset::ZERO, &limits, 7);
        keys.add(&log[0]);
        assert_eq!((keys.end(), keys.is_full()), (at(key_count), true));
    }
}

#[test]
fn a_map_covers_fewer_than_2_to_the_32_offsets_from_its_first_key() {
    let batch = log_of(&["a=1"]).remove(0);
    let first = 1 << 40;
    let mut keys = KeyMap::new(Offset::ZERO, &SMALL, 7);
    let offsets = [first, first + (1 << 32) - 1, first + (1 << 32)];
    let batches = offsets.map(|offset| batch.stamped(at(offset), LeaderEpoch(1)));
    batches.iter().for_each(|batch| keys.add(batch));
    assert_eq!((keys.end(), keys.is_full()), (at(offsets[2]), true));
    let mut filter = Filter::new(keys, Offset::ZERO);
    assert_eq!(
        batches.map(|it| filter.apply(&it).is_some()),
        [true, false, false]
    );
}

/// If a mirror's source is compacted, a copied batch may end with offsets that have no record.
#[test]
fn the_last_record_stays_although_its_batch_ends_with_a_gap() {
    let decoded = log_of(&["a=1 a b=1"])[0].decode(1_000).unwrap();
    let Ok(Retained::Some(batch)) = decoded.retain(|record| record.offset < at(2)) else {
        panic!("two records remain");
    };
    let mut log = vec![batch];
    let mut progress = Progress::default();
    pass(&mut log, &mut progress, &SMALL);
    let removal_offset = progress.local_tombstone_removal_offset(time(10), 10);
    progress.raise_tombstone_removal_offset(removal_offset);
    pass(&mut log, &mut progress, &SMALL);
    assert_eq!(offsets(&log), [1]);
}

#[test]
fn a_pass_that_is_dated_in_the_future_ages_with_the_next_one() {
    let progress = Progress {
        passes: vec![(at(3), 400 * 86_400_000), (at(7), 100)],
        ..Progress::default()
    };
    assert_eq!(
        progress.local_tombstone_removal_offset(time(109), 10),
        at(0)
    );
    assert_eq!(
        progress.local_tombstone_removal_offset(time(110), 10),
        at(7)
    );
}

#[test]
fn an_unreadable_batch_keeps_all_later_tombstones_until_it_can_be_read() {
    let large = format!("b={} c=2", "x".repeat(SMALL.decoded_bytes_max));
    let mut log = log_of(&["a=1 c=1 a", &large, "b d=1 d=2"]);
    let mut progress = Progress::default();
    pass(&mut log, &mut progress, &SMALL);
    assert_eq!(offsets(&log), [1, 2, 3, 4, 5, 7]);
    assert_eq!(progress.first_unreadable, Some(at(3)));
    assert_eq!(progress.local_tombstone_removal_offset(time(10), 10), at(3));

    let (mut overtaken_log, mut overtaken) = (log.clone(), progress.clone());
    overtaken.raise_tombstone_removal_offset(Offset::MAX);
    pass(&mut overtaken_log, &mut overtaken, &SMALL);
    assert_eq!(offsets(&overtaken_log), [1, 3, 4, 5, 7]);
    assert!(!overtaken.has_erasable_tombstone(Offset::MAX));

    let larger = CompactionLimits {
        decoded_bytes_max: 1 << 20,
        ..SMALL
    };
    pass(&mut log, &mut progress, &larger);
    assert_eq!(
        (progress.first_dirty_offset, progress.is_unfinished),
        (at(3), true)
    );
    pass(&mut log, &mut progress, &larger);
    assert_eq!(offsets(&log), [2, 4, 5, 7]);
    assert_eq!(progress.local_tombstone_removal_offset(time(10), 10), at(7));
}

fn filler(offsets: Range<u64>, epoch: u32) -> Batch {
    Batch::filler(at(offsets.start)..at(offsets.end), LeaderEpoch(epoch), None)
}

fn merge(batches: &[Batch]) -> Vec<Batch> {
    let mut merger = FillerMerger::default();
    let mut merged: Vec<_> = batches
        .iter()
        .flat_map(|it| merger.push(it.clone()))
        .collect();
    merged.extend(merger.flush());
    merged
}

#[test]
fn fillers_merge_within_an_epoch_and_below_2_to_the_31_offsets() {
    let epochs = [
        filler(0..2, 1),
        filler(2..3, 1),
        filler(3..5, 2),
        filler(5..9, 2),
    ];
    assert_eq!(merge(&epochs), [filler(0..3, 1), filler(3..9, 2)]);
    let max = FILLER_OFFSETS_MAX;
    let long = [0..max - 1, max - 1..max, max..max + 1, max + 1..max + 2];
    let expected = [filler(0..max, 1), filler(max..max + 2, 1)];
    assert_eq!(merge(&long.map(|offsets| filler(offsets, 1))), expected);
}

#[test]
fn a_filler_with_a_producer_merges_only_after_the_producer_is_gone() {
    let producer = ProducerIdentity {
        id: 7,
        epoch: 0,
        base_sequence: 3,
    };
    let kept = Batch::filler(at(2)..at(4), LeaderEpoch(1), Some(producer));
    let mut log = vec![filler(0..2, 1), kept, filler(4..5, 1)];
    assert_eq!(merge(&log), log);
    pass(&mut log, &mut Progress::default(), &SMALL);
    assert_eq!(log, [filler(0..5, 1)]);
}

fn record_pass(progress: &mut Progress, end: u64, wall_ms: i64) {
    let result = PassResult {
        mapped_end: at(end),
        last_record: Some(at(end)),
        filtered_end: at(end),
        ..PassResult::default()
    };
    progress.record_pass(&result, wall_ms);
}

#[test]
fn downsampled_passes_never_hasten_a_removal_and_delay_it_little() {
    const RETENTION_MS: u64 = 1_000;
    for interval_ms in [1, 7, 50] {
        let (mut progress, mut delay_ms_max) = (Progress::default(), 0);
        // Each pass ends at the offset that equals its time.
        for ms in (1..20 * RETENTION_MS).step_by(interval_ms) {
            record_pass(&mut progress, ms, ms as i64);
            assert!(progress.passes.len() <= COMPACTION_PASSES_MAX);
            let offset = progress.local_tombstone_removal_offset(time(ms as i64), RETENTION_MS);
            let due = ms.saturating_sub(RETENTION_MS);
            assert!(offset.get() <= due, "{offset:?} at {ms}");
            delay_ms_max = delay_ms_max.max(due - offset.get());
            progress.raise_tombstone_removal_offset(offset);
        }
        assert!(
            delay_ms_max <= RETENTION_MS / 8,
            "{delay_ms_max} at {interval_ms}"
        );
    }
}

#[test]
fn a_pass_that_stops_early_keeps_the_findings_about_the_rest() {
    let mut progress = Progress {
        first_dirty_offset: at(100),
        tombstone_removal_offset: at(80),
        first_tombstone: Some(at(10)),
        first_unreadable: Some(at(90)),
        ..Progress::default()
    };
    let expected = Progress {
        first_tombstone: Some(at(50)),
        ..progress.clone()
    };
    record_pass(&mut progress, 50, 0);
    assert_eq!(progress, expected);
    assert!(!progress.has_erasable_tombstone(at(50)));
    assert!(progress.has_erasable_tombstone(at(51)));
}

#[test]
fn a_pass_is_due_at_the_dirty_ratio_the_maximum_lag_a_full_map_or_an_old_tombstone() {
    let config = CompactionConfig {
        delete_retention_ms: 0,
        lag_ms_min: 10,
        lag_ms_max: Some(100),
        dirty_percent_min: 50,
    };
    let is_due = |progress: &Progress, clean_bytes, dirty_bytes, dirty_since_ms| {
        let backlog = Backlog {
            end: at(9),
            clean_bytes,
            dirty_bytes,
            dirty_since_ms,
        };
        config.is_pass_due(progress, &backlog, time(100))
    };
    let mut progress = Progress::default();
    assert!(!is_due(&progress, 0, 0, None));
    assert!(!is_due(&progress, 51, 50, Some(1)));
    assert!(is_due(&progress, u64::MAX, u64::MAX, Some(1)));
    assert!(is_due(&progress, 99, 1, Some(0)));
    assert!(is_due(&progress, 99, 1, None));
    progress.is_unfinished = true;
    assert!(is_due(&progress, 99, 1, Some(1)));
    assert!(!is_due(&progress, 99, 0, Some(1)));
    progress.first_tombstone = Some(at(3));
    progress.tombstone_removal_offset = at(4);
    assert!(is_due(&progress, 99, 0, Some(1)));

    let is_past = [Some(90), Some(91), None].map(|ms| config.is_past_min_lag(ms, time(100)));
    assert_eq!(is_past, [true, false, false]);
}

/// The value of each key that is not deleted.
fn table(log: &[Batch]) -> BTreeMap<Bytes, Bytes> {
    let entries = records(log).into_iter();
    let newest: BTreeMap<_, _> = entries
        .filter_map(|(_, it)| Some((it.key?, it.value)))
        .collect();
    newest
        .into_iter()
        .filter_map(|(key, value)| Some((key, value?)))
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn every_pass_keeps_the_table_and_the_last_leaves_one_record_per_key(
        batches in prop::collection::vec("[a-l](=[0-9]{0,3})?( [a-l](=[0-9]{0,3})?){0,11}", 1..10),
        // Each of these passes finds the larger batches unreadable.
        decoded_limits in prop::collection::vec(20..150usize, 0..6),
    ) {
        let mut log = log_of(&batches);
        let (expected, history) = (table(&log), records(&log));
        let mut progress = Progress::default();
        let limits = decoded_limits.into_iter().chain([SMALL.decoded_bytes_max; 30]);
        for decoded_bytes_max in limits {
            let limits = CompactionLimits { decoded_bytes_max, ..SMALL };
            pass(&mut log, &mut progress, &limits);
            progress.raise_tombstone_removal_offset(progress.local_tombstone_removal_offset(time(0), 0));
            prop_assert_eq!(&table(&log), &expected);
            let is_done = !progress.is_unfinished && !progress.has_erasable_tombstone(Offset::MAX);
            if is_done && limits == SMALL {
                break;
            }
        }
        let remaining = records(&log);
        prop_assert!(remaining.iter().all(|it| history[it.0 as usize] == *it));
        prop_assert_eq!(remaining.last(), history.last());
        let ends_with_tombstone = history.last().unwrap().1.value.is_none();
        prop_assert_eq!(remaining.len(), expected.len() + usize::from(ends_with_tombstone));
    }
}
