//! Measures this broker's load, and collects that of all live brokers.

use std::collections::BTreeMap;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{GAPS_LEVEL, Image, Topic};
use headwater_core::placement::{
    BalancePolicy, LoadReport, LoadReports, ReplicaLoad, StorageQuota,
};
use headwater_core::security::QuotaKind;

use super::Broker;
use super::leader_traffic::Counters;
use crate::peer::traffic_service::BrokerLoad;

/// Brokers report their load from this feature level.
pub(super) const LOAD_LEVEL: u32 = GAPS_LEVEL;

/// The responses of the live brokers.
#[derive(Default)]
pub(super) struct ClusterLoad {
    pub(super) reports: LoadReports,
    /// Each broker's `replication.move_bytes_per_second`.
    pub(super) move_rates: BTreeMap<BrokerId, u64>,
    /// The cause of each missing report.
    pub(super) errors: BTreeMap<BrokerId, String>,
}

impl ClusterLoad {
    fn add(&mut self, broker: BrokerId, load: BrokerLoad, requested_ms: u64) {
        self.move_rates.insert(broker, load.move_bytes_per_second);
        let report = LoadReport {
            requested_ms,
            free_bytes: load.free_bytes,
            replicas: load.replicas,
        };
        self.reports.insert(broker, report);
    }
}

impl Broker {
    pub(super) fn sample_leader_traffic(&self) {
        let handles = self.registry.handles();
        let replicas = handles.into_iter().filter_map(|handle| {
            let published = handle.published()?;
            Some(Counters {
                key: handle.key,
                is_leader: published.leading_epoch.is_some(),
                total_bytes: published.appended_bytes + handle.fetched_bytes(),
            })
        });
        let now_ms = self.now().monotonic_ms;
        self.shared.leader_traffic.lock().sample(replicas, now_ms);
    }

    pub(super) fn measure_load(&self) -> Result<BrokerLoad, &'static str> {
        let space = self.storage.space();
        if space.total_bytes == 0 {
            return Err("the free space of its disk cannot be measured");
        }
        let handles = self.registry.handles();
        let traffic = self.shared.leader_traffic.lock();
        let replicas = handles.into_iter().map(|handle| {
            let load = ReplicaLoad {
                size_bytes: handle.published().map_or(0, |it| it.size_bytes),
                leader_bytes_per_second: traffic.bytes_per_second(handle.key),
            };
            (handle.key, load)
        });
        let low_water_bytes = self.storage.limits().low_bytes;
        Ok(BrokerLoad {
            free_bytes: space.free_bytes.saturating_sub(low_water_bytes),
            move_bytes_per_second: self.settings.move_bytes_per_second,
            replicas: replicas.collect(),
        })
    }

    #[boxed]
    pub(super) async fn collect_load(&self) -> ClusterLoad {
        let requested_ms = self.now().monotonic_ms;
        let image = self.image();
        let live = image.brokers().filter(|it| !it.fenced).map(|it| it.id);
        let others = live.filter(|id| *id != self.id()).collect();
        let local = self.measure_load();
        let remote = self.remote_brokers().loads(others).await;
        let mut cluster = ClusterLoad::default();
        match local {
            Ok(load) => cluster.add(self.id(), load, requested_ms),
            Err(cause) => cluster.errors.extend([(self.id(), cause.to_owned())]),
        }
        for (broker, load) in remote.succeeded {
            cluster.add(broker, load, requested_ms);
        }
        let failed = remote.failed.into_iter();
        let errors = failed.map(|it| (BrokerId(it.broker_id as u32), it.error));
        cluster.errors.extend(errors);
        cluster
    }

    pub(super) fn balance_policy(&self, image: &Image) -> BalancePolicy {
        let is_pinned = |topic: &&Topic| self.check_tier_is_shared("replicas", topic).is_err();
        let pinned = image.all_topics().filter(is_pinned);
        let quota = |(namespace, bytes)| {
            let topics = image.topics_of(namespace, self.default_namespace());
            let topics = topics.map(|topic| topic.id).collect();
            StorageQuota { bytes, topics }
        };
        let quotas = image.security().namespace_quotas(QuotaKind::StorageBytes);
        BalancePolicy {
            storage_quotas: quotas.map(quota).collect(),
            threshold_percent: self.settings.balance.threshold_percent,
            pinned_topics: pinned.map(|topic| topic.id).collect(),
            ..BalancePolicy::default()
        }
    }
}
