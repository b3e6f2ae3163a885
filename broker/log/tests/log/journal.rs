//! The journal makes appends to several partitions durable. A crash after any disk call loses no
//! confirmed record, and truncated records never reappear.

use crate::common::{Fixture, JOURNAL_LIMITS, NOW, batch_of_values, config, is_exhaustive, values};
use headwater_log::sim::{Fault, SimDisk, SimOp, Survival};
use headwater_log::{
    Journal, JournalLimits, Log, LogConfig, LogError, MarkState, MarkStore, PartitionKey, SyncJob,
};
use headwater_record::Offset;
use std::path::Path;
use std::sync::Arc;
use uuid::Uuid;

const PARTITIONS: usize = 3;

fn key(index: usize) -> PartitionKey {
    PartitionKey {
        topic: Uuid::from_u128(0x77),
        index: index as u32,
    }
}

/// The state that recovery must find: each partition's values, and how many of them are confirmed.
#[derive(Clone, Debug, Default)]
struct Expected {
    values: Vec<Vec<u64>>,
    confirmed: Vec<usize>,
    /// The partition and offset of a truncation in progress. The log may end there or at its
    /// previous end.
    truncating_to: Option<(usize, usize)>,
}

struct History {
    fixture: Fixture,
    logs: Vec<Log>,
    expected: Expected,
    crash_points: Vec<(SimDisk, Expected)>,
    next_value: u64,
    journaled_count: usize,
    checkpoint_count: usize,
    /// Whether a round with enough data bypasses the journal.
    may_bypass: bool,
    /// For each round, whether it did.
    bypasses: Vec<bool>,
}

impl History {
    fn new() -> History {
        let fixture = Fixture::new();
        fixture.disk.record_snapshots();
        let mut history = History {
            fixture,
            logs: Vec::new(),
            expected: Expected {
                values: vec![Vec::new(); PARTITIONS],
                confirmed: vec![0; PARTITIONS],
                truncating_to: None,
            },
            crash_points: Vec::new(),
            next_value: 0,
            journaled_count: 0,
            checkpoint_count: 0,
            may_bypass: false,
            bypasses: Vec::new(),
        };
        for index in 0..PARTITIONS {
            let (mut log, _) =
                Log::open(&history.fixture.env, key(index), config(), NOW, false).unwrap();
            history.fixture.start_epoch(&mut log, 5);
            history.logs.push(log);
        }
        history.collect_crash_points();
        history
    }

    fn collect_crash_points(&mut self) {
        let images = self.fixture.disk.take_snapshots();
        self.crash_points
            .extend(images.into_iter().map(|disk| (disk, self.expected.clone())));
    }

    fn append(&mut self, index: usize, batches: usize) {
        for _ in 0..batches {
            let values: Vec<u64> = (0..3).map(|n| self.next_value + n).collect();
            self.next_value += 3;
            self.expected.values[index].extend(&values);
            self.fixture
                .append(&mut self.logs[index], &batch_of_values(&values));
            self.collect_crash_points();
        }
    }

    /// Syncs all unsynced appends, as the broker's syncer does.
    fn sync_round(&mut self) {
        let jobs: Vec<SyncJob> = self.logs.iter_mut().filter_map(Log::sync_job).collect();
        let env = self.fixture.env.clone();
        let is_bypassed = self.may_bypass && env.journal.is_bypassed_by(&jobs);
        self.bypasses.push(is_bypassed);
        if is_bypassed {
            SyncJob::run_together(&Vec::from_iter(&jobs)).unwrap();
        } else {
            self.sync_small_jobs_in_journal(&jobs);
        }
        self.collect_crash_points();
        for job in &jobs {
            let index = job.key.index as usize;
            self.logs[index].synced(job.end);
            self.expected.confirmed[index] = job.end.get() as usize;
            env.marks.write(0, &[(job.key, job.end)]).unwrap();
        }
        self.collect_crash_points();
        self.checkpoint(false);
    }

    fn sync_small_jobs_in_journal(&mut self, jobs: &[SyncJob]) {
        let (small, large): (Vec<&SyncJob>, Vec<&SyncJob>) =
            jobs.iter().partition(|job| job.journal_bytes().is_some());
        large.iter().for_each(|job| job.run().unwrap());
        if self.fixture.env.journal.write(0, &small).unwrap() {
            self.journaled_count += small.len();
        } else {
            small.iter().for_each(|job| job.run().unwrap());
        }
    }

    /// Runs `count` rounds, each after appending one batch to every partition.
    fn append_and_sync_rounds(&mut self, count: usize) {
        for _ in 0..count {
            (0..PARTITIONS).for_each(|index| self.append(index, 1));
            self.sync_round();
        }
    }

    fn checkpoint(&mut self, is_overdue: bool) {
        let env = self.fixture.env.clone();
        if let Some(checkpoint) = env.journal.begin_checkpoint(0, is_overdue) {
            checkpoint.sync(0, 2).unwrap();
            checkpoint.sync(1, 2).unwrap();
            checkpoint.finish(&env.marks).unwrap();
            self.checkpoint_count += 1;
            self.collect_crash_points();
        }
    }

    fn truncate(&mut self, index: usize, end: usize) {
        let confirmed = &mut self.expected.confirmed[index];
        *confirmed = end.min(*confirmed);
        self.expected.truncating_to = Some((index, end));
        self.logs[index].truncate(Offset::new(end as u64)).unwrap();
        self.collect_crash_points();
        self.expected.truncating_to = None;
        self.expected.values[index].truncate(end);
        let epoch = self.logs[index].last_epoch().map_or(5, |epoch| epoch.0) + 1;
        self.fixture.start_epoch(&mut self.logs[index], epoch);
        self.collect_crash_points();
    }

    fn delete(&mut self, index: usize, start: u64) {
        // Reads start at the first remaining segment.
        let job = self.logs[index].advance_start(Offset::new(start)).unwrap();
        job.run().unwrap();
        while self.logs[index].reclaim(1).unwrap() {}
        self.collect_crash_points();
    }

    fn stop(&mut self) {
        for log in std::mem::take(&mut self.logs) {
            log.close().unwrap();
        }
        let env = &self.fixture.env;
        env.journal.close(0, &env.marks).unwrap();
        env.marks.sync(0).unwrap();
        self.collect_crash_points();
        for (confirmed, values) in self
            .expected
            .confirmed
            .iter_mut()
            .zip(&self.expected.values)
        {
            *confirmed = values.len();
        }
    }
}

fn mixed_history() -> History {
    let mut history = History::new();
    for round in 0..30 {
        for index in 0..PARTITIONS {
            // Each partition is idle in every fourth round. In one round, a partition gets more
            // batches than fit in a segment.
            if (round + index) % 4 != 0 {
                let batches = match (round, index) {
                    (5, 1) => 40,
                    // More batches than fit in one journal frame.
                    _ if round % 5 == 2 => 6,
                    _ => 1 + index,
                };
                history.append(index, batches);
            }
        }
        history.sync_round();
        if round == 4 {
            let end = history.expected.values[2].len() - 6;
            history.truncate(2, end);
        }
        if round == 8 {
            history.delete(1, 100);
        }
        if round == 10 {
            history.checkpoint(true);
        }
    }
    history.append(0, 1);
    history
}

/// Recovers from a crash, and returns the offsets and values of each partition.
fn recover(disk: SimDisk, state: &Expected, context: &str) -> Vec<Vec<(u64, u64)>> {
    let fixture = Fixture::on(disk);
    assert_eq!(fixture.replayed.frames_lost, 0, "{context}");
    let mut all = Vec::new();
    for (index, expected) in state.values.iter().enumerate() {
        let (log, report) = Log::open(&fixture.env, key(index), config(), NOW, false).unwrap();
        assert_eq!(report.damaged, [], "{context}, partition {index}");
        let (end, confirmed) = (log.end().get() as usize, state.confirmed[index]);
        assert!(
            confirmed <= end,
            "{context}: {index} ends at {end} before {confirmed}"
        );
        let end_max = match state.truncating_to {
            Some((truncated, to)) if truncated == index => expected.len().max(to),
            _ => expected.len(),
        };
        assert!(
            end <= end_max,
            "{context}: {index} ends at {end}, not {end_max}"
        );
        let mut found = Vec::new();
        let (view, mut from) = (log.view(), log.local_start());
        while from < view.end() {
            let slice = view.read(from, Offset::MAX, 1 << 20).unwrap();
            found.extend(values(&slice.bytes));
            from = slice.next_offset;
        }
        for (offset, value) in &found {
            assert_eq!(
                expected[*offset as usize], *value,
                "{context}: {index} at {offset}"
            );
        }
        all.push(found);
    }
    all
}

#[test]
fn no_crash_loses_confirmed_records_or_revives_truncated_ones() {
    let mut history = mixed_history();
    history.stop();
    assert!(
        history.journaled_count > 20,
        "{} runs went through the journal",
        history.journaled_count
    );
    assert!(
        history.checkpoint_count > 3,
        "{} checkpoints",
        history.checkpoint_count
    );
    recover_at_crash_points(&history);
}

#[test]
fn no_crash_loses_records_while_rounds_alternate_between_journal_and_segments() {
    let mut history = History::new();
    history.may_bypass = true;
    for round in 0..24 {
        let batches = if round % 4 >= 2 { 4 } else { 1 };
        (0..PARTITIONS).for_each(|index| history.append(index, batches));
        history.sync_round();
        // Cut into records that the journal still holds, and into ones that it never held.
        if round == 6 || round == 12 {
            let end = history.expected.values[2].len() - 15;
            history.truncate(2, end);
        }
    }
    history.stop();
    for change in [[false, true], [true, false], [true, true]] {
        let count = history.bypasses.windows(2).filter(|it| *it == change);
        assert!(count.count() >= 2, "{change:?} in {:?}", history.bypasses);
    }
    recover_at_crash_points(&history);
}

#[test]
fn only_a_round_with_much_data_for_few_segments_bypasses_the_journal() {
    let is_bypassed = |partitions: usize, records: u64| {
        let fixture = Fixture::new();
        let config = LogConfig {
            segment_bytes: 1 << 20,
            ..config()
        };
        let job = |index| {
            let opened = Log::open(&fixture.env, key(index), config.clone(), NOW, false);
            let (mut log, _) = opened.unwrap();
            fixture.start_epoch(&mut log, 5);
            fixture.append(&mut log, &batch_of_values(&[0]));
            fixture.sync(&mut log);
            fixture.append(&mut log, &batch_of_values(&Vec::from_iter(0..records)));
            log.sync_job().unwrap()
        };
        let jobs = Vec::from_iter((0..partitions).map(job));
        fixture.env.journal.is_bypassed_by(&jobs)
    };
    assert!(is_bypassed(1, 100));
    assert!(is_bypassed(8, 100));
    assert!(!is_bypassed(9, 100), "too many segments");
    assert!(!is_bypassed(8, 1), "too little data");
}

fn recover_at_crash_points(history: &History) {
    let step = if is_exhaustive() { 1 } else { 7 };
    let mut replayed = 0;
    for (at, (disk, state)) in history.crash_points.iter().enumerate().step_by(step) {
        let survivals = [
            Survival::Nothing,
            Survival::Everything,
            Survival::Seeded(at as u64),
        ];
        for survival in survivals {
            let context = format!("image {at}, {survival:?}");
            let crashed = disk.crash(survival);
            let first = recover(crashed.snapshot(), state, &context);
            replayed += Fixture::on(crashed.snapshot()).replayed.frames_replayed;
            // Crash again during the replay. A second replay gives the same result.
            let second = crashed.snapshot();
            second.record_snapshots();
            let shared: Arc<dyn headwater_log::Disk> = Arc::new(second.clone());
            let marks = MarkStore::open(Arc::clone(&shared), 1).unwrap();
            Journal::open(shared, &marks, 1, JOURNAL_LIMITS, 8).unwrap();
            let images = second.take_snapshots();
            let pick = if is_exhaustive() { usize::MAX } else { 4 };
            for (n, image) in images.iter().rev().take(pick).enumerate() {
                let context = format!("{context}, call {n} from the end of the replay");
                let after = recover(image.crash(survival), state, &context);
                assert_eq!(after.len(), first.len());
            }
        }
    }
    assert!(replayed > 0, "at least one crash needed a journal replay");
}

#[test]
fn a_clean_shutdown_leaves_nothing_to_replay() {
    let mut history = mixed_history();
    history.stop();
    let disk = history.fixture.disk.crash(Survival::Nothing);
    assert_eq!(Fixture::on(disk).replayed, Default::default());
}

#[test]
fn a_damaged_frame_is_reported_and_loses_only_its_own_records() {
    let mut history = History::new();
    history.append_and_sync_rounds(6);
    let path = Path::new("journal/shard-0-0");
    // The first round synced the segment files directly, because their directory entries were not
    // yet durable. Corrupt the second frame.
    let disk = history.fixture.disk.crash(Survival::Nothing);
    let bytes = disk.read(path).unwrap();
    let frames: Vec<usize> = (64..bytes.len() - 64)
        .step_by(64)
        .filter(|at| bytes.get(at + 4..at + 7) == Some(b"HWJ"))
        .collect();
    assert_eq!(frames.len(), 5);
    assert!(!Journal::has_lost_frames(&disk).unwrap());
    disk.corrupt(path, frames[1] as u64 + 100, 3);
    assert!(Journal::has_lost_frames(&disk).unwrap());
    let fixture = Fixture::on(disk);
    assert_eq!(
        (
            fixture.replayed.frames_replayed,
            fixture.replayed.frames_lost
        ),
        (4, 1)
    );
    for index in 0..PARTITIONS {
        let (log, report) = Log::open(&fixture.env, key(index), config(), NOW, false).unwrap();
        assert_eq!(log.end().get(), 18);
        assert_eq!(report.damaged, [Offset::new(6)..Offset::new(9)], "{index}");
    }
}

#[test]
fn a_block_with_a_damaged_first_header_is_read_using_the_second() {
    let mut history = History::new();
    history.append_and_sync_rounds(3);
    let disk = history.fixture.disk.crash(Survival::Nothing);
    disk.corrupt(Path::new("journal/shard-0-0"), 9, 1);
    disk.corrupt(Path::new("journal/shard-0-1"), 9, 1);
    let found = recover(disk, &history.expected, "both first headers");
    assert!(found.iter().all(|values| values.len() == 9));
}

#[test]
fn records_that_look_like_journal_frames_are_not_replayed() {
    let mut history = History::new();
    history.append_and_sync_rounds(2);
    let disk = history.fixture.disk.crash(Survival::Nothing);
    let path = Path::new("journal/shard-0-0");
    let mut bytes = disk.read(path).unwrap();
    // Plant a frame from another journal after a torn frame. If it were accepted, it would mark all
    // earlier frames as obsolete.
    let frame = bytes[64..128].to_vec();
    bytes[2048..2112].copy_from_slice(&frame);
    bytes[2048 + 16..2048 + 24].copy_from_slice(&u64::MAX.to_le_bytes());
    bytes[2048 + 32] ^= 1;
    let crc = crc32c::crc32c(&bytes[2048 + 4..2048 + 64]);
    bytes[2048..2052].copy_from_slice(&crc.to_le_bytes());
    disk.put(path, &bytes);
    let found = recover(disk, &history.expected, "a frame of another journal");
    assert!(found.iter().all(|values| values.len() == 6));
}

#[test]
fn a_journal_accepts_no_more_work_after_a_failed_sync() {
    let mut history = History::new();
    history.append_and_sync_rounds(2);
    let fault = history
        .fixture
        .disk
        .inject(Fault::once(SimOp::Sync).on_path("journal"));
    history.append(0, 1);
    let job = history.logs[0].sync_job().unwrap();
    let env = &history.fixture.env;
    assert!(matches!(
        env.journal.write(0, &[&job]),
        Err(LogError::Io { .. })
    ));
    assert_eq!(history.fixture.disk.trigger_count(fault), 1);
    history.fixture.disk.clear_faults();
    assert!(matches!(
        env.journal.write(0, &[&job]),
        Err(LogError::Failed)
    ));
    assert!(env.journal.begin_checkpoint(0, true).is_none());
    assert!(matches!(
        env.journal.close(0, &env.marks),
        Err(LogError::Failed)
    ));
}

#[test]
fn a_block_is_not_reused_before_its_checkpoint_is_done() {
    let mut history = History::new();
    let env = history.fixture.env.clone();
    history.append_and_sync_rounds(1);
    let mut checkpoint = None;
    let mut written = 0;
    loop {
        history.append(0, 1);
        let job = history.logs[0].sync_job().unwrap();
        let is_written = env.journal.write(0, &[&job]).unwrap();
        if !is_written {
            job.run().unwrap();
        }
        history.logs[0].synced(job.end);
        env.marks.write(0, &[(job.key, job.end)]).unwrap();
        checkpoint = checkpoint.or_else(|| env.journal.begin_checkpoint(0, false));
        written += 1;
        if !is_written {
            break;
        }
    }
    assert!(written > 20, "both blocks are full, after {written}");
    let disk = history.fixture.disk.crash(Survival::Nothing);
    assert_eq!(Fixture::on(disk).replayed.frames_replayed, written - 1);

    let checkpoint = checkpoint.unwrap();
    checkpoint.sync(0, 1).unwrap();
    checkpoint.finish(&env.marks).unwrap();
    let marked = Fixture::on(history.fixture.disk.crash(Survival::Nothing));
    history.append(0, 1);
    let job = history.logs[0].sync_job().unwrap();
    assert!(
        env.journal.write(0, &[&job]).unwrap(),
        "the block is free again"
    );
    let disk = history.fixture.disk.crash(Survival::Nothing);
    let fixture = Fixture::on(disk);
    assert!(fixture.replayed.frames_replayed < written && fixture.replayed.frames_lost == 0);
    assert!(marked.replayed.frames_lost == 0);
}

#[test]
fn a_checkpoint_syncs_the_marks_of_what_it_frees() {
    let mut history = History::new();
    for _ in 0..3 {
        history.append(0, 1);
        history.sync_round();
    }
    history.checkpoint(true);
    // The next frame marks the earlier ones as obsolete.
    history.append(1, 1);
    history.sync_round();
    history.append(1, 1);
    history.sync_round();
    let fixture = Fixture::on(history.fixture.disk.crash(Survival::Nothing));
    let synced_end = Offset::new(9);
    assert_eq!(
        fixture.env.marks.get(key(0)),
        MarkState::Valid { synced_end }
    );
    assert_eq!(fixture.replayed.frames_replayed, 1);
}

#[test]
fn an_abandoned_checkpoint_fails_the_journal() {
    let mut history = History::new();
    for _ in 0..2 {
        history.append(0, 1);
        history.sync_round();
    }
    let env = &history.fixture.env;
    drop(env.journal.begin_checkpoint(0, true).unwrap());
    history.logs[0].truncate(Offset::new(3)).unwrap_err();
    assert!(matches!(
        env.journal.close(0, &env.marks),
        Err(LogError::Failed)
    ));
}

#[test]
fn without_space_for_the_journal_the_files_are_synced() {
    let mut history = History::new();
    history.append_and_sync_rounds(1);
    history.fixture.disk.set_capacity(8 * 4096);
    history.append(0, 1);
    let job = history.logs[0].sync_job().unwrap();
    assert!(!history.fixture.env.journal.write(0, &[&job]).unwrap());
    job.run().unwrap();
    history.fixture.disk.set_capacity(1 << 30);
    history.logs[0].synced(job.end);
    history.append(0, 1);
    let job = history.logs[0].sync_job().unwrap();
    assert!(history.fixture.env.journal.write(0, &[&job]).unwrap());
}

#[test]
fn a_journal_of_a_newer_release_is_rejected() {
    let disk = SimDisk::new(3);
    let mut header = headwater_log::frame(*b"HWJB", &9_u64.to_le_bytes());
    header[4] = 2;
    header.resize(4096, 0);
    disk.put(Path::new("journal/shard-0-0"), &header);
    let shared: Arc<dyn headwater_log::Disk> = Arc::new(disk);
    let marks = MarkStore::open(Arc::clone(&shared), 1).unwrap();
    let error = Journal::open(shared, &marks, 1, JOURNAL_LIMITS, 8)
        .err()
        .unwrap();
    assert!(error.to_string().contains("version 2"), "{error}");
}

#[test]
fn a_segment_created_during_a_sync_has_its_name_synced_before_it_is_journaled() {
    let fixture = Fixture::new();
    let small = LogConfig {
        segment_bytes: 1,
        ..config()
    };
    let mut log = fixture.open(small.clone());
    fixture.append(&mut log, &batch_of_values(&[0]));
    for confirmed in 1..6 {
        let job = log.sync_job().unwrap();
        let journaled =
            job.journal_bytes().is_some() && fixture.env.journal.write(0, &[&job]).unwrap();
        if !journaled {
            job.run().unwrap();
        }
        // This append starts a new segment after the sync has run, but before the log is told that
        // the sync has completed.
        fixture.append(&mut log, &batch_of_values(&[confirmed]));
        log.synced(job.end);
        fixture.env.marks.write(0, &[(job.key, job.end)]).unwrap();
        let crashed = Fixture::on(fixture.disk.crash(Survival::Nothing));
        let (log, report) = crashed.reopen(small.clone(), false);
        assert_eq!(report.damaged, [], "{confirmed}");
        assert!(log.end() >= Offset::new(confirmed), "{confirmed}");
    }
}

#[test]
fn checkpointed_frames_do_not_revive_records_that_are_truncated_later() {
    let mut history = History::new();
    for _ in 0..3 {
        history.append(0, 1);
        history.sync_round();
    }
    // No frame on the disk marks the earlier frames as obsolete yet.
    history.checkpoint(true);
    history.truncate(0, 3);
    let disk = history.fixture.disk.crash(Survival::Nothing);
    let found = recover(disk, &history.expected, "truncated after a checkpoint");
    assert_eq!(found[0], [(0, 0), (1, 1), (2, 2)]);
}

#[test]
fn the_number_of_segments_awaiting_a_checkpoint_is_limited() {
    let fixture = Fixture::new();
    let open_log = |index| {
        let opened = Log::open(&fixture.env, key(index), config(), NOW, false);
        let (mut log, _) = opened.unwrap();
        fixture.start_epoch(&mut log, 5);
        // Sync once first, so that the new files' directory entries are durable and later appends
        // can be journaled.
        fixture.append(&mut log, &batch_of_values(&[0]));
        fixture.sync(&mut log);
        fixture.append(&mut log, &batch_of_values(&[1]));
        log
    };
    let mut logs: Vec<Log> = (0..5).map(open_log).collect();
    let jobs: Vec<SyncJob> = logs.iter_mut().filter_map(Log::sync_job).collect();
    let jobs: Vec<&SyncJob> = jobs.iter().collect();
    let disk: Arc<dyn headwater_log::Disk> = Arc::new(fixture.disk.clone());
    let limits = JournalLimits {
        block_bytes: 1 << 16,
        files_max: 4,
        ..JournalLimits::SMALL
    };
    let (journal, _) = Journal::open(disk, &fixture.env.marks, 1, limits, 9).unwrap();
    let journal = Arc::new(journal);
    assert!(
        !journal.write(0, &jobs).unwrap(),
        "one segment above the limit"
    );
    assert!(journal.write(0, &jobs[..1]).unwrap());
    assert!(journal.begin_checkpoint(0, false).is_none());
    assert!(journal.write(0, &jobs[..2]).unwrap());
    let checkpoint = journal.begin_checkpoint(0, false).unwrap();
    // Segments that the checkpoint is syncing no longer count.
    assert!(journal.write(0, &jobs[2..]).unwrap());
    checkpoint.sync(0, 1).unwrap();
    checkpoint.finish(&fixture.env.marks).unwrap();
}

#[test]
fn checkpoints_start_early_and_a_slow_one_leaves_a_whole_block() {
    let fixture = Fixture::new();
    let (mut log, _) = Log::open(&fixture.env, key(0), config(), NOW, false).unwrap();
    fixture.start_epoch(&mut log, 5);
    fixture.append(&mut log, &batch_of_values(&[0]));
    fixture.sync(&mut log);
    fixture.append(&mut log, &batch_of_values(&[1]));
    let job = log.sync_job().unwrap();
    let limits = JournalLimits {
        block_bytes: 1 << 16,
        ..JOURNAL_LIMITS
    };
    let disk = Arc::new(fixture.disk.clone());
    let journal = Arc::new(
        Journal::open(disk, &fixture.env.marks, 1, limits, 9)
            .unwrap()
            .0,
    );
    let write = || journal.write(0, &[&job]).unwrap();
    let write_until_checkpoint = || {
        let mut written = (1..).take_while(|_| write());
        written
            .find_map(|frames| Some((frames, journal.begin_checkpoint(0, false)?)))
            .unwrap()
    };

    let (early, checkpoint) = write_until_checkpoint();
    let whole = (0..1_000).take_while(|_| write()).count();
    assert!(
        early > 5 && (20 * early..1_000).contains(&whole),
        "{early} and {whole} frames"
    );
    checkpoint.sync(0, 1).unwrap();
    checkpoint.finish(&fixture.env.marks).unwrap();
    assert!(write());
}
