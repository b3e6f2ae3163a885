//! Group discovery and administration: `ListGroups`, `DescribeGroups` and
//! `DeleteGroups`.

use std::net::SocketAddr;

use bytes::Bytes;
use headwater_core::group::classic::CONSUMER_PROTOCOL_TYPE;
use headwater_core::group::queue::QueueError;
use headwater_core::group::{
    Assignor, ClassicPayloads, GroupDescription, GroupKind, GroupState, GroupSummary,
    MemberDescription, Rejection,
};
use headwater_core::metadata::Image;
use headwater_kafka::messages::consumer_protocol_subscription::ConsumerProtocolSubscription;
use headwater_kafka::messages::delete_groups::DeletableGroupResult;
use headwater_kafka::messages::describe_groups::{DescribedGroup, DescribedGroupMember};
use headwater_kafka::messages::list_groups::ListedGroup;
use headwater_kafka::messages::{
    DeleteGroupsRequest, DeleteGroupsResponse, DescribeGroupsRequest, DescribeGroupsResponse,
    ListGroupsRequest, ListGroupsResponse,
};
use headwater_kafka::{ErrorCode, Str};

use super::consumer_groups::subscribed_names;
use super::error::{coordinator_code, coordinator_failure};
use super::group_ids::instance_to_wire;
use super::operations::group_operations;
use super::partition_lists::{by_topic_name, encode_assignment};
use super::software::Software;
use super::{Caller, distinct};

/// From this version of `DescribeGroups` on, an unknown group is an error (KIP-1043).
const NOT_FOUND_SINCE: i16 = 6;

/// Returns Kafka's name for a group state.
pub(super) fn state_name(group: &GroupSummary) -> &'static str {
    match group.state {
        GroupState::Reconciling if group.kind == GroupKind::Mixed => "Reconciling",
        GroupState::Empty => "Empty",
        GroupState::Reconciling | GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Stable => "Stable",
    }
}

/// Kafka shows no port, which the address of a gRPC member has.
pub(super) fn client_host(address: &str) -> Str {
    match address.parse::<SocketAddr>() {
        Ok(address) => format!("/{}", address.ip()).into(),
        Err(_) => format!("/{address}").into(),
    }
}

/// Returns Kafka's name for an assignor.
pub(super) fn assignor_name(assignor: Assignor) -> &'static str {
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
        None if group.kind == GroupKind::Queue => "share",
        None if group.kind == GroupKind::Consumer && group.member_count == 0 => "",
        None => CONSUMER_PROTOCOL_TYPE,
    }
}

/// Lists the groups of the default namespace, or for a mirror those of all namespaces.
pub(super) async fn list(caller: &Caller, request: ListGroupsRequest) -> ListGroupsResponse {
    let namespace =
        (caller.software != Software::Mirror).then_some(caller.settings.default_namespace.as_str());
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
        group_id: caller.group_id(&group.key),
        protocol_type: protocol_type(group).into(),
        group_state: state_name(group).into(),
        group_type: match group.kind {
            GroupKind::Queue => "share".into(),
            GroupKind::Mixed => "consumer".into(),
            GroupKind::Classic | GroupKind::Consumer => "classic".into(),
        },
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
    version: i16,
    request: DescribeGroupsRequest,
) -> DescribeGroupsResponse {
    let mut groups = Vec::new();
    for name in distinct(request.groups, Str::clone) {
        let described = async {
            let key = caller.group_to_read(&name)?;
            match caller.broker.describe_group(&caller.principal, &key).await {
                Ok(group) if group.summary.kind == GroupKind::Queue => {
                    Err(Rejection::from(QueueError::IsQueue { group: key }).into())
                }
                result => result,
            }
        };
        let mut group = match described.await {
            Ok(group) => group_to_wire(caller, name, group),
            // Kafka reports an unknown group as `Dead`.
            Err(error) if super::error::code(&error) == ErrorCode::GroupIdNotFound => {
                let (error_code, error_message) = if version >= NOT_FOUND_SINCE {
                    coordinator_failure(caller, &error)
                } else {
                    (0, None)
                };
                DescribedGroup {
                    error_code,
                    error_message,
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
            && let (0, Ok(key)) = (group.error_code, caller.group_to_read(&group.group_id))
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
    let member_to_wire = |member: MemberDescription| {
        let payloads = match &member.classic {
            Some(classic) if group.summary.kind == GroupKind::Classic => ClassicPayloads {
                metadata: if is_stable {
                    classic.metadata.clone()
                } else {
                    Bytes::new()
                },
                assignment: classic.assignment.clone(),
            },
            // The broker assigns this group's partitions, and stores no payloads. Kafka's clients
            // decode both payloads of each member, so they are built here.
            _ => ClassicPayloads {
                metadata: encode_subscription(caller, &image, &member),
                assignment: encode_assignment(caller, &image, &member.assigned),
            },
        };
        DescribedGroupMember {
            member_id: member.id.as_str().into(),
            group_instance_id: member.instance.map(instance_to_wire),
            client_id: member.client.id.into(),
            client_host: client_host(&member.client.address),
            member_metadata: payloads.metadata,
            member_assignment: payloads.assignment,
        }
    };
    let members = group.members.into_iter().map(member_to_wire);
    let protocol_data = match &group.summary.classic_protocol {
        _ if !is_stable => "",
        Some(agreed) => &agreed.protocol,
        None => assignor_name(group.summary.assignor),
    };
    DescribedGroup {
        group_id,
        group_state: state_name(&group.summary).into(),
        protocol_type: protocol_type(&group.summary).into(),
        protocol_data: protocol_data.into(),
        members: members.collect(),
        ..Default::default()
    }
}

/// Encodes a member's subscription as a member of a classic group would.
fn encode_subscription(caller: &Caller, image: &Image, member: &MemberDescription) -> Bytes {
    let mut topics = subscribed_names(caller, &member.subscription);
    // The message has no field for a pattern, so the member's assigned topics stand for it.
    if member.subscription.pattern().is_some() {
        let assigned = by_topic_name(caller, image, &member.assigned);
        topics.extend(assigned.into_keys().map(Str::from));
        topics.sort();
        topics.dedup();
    }
    let subscription = ConsumerProtocolSubscription {
        topics,
        ..Default::default()
    };
    subscription.write().unwrap_or_default()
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
