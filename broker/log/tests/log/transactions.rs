//! Transactions in a log: the last stable offset and committed reads, across restarts, truncation,
//! damage and compaction.

use headwater_log::{Disk as _, Log, LogError};
use headwater_record::{Marker, Offset, ProducerIdentity, TransactionOutcome, batches, headers};

use crate::common::{Fixture, KEY, NOW, config};
use crate::compaction::{all_batches, compact, compacted, keyed, seal};

/// Writes as a leader does, and tracks the values that readers must see.
struct Writer {
    fixture: Fixture,
    log: Log,
    sequences: [i32; 3],
    open: [Vec<u64>; 3],
    committed: Vec<u64>,
}

impl Writer {
    fn new() -> Writer {
        let fixture = Fixture::new();
        Writer {
            log: fixture.open(compacted()),
            fixture,
            sequences: [0; 3],
            open: Default::default(),
            committed: Vec::new(),
        }
    }

    /// The record's value is its offset.
    fn send(&mut self, producer: usize, key: u64) {
        let value = self.log.end().get();
        let identity = ProducerIdentity {
            id: producer as i64,
            epoch: 0,
            base_sequence: self.sequences[producer],
        };
        let batch = keyed(&[(key, Some(value))])
            .produced_by(identity)
            .with_transactional(true);
        self.fixture.append(&mut self.log, &batch);
        self.sequences[producer] += 1;
        self.open[producer].push(value);
    }

    fn end(&mut self, producer: usize, outcome: TransactionOutcome) {
        let (state, producer_id) = (self.log.transactions(), producer as i64);
        let marker = Marker {
            producer_id,
            producer_epoch: 0,
            outcome,
            serial: self.log.end().get(),
            first_offset: state.open(producer_id).map(|it| it.first_offset),
            oldest_open: state
                .oldest_first()
                .find(|it| it.producer_id != producer_id)
                .map(|it| it.first_offset),
        };
        self.fixture.append(&mut self.log, &marker.to_batch(1));
        let values = std::mem::take(&mut self.open[producer]);
        self.committed.extend(
            values
                .into_iter()
                .filter(|_| outcome == TransactionOutcome::Commit),
        );
        self.committed.sort_unstable();
    }

    /// Interleaves transactions of three lengths over many segments. Every third aborts.
    fn filled() -> Writer {
        let mut writer = Writer::new();
        for n in 0..420 {
            let producer = n % 3;
            writer.send(producer, n as u64);
            if n / 3 % [1, 7, 35][producer] == [0, 6, 34][producer] {
                let is_abort = (n / 3 / [1, 7, 35][producer]).is_multiple_of(3);
                writer.end(
                    producer,
                    if is_abort {
                        TransactionOutcome::Abort
                    } else {
                        TransactionOutcome::Commit
                    },
                );
            }
        }
        seal(&writer.fixture, &mut writer.log);
        writer
    }

    fn files(&self, extension: &str) -> Vec<std::path::PathBuf> {
        let names = self.fixture.disk.list(&Log::dir(KEY)).unwrap().into_iter();
        let mut paths: Vec<_> = names
            .filter(|(name, _)| name.ends_with(extension))
            .map(|(name, _)| Log::dir(KEY).join(name))
            .collect();
        paths.sort();
        paths
    }

    fn reopen(&mut self) {
        self.log = self.fixture.reopen(config(), false).0;
        self.fixture.start_epoch(&mut self.log, 6);
    }
}

fn read_committed(log: &Log) -> Result<Vec<u64>, LogError> {
    let view = log.view();
    let end = log.last_stable_offset(log.end());
    let (mut offsets, mut from) = (Vec::new(), view.local_start());
    while from < end {
        let slice = view.hide_aborted(view.read(from, end, 700)?)?;
        for batch in batches(slice.bytes).map(Result::unwrap) {
            assert_eq!(batch.header().base_offset, from, "batches stay contiguous");
            offsets.extend((!batch.header().is_control()).then_some(from.get()));
            from = batch.header().end_offset();
        }
    }
    Ok(offsets)
}

#[test]
fn aborted_batches_stay_hidden_with_intact_missing_and_misplaced_indexes() {
    let mut writer = Writer::filled();
    assert_eq!(read_committed(&writer.log).unwrap(), writer.committed);
    writer.reopen();
    assert_eq!(read_committed(&writer.log).unwrap(), writer.committed);
    let indexes = writer.files(".aborts");
    assert!(indexes.len() > 10);
    for pair in indexes.as_chunks::<2>().0 {
        writer.fixture.disk.rename(&pair[0], &pair[1]).unwrap();
    }
    writer.reopen();
    assert_eq!(read_committed(&writer.log).unwrap(), writer.committed);
    assert_eq!(writer.files(".aborts"), indexes);
}

#[test]
fn a_truncated_abort_opens_its_transaction_again() {
    let mut writer = Writer::filled();
    let first = writer.log.end();
    writer.send(0, 1);
    writer.reopen();
    assert_eq!(writer.log.last_stable_offset(writer.log.end()), first);
    writer.end(0, TransactionOutcome::Abort);
    assert_eq!(
        writer.log.last_stable_offset(first.plus(1)),
        first,
        "the marker is not committed"
    );
    seal(&writer.fixture, &mut writer.log);
    assert_eq!(read_committed(&writer.log).unwrap(), writer.committed);
    writer.log.truncate(first.plus(1)).unwrap();
    assert_eq!(writer.log.last_stable_offset(writer.log.end()), first);
    writer.fixture.start_epoch(&mut writer.log, 7);
    writer.end(0, TransactionOutcome::Commit);
    assert_eq!(
        read_committed(&writer.log).unwrap().last(),
        Some(&first.get())
    );
}

#[test]
fn a_transaction_is_forgotten_only_once_its_segment_is_removed() {
    let mut writer = Writer::new();
    writer.send(0, 0);
    writer.send(1, 1);
    writer.end(1, TransactionOutcome::Commit);
    seal(&writer.fixture, &mut writer.log);
    writer.send(1, 2);
    writer.end(1, TransactionOutcome::Commit);
    let log = &mut writer.log;
    let mut stable = Vec::new();
    for start in [1, 3] {
        let job = log.advance_start(Offset::new(start)).unwrap();
        log.forget_removed_transactions(log.log_start());
        stable.push(log.last_stable_offset(log.end()).get());
        job.run().unwrap();
        log.forget_removed_transactions(log.log_start());
        stable.push(log.last_stable_offset(log.end()).get());
    }
    assert_eq!(stable, [1, 1, 3, 5]);
}

#[test]
fn a_lost_marker_is_data_loss_and_not_a_commit() {
    let mut writer = Writer::new();
    (0..100).for_each(|key| writer.send(0, key));
    seal(&writer.fixture, &mut writer.log);
    writer.end(0, TransactionOutcome::Abort);
    seal(&writer.fixture, &mut writer.log);
    let segment = writer.files(".log").into_iter().nth_back(1).unwrap();
    writer
        .fixture
        .disk
        .open(&segment, false)
        .unwrap()
        .write_at(&[b"damage"], 70)
        .unwrap();
    assert!(
        writer
            .log
            .view()
            .aborted(Offset::ZERO..Offset::new(1))
            .is_ok(),
        "the index has the marker"
    );
    for index in writer.files(".aborts") {
        writer.fixture.disk.remove_file(&index).unwrap();
    }
    writer.reopen();
    assert!(
        matches!(read_committed(&writer.log), Err(LogError::DataLoss { range }) if range.start == Offset::ZERO)
    );
}

#[test]
fn bytes_after_the_last_batch_of_a_segment_hide_no_marker() {
    let mut writer = Writer::new();
    writer.send(0, 0);
    seal(&writer.fixture, &mut writer.log);
    writer.end(0, TransactionOutcome::Commit);
    seal(&writer.fixture, &mut writer.log);
    let disk = &writer.fixture.disk;
    let segment = disk.open(&writer.files(".log")[0], false).unwrap();
    segment
        .write_at(&[b"torn"], segment.len().unwrap())
        .unwrap();
    for index in writer.files(".aborts") {
        disk.remove_file(&index).unwrap();
    }
    writer.reopen();
    assert_eq!(read_committed(&writer.log).unwrap(), [0]);
}

#[test]
fn compaction_removes_aborted_records_at_once_and_markers_below_the_tombstone_removal_offset() {
    let mut writer = Writer::filled();
    writer.send(0, 1_000);
    writer.end(0, TransactionOutcome::Commit);
    writer.send(0, 1_000);
    writer.end(0, TransactionOutcome::Abort);
    seal(&writer.fixture, &mut writer.log);
    let count = |log: &Log, is_counted: fn(&headwater_record::BatchHeader) -> bool| {
        let (view, mut from, mut count) = (log.view(), Offset::ZERO, 0);
        while from < view.end() {
            let slice = view.read(from, Offset::MAX, 4096).unwrap();
            count += headers(&slice.bytes).filter(is_counted).count();
            from = slice.next_offset;
        }
        count
    };
    let markers = count(&writer.log, |it| it.is_marker());
    compact(&mut writer.log);
    assert_eq!(
        count(&writer.log, |it| !it.is_control()),
        writer.committed.len(),
        "an aborted record replaces none"
    );
    assert_eq!(
        (
            count(&writer.log, |it| it.is_marker()),
            count(&writer.log, |it| it.needs_marker())
        ),
        (markers, 0)
    );
    writer.log.raise_tombstone_removal_offset(Offset::MAX);
    compact(&mut writer.log);
    assert_eq!(
        count(&writer.log, |it| it.is_marker()),
        3,
        "each producer keeps its last marker"
    );
    writer.reopen();
    assert_eq!(read_committed(&writer.log).unwrap(), writer.committed);
}

#[test]
fn compaction_keeps_the_last_committed_record_and_later_markers_until_another_follows() {
    let compact_fully = |Writer { fixture, log, .. }: &mut Writer| {
        seal(fixture, log);
        compact(log);
        log.raise_tombstone_removal_offset(log.compaction().local_tombstone_removal_offset(NOW, 0));
        compact(log);
        assert!(
            !log.compaction().has_erasable_tombstone(Offset::MAX),
            "no further pass is due"
        );
        let kept = all_batches(&log.view()).into_iter().map(|it| *it.header());
        Vec::from_iter(
            kept.filter(|it| !it.is_filler())
                .map(|it| it.base_offset.get()),
        )
    };
    let mut writer = Writer::new();
    for record in [(1, Some(0)), (2, Some(1)), (1, None), (2, None)] {
        writer.fixture.append(&mut writer.log, &keyed(&[record]));
    }
    for expected in [&[3, 5][..], &[3, 5, 7]] {
        writer.send(0, 3);
        writer.end(0, TransactionOutcome::Abort);
        assert_eq!(compact_fully(&mut writer), expected);
    }
    writer.send(0, 3);
    writer.end(0, TransactionOutcome::Commit);
    assert_eq!(compact_fully(&mut writer), [8, 9]);
}
