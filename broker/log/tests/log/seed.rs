//! Seeded logs, which start with all their records in the tier.

use crate::common::{Fixture, KEY, NOW, batch, batch_of, config, offsets};
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{
    Log, LogError, LogSeed, MarkState, Now, ProducerCheck, RecoveryReport, producers_after,
};
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset, ProducerIdentity};
use std::io;

fn retried_batch() -> Batch {
    let identity = ProducerIdentity {
        id: 7,
        epoch: 2,
        base_sequence: 0,
    };
    batch_of(identity, 3, 0)
}

fn seed() -> LogSeed {
    let header = BatchHeader {
        base_offset: Offset::new(897),
        ..*retried_batch().header()
    };
    LogSeed {
        log_start: Offset::new(100),
        end: Offset::new(900),
        epochs: vec![
            (LeaderEpoch(2), Offset::new(50)),
            (LeaderEpoch(4), Offset::new(500)),
        ],
        latest_append_ms: Some(NOW.wall_ms + 5_000),
        producers: Some(producers_after(None, [header].into_iter(), 10)),
    }
}

/// Opens a log that was seeded with `seed()`, verifies it and appends to it.
fn assert_seeded_log_is_usable(disk: SimDisk, context: &str) {
    let fixture = Fixture::on(disk);
    let (mut log, report) = fixture.reopen(config(), true);
    assert_eq!(report, RecoveryReport::default(), "{context}");
    assert_eq!(
        (log.log_start(), log.local_start(), log.end()),
        (Offset::new(100), Offset::new(900), Offset::new(900)),
        "{context}"
    );
    assert_eq!(log.synced_end(), log.end());
    assert_eq!(log.size_bytes(), 0);
    assert_eq!(log.last_epoch(), Some(LeaderEpoch(4)));
    assert_eq!(
        log.epoch_end(LeaderEpoch(3)),
        Some((LeaderEpoch(2), Offset::new(500)))
    );
    let error = log.view().read(Offset::new(100), Offset::MAX, 1);
    assert!(matches!(error, Err(LogError::NotLocal { .. })));
    let error = log.view().read(Offset::new(99), Offset::MAX, 1);
    assert!(matches!(error, Err(LogError::OutOfRange { .. })));
    let ProducerCheck::Duplicate(duplicate) = log.check_producer(&retried_batch(), NOW) else {
        panic!("{context}: a retry must be detected as a duplicate");
    };
    assert_eq!(duplicate.base_offset, Offset::new(897));
    fixture.start_epoch(&mut log, 5);
    let appended = fixture.append(&mut log, &batch(3, 1));
    assert_eq!(appended.base_offset, Offset::new(900));
    assert_eq!(
        appended.append_time_ms,
        NOW.wall_ms + 5_000,
        "append times never decrease"
    );
    fixture.sync(&mut log);
    log.close().unwrap();
    for clean in [true, false] {
        let (log, report) = fixture.reopen(config(), clean);
        assert_eq!(report.damaged, [], "{context}");
        assert_eq!(
            (log.log_start(), log.local_start()),
            (Offset::new(100), Offset::new(900))
        );
        assert_eq!(offsets(&log.view()), [900, 901, 902]);
        log.close().unwrap();
    }
}

#[test]
fn a_seeded_log_continues_at_the_end_of_the_tier() {
    let fixture = Fixture::new();
    Log::seed(&fixture.env, KEY, &seed()).unwrap();
    let synced_end = Offset::new(900);
    assert_eq!(fixture.env.marks.get(KEY), MarkState::Valid { synced_end });
    for survival in [Survival::Nothing, Survival::Everything] {
        assert_seeded_log_is_usable(fixture.disk.crash(survival), &format!("{survival:?}"));
    }
}

#[test]
fn seeding_is_atomic_across_a_crash_at_any_step() {
    let fixture = Fixture::new();
    fixture.disk.record_snapshots();
    Log::seed(&fixture.env, KEY, &seed()).unwrap();
    let images = fixture.disk.take_snapshots();
    assert!(images.len() > 20, "{} images", images.len());
    let last = images.len() - 1;
    let (mut unseeded_count, mut seeded_count) = (0, 0);
    for (index, image) in images.iter().enumerate() {
        for crash_seed in 0..20 {
            let crashed = image.crash(Survival::Seeded(crash_seed));
            // Opening the crashed image directly yields either an empty log or the seeded one.
            let (log, report) = Fixture::on(crashed.snapshot()).reopen(config(), false);
            assert_eq!(report.damaged, [], "image {index}, seed {crash_seed}");
            assert!([0, 900].contains(&log.end().get()));
            let retry_fixture = Fixture::on(crashed.clone());
            let context = format!("image {index}, seed {crash_seed}");
            match Log::seed(&retry_fixture.env, KEY, &seed()) {
                Ok(()) => unseeded_count += 1,
                Err(LogError::Io { source, .. }) => {
                    assert_eq!(source.kind(), io::ErrorKind::AlreadyExists, "{context}");
                    seeded_count += 1;
                }
                Err(error) => panic!("{context}: {error}"),
            }
            assert!(index < last || unseeded_count == 0 || seeded_count > 0);
            assert_seeded_log_is_usable(crashed, &context);
        }
    }
    assert!(
        unseeded_count > 20 && seeded_count > 20,
        "{unseeded_count} {seeded_count}"
    );
}

#[test]
fn a_partition_that_has_a_directory_is_not_seeded() {
    let fixture = Fixture::new();
    drop(fixture.open(config()));
    let files = fixture.disk.files();
    let error = Log::seed(&fixture.env, KEY, &seed()).unwrap_err();
    assert!(
        matches!(&error, LogError::Io { source, .. } if source.kind() == io::ErrorKind::AlreadyExists),
        "{error}"
    );
    assert_eq!(fixture.disk.files(), files);
}

#[test]
fn a_stale_sync_mark_of_a_deleted_directory_is_ignored() {
    let fixture = Fixture::new();
    fixture.env.marks.lower(KEY, Offset::new(5_000)).unwrap();
    Log::seed(&fixture.env, KEY, &seed()).unwrap();
    assert_seeded_log_is_usable(fixture.disk.crash(Survival::Nothing), "with an old mark");
}

#[test]
fn an_inconsistent_seed_is_rejected_before_anything_is_written() {
    let rejected = |change: fn(&mut LogSeed)| {
        let fixture = Fixture::new();
        let files = fixture.disk.files();
        let mut seed = seed();
        change(&mut seed);
        let error = Log::seed(&fixture.env, KEY, &seed).unwrap_err();
        assert!(matches!(error, LogError::Seed { .. }), "{error}");
        assert_eq!(fixture.disk.files(), files);
        error.to_string()
    };
    let message = rejected(|seed| seed.log_start = Offset::new(901));
    assert!(message.ends_with("cannot be seeded: log start 901 is above the log end 900"));
    rejected(|seed| seed.epochs.reverse());
    rejected(|seed| seed.epochs.push((LeaderEpoch(4), Offset::new(600))));
    let message = rejected(|seed| seed.epochs.push((LeaderEpoch(9), Offset::new(901))));
    assert!(message.contains("leader epoch 9 starts at 901"));
    rejected(|seed| seed.producers = Some(b"no state".to_vec()));
}

#[test]
fn a_log_without_a_record_may_be_seeded() {
    let fixture = Fixture::new();
    Log::seed(&fixture.env, KEY, &LogSeed::default()).unwrap();
    let disk = fixture.disk.crash(Survival::Nothing);
    let (log, report) = Fixture::on(disk).reopen(config(), false);
    assert_eq!(report, RecoveryReport::default());
    assert_eq!((log.log_start(), log.end()), (Offset::ZERO, Offset::ZERO));
}

#[test]
fn a_seeded_log_whose_records_were_all_deleted_starts_at_its_end() {
    let fixture = Fixture::new();
    let seed = LogSeed {
        log_start: Offset::new(900),
        ..seed()
    };
    Log::seed(&fixture.env, KEY, &seed).unwrap();
    let later = Now {
        wall_ms: NOW.wall_ms + 10_000,
        ..NOW
    };
    let (mut log, _) = Log::open(&fixture.env, KEY, config(), later, false).unwrap();
    assert_eq!((log.log_start(), log.local_start()), (seed.end, seed.end));
    fixture.start_epoch(&mut log, 5);
    fixture.append(&mut log, &retried_batch());
    assert_eq!(offsets(&log.view()), [900, 901, 902]);
}
