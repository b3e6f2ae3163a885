//! Real logs on a simulated disk, and a scrubber over them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use headwater_log::sim::SimDisk;
use headwater_log::{
    FileCache, Journal, JournalLimits, Log, LogConfig, LogEnv, LogView, MarkStore, Now,
    PartitionKey,
};
use headwater_record::{Batch, BatchBuilder, Compression, LeaderEpoch, Offset, Record};
use uuid::Uuid;

use crate::scrub::{LocalReplicas, ScrubConfig, ScrubOutput, Scrubber};

pub(super) const VALUE_BYTES: usize = 100;
pub(super) const BATCHES_PER_SEGMENT: u64 = 4;
pub(super) const INTERVAL_MS: u64 = 1_000_000_000;
/// Each step verifies one batch.
pub(super) const SLOW: ScrubConfig = ScrubConfig {
    bytes_per_second: 64,
    interval_ms: INTERVAL_MS,
};
/// Each step verifies one segment.
pub(super) const FAST: ScrubConfig = ScrubConfig {
    bytes_per_second: 1 << 20,
    interval_ms: INTERVAL_MS,
};

pub(super) fn key(index: u32) -> PartitionKey {
    let topic = Uuid::from_u128(7);
    PartitionKey { topic, index }
}

pub(super) fn batch(value_bytes: usize) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    let record = Record {
        value: Some(vec![7; value_bytes].into()),
        timestamp_ms: 1,
        ..Record::default()
    };
    builder.push(&record).unwrap();
    builder.build().unwrap()
}

pub(super) fn batch_bytes() -> u64 {
    batch(VALUE_BYTES).bytes().len() as u64
}

pub(super) fn segment(index: u32, base: u64) -> PathBuf {
    Log::dir(key(index)).join(format!("{base:020}.log"))
}

impl LocalReplicas for BTreeMap<u32, Log> {
    fn keys(&self) -> Vec<PartitionKey> {
        self.values().map(Log::key).collect()
    }

    fn view(&self, key: PartitionKey) -> Option<LogView> {
        self.get(&key.index).map(Log::view)
    }
}

/// The sum of the outputs of several steps.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Totals {
    pub(super) intact_bytes: u64,
    pub(super) damage: Vec<(u32, Range<u64>)>,
    pub(super) read_errors: usize,
}

impl Totals {
    pub(super) fn intact(batches: u64) -> Totals {
        Totals {
            intact_bytes: batches * batch_bytes(),
            ..Totals::default()
        }
    }

    pub(super) fn add(&mut self, output: &ScrubOutput) {
        self.intact_bytes += output.intact_bytes;
        self.read_errors += usize::from(output.read_error.is_some());
        if let Some((key, range)) = &output.damage {
            self.damage
                .push((key.index, range.start.get()..range.end.get()));
        }
    }
}

pub(super) struct Harness {
    pub(super) disk: Arc<SimDisk>,
    pub(super) env: LogEnv,
    pub(super) logs: BTreeMap<u32, Log>,
    pub(super) scrubber: Scrubber,
    pub(super) now: Now,
    config: ScrubConfig,
}

impl Harness {
    /// Creates one log for each count of single-record batches.
    pub(super) fn new(config: ScrubConfig, batch_counts: &[u64]) -> Harness {
        let disk = Arc::new(SimDisk::new(7));
        let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
        let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
        let now = Now {
            monotonic_ms: 0,
            wall_ms: 1_700_000_000_000,
        };
        let mut harness = Harness {
            env: LogEnv {
                disk: disk.clone(),
                marks,
                journal: Arc::new(journal),
                files: Arc::new(FileCache::new(16)),
            },
            logs: BTreeMap::new(),
            scrubber: Scrubber::open(disk.clone(), config, now),
            disk,
            now,
            config,
        };
        for (index, count) in (0..).zip(batch_counts) {
            harness.create(index);
            harness.append(index, *count, VALUE_BYTES);
        }
        harness
    }

    pub(super) fn create(&mut self, index: u32) {
        let config = LogConfig {
            segment_bytes: BATCHES_PER_SEGMENT * batch_bytes(),
            segment_ms: u64::MAX,
            retention_ms: None,
            retention_bytes: None,
            index_interval_bytes: 4096,
            producers_max: 10,
            producer_share: None,
            compaction: None,
        };
        let (log, _) = Log::open(&self.env, key(index), config, self.now, false).unwrap();
        self.logs.insert(index, log);
    }

    pub(super) fn log(&mut self, index: u32) -> &mut Log {
        self.logs.get_mut(&index).unwrap()
    }

    pub(super) fn append(&mut self, index: u32, count: u64, value_bytes: usize) {
        let (now, epoch) = (self.now, LeaderEpoch(1));
        let log = self.log(index);
        log.begin_epoch(epoch).run().unwrap();
        log.epoch_begun(epoch);
        for _ in 0..count {
            log.append(&batch(value_bytes), epoch, now).unwrap();
        }
    }

    pub(super) fn delete_before(&mut self, index: u32, offset: u64) {
        let log = self.log(index);
        let job = log.advance_start(Offset::new(offset)).unwrap();
        job.run().unwrap();
        log.reclaim(usize::MAX).unwrap();
    }

    /// Flips a bit in the value of a batch.
    pub(super) fn corrupt(&self, index: u32, offset: u64) {
        let number = offset % BATCHES_PER_SEGMENT;
        let byte = (number + 1) * batch_bytes() - 10;
        self.disk.corrupt(&segment(index, offset - number), byte, 0);
    }

    /// Replaces the scrubber, as a restart of the broker does.
    pub(super) fn restart(&mut self) {
        self.now.monotonic_ms = 0;
        self.scrubber = Scrubber::open(self.disk.clone(), self.config, self.now);
    }

    pub(super) fn wait_until_due(&mut self) {
        let wait_ms = self
            .scrubber
            .next_step_ms()
            .saturating_sub(self.now.monotonic_ms);
        self.now.monotonic_ms += wait_ms;
        self.now.wall_ms += wait_ms as i64;
    }

    pub(super) fn step(&mut self) -> ScrubOutput {
        self.wait_until_due();
        self.scrubber.step(self.now, &self.logs)
    }

    pub(super) fn finish_pass(&mut self) -> Totals {
        self.finish_pass_with(|_| {})
    }

    /// Steps until the pass is complete, and calls `between` after each other step.
    pub(super) fn finish_pass_with(&mut self, mut between: impl FnMut(&mut Harness)) -> Totals {
        let mut totals = Totals::default();
        for _ in 0..1_000 {
            let output = self.step();
            totals.add(&output);
            if output.completed_pass {
                return totals;
            }
            between(self);
        }
        panic!("the pass does not end: {totals:?}");
    }
}
