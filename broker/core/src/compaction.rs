//! Compacts the local replicas, one pass at a time and at a limited rate, away from their shards.
//!
//! A *round* visits the compacted replicas in the order of their keys, and runs a pass on each one
//! that is due. No partition can therefore starve another.

mod budget;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_log::compact::{
    Backlog, CompactionConfig, Pass, PassError, PassRequest, PassResult, PassStep,
};
use headwater_log::{Now, PartitionKey};
use headwater_record::Offset;

pub use self::budget::{CompactionBudget, CompactionPermit};
use crate::limits::{
    COMPACTION_INSTALL_POLL_MS, COMPACTION_RETRY_FACTOR, COMPACTION_STEP_BYTES_MAX,
    COMPACTION_STEPS_PER_SECOND_MIN,
};
use crate::node::{PublishedState, Storage};
use crate::replica::{Input, Obstacle};

/// The replicas of one broker.
pub trait CompactorHost {
    /// Returns the keys of all replicas, in any order. Called once per round.
    fn keys(&self) -> Vec<PartitionKey>;
    /// Returns `None` unless the replica is open.
    fn published(&self, key: PartitionKey) -> Option<Arc<PublishedState>>;
    /// Calls [`Replica::start_pass`](crate::replica::Replica::start_pass) on the replica's shard.
    fn start_pass(&mut self, key: PartitionKey, request: PassRequest, now: Now) -> Option<Pass>;
    /// Queues an input for the replica.
    fn send(&mut self, key: PartitionKey, input: Input);
    /// Whether the wall clock is too unreliable to tell the age of a record.
    fn is_wall_clock_suspect(&self) -> bool;
    /// Returns a number that no client can predict.
    fn secret(&mut self) -> u128;
}

/// The result of one step.
#[derive(Debug, Default)]
pub struct CompactorOutput {
    pub read_bytes: u64,
    pub written_bytes: u64,
    /// The pass that this step completed, and its duration in milliseconds.
    pub completed: Option<(PartitionKey, PassResult, u64)>,
    /// The round that this step completed.
    pub round: Option<RoundReport>,
}

/// The state of all compacted replicas, as one round has left them.
#[derive(Debug, Default)]
pub struct RoundReport {
    pub obstacles: Vec<(PartitionKey, Obstacle)>,
    /// Size of the sealed segments that no pass has covered.
    pub dirty_bytes: u64,
}

struct RunningPass {
    key: PartitionKey,
    pass: Pass,
    started_ms: u64,
    deleted_end: Offset,
    permit: CompactionPermit,
}

struct FailedPass {
    error: String,
    /// Monotonic time.
    retry_ms: u64,
}

/// The compaction of one data directory.
pub struct Compactor {
    storage: Arc<Storage>,
    budget: CompactionBudget,
    check_interval_ms: u64,
    /// The replicas that the round has yet to visit, last first. `None` between rounds.
    remaining: Option<Vec<PartitionKey>>,
    report: RoundReport,
    /// Whether a pass of this round has ended at a full key map.
    has_unfinished: bool,
    running: Option<RunningPass>,
    failed: BTreeMap<PartitionKey, FailedPass>,
    /// For each replica in which a pass of this process has met an unreadable batch, the view's
    /// `deleted_end` at the start of that pass.
    unreadable: BTreeMap<PartitionKey, Offset>,
    /// Transferred bytes that have not delayed a step yet, times 1,000.
    unpaid_millibytes: u64,
    /// Monotonic time.
    next_step_ms: u64,
}

impl Compactor {
    pub fn new(storage: Arc<Storage>, budget: CompactionBudget, check_interval_ms: u64) -> Self {
        Compactor {
            storage,
            budget,
            check_interval_ms,
            remaining: None,
            report: RoundReport::default(),
            has_unfinished: false,
            running: None,
            failed: BTreeMap::new(),
            unreadable: BTreeMap::new(),
            unpaid_millibytes: 0,
            next_step_ms: 0,
        }
    }

    /// Returns the monotonic time before which a step does nothing.
    pub fn next_step_ms(&self) -> u64 {
        self.next_step_ms
    }

    /// Does a bounded part of the work, if that is due. Blocking.
    pub fn step(&mut self, now: Now, host: &mut impl CompactorHost) -> CompactorOutput {
        let mut output = CompactorOutput::default();
        if now.monotonic_ms < self.next_step_ms {
            return output;
        }
        self.next_step_ms = now.monotonic_ms;
        if self.storage.has_failed() {
            self.running = None;
            self.next_step_ms += self.check_interval_ms;
        } else if let Some(running) = self.running.take() {
            self.advance(running, now, host, &mut output);
        } else {
            output.round = self.start_next_pass(now, host);
        }
        output
    }

    /// Returns the report if the round is over.
    fn start_next_pass(&mut self, now: Now, host: &mut impl CompactorHost) -> Option<RoundReport> {
        let mut remaining = self.remaining.take().unwrap_or_else(|| {
            self.failed.retain(|_, it| now.monotonic_ms < it.retry_ms);
            let mut keys = host.keys();
            keys.sort_unstable_by(|a, b| b.cmp(a));
            self.unreadable
                .retain(|key, _| keys.binary_search_by(|it| key.cmp(it)).is_ok());
            keys
        });
        while let Some(key) = remaining.pop() {
            let Some(published) = host.published(key) else {
                continue;
            };
            let Some(config) = published.compaction.config else {
                continue;
            };
            let is_age_unknown = config.lag_ms_min > 0 && host.is_wall_clock_suspect();
            // While the tier holds the permit, the pass waits for the next round.
            if !self.failed.contains_key(&key)
                && !is_age_unknown
                && let Some(limit) = self.due_limit(key, config, &published, now)
                && let Some(permit) = self.budget.try_acquire()
                && let request = self.request(limit, &permit, host.secret())
                && let Some(pass) = host.start_pass(key, request, now)
            {
                self.running = Some(RunningPass {
                    key,
                    pass,
                    started_ms: now.monotonic_ms,
                    deleted_end: published.view.deleted_end(),
                    permit,
                });
                self.remaining = Some(remaining);
                return None;
            }
            self.add_to_report(key, &published);
        }
        if !std::mem::take(&mut self.has_unfinished) {
            self.next_step_ms += self.check_interval_ms;
        }
        Some(std::mem::take(&mut self.report))
    }

    /// Returns the end of the pass that is due, if one is.
    fn due_limit(
        &self,
        key: PartitionKey,
        mut config: CompactionConfig,
        published: &PublishedState,
        now: Now,
    ) -> Option<Offset> {
        if self.storage.is_full() {
            config.dirty_percent_min = 0;
        }
        let view = &published.view;
        let durable_end = published.last_stable_offset.min(published.synced_end);
        let limit = view.compaction_limit(&config, durable_end, now);
        let backlog = view.compaction_backlog(limit);
        let (progress, deleted_end) = (view.compaction(), view.deleted_end());
        // A restart may have raised the memory limit or repaired the log.
        let may_be_unblocked = progress.unreadable_within(limit).is_some_and(|offset| {
            let tried = self.unreadable.get(&key);
            tried.is_none_or(|tried| offset < deleted_end && *tried < deleted_end)
        });
        (may_be_unblocked || config.is_pass_due(progress, &backlog, now)).then_some(limit)
    }

    fn request(&self, limit: Offset, permit: &CompactionPermit, secret: u128) -> PassRequest {
        let step_bytes = permit.limits.bytes_per_second / COMPACTION_STEPS_PER_SECOND_MIN;
        PassRequest {
            limit,
            limits: permit.limits,
            secret,
            step_bytes: step_bytes.min(COMPACTION_STEP_BYTES_MAX) as usize,
            // A disk that rejects producers still has this space, and compaction may free more.
            free_bytes_min: self.storage.limits().low_bytes / 2,
        }
    }

    fn advance(
        &mut self,
        mut running: RunningPass,
        now: Now,
        host: &mut impl CompactorHost,
        output: &mut CompactorOutput,
    ) {
        let key = running.key;
        let duration_ms = now.monotonic_ms.saturating_sub(running.started_ms);
        match running.pass.step(now) {
            Ok(PassStep::Worked {
                read_bytes,
                written_bytes,
            }) => {
                (output.read_bytes, output.written_bytes) = (read_bytes, written_bytes);
                self.throttle(read_bytes + written_bytes, &running.permit);
            }
            Ok(PassStep::Install(update)) => host.send(key, Input::Compacted(update)),
            Ok(PassStep::Waiting) => self.next_step_ms += COMPACTION_INSTALL_POLL_MS,
            Ok(PassStep::Done(result)) => {
                self.has_unfinished |= result.is_map_full;
                match result.first_unreadable {
                    Some(_) => self.unreadable.insert(key, running.deleted_end),
                    None => self.unreadable.remove(&key),
                };
                output.completed = Some((key, result, duration_ms));
                return self.end_pass(running, host);
            }
            Err(error) => {
                match error {
                    PassError::Cancelled => {}
                    PassError::Log(error) if error.is_failed_sync() => self.storage.fail(&error),
                    error => {
                        let error = error.to_string();
                        let retry_ms = now.monotonic_ms + duration_ms * COMPACTION_RETRY_FACTOR;
                        self.failed.insert(key, FailedPass { error, retry_ms });
                    }
                }
                return self.end_pass(running, host);
            }
        }
        self.running = Some(running);
    }

    fn end_pass(&mut self, running: RunningPass, host: &mut impl CompactorHost) {
        let key = running.key;
        drop(running);
        // The pass no longer holds the segments that it replaced, so the replica can unlink them.
        host.send(key, Input::Tick);
        if let Some(published) = host.published(key) {
            self.add_to_report(key, &published);
        }
    }

    /// Delays the next step. Unused time earns no credit, so a stall is not followed by a burst.
    fn throttle(&mut self, bytes: u64, permit: &CompactionPermit) {
        let bytes_per_second = permit.limits.bytes_per_second.max(1);
        self.unpaid_millibytes += bytes * 1000;
        self.next_step_ms += self.unpaid_millibytes / bytes_per_second;
        self.unpaid_millibytes %= bytes_per_second;
    }

    fn add_to_report(&mut self, key: PartitionKey, published: &PublishedState) {
        let Backlog { dirty_bytes, .. } = published.view.compaction_backlog(Offset::MAX);
        self.report.dirty_bytes += dirty_bytes;
        let unreadable = published.view.compaction().first_unreadable;
        let unreadable = unreadable.filter(|offset| *offset >= published.view.copy_start());
        let failure = self
            .failed
            .get(&key)
            .map(|it| Obstacle::Failed(it.error.clone()));
        let obstacles = unreadable
            .map(Obstacle::Unreadable)
            .into_iter()
            .chain(failure);
        let obstacles = obstacles.chain(published.compaction.obstacle.clone());
        self.report.obstacles.extend(obstacles.map(|it| (key, it)));
    }
}
