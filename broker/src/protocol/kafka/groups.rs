//! Group discovery and administration: `FindCoordinator`, `ListGroups`, `DescribeGroups` and
//! `DeleteGroups`.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_core::group::{Assignor, GroupDescription, GroupKind, GroupState, GroupSummary};
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_kafka::messages::consumer_protocol_assignment::{
    ConsumerProtocolAssignment, TopicPartition,
};
use headwater_kafka::messages::delete_groups::DeletableGroupResult;
use headwater_kafka::messages::describe_groups::{DescribedGroup, DescribedGroupMember};
use headwater_kafka::messages::find_coordinator::Coordinator;
use headwater_kafka::messages::list_groups::ListedGroup;
use headwater_kafka::messages::{
    DeleteGroupsRequest, DeleteGroupsResponse, DescribeGroupsRequest, DescribeGroupsResponse,
    FindCoordinatorRequest, FindCoordinatorResponse, ListGroupsRequest, ListGroupsResponse,
};
use headwater_kafka::{ErrorCode, Str};
use headwater_log::PartitionKey;

use super::address::Address;
use super::error::coordinator_code;
use super::group_ids::instance_to_wire;
use super::members::CONSUMER;
use super::operations::group_operations;
use super::{Caller, distinct, names};
use crate::runtime::auth::{Action, Resource};

/// Kafka's coordinator key types.
const KEY_TYPE_GROUP: i8 = 0;
const KEY_TYPE_TRANSACTION: i8 = 1;

/// First FindCoordinator version that looks up several keys at once.
const MULTI_KEY_SINCE: i16 = 4;

/// Finds a group's coordinator. Until the groups topic exists, this broker returns itself; the
/// first group request then creates the topic, which determines the real coordinator.
fn coordinator(caller: &Caller, group: &str) -> Result<(i32, Address), (ErrorCode, &'static str)> {
    let broker = &caller.broker;
    let group = caller.group(group).ok();
    if group.as_ref().is_some_and(|group| {
        broker
            .authorize(&caller.principal, Action::Describe, Resource::Group(group))
            .is_err()
    }) {
        return Err((
            ErrorCode::GroupAuthorizationFailed,
            "this client may not describe the group",
        ));
    }
    if caller.is_proxied() {
        return Ok((caller.node_id(), caller.advertised_address.clone()));
    }
    let image = broker.image();
    let id = match group.filter(|_| image.groups_topic().is_some()) {
        Some(group) => broker.coordinator_of(&group),
        None => Some(broker.id()),
    };
    id.and_then(|id| Some((id.0 as i32, caller.address_of(&image, id)?)))
        .ok_or((
            ErrorCode::CoordinatorNotAvailable,
            "the group currently has no coordinator",
        ))
}

/// Finds coordinators. Transactional producers are rejected at this request, because an error here
/// makes every client fail immediately.
pub(super) fn coordinators(
    caller: &Caller,
    version: i16,
    request: FindCoordinatorRequest,
) -> FindCoordinatorResponse {
    let find = |key: Str| {
        let (code, message) = match request.key_type {
            KEY_TYPE_GROUP => match coordinator(caller, &key) {
                Ok((node_id, address)) => {
                    return Coordinator {
                        key,
                        node_id,
                        host: address.host.into(),
                        port: address.port.into(),
                        ..Default::default()
                    };
                }
                Err(rejection) => rejection,
            },
            KEY_TYPE_TRANSACTION => {
                // Most clients drop the response's message and report an authorization failure, so
                // log the real cause.
                let client = caller.client_address.map(tracing::field::display);
                tracing::warn!(
                    client,
                    "rejected a Kafka producer with a transactional.id: transactions are not \
                     supported"
                );
                (
                    ErrorCode::TransactionalIdAuthorizationFailed,
                    "Headwater has no transactions: remove transactional.id from the producer",
                )
            }
            _ => (ErrorCode::InvalidRequest, "only groups have a coordinator"),
        };
        Coordinator {
            key,
            node_id: -1,
            port: -1,
            error_code: code.into(),
            error_message: Some(message.into()),
            ..Default::default()
        }
    };
    if version >= MULTI_KEY_SINCE {
        return FindCoordinatorResponse {
            coordinators: request.coordinator_keys.into_iter().map(find).collect(),
            ..Default::default()
        };
    }
    let found = find(request.key);
    FindCoordinatorResponse {
        error_code: found.error_code,
        error_message: found.error_message,
        node_id: found.node_id,
        host: found.host,
        port: found.port,
        ..Default::default()
    }
}

/// Returns Kafka's name for a group state.
fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Empty => "Empty",
        GroupState::Reconciling | GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Stable => "Stable",
    }
}

/// Returns Kafka's name for an assignor.
fn assignor_name(assignor: Assignor) -> &'static str {
    match assignor {
        Assignor::Range => "range",
        Assignor::RoundRobin => "roundrobin",
        Assignor::Sticky => "sticky",
    }
}

/// Returns the group's protocol type. It is empty for a group that only stores offsets, which
/// Kafka's tools call a simple consumer group.
fn protocol_type(group: &GroupSummary) -> &str {
    match &group.classic_protocol {
        Some(agreed) => &agreed.protocol_type,
        None if group.kind == GroupKind::Consumer && group.member_count == 0 => "",
        None => CONSUMER,
    }
}

/// Lists the groups of the default namespace.
pub(super) async fn list(caller: &Caller, request: ListGroupsRequest) -> ListGroupsResponse {
    let namespace = Some(caller.settings.default_namespace.as_str());
    let groups = caller
        .broker
        .list_groups(&caller.principal, namespace, None, usize::MAX)
        .await;
    let groups = match groups {
        Ok(groups) => groups,
        Err(error) => {
            return ListGroupsResponse {
                error_code: coordinator_code(caller, &error),
                ..Default::default()
            };
        }
    };
    let is_wanted = |filter: &[Str], value: &str| {
        filter.is_empty()
            || filter
                .iter()
                .any(|wanted| wanted.trim().eq_ignore_ascii_case(value))
    };
    let listed = groups.iter().map(|group| ListedGroup {
        group_id: group.summary.key.name().into(),
        protocol_type: protocol_type(&group.summary).into(),
        group_state: state_name(group.summary.state).into(),
        group_type: "classic".into(),
    });
    let listed = listed.filter(|group| {
        is_wanted(&request.states_filter, &group.group_state)
            && is_wanted(&request.types_filter, &group.group_type)
    });
    ListGroupsResponse {
        groups: listed.collect(),
        ..Default::default()
    }
}

/// Describes groups and their members.
pub(super) async fn describe(
    caller: &Caller,
    request: DescribeGroupsRequest,
) -> DescribeGroupsResponse {
    let mut groups = Vec::new();
    for name in distinct(request.groups, Str::clone) {
        let described = async {
            let key = caller.group(&name)?;
            caller.broker.describe_group(&caller.principal, &key).await
        };
        let mut group = match described.await {
            Ok(group) => group_to_wire(caller, name, group),
            // Kafka reports an unknown group as `Dead`.
            Err(error) if super::error::code(&error) == ErrorCode::GroupIdNotFound => {
                DescribedGroup {
                    group_id: name,
                    group_state: "Dead".into(),
                    ..Default::default()
                }
            }
            Err(error) => DescribedGroup {
                error_code: coordinator_code(caller, &error),
                group_id: name,
                ..Default::default()
            },
        };
        if request.include_authorized_operations
            && let (0, Ok(key)) = (group.error_code, caller.group(&group.group_id))
        {
            group.authorized_operations = group_operations(caller, &key);
        }
        groups.push(group);
    }
    DescribeGroupsResponse {
        groups,
        ..Default::default()
    }
}

fn group_to_wire(caller: &Caller, group_id: Str, group: GroupDescription) -> DescribedGroup {
    let image = caller.broker.image();
    // Kafka names the protocol and its metadata only while the group is stable.
    let is_stable = group.summary.state == GroupState::Stable;
    let members = group
        .members
        .into_iter()
        .map(|member| DescribedGroupMember {
            member_id: member.id.as_str().into(),
            group_instance_id: member.instance.map(instance_to_wire),
            client_id: member.client.id.into(),
            client_host: format!("/{}", member.client.address).into(),
            member_assignment: match &member.classic {
                Some(classic) => classic.assignment.clone(),
                None => encode_assignment(caller, &image, &member.assigned),
            },
            member_metadata: member
                .classic
                .filter(|_| is_stable)
                .map_or_else(Bytes::new, |classic| classic.metadata),
        });
    let protocol_data = match &group.summary.classic_protocol {
        _ if !is_stable => "",
        Some(agreed) => &agreed.protocol,
        None => assignor_name(group.summary.assignor),
    };
    DescribedGroup {
        group_id,
        group_state: state_name(group.summary.state).into(),
        protocol_type: protocol_type(&group.summary).into(),
        protocol_data: protocol_data.into(),
        members: members.collect(),
        ..Default::default()
    }
}

/// Encodes the server-side assignment of a gRPC member in the format that Kafka's tools understand.
fn encode_assignment(caller: &Caller, image: &Image, partitions: &[PartitionKey]) -> Bytes {
    let mut topics: BTreeMap<String, Vec<i32>> = BTreeMap::new();
    for partition in partitions {
        if let Some(topic) = image.topic_by_id(TopicId(partition.topic)) {
            let name = names::to_kafka(caller, &topic.name);
            topics.entry(name).or_default().push(partition.index as i32);
        }
    }
    let topics = topics
        .into_iter()
        .map(|(topic, partitions)| TopicPartition {
            topic: topic.into(),
            partitions,
        });
    let assignment = ConsumerProtocolAssignment {
        assigned_partitions: topics.collect(),
        ..Default::default()
    };
    assignment.write().unwrap_or_default()
}

/// Deletes groups with their offsets.
pub(super) async fn delete(caller: &Caller, request: DeleteGroupsRequest) -> DeleteGroupsResponse {
    let mut results = Vec::new();
    for name in distinct(request.groups_names, Str::clone) {
        let deleted = async {
            let key = caller.group(&name)?;
            caller.broker.delete_group(&caller.principal, &key).await
        };
        let error_code = match deleted.await {
            Ok(_) => 0,
            Err(error) => coordinator_code(caller, &error),
        };
        results.push(DeletableGroupResult {
            group_id: name,
            error_code,
        });
    }
    DeleteGroupsResponse {
        results,
        ..Default::default()
    }
}
