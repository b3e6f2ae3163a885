//! Shares the leaders' proposals between the storage threads and the task that proposes them.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Command;
use headwater_core::node::{LeaderProposal, LeaderProposals};
use headwater_log::PartitionKey;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// The ISR changes and reservations that local leaders have requested and that are not yet proposed.
#[derive(Default)]
pub struct SharedProposals {
    waiting: Mutex<LeaderProposals>,
    notify: Notify,
}

impl SharedProposals {
    /// Queues a leader's change, replacing its previous one of that kind.
    pub fn propose(&self, key: PartitionKey, proposal: LeaderProposal) {
        self.waiting.lock().push(key, proposal);
        self.notify.notify_one();
    }

    /// Waits for changes to propose.
    pub(crate) async fn next_command(&self, broker: BrokerId) -> Command {
        loop {
            if let Some(command) = self.waiting.lock().take_command(broker) {
                return command;
            }
            self.notify.notified().await;
        }
    }
}
