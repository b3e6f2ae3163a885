//! Checks each replica's last stable offset, and its reads with `read_committed` isolation.

use headwater_core::node::PublishedState;
use headwater_log::{Log, PartitionKey};
use headwater_record::Offset;

use super::Isolation;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// Maximum number of offsets in a sampled read.
const SAMPLE_OFFSETS_MAX: u64 = 60;

/// Checks that each open transaction starts in the log. Any other might never get a marker.
pub(in crate::cluster) fn check_open_transactions(id: MachineId, log: &Log) {
    let (newest, end) = (log.transactions().oldest_first().last(), log.end());
    assert!(
        newest.is_none_or(|open| open.first_offset < end),
        "{id} has the open transaction {newest:?} in a log that ends at {end}"
    );
}

impl Simulation {
    /// Requires that the history has all records below the replica's high watermark.
    pub(super) fn observe_transactions(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        state: &PublishedState,
    ) {
        let head = self.check.image.partition(key).and_then(|it| it.tier);
        // A follower may learn of a deletion from the tier's head before its leader moves its log
        // start. It then drops those records, and can serve them from neither its disk nor the tier.
        let tier_start = head.map(|it| it.start).unwrap_or_default();
        let dropped_end = tier_start.min(state.view.local_start());
        let history = self.check.history(key);
        if let Some(open) = history.first_open(state.view.log_start().max(dropped_end)) {
            let end = state.last_stable_offset;
            assert!(
                end <= open || history.damaged_on == Some(id) || history.is_abandoned,
                "{id} has the last stable offset {end} in {key:?}, but the transaction of {open} is open"
            );
        }
        // A replica that catches up lacks markers that the history already has.
        let is_behind = state.high_watermark.plus(SAMPLE_OFFSETS_MAX) < history.end;
        let is_checked =
            history.damaged_on != Some(id) && !history.may_lose() && !history.is_abandoned;
        let changes = std::mem::take(&mut history.transactions.changes);
        if is_behind && is_checked && state.has_transactions {
            let from = Offset::new(
                state
                    .last_stable_offset
                    .get()
                    .saturating_sub(SAMPLE_OFFSETS_MAX),
            );
            let offsets = from.max(state.view.local_start())..state.last_stable_offset;
            self.read_disk(id, key, &state.view, offsets, Isolation::Committed);
        }
        for change in changes {
            self.check_transaction_change(key, change);
        }
    }

    /// Reads a few committed records from each replica. Consumers mostly read a leader's newest ones.
    pub(in crate::cluster) fn sample_committed_reads(&mut self) {
        for key in self.transactional_partitions() {
            for (id, _, state) in self.checked_replicas(key) {
                let start = state.view.local_start();
                let end = state.last_stable_offset;
                let from = Offset::new(self.rng.within(start.get(), end.get()));
                let offsets = from..from.plus(SAMPLE_OFFSETS_MAX).min(end);
                self.read_disk(id, key, &state.view, offsets, Isolation::Committed);
            }
        }
    }

    fn transactional_partitions(&self) -> Vec<PartitionKey> {
        let keys = self
            .scenario
            .transactions
            .map(|_| self.check.user_partitions());
        keys.unwrap_or_default()
    }

    /// Checks that each job has committed since the faults, and that no transaction hangs.
    pub(super) fn have_transactions_ended(&mut self) -> Result<(), String> {
        self.have_jobs_finished()?;
        for key in self.transactional_partitions() {
            for (id, _, state) in self.checked_replicas(key) {
                let last_stable_offset = state.last_stable_offset;
                let end = state.high_watermark;
                if last_stable_offset < end {
                    return Err(format!(
                        "{id} has {key:?} stable up to {last_stable_offset}, not {end}"
                    ));
                }
            }
        }
        Ok(())
    }

    /// Reads all committed records of a recovered cluster, and checks the copies.
    pub(super) fn audit_transactions(&mut self) {
        for key in self.transactional_partitions() {
            for (id, _, state) in self.checked_replicas(key) {
                let offsets = state.view.local_start()..state.last_stable_offset;
                self.read_disk(id, key, &state.view, offsets, Isolation::Committed);
            }
        }
        self.check_copies();
    }
}
