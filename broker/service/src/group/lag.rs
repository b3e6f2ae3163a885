//! Periodically samples the lag of all groups, for metrics and findings.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use futures::future::{BoxFuture, join_all};
use headwater_core::coordinator::coordinator_of;
use headwater_core::group::{GroupDescription, GroupEpoch, Response};
use headwater_core::groups_topic::Input;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::interval;

use super::coordinators::Groups;
use super::parts::MonitorParts;
use super::windows::{GroupSample, PartitionSample, Windows};
use crate::runtime::limits::{GROUP_SAMPLE_INTERVAL, GROUP_SAMPLE_PAGE_SIZE, GROUP_SERIES_MAX};
use crate::runtime::metrics::{GroupLag, GroupTopic};
use crate::storage::partition::published::PublishedState;

/// The part of a group's description that a sample needs. All groups are in memory at once.
struct Positions {
    key: GroupKey,
    epoch: GroupEpoch,
    assigned: BTreeSet<PartitionKey>,
    offsets: Vec<(PartitionKey, Offset)>,
}

impl From<GroupDescription> for Positions {
    fn from(group: GroupDescription) -> Positions {
        Positions {
            key: group.summary.key,
            epoch: group.summary.epoch,
            assigned: group
                .members
                .into_iter()
                .flat_map(|it| it.assigned)
                .collect(),
            offsets: group
                .offsets
                .iter()
                .map(|(key, it)| (*key, it.offset))
                .collect(),
        }
    }
}

/// Samples the groups until `stopped` completes.
pub fn run_monitor(
    coordinators: Arc<Groups>,
    parts: Arc<MonitorParts>,
    stopped: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let mut windows = Windows::default();
        let mut samples = interval(GROUP_SAMPLE_INTERVAL);
        tokio::pin!(stopped);
        loop {
            tokio::select! {
                _ = samples.tick() => {}
                () = &mut stopped => return,
            }
            let listed = list_local_groups(&coordinators, &parts, Positions::from).await;
            let groups: Vec<_> = listed.into_values().flatten().collect();
            let offsets = tokio::select! {
                offsets = record_offsets(&parts, &groups) => offsets,
                () = &mut stopped => return,
            };
            let sampler_parts = parts.clone();
            // Record timestamps are read from the disk.
            let sampled = tokio::task::spawn_blocking(move || {
                sample_groups(&sampler_parts, &groups, &offsets)
            });
            let samples = sampled.await.expect("sampling does not panic");
            let now_ms = parts.clock.now().monotonic_ms;
            if let Some(findings) = windows.observe(now_ms, &samples) {
                coordinators.set_findings(findings);
            }
        }
    })
}

/// Lists the groups that this broker coordinates, by partition of the groups topic. Omits a
/// partition whose coordinator is unavailable.
pub(super) async fn list_local_groups<T>(
    coordinators: &Groups,
    parts: &MonitorParts,
    convert: fn(GroupDescription) -> T,
) -> BTreeMap<u32, Vec<T>> {
    let (image, own_id) = (parts.metadata.image(), parts.metadata.own_id());
    let lists = (0..GROUPS_TOPIC_PARTITIONS)
        .map(PartitionIdx)
        .filter(|&partition| coordinator_of(&image, partition) == Some(own_id))
        .map(|partition| async move {
            Some((
                partition.0,
                list_groups(coordinators, partition, convert).await?,
            ))
        });
    join_all(lists).await.into_iter().flatten().collect()
}

/// Returns `None` while the coordinator is unavailable.
pub async fn list_groups<T>(
    coordinators: &Groups,
    partition: PartitionIdx,
    convert: fn(GroupDescription) -> T,
) -> Option<Vec<T>> {
    let (mut groups, mut after) = (Vec::new(), None);
    loop {
        let input = move |ticket| Input::List {
            is_brief: false,
            ticket,
            namespace: None,
            after,
            max: GROUP_SAMPLE_PAGE_SIZE,
        };
        let Ok(Response::Groups(page)) = coordinators.query_partition(partition, input).await
        else {
            return None;
        };
        let is_last = page.len() < GROUP_SAMPLE_PAGE_SIZE;
        after = page.last().map(|group| group.summary.key.clone());
        groups.extend(page.into_iter().map(convert));
        if is_last {
            return Some(groups);
        }
    }
}

/// Returns the offsets from the log start to the last record, for each of the groups' partitions.
async fn record_offsets(
    parts: &MonitorParts,
    groups: &[Positions],
) -> BTreeMap<PartitionKey, Range<Offset>> {
    let mut offsets = remote_offsets(parts, groups).await;
    let mut lagging = BTreeSet::new();
    for (key, committed) in groups.iter().flat_map(|group| &group.offsets) {
        if let Some(published) = local_replica(parts, *key) {
            offsets.insert(*key, published.view.log_start()..published.high_watermark);
        }
        let is_lagging = |range: &Range<Offset>| (*committed).max(range.start) < range.end;
        if offsets.get(key).is_some_and(is_lagging) {
            lagging.insert(*key);
        }
    }
    let lookups = lagging
        .into_iter()
        .map(|key| async move { (key, parts.record_ends.record_end(key).await) });
    for (key, end) in join_all(lookups).await {
        if let Some((range, end)) = offsets.get_mut(&key).zip(end) {
            range.end = range.end.min(end);
        }
    }
    offsets
}

fn local_replica(parts: &MonitorParts, key: PartitionKey) -> Option<Arc<PublishedState>> {
    let handle = parts.registry.get(key);
    handle
        .filter(|_| parts.metadata.is_replica_of(key))?
        .published()
}

/// Returns the log start and high watermark of the groups' partitions that have no local replica.
/// Sends one request per leader and topic.
async fn remote_offsets(
    parts: &MonitorParts,
    groups: &[Positions],
) -> BTreeMap<PartitionKey, Range<Offset>> {
    let image = parts.metadata.image();
    let committed = groups.iter().flat_map(|group| &group.offsets);
    let not_local = committed.filter(|(key, _)| !parts.metadata.is_replica_of(*key));
    let leaders: BTreeSet<_> = not_local
        .filter_map(|(key, _)| Some((image.partition(*key)?.leader?, TopicId(key.topic))))
        .collect();
    let mut offsets = BTreeMap::new();
    for (leader, id) in leaders {
        let Some((forwarding, topic)) = parts.forwarding.as_ref().zip(image.topic_by_id(id)) else {
            continue;
        };
        for led in forwarding
            .list_partitions(leader, topic.name.as_str())
            .await
        {
            let [start, end] = [led.log_start_offset, led.high_watermark].map(Offset::from_i64);
            let key = id.partition(PartitionIdx(led.partition as u32));
            offsets.extend(start.zip(end).map(|(start, end)| (key, start..end)));
        }
    }
    offsets
}

/// Samples each group's progress, and publishes the lag metrics.
fn sample_groups(
    parts: &MonitorParts,
    groups: &[Positions],
    offsets: &BTreeMap<PartitionKey, Range<Offset>>,
) -> BTreeMap<GroupKey, GroupSample> {
    let image = parts.metadata.image();
    let now_ms = parts.clock.now().wall_ms;
    let mut lags: BTreeMap<GroupTopic, GroupLag> = BTreeMap::new();
    let mut samples = BTreeMap::new();
    // Abandoned groups often share their positions.
    let mut timestamps: BTreeMap<(PartitionKey, Offset), Option<i64>> = BTreeMap::new();
    for group in groups {
        let Positions { key, assigned, .. } = group;
        let mut partitions = BTreeMap::new();
        for (partition, committed) in &group.offsets {
            let topic = image.topic_by_id(TopicId(partition.topic));
            let Some((topic, offsets)) = topic.zip(offsets.get(partition)) else {
                continue;
            };
            let next_offset = (*committed).max(offsets.start);
            let lag = offsets.end.get().saturating_sub(next_offset.get());
            let name = GroupTopic {
                namespace: key.namespace().to_owned(),
                group: key.name().to_owned(),
                topic: topic.name.to_string(),
            };
            if lags.len() < GROUP_SERIES_MAX || lags.contains_key(&name) {
                let read = || {
                    local_replica(parts, *partition)
                        .filter(|_| lag > 0)?
                        .view
                        .append_time_ms(next_offset)
                };
                let oldest_timestamp_ms = *timestamps
                    .entry((*partition, next_offset))
                    .or_insert_with(read);
                let total = lags.entry(name).or_default();
                total.records += lag;
                let waited_ms = oldest_timestamp_ms.map_or(0, |oldest_timestamp_ms| {
                    now_ms.saturating_sub(oldest_timestamp_ms)
                });
                total.age_ms = total.age_ms.max(waited_ms.max(0) as u64);
            }
            // A group without partitions can neither be stuck nor fall behind.
            if assigned.is_empty() {
                continue;
            }
            let progress = PartitionSample {
                name: format!("{}/{}", topic.name, partition.index),
                is_assigned: assigned.contains(partition),
                offset: *committed,
                lag,
            };
            partitions.insert(*partition, progress);
        }
        let epoch = group.epoch;
        samples.insert(key.clone(), GroupSample { epoch, partitions });
    }
    parts.metrics.update(groups.len(), lags);
    samples
}
