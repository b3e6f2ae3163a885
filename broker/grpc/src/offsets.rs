//! Converts the partitions and committed offsets in group requests and responses.

use std::collections::{BTreeMap, BTreeSet};

use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::{Action, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::{Caller, CommitCondition, CommittedOffset, Request, Response};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_record::Offset;

use super::{convert, status};

/// Looks up partitions. A topic with an empty partition list stands for all its partitions.
pub(super) fn resolve_partitions(
    broker: &Broker,
    principal: &Principal,
    action: Action,
    requested: &[v1::TopicPartitions],
) -> Result<Vec<PartitionKey>, BrokerError> {
    let (mut keys, mut whole_topics) = (Vec::new(), BTreeSet::new());
    for v1::TopicPartitions { topic, partitions } in requested {
        match partitions.as_slice() {
            // Deduplicate the topics. Otherwise a small request that repeats a name would get a
            // huge response.
            [] if !whole_topics.insert(topic) => {}
            [] => keys.extend(broker.partition_keys(principal, action, topic)?),
            partitions => {
                for partition in partitions {
                    keys.push(broker.partition_key(principal, action, topic, *partition)?);
                }
            }
        }
    }
    Ok(keys)
}

/// Groups partitions by topic for a response, omitting those of deleted topics.
pub(super) fn by_topic(broker: &Broker, partitions: &[PartitionKey]) -> Vec<v1::TopicPartitions> {
    let mut topics: BTreeMap<String, Vec<i32>> = BTreeMap::new();
    for key in partitions {
        if let Some(topic) = broker.topic_of(*key) {
            topics.entry(topic).or_default().push(key.index as i32);
        }
    }
    topics
        .into_iter()
        .map(|(topic, partitions)| v1::TopicPartitions { topic, partitions })
        .collect()
}

/// Commits offsets. Each is validated separately and has its own result.
pub(super) async fn commit(
    broker: &Broker,
    principal: &Principal,
    group: &GroupKey,
    caller: Option<Caller>,
    offsets: Vec<v1::GroupOffset>,
) -> Result<Vec<v1::CommittedOffset>, BrokerError> {
    convert::check_count("offsets", offsets.len())?;
    let bytes = offsets
        .iter()
        .map(|offset| offset.topic.len() + offset.metadata.len());
    let _memory = broker
        .memory()
        .ingest
        .charge(principal.tenant(), bytes.sum());
    let mut responses = Vec::with_capacity(offsets.len());
    let (mut indexes, mut committed) = (Vec::new(), Vec::new());
    for offset in offsets {
        let parsed = parse_offset(broker, principal, &offset);
        let error = match parsed {
            Ok(offset) => {
                indexes.push(responses.len());
                committed.push(offset);
                None
            }
            Err(error) => Some(status::entry_error(&error)),
        };
        responses.push(v1::CommittedOffset {
            topic: offset.topic,
            partition: offset.partition,
            error,
        });
    }
    if committed.is_empty() {
        return Ok(responses);
    }
    let request = Request::Commit {
        caller,
        offsets: committed,
        condition: CommitCondition::Always,
    };
    let Response::Partitions(results) = broker.group_request(principal, group, request).await?
    else {
        unreachable!("a commit returns a result for each partition");
    };
    for (index, result) in indexes.into_iter().zip(results) {
        responses[index].error = result
            .err()
            .map(|rejection| status::entry_error(&rejection.into()));
    }
    Ok(responses)
}

fn parse_offset(
    broker: &Broker,
    principal: &Principal,
    offset: &v1::GroupOffset,
) -> Result<(PartitionKey, CommittedOffset), BrokerError> {
    let (topic, partition) = (&offset.topic, offset.partition);
    let key = broker.partition_key(principal, Action::Read, topic, partition)?;
    let negative =
        || BrokerError::invalid("offsets.offset", format!("{} is negative", offset.offset));
    let committed = CommittedOffset {
        offset: Offset::from_i64(offset.offset).ok_or_else(negative)?,
        leader_epoch: convert::leader_epoch(offset.leader_epoch)?,
        metadata: offset.metadata.as_str().into(),
        sentinel: None,
        checkpoint: None,
        baseline: None,
    };
    Ok((key, committed))
}

/// Converts a committed offset for a response.
pub(super) fn to_wire(
    topic: String,
    partition: u32,
    committed: &CommittedOffset,
) -> v1::GroupOffset {
    v1::GroupOffset {
        topic,
        partition: partition as i32,
        offset: committed.offset.to_i64(),
        leader_epoch: committed.leader_epoch.map(|epoch| epoch.0 as i32),
        metadata: committed.metadata.to_string(),
    }
}
