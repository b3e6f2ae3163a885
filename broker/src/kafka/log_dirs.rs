//! What is on this broker's disk, and less of it: `DescribeLogDirs` and `DeleteRecords`.

use std::collections::BTreeMap;

use headwater_core::metadata::Topic;
use headwater_kafka::Str;
use headwater_kafka::messages::delete_records::{
    DeleteRecordsPartition, DeleteRecordsPartitionResult, DeleteRecordsTopicResult,
};
use headwater_kafka::messages::describe_log_dirs::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use headwater_kafka::messages::{
    DeleteRecordsRequest, DeleteRecordsResponse, DescribeLogDirsRequest, DescribeLogDirsResponse,
};
use headwater_record::Offset;

use super::error::told;
use super::{Caller, names};
use crate::auth::{Action, Resource};
use crate::error::BrokerError;

/// The data directory, and what partitions take of it. What is in the tier alone does not count.
pub(super) fn describe(
    caller: &Caller,
    request: DescribeLogDirsRequest,
) -> DescribeLogDirsResponse {
    let (broker, principal) = (&caller.broker, &caller.principal);
    if let Err(error) = broker.authorize(principal, Action::Describe, Resource::Cluster) {
        return DescribeLogDirsResponse {
            error_code: told(caller, &error).0,
            ..Default::default()
        };
    }
    let asked = request.topics.map(|topics| {
        let topics = topics.into_iter();
        let topics = topics.map(|asked| (asked.topic.to_string(), asked.partitions));
        topics.collect::<BTreeMap<_, _>>()
    });
    let topics = broker.list_topics(principal, "", "", usize::MAX);
    let topics = topics.iter().filter_map(|topic| {
        let name = names::shown(caller, &topic.name);
        let wanted = match &asked {
            Some(asked) => Some(asked.get(&name)?),
            None => None,
        };
        let sizes = sizes(caller, topic);
        let partitions =
            sizes.filter(|size| wanted.is_none_or(|wanted| wanted.contains(&size.partition_index)));
        Some(DescribeLogDirsTopic {
            partitions: partitions.collect(),
            name: name.into(),
        })
    });
    let space = broker.storage.space();
    let directory = DescribeLogDirsResult {
        log_dir: broker.settings.data_dir.display().to_string().into(),
        topics: topics.collect(),
        total_bytes: space.total_bytes as i64,
        usable_bytes: space.free_bytes as i64,
        ..Default::default()
    };
    DescribeLogDirsResponse {
        results: vec![directory],
        ..Default::default()
    }
}

fn sizes(caller: &Caller, topic: &Topic) -> impl Iterator<Item = DescribeLogDirsPartition> {
    (0..topic.partitions.len()).filter_map(|index| {
        let published = caller.broker.published(topic, index)?;
        Some(DescribeLogDirsPartition {
            partition_index: index as i32,
            partition_size: published.size_bytes as i64,
            ..Default::default()
        })
    })
}

/// Moves the starts of logs.
pub(super) async fn delete_records(
    caller: &Caller,
    request: DeleteRecordsRequest,
) -> DeleteRecordsResponse {
    let mut topics = Vec::new();
    for asked in request.topics {
        let mut partitions = Vec::new();
        for partition in asked.partitions {
            let (low_watermark, error_code) = match delete(caller, &asked.name, &partition).await {
                Ok(start) => (start.to_i64(), 0),
                Err(error) => (-1, told(caller, &error).0),
            };
            partitions.push(DeleteRecordsPartitionResult {
                partition_index: partition.partition_index,
                low_watermark,
                error_code,
            });
        }
        topics.push(DeleteRecordsTopicResult {
            name: asked.name,
            partitions,
        });
    }
    DeleteRecordsResponse {
        topics,
        ..Default::default()
    }
}

async fn delete(
    caller: &Caller,
    topic: &Str,
    asked: &DeleteRecordsPartition,
) -> Result<Offset, BrokerError> {
    // -1 is the high watermark.
    let before = match asked.offset {
        -1 => None,
        offset => Some(Offset::from_i64(offset).ok_or_else(|| {
            BrokerError::invalid(
                "before_offset",
                format!("{offset} is negative; -1 means all records"),
            )
        })?),
    };
    let (broker, principal) = (&caller.broker, &caller.principal);
    let topic = names::meant(caller, &broker.image(), topic)?;
    let partition = asked.partition_index;
    broker
        .delete_records(principal, topic.as_str(), partition, before)
        .await
}
