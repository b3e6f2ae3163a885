//! `Metadata`, `ListOffsets` and `DescribeConfigs`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::TopicId;
use headwater_kafka::ApiKey;
use headwater_kafka::messages::describe_configs::{DescribeConfigsResource, DescribeConfigsResult};
use headwater_kafka::messages::list_offsets::{ListOffsetsPartition, ListOffsetsTopic};
use headwater_kafka::messages::metadata::MetadataResponseTopic;
use headwater_kafka::messages::{DescribeConfigsRequest, ListOffsetsRequest, MetadataRequest};
use headwater_mirror::source::{
    NodeId, Position, SourceError, SourceMetadata, SourcePartition, SourceSetting, SourceTopic,
};
use headwater_record::Offset;

use crate::budget::Budget;
use crate::error::{check_code, malformed, omitted};
use crate::limits::NAMES_PER_REQUEST;
use crate::pool::{Pool, Target};

const READ_UNCOMMITTED: i8 = 0;
pub(super) const READ_COMMITTED: i8 = 1;
const CONSUMER_REPLICA_ID: i32 = -1;
const LATEST_TIMESTAMP: i64 = -1;
const EARLIEST_TIMESTAMP: i64 = -2;
const TOPIC_RESOURCE: i8 = 2;
const DYNAMIC_TOPIC_CONFIG: i8 = 1;
const DEFAULT_CONFIG: i8 = 5;

pub(super) async fn metadata(pool: &Pool) -> Result<SourceMetadata, SourceError> {
    let request = MetadataRequest {
        topics: None,
        allow_auto_topic_creation: false,
        ..Default::default()
    };
    let response = pool.metadata(request).await?;
    Ok(SourceMetadata {
        cluster_id: response.cluster_id.unwrap_or_default().to_string(),
        topics: response.topics.into_iter().filter_map(topic).collect(),
    })
}

/// Converts a topic's metadata. Returns `None` if the topic has an error. Also returns `None` if
/// its partition indexes have a gap, as in 0, 1, 3, because the partition count would be wrong.
fn topic(mut topic: MetadataResponseTopic) -> Option<(String, SourceTopic)> {
    if topic.error_code != 0 || topic.partitions.is_empty() {
        return None;
    }
    topic.partitions.sort_by_key(|it| it.partition_index);
    let leaders = topic.partitions.iter().zip(0..).map(|(it, index)| {
        let leader = Some(it.leader_id).filter(|id| *id >= 0);
        (it.partition_index == index).then_some(leader)
    });
    let described = SourceTopic {
        id: (!topic.topic_id.is_nil()).then_some(TopicId(topic.topic_id)),
        is_internal: topic.is_internal,
        leaders: leaders.collect::<Option<_>>()?,
    };
    Some((topic.name?.to_string(), described))
}

pub(super) fn offset(api: ApiKey, value: i64) -> Result<Offset, SourceError> {
    Offset::from_i64(value).ok_or_else(|| malformed(api, format!("it has the offset {value}")))
}

/// Groups partitions by topic. This also removes duplicates, which Kafka would reject.
pub(super) fn by_topic(partitions: &[SourcePartition]) -> BTreeMap<&str, BTreeSet<i32>> {
    let mut topics: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    for partition in partitions {
        let indexes = topics.entry(&partition.topic).or_default();
        indexes.insert(partition.index.cast_signed());
    }
    topics
}

pub(super) async fn list_offsets(
    pool: &Pool,
    leader: NodeId,
    partitions: &[SourcePartition],
    position: Position,
) -> Result<Vec<Result<Offset, SourceError>>, SourceError> {
    const API: ApiKey = ApiKey::ListOffsets;
    let request = list_offsets_request(partitions, position);
    let response = pool.call(Target::Broker(leader), request).await?;
    let mut listed: BTreeMap<&str, BTreeMap<_, _>> = BTreeMap::new();
    for topic in &response.topics {
        let entries = topic.partitions.iter().map(|it| (it.partition_index, it));
        listed.entry(&topic.name).or_default().extend(entries);
    }
    let results = partitions.iter().map(|partition| {
        let topic = listed.get(partition.topic.as_str());
        let entry = topic.and_then(|it| it.get(&partition.index.cast_signed()));
        let entry = entry.ok_or_else(|| omitted(API))?;
        check_code(API, entry.error_code)?;
        offset(API, entry.offset)
    });
    Ok(results.collect())
}

fn list_offsets_request(partitions: &[SourcePartition], position: Position) -> ListOffsetsRequest {
    let (timestamp, isolation_level) = match position {
        Position::LogStart => (EARLIEST_TIMESTAMP, READ_UNCOMMITTED),
        Position::LastStableOffset => (LATEST_TIMESTAMP, READ_COMMITTED),
        Position::HighWatermark => (LATEST_TIMESTAMP, READ_UNCOMMITTED),
    };
    let partition = |partition_index| ListOffsetsPartition {
        partition_index,
        timestamp,
        ..Default::default()
    };
    let topics = by_topic(partitions).into_iter();
    let topics = topics.map(|(name, indexes)| ListOffsetsTopic {
        name: name.into(),
        partitions: indexes.into_iter().map(partition).collect(),
    });
    ListOffsetsRequest {
        replica_id: CONSUMER_REPLICA_ID,
        isolation_level,
        topics: topics.collect(),
        ..Default::default()
    }
}

pub(super) async fn settings(
    pool: &Pool,
    topics: &[String],
) -> Result<Vec<Result<Vec<SourceSetting>, SourceError>>, SourceError> {
    describe_configs(pool, Target::Any, TOPIC_RESOURCE, topics).await
}

/// Returns one result per name.
pub(super) async fn describe_configs(
    pool: &Pool,
    target: Target,
    resource_type: i8,
    names: &[String],
) -> Result<Vec<Result<Vec<SourceSetting>, SourceError>>, SourceError> {
    let mut results = Vec::new();
    let budget = Budget::default();
    for names in names.chunks(NAMES_PER_REQUEST) {
        let resource = |name: &String| DescribeConfigsResource {
            resource_type,
            resource_name: name.as_str().into(),
            configuration_keys: None,
        };
        let request = DescribeConfigsRequest {
            resources: names.iter().map(resource).collect(),
            ..Default::default()
        };
        let response = pool.call(target, request).await?;
        results.extend(names.iter().map(|name| {
            let result = response
                .results
                .iter()
                .find(|it| *it.resource_name == **name);
            to_settings(
                result.ok_or_else(|| omitted(ApiKey::DescribeConfigs))?,
                &budget,
            )
        }));
    }
    Ok(results)
}

fn to_settings(
    result: &DescribeConfigsResult,
    budget: &Budget,
) -> Result<Vec<SourceSetting>, SourceError> {
    check_code(ApiKey::DescribeConfigs, result.error_code)?;
    let mut settings = Vec::new();
    for config in &result.configs {
        let Some(value) = &config.value else { continue };
        settings.push(SourceSetting {
            key: budget.copy(&config.name)?,
            value: budget.copy(value)?,
            is_override: match result.resource_type {
                TOPIC_RESOURCE => config.config_source == DYNAMIC_TOPIC_CONFIG,
                _ => config.config_source != DEFAULT_CONFIG,
            },
        });
    }
    Ok(settings)
}
