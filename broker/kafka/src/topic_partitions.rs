//! `DescribeTopicPartitions` (KIP-966): the partitions of topics, in pages.
//!
//! Topics are ordered by their Kafka names. A cursor names the topic and the partition at which the
//! next page starts, so the broker keeps no state between pages.

use std::collections::BTreeSet;

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::KAFKA_PAGE_PARTITIONS_MAX;
use headwater_core::metadata::{Image, Partition, Topic};
use headwater_kafka::messages::describe_topic_partitions::{
    Cursor, DescribeTopicPartitionsResponsePartition as DescribedPartition,
    DescribeTopicPartitionsResponseTopic as DescribedTopic,
};
use headwater_kafka::messages::{DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse};
use headwater_kafka::{ErrorCode, Str};

use super::assignments::broker_ids;
use super::error::to_failure;
use super::metadata::{describe_partition, describe_proxied_partition};
use super::operations::topic_operations;
use super::{Caller, names, offsets_topic};

/// A topic's Kafka name, with the topic or the error code for that name.
struct Entry<'a> {
    name: Str,
    topic: Result<&'a Topic, i16>,
}

/// Describes one page of the requested topics. A request without topics asks for all.
pub(super) fn describe(
    caller: &Caller,
    request: DescribeTopicPartitionsRequest,
) -> DescribeTopicPartitionsResponse {
    if !has_valid_cursor(&request) {
        let reject = |name| failed(name, ErrorCode::InvalidRequest.into());
        let topics = request.topics.into_iter();
        return DescribeTopicPartitionsResponse {
            topics: topics.map(|it| reject(it.name)).collect(),
            ..Default::default()
        };
    }
    let image = caller.broker.image();
    let requested_cursor = request.cursor.unwrap_or_default();
    let start = Cursor {
        topic_name: requested_cursor.topic_name,
        partition_index: requested_cursor.partition_index,
    };
    let mut entries = if request.topics.is_empty() {
        visible_topics(caller, &image, &start.topic_name)
    } else {
        let names: BTreeSet<Str> = request.topics.into_iter().map(|it| it.name).collect();
        let names = names.into_iter().filter(|it| *it >= start.topic_name);
        names.map(|name| look_up(caller, &image, name)).collect()
    };
    // As in Kafka, every denied topic is reported at once, even if it belongs to a later page.
    let denial = i16::from(ErrorCode::TopicAuthorizationFailed);
    let denied = entries.extract_if(.., |it| it.topic.is_err_and(|code| code == denial));
    let denied: Vec<_> = denied.map(|it| failed(it.name, denial)).collect();
    let limit = request
        .response_partition_limit
        .clamp(1, KAFKA_PAGE_PARTITIONS_MAX);
    let mut response = page(caller, &image, entries, &start, limit as usize);
    response.topics.extend(denied);
    response
}

/// A cursor's partition must not be negative. If the request names topics, the cursor's topic must
/// be one of them.
fn has_valid_cursor(request: &DescribeTopicPartitionsRequest) -> bool {
    let Some(cursor) = &request.cursor else {
        return true;
    };
    let is_requested = request.topics.iter().any(|it| it.name == cursor.topic_name);
    cursor.partition_index >= 0 && (request.topics.is_empty() || is_requested)
}

/// Returns the topics that the caller may describe, from the name `first` on.
fn visible_topics<'a>(caller: &Caller, image: &'a Image, first: &str) -> Vec<Entry<'a>> {
    let mut entries = Vec::new();
    for topic in image.topics() {
        let name = names::to_kafka(caller, &topic.name);
        let resource = Resource::Topic(&topic.name);
        if *name >= *first && caller.broker.may_describe(&caller.principal, resource) {
            entries.push(Entry {
                name: name.into(),
                topic: Ok(topic),
            });
        }
    }
    // The image sorts by namespace first, but a Kafka name omits the default namespace.
    entries.sort_unstable_by(|left, right| left.name.cmp(&right.name));
    entries
}

fn look_up<'a>(caller: &Caller, image: &'a Image, name: Str) -> Entry<'a> {
    let to_code = |error: BrokerError| to_failure(caller, &error).0;
    let topic = match offsets_topic::by_name(caller, image, &name) {
        Some(topic) => Ok(topic),
        None => names::topic(caller, image, Action::Describe, &name).map_err(to_code),
    };
    Entry { name, topic }
}

/// Describes the entries until the page has `limit` partitions.
fn page(
    caller: &Caller,
    image: &Image,
    entries: Vec<Entry<'_>>,
    start: &Cursor,
    limit: usize,
) -> DescribeTopicPartitionsResponse {
    let mut response = DescribeTopicPartitionsResponse::default();
    let mut remaining = limit;
    for Entry { name, topic } in entries {
        if remaining == 0 {
            response.next_cursor = Some(Cursor {
                topic_name: name,
                partition_index: 0,
            });
            break;
        }
        let mut described = DescribedTopic {
            name: Some(name.clone()),
            is_internal: names::is_internal(&name),
            topic_authorized_operations: topic_operations(caller, &name),
            ..Default::default()
        };
        match topic {
            Err(error_code) => described.error_code = error_code,
            Ok(topic) => {
                let is_resumed = name == start.topic_name;
                let first = if is_resumed { start.partition_index } else { 0 };
                let mut partitions = topic.partitions.iter().zip(0..).skip(first as usize);
                let on_page = partitions.by_ref().take(remaining);
                described.topic_id = topic.id.0;
                described.partitions = on_page
                    .map(|(partition, index)| partition_to_wire(caller, image, partition, index))
                    .collect();
                remaining -= described.partitions.len();
                response.next_cursor = partitions.next().map(|(_, partition_index)| Cursor {
                    topic_name: name,
                    partition_index,
                });
            }
        }
        response.topics.push(described);
        if response.next_cursor.is_some() {
            break;
        }
    }
    response
}

/// Unlike `Metadata`, this API reports a partition without a leader with its epoch and no error.
fn partition_to_wire(
    caller: &Caller,
    image: &Image,
    partition: &Partition,
    index: i32,
) -> DescribedPartition {
    let mut eligible = Vec::new();
    let mut last_known = Vec::new();
    let mut metadata;
    if caller.is_proxied() {
        metadata = describe_proxied_partition(image, partition, index);
    } else {
        metadata = describe_partition(image, partition, index);
        metadata.leader_epoch = partition.leader_epoch.0 as i32;
        eligible = broker_ids(&partition.eligible);
        last_known.extend(partition.last_known.keys().map(|id| id.0 as i32));
    }
    DescribedPartition {
        error_code: 0,
        partition_index: index,
        leader_id: metadata.leader_id,
        leader_epoch: metadata.leader_epoch,
        replica_nodes: metadata.replica_nodes,
        isr_nodes: metadata.isr_nodes,
        eligible_leader_replicas: Some(eligible),
        last_known_elr: Some(last_known),
        offline_replicas: metadata.offline_replicas,
    }
}

fn failed(name: Str, error_code: i16) -> DescribedTopic {
    DescribedTopic {
        error_code,
        name: Some(name),
        ..Default::default()
    }
}
