//! Periodically samples the lag of all groups, for metrics and findings.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use headwater_core::group::{GroupDescription, GroupKey, Input, Response};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::interval;

use super::backup::Backup;
use super::coordinators::Groups;
use super::parts::MonitorParts;
use super::windows::{Look, Place, Windows};
use crate::limits::{GROUP_LOOK_INTERVAL, GROUP_SERIES_MAX, GROUPS_PER_LOOK};
use crate::metrics::{GroupLag, GroupTopic};

/// Samples the groups until `stopped` completes.
pub(crate) async fn watch(
    coordinators: Arc<Groups>,
    parts: Arc<MonitorParts>,
    stopped: impl Future<Output = ()>,
) {
    let mut windows = Windows::default();
    let mut backup = Backup::default();
    let backup_interval = parts
        .tier
        .as_ref()
        .map(|tier| tier.settings.snapshot_interval);
    let mut looks =
        interval(GROUP_LOOK_INTERVAL.min(backup_interval.unwrap_or(GROUP_LOOK_INTERVAL)));
    tokio::pin!(stopped);
    loop {
        tokio::select! {
            _ = looks.tick() => {}
            () = &mut stopped => return,
        }
        let groups = all(&coordinators).await;
        backup.write(&parts, &groups).await;
        let elsewhere = tokio::select! {
            offsets = offsets_elsewhere(&parts, &groups) => offsets,
            () = &mut stopped => return,
        };
        let looking = parts.clone();
        // Record timestamps are read from the disk.
        let looked = tokio::task::spawn_blocking(move || look(&looking, &groups, &elsewhere));
        let looks = looked.await.expect("sampling does not panic");
        let now_ms = parts.clock.now().monotonic_ms;
        if let Some(findings) = windows.look(now_ms, &looks) {
            coordinators.set_findings(findings);
        }
    }
}

/// Lists all groups that this broker coordinates.
async fn all(coordinators: &Groups) -> Vec<GroupDescription> {
    let mut groups = Vec::new();
    for partition in coordinators.partitions() {
        let mut after: Option<GroupKey> = None;
        loop {
            let behind = after.clone();
            let input = move |ticket| Input::List {
                ticket,
                namespace: None,
                after: behind,
                max: GROUPS_PER_LOOK,
            };
            let listed = coordinators.ask_partition(PartitionIdx(partition), input);
            let Ok(Response::Groups(some)) = listed.await else {
                break;
            };
            let is_last = some.len() < GROUPS_PER_LOOK;
            after = some.last().map(|group| group.summary.key.clone());
            groups.extend(some);
            if is_last {
                break;
            }
        }
    }
    groups
}

/// Returns the log start and high watermark of the groups' partitions that have no local replica.
/// Sends one request per leader and topic.
async fn offsets_elsewhere(
    parts: &MonitorParts,
    groups: &[GroupDescription],
) -> BTreeMap<PartitionKey, Range<Offset>> {
    let image = parts.metadata.image();
    let read = groups.iter().flat_map(|group| &group.offsets);
    let absent = read.filter(|(key, _)| !parts.metadata.holds(*key));
    let leaders =
        absent.filter_map(|(key, _)| Some((image.partition(*key)?.leader?, TopicId(key.topic))));
    let leaders: BTreeSet<_> = leaders.collect();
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
fn look(
    parts: &MonitorParts,
    groups: &[GroupDescription],
    elsewhere: &BTreeMap<PartitionKey, Range<Offset>>,
) -> BTreeMap<GroupKey, Look> {
    let image = parts.metadata.image();
    let now_ms = parts.clock.now().wall_ms;
    let mut lags: BTreeMap<GroupTopic, GroupLag> = BTreeMap::new();
    let mut looks = BTreeMap::new();
    for group in groups {
        let key = &group.summary.key;
        let read: BTreeSet<_> = group
            .members
            .iter()
            .flat_map(|member| &member.assigned)
            .collect();
        let mut places = BTreeMap::new();
        for (partition, committed) in &group.offsets {
            let topic = image.topic_by_id(TopicId(partition.topic));
            let shown = parts
                .registry
                .get(*partition)
                .filter(|_| parts.metadata.holds(*partition))
                .and_then(|handle| handle.published());
            let here = shown
                .as_ref()
                .map(|shown| shown.view.log_start()..shown.high_watermark);
            let Some((topic, offsets)) = topic.zip(here.as_ref().or(elsewhere.get(partition)))
            else {
                continue;
            };
            let next = committed.offset.max(offsets.start);
            let lag = offsets.end.get().saturating_sub(next.get());
            let since_ms = shown
                .filter(|_| lag > 0)
                .and_then(|shown| shown.view.batch_timestamp(next));
            let name = GroupTopic {
                namespace: key.namespace().to_owned(),
                group: key.name().to_owned(),
                topic: topic.name.to_string(),
            };
            if lags.len() < GROUP_SERIES_MAX || lags.contains_key(&name) {
                let known = lags.entry(name).or_default();
                known.records += lag;
                let waited_ms = since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms));
                known.ms = known.ms.max(waited_ms.max(0) as u64);
            }
            let place = Place {
                name: format!("{}/{}", topic.name, partition.index),
                is_read: read.contains(partition),
                offset: committed.offset,
                lag,
            };
            places.insert(*partition, place);
        }
        let epoch = group.summary.epoch;
        looks.insert(key.clone(), Look { epoch, places });
    }
    parts.metrics.show(groups.len(), lags);
    looks
}
