//! Reports on the replicas that this broker holds, as leader or follower.

use std::collections::BTreeMap;

use headwater_boxed::boxed;
use headwater_core::group::LogEnds;
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_core::placement::{Copies, LogCopy};
use headwater_log::{ActiveProducer, DiskSpace, PartitionKey};

use super::Broker;
use crate::peer::fan_out::RemoteBrokers;
use crate::peer::replica_service::{LagSelection, LocalReplicas, LogDir, LogPosition, TopicLag};
use crate::runtime::error::BrokerError;

impl Broker {
    pub fn remote_brokers(&self) -> RemoteBrokers<'_> {
        RemoteBrokers {
            metadata: &self.metadata,
            forwarding: self.forwarding.as_deref(),
        }
    }

    /// Asks all live brokers to describe the logs that they hold for these partitions. An unclean
    /// election uses the result to choose the best copy.
    pub(super) async fn live_copies(
        &self,
        image: &Image,
        keys: &[PartitionKey],
    ) -> Result<Copies, BrokerError> {
        if keys.is_empty() {
            return Ok(Copies::default());
        }
        let mut brokers = Copies::brokers_to_query(image);
        let is_live = brokers.contains(&self.id());
        brokers.retain(|id| *id != self.id());
        let copies = self.remote_brokers().copies(brokers, keys).await;
        let mut copies = copies.map_err(|silent| {
            let message = format!(
                "broker {} may hold a better copy, but cannot be queried: {}; retry once it \
                 responds or is fenced",
                silent.broker_id, silent.error
            );
            BrokerError::invalid("accept_loss", message)
        })?;
        for &key in keys.iter().filter(|_| is_live) {
            if let Some(copy) = self.log_copy(key) {
                copies.insert(key, self.id(), copy);
            }
        }
        Ok(copies)
    }

    /// Measures the size and free space of the data directory's file system.
    pub fn disk_space(&self) -> DiskSpace {
        self.storage.space()
    }

    /// Describes this broker's data directory.
    pub fn log_dir(&self) -> LogDir {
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
    #[boxed]
    pub async fn active_producers(&self, key: PartitionKey) -> Option<Vec<ActiveProducer>> {
        let handle = self
            .registry
            .get(key)
            .filter(|_| self.metadata.is_replica_of(key))?;
        handle.active_producers().await
    }
}

#[boxed]
impl LocalReplicas for Broker {
    fn log_dir(&self) -> LogDir {
        Broker::log_dir(self)
    }

    fn log_copy(&self, key: PartitionKey) -> Option<LogCopy> {
        let state = self.registry.get(key)?.published()?;
        let image = self.metadata.image();
        Some(LogCopy::of(
            &state.view,
            state.commit_mark,
            image.partition(key)?,
        ))
    }

    fn log_ends(&self) -> LogEnds {
        let has_lease = self.session.has_lease(self.clock.now().monotonic_ms);
        let is_private = self.tier.as_ref().is_some_and(|tier| tier.is_private);
        LogEnds::local(
            &self.image(),
            &self.settings.topics.effective(),
            is_private,
            |key| {
                self.registry
                    .get(key)?
                    .published()?
                    .leader_end()
                    .filter(|_| has_lease)
            },
        )
    }

    fn led_rates(&self) -> BTreeMap<TopicId, f64> {
        self.shared.topic_growth.rates()
    }

    async fn append_times(&self, positions: Vec<LogPosition>) -> BTreeMap<LogPosition, i64> {
        self.local_append_times(positions).await
    }

    fn lags(&self, selection: &LagSelection) -> Vec<TopicLag> {
        self.metrics.groups.select(|name, lag| {
            let group = format!("{}/{}", name.namespace, name.group);
            (selection.topics.contains(&name.topic) || selection.groups.contains(&group)).then(
                || TopicLag {
                    group,
                    topic: name.topic.clone(),
                    records: lag.records.known,
                    unknown_records: lag.records.unknown_count,
                    age_ms: lag.age_ms.known,
                    unknown_ages: lag.age_ms.unknown_count,
                    growth: lag.growth,
                },
            )
        })
    }

    async fn active_producers(&self, key: PartitionKey) -> Option<Vec<ActiveProducer>> {
        Broker::active_producers(self, key).await
    }
}
