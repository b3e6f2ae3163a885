//! Commits all ready heads in one metadata command.

use headwater_core::limits::TIER_HEADS_PER_COMMAND_MAX;
use headwater_core::metadata::{CommitTierHeads, TierHeadCommit};

use super::jobs::{CommitResult, Outcome};
use super::{Driver, DriverParts, JobClass};
use crate::partition::Proposal;

impl Driver {
    /// Proposes the heads of all partitions whose manifests are written, if the commit interval has
    /// passed and no command is in flight.
    pub(super) fn commit(&mut self) {
        let now_ms = self.parts.now_ms();
        if self.is_committing || self.proposals.is_empty() || now_ms < self.next_commit_at_ms {
            return;
        }
        self.is_committing = true;
        self.next_commit_at_ms = now_ms + self.parts.settings.commit_interval_ms;
        let count = self.proposals.len().min(TIER_HEADS_PER_COMMAND_MAX);
        let proposals: Vec<Proposal> = self.proposals.drain(..count).collect();
        let parts = self.parts.clone();
        self.spawn(JobClass::Unlimited, async move {
            let result = parts.propose(&proposals).await;
            Outcome::Commit(proposals, result)
        });
    }

    /// Notifies the partitions of the results of their proposals.
    pub(super) fn on_commit_completed(&mut self, proposals: &[Proposal], result: &CommitResult) {
        self.is_committing = false;
        let now = self.parts.host.now();
        for &Proposal { key, head, .. } in proposals {
            let jitter = self.parts.host.random();
            let Some(partition_state) = self.partition_in_epoch(key, head.leader_epoch) else {
                continue;
            };
            let reason = match result {
                Ok(rejected) => rejected.get(&key),
                Err(reason) => Some(reason),
            };
            if let Some(reason) = reason {
                tracing::warn!(partition = ?key, why = reason, "cannot commit a tier head");
            }
            let reason = reason.map(String::as_str);
            partition_state
                .partition
                .on_commit_result(reason, now, jitter);
            self.wake(key);
        }
    }
}

impl DriverParts {
    async fn propose(&self, proposals: &[Proposal]) -> CommitResult {
        if let Err(error) = self.fence.check(&self.tier, self.now_ms()).await {
            self.state.record_ownership_loss(&error);
            return Err(error.to_string());
        }
        if self.fence.is_stale(self.now_ms()) {
            return Err("the ownership check took too long".to_owned());
        }
        let heads = proposals.iter().map(|proposal| TierHeadCommit {
            partition: proposal.key,
            parent: proposal.parent,
            head: proposal.head,
        });
        let command = CommitTierHeads {
            broker: self.settings.registration.broker,
            heads: heads.collect(),
        };
        let rejected = self.host.commit_heads(command).await?.rejected.into_iter();
        Ok(rejected
            .map(|(key, reason)| (key, reason.to_string()))
            .collect())
    }
}
