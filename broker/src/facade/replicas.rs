//! Reports on the replicas that this broker holds, as leader or follower.

use headwater_log::{ActiveProducer, DiskSpace, PartitionKey};

use super::Broker;
use crate::peer::fan_out::RemoteBrokers;
use crate::peer::replica_service::{LocalReplicas, LogDir};

impl Broker {
    pub(crate) fn remote_brokers(&self) -> RemoteBrokers<'_> {
        RemoteBrokers {
            metadata: &self.metadata,
            forwarding: self.forwarding.as_deref(),
        }
    }

    /// Measures the size and free space of the data directory's file system.
    pub(crate) fn disk_space(&self) -> DiskSpace {
        self.storage.space()
    }

    /// Describes this broker's data directory.
    pub(crate) fn log_dir(&self) -> LogDir {
        let space = self.storage.space();
        let handles = self.registry.handles().into_iter();
        let sizes = handles.filter_map(|it| Some((it.key, it.published()?.size_bytes)));
        let configured = &self.settings.data_dir;
        let path = std::path::absolute(configured).unwrap_or_else(|_| configured.clone());
        LogDir {
            path: path.display().to_string(),
            total_bytes: space.total_bytes,
            free_bytes: space.free_bytes,
            sizes: sizes.collect(),
        }
    }

    /// Returns the producers known to the local replica, or `None` if this broker has no open
    /// replica of the partition.
    pub(crate) async fn active_producers(&self, key: PartitionKey) -> Option<Vec<ActiveProducer>> {
        let handle = self
            .registry
            .get(key)
            .filter(|_| self.metadata.is_replica_of(key))?;
        handle.active_producers().await
    }
}

#[tonic::async_trait]
impl LocalReplicas for Broker {
    fn log_dir(&self) -> LogDir {
        Broker::log_dir(self)
    }

    async fn active_producers(&self, key: PartitionKey) -> Option<Vec<ActiveProducer>> {
        Broker::active_producers(self, key).await
    }
}
