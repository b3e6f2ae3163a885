//! Invariants, checked on every change.

mod heads;
mod history;
mod reads;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use headwater_core::replica::Replica;
use headwater_log::{AppendedBatch, Log, PartitionKey};
use headwater_record::{Batch, LeaderEpoch, Offset};
use headwater_tier::{Head, RetainJob};
use uuid::Uuid;

use crate::bucket::Bucket;
use crate::simulation::{ProcessId, Simulation};
use heads::Named;
use history::History;

/// The ground truth, unaffected by faults.
pub(crate) struct Check {
    pub(crate) key: PartitionKey,
    pub(crate) cluster: Uuid,
    pub(crate) grace_ms: u64,
    /// Every batch ever committed.
    pub(crate) history: History,
    /// The objects referenced by the current head and those within the grace period.
    pub(crate) named: BTreeMap<u64, Named>,
    pub(crate) head: Option<Head>,
    /// Replaced heads, with the time of replacement.
    pub(crate) replaced: VecDeque<(u64, u64)>,
    /// Uploads whose object was verified against the history.
    pub(crate) verified: BTreeSet<Uuid>,
    /// Objects that the simulator has silently damaged.
    pub(crate) damaged: BTreeSet<String>,
    pub(crate) is_deleted: bool,
    /// Time from which none of the cluster's objects may be deleted or committed.
    pub(crate) fenced_from_ms: Option<u64>,
    log_start: Offset,
    local_start: Offset,
    /// The log start that must survive any crash.
    durable_start: Offset,
    /// The end of the records that must survive any crash.
    durable_end: Offset,
}

impl Check {
    pub(crate) fn new(key: PartitionKey, cluster: Uuid, grace_ms: u64) -> Check {
        Check {
            key,
            cluster,
            grace_ms,
            history: History::default(),
            named: BTreeMap::new(),
            head: None,
            replaced: VecDeque::new(),
            verified: BTreeSet::new(),
            damaged: BTreeSet::new(),
            is_deleted: false,
            fenced_from_ms: None,
            log_start: Offset::ZERO,
            local_start: Offset::ZERO,
            durable_start: Offset::ZERO,
            durable_end: Offset::ZERO,
        }
    }

    /// Returns the leader's log start.
    pub(crate) fn log_start(&self) -> Offset {
        self.log_start
    }

    /// Records that a log start is durable.
    pub(crate) fn start_is_durable(&mut self, start: Offset) {
        self.durable_start = self.durable_start.max(start);
    }

    /// Checks that a newly recovered log lacks nothing durable.
    pub(crate) fn recovered(&mut self, log: &Log) -> Result<(), String> {
        if log.end() < self.durable_end {
            return Err(format!(
                "the log ends at {}, {} were durable",
                log.end(),
                self.durable_end
            ));
        }
        if log.log_start() < self.durable_start {
            let (got, durable) = (log.log_start(), self.durable_start);
            return Err(format!(
                "the log start went back to {got} from {durable}, which was durable"
            ));
        }
        self.history.cut(log.end());
        self.log_start = log.log_start();
        self.local_start = log.local_start();
        self.covered(log)
    }

    /// Checks that an acknowledged batch is stored unchanged at the reported offset.
    pub(crate) fn acked(
        &self,
        appended: AppendedBatch,
        batch: &Batch,
        epoch: LeaderEpoch,
    ) -> Result<(), String> {
        let stamped = batch.stamped(appended.base_offset, epoch);
        match self.history.batch_at(appended.base_offset) {
            Some(kept) if kept.bytes() == stamped.bytes() => Ok(()),
            _ => Err(format!(
                "what was acknowledged at {} is not there",
                appended.base_offset
            )),
        }
    }

    /// Checks the leader's replica after a step.
    fn observe(&mut self, replica: &Replica, bucket: &Bucket) -> Result<(), String> {
        let log = replica.log();
        self.history.follow(log, replica.high_watermark())?;
        let durable = replica.high_watermark().min(log.synced_end());
        self.durable_end = self.durable_end.max(durable);
        if log.log_start() < self.log_start {
            return Err(format!(
                "the log start went back from {} to {}",
                self.log_start,
                log.log_start()
            ));
        }
        if log.log_start() > replica.high_watermark() {
            return Err("the log start is above the high watermark".to_owned());
        }
        self.log_start = log.log_start();
        self.covered(log)?;
        if log.local_start() > self.local_start {
            let dropped = self.local_start.max(log.log_start())..log.local_start();
            self.local_start = log.local_start();
            if dropped.start < dropped.end {
                self.dropped(bucket, dropped)?;
            }
        }
        Ok(())
    }

    /// Checks that everything from the log start on is on disk or in the tier.
    fn covered(&self, log: &Log) -> Result<(), String> {
        let (start, local) = (log.log_start(), log.local_start());
        let in_tier = |head: Head| head.start <= start && local <= head.end;
        if local <= start || self.head.is_some_and(in_tier) {
            return Ok(());
        }
        Err(format!(
            "{start}..{local} is neither local nor in the tier, whose head is {:?}",
            self.head
        ))
    }

    /// Checks that retention only moves the log start as far as the policy allows.
    pub(crate) fn retained(&self, job: &RetainJob, start: Offset) -> Result<(), String> {
        let kept_bytes = self.history.bytes_from(start);
        if job.retention.bytes.is_some_and(|kept| kept_bytes >= kept) {
            return Ok(());
        }
        let kept_ms = job
            .retention
            .ms
            .map(|ms| i64::try_from(ms).unwrap_or(i64::MAX));
        // A record is appended no earlier than its timestamp.
        let ahead_ms = crate::process::WALL_MS - crate::scenario::TIMESTAMP_MS;
        let old = |timestamp_ms: i64| {
            let appended_ms = timestamp_ms + ahead_ms;
            kept_ms.is_some_and(|kept| appended_ms.saturating_add(kept) <= job.now.wall_ms)
        };
        let from = job.log_start.max(self.log_start);
        match self.history.max_timestamp_ms(from, start) {
            Some(latest_ms) if !old(latest_ms) => Err(format!(
                "retention {:?} took {from}..{start} and left {kept_bytes} bytes",
                job.retention
            )),
            _ => Ok(()),
        }
    }
}

impl Simulation {
    /// Checks a process after its step.
    pub(crate) fn observe(&mut self, id: ProcessId) {
        let Some(process) = self.processes.get(&id) else {
            return;
        };
        if process.is_deposed || self.check.is_deleted {
            return;
        }
        let observed = self.check.observe(&process.replica, &self.bucket);
        self.expect(observed);
    }
}
