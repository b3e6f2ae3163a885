//! Batches the metadata changes that leaders propose. One command carries the changes of all
//! waiting partitions, and only one command is in flight at a time. A failover of many partitions
//! thus causes only a few commands.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use crate::ids::BrokerId;
use crate::limits::{IN_SYNC_CHANGES_PER_COMMAND_MAX, RESERVATIONS_PER_COMMAND_MAX};
use crate::metadata::{AlterIsr, Command, IsrChange, Reservation, ReserveOffsets};
use crate::replica::IsrProposal;

/// A change that a leader requests for its partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LeaderProposal {
    Isr(IsrProposal),
    Offsets(Reservation),
}

/// The changes that local leaders have requested and that are not yet proposed.
#[derive(Default)]
pub struct LeaderProposals {
    isr_changes: BTreeMap<PartitionKey, IsrProposal>,
    reservations: BTreeMap<PartitionKey, Reservation>,
}

impl LeaderProposals {
    /// Queues a leader's change. It replaces any queued change of the same kind for that partition.
    pub fn push(&mut self, key: PartitionKey, proposal: LeaderProposal) {
        match proposal {
            LeaderProposal::Isr(isr) => drop(self.isr_changes.insert(key, isr)),
            LeaderProposal::Offsets(offsets) => drop(self.reservations.insert(key, offsets)),
        }
    }

    /// Takes the next command. A failed one is not retried, because leaders repeat an undecided
    /// change.
    pub fn take_command(&mut self, broker: BrokerId) -> Option<Command> {
        let change = |(partition, proposal): (_, IsrProposal)| IsrChange {
            partition,
            leader_epoch: proposal.leader_epoch,
            partition_epoch: proposal.partition_epoch,
            in_sync_followers: proposal.in_sync,
            resign_in_favor_of: proposal.resign_in_favor_of,
        };
        let changes: Vec<IsrChange> = std::iter::from_fn(|| self.isr_changes.pop_first())
            .take(IN_SYNC_CHANGES_PER_COMMAND_MAX)
            .map(change)
            .collect();
        if !changes.is_empty() {
            return Some(Command::AlterIsr(AlterIsr { broker, changes }));
        }
        let reservations: Vec<Reservation> = std::iter::from_fn(|| self.reservations.pop_first())
            .take(RESERVATIONS_PER_COMMAND_MAX)
            .map(|(_, reservation)| reservation)
            .collect();
        (!reservations.is_empty()).then_some(Command::ReserveOffsets(ReserveOffsets {
            broker,
            reservations,
        }))
    }
}
