//! Commits all ready heads in one metadata command.

use std::collections::HashMap;

use headwater_core::ids::BrokerId;
use headwater_core::limits::TIER_HEADS_PER_COMMAND_MAX;
use headwater_core::metadata::{CommitTierHeads, TierHeadCommit};
use headwater_log::PartitionKey;
use headwater_tier::Proposal;
use rand::Rng;

use super::super::{BrokerTier, head_to_metadata};
use super::Driver;
use super::jobs::Completion;
use crate::metadata::MetadataHandle;
use crate::runtime::clock::Clock;

impl Driver {
    /// Proposes the heads of all partitions whose manifests are written, if the commit interval has
    /// passed and no command is in flight.
    pub(super) fn commit(&mut self) {
        let now_ms = self.parts.clock.now().monotonic_ms;
        if self.is_committing || self.proposals.is_empty() || now_ms < self.next_commit_at_ms {
            return;
        }
        self.is_committing = true;
        self.next_commit_at_ms =
            now_ms + self.parts.tier.settings.commit_interval.as_millis() as u64;
        let count = self.proposals.len().min(TIER_HEADS_PER_COMMAND_MAX);
        let proposals: Vec<Proposal> = self.proposals.drain(..count).collect();
        let tier = self.parts.tier.clone();
        let clock = self.parts.clock.clone();
        let metadata = self.parts.metadata.clone();
        let broker = self.parts.broker;
        self.running_jobs.spawn(async move {
            let result = propose(&tier, &clock, &metadata, broker, &proposals).await;
            Completion::Commit(proposals, result)
        });
    }

    /// Notifies the partitions of the results of their proposals.
    pub(super) fn on_commit_completed(
        &mut self,
        proposals: &[Proposal],
        result: &Result<HashMap<PartitionKey, String>, String>,
    ) {
        self.is_committing = false;
        let now = self.parts.clock.now();
        for proposal in proposals {
            let Some(partition_state) = self.partitions.get_mut(&proposal.key) else {
                continue;
            };
            if partition_state.partition.leader_epoch() != proposal.head.leader_epoch {
                continue;
            }
            let reason = match result {
                Ok(rejected) => rejected.get(&proposal.key),
                Err(reason) => Some(reason),
            };
            if let Some(reason) = reason {
                tracing::warn!(partition = ?proposal.key, why = reason, "cannot commit a tier head");
            }
            let reason = reason.map(String::as_str);
            partition_state
                .partition
                .on_commit_result(reason, now, rand::rng().random());
            self.wake(proposal.key);
        }
    }
}

async fn propose(
    tier: &BrokerTier,
    clock: &Clock,
    metadata: &MetadataHandle,
    broker: BrokerId,
    proposals: &[Proposal],
) -> Result<HashMap<PartitionKey, String>, String> {
    let checked = tier.fence.check(&tier.tier, clock.now().monotonic_ms).await;
    if let Err(error) = checked {
        tier.state.record_ownership_loss(&error);
        return Err(error.to_string());
    }
    if tier.fence.is_stale(clock.now().monotonic_ms) {
        return Err("the ownership check took too long".to_owned());
    }
    let heads = proposals.iter().map(|proposal| TierHeadCommit {
        partition: proposal.key,
        parent: proposal.parent,
        head: head_to_metadata(proposal.head),
    });
    let command = CommitTierHeads {
        broker,
        heads: heads.collect(),
    };
    let result = metadata.propose(command).await;
    let rejected = result
        .map_err(|error| error.to_string())?
        .rejected
        .into_iter();
    Ok(rejected
        .map(|(key, reason)| (key, reason.to_string()))
        .collect())
}
