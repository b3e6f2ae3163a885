//! Periodically samples the lag of all groups, for metrics and findings.

mod logs;
mod queue;
mod queue_findings;
mod trend;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::{BoxFuture, join_all};
use headwater_core::coordinator::coordinator_of;
use headwater_core::group::{GroupDescription, GroupEpoch, GroupKind, Rejection, Response};
use headwater_core::groups_topic::Input;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_settings::LagTotal;
use tokio::time::{MissedTickBehavior, interval};

use self::logs::Logs;
use self::queue::QueueSample;
use self::queue_findings::QueueFindings;
use self::trend::Trends;
use super::coordinators::Groups;
use super::parts::MonitorParts;
use super::queues::{Statuses, is_redrive_progress};
use super::windows::{GroupSample, PartitionSample, Windows};
use crate::runtime::limits::{GROUP_SAMPLE_INTERVAL, GROUP_SAMPLE_PAGE_SIZE, GROUP_SERIES_MAX};
use crate::runtime::metrics::{GroupLag, GroupTopic};

/// The part of a group's description that a sample needs. It is kept small, because a sample has
/// all groups in memory at once.
struct Positions {
    key: GroupKey,
    epoch: GroupEpoch,
    assigned: BTreeSet<PartitionKey>,
    offsets: Vec<(PartitionKey, Offset)>,
    queue: Option<QueueSample>,
}

impl Positions {
    fn topics(&self) -> BTreeSet<TopicId> {
        let committed = self.offsets.iter().map(|(key, _)| key);
        committed
            .chain(&self.assigned)
            .map(|key| TopicId(key.topic))
            .collect()
    }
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
            queue: (group.summary.kind == GroupKind::Queue).then(|| QueueSample {
                started: Statuses::from_iter(group.queue),
                unstarted: Statuses::new(),
                has_topics: true,
            }),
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
        samples.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut logs = Logs::default();
        let mut trends = Trends::default();
        let mut group_findings = Vec::new();
        let mut queues = QueueFindings::default();
        tokio::pin!(stopped);
        loop {
            tokio::select! {
                _ = samples.tick() => {}
                () = &mut stopped => return,
            }
            let groups = list_positions(&coordinators, &parts).await;
            tokio::select! {
                () = logs.refresh(&parts, &groups) => {}
                () = &mut stopped => return,
            }
            let sampler_parts = parts.clone();
            let now_ms = parts.clock.now().monotonic_ms;
            // Use a blocking thread, because the groups can have a million offsets.
            let sampled = tokio::task::spawn_blocking(move || {
                let findings =
                    queues.observe(now_ms, &sampler_parts.metadata.image(), &groups, &logs);
                let samples = sample_groups(&sampler_parts, &groups, &logs);
                (samples, findings, logs, queues)
            });
            let (samples, mut lags, mut findings);
            ((samples, lags), findings, logs, queues) =
                sampled.await.expect("sampling does not panic");
            trends.observe(now_ms, &mut lags);
            parts.metrics.update(samples.len(), lags);
            group_findings = windows.observe(now_ms, &samples).unwrap_or(group_findings);
            findings.extend_from_slice(&group_findings);
            coordinators.set_findings(findings);
        }
    })
}

async fn list_positions(coordinators: &Groups, parts: &MonitorParts) -> Vec<Positions> {
    let convert =
        |it: GroupDescription| (!is_redrive_progress(&it.summary)).then(|| Positions::from(it));
    let listed = list_local_groups(coordinators, parts, convert).await;
    let image = parts.metadata.image();
    let mut groups = Vec::new();
    for listed in listed.into_values() {
        for group in listed {
            let Some(mut group) = group else { continue };
            match group.add_unstarted(coordinators, &image).await {
                Ok(()) => groups.push(group),
                // The coordinator is not running. Skip its remaining groups, because the request
                // for each group would wait for the coordinator to start.
                Err(Rejection::NotCoordinator) => break,
                Err(_) => {}
            }
        }
    }
    groups
}

/// Lists the groups that this broker coordinates, by partition of the groups topic. Omits a
/// partition whose coordinator is unavailable.
pub(super) async fn list_local_groups<T>(
    coordinators: &Groups,
    parts: &MonitorParts,
    convert: fn(GroupDescription) -> T,
) -> BTreeMap<u32, Vec<T>> {
    let image = parts.metadata.image();
    let own_id = parts.metadata.own_id();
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
    let mut groups = Vec::new();
    let mut after = None;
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

/// Returns each group's progress, and its lag in each topic.
fn sample_groups(
    parts: &MonitorParts,
    groups: &[Positions],
    logs: &Logs,
) -> (
    BTreeMap<GroupKey, GroupSample>,
    BTreeMap<GroupTopic, GroupLag>,
) {
    let image = parts.metadata.image();
    let now_ms = parts.clock.now().wall_ms;
    let mut samples = BTreeMap::new();
    let mut lags = BTreeMap::new();
    for group in groups {
        let Positions { key, assigned, .. } = group;
        let totals = match &group.queue {
            Some(queue) => queue.topic_lags(logs, now_ms),
            None => topic_lags(group, logs, now_ms),
        };
        // The number of metric series is limited. Report either all topics of a group or none,
        // because the lag of only some topics would be mistaken for the group's whole lag.
        if lags.len() + totals.len() <= GROUP_SERIES_MAX {
            lags.extend(totals.into_iter().filter_map(|(id, lag)| {
                let name = GroupTopic {
                    namespace: key.namespace().to_owned(),
                    group: key.name().to_owned(),
                    topic: image.topic_by_id(id)?.name.to_string(),
                };
                Some((name, lag))
            }));
        }
        // The findings below do not apply to a queue. It has no rebalances, and it is harmless if
        // one slow record holds back its start offset.
        if group.queue.is_some() {
            continue;
        }
        // Check a group's progress only if it has partitions assigned. Without any, nothing is
        // consuming, so the group is not reported as stuck or as falling behind.
        let watched = group.offsets.iter().filter(|_| !assigned.is_empty());
        let partitions = watched.filter_map(|&(partition, offset)| {
            let topic = image.topic_by_id(TopicId(partition.topic))?;
            let unread = logs.unread(partition, offset)?;
            let progress = PartitionSample {
                name: format!("{}/{}", topic.name, partition.index),
                is_assigned: assigned.contains(&partition),
                offset,
                lag: logs.count(partition, unread),
            };
            Some((partition, progress))
        });
        let epoch = group.epoch;
        let partitions = partitions.collect();
        samples.insert(key.clone(), GroupSample { epoch, partitions });
    }
    (samples, lags)
}

/// Returns a group's lag in each topic. It starts from each topic's lag without any committed
/// offsets, and then corrects that total for each offset of the group. The cost thus depends on the
/// number of offsets, and not on the number of partitions.
fn topic_lags(group: &Positions, logs: &Logs, now_ms: i64) -> BTreeMap<TopicId, GroupLag> {
    let without_offsets = |topic| {
        let total = LagTotal {
            known: 0,
            unknown_count: logs.occupied_count(topic),
        };
        (
            topic,
            GroupLag {
                records: total,
                age_ms: total,
                ..GroupLag::default()
            },
        )
    };
    let mut lags: BTreeMap<_, _> = group.topics().into_iter().map(without_offsets).collect();
    for &(key, committed) in group.offsets.iter().filter(|(key, _)| !logs.is_empty(*key)) {
        let Some((lag, unread)) = lags
            .get_mut(&TopicId(key.topic))
            .zip(logs.unread(key, committed))
        else {
            continue;
        };
        let count = logs.count(key, unread.clone());
        lag.records.known += count;
        lag.records.unknown_count -= 1;
        let time_ms = (count == 0).then_some(now_ms);
        if let Some(time_ms) = time_ms.or_else(|| logs.append_time_ms((key, unread.start))) {
            let age_ms = now_ms.saturating_sub(time_ms).max(0) as u64;
            lag.age_ms.known = lag.age_ms.known.max(age_ms);
            lag.age_ms.unknown_count -= 1;
        }
    }
    lags
}
