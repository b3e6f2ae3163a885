//! The background scrub: reads every local replica from the device, at a limited rate, to find
//! damage before a reader or a repair needs the records.
//!
//! A pass visits the replicas that exist when it starts, in the order of their keys. It verifies each
//! up to the end that the log had on arrival, so it finishes however fast producers write. Damage is
//! recorded in the log as a read records it, which starts the repair.

mod progress;
#[cfg(test)]
mod tests;

use std::ops::Range;
use std::sync::Arc;

use headwater_log::{Disk, LogError, LogView, Now, PartitionKey, VerifyCursor};
use headwater_record::Offset;

use crate::limits::{
    SCRUB_DAMAGED_RANGES_MAX, SCRUB_SAVE_MS_MAX, SCRUB_START_DELAY_MS_MAX, SCRUB_STEP_BYTES_MAX,
    SCRUB_STEP_COST_BYTES_MIN, SCRUB_STEPS_PER_SECOND_MIN,
};
use progress::{Progress, ReplicaProgress};

/// The pace of the scrub.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScrubConfig {
    /// Limit on the bytes read from the device.
    pub bytes_per_second: u64,
    /// Minimum time between the starts of two passes.
    pub interval_ms: u64,
}

impl ScrubConfig {
    /// Shortens a delay to a tenth of the interval, if that is less.
    fn scaled_ms(self, delay_ms: u64) -> u64 {
        delay_ms.min(self.interval_ms / 10)
    }

    fn step_bytes(self) -> usize {
        (self.bytes_per_second / SCRUB_STEPS_PER_SECOND_MIN).min(SCRUB_STEP_BYTES_MAX) as usize
    }

    fn cost_ms(self, read_bytes: u64) -> u64 {
        let cost_bytes = read_bytes.max(SCRUB_STEP_COST_BYTES_MIN);
        (cost_bytes * 1000).div_ceil(self.bytes_per_second.max(1))
    }
}

/// The replicas of one broker.
pub trait LocalReplicas {
    /// Returns all keys, in any order. Called once per pass.
    fn keys(&self) -> Vec<PartitionKey>;
    /// Returns the latest view of a replica's log, or `None` unless it is open.
    fn view(&self, key: PartitionKey) -> Option<LogView>;
}

/// The result of one step.
#[derive(Debug, Default)]
pub struct ScrubOutput {
    /// Size of the batches that were found intact.
    pub intact_bytes: u64,
    /// A damaged range, which the replica's log has recorded. Each pass reports it again.
    pub damage: Option<(PartitionKey, Range<Offset>)>,
    /// A failed read. The pass skips the rest of that segment.
    pub read_error: Option<(PartitionKey, LogError)>,
    pub completed_pass: bool,
}

/// The scrub of one data directory.
pub struct Scrubber {
    disk: Arc<dyn Disk>,
    config: ScrubConfig,
    progress: Progress,
    /// The replicas that the pass has yet to visit, last first. `None` until its first step in this
    /// process.
    remaining: Option<Vec<PartitionKey>>,
    /// Damaged ranges found in the current replica.
    damaged_ranges: usize,
    /// Monotonic times.
    next_step_ms: u64,
    next_pass_ms: u64,
    next_save_ms: u64,
}

impl Scrubber {
    /// Resumes from the progress saved in the data directory. Blocking.
    pub fn open(disk: Arc<dyn Disk>, config: ScrubConfig, now: Now) -> Scrubber {
        let progress = Progress::load(&*disk).unwrap_or_default();
        // A start in the future means that the clock was wrong, and must not postpone the pass.
        let elapsed_ms = progress
            .started_wall_ms
            .and_then(|started| u64::try_from(now.wall_ms.saturating_sub(started)).ok());
        let wait_ms = elapsed_ms.map_or(0, |elapsed| config.interval_ms.saturating_sub(elapsed));
        let next_pass_ms = now.monotonic_ms.saturating_add(wait_ms);
        let earliest_ms = now.monotonic_ms + config.scaled_ms(SCRUB_START_DELAY_MS_MAX);
        Scrubber {
            next_step_ms: match progress.replica {
                Some(_) => earliest_ms,
                None => earliest_ms.max(next_pass_ms),
            },
            next_pass_ms,
            next_save_ms: 0,
            disk,
            config,
            progress,
            remaining: None,
            damaged_ranges: 0,
        }
    }

    /// Returns the monotonic time before which a step does nothing.
    pub fn next_step_ms(&self) -> u64 {
        self.next_step_ms
    }

    /// Returns the wall-clock time at which the last pass completed, even before a restart.
    pub fn completed_wall_ms(&self) -> Option<i64> {
        self.progress.completed_wall_ms
    }

    /// Verifies the next part of one replica, if that is due. Blocking.
    pub fn step(&mut self, now: Now, replicas: &impl LocalReplicas) -> ScrubOutput {
        let mut output = ScrubOutput::default();
        if now.monotonic_ms < self.next_step_ms {
            return output;
        }
        if self.remaining.is_none() {
            self.start_or_resume_pass(now, replicas);
        }
        if let Some(view) = self.select_replica(replicas) {
            let read_bytes = self.verify(&view, replicas, &mut output);
            // Unused time earns no credit, so a stall is not followed by a burst.
            self.next_step_ms = now.monotonic_ms + self.config.cost_ms(read_bytes);
        } else {
            self.remaining = None;
            self.progress.completed_wall_ms = Some(now.wall_ms);
            self.next_step_ms = self.next_pass_ms;
            output.completed_pass = true;
        }
        if output.completed_pass || now.monotonic_ms >= self.next_save_ms {
            self.next_save_ms = now.monotonic_ms + self.config.scaled_ms(SCRUB_SAVE_MS_MAX);
            if let Err(error) = self.progress.save(&*self.disk) {
                tracing::debug!(%error, "cannot save the scrub's progress; a restart repeats some work");
            }
        }
        output
    }

    fn start_or_resume_pass(&mut self, now: Now, replicas: &impl LocalReplicas) {
        let mut keys = replicas.keys();
        if let Some(current) = &self.progress.replica {
            keys.retain(|key| *key > current.key);
        } else {
            self.progress.started_wall_ms = Some(now.wall_ms);
            self.next_pass_ms = now.monotonic_ms.saturating_add(self.config.interval_ms);
        }
        keys.sort_unstable_by(|a, b| b.cmp(a));
        self.remaining = Some(keys);
    }

    /// Advances to the first replica with records left to verify, and returns its view. Returns
    /// `None` at the end of the pass.
    fn select_replica(&mut self, replicas: &impl LocalReplicas) -> Option<LogView> {
        if let Some(current) = &self.progress.replica
            && self.damaged_ranges < SCRUB_DAMAGED_RANGES_MAX
            && let Some(view) = replicas.view(current.key)
            && current.has_records_left(&view)
        {
            return Some(view);
        }
        self.progress.replica = None;
        self.damaged_ranges = 0;
        loop {
            let key = self.remaining.as_mut()?.pop()?;
            let Some(view) = replicas.view(key) else {
                continue;
            };
            let next = ReplicaProgress {
                key,
                cursor: VerifyCursor::default(),
                end: view.end(),
            };
            if next.has_records_left(&view) {
                self.progress.replica = Some(next);
                return Some(view);
            }
        }
    }

    /// Returns the bytes read from the device.
    fn verify(
        &mut self,
        view: &LogView,
        replicas: &impl LocalReplicas,
        output: &mut ScrubOutput,
    ) -> u64 {
        let Some(ReplicaProgress { key, cursor, .. }) = &mut self.progress.replica else {
            return 0;
        };
        let verification = view.verify(cursor, self.config.step_bytes());
        output.intact_bytes = verification.intact_bytes;
        match verification.error {
            Some(LogError::DataLoss { range }) => {
                // The replica may have been deleted or replaced during the read, which looks like
                // damage through the old view. Only damage of the current log counts.
                let current = replicas.view(*key);
                let current = current.filter(|view| view.local_start() < range.end);
                let confirmed = current.and_then(|view| view.damage_at(range.start));
                self.damaged_ranges += usize::from(confirmed.is_some());
                output.damage = confirmed.map(|range| (*key, range));
            }
            Some(error) => output.read_error = Some((*key, error)),
            None => {}
        }
        verification.read_bytes
    }
}
