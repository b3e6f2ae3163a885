//! In-sync sets that leaders ask the metadata for. One command carries those of all partitions that wait, and only one is
//! under way: when many followers come back at once, that is a handful of commands.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX;
use headwater_core::metadata::{ChangeInSync, InSyncChange};
use headwater_core::replica::ProposedInSync;
use headwater_log::PartitionKey;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// What leaders of this broker have asked for and nobody has proposed yet.
#[derive(Default)]
pub struct InSyncProposals {
    waiting: Mutex<BTreeMap<PartitionKey, ProposedInSync>>,
    news: Notify,
}

impl InSyncProposals {
    /// A leader asks for another in-sync set, in place of what it asked for before.
    pub fn propose(&self, key: PartitionKey, proposed: ProposedInSync) {
        self.waiting.lock().insert(key, proposed);
        self.news.notify_one();
    }

    /// Waits for something to propose.
    pub(crate) async fn next(&self, broker: BrokerId) -> ChangeInSync {
        loop {
            let changes = self.take();
            if !changes.is_empty() {
                return ChangeInSync { broker, changes };
            }
            self.news.notified().await;
        }
    }

    fn take(&self) -> Vec<InSyncChange> {
        let mut waiting = self.waiting.lock();
        let next = std::iter::from_fn(|| waiting.pop_first());
        let change = |(partition, proposed): (_, ProposedInSync)| InSyncChange {
            partition,
            leader_epoch: proposed.leader_epoch,
            partition_epoch: proposed.partition_epoch,
            in_sync: proposed.in_sync,
            resigns_for: proposed.resigns_for,
        };
        next.take(IN_SYNC_CHANGES_PER_COMMAND_MAX)
            .map(change)
            .collect()
    }
}
