//! Metrics of consumer group lag.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use headwater_settings::LagTotal;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

use super::Registrar;
use super::queues::{QueueCounts, QueueMetrics};

/// The labels of a group and one of its topics.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, EncodeLabelSet)]
pub struct GroupTopic {
    pub namespace: String,
    pub group: String,
    /// `namespace/name`.
    pub topic: String,
}

/// A group's lag in one topic.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct GroupLag {
    /// Unconsumed records, over all partitions.
    pub records: LagTotal,
    /// Age of the oldest unconsumed record.
    pub age_ms: LagTotal,
    /// Change of `records` per second, over the last minute.
    pub growth: Option<f64>,
    /// Set if the group is a queue. The field `records` then holds the queue's backlog.
    pub queue: Option<QueueCounts>,
}

/// Group metrics as of the last sample.
#[derive(Clone, Debug)]
pub struct GroupMetrics {
    groups: Gauge,
    lag_records: Family<GroupTopic, Gauge>,
    lag_seconds: Family<GroupTopic, Gauge<f64, AtomicU64>>,
    unknown_partitions: Family<GroupTopic, Gauge>,
    queues: QueueMetrics,
    current_lags: Arc<Mutex<BTreeMap<GroupTopic, GroupLag>>>,
}

impl GroupMetrics {
    pub(super) fn register(registrar: &mut Registrar<'_>) -> GroupMetrics {
        GroupMetrics {
            groups: registrar.add("groups", "Consumer groups that this broker coordinates"),
            lag_records: registrar.add(
                "group_lag_records",
                "Records that a consumer group has not yet committed, over all partitions of a \
                 topic; absent if unknown",
            ),
            lag_seconds: registrar.add_seconds(
                "group_lag",
                "Time since the append of the oldest record in a topic that a consumer group has \
                 not yet committed; absent if unknown",
                Family::default(),
            ),
            unknown_partitions: registrar.add(
                "group_lag_unknown_partitions",
                "Partitions that are missing from a consumer group's lag, such as those with \
                 records but no committed offset",
            ),
            queues: QueueMetrics::register(registrar),
            current_lags: Arc::default(),
        }
    }

    /// Maps the series of the last sample, and keeps the results that are `Some`.
    pub(crate) fn select<T>(&self, select: impl Fn(&GroupTopic, &GroupLag) -> Option<T>) -> Vec<T> {
        self.current_lags
            .lock()
            .iter()
            .filter_map(|(name, lag)| select(name, lag))
            .collect()
    }

    /// Replaces all series with these.
    pub fn update(&self, group_count: usize, lags: BTreeMap<GroupTopic, GroupLag>) {
        self.groups.set(group_count as i64);
        for (topic, lag) in &lags {
            if let Some(counts) = lag.queue {
                self.queues.update(topic, lag, counts);
                continue;
            }
            match lag.records.value() {
                Some(records) => _ = self.lag_records.get_or_create(topic).set(records as i64),
                None => _ = self.lag_records.remove(topic),
            }
            match lag.age_ms.value() {
                Some(ms) => {
                    _ = self
                        .lag_seconds
                        .get_or_create(topic)
                        .set(ms as f64 / 1_000.0)
                }
                None => _ = self.lag_seconds.remove(topic),
            }
            // Use the count of partitions with an unknown age. It covers both measures of the lag,
            // because a partition whose lag in records is unknown also has an unknown age.
            self.unknown_partitions
                .get_or_create(topic)
                .set(lag.age_ms.unknown_count.into());
        }
        let mut current = self.current_lags.lock();
        for (topic, before) in current.iter() {
            match lags.get(topic) {
                Some(lag) if lag.queue.is_some() == before.queue.is_some() => {}
                _ if before.queue.is_some() => self.queues.remove(topic),
                _ => {
                    self.lag_records.remove(topic);
                    self.lag_seconds.remove(topic);
                    self.unknown_partitions.remove(topic);
                }
            }
        }
        *current = lags;
    }
}
