//! The replicated log of the groups partition. Appended records are committed later, or lost with
//! their leader.

use headwater_core::group::{Replay, ReplayError};
use headwater_record::{Batch, LeaderEpoch, Offset};

/// One partition. `start <= committed <= end`.
#[derive(Debug, Default)]
pub(super) struct Log {
    batches: Vec<Batch>,
    start: Offset,
    committed: Offset,
    end: Offset,
    epoch: LeaderEpoch,
}

impl Log {
    pub(super) fn end(&self) -> Offset {
        self.end
    }

    pub(super) fn committed(&self) -> Offset {
        self.committed
    }

    /// Appends a batch if the log ends at `at`.
    pub(super) fn append(&mut self, at: Offset, batch: &Batch) -> bool {
        if at != self.end {
            return false;
        }
        let batch = batch.stamped(at, self.epoch);
        self.end = batch.header().end_offset();
        self.batches.push(batch);
        true
    }

    pub(super) fn commit(&mut self, high_watermark: Offset) {
        assert!(
            high_watermark <= self.end,
            "what is not there cannot be committed"
        );
        self.committed = self.committed.max(high_watermark);
    }

    pub(super) fn move_start(&mut self, start: Offset) {
        assert!(start <= self.committed, "only committed records may go");
        self.start = self.start.max(start);
        self.batches
            .retain(|batch| batch.header().end_offset() > self.start);
    }

    /// Moves leadership to a replica that has only the first `kept` uncommitted batches. Returns
    /// the number of lost batches.
    pub(super) fn change_leader(&mut self, kept: usize) -> usize {
        self.epoch = LeaderEpoch(self.epoch.0 + 1);
        let committed = self.committed;
        let is_open = |batch: &Batch| batch.header().end_offset() > committed;
        let open = self.batches.iter().filter(|batch| is_open(batch)).count();
        let lost = open.saturating_sub(kept);
        self.batches.truncate(self.batches.len() - lost);
        self.end = self
            .batches
            .last()
            .map_or(self.start, |batch| batch.header().end_offset());
        lost
    }

    /// Replays the whole log for a new coordinator, including uncommitted records.
    pub(super) fn replay(&self) -> Result<Replay, ReplayError> {
        let mut replay = Replay::new(self.start);
        self.batches
            .iter()
            .try_for_each(|batch| replay.apply(batch))?;
        Ok(replay)
    }
}
