//! Keeps moves within the tenants' storage quotas, which count on each broker.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use super::Loads;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::Image;

/// A move leaves this fraction of a quota unused, for the tenant's further records.
const HEADROOM_DIVISOR: u64 = 5;

/// The limit on the size of some topics' replicas on each broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StorageQuota {
    pub bytes: u64,
    pub topics: Vec<TopicId>,
}

/// The use of each quota on each broker. A replica that leaves frees nothing here, because its
/// files stay until its move completes.
#[derive(Clone)]
pub(super) struct QuotaUse {
    /// The quotas of each topic, as their indexes and their sizes without the headroom.
    limits: BTreeMap<TopicId, Vec<(usize, u64)>>,
    used_bytes: BTreeMap<(usize, BrokerId), u64>,
}

impl QuotaUse {
    pub(super) fn new(image: &Image, loads: &Loads, quotas: &[StorageQuota]) -> QuotaUse {
        let mut limits: BTreeMap<TopicId, Vec<(usize, u64)>> = BTreeMap::new();
        for (index, quota) in quotas.iter().enumerate() {
            let limit = quota.bytes - quota.bytes / HEADROOM_DIVISOR;
            for topic in &quota.topics {
                limits.entry(*topic).or_default().push((index, limit));
            }
        }
        let topics = Vec::from_iter(limits.keys().filter_map(|id| image.topic_by_id(*id)));
        let mut usage = QuotaUse {
            limits,
            used_bytes: BTreeMap::new(),
        };
        for (key, partition) in topics.iter().flat_map(|it| it.keyed_partitions()) {
            for broker in &partition.replicas {
                usage.add(key, *broker, loads.size_bytes(key).unwrap_or(0));
            }
        }
        usage
    }

    pub(super) fn fits(&self, key: PartitionKey, broker: BrokerId, size_bytes: u64) -> bool {
        let mut limits = self.limits.get(&TopicId(key.topic)).into_iter().flatten();
        limits.all(|(index, limit)| {
            let used = self.used_bytes.get(&(*index, broker)).copied();
            used.unwrap_or(0).saturating_add(size_bytes) <= *limit
        })
    }

    pub(super) fn add(&mut self, key: PartitionKey, broker: BrokerId, size_bytes: u64) {
        for (index, _) in self.limits.get(&TopicId(key.topic)).into_iter().flatten() {
            let used = self.used_bytes.entry((*index, broker)).or_default();
            *used = used.saturating_add(size_bytes);
        }
    }
}
