//! Describes a group together with its lag.

use std::collections::BTreeMap;

use headwater_core::group::{CommittedOffset, GroupDescription, GroupKey, MemberId};
use headwater_core::ids::TopicId;
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;

use super::super::blocking;
use crate::facade::{Broker, Route};
use crate::group::RecordEnds as _;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::{Bounds, Position};

/// A group, with each partition that it reads or has an offset in.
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
    /// The member that the partition is assigned to.
    pub member: Option<MemberId>,
    pub committed: Option<CommittedOffset>,
    pub lag: Result<Lag, BrokerError>,
}

/// A group's lag in one partition.
pub struct Lag {
    pub bounds: Bounds,
    /// Number of unconsumed offsets up to the last record, if the group has an offset.
    pub records: Option<u64>,
    /// Age of the oldest unconsumed record, if known.
    pub age_ms: Option<u64>,
}

impl Broker {
    /// Describes a group, with its assignment and lag in each partition.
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
        for member in &group.members {
            for partition in member.assigned.iter().chain(&member.revoking) {
                by_partition.entry(*partition).or_default().0 = Some(member.id.clone());
            }
        }
        by_partition.retain(|key, _| !self.is_hidden(principal, *key));
        let mut partitions = Vec::new();
        for (key, (member, committed)) in by_partition {
            let image = self.image();
            let Some(topic) = image.topic_by_id(TopicId(key.topic)) else {
                continue;
            };
            let lag = match self.route_for(principal, topic, key.index as i32) {
                Ok(partition) => self.lag(partition, committed.clone()).await,
                Err(error) => Err(error),
            };
            partitions.push(PartitionView {
                topic: topic.name.clone(),
                partition: key.index,
                member,
                committed,
                lag,
            });
        }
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
        let Some(CommittedOffset { offset, .. }) = committed else {
            return Ok(Lag {
                bounds,
                records: None,
                age_ms: None,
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
        let records = end.get().saturating_sub(next_offset.get());
        let now_ms = self.clock.now().wall_ms;
        let ms = match (records, partition) {
            (0, _) => Some(0),
            (_, Route::Local(partition)) => {
                let published = partition.published()?;
                let appended_ms =
                    blocking(move || published.view.batch_timestamp(next_offset)).await;
                appended_ms.map(|appended_ms| now_ms.saturating_sub(appended_ms).max(0) as u64)
            }
            // Only the leader knows the append times.
            (_, Route::Remote(_)) => None,
        };
        Ok(Lag {
            bounds,
            records: Some(records),
            age_ms: ms,
        })
    }
}
