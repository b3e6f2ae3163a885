//! Batches the ISR changes that leaders propose. One command carries the changes of all waiting
//! partitions, and only one is in flight, so many followers returning at once cause only a few
//! commands.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX;
use headwater_core::metadata::{AlterIsr, IsrChange};
use headwater_core::replica::IsrProposal;
use headwater_log::PartitionKey;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// The ISR changes that local leaders have requested and that are not yet proposed.
#[derive(Default)]
pub struct InSyncProposals {
    waiting: Mutex<BTreeMap<PartitionKey, IsrProposal>>,
    notify: Notify,
}

impl InSyncProposals {
    /// Queues a leader's ISR change, replacing its previous one.
    pub fn propose(&self, key: PartitionKey, proposed: IsrProposal) {
        self.waiting.lock().insert(key, proposed);
        self.notify.notify_one();
    }

    /// Waits for changes to propose.
    pub(crate) async fn next_command(&self, broker: BrokerId) -> AlterIsr {
        loop {
            let changes = self.take();
            if !changes.is_empty() {
                return AlterIsr { broker, changes };
            }
            self.notify.notified().await;
        }
    }

    fn take(&self) -> Vec<IsrChange> {
        let mut waiting = self.waiting.lock();
        let next = std::iter::from_fn(|| waiting.pop_first());
        let change = |(partition, proposed): (_, IsrProposal)| IsrChange {
            partition,
            leader_epoch: proposed.leader_epoch,
            partition_epoch: proposed.partition_epoch,
            in_sync_followers: proposed.in_sync,
            resign_in_favor_of: proposed.resign_in_favor_of,
        };
        next.take(IN_SYNC_CHANGES_PER_COMMAND_MAX)
            .map(change)
            .collect()
    }
}
