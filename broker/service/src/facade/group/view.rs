//! Describes a group together with its lag.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use headwater_boxed::boxed;
use headwater_core::group::queue::PartitionStatus;
use headwater_core::group::{CommittedOffset, GroupDescription, GroupKind, MemberId};
use headwater_core::ids::TopicId;
use headwater_core::names::{GroupKey, TopicName};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::facade::{Broker, Route};
use crate::group::{RecordEnds as _, Statuses, queue_topics, unstarted_partitions};
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::{Bounds, Position};

const LOOKUP_CONCURRENCY: usize = 16;

/// A group, with each partition of the topics that it reads or has an offset in.
pub struct GroupView {
    /// The coordinator's description of the group.
    pub group: GroupDescription,
    /// Sorted by topic and partition.
    pub partitions: Vec<PartitionView>,
}

/// A group's state in one partition.
pub struct PartitionView {
    pub topic: TopicName,
    pub partition: u32,
    /// The member that the partition is assigned to. Always `None` for a queue, because its members
    /// share all partitions.
    pub member: Option<MemberId>,
    pub committed: Option<CommittedOffset>,
    /// The queue's state in this partition. `None` unless the group is a queue and has a start
    /// offset here.
    pub queue: Option<PartitionStatus>,
    pub lag: Result<Lag, BrokerError>,
}

impl PartitionView {
    /// Returns the offset at which the group continues, if it has unread records.
    pub fn first_unread(&self) -> Option<Offset> {
        let lag = self.lag.as_ref().ok().filter(|it| it.records > Some(0))?;
        let start = self.committed.as_ref().map_or(Offset::ZERO, |it| it.offset);
        Some(start.max(lag.bounds.log_start))
    }
}

/// A group's lag, or a queue's backlog, in one partition.
pub struct Lag {
    pub bounds: Bounds,
    /// The number of offsets within `bounds`, leaving out gaps (the ranges of offsets that the
    /// partition skipped after a loss of records).
    pub log_records: u64,
    /// The number of offsets from the committed offset to the last record, also leaving out gaps.
    /// It is unknown if the committed offset is absent or beyond the end, because a consumer may
    /// then start anywhere. An empty partition's lag is always known.
    pub records: Option<u64>,
    /// Time since the append of the oldest unconsumed record, if known.
    pub age_ms: Option<u64>,
}

impl Broker {
    /// Describes a group, with its assignment and lag in each partition.
    #[boxed]
    pub async fn group_view(
        &self,
        principal: &Principal,
        key: &GroupKey,
    ) -> Result<GroupView, BrokerError> {
        let group = self.describe_group(principal, key).await?;
        let mut by_partition: BTreeMap<PartitionKey, (Option<MemberId>, Option<CommittedOffset>)> =
            BTreeMap::new();
        for (partition, committed) in &group.offsets {
            by_partition.entry(*partition).or_default().1 = Some(committed.clone());
        }
        let is_queue = group.summary.kind == GroupKind::Queue;
        let image = self.image();
        let mut statuses = Statuses::from_iter(group.queue.clone());
        if is_queue {
            let call = |request| self.call_queue(key, request);
            let topics = queue_topics(call).await?;
            for (partition, status) in
                unstarted_partitions(&image, key, &topics, &statuses, call).await?
            {
                by_partition.entry(partition).or_default();
                statuses.insert(partition, status);
            }
        }
        for member in group.members.iter().filter(|_| !is_queue) {
            for partition in member.assigned.iter().chain(&member.revoking) {
                by_partition.entry(*partition).or_default().0 = Some(member.id.clone());
            }
        }
        by_partition.retain(|key, _| !self.is_hidden(principal, *key));
        let topics: BTreeSet<_> = by_partition.keys().map(|key| TopicId(key.topic)).collect();
        let mut lookups = Vec::new();
        for topic in topics.into_iter().filter_map(|id| image.topic_by_id(id)) {
            for (key, _) in topic.keyed_partitions() {
                let (member, committed) = by_partition.remove(&key).unwrap_or_default();
                let status = statuses.remove(&key);
                lookups.push(async move {
                    let lag = match (self.route_for(principal, topic, key.index as i32), &status) {
                        (Ok(route), Some(status)) => Box::pin(self.backlog(route, status)).await,
                        (Ok(route), None) => Box::pin(self.lag(route, committed.clone())).await,
                        (Err(error), _) => Err(error),
                    };
                    let view = PartitionView {
                        topic: topic.name.clone(),
                        partition: key.index,
                        member,
                        queue: status.filter(|_| committed.is_some()),
                        committed,
                        lag,
                    };
                    (key, view)
                });
            }
        }
        let mut views = stream::iter(lookups)
            .buffer_unordered(LOOKUP_CONCURRENCY)
            .collect()
            .await;
        self.add_ages(&mut views).await;
        let mut partitions: Vec<_> = views.into_values().collect();
        partitions.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
        Ok(GroupView { group, partitions })
    }

    async fn lag(
        &self,
        partition: Route,
        committed: Option<CommittedOffset>,
    ) -> Result<Lag, BrokerError> {
        let latest = self.resolve_at(&partition, Position::Latest).await?;
        let bounds = latest.bounds;
        let count = |offsets| self.image().count_outside_gaps(partition.key(), offsets);
        let log_records = count(bounds.log_start..bounds.high_watermark);
        let committed = committed.filter(|it| it.offset <= bounds.high_watermark);
        let Some(CommittedOffset { offset, .. }) = committed else {
            let records = (log_records == 0).then_some(0);
            return Ok(Lag {
                bounds,
                log_records,
                records,
                age_ms: records,
            });
        };
        let next_offset = offset.max(bounds.log_start);
        let mut end = bounds.high_watermark;
        if next_offset < end {
            end = self
                .record_end(partition.key())
                .await
                .unwrap_or(end)
                .min(end);
        }
        let records = count(next_offset..end);
        Ok(Lag {
            bounds,
            log_records,
            records: Some(records),
            age_ms: (records == 0).then_some(0),
        })
    }

    async fn backlog(
        &self,
        partition: Route,
        status: &PartitionStatus,
    ) -> Result<Lag, BrokerError> {
        let bounds = self.resolve_at(&partition, Position::Latest).await?.bounds;
        let mut end = bounds.high_watermark;
        if status.end < end {
            end = end.min(self.record_end(partition.key()).await.unwrap_or(end));
        }
        let count = |offsets| self.image().count_outside_gaps(partition.key(), offsets);
        let records = status.backlog(bounds.log_start..end, count);
        Ok(Lag {
            bounds,
            log_records: count(bounds.log_start..bounds.high_watermark),
            records: Some(records),
            age_ms: (records == 0).then_some(0),
        })
    }

    async fn add_ages(&self, views: &mut BTreeMap<PartitionKey, PartitionView>) {
        let unread = views
            .iter()
            .filter_map(|(key, it)| Some((*key, it.first_unread()?)))
            .collect();
        for ((key, _), time_ms) in self.remote_brokers().append_times(self, unread).await {
            if let Some(Ok(lag)) = views.get_mut(&key).map(|it| &mut it.lag) {
                lag.age_ms = Some(self.wall_ms().saturating_sub(time_ms).max(0) as u64);
            }
        }
    }
}
