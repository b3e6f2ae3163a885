//! Logs of followers that fell behind and are reset to their leader's start.

use crate::common::{Fixture, KEY, batch, config, offsets};
use headwater_log::sim::{Fault, SimDisk, Survival};
use headwater_log::{Log, LogError, MarkState, RecoveryReport};
use headwater_record::{LeaderEpoch, Offset};

const LOG_START: Offset = Offset::new(40);
const LOCAL_START: Offset = Offset::new(900);

/// A log of several segments with an unsynced tail.
fn lagging_log(fixture: &Fixture) -> Log {
    let mut log = fixture.open(config());
    for salt in 0..60 {
        fixture.append(&mut log, &batch(3, salt));
        if salt % 25 == 0 {
            fixture.sync(&mut log);
        }
    }
    assert!(log.segment_count() > 1 && log.synced_end() < log.end());
    log
}

fn positions(log: &Log) -> [u64; 4] {
    let positions = [
        log.log_start(),
        log.local_start(),
        log.synced_end(),
        log.end(),
    ];
    positions.map(Offset::get)
}

/// Asserts that the log continues from its reset point, also after reopening.
fn assert_continues(fixture: &Fixture, mut log: Log) {
    assert_eq!(positions(&log), [40, 900, 900, 900]);
    assert_eq!((log.last_epoch(), log.segment_count()), (None, 1));
    fixture.start_epoch(&mut log, 3);
    fixture.append(&mut log, &batch(2, 1));
    fixture.sync(&mut log);
    log.close().unwrap();
    for clean in [true, false] {
        let (log, report) = fixture.reopen(config(), clean);
        assert_eq!(report.damaged, []);
        assert_eq!(positions(&log), [40, 900, 902, 902]);
        assert_eq!(log.last_epoch(), Some(LeaderEpoch(3)));
        assert_eq!(offsets(&log.view()), [900, 901]);
        log.close().unwrap();
    }
}

#[test]
fn reset_log_keeps_none_of_its_records() {
    let fixture = Fixture::new();
    let mut log = lagging_log(&fixture);
    let job = log.sync_job().unwrap();
    log.reset_to(LOG_START, LOCAL_START, &[]).unwrap();
    // The sync job was created before the reset, so its completion must be ignored.
    job.run().unwrap();
    log.synced(job.end);
    let synced_end = LOCAL_START;
    assert_eq!(fixture.env.marks.get(KEY), MarkState::Valid { synced_end });
    assert_continues(&fixture, log);
}

#[test]
fn a_log_that_drops_all_records_resumes_at_its_end() {
    let fixture = Fixture::new();
    let mut log = lagging_log(&fixture);
    // On the second iteration, the log's only segment is already empty.
    for _ in 0..2 {
        log.drop_all(LOG_START, &[]).unwrap();
        assert_eq!(positions(&log), [40, 180, 180, 180]);
        assert_eq!((log.last_epoch(), log.segment_count()), (None, 1));
    }
    fixture.start_epoch(&mut log, 3);
    fixture.append(&mut log, &batch(2, 1));
    log.close().unwrap();
    let (log, _) = fixture.reopen(config(), false);
    assert_eq!(offsets(&log.view()), [180, 181]);
}

#[test]
fn log_resets_only_beyond_its_end() {
    let fixture = Fixture::new();
    let mut log = lagging_log(&fixture);
    let end = log.end();
    for (log_start, local_start) in [(LOG_START, end), (Offset::new(901), LOCAL_START)] {
        let error = log.reset_to(log_start, local_start, &[]).unwrap_err();
        assert!(matches!(error, LogError::OutOfRange { .. }), "{error}");
    }
    assert_eq!(offsets(&log.view()).len() as u64, end.get());
}

#[test]
fn a_crash_at_any_step_leaves_the_old_log_or_the_new_one() {
    let fixture = Fixture::new();
    let mut log = lagging_log(&fixture);
    let (epoch, synced_end) = (log.last_epoch(), log.synced_end());
    fixture.disk.record_snapshots();
    log.reset_to(LOG_START, LOCAL_START, &[]).unwrap();
    let images = fixture.disk.take_snapshots();
    let (mut old_log_count, mut new_log_count) = (0, 0);
    for (at, image) in images.iter().enumerate() {
        for seed in 0..10 {
            let crashed = image.crash(Survival::Seeded(seed));
            let (mut log, report) = reopen_copy(&crashed);
            let context = format!("image {at}, seed {seed}: {:?}", positions(&log));
            assert_eq!(report.damaged, [], "{context}");
            let is_new = log.local_start() == LOCAL_START;
            if is_new {
                assert_eq!(
                    (log.last_epoch(), log.end()),
                    (None, LOCAL_START),
                    "{context}"
                );
                new_log_count += 1;
            } else {
                assert_eq!(log.last_epoch(), epoch, "{context}");
                assert!(log.end() >= synced_end, "{context}");
                assert_eq!(offsets(&log.view()).len() as u64, log.end().get());
                old_log_count += 1;
            }
            // After the crash, a follower that still has the old log would fetch again, and the
            // leader would make it repeat the reset.
            let fixture = Fixture::on(crashed);
            if !is_new {
                drop(log);
                log = fixture.reopen(config(), false).0;
                log.reset_to(LOG_START, LOCAL_START, &[]).unwrap();
                assert_continues(&fixture, log);
            }
        }
    }
    assert!(
        old_log_count > 10 && new_log_count > 10,
        "{old_log_count} {new_log_count}"
    );
}

fn reopen_copy(disk: &SimDisk) -> (Log, RecoveryReport) {
    Fixture::on(disk.snapshot()).reopen(config(), false)
}

#[test]
fn an_error_at_any_call_of_a_reset_or_truncation_makes_no_record_look_damaged() {
    for is_reset in [true, false] {
        for call in 0.. {
            let fixture = Fixture::new();
            let mut log = lagging_log(&fixture);
            fixture.start_epoch(&mut log, 9);
            fixture.append(&mut log, &batch(3, 0));
            let fault = fixture.disk.inject(Fault::every().after(call).times(1));
            let result = if is_reset {
                log.reset_to(LOG_START, LOCAL_START, &[])
            } else {
                log.truncate(Offset::new(6))
            };
            if fixture.disk.trigger_count(fault) == 0 {
                assert!(result.is_ok() && call > 5);
                break;
            }
            let view = log.view();
            let mut next = view.local_start();
            while next < view.end() {
                let read = view.read(next, Offset::MAX, 1 << 20);
                next = read
                    .unwrap_or_else(|error| panic!("call {call}: {error}"))
                    .next_offset;
            }
            assert_eq!((next, log.damaged()), (log.end(), vec![]), "call {call}");
        }
    }
}
