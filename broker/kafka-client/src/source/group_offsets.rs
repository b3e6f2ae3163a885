//! `OffsetFetch`.

use headwater_kafka::messages::offset_fetch::{
    OffsetFetchRequestGroup, OffsetFetchResponseGroup, OffsetFetchResponsePartition,
    OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use headwater_kafka::messages::{OffsetFetchRequest, OffsetFetchResponse};
use headwater_kafka::{ApiKey, ErrorCode, Str};
use headwater_mirror::source::{SourceError, SourceOffset};
use headwater_record::Offset;

use super::coordinators::{PerGroup, for_groups};
use crate::budget::Budget;
use crate::call::BATCHED_OFFSETS;
use crate::error::{check_code, omitted};
use crate::pool::{Pool, Target};

const API: ApiKey = ApiKey::OffsetFetch;

/// Returns each group's committed offsets. With `requires_stable`, a group fails if it has offsets
/// in an open transaction. Kafka before 2.5 cannot report such offsets, and ignores the flag.
pub(super) async fn fetch(
    pool: &Pool,
    groups: &[String],
    requires_stable: bool,
) -> Result<PerGroup<Vec<SourceOffset>>, SourceError> {
    let budget = Budget::default();
    let describe = |target, names| fetch_from(pool, target, names, requires_stable, &budget);
    for_groups(pool, groups, describe).await
}

async fn fetch_from(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    require_stable: bool,
    budget: &Budget,
) -> Result<PerGroup<Vec<SourceOffset>>, SourceError> {
    if !pool.supports(target, API, BATCHED_OFFSETS).await? {
        let request = |group_id| OffsetFetchRequest {
            group_id,
            require_stable,
            ..Default::default()
        };
        let requests: Vec<_> = names.into_iter().map(request).collect();
        let responses = pool.pipeline(target, &requests).await?.into_iter();
        return Ok(responses.map(|it| offsets(&to_group(it), budget)).collect());
    }
    let group = |group_id| OffsetFetchRequestGroup {
        group_id,
        ..Default::default()
    };
    let request = OffsetFetchRequest {
        groups: names.iter().cloned().map(group).collect(),
        require_stable,
        ..Default::default()
    };
    let response = pool.call(target, request).await?;
    let results = names.iter().map(|name| {
        let group = response.groups.iter().find(|it| it.group_id == *name);
        offsets(group.ok_or_else(|| omitted(API))?, budget)
    });
    Ok(results.collect())
}

/// Converts a response of an older version, which has a single group, to the form that newer
/// versions use for each group.
fn to_group(response: OffsetFetchResponse) -> OffsetFetchResponseGroup {
    let partition = |it: OffsetFetchResponsePartition| OffsetFetchResponsePartitions {
        partition_index: it.partition_index,
        committed_offset: it.committed_offset,
        committed_leader_epoch: it.committed_leader_epoch,
        metadata: it.metadata,
        error_code: it.error_code,
    };
    let topics = response.topics.into_iter();
    let topics = topics.map(|topic| OffsetFetchResponseTopics {
        name: topic.name,
        partitions: topic.partitions.into_iter().map(partition).collect(),
        ..Default::default()
    });
    OffsetFetchResponseGroup {
        topics: topics.collect(),
        error_code: response.error_code,
        ..Default::default()
    }
}

fn offsets(
    group: &OffsetFetchResponseGroup,
    budget: &Budget,
) -> Result<Vec<SourceOffset>, SourceError> {
    if group.error_code == i16::from(ErrorCode::GroupIdNotFound) {
        return Ok(Vec::new());
    }
    check_code(API, group.error_code)?;
    let mut offsets = Vec::new();
    for topic in &group.topics {
        for entry in &topic.partitions {
            check_code(API, entry.error_code)?;
            if let Some(offset) = Offset::from_i64(entry.committed_offset)
                && let Ok(partition) = u32::try_from(entry.partition_index)
            {
                offsets.push(SourceOffset {
                    topic: budget.copy(&topic.name)?,
                    partition,
                    offset,
                    metadata: budget.copy(entry.metadata.as_deref().unwrap_or_default())?,
                });
            }
        }
    }
    Ok(offsets)
}
