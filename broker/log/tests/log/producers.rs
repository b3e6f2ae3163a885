//! Producer state: duplicates, fencing and expiry.

use crate::common::{Fixture, KEY, NOW, batch, batch_of, config};
use headwater_log::limits::{
    IDLE_PARTITION_BYTES, PRODUCER_BYTES, PRODUCERS_MAX, PRODUCERS_RETAINED_MIN,
};
use headwater_log::sim::{Fault, SimDisk, Survival};
use headwater_log::{
    Log, LogConfig, Now, ProducerCheck, ProducerMemory, highest_producer_id, producers_after,
};
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset, ProducerIdentity};
use std::path::PathBuf;

const MINUTE_MS: i64 = 60_000;

fn identity(id: i64, epoch: i16, base_sequence: i32) -> ProducerIdentity {
    ProducerIdentity {
        id,
        epoch,
        base_sequence,
    }
}

/// Builds a batch of `records` records whose bytes depend on all arguments.
fn producer_batch(id: i64, epoch: i16, base_sequence: i32, records: usize) -> Batch {
    let salt = i64::from(base_sequence) % 1_000;
    batch_of(identity(id, epoch, base_sequence), records, salt)
}

fn append(log: &mut Log, batch: &Batch, now: Now) {
    assert_eq!(log.check_producer(batch, now), ProducerCheck::Fresh);
    log.append(batch, LeaderEpoch(5), now).unwrap();
}

#[test]
fn a_retry_is_distinguished_from_other_bytes_with_the_same_sequence() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    append(&mut log, &batch(4, 0), NOW);
    append(&mut log, &producer_batch(1, 0, 0, 3), NOW);
    let ProducerCheck::Duplicate(appended) = log.check_producer(&producer_batch(1, 0, 0, 3), NOW)
    else {
        panic!("a retry is a duplicate");
    };
    assert_eq!(appended.base_offset, Offset::new(4));
    assert_eq!(appended.last_offset, Offset::new(6));
    assert_eq!(appended.append_time_ms, NOW.wall_ms);
    let reused = |stored| ProducerCheck::SequenceReused {
        base_sequence: 0,
        stored,
    };
    let other = batch_of(identity(1, 0, 0), 3, 99);
    assert_eq!(log.check_producer(&other, NOW), reused(Some(appended)));
    let longer = batch_of(identity(1, 0, 0), 4, 0);
    assert_eq!(log.check_producer(&longer, NOW), reused(None));
}

#[test]
fn sequences_continue_without_a_gap_and_wrap() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    assert_eq!(
        log.check_producer(&producer_batch(1, 0, 7, 1), NOW),
        ProducerCheck::Unknown {
            may_have_expired: false,
            has_capacity: true
        }
    );
    append(&mut log, &producer_batch(1, 0, 0, 3), NOW);
    let gap = ProducerCheck::OutOfOrder {
        expected: 3,
        got: 4,
    };
    assert_eq!(log.check_producer(&producer_batch(1, 0, 4, 1), NOW), gap);
    append(&mut log, &producer_batch(1, 0, 3, 1), NOW);
    // `Log::append` accepts any sequence without checking it, as a follower must for a batch that
    // is already in the leader's log.
    log.append(&producer_batch(2, 0, i32::MAX - 1, 3), LeaderEpoch(5), NOW)
        .unwrap();
    append(&mut log, &producer_batch(2, 0, 1, 2), NOW);
}

#[test]
fn an_older_epoch_is_fenced_and_a_newer_one_starts_at_zero() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    append(&mut log, &producer_batch(1, 3, 0, 2), NOW);
    let fenced = ProducerCheck::Fenced { current_epoch: 3 };
    assert_eq!(log.check_producer(&producer_batch(1, 2, 2, 1), NOW), fenced);
    let out_of_order = ProducerCheck::OutOfOrder {
        expected: 0,
        got: 2,
    };
    assert_eq!(
        log.check_producer(&producer_batch(1, 4, 2, 1), NOW),
        out_of_order
    );
    append(&mut log, &producer_batch(1, 4, 0, 1), NOW);
}

#[test]
fn the_last_sixteen_batches_are_remembered() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for sequence in 0..17 {
        append(&mut log, &producer_batch(1, 0, sequence, 1), NOW);
    }
    let check = |sequence| log.check_producer(&producer_batch(1, 0, sequence, 1), NOW);
    assert!(matches!(check(1), ProducerCheck::Duplicate(_)));
    assert!(matches!(
        check(0),
        ProducerCheck::OutOfOrder { expected: 17, .. }
    ));
}

#[test]
fn only_a_producer_idle_for_fifteen_minutes_is_evicted() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let mut now = NOW;
    for id in 0..10 {
        append(&mut log, &producer_batch(id, 0, 0, 1), now);
        now.wall_ms += MINUTE_MS;
    }
    now.wall_ms = NOW.wall_ms + 15 * MINUTE_MS - 1;
    let full = ProducerCheck::TooManyProducers { max: 10 };
    assert_eq!(log.check_producer(&producer_batch(10, 0, 0, 1), now), full);
    now.wall_ms += 1;
    append(&mut log, &producer_batch(10, 0, 0, 1), now);
    let unknown = |may_have_expired| ProducerCheck::Unknown {
        may_have_expired,
        has_capacity: false,
    };
    let check = |log: &Log, id| log.check_producer(&producer_batch(id, 0, 1, 1), now);
    assert_eq!(check(&log, 0), unknown(true));
    assert_eq!(check(&log, 11), unknown(false));
    append(&mut log, &producer_batch(1, 0, 1, 1), now);
    log.close().unwrap();
    let (log, _) = fixture.reopen(config(), true);
    assert_eq!(check(&log, 0), unknown(true), "the expiry is persisted");
    assert_eq!(check(&log, 11), unknown(false));
}

#[test]
fn the_state_is_the_same_after_a_stop_a_crash_and_a_truncation() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let mut kept = Vec::new();
    for n in 0..200 {
        if n == 150 {
            kept = producer_checks(&log);
        }
        append(
            &mut log,
            &producer_batch(i64::from(n) % 7, 0, n / 7, 1),
            NOW,
        );
    }
    let complete = producer_checks(&log);
    assert_ne!(complete, kept);
    fixture.sync(&mut log);
    assert_eq!(
        producer_checks(&fixture.reopen(config(), false).0),
        complete
    );
    log.close().unwrap();
    let (mut log, _) = fixture.reopen(config(), true);
    assert_eq!(producer_checks(&log), complete);
    log.truncate(Offset::new(150)).unwrap();
    let files = fixture.disk.files().into_iter().map(|(path, _)| path);
    let mut snapshots =
        files.filter(|path| path.extension().is_some_and(|kind| kind == "producers"));
    let later = |path: &PathBuf| path.file_stem().unwrap() > "00000000000000000150";
    assert_eq!(
        snapshots.find(later),
        None,
        "no snapshot covers truncated records"
    );
    assert_eq!(producer_checks(&log), kept);
    assert_eq!(producer_checks(&fixture.reopen(config(), false).0), kept);
}

fn producer_checks(log: &Log) -> Vec<ProducerCheck> {
    (0..7)
        .flat_map(|id| (0..30).map(move |sequence| producer_batch(id, 0, sequence, 1)))
        .map(|batch| log.check_producer(&batch, NOW))
        .collect()
}

#[test]
fn producers_whose_batches_were_deleted_are_known_after_a_power_loss() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let sent: Vec<Batch> = (0..3).map(|id| producer_batch(10 + id, 0, 0, 3)).collect();
    sent.iter().for_each(|batch| append(&mut log, batch, NOW));
    fixture.sync(&mut log);
    log.advance_start(log.end()).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
    let duplicates = |log: &Log| {
        let check = |batch: &&Batch| log.check_producer(batch, NOW);
        let is_duplicate = |check| matches!(check, ProducerCheck::Duplicate(_));
        sent.iter()
            .filter(|batch| is_duplicate(check(batch)))
            .count()
    };
    let after = |survival| {
        let disk = fixture.disk.crash(survival);
        duplicates(&Fixture::on(disk).reopen(config(), false).0)
    };
    let survivals = (0..20).map(Survival::Seeded);
    for survival in survivals.chain([Survival::Nothing]) {
        assert_eq!(after(survival), sent.len(), "{survival:?}");
    }
    // The producer snapshot is not replaced by those of later segments until they are synced.
    for at in 0..400 {
        append(&mut log, &producer_batch(1, 0, 3 * at, 3), NOW);
    }
    fixture.sync(&mut log);
    assert!(log.segment_count() > 4);
    assert_eq!(after(Survival::Nothing), sent.len());
}

/// Returns a synced log of many segments, whose first batch is the only one of its producer.
fn log_after_idle_producer(fixture: &Fixture) -> (Log, Batch) {
    let mut log = fixture.open(config());
    let early = producer_batch(1, 0, 0, 3);
    append(&mut log, &early, NOW);
    for sequence in 0..600 {
        append(&mut log, &producer_batch(2, 0, sequence, 1), NOW);
    }
    fixture.sync(&mut log);
    (log, early)
}

fn assert_known_after_power_loss(disk: &SimDisk, batch: &Batch) {
    for survival in (0..10).map(Survival::Seeded).chain([Survival::Nothing]) {
        let (log, _) = Fixture::on(disk.crash(survival)).reopen(config(), false);
        let check = log.check_producer(batch, NOW);
        assert!(
            matches!(check, ProducerCheck::Duplicate(_)),
            "{survival:?}: {check:?}"
        );
    }
}

#[test]
fn a_missing_or_torn_snapshot_is_written_before_earlier_batches_are_deleted() {
    let first = Fixture::new();
    let (_, early) = log_after_idle_producer(&first);
    for survival in (0..5).map(Survival::Seeded).chain([Survival::Nothing]) {
        for is_superseded in [false, true] {
            let fixture = Fixture::on(first.disk.crash(survival));
            let (mut log, _) = fixture.reopen(config(), false);
            let sealed = log.sealed(log.end());
            let kept = if is_superseded { 1 } else { sealed.len() - 1 };
            let job = log.advance_start(sealed[kept].base_offset).unwrap();
            job.run().unwrap();
            while log.reclaim(1).unwrap() {}
            assert_known_after_power_loss(&fixture.disk, &early);
        }
    }
}

#[test]
fn the_snapshot_at_the_durable_start_is_kept_until_the_next_start_is_durable() {
    let fixture = Fixture::new();
    let (mut log, early) = log_after_idle_producer(&fixture);
    let sealed = log.sealed(log.end());
    let job = log.advance_start(sealed[1].base_offset).unwrap();
    job.run().unwrap();
    while log.reclaim(1).unwrap() {}
    let _pending = log.advance_start(sealed[2].base_offset).unwrap();
    for sequence in 600..900 {
        append(&mut log, &producer_batch(2, 0, sequence, 1), NOW);
    }
    fixture.sync(&mut log);
    assert_known_after_power_loss(&fixture.disk, &early);
}

#[test]
fn a_segment_that_is_sealed_below_the_start_is_deleted_only_after_the_next_snapshot_is_synced() {
    let fixture = Fixture::new();
    let (mut log, _) = log_after_idle_producer(&fixture);
    let last = producer_batch(3, 0, 0, 1);
    append(&mut log, &last, NOW);
    let start = log.end();
    append(&mut log, &batch(1, 0), NOW);
    fixture.sync(&mut log);
    log.advance_start(start).unwrap().run().unwrap();
    log.truncate(start).unwrap();
    log.seal_below(start).unwrap();
    while log.reclaim(1).unwrap() {}
    fixture.sync(&mut log);
    assert_known_after_power_loss(&fixture.disk, &last);
}

#[test]
fn closing_a_log_without_records_keeps_the_synced_snapshot_at_its_start() {
    let fixture = Fixture::new();
    let (mut log, early) = log_after_idle_producer(&fixture);
    log.advance_start(log.end()).unwrap().run().unwrap();
    while log.reclaim(1).unwrap() {}
    log.close().unwrap();
    assert_known_after_power_loss(&fixture.disk, &early);
}

#[test]
fn a_snapshot_that_a_full_disk_has_rejected_is_copied_from_memory_and_written_later() {
    let fixture = Fixture::new();
    let (mut log, early) = log_after_idle_producer(&fixture);
    let full = Fault::every().on_path("producers").disk_full();
    fixture.disk.inject(full);
    let job = log.advance_start(log.end()).unwrap();
    let copied = |log: &Log| highest_producer_id(&log.view().copy_producers().unwrap());
    assert_eq!(copied(&log), Some(2), "before the start is durable");
    job.run().unwrap();
    while log.reclaim(1).unwrap() {}
    assert_eq!(copied(&log), Some(2));

    fixture.disk.clear_faults();
    append(&mut log, &batch(1, 0), NOW);
    assert_known_after_power_loss(&fixture.disk, &early);
}

#[test]
fn a_new_replica_knows_the_producers_of_records_that_it_never_receives() {
    let fixture = Fixture::new();
    let mut leader = fixture.open(config());
    let early = producer_batch(1, 0, 0, 3);
    append(&mut leader, &early, NOW);
    let later = Now {
        wall_ms: NOW.wall_ms + 2 * MINUTE_MS,
        ..NOW
    };
    for sequence in 0..600 {
        append(&mut leader, &producer_batch(2, 0, sequence, 1), later);
    }
    fixture.sync(&mut leader);
    let start = leader.sealed(leader.end())[1].base_offset;
    leader.drop_local(start).unwrap().run().unwrap();
    let producers = leader.view().copy_producers().unwrap();

    let fixture = Fixture::new();
    let mut copy = fixture.open(config());
    fixture.disk.record_snapshots();
    copy.reset_to(Offset::ZERO, start, &producers).unwrap();
    let knows = |log: &Log| {
        matches!(
            log.check_producer(&early, later),
            ProducerCheck::Duplicate(_)
        )
    };
    assert!(knows(&copy));
    let not_copied_yet = copy.check_producer(&producer_batch(2, 0, 599, 1), later);
    assert!(!matches!(not_copied_yet, ProducerCheck::Duplicate(_)));
    for (at, image) in fixture.disk.take_snapshots().iter().enumerate() {
        for seed in 0..10 {
            let (log, _) = Fixture::on(image.crash(Survival::Seeded(seed))).reopen(config(), false);
            assert_eq!(knows(&log), log.end() == start, "image {at}, seed {seed}");
        }
    }
}

#[test]
fn idle_producers_above_the_kept_count_are_freed() {
    const PRODUCERS: i64 = 2 * PRODUCERS_RETAINED_MIN as i64;
    let fixture = Fixture::new();
    let mut log = fixture.open(LogConfig {
        producers_max: PRODUCERS_MAX,
        segment_bytes: 1 << 20,
        ..config()
    });
    for id in 0..PRODUCERS {
        append(&mut log, &producer_batch(id, 0, 0, 1), NOW);
    }
    let known_after = |log: &mut Log, minutes: i64| {
        let monotonic_ms = NOW.monotonic_ms + (minutes * MINUTE_MS) as u64;
        log.expire_producers(Now {
            monotonic_ms,
            ..NOW
        });
        let check = |id| log.check_producer(&producer_batch(id, 0, 0, 1), NOW);
        let is_known = |id: &i64| matches!(check(*id), ProducerCheck::Duplicate(_));
        (0..PRODUCERS).filter(is_known).collect::<Vec<_>>()
    };
    assert_eq!(known_after(&mut log, 0).len(), PRODUCERS as usize);
    assert_eq!(known_after(&mut log, 14).len(), PRODUCERS as usize);
    append(&mut log, &producer_batch(0, 0, 1, 1), NOW);
    let kept = [0].into_iter().chain(PRODUCERS / 2 + 1..PRODUCERS);
    assert_eq!(known_after(&mut log, 15), kept.collect::<Vec<_>>());
    let may_resume = ProducerCheck::Unknown {
        may_have_expired: true,
        has_capacity: true,
    };
    assert_eq!(
        log.check_producer(&producer_batch(1, 0, 1, 1), NOW),
        may_resume
    );
}

#[test]
fn the_largest_state_fits_a_snapshot_and_does_not_depend_on_where_a_replay_starts() {
    const BATCHES_EACH: u64 = 3;
    const END: u64 = (PRODUCERS_MAX as u64 + 1_000) * BATCHES_EACH;
    let template = *producer_batch(0, 0, 0, 1).header();
    let header = |offset: u64| BatchHeader {
        base_offset: Offset::new(offset),
        // Ids descend, so that their order is not the order of eviction.
        producer: Some(identity(
            (END - offset / BATCHES_EACH) as i64,
            0,
            (offset % BATCHES_EACH) as i32,
        )),
        ..template
    };
    let complete = producers_after(None, (0..END).map(header), PRODUCERS_MAX);
    // The size consists of the frame header, the highest expired id, the producer entries, and the
    // history of their batches.
    assert_eq!(complete.len(), 16 + 11 + PRODUCERS_MAX * 39 + 200_000 * 28);
    assert!(complete.len() < 16 << 20);
    let snapshot = producers_after(None, (0..END / 2).map(header), PRODUCERS_MAX);
    let resumed = producers_after(Some(&snapshot), (END / 2..END).map(header), PRODUCERS_MAX);
    assert!(resumed == complete);
}

/// Returns the settings of a log whose broker has memory for `count` producers.
fn with_memory_for(count: usize) -> LogConfig {
    let memory = ProducerMemory::new((IDLE_PARTITION_BYTES + count * PRODUCER_BYTES) as u64);
    LogConfig {
        producers_max: PRODUCERS_MAX,
        producer_share: Some(memory.share("shop")),
        segment_bytes: 1 << 20,
        ..config()
    }
}

#[test]
fn full_memory_rejects_new_producers_until_idle_ones_expire() {
    let mut log = Fixture::new().open(with_memory_for(400));
    (0..300).for_each(|id| append(&mut log, &producer_batch(id, 0, 0, 1), NOW));
    let new = producer_batch(300, 0, 0, 1);
    for minutes in [0, 14, 15] {
        assert_eq!(
            log.check_producer(&new, NOW),
            ProducerCheck::TooManyProducers { max: 300 }
        );
        let monotonic_ms = NOW.monotonic_ms + (minutes * MINUTE_MS) as u64;
        log.expire_producers(Now {
            monotonic_ms,
            ..NOW
        });
    }
    append(&mut log, &new, NOW);
}

#[test]
fn a_log_with_more_producers_than_fit_opens_with_the_most_recent() {
    let fixture = Fixture::new();
    let mut log = fixture.open(with_memory_for(4_000));
    (0..2_000).for_each(|id| append(&mut log, &producer_batch(id, 0, 0, 1), NOW));
    fixture.sync(&mut log);
    drop(log);
    let (log, _) = fixture.reopen(with_memory_for(400), false);
    assert_eq!(
        log.producer_count(),
        (400 * PRODUCER_BYTES + IDLE_PARTITION_BYTES) * 4 / 3 / PRODUCER_BYTES
    );
    assert!(matches!(
        log.check_producer(&producer_batch(1_600, 0, 0, 1), NOW),
        ProducerCheck::Duplicate(_)
    ));
}

#[test]
fn a_restart_with_more_memory_brings_evicted_producers_back() {
    let fixture = Fixture::new();
    let mut log = fixture.open(with_memory_for(4_000));
    (0..700).for_each(|id| append(&mut log, &producer_batch(id, 0, 0, 1), NOW));
    log.close().unwrap();
    let (mut log, _) = fixture.reopen(with_memory_for(100), true);
    assert!(log.producer_count() < 700);
    fixture.start_epoch(&mut log, 5);
    append(&mut log, &producer_batch(699, 0, 1, 1), NOW);
    log.close().unwrap();
    let (log, _) = fixture.reopen(with_memory_for(4_000), true);
    assert!(matches!(
        log.check_producer(&producer_batch(0, 0, 0, 1), NOW),
        ProducerCheck::Duplicate(_)
    ));
}

#[test]
fn an_evicted_producer_waits_until_it_would_have_expired() {
    let fixture = Fixture::new();
    let mut log = fixture.open(with_memory_for(4_000));
    (0..100).for_each(|id| append(&mut log, &producer_batch(id, 0, 0, 1), NOW));
    let mut other = Fixture::new().open(with_memory_for(4_000));
    let scarce = with_memory_for(100);
    (0..200).for_each(|id| append(&mut other, &producer_batch(id, 0, 0, 1), NOW));
    other.set_config(scarce.clone());
    log.set_config(scarce);
    drop(other);
    let check = |id, minutes| {
        let wall_ms = NOW.wall_ms + minutes * MINUTE_MS;
        log.check_producer(&producer_batch(id, 0, 0, 1), Now { wall_ms, ..NOW })
    };
    assert_eq!(check(100, 0), ProducerCheck::Fresh);
    assert_eq!(check(0, 14), ProducerCheck::TooManyProducers { max: 61 });
    assert_eq!(check(0, 17), ProducerCheck::Fresh);
}

#[test]
fn neither_batches_nor_partitions_of_another_tenant_evict_an_admitted_producer() {
    let memory = ProducerMemory::new(100 * IDLE_PARTITION_BYTES as u64);
    let open = |tenant| {
        Fixture::new().open(LogConfig {
            producer_share: Some(memory.share(tenant)),
            ..with_memory_for(0)
        })
    };
    let mut bank = open("bank");
    let mut shop = open("shop");
    (0..830).for_each(|id| append(&mut bank, &producer_batch(id, 0, 0, 1), NOW));
    for sequence in 0..14 {
        (0..660).for_each(|id| append(&mut shop, &producer_batch(id, 0, sequence, 1), NOW));
    }
    append(&mut bank, &producer_batch(830, 0, 0, 1), NOW);
    let _partitions = ["shop"; 85].map(open);
    bank.expire_producers(NOW);
    shop.expire_producers(NOW);
    assert_eq!((bank.producer_count(), shop.producer_count()), (831, 660));
}

#[test]
fn full_memory_keeps_the_five_batches_that_a_kafka_client_can_retry() {
    let mut log = Fixture::new().open(with_memory_for(400));
    for sequence in 0..10 {
        (0..300).for_each(|id| append(&mut log, &producer_batch(id, 0, sequence, 1), NOW));
    }
    let is_known = |id, sequence| {
        let check = log.check_producer(&producer_batch(id, 0, sequence, 1), NOW);
        matches!(check, ProducerCheck::Duplicate(_))
    };
    assert!((0..300).all(|id| is_known(id, 5)));
    assert!(!(0..300).all(|id| is_known(id, 0)));
}

#[test]
fn new_partitions_of_a_full_tenant_leave_space_for_another() {
    let memory = ProducerMemory::new(100 * IDLE_PARTITION_BYTES as u64);
    let open = |tenant| {
        Fixture::new().open(LogConfig {
            producer_share: Some(memory.share(tenant)),
            ..with_memory_for(0)
        })
    };
    let mut bank = open("bank");
    let mut shop = open("shop");
    (0..1_600).for_each(|id| append(&mut shop, &producer_batch(id, 0, 0, 1), NOW));
    let _partitions = ["shop"; 50].map(open);
    (0..100).for_each(|id| append(&mut bank, &producer_batch(id, 0, 0, 1), NOW));
    assert_eq!(
        bank.check_producer(&producer_batch(100, 0, 0, 1), NOW),
        ProducerCheck::Fresh
    );
}

#[test]
fn a_replica_that_starts_after_damage_knows_the_earlier_producers() {
    let fixture = Fixture::new();
    let mut leader = fixture.open(config());
    let known = [1, 2].map(|id| producer_batch(id, 0, 0, 3));
    append(&mut leader, &known[0], NOW);
    leader.seal_below(Offset::MAX).unwrap();
    append(&mut leader, &known[1], NOW);
    for salt in 0..2 {
        append(&mut leader, &batch(1, salt), NOW);
    }
    fixture.sync(&mut leader);
    leader.advance_start(Offset::new(7)).unwrap().run().unwrap();
    leader.reclaim(usize::MAX).unwrap();
    // Damage the deleted batch at offset 6, and let a read find it.
    let segment = Log::dir(KEY).join(format!("{:020}.log", 3));
    let position = known[1].header().size_bytes + batch(1, 0).header().size_bytes - 1;
    fixture.disk.corrupt(&segment, position as u64, 1);
    leader.view().read_copy(Offset::new(6), 1).unwrap_err();
    let start = leader.copy_start();
    assert_eq!(start.get(), 7);

    let producers = leader.view().copy_producers().unwrap();
    let fixture = Fixture::new();
    let mut copy = fixture.open(config());
    copy.reset_to(start, start, &producers).unwrap();
    for batch in &known {
        let check = copy.check_producer(batch, NOW);
        assert!(matches!(check, ProducerCheck::Duplicate(_)), "{check:?}");
    }
}
