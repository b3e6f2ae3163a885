//! Retention: which segments are deleted from the front of a log, and when.

use crate::common::{Fixture, NOW, batch, config, offsets};
use headwater_log::{Log, LogError, Now};
use headwater_record::{LeaderEpoch, Offset};

const EPOCH: LeaderEpoch = LeaderEpoch(5);
const HOUR_MS: i64 = 3_600_000;

fn later(ms: i64) -> Now {
    Now {
        monotonic_ms: NOW.monotonic_ms + ms as u64,
        wall_ms: NOW.wall_ms + ms,
    }
}

/// Builds a log with one batch of three records per minute.
fn filled_log(fixture: &Fixture, minutes: i64) -> Log {
    let mut log = fixture.open(config());
    for minute in 0..minutes {
        log.append(&batch(3, minute), EPOCH, later(minute * 60_000))
            .unwrap();
    }
    fixture.sync(&mut log);
    log
}

fn delete_below(log: &mut Log, start: Offset) {
    log.advance_start(start).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
}

#[test]
fn segments_are_deleted_when_their_last_record_expires() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 120);
    let mut config = config();
    config.retention_ms = Some(HOUR_MS as u64);
    log.set_config(config);
    assert_eq!(log.retention_plan(later(HOUR_MS), log.end()), None);
    // After two hours, the whole segments of the first hour can be deleted.
    let start = log.retention_plan(later(2 * HOUR_MS), log.end()).unwrap();
    assert!(
        start <= Offset::new(180) && start > Offset::new(100),
        "{start}"
    );
    assert_eq!(
        log.retention_plan(later(2 * HOUR_MS), Offset::new(20)),
        None
    );
    delete_below(&mut log, start);
    assert_eq!(log.log_start(), start);
    assert_eq!(offsets(&log.view())[0], start.get());
}

#[test]
fn a_continuously_written_log_keeps_nothing_longer_than_twice_its_retention() {
    let fixture = Fixture::new();
    let mut config = config();
    config.segment_ms = u64::MAX;
    config.retention_ms = Some(HOUR_MS as u64);
    let mut log = fixture.open(config);
    let minutes = 300;
    for minute in 0..minutes {
        let now = later(minute * 60_000);
        log.append(&batch(3, minute), EPOCH, now).unwrap();
        fixture.sync(&mut log);
        if let Some(start) = log.retention_plan(now, log.end()) {
            delete_below(&mut log, start);
        }
    }
    let oldest_minute = log.log_start().get() as i64 / 3;
    assert!(minutes - oldest_minute <= 122, "{oldest_minute}");
}

#[test]
fn a_fully_expired_active_segment_is_deleted_too() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 1);
    let mut config = config();
    config.segment_ms = u64::MAX;
    config.retention_ms = Some(30_000);
    log.set_config(config);
    assert_eq!(log.segment_count(), 1);
    assert!(!log.roll_if_due(later(29_999)).unwrap());
    assert!(log.roll_if_due(later(30_000)).unwrap());
    assert!(
        !log.roll_if_due(later(30_000)).unwrap(),
        "empty segments never roll"
    );
    let start = log.retention_plan(later(30_000), log.end());
    assert_eq!(start, Some(log.end()));
    let end = log.end();
    delete_below(&mut log, end);
    assert_eq!((log.size_bytes(), log.segment_count()), (0, 1));
    assert_eq!(
        fixture.append(&mut log, &batch(1, 0)).base_offset,
        Offset::new(3)
    );
}

#[test]
fn segments_are_deleted_while_the_rest_covers_the_size_limit() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 200);
    let mut config = config();
    config.retention_bytes = Some(9_000);
    log.set_config(config);
    let start = log.retention_plan(NOW, log.end()).unwrap();
    delete_below(&mut log, start);
    assert!(log.size_bytes() >= 9_000 && log.size_bytes() < 9_000 + 4_096);
    assert_eq!(log.retention_plan(NOW, log.end()), None);
}

#[test]
fn a_segment_rolls_when_its_first_record_is_old_enough() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 1);
    let age = config().segment_ms as i64;
    assert!(!log.roll_if_due(later(age - 1)).unwrap());
    log.append(&batch(1, 0), EPOCH, later(age)).unwrap();
    assert_eq!(log.segment_count(), 2);
}

#[test]
fn a_segment_that_a_truncation_reopens_rolls_without_another_append() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 2);
    let now = later(config().segment_ms as i64);
    assert!(log.roll_if_due(now).unwrap());
    log.truncate(Offset::new(3)).unwrap();
    assert_eq!(log.segment_count(), 1);
    assert!(log.is_active_segment_too_old(now));
    assert!(log.roll_if_due(now).unwrap());
}

#[test]
fn nothing_is_unlinked_before_the_start_is_durable() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 200);
    let (view, segments) = (log.view(), log.segment_count());
    let job = log.advance_start(Offset::new(500)).unwrap();
    assert!(!log.reclaim(10).unwrap());
    assert_eq!(log.segment_count(), segments);
    job.run().unwrap();
    assert!(log.reclaim(1).unwrap());
    while log.reclaim(1).unwrap() {}
    assert!(log.segment_count() < segments);
    // A reader with an older view gets an error, not a panic.
    let error = view.read(Offset::ZERO, Offset::MAX, 100).unwrap_err();
    assert!(
        matches!(error, LogError::OutOfRange { start, .. } if start == Offset::new(500)),
        "{error}"
    );
    assert_eq!(offsets(&log.view()).last(), Some(&599));
    drop(log);
    let (log, report) = fixture.reopen(config(), false);
    assert_eq!(log.log_start(), Offset::new(500));
    assert_eq!(report.damaged, []);
}

#[test]
fn deleting_everything_leaves_no_bytes_and_keeps_the_offsets() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture, 50);
    delete_below(&mut log, Offset::new(150));
    assert_eq!((log.size_bytes(), log.segment_count()), (0, 1));
    let error = log.advance_start(Offset::new(151)).err().unwrap();
    assert!(matches!(error, LogError::OutOfRange { .. }), "{error}");
    drop(log);
    let (log, _) = fixture.reopen(config(), false);
    assert_eq!(
        (log.log_start(), log.end()),
        (Offset::new(150), Offset::new(150))
    );
}
