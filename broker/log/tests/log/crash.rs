//! Runs a history that uses every log operation, and simulates a crash after each of its disk calls
//! and again during each recovery.

use crate::common::{Fixture, KEY, NOW, batch_of_values, config, is_exhaustive, values};
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{Log, Now};
use headwater_record::{LeaderEpoch, Offset};
use std::collections::BTreeSet;

/// The guarantees that must hold after a crash at this moment.
#[derive(Clone, Debug, Default)]
struct Guarantees {
    /// All records below this offset must be present.
    synced: u64,
    /// No record was ever appended at or above this offset.
    end_max: u64,
    start_min: u64,
    start_max: u64,
    local_min: u64,
    local_max: u64,
    /// The values that each offset may hold. There can be several while a truncation is in
    /// progress.
    values: Vec<BTreeSet<u64>>,
}

struct History {
    fixture: Fixture,
    log: Option<Log>,
    guarantees: Guarantees,
    /// A snapshot of the disk after each disk call, with the guarantees that hold throughout that
    /// call.
    disk_snapshots: Vec<(SimDisk, Guarantees)>,
    now: Now,
    next_value: u64,
}

impl History {
    fn new() -> History {
        let fixture = Fixture::new();
        fixture.disk.record_snapshots();
        let log = Log::open(&fixture.env, KEY, config(), NOW, false)
            .unwrap()
            .0;
        let mut history = History {
            fixture,
            log: Some(log),
            guarantees: Guarantees::default(),
            disk_snapshots: Vec::new(),
            now: NOW,
            next_value: 0,
        };
        history.collect_snapshots();
        history
    }

    fn log(&mut self) -> &mut Log {
        self.log.as_mut().unwrap()
    }

    /// Collects the disk snapshots of the last operation, with the guarantees that held during it.
    fn collect_snapshots(&mut self) {
        let images = self.fixture.disk.take_snapshots();
        let with_guarantees = images
            .into_iter()
            .map(|disk| (disk, self.guarantees.clone()));
        self.disk_snapshots.extend(with_guarantees);
    }

    fn start_epoch(&mut self, epoch: u32) {
        let log = self.log.as_mut().unwrap();
        self.fixture.start_epoch(log, epoch);
        self.collect_snapshots();
    }

    fn append(&mut self, batches: usize) {
        for _ in 0..batches {
            let values: Vec<u64> = (0..3).map(|n| self.next_value + n).collect();
            self.next_value += 3;
            self.now.wall_ms += 30_000;
            let end = self.log().end().get() as usize;
            self.guarantees.values.resize(end + 3, BTreeSet::new());
            for (at, value) in values.iter().enumerate() {
                self.guarantees.values[end + at].insert(*value);
            }
            self.guarantees.end_max = self.guarantees.end_max.max(end as u64 + 3);
            let (epoch, now) = (self.log().last_epoch().unwrap(), self.now);
            self.log()
                .append(&batch_of_values(&values), epoch, now)
                .unwrap();
            self.collect_snapshots();
        }
    }

    fn sync(&mut self) {
        let log = self.log.as_mut().unwrap();
        self.fixture.sync(log);
        let end = log.end().get();
        self.collect_snapshots();
        self.guarantees.synced = end;
    }

    fn truncate(&mut self, end: u64) {
        self.guarantees.synced = self.guarantees.synced.min(end);
        self.log().truncate(Offset::new(end)).unwrap();
        self.collect_snapshots();
        self.guarantees.values.truncate(end as usize);
        self.guarantees.end_max = end;
    }

    fn delete_before(&mut self, start: u64) {
        self.guarantees.start_max = start;
        self.guarantees.local_max = self.guarantees.local_max.max(start);
        let job = self.log().advance_start(Offset::new(start)).unwrap();
        job.run().unwrap();
        self.collect_snapshots();
        self.guarantees.start_min = start;
        self.guarantees.local_min = self.guarantees.local_min.max(start);
        while self.log().reclaim(1).unwrap() {}
        self.collect_snapshots();
    }

    /// Drops the local copies of all sealed segments below `to`, as if they were tiered.
    fn drop_local(&mut self, to: u64) {
        let job = self.log().drop_local(Offset::new(to)).unwrap();
        self.guarantees.local_max = job.local_start.get();
        // Nothing may be reclaimed before the job has run.
        self.log().reclaim(usize::MAX).unwrap();
        self.collect_snapshots();
        job.run().unwrap();
        self.collect_snapshots();
        self.guarantees.local_min = job.local_start.get();
        while self.log().reclaim(1).unwrap() {}
        self.collect_snapshots();
    }

    fn close_and_reopen(&mut self) {
        let end = self.log().end().get();
        self.log.take().unwrap().close().unwrap();
        self.collect_snapshots();
        self.guarantees.synced = end;
        let (log, report) = Log::open(&self.fixture.env, KEY, config(), self.now, true).unwrap();
        assert_eq!(report.scanned_bytes, 0);
        self.log = Some(log);
        self.collect_snapshots();
    }

    /// Runs every log operation, and returns the disk snapshot after each disk call.
    fn run_all_operations() -> Vec<(SimDisk, Guarantees)> {
        let mut history = History::new();
        history.start_epoch(1);
        history.append(20);
        history.sync();
        history.append(45);
        history.start_epoch(3);
        history.append(8);
        history.sync();
        history.append(5);
        let end = history.log().end().get();
        history.truncate(end - 12);
        history.start_epoch(4);
        history.append(3);
        history.truncate(90);
        history.start_epoch(6);
        history.append(30);
        history.sync();
        history.delete_before(100);
        history.append(3);
        history.close_and_reopen();
        history.start_epoch(7);
        history.append(50);
        history.sync();
        history.delete_before(210);
        history.append(1);
        history.close_and_reopen();
        history.start_epoch(8);
        history.append(60);
        history.sync();
        history.drop_local(330);
        history.append(4);
        history.delete_before(300);
        history.close_and_reopen();
        history.start_epoch(9);
        history.append(60);
        history.sync();
        history.drop_local(u64::MAX);
        let end = history.log().end().get();
        history.truncate(end - 6);
        history.start_epoch(10);
        history.append(2);
        history.delete_before(end - 10);
        history.close_and_reopen();
        history.disk_snapshots
    }
}

fn check(disk: SimDisk, guarantees: &Guarantees, clean: bool, context: &str) -> Log {
    let fixture = Fixture::on(disk);
    let (mut log, report) = Log::open(&fixture.env, KEY, config(), NOW, clean).unwrap();
    assert_eq!(report.damaged, [], "{context}: {report:?}");
    assert!(
        !report.epochs_rebuilt && !report.mark_lost && !report.start_lost,
        "{context}"
    );
    let (start, end) = (log.log_start().get(), log.end().get());
    assert!(
        guarantees.start_min <= start && start <= guarantees.start_max,
        "{context}: start {start}"
    );
    assert!(
        guarantees.synced <= end && end <= guarantees.end_max,
        "{context}: end {end}, {guarantees:?}"
    );
    let local = log.local_start().get();
    assert!(
        guarantees.local_min.max(start) <= local && local <= guarantees.local_max,
        "{context}: local start {local}, {guarantees:?}"
    );
    assert_eq!(log.synced_end(), log.end());
    check_values(&log, guarantees, context);
    // The log accepts appends and can be synced again.
    let epoch = LeaderEpoch(100);
    log.begin_epoch(epoch).run().unwrap();
    log.epoch_begun(epoch);
    log.append(&batch_of_values(&[999_999]), epoch, NOW)
        .unwrap();
    fixture.sync(&mut log);
    assert_eq!(log.end().get(), end + 1);
    log
}

fn check_values(log: &Log, guarantees: &Guarantees, context: &str) {
    let view = log.view();
    let mut next = view.local_start().get();
    while next < view.end().get() {
        let slice = view.read(Offset::new(next), Offset::MAX, 5_000).unwrap();
        for (offset, value) in values(&slice.bytes) {
            if offset < next {
                continue;
            }
            assert_eq!(offset, next, "{context}: not dense");
            let allowed = &guarantees.values[offset as usize];
            assert!(
                allowed.contains(&value),
                "{context}: phantom {value} at {offset}"
            );
            next += 1;
        }
        assert_eq!(slice.next_offset.get(), next);
    }
}

fn survivals(seeds: u64) -> impl Iterator<Item = Survival> {
    let seeded = (0..seeds).map(Survival::Seeded);
    [Survival::Nothing, Survival::Everything]
        .into_iter()
        .chain(seeded)
}

#[test]
fn power_loss_after_any_call_keeps_synced_records_and_invents_none() {
    let images = History::run_all_operations();
    assert!(images.len() > 300, "{} images", images.len());
    let (stride, seeds) = if is_exhaustive() { (1, 40) } else { (3, 2) };
    for (at, (disk, guarantees)) in images.iter().enumerate().step_by(stride) {
        for survival in survivals(seeds) {
            let context = format!("image {at}, {survival:?}");
            check(disk.crash(survival), guarantees, false, &context);
        }
    }
}

#[test]
fn power_loss_during_recovery_loses_nothing_more() {
    let images = History::run_all_operations();
    let (stride, seeds) = if is_exhaustive() { (3, 3) } else { (41, 1) };
    for (at, (disk, guarantees)) in images.iter().enumerate().step_by(stride) {
        // A killed process leaves its unsynced writes in the page cache.
        let killed = [("killed".to_owned(), disk.snapshot())];
        let lost = survivals(seeds).map(|survival| (format!("{survival:?}"), disk.crash(survival)));
        for (survival, crashed) in killed.into_iter().chain(lost) {
            crashed.record_snapshots();
            let fixture = Fixture::on(crashed.clone());
            let (log, _) = Log::open(&fixture.env, KEY, config(), NOW, false).unwrap();
            let recovered_end = log.end().get();
            let mut recovery_images = crashed.take_snapshots();
            recovery_images.push(crashed);
            let last = recovery_images.len() - 1;
            for (call, disk) in recovery_images.into_iter().enumerate() {
                let context = format!("image {at}, {survival}, recovery call {call}");
                // Records that recovery reported as synced must survive.
                let mut guarantees = guarantees.clone();
                if call == last {
                    guarantees.synced = recovered_end;
                }
                check(
                    disk.crash(Survival::Seeded(call as u64)),
                    &guarantees,
                    false,
                    &context,
                );
            }
        }
    }
}

#[test]
fn synced_records_survive_after_an_earlier_clean_close_of_the_empty_log() {
    let fixture = Fixture::new();
    fixture.reopen(config(), false).0.close().unwrap();
    let (mut log, _) = fixture.reopen(config(), true);
    fixture.start_epoch(&mut log, 5);
    fixture.append(&mut log, &batch_of_values(&[1, 2, 3]));
    fixture.sync(&mut log);
    let after = Fixture::on(fixture.disk.crash(Survival::Nothing));
    let (log, report) = after.reopen(config(), false);
    assert_eq!((log.end(), report.damaged), (Offset::new(3), Vec::new()));
}
