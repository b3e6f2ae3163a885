//! Maps topic names to and from Kafka, which has no namespaces. An unqualified name is in the
//! default namespace, and a topic of another namespace is named `namespace.name`.
//!
//! Each topic has exactly one Kafka name. If it had two, group members that use different names
//! would each read the whole topic.

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::metadata::{Image, Topic};
use headwater_core::names::TopicName;
use headwater_kafka::{ErrorCode, Str};
use headwater_log::PartitionKey;
use uuid::Uuid;

use super::error::{Failure, failure};
use super::{Caller, offsets_topic};

/// The name under which Kafka describes its metadata log.
pub(super) const METADATA_TOPIC: &str = "__cluster_metadata";

/// Whether this is the name of one of Kafka's internal topics. Kafka's tools would mistake an
/// ordinary topic of that name for the internal one.
pub(super) fn is_internal(name: &str) -> bool {
    matches!(
        name,
        offsets_topic::NAME | "__transaction_state" | "__share_group_state"
    )
}

/// Returns the name under which Kafka clients see a topic.
pub(super) fn to_kafka(caller: &Caller, topic: &TopicName) -> String {
    topic.for_kafka(&caller.settings.default_namespace)
}

/// Resolves a Kafka topic name. The result is the same for every caller.
pub(super) fn from_kafka(
    caller: &Caller,
    image: &Image,
    name: &str,
) -> Result<TopicName, BrokerError> {
    let default = &caller.settings.default_namespace;
    let is_tenant = |namespace: &str| caller.broker.tenants().contains(namespace);
    image
        .resolve_kafka_name(name, default, is_tenant)
        .map_err(|source| BrokerError::InvalidName {
            field: "topic",
            source,
        })
}

/// Returns the key of an existing, visible partition. The error message is short, because a
/// response can contain it once for each requested partition.
pub(super) fn partition(topic: Option<&Topic>, index: i32) -> Result<PartitionKey, Failure> {
    let unknown = |message| {
        failure(
            ErrorCode::UnknownTopicOrPartition,
            Str::from_static(message),
        )
    };
    let topic = topic.ok_or_else(|| unknown("the topic does not exist"))?;
    let index = u32::try_from(index).ok();
    let index = index
        .filter(|index| (*index as usize) < topic.partitions.len())
        .ok_or_else(|| unknown("the topic has no such partition"))?;
    Ok(topic.id.partition(PartitionIdx(index)))
}

/// Looks up a topic by id, if the caller may describe it.
pub(super) fn topic_by_id<'a>(
    caller: &Caller,
    image: &'a Image,
    id: Uuid,
) -> Result<&'a Topic, BrokerError> {
    let topic = any_topic_by_id(image, id)?;
    let resource = Resource::Topic(&topic.name);
    let is_visible = caller.broker.may_describe(&caller.principal, resource);
    is_visible.then_some(topic).ok_or_else(|| unknown_id(id))
}

/// Looks up a topic by id, without checking a permission.
pub(super) fn any_topic_by_id(image: &Image, id: Uuid) -> Result<&Topic, BrokerError> {
    let found = image.topic_by_id(TopicId(id));
    // The internal topic that stores the groups has an id too, but clients must not use it.
    found
        .filter(|topic| image.topic(&topic.name).is_some())
        .ok_or_else(|| unknown_id(id))
}

fn unknown_id(id: Uuid) -> BrokerError {
    BrokerError::TopicNotFound {
        topic: format!("with id {id}"),
        similar_topics: Vec::new(),
    }
}

/// Looks up a topic by its Kafka name and authorises `action` on it.
pub(super) fn topic<'a>(
    caller: &Caller,
    image: &'a Image,
    action: Action,
    name: &str,
) -> Result<&'a Topic, BrokerError> {
    if offsets_topic::by_name(caller, image, name).is_some() {
        return Err(offsets_topic::access_error());
    }
    let name = from_kafka(caller, image, name)?;
    caller
        .broker
        .topic(image, &caller.principal, action, name.as_str())
}

/// Looks up a topic for a request that needs a permission on the cluster and, as in Kafka, none on
/// the topic.
pub(super) fn any_topic<'a>(caller: &Caller, image: &'a Image, name: &str) -> Option<&'a Topic> {
    image.topic(&from_kafka(caller, image, name).ok()?)
}
