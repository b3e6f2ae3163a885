//! Crashes at every step of dropping local segments: the job, the unlinking, and additional damage.

use crate::common::{Fixture, KEY, NOW, batch_of_values, config, offsets};
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{Log, LogError};
use headwater_record::{LeaderEpoch, Offset};
use std::path::PathBuf;

const EPOCH: LeaderEpoch = LeaderEpoch(5);

fn filled_log(fixture: &Fixture) -> Log {
    let mut log = fixture.open(config());
    for n in 0..200 {
        let batch = batch_of_values(&[3 * n, 3 * n + 1, 3 * n + 2]);
        log.append(&batch, EPOCH, NOW).unwrap();
    }
    fixture.sync(&mut log);
    log
}

fn survivals() -> impl Iterator<Item = Survival> {
    [Survival::Nothing, Survival::Everything]
        .into_iter()
        .chain((0..20).map(Survival::Seeded))
}

/// Returns the base offsets of a log's sealed and active segments.
fn segment_bases(log: &Log) -> Vec<Offset> {
    let sealed = log.sealed(Offset::MAX);
    let mut bases: Vec<Offset> = sealed.iter().map(|segment| segment.base_offset).collect();
    bases.push(sealed.last().unwrap().end_offset);
    bases
}

fn file(base: Offset, extension: &str) -> PathBuf {
    Log::dir(KEY).join(format!("{:020}.{extension}", base.get()))
}

/// Opens a crashed disk, and checks that all records from the local start on exist and no damage is
/// reported.
fn check_recovery(disk: SimDisk, context: &str) -> Log {
    let fixture = Fixture::on(disk);
    let (mut log, report) = fixture.reopen(config(), false);
    assert_eq!(report.damaged, [], "{context}");
    assert_eq!(report.truncation, None, "{context}");
    assert!(!report.start_lost && !report.epochs_rebuilt, "{context}");
    assert_eq!((log.log_start().get(), log.end().get()), (0, 600));
    let local_start = log.local_start().get();
    let expected: Vec<u64> = (local_start..600).collect();
    assert_eq!(offsets(&log.view()), expected, "{context}");
    for requested in [0, local_start / 2, local_start.saturating_sub(1)] {
        let read = log.view().read(Offset::new(requested), Offset::MAX, 1);
        match read {
            Ok(_) => assert_eq!(requested, local_start, "{context}"),
            Err(LogError::NotLocal { .. }) => assert!(requested < local_start),
            Err(error) => panic!("{context}: offset {requested}: {error}"),
        }
    }
    // The interrupted drop can be resumed.
    log.drop_local(Offset::MAX).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
    assert_eq!(log.segment_count(), 1, "{context}");
    drop(log);
    fixture.reopen(config(), false).0
}

#[test]
fn a_crash_at_any_step_of_a_drop_keeps_everything_from_the_local_start() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let to = segment_bases(&log)[3];
    fixture.disk.record_snapshots();
    let job = log.drop_local(to).unwrap();
    while log.reclaim(1).unwrap() {}
    assert!(fixture.disk.take_snapshots().is_empty(), "nothing yet");
    job.run().unwrap();
    let until_durable = fixture.disk.take_snapshots();
    while log.reclaim(1).unwrap() {}
    let unlinking = fixture.disk.take_snapshots();
    assert!(until_durable.len() >= 5 && unlinking.len() >= 9);
    let durable_at = until_durable.len() - 1;
    for (at, image) in until_durable.into_iter().chain(unlinking).enumerate() {
        for survival in survivals() {
            let context = format!("image {at}, {survival:?}");
            let crashed = image.crash(survival);
            let (log, _) = Fixture::on(crashed.snapshot()).reopen(config(), false);
            if at >= durable_at {
                assert_eq!(log.local_start(), to, "{context}");
            } else {
                assert!([Offset::ZERO, to].contains(&log.local_start()), "{context}");
            }
            check_recovery(crashed, &context);
        }
    }
}

#[test]
fn a_start_left_unsynced_by_a_killed_process_is_synced_before_anything_is_unlinked() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let to = segment_bases(&log)[3];
    fixture.disk.record_snapshots();
    log.drop_local(to).unwrap().run().unwrap();
    for (at, image) in fixture.disk.take_snapshots().into_iter().enumerate() {
        // Simulate a killed process: the next process sees everything in the page cache, including
        // unsynced data.
        let fixture = Fixture::on(image);
        let (mut log, _) = fixture.reopen(config(), false);
        while log.reclaim(1).unwrap() {}
        drop(log);
        for survival in survivals() {
            let context = format!("image {at}, {survival:?}");
            check_recovery(fixture.disk.crash(survival), &context);
        }
    }
}

/// Kills the process at every step of `interrupted`, lets the next one run `resumed`, and then cuts
/// the power. The log must end where `resumed` has left it.
fn check_kill_then_power_loss(
    fixture: &Fixture,
    interrupted: impl FnOnce(),
    resumed: impl Fn(&Fixture, &mut Log),
) {
    fixture.disk.record_snapshots();
    interrupted();
    for (at, image) in fixture.disk.take_snapshots().into_iter().enumerate() {
        let fixture = Fixture::on(image);
        let (mut log, _) = fixture.reopen(config(), false);
        resumed(&fixture, &mut log);
        let shard = fixture.env.marks.shard_of(KEY);
        fixture.env.marks.sync(shard).unwrap();
        for survival in survivals() {
            let crashed = Fixture::on(fixture.disk.crash(survival));
            let (reopened, report) = crashed.reopen(config(), false);
            let state = (reopened.end(), report.damaged);
            assert_eq!(state, (log.end(), vec![]), "image {at}, {survival:?}");
        }
    }
}

#[test]
fn an_epoch_left_unsynced_by_a_killed_process_is_synced_before_its_records() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch_of_values(&[0]));
    fixture.sync(&mut log);
    let append = |fixture: &Fixture, log: &mut Log| {
        fixture.start_epoch(log, 6);
        fixture.append(log, &batch_of_values(&[1]));
        fixture.sync(log);
    };
    check_kill_then_power_loss(&fixture, || fixture.start_epoch(&mut log, 6), append);
}

#[test]
fn a_reset_left_unsynced_by_a_killed_process_is_synced_before_its_mark() {
    let fixture = Fixture::new();
    let (mut log, _) = fixture.reopen(config(), false);
    let start = Offset::new(100);
    // The next process finds no segment.
    fixture
        .env
        .disk
        .remove_file(&file(Offset::ZERO, "log"))
        .unwrap();
    let reset = || log.reset_to(start, start, &[]).unwrap();
    check_kill_then_power_loss(&fixture, reset, |_, _| {});
}

#[test]
fn leftovers_of_dropped_segments_are_not_damage() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let bases = segment_bases(&log);
    log.drop_local(bases[3]).unwrap().run().unwrap();
    drop(log);
    // Unlinks are not synced, so any of the three segments' nine files may be missing.
    for remaining in 0..1_u32 << 9 {
        let disk = fixture.disk.snapshot();
        let env = Fixture::on(disk.clone()).env;
        for number in (0..9).filter(|number| remaining & (1 << number) == 0) {
            let extension = ["log", "index", "timeindex"][number % 3];
            let _absent = env.disk.remove_file(&file(bases[number / 3], extension));
        }
        let log = check_recovery(disk, &format!("left {remaining:b}"));
        assert_eq!(log.local_start(), *bases.last().unwrap());
    }
}

#[test]
fn copying_starts_after_damage_among_deleted_records() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let base = segment_bases(&log)[2];
    log.advance_start(base.plus(5)).unwrap().run().unwrap();
    fixture.disk.corrupt(&file(base, "log"), 70, 2);
    let view = log.view();
    assert_eq!(view.copy_start(), base);
    assert!(view.read_copy(base, 1 << 20).is_err());
    assert_eq!([view.copy_start(), log.copy_start()], [base.plus(3); 2]);
    assert!(view.read_copy(base.plus(3), 1 << 20).is_ok());
    assert_eq!(log.damaged(), []);
}

#[test]
fn an_upload_starts_after_damage_among_deleted_records() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let base = segment_bases(&log)[2];
    log.advance_start(base.plus(5)).unwrap().run().unwrap();
    fixture.disk.corrupt(&file(base, "log"), 70, 2);
    let upload = || {
        let first = log.sealed(log.end()).remove(0);
        let view = log.view();
        let read = view.read_sealed(first.base_offset, first.end_offset, 1 << 20);
        read.ok().map(|_| first.base_offset)
    };
    assert_eq!([upload(), upload()], [None, Some(base.plus(3))]);
}

#[test]
fn only_corruption_above_the_local_start_is_damage() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let bases = segment_bases(&log);
    let within = bases[2].plus(5);
    log.drop_local(within).unwrap().run().unwrap();
    log.reclaim(1).unwrap();
    drop(log);
    let open = |disk: &SimDisk| {
        // Without its index a segment is scanned, which detects the corruption.
        let env = Fixture::on(disk.clone()).env;
        for base in &bases {
            let _absent = env.disk.remove_file(&file(*base, "index"));
        }
        let (log, report) = Fixture::on(disk.clone()).reopen(config(), false);
        assert_eq!(log.local_start(), within);
        assert_eq!(log.damaged(), report.damaged);
        report.damaged
    };
    for base in [bases[1], bases[2]] {
        let disk = fixture.disk.snapshot();
        disk.corrupt(&file(base, "log"), 70, 2);
        assert_eq!(open(&disk), [], "segment {base}");
    }
    let disk = fixture.disk.snapshot();
    disk.truncate(&file(bases[1], "log"), 33);
    assert_eq!(open(&disk), []);
    let disk = fixture.disk.snapshot();
    disk.corrupt(&file(bases[3], "log"), 70, 2);
    assert_eq!(open(&disk), [bases[3]..bases[3].plus(3)]);
    // Corrupt the batch that contains the local start.
    let disk = fixture.disk.snapshot();
    let batch_bytes = batch_bytes(&disk, bases[2]);
    disk.corrupt(&file(bases[2], "log"), batch_bytes + 70, 2);
    assert_eq!(open(&disk), [within..bases[2].plus(6)]);
    // Remove that whole segment.
    let disk = fixture.disk.snapshot();
    Fixture::on(disk.clone())
        .env
        .disk
        .remove_file(&file(bases[2], "log"))
        .unwrap();
    assert_eq!(open(&disk), [within..bases[3]]);
}

/// Returns the size of a segment's first batch.
fn batch_bytes(disk: &SimDisk, base: Offset) -> u64 {
    let bytes = disk.read(&file(base, "log")).unwrap();
    let header = headwater_record::BatchHeader::decode(&bytes).unwrap();
    header.size_bytes as u64
}

#[test]
fn a_log_whose_local_part_is_lost_ends_at_the_local_start_or_the_mark() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let bases = segment_bases(&log);
    let last = *bases.last().unwrap();
    log.drop_local(last).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
    drop(log);
    let disk = fixture.disk.snapshot();
    let lost = Fixture::on(disk.clone());
    lost.env.disk.remove_file(&file(last, "log")).unwrap();
    let (log, report) = lost.reopen(config(), false);
    assert_eq!(report.damaged, [last..Offset::new(600)]);
    assert_eq!((log.local_start(), log.end().get()), (last, 600));
    // Without the sync mark, the local start still shows how far the log reached.
    lost.env.marks.remove(KEY).unwrap();
    lost.env
        .disk
        .remove_file(&file(Offset::new(600), "log"))
        .unwrap();
    let (log, report) = lost.reopen(config(), false);
    assert_eq!(report.damaged, []);
    assert_eq!((log.local_start(), log.end()), (last, last));
    assert_eq!(log.log_start(), Offset::ZERO);
}

#[test]
fn with_the_mark_lost_a_log_still_reaches_its_local_start() {
    let fixture = Fixture::new();
    let mut log = filled_log(&fixture);
    let bases = segment_bases(&log);
    log.drop_local(bases[3]).unwrap().run().unwrap();
    drop(log);
    let mut files = fixture.disk.files().into_iter();
    let (marks, bytes) = files.rfind(|(path, _)| path.starts_with("marks")).unwrap();
    // Either no segment remains, or only one that was dropped and not yet unlinked.
    for remaining in [0, 1] {
        let disk = fixture.disk.snapshot();
        let env = Fixture::on(disk.clone()).env;
        for base in &bases[remaining..] {
            env.disk.remove_file(&file(*base, "log")).unwrap();
        }
        for slot in (0..bytes.len() as u64).step_by(64) {
            disk.corrupt(&marks, slot + 20, 0);
        }
        let fixture = Fixture::on(disk);
        let (mut log, report) = fixture.reopen(config(), false);
        assert!(report.mark_lost);
        assert_eq!(report.damaged, [], "{remaining} left");
        assert_eq!(
            (log.log_start(), log.local_start()),
            (Offset::ZERO, bases[3])
        );
        assert_eq!(log.end(), bases[3], "{remaining} left");
        fixture.start_epoch(&mut log, 6);
        fixture.append(&mut log, &batch_of_values(&[1]));
        assert_eq!(offsets(&log.view()), [bases[3].get()]);
    }
}
