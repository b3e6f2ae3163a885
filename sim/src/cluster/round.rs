//! Sync rounds, which make writes durable outside the replicas' steps. Modelled on
//! `broker/src/storage/partition/syncer.rs`, on one thread.

use std::collections::BTreeSet;

use headwater_core::ids::BrokerId;
use headwater_core::replica::Input;
use headwater_log::{EpochJob, LogEnv, LogError, PartitionKey, StartJob, SyncJob};
use headwater_record::Offset;

use super::broker::Step;
use super::simulation::Simulation;
use super::storage::Storage;

#[derive(Default)]
pub(super) struct Round {
    syncs: Vec<SyncJob>,
    pub(super) epochs: Vec<EpochJob>,
    pub(super) starts: Vec<StartJob>,
}

/// Runs one round at a time.
#[derive(Default)]
pub(super) struct Rounds {
    /// The next round's jobs other than log syncs.
    pub(super) next: Round,
    /// Partitions that requested a sync.
    unsynced: BTreeSet<PartitionKey>,
    /// Partitions whose log must be truncated.
    cuts: BTreeSet<PartitionKey>,
    running: Option<Round>,
    /// Synced ends whose marks are not written yet.
    marks: Vec<(PartitionKey, Offset)>,
    /// The previous round synced files, whose marks must be synced because no journal holds them.
    marks_are_due: bool,
}

impl Rounds {
    pub(super) fn sync(&mut self, key: PartitionKey) {
        self.unsynced.insert(key);
    }

    pub(super) fn cut(&mut self, key: PartitionKey) {
        self.cuts.insert(key);
    }

    /// Drops the pending work of a closed partition.
    pub(super) fn forget(&mut self, key: PartitionKey) {
        self.next.epochs.retain(|job| job.key != key);
        self.next.starts.retain(|job| job.key != key);
        self.unsynced.remove(&key);
        self.cuts.remove(&key);
    }

    /// Whether no round is touching any log's files.
    pub(super) fn are_idle(&self) -> bool {
        self.running.is_none() && self.marks.is_empty()
    }

    pub(super) fn are_done(&self) -> bool {
        self.running.is_none() && self.next.is_empty() && self.unsynced.is_empty()
    }
}

impl Round {
    fn is_empty(&self) -> bool {
        self.syncs.is_empty() && self.epochs.is_empty() && self.starts.is_empty()
    }

    fn run(&self, env: &LogEnv, marks_are_due: bool) -> Result<bool, LogError> {
        self.epochs.iter().try_for_each(EpochJob::run)?;
        self.starts.iter().try_for_each(StartJob::run)?;
        let jobs = self.syncs.iter();
        let (small, large): (Vec<_>, Vec<_>) = jobs.partition(|job| job.journal_bytes().is_some());
        let is_journaled = env.journal.write(0, &small)?;
        large.iter().try_for_each(|job| job.run())?;
        if marks_are_due {
            env.marks.sync(0)?;
        }
        if !is_journaled {
            small.iter().try_for_each(|job| job.run())?;
        }
        Ok(!large.is_empty() || !is_journaled)
    }
}

impl Storage {
    /// Runs the pending round, if any.
    pub(super) fn run_round(&mut self) -> Option<Round> {
        let round = self.rounds.running.take()?;
        let synced = round.run(&self.env, self.rounds.marks_are_due);
        self.rounds.marks_are_due = synced.expect("the disk is well");
        Some(round)
    }
}

impl Simulation {
    /// Starts a round with all pending work. If one is running, the work waits for the next.
    pub(super) fn begin_round(&mut self, id: BrokerId) {
        let Some(storage) = self.storage(id) else {
            return;
        };
        if storage.rounds.running.is_some() || !storage.rounds.marks.is_empty() {
            return;
        }
        storage.take_files_away();
        let cuts = std::mem::take(&mut storage.rounds.cuts);
        for &key in &cuts {
            let slot = storage.slots.get_mut(&key).expect("it is open");
            slot.replica.truncate().expect("the disk is well");
        }
        if !cuts.is_empty() {
            // Step the truncated replicas to get their outputs. The last step starts the round.
            self.check.counts.cuts += cuts.len() as u64;
            return cuts
                .into_iter()
                .for_each(|key| self.turn(id, key, Vec::new()));
        }
        let mut round = std::mem::take(&mut storage.rounds.next);
        for key in std::mem::take(&mut storage.rounds.unsynced) {
            let slot = storage.slots.get_mut(&key).expect("it is open");
            round.syncs.extend(slot.replica.take_sync_job());
        }
        if round.is_empty() {
            return;
        }
        storage.rounds.running = Some(round);
        let is_slow = self.brokers[&id].slow_until_ms > self.now_ms;
        let delay_ms = if is_slow {
            self.rng.within(200, 3_000)
        } else {
            self.rng.within(1, 6)
        };
        let process = self.process(id).expect("it is up").id;
        self.later(process, delay_ms, Step::Synced);
    }

    /// Completes a round.
    pub(super) fn synced(&mut self, id: BrokerId) {
        let storage = self.storage(id).expect("it has a round");
        let round = storage.run_round().expect("one was begun");
        let synced = round.syncs.iter().map(|job| (job.key, job.end));
        storage.rounds.marks = synced.collect();
        let epochs = round
            .epochs
            .iter()
            .map(|job| (job.key, Input::EpochStarted(job.epoch)));
        let syncs = round
            .syncs
            .iter()
            .map(|job| (job.key, Input::Synced(job.end)));
        let starts = round
            .starts
            .iter()
            .map(|job| (job.key, Input::StartMoved(job.log_start)));
        for (key, input) in epochs.chain(syncs).chain(starts) {
            self.turn(id, key, vec![input]);
        }
        let delay_ms = self.rng.below(3);
        let process = self.process(id).expect("it is up").id;
        if round.syncs.is_empty() {
            self.begin_round(id)
        } else {
            self.later(process, delay_ms, Step::Marked)
        }
    }

    /// Writes the last round's sync marks. A later round syncs them.
    pub(super) fn marked(&mut self, id: BrokerId) {
        let (syncs_marks, is_long) = (self.rng.below(4) == 0, self.rng.below(10) == 0);
        let storage = self.storage(id).expect("it has marks to write");
        let ends = std::mem::take(&mut storage.rounds.marks);
        let LogEnv { marks, journal, .. } = &storage.env;
        marks.write(0, &ends).expect("the disk is well");
        if syncs_marks {
            marks.sync(0).expect("the disk is well");
        }
        if let Some(checkpoint) = journal.begin_checkpoint(0, is_long) {
            checkpoint
                .sync(0, 1)
                .and_then(|()| checkpoint.finish(marks))
                .expect("the disk is well");
        }
        self.begin_round(id);
    }
}
