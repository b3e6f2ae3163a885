//! Parses the group, member and instance ids in requests.
//!
//! Kafka does not restrict these ids, but Headwater does. An id that is invalid here is replaced
//! with a placeholder that matches no member, so that the coordinator returns the same error as
//! Kafka would.

use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::classic::{Caller as Member, GenerationId};
use headwater_core::group::{InstanceId, MemberId};
use headwater_core::names::GroupKey;
use headwater_kafka::Str;
use headwater_mirror::group_id;

use super::Caller;
use super::software::Software;

/// Placeholder ids. They cannot collide with real ones: member ids end in a UUID, and clients do
/// not allow parentheses in instance ids.
const UNKNOWN_ID: &str = "(unknown)";
const EMPTY_ID: &str = "(empty)";

impl Caller {
    /// Kafka has no namespaces, so a group is in the default one.
    pub(super) fn group(&self, name: &str) -> Result<GroupKey, BrokerError> {
        self.broker.kafka_group_key("", name)
    }

    /// Parses a group id for the APIs in which Kafka rejects an empty one.
    pub(super) fn non_empty_group(&self, name: &str) -> Result<GroupKey, BrokerError> {
        self.broker.group_key("", name)
    }

    /// Parses a group id for a read-only API. In these APIs, another cluster's mirror may name a
    /// group of any namespace.
    pub(super) fn group_to_read(&self, id: &str) -> Result<GroupKey, BrokerError> {
        let (namespace, name) = self.split_group_id(id);
        self.broker.kafka_group_key(namespace, name)
    }

    /// Like [`Caller::group_to_read`], for the APIs in which Kafka rejects an empty id.
    pub(super) fn non_empty_group_to_read(&self, id: &str) -> Result<GroupKey, BrokerError> {
        let (namespace, name) = self.split_group_id(id);
        self.broker.group_key(namespace, name)
    }

    /// Returns the namespace, which is empty for the default one, and the name.
    pub(super) fn split_group_id<'a>(&self, id: &'a str) -> (&'a str, &'a str) {
        match self.software {
            Software::Mirror => group_id::split(id),
            _ => ("", id),
        }
    }

    /// The inverse of [`Caller::group_to_read`].
    pub(super) fn group_id(&self, key: &GroupKey) -> Str {
        if self.software != Software::Mirror {
            return key.name().into();
        }
        let is_default = key.namespace() == self.settings.default_namespace;
        let namespace = if is_default { "" } else { key.namespace() };
        group_id::qualify(namespace, key.name()).into()
    }
}

/// Parses a member id, replacing an invalid one with a placeholder. An empty id does occur:
/// librdkafka clears its id when its session expires, but still commits with its last generation.
pub(super) fn member_id(id: &str) -> MemberId {
    MemberId::new(id)
        .or_else(|_| MemberId::new(UNKNOWN_ID))
        .expect("the replacement is valid")
}

/// Parses the instance id with which a member joins.
pub(super) fn new_instance_id(id: &str) -> Result<InstanceId, BrokerError> {
    InstanceId::new(if id.is_empty() { EMPTY_ID } else { id })
        .map_err(|error| BrokerError::invalid("group_instance_id", error.to_string()))
}

/// Parses the instance id in any request other than a first join. An invalid id is replaced with a
/// placeholder.
pub(super) fn instance_id(id: &str) -> InstanceId {
    new_instance_id(id)
        .or_else(|_| new_instance_id(UNKNOWN_ID))
        .expect("the replacement is valid")
}

/// Returns the instance id as the member sent it.
pub(super) fn instance_to_wire(id: InstanceId) -> Str {
    match id.as_str() {
        EMPTY_ID => Str::default(),
        id => id.into(),
    }
}

pub(super) fn member(id: &str, instance: Option<&str>, generation: i32) -> Member {
    Member {
        member: member_id(id),
        instance: instance.map(instance_id),
        generation: GenerationId(generation),
    }
}
