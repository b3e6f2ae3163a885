//! Crashes and I/O errors at every step of a pass.

use crate::common::{Fixture, KEY};
use crate::compaction::{
    Row, compact, compacted, file_names, filled, finish, latest, live, request, rows, start,
};
use headwater_log::Log;
use headwater_log::compact::{PassError, PassRequest};
use headwater_log::sim::{Fault, SimDisk, Survival};
use headwater_record::Offset;

fn survivals() -> impl Iterator<Item = Survival> {
    [Survival::Nothing, Survival::Everything]
        .into_iter()
        .chain((0..8).map(Survival::Seeded))
}

/// Checks that the log has the table of `history`, and that compaction can be completed.
fn check_recovery(disk: SimDisk, history: &[Row], context: &str) {
    let fixture = Fixture::on(disk);
    let (mut log, report) = fixture.reopen(compacted(), false);
    assert_eq!(
        (report.damaged, report.truncation),
        (vec![], None),
        "{context}"
    );
    assert_eq!(log.end().get(), 360, "{context}");
    let recovered = rows(&log.view());
    assert!(
        recovered.iter().all(|row| history.contains(row)),
        "{context}"
    );
    assert_eq!(live(&recovered), live(history), "{context}");
    let first_dirty_offset = log.compaction().first_dirty_offset.get();
    let clean: Vec<Row> = recovered
        .into_iter()
        .filter(|row| row.0 < first_dirty_offset)
        .collect();
    assert_eq!(clean, latest(&clean), "{context}");
    assert_eq!(file_names(&fixture, ".tmp"), [""; 0], "{context}");
    assert_eq!(
        file_names(&fixture, ".log").len(),
        log.segment_count(),
        "{context}"
    );
    compact(&mut log);
    log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut log);
    assert_eq!(rows(&log.view()), live(history), "{context}");
}

#[test]
fn a_crash_at_any_step_of_a_pass_keeps_the_table() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    fixture.disk.record_snapshots();
    compact(&mut log);
    log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut log);
    let images = fixture.disk.take_snapshots();
    assert!(images.len() > 50, "{}", images.len());
    for (at, image) in images.into_iter().enumerate() {
        for survival in survivals() {
            check_recovery(
                image.crash(survival),
                &history,
                &format!("image {at}, {survival:?}"),
            );
        }
    }
}

#[test]
fn a_power_cut_while_a_killed_pass_is_cleaned_up_keeps_the_table() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    let history = rows(&log.view());
    fixture.disk.record_snapshots();
    compact(&mut log);
    for (at, image) in fixture.disk.take_snapshots().into_iter().enumerate() {
        let restarted = Fixture::on(image);
        drop(restarted.reopen(compacted(), false));
        for survival in survivals() {
            let context = format!("image {at}, {survival:?}");
            check_recovery(restarted.disk.crash(survival), &history, &context);
        }
    }
}

#[test]
fn an_error_at_any_call_of_a_pass_keeps_the_table() {
    for call in 0.. {
        let fixture = Fixture::new();
        let mut log = filled(&fixture);
        let history = rows(&log.view());
        let fault = fixture.disk.inject(Fault::every().after(call).times(1));
        let pass = start(&log);
        let result = finish(&mut log, pass);
        if fixture.disk.trigger_count(fault) == 0 {
            assert!(result.is_ok() && call > 50);
            return;
        }
        assert_eq!(latest(&rows(&log.view())), latest(&history), "call {call}");
        drop(log);
        let disk = fixture.disk.crash(Survival::Seeded(call));
        check_recovery(disk, &history, &format!("call {call}"));
    }
}

#[test]
fn a_crash_while_a_compacted_segment_is_truncated_keeps_the_records_below() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    // The view keeps the replaced segments on the disk.
    let old = log.view();
    compact(&mut log);
    let mut expected = rows(&log.view());
    expected.retain(|row| row.0 < 180);
    fixture.disk.record_snapshots();
    log.truncate(Offset::new(180)).unwrap();
    drop(old);
    for (at, image) in fixture.disk.take_snapshots().into_iter().enumerate() {
        for survival in survivals() {
            let (log, report) = Fixture::on(image.crash(survival)).reopen(compacted(), false);
            assert_eq!(report.damaged, [], "image {at}, {survival:?}");
            assert!(
                rows(&log.view()).starts_with(&expected),
                "image {at}, {survival:?}"
            );
        }
    }
}

#[test]
fn a_flipped_bit_in_the_compaction_file_loses_no_progress() {
    let fixture = Fixture::new();
    let mut log = filled(&fixture);
    compact(&mut log);
    let path = Log::dir(KEY).join("compaction");
    for byte in 0..fixture.disk.read(&path).unwrap().len() as u64 {
        let damaged = Fixture::on(fixture.disk.snapshot());
        damaged.disk.corrupt(&path, byte, 3);
        let (reopened, _) = damaged.reopen(compacted(), false);
        assert_eq!(reopened.compaction(), log.compaction(), "byte {byte}");
    }
}

#[test]
fn damage_among_deleted_records_holds_back_no_pass() {
    // Damage the first batch's length, then its records, then the second batch.
    for (position, damage_end) in [(9, 3), (100, 3), (300, 6)] {
        let fixture = Fixture::new();
        let mut log = filled(&fixture);
        log.advance_start(Offset::new(6)).unwrap().run().unwrap();
        let history = rows(&log.view());
        let segment = Log::dir(KEY).join(format!("{:020}.log", 0));
        fixture.disk.corrupt(&segment, position, 1);
        let compact_fully = |log: &mut Log| {
            // The first pass after the log is opened may be cancelled when it discovers the damage.
            for is_first in [true, false, false] {
                let request = PassRequest {
                    step_bytes: 250,
                    ..request(log)
                };
                let pass = log.start_pass(request, log.end());
                match finish(log, pass) {
                    Err(PassError::Cancelled) if is_first => {}
                    result => assert_eq!(result.unwrap().first_unreadable, None),
                }
                log.raise_tombstone_removal_offset(Offset::MAX);
            }
            assert_eq!(rows(&log.view()), live(&history));
            assert_eq!(
                (log.copy_start().get(), log.damaged()),
                (damage_end, vec![])
            );
        };
        fixture.disk.record_snapshots();
        compact_fully(&mut log);
        for (seed, image) in (0..).zip(fixture.disk.take_snapshots()) {
            let fixture = Fixture::on(image.crash(Survival::Seeded(seed)));
            let (mut log, report) = fixture.reopen(compacted(), false);
            assert_eq!(report.damaged, [], "image {seed}");
            assert_eq!(live(&rows(&log.view())), live(&history), "image {seed}");
            compact_fully(&mut log);
        }
    }
}

#[test]
fn a_deletion_that_a_power_cut_undoes_brings_back_no_deleted_key() {
    for new_start in (3..360).step_by(21) {
        let fixture = Fixture::new();
        let mut log = filled(&fixture);
        let history = rows(&log.view());
        let _unsynced = log.advance_start(Offset::new(new_start)).unwrap();
        for _ in 0..2 {
            let pass = start(&log);
            let result = finish(&mut log, pass);
            assert!(matches!(result, Ok(_) | Err(PassError::Cancelled)));
            log.raise_tombstone_removal_offset(Offset::MAX);
        }
        let context = format!("start {new_start}");
        check_recovery(fixture.disk.crash(Survival::Nothing), &history, &context);
    }
}
