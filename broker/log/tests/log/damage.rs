//! A bit flip and a truncation at every byte of the last 64 KiB of every file.
//!
//! Below the sync mark, exactly the damaged range is lost. Above it, the log ends early and reports
//! that. Damage to derived files changes no result.
//!
//! `HEADWATER_EXHAUSTIVE=1` tests every byte instead of a sample.

use crate::common::{
    Fixture, KEY, NOW, batch_of, batch_of_values, config, is_exhaustive, offsets, values,
};
use headwater_log::planted::{self, Bug};
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{Log, LogConfig, LogError, Now, ProducerCheck, RecoveryReport};
use headwater_record::{
    Batch, BatchBuilder, BatchHeader, Compression, LeaderEpoch, Offset, ProducerIdentity, Record,
};
use std::ops::Range;
use std::path::{Path, PathBuf};

const TAIL_BYTES: u64 = 64 * 1024;

/// The time at which the damaged log is opened, after the last append.
const AFTER: Now = Now {
    monotonic_ms: 1_000,
    wall_ms: NOW.wall_ms + 820 * 20_000,
};

/// The location of one batch in the undamaged log.
#[derive(Clone, Debug)]
struct BatchLocation {
    file: PathBuf,
    bytes: Range<u64>,
    offsets: Range<u64>,
}

struct Scenario {
    disk: SimDisk,
    config: LogConfig,
    batches: Vec<BatchLocation>,
    /// Indexed by offset.
    values: Vec<u64>,
    log_start: u64,
    sync_mark: u64,
    end: u64,
}

#[derive(Clone, Copy, Debug)]
enum Damage {
    Flip(u64, u8),
    Truncate(u64),
}

/// The result of reading a log: values by offset, and lost ranges.
#[derive(Debug, PartialEq, Eq)]
struct ReadResult {
    values: Vec<(u64, u64)>,
    lost: Vec<Range<u64>>,
}

impl Scenario {
    /// Builds four segments, the last larger than 64 KiB, with three epochs, two producers and a
    /// log start inside a batch. If `has_unsynced_tail` is set, the last ten batches are not
    /// synced.
    fn new(has_unsynced_tail: bool, closed: bool) -> Scenario {
        let fixture = Fixture::new();
        let mut settings = config();
        settings.segment_bytes = 6_000;
        settings.segment_ms = u64::MAX;
        settings.index_interval_bytes = 1_000;
        let mut log = fixture.open(settings.clone());
        let mut all = Vec::new();
        let mut now = NOW;
        let mut sequence = 0;
        let mut mark = 0;
        for n in 0..820_u64 {
            now.wall_ms += 20_000;
            now.monotonic_ms += 20_000;
            if n == 100 || n == 400 {
                fixture.start_epoch(&mut log, 6 + n as u32);
            }
            if n == 200 {
                settings.segment_bytes = 1 << 20;
                log.set_config(settings.clone());
            }
            if n == 810 {
                fixture.sync(&mut log);
                mark = log.end().get();
            }
            let values: Vec<u64> = (0..n % 4 + 1).map(|i| n * 10 + i).collect();
            let batch = match n % 3 {
                0 => {
                    let producer = ProducerIdentity {
                        id: 77,
                        epoch: 2,
                        base_sequence: sequence,
                    };
                    sequence += values.len() as i32;
                    batch_of_values(&values).produced_by(producer)
                }
                _ => batch_of_values(&values),
            };
            let epoch = log.last_epoch().unwrap();
            log.append(&batch, epoch, now).unwrap();
            all.extend(values);
        }
        let log_start = 5;
        log.advance_start(Offset::new(log_start))
            .unwrap()
            .run()
            .unwrap();
        if !has_unsynced_tail {
            fixture.sync(&mut log);
            mark = log.end().get();
        }
        let end = log.end().get();
        if closed {
            log.close().unwrap();
        }
        let disk = fixture.disk.crash(Survival::Everything);
        Scenario {
            batches: batch_locations(&disk),
            disk,
            config: settings,
            values: all,
            log_start,
            sync_mark: mark,
            end,
        }
    }

    fn files(&self, wanted: impl Fn(&str) -> bool) -> Vec<(PathBuf, u64)> {
        self.disk
            .files()
            .into_iter()
            .map(|(path, bytes)| (path, bytes.len() as u64))
            .filter(|(path, _)| wanted(path.to_str().unwrap()))
            .collect()
    }

    /// Runs `check` for a flip and a truncation at every byte of the file's tail, or at a sample.
    fn damage_each(&self, file: &Path, len: u64, sample: u64, check: impl Fn(&SimDisk, Damage)) {
        let first = len.saturating_sub(TAIL_BYTES);
        let stride = if is_exhaustive() {
            1
        } else {
            // Odd, so that every bit position is covered.
            ((len - first) / sample) | 1
        };
        for byte in (first..len).step_by(stride as usize) {
            let flip = Damage::Flip(byte, (byte / stride % 8) as u8);
            for damage in [flip, Damage::Truncate(byte)] {
                let disk = self.disk.snapshot();
                match damage {
                    Damage::Flip(byte, bit) => disk.corrupt(file, byte, bit),
                    Damage::Truncate(len) => disk.truncate(file, len),
                }
                check(&disk, damage);
            }
        }
    }

    fn open(&self, disk: &SimDisk, clean: bool) -> (Log, RecoveryReport) {
        Log::open(
            &Fixture::on(disk.clone()).env,
            KEY,
            self.config.clone(),
            AFTER,
            clean,
        )
        .unwrap()
    }

    /// The expected read result when these ranges are lost and the log ends at `end`.
    fn expected(&self, lost: &[Range<u64>], end: u64) -> ReadResult {
        let offsets = self.log_start..end;
        let is_lost = |offset: &u64| lost.iter().any(|range| range.contains(offset));
        let alive = offsets.filter(|offset| !is_lost(offset));
        ReadResult {
            values: alive
                .map(|offset| (offset, self.values[offset as usize]))
                .collect(),
            lost: lost.to_vec(),
        }
    }

    fn batch_at(&self, file: &Path, byte: u64) -> &BatchLocation {
        self.batches
            .iter()
            .find(|batch| batch.file == *file && batch.bytes.contains(&byte))
            .unwrap()
    }

    /// Base offset of the segment after `file`.
    fn next_base(&self, file: &Path) -> Option<u64> {
        let mut later = self.batches.iter().filter(|batch| batch.file > *file);
        later.next().map(|batch| batch.offsets.start)
    }
}

fn batch_locations(disk: &SimDisk) -> Vec<BatchLocation> {
    let mut batches = Vec::new();
    for (file, bytes) in disk.files() {
        if file.extension().is_none_or(|extension| extension != "log") {
            continue;
        }
        let mut at = 0;
        while at < bytes.len() {
            let header = BatchHeader::decode(&bytes[at..]).unwrap();
            batches.push(BatchLocation {
                file: file.clone(),
                bytes: at as u64..(at + header.size_bytes) as u64,
                offsets: header.base_offset.get()..header.end_offset().get(),
            });
            at += header.size_bytes;
        }
    }
    batches
}

/// Reads the whole log, skipping lost ranges.
fn read_all(log: &Log) -> ReadResult {
    let view = log.view();
    let mut result = ReadResult {
        values: Vec::new(),
        lost: Vec::new(),
    };
    let mut from = view.log_start();
    while from < view.end() {
        match view.read(from, Offset::MAX, 8_000) {
            Ok(slice) => {
                assert!(slice.next_offset > from);
                let read = values(&slice.bytes).into_iter();
                result
                    .values
                    .extend(read.filter(|&(offset, _)| offset >= from.get()));
                from = slice.next_offset;
            }
            Err(LogError::DataLoss { range }) => {
                assert!(range.contains(&from), "read from {from}, lost {range:?}");
                result.lost.push(range.start.get()..range.end.get());
                from = range.end;
            }
            Err(error) => panic!("{error}"),
        }
    }
    result
}

fn is_segment(path: &str) -> bool {
    path.ends_with(".log")
}

#[test]
fn damage_below_the_mark_loses_exactly_what_it_hit() {
    let scenario = Scenario::new(false, true);
    for (file, len) in scenario.files(is_segment) {
        scenario.damage_each(&file, len, 25, |disk, damage| {
            for clean in [true, false] {
                let context = format!("{} {damage:?} clean {clean}", file.display());
                let (log, report) = scenario.open(disk, clean);
                let lost = match damage {
                    Damage::Flip(byte, _) => scenario.batch_at(&file, byte).offsets.clone(),
                    Damage::Truncate(len) => {
                        let end = scenario.next_base(&file).unwrap_or(scenario.end);
                        scenario.batch_at(&file, len).offsets.start..end
                    }
                };
                let lost = lost.start.max(scenario.log_start)..lost.end;
                let lost: Vec<_> = (lost.start < lost.end)
                    .then_some(lost)
                    .into_iter()
                    .collect();
                assert_eq!(report.truncation, None, "{context}");
                assert_eq!(
                    read_all(&log),
                    scenario.expected(&lost, scenario.end),
                    "{context}"
                );
                assert_eq!(log.end().get(), scenario.end, "{context}");
                let damaged: Vec<_> = log
                    .damaged()
                    .into_iter()
                    .map(|r| r.start.get()..r.end.get())
                    .collect();
                assert_eq!(damaged, lost, "{context}");
            }
        });
    }
}

#[test]
fn damage_above_the_mark_ends_the_log_with_a_report() {
    let scenario = Scenario::new(true, false);
    let (file, len) = scenario.files(is_segment).pop().unwrap();
    let mark = scenario
        .batches
        .iter()
        .find(|batch| batch.offsets.start == scenario.sync_mark)
        .unwrap();
    let above = mark.bytes.start;
    let stride = if is_exhaustive() { 1 } else { 7 };
    for byte in (above..len).step_by(stride) {
        for damage in [Damage::Flip(byte, (byte % 8) as u8), Damage::Truncate(byte)] {
            let disk = scenario.disk.snapshot();
            let (expected_end, cut) = match damage {
                Damage::Flip(byte, bit) => {
                    disk.corrupt(&file, byte, bit);
                    let hit = scenario.batch_at(&file, byte);
                    (hit.offsets.start, len - hit.bytes.start)
                }
                Damage::Truncate(byte) => {
                    disk.truncate(&file, byte);
                    let hit = scenario.batch_at(&file, byte);
                    (hit.offsets.start, byte - hit.bytes.start)
                }
            };
            let (log, report) = scenario.open(&disk, false);
            assert_eq!(
                read_all(&log),
                scenario.expected(&[], expected_end),
                "{damage:?}"
            );
            let reported = report.truncation.map_or(0, |cut| {
                assert_eq!(cut.offset.get(), expected_end);
                assert!(cut.nonzero_bytes > 0 || cut.bytes < 8);
                cut.bytes
            });
            assert_eq!(reported, cut, "{damage:?}");
            assert_eq!(report.damaged, []);
        }
    }
}

#[test]
fn recovered_records_count_as_synced() {
    let scenario = Scenario::new(true, false);
    let fixture = Fixture::on(scenario.disk.snapshot());
    let opened = Log::open(&fixture.env, KEY, scenario.config.clone(), AFTER, false);
    assert_eq!(opened.unwrap().0.synced_end().get(), scenario.end);
    fixture
        .env
        .marks
        .sync(fixture.env.marks.shard_of(KEY))
        .unwrap();
    let hit = &scenario.batches[815];
    assert!(hit.offsets.start > scenario.sync_mark);
    fixture.disk.corrupt(&hit.file, hit.bytes.start + 40, 1);
    let (log, report) = scenario.open(&fixture.disk, false);
    assert_eq!(report.truncation, None);
    assert_eq!(
        read_all(&log),
        scenario.expected(std::slice::from_ref(&hit.offsets), scenario.end)
    );
}

#[test]
fn batch_nested_in_a_record_is_not_mistaken_for_a_log_batch() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let epoch = log.last_epoch().unwrap();
    fixture.append(&mut log, &batch_of_values(&[1]));
    // The embedded batch has exactly the offset and epoch that the recovery scan would look for if
    // the enclosing batch were damaged.
    let inner = batch_of_values(&[666]).stamped(Offset::new(2), epoch);
    let mut builder = BatchBuilder::new(Compression::None);
    for value in [b"2".as_slice(), inner.bytes(), b"4"] {
        let record = Record {
            value: Some(value.to_vec().into()),
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    fixture.append(&mut log, &builder.build().unwrap());
    fixture.append(&mut log, &batch_of_values(&[5, 6]));
    fixture.sync(&mut log);
    let outer = batch_locations(&fixture.disk).swap_remove(1);
    for byte in outer.bytes.start..outer.bytes.start + 17 {
        let disk = fixture.disk.snapshot();
        disk.corrupt(&outer.file, byte, 2);
        let (log, _) = Log::open(&Fixture::on(disk).env, KEY, config(), NOW, false).unwrap();
        let reading = read_all(&log);
        assert_eq!(reading.values, [(0, 1), (4, 5), (5, 6)], "byte {byte}");
        assert_eq!(
            reading.lost.as_slice(),
            std::slice::from_ref(&outer.offsets)
        );
    }
}

#[test]
fn zeros_after_the_last_batch_are_trimmed() {
    let scenario = Scenario::new(false, false);
    let (file, len) = scenario.files(is_segment).pop().unwrap();
    for zeros in [1, 16, 61, 5_000] {
        let disk = scenario.disk.snapshot();
        disk.truncate(&file, len + zeros);
        let (log, report) = scenario.open(&disk, false);
        let truncation = report.truncation.unwrap();
        assert_eq!((truncation.bytes, truncation.nonzero_bytes), (zeros, 0));
        assert_eq!(read_all(&log), scenario.expected(&[], scenario.end));
        assert_eq!(disk.read(&file).unwrap().len() as u64, len);
    }
}

#[test]
fn damaged_index_changes_no_result() {
    let scenario = Scenario::new(false, true);
    let times = |log: &Log| -> Vec<Option<u64>> {
        let view = log.view();
        let find = |ms| view.find_time(ms, Offset::MAX, 1 << 20).unwrap();
        (0..8_300)
            .step_by(900)
            .map(|ms| find(ms).map(|(offset, _)| offset.get()))
            .collect()
    };
    let expected_times = times(&scenario.open(&scenario.disk, true).0);
    for (file, len) in scenario.files(|path| path.ends_with("index")) {
        scenario.damage_each(&file, len, 6, |disk, damage| {
            for clean in [true, false] {
                let context = format!("{} {damage:?} clean {clean}", file.display());
                let (log, report) = scenario.open(disk, clean);
                assert_eq!(times(&log), expected_times, "{context}");
                assert_eq!(
                    read_all(&log),
                    scenario.expected(&[], scenario.end),
                    "{context}"
                );
                assert_eq!(report.damaged, [], "{context}");
            }
        });
    }
}

#[test]
fn index_with_wrong_positions_is_not_trusted() {
    const HEADER_BYTES: usize = 52;
    let scenario = Scenario::new(false, true);
    for (file, len) in scenario.files(|path| path.ends_with(".index")) {
        let mut bytes = scenario.disk.read(&file).unwrap();
        for entry in bytes[HEADER_BYTES..].chunks_mut(12) {
            // One byte past the batch's start, with a valid checksum.
            let position = u32::from_le_bytes(entry[4..8].try_into().unwrap()) + 1;
            entry[4..8].copy_from_slice(&position.to_le_bytes());
            let crc = crc32c::crc32c(&entry[..8]);
            entry[8..].copy_from_slice(&crc.to_le_bytes());
        }
        assert!(len as usize > HEADER_BYTES);
        let disk = scenario.disk.snapshot();
        disk.put(&file, &bytes);
        let (log, _) = scenario.open(&disk, true);
        assert_eq!(read_all(&log), scenario.expected(&[], scenario.end));
        assert_eq!(log.damaged(), []);
    }
}

#[test]
fn damaged_epochs_file_is_rebuilt() {
    let scenario = Scenario::new(false, true);
    let files = scenario.files(|path| path.ends_with("epochs"));
    assert_eq!(files.len(), 1);
    for (file, len) in files {
        scenario.damage_each(&file, len, 30, |disk, damage| {
            for clean in [true, false] {
                let disk = &disk.snapshot();
                let (log, report) = scenario.open(disk, clean);
                assert!(report.epochs_rebuilt, "{damage:?}");
                assert_eq!(
                    read_all(&log),
                    scenario.expected(&[], scenario.end),
                    "{damage:?}"
                );
                let first_end = scenario.batches[100].offsets.start;
                assert_eq!(
                    log.epoch_end(LeaderEpoch(5)),
                    Some((LeaderEpoch(5), Offset::new(first_end)))
                );
                assert_eq!(log.last_epoch(), Some(LeaderEpoch(406)));
                let (_, report) = scenario.open(disk, false);
                assert!(!report.epochs_rebuilt, "the rebuilt file is persisted");
            }
        });
    }
}

#[test]
fn a_damaged_mark_file_loses_nothing() {
    let scenario = Scenario::new(true, false);
    for (file, len) in scenario.files(|path| path.starts_with("marks")) {
        scenario.damage_each(&file, len, 40, |disk, damage| {
            let (log, _) = scenario.open(disk, false);
            assert_eq!(
                read_all(&log),
                scenario.expected(&[], scenario.end),
                "{damage:?}"
            );
        });
    }
}

#[test]
fn damage_is_not_truncated_when_the_mark_is_lost() {
    let scenario = Scenario::new(true, false);
    let (marks, len) = scenario
        .files(|path| path.starts_with("marks"))
        .pop()
        .unwrap();
    let (file, _) = scenario.files(is_segment).pop().unwrap();
    let hit = scenario.batches[500].clone();
    assert_eq!(hit.file, file);
    let disk = scenario.disk.snapshot();
    for slot in (0..len).step_by(64) {
        disk.corrupt(&marks, slot + 20, 0);
    }
    disk.corrupt(&file, hit.bytes.start + 30, 3);
    let (log, report) = scenario.open(&disk, false);
    assert!(report.mark_lost);
    assert_eq!(report.truncation, None);
    let lost = [hit.offsets.clone()];
    assert_eq!(read_all(&log), scenario.expected(&lost, scenario.end));
}

#[test]
fn damaged_producer_snapshot_changes_no_result() {
    let scenario = Scenario::new(false, true);
    let checks = |log: &Log| -> Vec<ProducerCheck> {
        let identity = |base_sequence| ProducerIdentity {
            id: 77,
            epoch: 2,
            base_sequence,
        };
        (0..800)
            .step_by(9)
            .map(|at| log.check_producer(&batch_of(identity(at), 1, 0), NOW))
            .collect()
    };
    let expected = checks(&scenario.open(&scenario.disk, true).0);
    let files = scenario.files(|path| path.ends_with(".producers"));
    assert!(files.len() >= 2);
    for (file, len) in files {
        scenario.damage_each(&file, len, 12, |disk, damage| {
            for clean in [true, false] {
                let (log, _) = scenario.open(disk, clean);
                assert_eq!(checks(&log), expected, "{} {damage:?}", file.display());
                assert_eq!(read_all(&log), scenario.expected(&[], scenario.end));
            }
        });
    }
}

#[test]
fn damaged_append_times_can_only_delay_retention() {
    let scenario = Scenario::new(false, true);
    let plan = |log: &mut Log, kept_ms: u64| {
        let mut config = scenario.config.clone();
        config.retention_ms = Some(kept_ms);
        log.set_config(config);
        log.retention_plan(AFTER, log.end())
    };
    let kept = [
        100_000, 12_500_000, 13_500_000, 14_500_000, 15_500_000, 20_000_000,
    ];
    let mut intact = scenario.open(&scenario.disk, true).0;
    let expected: Vec<_> = kept.iter().map(|&ms| plan(&mut intact, ms)).collect();
    assert!(
        expected.is_sorted_by(|a, b| a >= b) && expected[1] > expected[3],
        "{expected:?}"
    );
    for (file, len) in scenario.files(|path| path.ends_with("append-times")) {
        scenario.damage_each(&file, len, 40, |disk, damage| {
            for clean in [true, false] {
                let (mut log, _) = scenario.open(disk, clean);
                for (&kept_ms, &expected) in kept.iter().zip(&expected) {
                    let planned = plan(&mut log, kept_ms);
                    assert!(
                        planned <= expected,
                        "{damage:?} clean {clean}: {planned:?} > {expected:?} at {kept_ms}"
                    );
                }
                assert_eq!(read_all(&log), scenario.expected(&[], scenario.end));
            }
        });
    }
}

#[test]
fn a_damaged_log_start_is_found_in_its_copy_or_reported() {
    let scenario = Scenario::new(false, true);
    let files = scenario.files(|path| path.ends_with("start"));
    assert_eq!(files.len(), 1);
    for (file, len) in files {
        scenario.damage_each(&file, len, 48, |disk, damage| {
            let (log, report) = scenario.open(disk, false);
            let copies = match damage {
                Damage::Flip(..) => 1,
                Damage::Truncate(byte) => byte / (len / 2),
            };
            let start = if copies > 0 { scenario.log_start } else { 0 };
            assert_eq!(log.log_start().get(), start, "{damage:?}");
            assert_eq!(report.start_lost, copies == 0, "{damage:?}");
            let (log, _) = scenario.open(disk, true);
            assert!(log.log_start().get() <= scenario.log_start);
        });
    }
}

#[test]
fn damaged_state_file_changes_no_result() {
    let scenario = Scenario::new(false, true);
    let files = scenario.files(|path| path.ends_with("state"));
    assert_eq!(files.len(), 1);
    for (file, len) in files {
        scenario.damage_each(&file, len, 40, |disk, damage| {
            let (log, report) = scenario.open(disk, true);
            assert_eq!(
                read_all(&log),
                scenario.expected(&[], scenario.end),
                "{damage:?}"
            );
            assert!(report.scanned_bytes > 0, "the damaged file was trusted");
        });
    }
}

#[test]
fn a_missing_segment_is_lost_and_nothing_else() {
    let scenario = Scenario::new(false, true);
    for (file, _) in scenario.files(is_segment) {
        let disk = scenario.disk.snapshot();
        headwater_log::Disk::remove_file(&disk, &file).unwrap();
        for clean in [true, false] {
            let (log, report) = scenario.open(&disk, clean);
            let base = scenario
                .batches
                .iter()
                .find(|batch| batch.file == file)
                .unwrap();
            let end = scenario.next_base(&file).unwrap_or(scenario.end);
            let lost = base.offsets.start.max(scenario.log_start)..end;
            let expected = Offset::new(lost.start)..Offset::new(lost.end);
            assert_eq!(report.damaged, [expected], "{}", file.display());
            assert_eq!(read_all(&log), scenario.expected(&[lost], scenario.end));
        }
    }
}

/// One batch with a record for each value length.
fn batch_of_lengths(lengths: &[usize]) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    for &length in lengths {
        let record = Record {
            value: Some(vec![b'v'; length].into()),
            timestamp_ms: 7,
            ..Default::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap()
}

#[test]
fn stale_index_of_a_segment_with_the_same_length_is_not_trusted() {
    let two = batch_of_lengths(&[300, 300]);
    let same_length =
        |&length: &usize| batch_of_lengths(&[length]).bytes().len() == two.bytes().len();
    let one = batch_of_lengths(&[(300..900).find(same_length).unwrap()]);
    let small = LogConfig {
        segment_bytes: 700,
        ..config()
    };
    let written = |first: &Batch| {
        let fixture = Fixture::new();
        let mut log = fixture.open(small.clone());
        fixture.append(&mut log, first);
        fixture.append(&mut log, &two);
        fixture.sync(&mut log);
        fixture.disk.clone()
    };
    // A crash after a truncation can bring back a stale index, written when the segment held a
    // different batch of the same size.
    let (old, disk) = (written(&one), written(&two));
    for extension in ["index", "timeindex"] {
        let path = Log::dir(KEY).join(format!("{:020}.{extension}", 0));
        disk.put(&path, &old.read(&path).unwrap());
    }
    planted::plant(Some(Bug::TrustOldIndex));
    let (_, trusting) = Fixture::on(disk.snapshot()).reopen(small.clone(), false);
    planted::plant(None);
    assert_ne!(trusting.damaged, [], "the stale index lists fewer records");
    let fixture = Fixture::on(disk);
    let (log, report) = fixture.reopen(small, false);
    assert_eq!(report.damaged, []);
    assert_eq!(offsets(&log.view()), [0, 1, 2, 3]);
}
