//! Passes of compaction over a log.

use std::collections::BTreeMap;

use crate::common::{Fixture, KEY, NOW, config};
use headwater_log::compact::{
    CompactionConfig, CompactionLimits, Pass, PassError, PassRequest, PassResult, PassStep,
};
use headwater_log::{Log, LogConfig, LogView, Now, ProducerCheck, VerifyCursor};
use headwater_record::{
    Batch, BatchBuilder, Compression, LeaderEpoch, Offset, ProducerIdentity, Record, batches,
};

pub(crate) const COMPACTION: CompactionConfig = CompactionConfig {
    delete_retention_ms: 1_000,
    lag_ms_min: 0,
    lag_ms_max: None,
    dirty_percent_min: 50,
};

pub(crate) fn compacted() -> LogConfig {
    LogConfig {
        compaction: Some(COMPACTION),
        ..config()
    }
}

/// A record's offset, key and value.
pub(crate) type Row = (u64, u64, Option<u64>);

pub(crate) fn keyed(records: &[(u64, Option<u64>)]) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    for (key, value) in records {
        let record = Record {
            key: Some(key.to_string().into()),
            value: value.map(|value| format!("{value:030}").into()),
            timestamp_ms: value.unwrap_or(0) as i64,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap()
}

/// Appends 360 records under two epochs and seals them. Keys below 20 are rewritten often, keys from
/// 1,000 on are written once, and every eleventh record is a tombstone.
pub(crate) fn filled(fixture: &Fixture) -> Log {
    let mut log = fixture.open(compacted());
    for first in (0..360).step_by(3) {
        if first == 180 {
            fixture.start_epoch(&mut log, 6);
        }
        let record = |n: u64| {
            let key = if n % 29 == 1 { 1_000 + n } else { n % 20 };
            (key, (!n.is_multiple_of(11)).then_some(n))
        };
        fixture.append(&mut log, &keyed(&[first, first + 1, first + 2].map(record)));
    }
    seal(fixture, &mut log);
    log
}

pub(crate) fn seal(fixture: &Fixture, log: &mut Log) {
    log.seal_below(Offset::MAX).unwrap();
    fixture.sync(log);
}

pub(crate) fn request(log: &Log) -> PassRequest {
    PassRequest {
        limit: log
            .view()
            .compaction_limit(&COMPACTION, log.synced_end(), NOW),
        limits: CompactionLimits {
            map_bytes: 1 << 20,
            decoded_bytes_max: 1 << 20,
            bytes_per_second: u64::MAX,
        },
        secret: 7,
        step_bytes: 1_500,
        free_bytes_min: 0,
    }
}

pub(crate) fn start(log: &Log) -> Pass {
    log.start_pass(request(log), log.end())
}

pub(crate) fn finish(log: &mut Log, mut pass: Pass) -> Result<PassResult, PassError> {
    loop {
        match pass.step(NOW)? {
            PassStep::Install(update) => log.install(*update)?,
            PassStep::Done(result) => {
                drop(pass);
                log.reclaim(usize::MAX)?;
                return Ok(result);
            }
            PassStep::Worked { .. } | PassStep::Waiting => {
                log.reclaim(1)?;
            }
        }
    }
}

pub(crate) fn compact(log: &mut Log) -> PassResult {
    let pass = start(log);
    finish(log, pass).unwrap()
}

pub(crate) fn all_batches(view: &LogView) -> Vec<Batch> {
    let (mut all, mut next) = (Vec::new(), view.local_start());
    while next < view.end() {
        for batch in batches(view.read(next, Offset::MAX, 700).unwrap().bytes) {
            let batch = batch.unwrap();
            assert!(all.is_empty() || batch.header().base_offset == next);
            next = batch.header().end_offset();
            all.push(batch);
        }
    }
    all
}

pub(crate) fn rows(view: &LogView) -> Vec<Row> {
    let number = |bytes: bytes::Bytes| str::from_utf8(&bytes).unwrap().parse().unwrap();
    all_batches(view)
        .iter()
        .filter(|batch| !batch.header().is_filler())
        .flat_map(|batch| batch.records(1 << 20).unwrap())
        .filter(|stored| stored.offset >= view.local_start())
        .map(|it| {
            (
                it.offset.get(),
                number(it.record.key.unwrap()),
                it.record.value.map(number),
            )
        })
        .collect()
}

/// Returns the last row of each key, in offset order.
pub(crate) fn latest(rows: &[Row]) -> Vec<Row> {
    let by_key: BTreeMap<u64, Row> = rows.iter().map(|row| (row.1, *row)).collect();
    let mut latest: Vec<Row> = by_key.into_values().collect();
    latest.sort_unstable();
    latest
}

pub(crate) fn live(rows: &[Row]) -> Vec<Row> {
    let mut live = latest(rows);
    live.retain(|row| row.2.is_some());
    live
}

pub(crate) fn file_names(fixture: &Fixture, suffix: &str) -> Vec<String> {
    let paths = fixture.disk.files().into_iter().map(|(path, _)| path);
    paths
        .filter(|path| path.starts_with(Log::dir(KEY)))
        .map(|path| path.file_name().unwrap().to_str().unwrap().to_owned())
        .filter(|name| name.ends_with(suffix))
        .collect()
}

/// Steps the pass until it has a result for the log.
fn next_update(pass: &mut Pass) -> headwater_log::compact::Update {
    loop {
        if let PassStep::Install(update) = pass.step(NOW).unwrap() {
            return *update;
        }
    }
}

#[test]
fn a_pass_leaves_the_last_record_of_each_key_in_fewer_segments() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let (history, bytes) = (rows(&log.view()), log.size_bytes());
    let result = compact(&mut log);
    let expected = latest(&history);
    assert_eq!(rows(&log.view()), expected);
    assert_eq!(result.removed_records, 360 - expected.len() as u64);
    assert!(log.size_bytes() < bytes / 4);
    assert!(log.segment_count() <= 3, "{log:?}");
    assert_eq!(file_names(&fixture, ".log").len(), log.segment_count());
    assert_eq!(log.compaction().first_dirty_offset.get(), 360);
    let (offset, _, value) = expected[0];
    let found = log.view().find_time(0, Offset::MAX, 1 << 20).unwrap();
    assert_eq!(found, Some((Offset::new(offset), value.unwrap() as i64)));
    assert_eq!(log.view().skip_to_records(Offset::new(5)).get(), 30);

    let progress = log.compaction().clone();
    log.close().unwrap();
    for clean in [true, false] {
        let (log, report) = fixture.reopen(compacted(), clean);
        assert_eq!((report.damaged, report.indexes_rebuilt), (vec![], 0));
        assert_eq!(
            (rows(&log.view()), log.compaction()),
            (expected.clone(), &progress)
        );
    }
}

#[test]
fn tombstones_go_only_below_the_tombstone_removal_offset() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut log);
    assert_eq!(
        rows(&log.view()),
        latest(&history),
        "the first pass keeps them"
    );
    let is_due = |log: &Log| {
        let backlog = log.view().compaction_backlog(Offset::MAX);
        COMPACTION.is_pass_due(log.compaction(), &backlog, NOW)
    };
    assert!(!is_due(&log));
    let later = Now {
        wall_ms: NOW.wall_ms + 1_000,
        ..NOW
    };
    assert_eq!(
        log.compaction().local_tombstone_removal_offset(NOW, 1_000),
        Offset::ZERO
    );
    assert_eq!(
        log.compaction()
            .local_tombstone_removal_offset(later, 1_000),
        Offset::new(359)
    );

    log.raise_tombstone_removal_offset(Offset::new(345));
    assert!(is_due(&log));
    compact(&mut log);
    let tombstones: Vec<Row> = rows(&log.view())
        .into_iter()
        .filter(|row| row.2.is_none())
        .collect();
    assert_eq!(tombstones, [(352, 12, None)]);
    log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut log);
    assert_eq!(rows(&log.view()), live(&history));
    assert!(!is_due(&log));
}

#[test]
fn a_pass_that_removes_nothing_writes_no_segment() {
    let fixture = Fixture::new();
    let mut log = fixture.open(compacted());
    while log.segment_count() < 4 {
        let n = log.end().get();
        fixture.append(&mut log, &keyed(&[(n, Some(n))]));
    }
    fixture.sync(&mut log);
    let names = file_names(&fixture, ".log");
    compact(&mut log);
    assert_eq!(file_names(&fixture, ".log"), names);
    assert_eq!(log.compaction().first_dirty_offset, log.sealed_end());
}

#[test]
fn a_small_key_map_reaches_the_same_result_in_several_passes() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    let mut pass_count = 0;
    while log.compaction().first_dirty_offset < log.end() {
        let mut request = request(&log);
        request.limits.map_bytes = 0;
        let pass = log.start_pass(request, log.end());
        finish(&mut log, pass).unwrap();
        assert_eq!(latest(&rows(&log.view())), latest(&history));
        pass_count += 1;
    }
    assert_eq!(pass_count, 360_usize.div_ceil(7));
    assert_eq!(rows(&log.view()), latest(&history));
}

#[test]
fn unsynced_and_young_records_replace_nothing() {
    let fixture = Fixture::new();
    let mut log = fixture.open(compacted());
    fixture.append(&mut log, &keyed(&[(1, Some(1))]));
    seal(&fixture, &mut log);
    fixture.append(&mut log, &keyed(&[(1, Some(2))]));
    log.seal_below(Offset::MAX).unwrap();
    compact(&mut log);
    assert_eq!(rows(&log.view()).len(), 2);
    let lagging = CompactionConfig {
        lag_ms_min: 500,
        ..COMPACTION
    };
    for (elapsed_ms, limit) in [(499, 0), (500, 2)] {
        let now = Now {
            wall_ms: NOW.wall_ms + elapsed_ms,
            ..NOW
        };
        assert_eq!(
            log.view().compaction_limit(&lagging, log.end(), now).get(),
            limit
        );
    }
}

#[test]
fn a_view_keeps_its_segments_until_it_is_dropped() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let old = log.view();
    let history = rows(&old);
    compact(&mut log);
    assert_eq!(rows(&old), history);
    assert!(file_names(&fixture, ".log").len() > log.segment_count());
    drop(old);
    log.reclaim(usize::MAX).unwrap();
    assert_eq!(file_names(&fixture, ".log").len(), log.segment_count());
    assert_eq!(log.damaged(), []);
}

#[test]
fn the_scrub_does_not_take_a_replaced_segment_for_damage() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let mut cursor = VerifyCursor::default();
    assert!(log.view().verify(&mut cursor, 700).error.is_none());
    compact(&mut log);
    while cursor.offset() < log.end() {
        assert!(log.view().verify(&mut cursor, 700).error.is_none());
    }
    assert_eq!(log.damaged(), []);
}

#[test]
fn a_copy_of_a_compacted_log_knows_the_sequences_of_its_producers() {
    let fixture = Fixture::new();
    let mut log = fixture.open(compacted());
    let produced = |base_sequence| {
        keyed(&[(1, Some(1))]).produced_by(ProducerIdentity {
            id: 9,
            epoch: 0,
            base_sequence,
        })
    };
    for sequence in 0..40 {
        fixture.append(&mut log, &produced(sequence));
    }
    fixture.append(&mut log, &keyed(&[(1, Some(2))]));
    seal(&fixture, &mut log);
    compact(&mut log);
    let stored = all_batches(&log.view());
    assert_eq!(stored.len(), 1 + 16 + 1);

    let other = Fixture::new();
    let mut copy = other.open(compacted());
    for batch in &stored {
        other.append(&mut copy, batch);
    }
    assert_eq!(
        copy.check_producer(&produced(40), NOW),
        ProducerCheck::Fresh
    );
    let retry = copy.check_producer(&produced(24), NOW);
    assert!(
        matches!(retry, ProducerCheck::SequenceReused { stored: Some(it), .. } if it.base_offset.get() == 24)
    );
}

#[test]
fn a_damaged_segment_is_left_alone_and_keeps_all_later_tombstones() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    let damaged = log.sealed(Offset::MAX)[1].clone();
    let name = format!("{:020}.log", damaged.base_offset.get());
    fixture.disk.corrupt(&Log::dir(KEY).join(&name), 300, 1);
    let pass = start(&log);
    assert!(matches!(finish(&mut log, pass), Err(PassError::Log(_))));
    compact(&mut log);
    assert!(file_names(&fixture, ".log").contains(&name));
    assert_eq!(log.compaction().first_unreadable, Some(damaged.base_offset));
    assert!(log.compaction().local_tombstone_removal_offset(NOW, 0) <= damaged.base_offset);

    log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut log);
    log.advance_start(damaged.end_offset)
        .unwrap()
        .run()
        .unwrap();
    let mut expected = latest(&history);
    expected.retain(|row| row.0 >= damaged.end_offset.get());
    assert_eq!(rows(&log.view()), expected);
}

#[test]
fn a_pass_stops_before_it_fills_the_disk() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    let request = PassRequest {
        free_bytes_min: u64::MAX,
        ..request(&log)
    };
    let pass = log.start_pass(request, log.end());
    assert!(matches!(finish(&mut log, pass), Err(PassError::NoSpace)));
    assert_eq!(rows(&log.view()), history);
    assert_eq!(file_names(&fixture, ".tmp"), [""; 0]);
}

#[test]
fn a_change_of_the_log_cancels_the_pass_and_its_pending_segment() {
    type Change = fn(&mut Log);
    let changes: [Change; 3] = [
        |log| log.set_config(config()),
        |log| log.truncate(Offset::new(300)).unwrap(),
        |log| log.advance_start(Offset::new(150)).unwrap().run().unwrap(),
    ];
    for change in changes {
        let fixture = Fixture::new();
        let mut log = filled(&fixture);
        let mut pass = start(&log);
        let update = next_update(&mut pass);
        change(&mut log);
        let before = rows(&log.view());
        log.install(update).unwrap();
        assert!(matches!(finish(&mut log, pass), Err(PassError::Cancelled)));
        assert_eq!(rows(&log.view()), before);
        assert_eq!(file_names(&fixture, ".tmp"), [""; 0]);
    }
}

#[test]
fn a_pass_continues_after_retention_has_deleted_its_first_segments() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let mut expected = latest(&rows(&log.view()));
    let pass = start(&log);
    let new_start = log.sealed(Offset::MAX)[1].end_offset;
    log.advance_start(new_start).unwrap().run().unwrap();
    log.reclaim(usize::MAX).unwrap();
    finish(&mut log, pass).unwrap();
    expected.retain(|row| row.0 >= new_start.get());
    assert_eq!(rows(&log.view()), expected);
}

#[test]
fn the_pass_of_a_closed_log_changes_no_file() {
    for step_count in 0.. {
        let fixture = Fixture::new();
        let log = filled(&fixture);
        let mut pass = start(&log);
        let mut steps = std::iter::repeat_with(|| pass.step(NOW).unwrap()).take(step_count);
        let is_last = steps.any(|step| matches!(step, PassStep::Install(_)));
        drop(log);
        let files = fixture.disk.files();
        assert!(matches!(pass.step(NOW), Err(PassError::Cancelled)));
        drop(pass);
        assert_eq!(fixture.disk.files(), files);
        if is_last {
            return;
        }
    }
}

#[test]
fn offsets_that_a_truncation_frees_are_not_taken_for_compacted() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    compact(&mut log);
    log.raise_tombstone_removal_offset(Offset::MAX);
    log.truncate(Offset::new(180)).unwrap();
    fixture.start_epoch(&mut log, 7);
    for value in [Some(1), None] {
        fixture.append(&mut log, &keyed(&[(1_001, value)]));
    }
    seal(&fixture, &mut log);
    let mut expected = latest(&rows(&log.view()));
    expected.retain(|row| row.2.is_some() || row.0 >= 180);
    drop(log);
    let (mut log, report) = fixture.reopen(compacted(), false);
    assert_eq!((report.damaged, log.end().get()), (vec![], 182));
    assert_eq!(
        log.epoch_end(LeaderEpoch(6)),
        Some((LeaderEpoch(5), Offset::new(180)))
    );
    compact(&mut log);
    assert_eq!(rows(&log.view()), expected);
}

#[test]
fn with_retention_only_segments_of_one_segment_time_are_merged() {
    for (retention_ms, segment_count) in [(None, 2), (Some(60_000), 5)] {
        let fixture = Fixture::new();
        let mut log = fixture.open(LogConfig {
            retention_ms,
            ..compacted()
        });
        for n in 0..4 {
            for elapsed_ms in [0, 100_000] {
                let now = Now {
                    wall_ms: NOW.wall_ms + n * 200_000 + elapsed_ms,
                    ..NOW
                };
                log.append(&keyed(&[(1, Some(1))]), LeaderEpoch(5), now)
                    .unwrap();
            }
            seal(&fixture, &mut log);
        }
        compact(&mut log);
        assert_eq!(log.segment_count(), segment_count, "{log:?}");
    }
}

#[test]
fn an_undecodable_batch_below_the_local_start_keeps_its_records_for_a_new_replica() {
    let fixture = Fixture::new();
    let mut log = fixture.open(compacted());
    let mut large = BatchBuilder::new(Compression::Lz4);
    let record = Record {
        key: Some("1".into()),
        value: Some(vec![b'0'; 1_000].into()),
        ..Record::default()
    };
    large.push(&record).unwrap();
    for batch in [
        large.build().unwrap(),
        keyed(&[(2, Some(1))]),
        keyed(&[(2, Some(2))]),
    ] {
        fixture.append(&mut log, &batch);
    }
    seal(&fixture, &mut log);
    log.drop_local(Offset::new(1)).unwrap().run().unwrap();
    let first_copied = |log: &Log| log.view().read_copy(Offset::ZERO, 1).unwrap().bytes;
    let original = first_copied(&log);

    let mut request = request(&log);
    request.limits.decoded_bytes_max = 200;
    let pass = log.start_pass(request, log.end());
    assert_eq!(finish(&mut log, pass).unwrap().first_unreadable, None);
    assert_eq!(rows(&log.view()), [(2, 2, Some(2))]);
    assert_eq!(first_copied(&log), original);
}
