//! The members of share groups: `ShareGroupHeartbeat` and `ShareGroupDescribe`.

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_core::group::consumer::{Heartbeat, MemberEpoch};
use headwater_core::group::{GroupKind, MemberDescription, Request, Response, queue};
use headwater_core::metadata::Image;
use headwater_kafka::messages::share_group_describe::{self, DescribedGroup, Member};
use headwater_kafka::messages::share_group_heartbeat::{Assignment, TopicPartitions};
use headwater_kafka::messages::{
    ShareGroupDescribeRequest, ShareGroupDescribeResponse, ShareGroupHeartbeatRequest,
    ShareGroupHeartbeatResponse,
};
use headwater_kafka::{ErrorCode, RequestHeader, Str};
use headwater_log::PartitionKey;

use super::{Consumer, authorized_group, group_failure};
use crate::consumer_groups::subscribed_names;
use crate::consumers::subscribed_topics;
use crate::error::{Failure, failure};
use crate::groups::{client_host, state_name};
use crate::members::client;
use crate::operations::group_operations;
use crate::partition_lists::{by_topic_id, by_topic_name};
use crate::software::Software;
use crate::{Caller, distinct, names};

/// The name of Kafka's only assignor for share groups.
const ASSIGNOR: &str = "simple";

const WORKERS_MEMBER_ID: &str = "(workers)";

pub(crate) async fn heartbeat(
    caller: &Caller,
    header: &RequestHeader,
    request: ShareGroupHeartbeatRequest,
) -> ShareGroupHeartbeatResponse {
    let result = try_heartbeat(caller, header, request).await;
    result.unwrap_or_else(|(error_code, error_message)| ShareGroupHeartbeatResponse {
        error_code,
        error_message,
        ..Default::default()
    })
}

async fn try_heartbeat(
    caller: &Caller,
    header: &RequestHeader,
    request: ShareGroupHeartbeatRequest,
) -> Result<ShareGroupHeartbeatResponse, Failure> {
    let to_failure = |error| group_failure(caller, &error);
    let Consumer { group, member } =
        Consumer::parse(caller, Some(&request.group_id), Some(&request.member_id))?;
    let names = request.subscribed_topic_names.as_deref();
    let mut topics = names
        .map(|it| subscribed_topics(caller, it))
        .transpose()
        .map_err(to_failure)?;
    // Require `read` on each topic, although Kafka asks only for `describe`. In Headwater, one
    // member's subscription also makes the topic's records reach the queue's other workers and its
    // dead-letter topic.
    for name in names.unwrap_or_default() {
        if let Ok(topic) = names::from_kafka(caller, &caller.broker.image(), name) {
            caller
                .broker
                .authorize(&caller.principal, Action::Read, Resource::Topic(&topic))
                .map_err(to_failure)?;
        }
    }
    if let Some(topics) = &mut topics {
        topics.retain(|it| {
            caller
                .broker
                .allows(&caller.principal, Action::Read, Resource::Topic(it))
        });
    }
    validate(&request)?;
    let timeout_ms = caller.broker.queue_settings(&group).session_timeout_ms;
    let heartbeat = Request::Queue(queue::Request::Heartbeat(Box::new(Heartbeat {
        client: client(caller, header, request.rack_id.as_deref()),
        topics,
        ..Heartbeat::new(member, MemberEpoch(request.member_epoch), timeout_ms)
    })));
    let response = caller
        .broker
        .group_request(&caller.principal, &group, heartbeat)
        .await;
    match response.map_err(to_failure)? {
        Response::Consumer(response) => Ok(ShareGroupHeartbeatResponse {
            member_id: Some(request.member_id),
            member_epoch: response.epoch.0,
            heartbeat_interval_ms: response.interval_ms.cast_signed(),
            assignment: response
                .assignment
                .map(|it| visible_assignment(caller, &it)),
            ..Default::default()
        }),
        other => unreachable!("unexpected response to a heartbeat: {other:?}"),
    }
}

fn validate(request: &ShareGroupHeartbeatRequest) -> Result<(), Failure> {
    let epoch = MemberEpoch(request.member_epoch);
    let topics = request.subscribed_topic_names.as_ref();
    let message = if request
        .rack_id
        .as_ref()
        .is_some_and(|it| it.trim().is_empty())
    {
        "rack_id is empty; give a rack or null"
    } else if epoch == MemberEpoch::JOIN && topics.is_none_or(Vec::is_empty) {
        "a join needs subscribed_topic_names"
    } else if epoch.0 < MemberEpoch::LEAVE.0 {
        "member_epoch must be at least -1"
    } else {
        return Ok(());
    };
    Err(failure(ErrorCode::InvalidRequest, message))
}

fn visible_assignment(caller: &Caller, partitions: &[PartitionKey]) -> Assignment {
    let image = caller.broker.image();
    let mut topics = by_topic_id(partitions);
    // Remove the topics that the caller may not see. Keep a topic id that this broker does not know
    // yet, because the coordinator may have newer metadata. The coordinator sends each assignment
    // only once, so a topic that is dropped here would never reach the member.
    topics.retain(|id, _| {
        names::any_topic_by_id(&image, *id).is_err()
            || names::topic_by_id(caller, &image, *id).is_ok()
    });
    let topics = topics
        .into_iter()
        .map(|(topic_id, partitions)| TopicPartitions {
            topic_id,
            partitions,
        });
    Assignment {
        topic_partitions: topics.collect(),
    }
}

pub(crate) async fn describe(
    caller: &Caller,
    request: ShareGroupDescribeRequest,
) -> ShareGroupDescribeResponse {
    let mut groups = Vec::new();
    for group_id in distinct(request.group_ids, Str::clone) {
        let described =
            describe_group(caller, &group_id, request.include_authorized_operations).await;
        let group = described.unwrap_or_else(|(error_code, error_message)| DescribedGroup {
            error_code,
            error_message,
            ..Default::default()
        });
        groups.push(DescribedGroup { group_id, ..group });
    }
    ShareGroupDescribeResponse {
        groups,
        ..Default::default()
    }
}

async fn describe_group(
    caller: &Caller,
    id: &str,
    with_operations: bool,
) -> Result<DescribedGroup, Failure> {
    let key = authorized_group(caller, Action::Describe, id)?;
    let group = caller.broker.describe_group(&caller.principal, &key).await;
    let group = group.map_err(|error| group_failure(caller, &error))?;
    if group.summary.kind != GroupKind::Queue {
        return Err(failure(
            ErrorCode::GroupIdNotFound,
            "the group is not a share group",
        ));
    }
    let image = caller.broker.image();
    let MemberEpoch(epoch) = group.summary.epoch.into();
    let members = group
        .members
        .into_iter()
        .map(|it| member_to_wire(caller, &image, it));
    let mut described = DescribedGroup {
        group_state: state_name(&group.summary).into(),
        group_epoch: epoch,
        assignment_epoch: epoch,
        assignor_name: ASSIGNOR.into(),
        members: members.collect(),
        ..Default::default()
    };
    // Other workers than Kafka clients are not members. A mirror must still see them, because it
    // may not promote a queue's topics while they work.
    let mut statuses = group.queue.iter().map(|(_, status)| status);
    if caller.software == Software::Mirror && statuses.any(|it| it.acquired > 0 || it.watches > 0) {
        described.members.push(Member {
            member_id: WORKERS_MEMBER_ID.into(),
            ..Default::default()
        });
    }
    if with_operations {
        described.authorized_operations = group_operations(caller, &key);
    }
    Ok(described)
}

fn member_to_wire(caller: &Caller, image: &Image, member: MemberDescription) -> Member {
    let topics = by_topic_name(caller, image, &member.assigned).into_iter();
    let topics =
        topics.map(
            |(name, (topic_id, partitions))| share_group_describe::TopicPartitions {
                topic_id,
                topic_name: name.into(),
                partitions,
            },
        );
    Member {
        member_id: member.id.as_str().into(),
        rack_id: member.client.rack.map(Str::from),
        member_epoch: MemberEpoch::from(member.epoch).0,
        client_id: member.client.id.into(),
        client_host: client_host(&member.client.address),
        subscribed_topic_names: subscribed_names(caller, &member.subscription),
        assignment: share_group_describe::Assignment {
            topic_partitions: topics.collect(),
        },
    }
}
