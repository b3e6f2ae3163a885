//! Measures the logs of the namespaces that have a storage quota.

use std::collections::HashMap;
use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_boxed::boxed;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::metadata::Topic;
use headwater_core::security::QuotaKind;
use headwater_log::{PartitionKey, TenantUsage};

use super::{Broker, blocking};
use crate::runtime::limits::STORAGE_QUOTA_INTERVAL;

pub(super) type StorageUsage = ArcSwap<Sample>;

#[derive(Default)]
pub(super) struct Sample {
    /// The namespaces that have a quota.
    pub(super) namespaces: Vec<TenantUsage>,
    /// The topics that accept no records because their namespace has used up its storage quota. The
    /// value is the size of that quota.
    full_topics: HashMap<TopicId, usize>,
}

impl Broker {
    /// Returns the quota of a partition's namespace, if that is used up.
    pub(super) fn exceeded_storage_quota(&self, partition: PartitionKey) -> Option<usize> {
        let sample = self.shared.storage_usage.load();
        sample.full_topics.get(&TopicId(partition.topic)).copied()
    }

    /// Measures the namespaces' storage forever. While none has a quota, it only waits for one to
    /// be set.
    #[boxed]
    pub async fn enforce_storage_quotas(self: Arc<Broker>) {
        let mut changes = self.watch_security();
        loop {
            let broker = self.clone();
            let sample = blocking(move || broker.measure_storage()).await;
            let has_quota = !sample.namespaces.is_empty();
            self.shared.storage_usage.store(Arc::new(sample));
            if has_quota {
                tokio::time::sleep(STORAGE_QUOTA_INTERVAL).await;
            } else if changes.changed().await.is_err() {
                return;
            }
        }
    }

    fn measure_storage(&self) -> Sample {
        let image = self.image();
        let mut sample = Sample::default();
        for (namespace, quota) in image.security().namespace_quotas(QuotaKind::StorageBytes) {
            let topics = || image.topics_of(namespace, self.default_namespace());
            let bytes = topics().map(|it| self.local_bytes(it)).sum();
            let quota = quota as usize;
            if bytes >= quota {
                sample.full_topics.extend(topics().map(|it| (it.id, quota)));
            }
            sample.namespaces.push(TenantUsage {
                tenant: namespace.to_owned(),
                used: bytes,
                limit: quota,
            });
        }
        sample
    }

    fn local_bytes(&self, topic: &Topic) -> usize {
        let keys =
            (0..topic.partitions.len() as u32).map(|it| topic.id.partition(PartitionIdx(it)));
        let replicas = keys.filter_map(|key| self.registry.get(key)?.published());
        replicas.map(|it| it.size_bytes as usize).sum()
    }
}
