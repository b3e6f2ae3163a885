//! Looks up what a lag sample needs from the partitions that groups read: their start and end
//! offsets, and the append time of the first unread record.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use futures::future::join_all;
use headwater_core::ids::{BrokerId, PartitionIdx, TopicId};
use headwater_core::metadata::{Image, Partition, Topic};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::timeout;

use super::Positions;
use crate::group::MonitorParts;
use crate::peer::fan_out::RemoteBrokers;
use crate::peer::replica_service::LogPosition;
use crate::runtime::limits::{GROUP_SAMPLE_INTERVAL, GROUP_WINDOW};

#[derive(Default)]
pub(super) struct Logs {
    /// The metadata at the time of this sample. It lists each partition's gaps: the ranges of
    /// offsets that were skipped after a loss of records.
    image: Arc<Image>,
    /// Each partition's offsets, from the log start to the last record. Omits unreachable
    /// partitions.
    offsets: BTreeMap<PartitionKey, Range<Offset>>,
    /// The highest offset that a group can validly have committed in each partition.
    ends: BTreeMap<PartitionKey, Offset>,
    occupied_counts: BTreeMap<TopicId, u32>,
    /// The append times of the groups' first unread records. They are cached between samples, so
    /// that an abandoned group does not cause a read from the tier each time.
    append_times: BTreeMap<LogPosition, i64>,
    /// `append_times` is cleared at this time, because compaction may have removed some of the
    /// records whose times are cached.
    times_expire_at_ms: u64,
}

impl Logs {
    pub(super) fn unread(&self, key: PartitionKey, committed: Offset) -> Option<Range<Offset>> {
        let offsets = self.offsets.get(&key)?;
        let unread = committed.max(offsets.start).min(offsets.end)..offsets.end;
        (committed <= *self.ends.get(&key)?).then_some(unread)
    }

    pub(super) fn offsets(&self, key: PartitionKey) -> Option<Range<Offset>> {
        self.offsets.get(&key).cloned()
    }

    pub(super) fn is_empty(&self, key: PartitionKey) -> bool {
        self.offsets(key).is_some_and(|it| self.count(key, it) == 0)
    }

    /// Counts `offsets`, leaving out those that the partition skipped after a loss of records.
    pub(super) fn count(&self, key: PartitionKey, offsets: Range<Offset>) -> u64 {
        self.image.count_outside_gaps(key, offsets)
    }

    /// Returns the number of the topic's partitions that have records or whose offsets are unknown.
    pub(super) fn occupied_count(&self, topic: TopicId) -> u32 {
        self.occupied_counts.get(&topic).copied().unwrap_or(0)
    }

    pub(super) fn append_time_ms(&self, position: LogPosition) -> Option<i64> {
        self.append_times.get(&position).copied()
    }

    pub(super) async fn refresh(&mut self, parts: &MonitorParts, groups: &[Positions]) {
        let image = parts.metadata.image();
        let ids: BTreeSet<_> = groups.iter().flat_map(Positions::topics).collect();
        let topics: Vec<_> = ids
            .into_iter()
            .filter_map(|id| image.topic_by_id(id))
            .collect();
        self.offsets = bounds(parts, &topics).await;
        // The lag must leave out gaps (offsets that were skipped after a loss), which the metadata
        // lists. A gap may have been added during the lookup above, so read the metadata again.
        self.image = parts.metadata.image();
        let ends = self.offsets.iter().map(|(&key, offsets)| {
            // The local replica may be a follower, whose high watermark lags behind the leader's. A
            // consumer may already have committed the leader's value. So count offsets up to the
            // local log's end as valid too.
            let local = parts.registry.get(key).and_then(|it| it.published());
            (
                key,
                local.map_or(offsets.end, |it| it.view.end().max(offsets.end)),
            )
        });
        self.ends = ends.collect();
        let lagging: BTreeSet<_> = self
            .first_unread(groups)
            .into_iter()
            .map(|it| it.0)
            .collect();
        let lookups = lagging
            .into_iter()
            .map(|key| async move { (key, parts.record_ends.record_end(key).await) });
        for (key, end) in join_all(lookups).await {
            if let Some((range, end)) = self.offsets.get_mut(&key).zip(end) {
                range.end = range.end.min(end);
            }
        }
        let counts = topics.iter().map(|topic| {
            let occupied = topic.keyed_partitions().filter(|it| !self.is_empty(it.0));
            (topic.id, occupied.count() as u32)
        });
        self.occupied_counts = counts.collect();

        let now_ms = parts.clock.now().monotonic_ms;
        if now_ms >= self.times_expire_at_ms {
            self.append_times.clear();
            self.times_expire_at_ms = now_ms + GROUP_WINDOW.as_millis() as u64;
        }
        let mut wanted = self.first_unread(groups);
        self.append_times
            .retain(|position, _| wanted.remove(position));
        let brokers = RemoteBrokers {
            metadata: &parts.metadata,
            forwarding: parts.forwarding.as_deref(),
        };
        let found = brokers.append_times(&*parts.replicas, Vec::from_iter(wanted));
        self.append_times.extend(found.await);
    }

    fn first_unread(&self, groups: &[Positions]) -> BTreeSet<LogPosition> {
        let committed = groups.iter().flat_map(|group| &group.offsets);
        let first = committed.filter_map(|&(key, offset)| {
            let unread = self.unread(key, offset)?;
            (self.count(key, unread.clone()) > 0).then_some((key, unread.start))
        });
        first.collect()
    }
}

/// Returns the log start and high watermark of the partitions of `topics`.
async fn bounds(parts: &MonitorParts, topics: &[&Topic]) -> BTreeMap<PartitionKey, Range<Offset>> {
    let mut offsets = BTreeMap::new();
    let mut remote = BTreeMap::<BrokerId, BTreeMap<TopicId, &Topic>>::new();
    for topic in topics {
        for (key, partition) in topic.keyed_partitions() {
            if let Some(bounds) = local_bounds(parts, key, partition) {
                offsets.insert(key, bounds);
            } else if let Some(leader) = partition.leader {
                remote.entry(leader).or_default().insert(topic.id, topic);
            }
        }
    }
    remote.remove(&parts.metadata.own_id());
    let mut lookups = Vec::new();
    for (leader, topics) in remote {
        lookups.push(remote_bounds(parts, leader, topics.into_values().collect()));
    }
    offsets.extend(join_all(lookups).await.into_iter().flatten());
    offsets
}

/// Returns the log start and high watermark of the local replica. Returns `None` if the replica may
/// be out of date, because an old high watermark would understate the lag.
fn local_bounds(
    parts: &MonitorParts,
    key: PartitionKey,
    partition: &Partition,
) -> Option<Range<Offset>> {
    let published = parts.registry.get(key)?.published()?;
    let now_ms = parts.clock.now().monotonic_ms;
    let is_current = partition.leader.is_some()
        && partition.isr.contains(&parts.metadata.own_id())
        && published.leading_epoch == published.serving_epoch
        && (parts.session.has_lease(now_ms) || parts.session.is_within_grace(now_ms));
    is_current.then(|| published.view.log_start()..published.high_watermark)
}

/// Requests the bounds from the leaders, one topic at a time. It stops when the next sample is due.
async fn remote_bounds(
    parts: &MonitorParts,
    leader: BrokerId,
    topics: Vec<&Topic>,
) -> Vec<(PartitionKey, Range<Offset>)> {
    let mut offsets = Vec::new();
    let Some(forwarding) = &parts.forwarding else {
        return offsets;
    };
    let lookups = async {
        for topic in topics {
            for led in forwarding
                .list_partitions(leader, topic.name.as_str())
                .await
            {
                let [start, end] = [led.log_start_offset, led.high_watermark].map(Offset::from_i64);
                let key = topic.id.partition(PartitionIdx(led.partition as u32));
                // The leader may know newer partitions than this broker's metadata does. Ignore
                // those partitions, because `occupied_count` does not include them.
                if (key.index as usize) < topic.partitions.len() {
                    offsets.extend(start.zip(end).map(|(start, end)| (key, start..end)));
                }
            }
        }
    };
    _ = timeout(GROUP_SAMPLE_INTERVAL, lookups).await;
    offsets
}
