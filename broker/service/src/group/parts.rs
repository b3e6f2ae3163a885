//! The dependencies of this module's tasks.

use std::sync::Arc;

use headwater_core::groups_topic::{GroupConfig, GroupMemory};
use headwater_core::node::Session;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::metadata::MetadataHandle;
use crate::peer::forward::Forwarding;
use crate::peer::replica_service::LocalReplicas;
use crate::runtime::clock::Clock;
use crate::runtime::findings::Findings;
use crate::runtime::memory::PeerBudget;
use crate::runtime::metrics::GroupMetrics;
use crate::storage::calls::CallQueue;
use crate::storage::data_dir::Storage;
use crate::storage::partition::registry::Registry;
use crate::tier::BrokerTier;

/// Shared by all coordinators of a broker.
pub struct CoordinatorParts {
    pub config: GroupConfig,
    pub metadata: MetadataHandle,
    pub registry: Arc<Registry>,
    pub storage: Arc<Storage>,
    pub session: Session,
    pub clock: Clock,
    pub state_memory: GroupMemory,
    /// Memory budget for batches that are appended but not yet committed.
    pub append_memory: PeerBudget,
    pub calls: Arc<CallQueue>,
    pub findings: Findings,
}

/// Dependencies of the tasks that measure the groups' lag and back up their offsets.
pub struct MonitorParts {
    pub metadata: MetadataHandle,
    pub registry: Arc<Registry>,
    pub session: Session,
    pub clock: Clock,
    pub tier: Option<Arc<BrokerTier>>,
    pub forwarding: Option<Arc<Forwarding>>,
    pub metrics: GroupMetrics,
    pub record_ends: Arc<dyn RecordEnds>,
    pub replicas: Arc<dyn LocalReplicas>,
}

/// A log can end in fillers, markers or aborted records, and most clients commit only up to the last record.
#[tonic::async_trait]
pub trait RecordEnds: Send + Sync {
    /// Returns the offset after the partition's last record, or the high watermark if the partition
    /// has no records. Returns `None` if no lookup is needed because every offset has a record.
    /// Also returns `None` if a transaction is open, or if the leader does not respond.
    async fn record_end(&self, key: PartitionKey) -> Option<Offset>;
}
