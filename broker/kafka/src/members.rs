//! Group membership: `JoinGroup`, `SyncGroup`, `Heartbeat` and `LeaveGroup`.

use headwater_broker_service::facade::ClassicJoin;
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::classic::{
    CONSUMER_PROTOCOL_TYPE, JoinRequest, JoinResponse, LeavingMember, MemberAssignment, Protocol,
    SyncRequest, check_session_timeout,
};
use headwater_core::group::{Client, Rejection, Subscription, SubscriptionError};
use headwater_core::metadata::Image;
use headwater_core::reason::Reason;
use headwater_kafka::messages::consumer_protocol_assignment::ConsumerProtocolAssignment;
use headwater_kafka::messages::consumer_protocol_subscription::ConsumerProtocolSubscription;
use headwater_kafka::messages::join_group::JoinGroupResponseMember;
use headwater_kafka::messages::leave_group::{MemberIdentity, MemberResponse};
use headwater_kafka::messages::{
    HeartbeatRequest, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest,
    LeaveGroupResponse, SyncGroupRequest, SyncGroupResponse,
};
use headwater_kafka::{ErrorCode, RequestHeader, Str};
use headwater_log::PartitionKey;

use super::error::coordinator_code;
use super::group_ids::{instance_id, instance_to_wire, member, member_id, new_instance_id};
use super::partition_lists::{encode_assignment, partition_keys};
use super::{Caller, names};

/// The first versions with these features, in order: a new member must rejoin with the member id
/// that it was assigned (`JoinGroup`), several members can leave in one request (`LeaveGroup`), and
/// the leader can be told to skip the assignment (`JoinGroup`).
const MEMBER_ID_REQUIRED_SINCE: i16 = 4;
const MULTI_LEAVE_SINCE: i16 = 3;
const SKIP_ASSIGNMENT_SINCE: i16 = 9;
/// From this version on, a SyncGroup request must name the protocol.
const SYNC_PROTOCOL_SINCE: i16 = 5;

/// Joins a member to its group, and responds once all other members have joined.
pub(super) async fn join(
    caller: &Caller,
    header: &RequestHeader,
    request: JoinGroupRequest,
) -> JoinGroupResponse {
    let member_id = request.member_id.clone();
    let joined = async {
        let group = caller.non_empty_group(&request.group_id)?;
        let join = read_join(caller, header, request)?;
        caller
            .broker
            .join_classic(&caller.principal, &group, join)
            .await
    };
    match joined.await {
        Ok(ClassicJoin::Joined(joined)) => join_response(*joined),
        Ok(ClassicJoin::MemberIdRequired(id)) => JoinGroupResponse {
            error_code: ErrorCode::MemberIdRequired.into(),
            generation_id: -1,
            member_id: id.as_str().into(),
            ..Default::default()
        },
        Err(error) => {
            let error_code = code_or_mismatch(caller, &error, ErrorCode::InconsistentGroupProtocol);
            let is_not_coordinator = error_code == i16::from(ErrorCode::NotCoordinator);
            JoinGroupResponse {
                error_code,
                generation_id: -1,
                member_id: if is_not_coordinator {
                    Str::default()
                } else {
                    member_id
                },
                ..Default::default()
            }
        }
    }
}

fn read_join(
    caller: &Caller,
    header: &RequestHeader,
    request: JoinGroupRequest,
) -> Result<JoinRequest, BrokerError> {
    let milliseconds = |ms: i32| u32::try_from(ms).unwrap_or_default();
    let session_timeout_ms = milliseconds(request.session_timeout_ms);
    check_session_timeout(session_timeout_ms)?;
    let instance = match request.group_instance_id.as_deref() {
        Some(id) if request.member_id.is_empty() => Some(new_instance_id(id)?),
        id => id.map(instance_id),
    };
    let protocols: Vec<Protocol> = request
        .protocols
        .into_iter()
        .map(|protocol| Protocol {
            name: protocol.name.to_string(),
            metadata: protocol.metadata,
        })
        .collect();
    let is_consumer = &*request.protocol_type == CONSUMER_PROTOCOL_TYPE;
    let metadata = protocols.first().filter(|_| is_consumer);
    let metadata =
        metadata.and_then(|it| ConsumerProtocolSubscription::read(it.metadata.clone()).ok());
    let (metadata, image) = (metadata.unwrap_or_default(), caller.broker.image());
    let owned = metadata.owned_partitions.iter();
    Ok(JoinRequest {
        member: match &*request.member_id {
            "" => None,
            id => Some(member_id(id)),
        },
        client: client(caller, header, metadata.rack_id.as_deref()),
        session_timeout_ms,
        // Version 0 has no rebalance timeout, and uses the session timeout instead.
        rebalance_timeout_ms: match request.rebalance_timeout_ms {
            -1 => session_timeout_ms,
            ms => milliseconds(ms),
        },
        protocol_type: request.protocol_type.to_string(),
        owned: owned
            .flat_map(|it| keys(caller, &image, &it.topic, &it.partitions))
            .collect(),
        subscription: subscription(caller, &image, &metadata.topics)
            .map_err(|error| BrokerError::invalid("protocols.metadata", error.to_string()))?,
        protocols,
        require_known_member_id: header.version >= MEMBER_ID_REQUIRED_SINCE && instance.is_none(),
        can_skip_assignment: header.version >= SKIP_ASSIGNMENT_SINCE,
        instance,
    })
}

/// Returns the client of a joining member.
pub(super) fn client(caller: &Caller, header: &RequestHeader, rack: Option<&str>) -> Client {
    Client {
        id: header.client_id.as_deref().unwrap_or_default().to_owned(),
        address: caller
            .client_address
            .map_or_else(String::new, |client| client.ip().to_string()),
        rack: rack.map(str::to_owned),
    }
}

/// Returns the error's code. If the error says that the group is a queue, returns `mismatch`
/// instead: the usual code would be `GROUP_ID_NOT_FOUND`, which classic members do not expect.
fn code_or_mismatch(caller: &Caller, error: &BrokerError, mismatch: ErrorCode) -> i16 {
    match (error.reason(), coordinator_code(caller, error)) {
        (Reason::GroupTypeMismatch, _) => mismatch.into(),
        (_, code) => code,
    }
}

fn subscription(
    caller: &Caller,
    image: &Image,
    topics: &[Str],
) -> Result<Subscription, SubscriptionError> {
    let topics = topics
        .iter()
        .filter_map(|name| names::from_kafka(caller, image, name).ok())
        .filter(|name| image.supports_topic_name(name));
    Subscription::from_topics(topics.collect())
}

fn join_response(joined: JoinResponse) -> JoinGroupResponse {
    let members = joined
        .members
        .into_iter()
        .map(|member| JoinGroupResponseMember {
            member_id: member.id.as_str().into(),
            group_instance_id: member.instance.map(instance_to_wire),
            metadata: member.metadata,
        });
    JoinGroupResponse {
        generation_id: joined.generation.0,
        protocol_type: Some(joined.protocol_type.into()),
        protocol_name: Some(joined.protocol.into()),
        leader: joined.leader.as_str().into(),
        skip_assignment: joined.skip_assignment,
        member_id: joined.member.as_str().into(),
        members: members.collect(),
        ..Default::default()
    }
}

/// Returns a member's assignment once the group leader has sent those of all members.
pub(super) async fn sync(
    caller: &Caller,
    version: i16,
    request: SyncGroupRequest,
) -> SyncGroupResponse {
    let synced = async {
        let names_protocol = request.protocol_type.is_some() && request.protocol_name.is_some();
        if version >= SYNC_PROTOCOL_SINCE && !names_protocol {
            return Err(Rejection::NoProtocol.into());
        }
        let group = caller.non_empty_group(&request.group_id)?;
        let group_member = member(
            &request.member_id,
            request.group_instance_id.as_deref(),
            request.generation_id,
        );
        let image = caller.broker.image();
        let mut assignments = Vec::with_capacity(request.assignments.len());
        for assignment in request.assignments {
            let assigned = MemberAssignment {
                partitions: partitions(caller, &image, &assignment.assignment),
                bytes: assignment.assignment,
            };
            assignments.push((member_id(&assignment.member_id), assigned));
        }
        let sync = SyncRequest {
            caller: group_member,
            protocol_type: request.protocol_type.map(|text| text.to_string()),
            protocol: request.protocol_name.map(|text| text.to_string()),
            assignments,
        };
        caller
            .broker
            .sync_classic(&caller.principal, &group, sync)
            .await
    };
    match synced.await {
        Ok(synced) => SyncGroupResponse {
            protocol_type: Some(synced.protocol_type.into()),
            protocol_name: Some(synced.protocol.into()),
            assignment: match synced.partitions {
                Some(partitions) => encode_assignment(caller, &caller.broker.image(), &partitions),
                None => synced.assignment,
            },
            ..Default::default()
        },
        Err(error) => SyncGroupResponse {
            error_code: code_or_mismatch(caller, &error, ErrorCode::UnknownMemberId),
            ..Default::default()
        },
    }
}

/// Parses the partitions of an assignment, if it is a consumer's.
fn partitions(caller: &Caller, image: &Image, assignment: &bytes::Bytes) -> Vec<PartitionKey> {
    let parsed = ConsumerProtocolAssignment::read(assignment.clone());
    let topics = parsed
        .map(|parsed| parsed.assigned_partitions)
        .unwrap_or_default();
    topics
        .iter()
        .flat_map(|assigned| keys(caller, image, &assigned.topic, &assigned.partitions))
        .collect()
}

/// Returns nothing unless the caller may read the topic.
fn keys(caller: &Caller, image: &Image, topic: &str, indexes: &[i32]) -> Vec<PartitionKey> {
    let topic = names::topic(caller, image, Action::Read, topic);
    topic.map_or_else(
        |_| Vec::new(),
        |topic| partition_keys(topic.id, indexes).collect(),
    )
}

/// Processes a member's heartbeat.
pub(super) async fn heartbeat(caller: &Caller, request: HeartbeatRequest) -> HeartbeatResponse {
    let result = async {
        let group = caller.non_empty_group(&request.group_id)?;
        let instance = request.group_instance_id.as_deref();
        let group_member = member(&request.member_id, instance, request.generation_id);
        caller
            .broker
            .heartbeat_classic(&caller.principal, &group, group_member)
            .await
    };
    HeartbeatResponse {
        error_code: result.await.err().map_or(0, |error| {
            code_or_mismatch(caller, &error, ErrorCode::UnknownMemberId)
        }),
        ..Default::default()
    }
}

/// Removes members from their group.
pub(super) async fn leave(
    caller: &Caller,
    version: i16,
    request: LeaveGroupRequest,
) -> LeaveGroupResponse {
    let members = if version >= MULTI_LEAVE_SINCE {
        request.members
    } else {
        vec![MemberIdentity {
            member_id: request.member_id,
            ..Default::default()
        }]
    };
    let results = async {
        let group = caller.non_empty_group(&request.group_id)?;
        let leaving = members.iter().map(leaving_member).collect();
        caller
            .broker
            .leave_classic(&caller.principal, &group, leaving)
            .await
    };
    let results = match results.await {
        Ok(results) => results,
        Err(error) => {
            return LeaveGroupResponse {
                error_code: code_or_mismatch(caller, &error, ErrorCode::UnknownMemberId),
                ..Default::default()
            };
        }
    };
    let code = |result: Result<(), Rejection>| {
        result
            .err()
            .map_or(0, |rejection| coordinator_code(caller, &rejection.into()))
    };
    let mut members = members
        .into_iter()
        .zip(results)
        .map(|(member, result)| MemberResponse {
            member_id: member.member_id,
            group_instance_id: member.group_instance_id,
            error_code: code(result),
        });
    if version >= MULTI_LEAVE_SINCE {
        LeaveGroupResponse {
            members: members.collect(),
            ..Default::default()
        }
    } else {
        LeaveGroupResponse {
            error_code: members.next().map_or(0, |member| member.error_code),
            ..Default::default()
        }
    }
}

fn leaving_member(identity: &MemberIdentity) -> LeavingMember {
    let instance = identity.group_instance_id.as_deref().map(instance_id);
    match (&*identity.member_id, instance) {
        ("", Some(instance)) => LeavingMember::Instance(instance),
        (id, instance) => LeavingMember::Member {
            id: member_id(id),
            instance,
        },
    }
}
