//! Sync rounds, which implement group commit.

use headwater_log::{EpochJob, PartitionKey, StartJob, SyncJob};
use headwater_record::{LeaderEpoch, Offset};

/// The work that becomes durable together in one group commit.
#[derive(Default)]
pub struct SyncRound {
    /// Logs to sync.
    pub syncs: Vec<SyncJob>,
    /// Jobs that replace a partition's leader epochs file.
    pub epochs: Vec<EpochJob>,
    /// Jobs that persist a partition's log start offset.
    pub log_starts: Vec<StartJob>,
}

impl SyncRound {
    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        self.syncs.is_empty() && self.epochs.is_empty() && self.log_starts.is_empty()
    }

    /// Drops the epoch and start jobs of partitions that are no longer open.
    pub fn retain(&mut self, is_open: impl Fn(&PartitionKey) -> bool) {
        self.epochs.retain(|job| is_open(&job.key));
        self.log_starts.retain(|job| is_open(&job.key));
    }
}

/// The result of a sync round.
pub struct SyncRoundResult {
    /// Partitions with their synced end offsets.
    pub synced: Vec<(PartitionKey, Offset)>,
    /// Partitions, each with the leader epoch that is now durable in its epochs file.
    pub epochs: Vec<(PartitionKey, LeaderEpoch)>,
    /// Partitions, each with the log start offset that is now durable.
    pub log_starts: Vec<(PartitionKey, Offset)>,
    /// Epoch and start jobs that failed on a full disk. They are retried first in the next round.
    pub deferred: SyncRound,
}
