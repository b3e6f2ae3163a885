//! Passes the requests of partition leaders from the storage threads to the task that proposes them
//! to the quorum.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Command;
use headwater_core::node::{LeaderProposal, LeaderProposals};
use headwater_log::PartitionKey;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// The requests of local leaders that are waiting to be proposed to the quorum. A request either
/// changes an ISR or reserves offsets for new records.
#[derive(Default)]
pub struct SharedProposals {
    waiting: Mutex<LeaderProposals>,
    notify: Notify,
}

impl SharedProposals {
    /// Queues a leader's request. It replaces a waiting request of the same kind for the same
    /// partition.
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
