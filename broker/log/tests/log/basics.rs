//! Basic log behaviour on a disk without faults.

use crate::common::{Fixture, KEY, batch, config, offsets};
use headwater_log::sim::{Fault, SimOp, Survival};
use headwater_log::{Log, LogError};
use headwater_record::{BatchHeader, LeaderEpoch, Offset};

#[test]
fn batches_come_back_at_dense_offsets() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let mut expected = 0;
    for n in 1..=50 {
        let appended = fixture.append(&mut log, &batch(n % 5 + 1, n as i64));
        assert_eq!(appended.base_offset, Offset::new(expected));
        expected += n as u64 % 5 + 1;
    }
    assert_eq!(log.end(), Offset::new(expected));
    assert_eq!(log.synced_end(), Offset::ZERO);
    fixture.sync(&mut log);
    assert_eq!(log.synced_end(), log.end());
    assert_eq!(offsets(&log.view()), (0..expected).collect::<Vec<_>>());
}

#[test]
fn reopened_log_continues() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for n in 0..200 {
        fixture.append(&mut log, &batch(3, n));
    }
    let end = log.end();
    assert!(log.segment_count() > 3);
    log.close().unwrap();
    for clean in [true, false] {
        let (mut log, report) = fixture.reopen(config(), clean);
        assert_eq!(report.truncation, None);
        assert!(report.damaged.is_empty() && !report.epochs_rebuilt && !report.mark_lost);
        assert_eq!(report.scanned_bytes > 0, !clean);
        assert_eq!(log.end(), end);
        assert_eq!(log.synced_end(), end);
        assert_eq!(offsets(&log.view()), (0..end.get()).collect::<Vec<_>>());
        let from = log.end();
        fixture.start_epoch(&mut log, 7);
        assert_eq!(fixture.append(&mut log, &batch(2, 1)).base_offset, from);
        log.truncate(from).unwrap();
        log.close().unwrap();
    }
}

#[test]
fn state_file_that_contradicts_the_mark_is_ignored() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    log.close().unwrap();
    let path = Log::dir(KEY).join("state");
    let old = fixture.disk.read(&path).unwrap();
    let (mut log, _) = fixture.reopen(config(), true);
    fixture.start_epoch(&mut log, 6);
    fixture.append(&mut log, &batch(2, 1));
    fixture.sync(&mut log);
    let segment = Log::dir(KEY).join("00000000000000000000.log");
    let len = fixture.disk.read(&segment).unwrap().len() as u64;
    assert!(
        fixture.disk.read(&path).is_none(),
        "removed at the first change"
    );
    drop(log);
    // Simulate a crash in which the removal of the state file was not durable, and damage that cuts
    // off the second batch. The old state file then matches the segment again.
    fixture.disk.put(&path, &old);
    let first = fixture.env.disk.open(&segment, false).unwrap();
    let half = BatchHeader::decode(&fixture.disk.read(&segment).unwrap());
    first.truncate(half.unwrap().size_bytes as u64).unwrap();
    assert!(first.len().unwrap() < len);
    let (log, report) = fixture.reopen(config(), true);
    assert_eq!(log.end(), Offset::new(5));
    assert_eq!(report.damaged, [Offset::new(3)..Offset::new(5)]);
}

#[test]
fn an_offset_outside_the_log_is_out_of_range() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    let offset = Offset::new(4);
    let error = log.view().read(offset, offset, 100).unwrap_err();
    assert!(matches!(error, LogError::OutOfRange { .. }), "{error}");
    let slice = log.view().read(Offset::new(3), Offset::MAX, 100).unwrap();
    assert!(slice.bytes.is_empty());
}

#[test]
fn read_nowait_serves_only_from_the_page_cache() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for n in 0..100 {
        fixture.append(&mut log, &batch(3, n));
    }
    let view = log.view();
    let read_nowait = |from| view.read_nowait(Offset::new(from), Offset::MAX, 1 << 20);
    let slice = read_nowait(298).unwrap();
    let blocking = view.read(Offset::new(298), Offset::MAX, 1 << 20).unwrap();
    assert_eq!(
        (slice.bytes, slice.next_offset),
        (blocking.bytes, Offset::new(300))
    );
    assert!(
        read_nowait(0).is_none(),
        "the index of a sealed segment is a file"
    );
    assert!(
        read_nowait(300).is_none() && read_nowait(301).is_none(),
        "nothing is there"
    );
    fixture.disk.inject(Fault::once(SimOp::Read));
    assert!(
        read_nowait(298).is_none(),
        "a failure is left to the blocking read"
    );
    assert!(read_nowait(298).is_some());
}

#[test]
fn view_from_before_a_truncation_reports_out_of_range_not_damage() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for n in 0..100 {
        fixture.append(&mut log, &batch(3, n));
    }
    let view = log.view();
    log.truncate(Offset::new(30)).unwrap();
    fixture.start_epoch(&mut log, 6);
    for n in 0..3 {
        fixture.append(&mut log, &batch(7, n));
    }
    for offset in [30, 31, 45, 200, 299] {
        let error = view
            .read(Offset::new(offset), Offset::MAX, 100)
            .unwrap_err();
        assert!(
            matches!(error, LogError::OutOfRange { .. }),
            "{offset}: {error}"
        );
    }
    assert_eq!(log.damaged(), []);
    assert_eq!(offsets(&log.view()), (0..51).collect::<Vec<_>>());
}

#[test]
fn sync_of_since_truncated_records_is_ignored() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for n in 0..10 {
        fixture.append(&mut log, &batch(1, n));
    }
    let job = log.sync_job().unwrap();
    log.truncate(Offset::new(5)).unwrap();
    fixture.start_epoch(&mut log, 6);
    for n in 0..10 {
        fixture.append(&mut log, &batch(1, n));
    }
    job.run().unwrap();
    log.synced(job.end);
    assert_eq!(log.synced_end(), Offset::ZERO);
    fixture.sync(&mut log);
    assert_eq!(log.synced_end(), Offset::new(15));
}

#[test]
fn empty_epoch_is_removed_by_a_truncation_at_its_start() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    fixture.start_epoch(&mut log, 9);
    let end = log.end();
    log.truncate(end).unwrap();
    assert_eq!((log.last_epoch(), log.end()), (Some(LeaderEpoch(5)), end));
    let after = Fixture::on(fixture.disk.crash(Survival::Nothing));
    let (mut log, report) = after.reopen(config(), false);
    assert!(!report.epochs_rebuilt);
    assert_eq!((log.last_epoch(), log.end()), (Some(LeaderEpoch(5)), end));
    after.start_epoch(&mut log, 7);
    after.append(&mut log, &batch(1, 1));
    assert_eq!(log.epoch_end(LeaderEpoch(6)), Some((LeaderEpoch(5), end)));
}

#[test]
fn the_epoch_of_the_last_record_is_known_when_all_are_deleted() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    let end = log.end();
    log.advance_start(end).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
    fixture.start_epoch(&mut log, 9);
    assert_eq!(log.epoch_end(LeaderEpoch(8)), Some((LeaderEpoch(5), end)));
}
