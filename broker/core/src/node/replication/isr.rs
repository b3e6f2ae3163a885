//! Batches the ISR changes that leaders propose. One command carries the changes of all waiting
//! partitions, and only one is in flight, so many followers returning at once cause only a few
//! commands.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use crate::ids::BrokerId;
use crate::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX;
use crate::metadata::{AlterIsr, IsrChange};
use crate::replica::IsrProposal;

/// The ISR changes that local leaders have requested and that are not yet proposed.
#[derive(Default)]
pub struct IsrProposals(BTreeMap<PartitionKey, IsrProposal>);

impl IsrProposals {
    /// Queues a leader's ISR change, replacing its previous one.
    pub fn push(&mut self, key: PartitionKey, proposal: IsrProposal) {
        self.0.insert(key, proposal);
    }

    /// Takes the next command. A failed one is not retried, because leaders repeat an undecided
    /// change.
    pub fn take_command(&mut self, broker: BrokerId) -> Option<AlterIsr> {
        let change = |(partition, proposal): (_, IsrProposal)| IsrChange {
            partition,
            leader_epoch: proposal.leader_epoch,
            partition_epoch: proposal.partition_epoch,
            in_sync_followers: proposal.in_sync,
            resign_in_favor_of: proposal.resign_in_favor_of,
        };
        let changes: Vec<IsrChange> = std::iter::from_fn(|| self.0.pop_first())
            .take(IN_SYNC_CHANGES_PER_COMMAND_MAX)
            .map(change)
            .collect();
        (!changes.is_empty()).then_some(AlterIsr { broker, changes })
    }
}
