//! Reads share groups: `ShareGroupDescribe`, `DescribeShareGroupOffsets` and their settings.

use headwater_core::group::queue::REDRIVE_SUFFIX;
use headwater_core::metadata::QueueSettings;
use headwater_kafka::messages::describe_share_group_offsets::{
    DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsResponseGroup,
};
use headwater_kafka::messages::share_group_describe::DescribedGroup;
use headwater_kafka::messages::{DescribeShareGroupOffsetsRequest, ShareGroupDescribeRequest};
use headwater_kafka::{ApiKey, Str};
use headwater_mirror::group_id;
use headwater_mirror::source::{QueueStarts, SourceError, SourceQueue, SourceSetting};
use headwater_record::Offset;

use super::coordinators::{PerGroup, for_groups};
use super::topics::describe_configs;
use crate::budget::Budget;
use crate::error::{check_code, omitted};
use crate::group_ids::GROUP_RESOURCE;
use crate::pool::{Pool, Target};

pub(super) async fn describe(
    pool: &Pool,
    ids: &[String],
) -> Result<PerGroup<SourceQueue>, SourceError> {
    let budget = Budget::default();
    let mut queues = Vec::new();
    // An older Headwater serves only the queues of its default namespace, and a request that names
    // another fails as a whole. So one request never has both kinds.
    let is_default = |id: &String| group_id::split(id).0.is_empty();
    for ids in ids.chunk_by(|a, b| is_default(a) == is_default(b)) {
        let describe = |target, names| describe_at(pool, target, names, &budget);
        queues.extend(for_groups(pool, ids, describe).await?);
    }
    let mut redriven = Vec::new();
    let mut progress_ids = Vec::new();
    for (id, queue) in ids.iter().zip(&mut queues) {
        if let Ok(queue) = queue
            && queue.settings.as_deref().is_ok_and(can_redrive)
        {
            redriven.push(queue);
            progress_ids.push(format!("{id}{REDRIVE_SUFFIX}"));
        }
    }
    let read = |target, names| starts_at(pool, target, names, &budget);
    let progress = for_groups(pool, &progress_ids, read).await?;
    for (queue, starts) in redriven.into_iter().zip(progress) {
        queue.redrive_starts = starts;
    }
    Ok(queues)
}

/// Whether the queue has dead letters, and is Headwater's. Only that has a backoff and redrives.
fn can_redrive(settings: &[SourceSetting]) -> bool {
    let has = |key| {
        settings
            .iter()
            .any(|it| it.key == key && !it.value.is_empty())
    };
    has(QueueSettings::DEAD_LETTER_TOPIC) && has(QueueSettings::BACKOFF)
}

/// Reads queues that have the same coordinator. The members are read after the offsets, so that a
/// queue which was deleted meanwhile is an error, and not a queue without offsets.
async fn describe_at(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    budget: &Budget,
) -> Result<PerGroup<SourceQueue>, SourceError> {
    const API: ApiKey = ApiKey::ShareGroupDescribe;
    let starts = starts_at(pool, target, names.clone(), budget).await?;
    let ids: Vec<_> = names.iter().map(ToString::to_string).collect();
    let settings = describe_configs(pool, target, GROUP_RESOURCE, &ids).await?;
    let request = ShareGroupDescribeRequest {
        group_ids: names.clone(),
        ..Default::default()
    };
    let groups = pool.call(target, request).await?.groups;
    let parts = names.iter().zip(starts).zip(settings);
    let queues = parts.map(|((name, starts), settings)| {
        let group = groups.iter().find(|it| it.group_id == *name);
        let group = group.ok_or_else(|| omitted(API))?;
        check_code(API, group.error_code)?;
        Ok(SourceQueue {
            starts: with_subscriptions(starts?, group, budget)?,
            settings,
            redrive_starts: Ok(QueueStarts::new()),
            has_workers: !group.members.is_empty(),
        })
    });
    Ok(queues.collect())
}

/// Kafka lists a new subscription's topic among the offsets only after a while.
fn with_subscriptions(
    mut starts: QueueStarts,
    group: &DescribedGroup,
    budget: &Budget,
) -> Result<QueueStarts, SourceError> {
    for topic in group
        .members
        .iter()
        .flat_map(|it| &it.subscribed_topic_names)
    {
        if !starts.contains_key(&**topic) {
            starts.entry(budget.copy(topic)?).or_default();
        }
    }
    Ok(starts)
}

async fn starts_at(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    budget: &Budget,
) -> Result<PerGroup<QueueStarts>, SourceError> {
    let group = |group_id| DescribeShareGroupOffsetsRequestGroup {
        group_id,
        topics: None,
    };
    let groups = names.iter().cloned().map(group).collect();
    let request = DescribeShareGroupOffsetsRequest { groups };
    let groups = pool.call(target, request).await?.groups;
    let results = names.iter().map(|name| {
        let group = groups.iter().find(|it| it.group_id == *name);
        starts(group, budget)
    });
    Ok(results.collect())
}

fn starts(
    group: Option<&DescribeShareGroupOffsetsResponseGroup>,
    budget: &Budget,
) -> Result<QueueStarts, SourceError> {
    const API: ApiKey = ApiKey::DescribeShareGroupOffsets;
    let group = group.ok_or_else(|| omitted(API))?;
    check_code(API, group.error_code)?;
    let mut starts = QueueStarts::new();
    for topic in &group.topics {
        let offsets = starts.entry(budget.copy(&topic.topic_name)?).or_default();
        for partition in &topic.partitions {
            check_code(API, partition.error_code)?;
            let index = u32::try_from(partition.partition_index).ok();
            offsets.extend(index.zip(Offset::from_i64(partition.start_offset)));
        }
    }
    Ok(starts)
}
