//! Describes a group together with its lag.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{StreamExt as _, stream};
use headwater_core::group::{CommittedOffset, GroupDescription, MemberId};
use headwater_core::ids::TopicId;
use headwater_core::names::{GroupKey, TopicName};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::timeout;

use super::super::blocking;
use crate::facade::{Broker, FetchEntry, FetchRequest, Payload, ReadFormat, Route};
use crate::group::RecordEnds as _;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::net::CloseHandle;
use crate::storage::partition::read::{Bounds, Position};

/// Time for the ages that need another broker or the tier. The rest stay unknown.
const AGE_FETCH_TIMEOUT: Duration = Duration::from_secs(1);
const AGE_FETCH_CONCURRENCY: usize = 8;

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

impl PartitionView {
    /// Returns the offset at which the group continues, if it has unread records.
    pub fn first_unread(&self) -> Option<Offset> {
        let lag = self.lag.as_ref().ok().filter(|it| it.records > Some(0))?;
        Some(self.committed.as_ref()?.offset.max(lag.bounds.log_start))
    }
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
    pub fn group_view<'a>(
        &'a self,
        principal: &'a Principal,
        key: &'a GroupKey,
    ) -> BoxFuture<'a, Result<GroupView, BrokerError>> {
        Box::pin(async move {
            let group = self.describe_group(principal, key).await?;
            let mut by_partition: BTreeMap<
                PartitionKey,
                (Option<MemberId>, Option<CommittedOffset>),
            > = BTreeMap::new();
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
            let fetches = stream::iter(&mut partitions)
                .for_each_concurrent(AGE_FETCH_CONCURRENCY, |it| self.complete_age(principal, it));
            _ = timeout(AGE_FETCH_TIMEOUT, fetches).await;
            partitions.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
            Ok(GroupView { group, partitions })
        })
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
        let age_ms = match records {
            0 => Some(0),
            _ => self.local_age_ms(partition.key(), next_offset).await,
        };
        Ok(Lag {
            bounds,
            records: Some(records),
            age_ms,
        })
    }

    /// Reads one batch header of this broker's replica, which may be a follower.
    async fn local_age_ms(&self, key: PartitionKey, offset: Offset) -> Option<u64> {
        let published = self.registry.get(key)?.published()?;
        if offset >= published.high_watermark {
            return None;
        }
        let timestamp_ms = blocking(move || published.view.append_time_ms(offset)).await?;
        Some(self.age_ms(timestamp_ms))
    }

    async fn complete_age(&self, principal: &Principal, view: &mut PartitionView) {
        if view.lag.as_ref().is_ok_and(|it| it.age_ms.is_none()) {
            let age_ms = self.fetch_age_ms(principal, view).await;
            if let Ok(lag) = &mut view.lag {
                lag.age_ms = age_ms;
            }
        }
    }

    /// Fetches the first unread batch. Only its time is revealed, so this needs no permission to read.
    async fn fetch_age_ms(&self, principal: &Principal, view: &PartitionView) -> Option<u64> {
        let (offset, image) = (view.first_unread()?, self.image());
        let route = self.route_for(principal, image.topic(&view.topic)?, view.partition as i32);
        let entry = route.map(|partition| FetchEntry {
            partition,
            position: Position::Offset(offset.to_i64()),
            leader_epoch: None,
            bytes_max: 1,
        });
        let request = FetchRequest {
            entries: vec![entry],
            bytes_min: 0,
            bytes_max: 1,
            wait: Duration::ZERO,
            format: ReadFormat::Stored,
            reader: CloseHandle::default(),
            upcoming: Vec::new(),
        };
        let (mut fetched, _memory) = self.fetch(principal.tenant(), request).await;
        let Payload::Batches(batches) = fetched.pop()?.result.ok()? else {
            return None;
        };
        let header = headwater_record::headers(&batches).find(|it| !it.is_filler())?;
        Some(self.age_ms(header.max_timestamp_ms))
    }

    fn age_ms(&self, timestamp_ms: i64) -> u64 {
        self.wall_ms().saturating_sub(timestamp_ms).max(0) as u64
    }
}
