//! Maps this broker's partitions to their handles and storage threads.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::scrub::LocalReplicas;
use headwater_log::{LogView, MarkStore, PartitionKey};
use parking_lot::RwLock;
use tokio::sync::watch;

use super::handle::PartitionHandle;
use super::message::{Message, ShardMailbox};

/// All partitions of this broker by key, and the shards that own them.
pub struct Registry {
    shards: Vec<ShardMailbox>,
    marks: Arc<MarkStore>,
    partitions: RwLock<HashMap<PartitionKey, Arc<PartitionHandle>>>,
    partition_added: watch::Sender<()>,
}

impl Registry {
    /// Creates an empty registry. `marks` determines which shard owns a partition.
    pub fn new(shards: Vec<ShardMailbox>, marks: Arc<MarkStore>) -> Registry {
        Registry {
            shards,
            marks,
            partitions: RwLock::default(),
            partition_added: watch::Sender::new(()),
        }
    }

    /// Returns the partition's handle, if this broker has it.
    pub fn get(&self, key: PartitionKey) -> Option<Arc<PartitionHandle>> {
        self.partitions.read().get(&key).cloned()
    }

    /// Adds a partition that its shard has yet to open.
    pub fn add(&self, key: PartitionKey) -> Arc<PartitionHandle> {
        let handle = PartitionHandle::new(key, self.shard_of(key).clone());
        self.partitions.write().insert(key, handle.clone());
        self.partition_added.send_replace(());
        handle
    }

    pub fn remove(&self, key: PartitionKey) {
        self.partitions.write().remove(&key);
    }

    /// Subscribes to the addition of partitions.
    pub fn watch_added(&self) -> watch::Receiver<()> {
        self.partition_added.subscribe()
    }

    /// Returns the mailbox of the shard that owns a partition.
    pub fn shard_of(&self, key: PartitionKey) -> &ShardMailbox {
        &self.shards[self.shard_index(key)]
    }

    pub fn shard_index(&self, key: PartitionKey) -> usize {
        self.marks.shard_of(key)
    }

    pub fn shards(&self) -> &[ShardMailbox] {
        &self.shards
    }

    /// Returns the number of partitions.
    pub fn count(&self) -> usize {
        self.partitions.read().len()
    }

    pub fn handles(&self) -> Vec<Arc<PartitionHandle>> {
        self.partitions.read().values().cloned().collect()
    }
}

/// Stops the threads of a broker that is dropped without a stop. They would otherwise run forever,
/// because a shard and its syncer hold each other's mailboxes.
impl Drop for Registry {
    fn drop(&mut self) {
        for shard in &self.shards {
            shard.send(Message::Abandon);
        }
    }
}

impl LocalReplicas for Registry {
    fn keys(&self) -> Vec<PartitionKey> {
        self.handles().iter().map(|handle| handle.key).collect()
    }

    fn view(&self, key: PartitionKey) -> Option<LogView> {
        Some(self.get(key)?.published()?.view.clone())
    }
}
