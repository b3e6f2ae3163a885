//! Members of the consumer group protocol: `ConsumerGroupHeartbeat`.

use bytes::Bytes;
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::classic::CONSUMER_PROTOCOL_TYPE;
use headwater_core::group::consumer::{Heartbeat, HeartbeatResponse, MemberEpoch};
use headwater_core::group::limits::CONSUMER_SESSION_TIMEOUT_MS;
use headwater_core::group::{
    Assignor, ClassicProtocol, GroupDescription, MemberId, Rejection, TopicPattern,
};
use headwater_core::ids::TopicId;
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::reason::Reason;
use headwater_kafka::messages::consumer_group_heartbeat::{Assignment, TopicPartitions};
use headwater_kafka::messages::consumer_protocol_assignment::ConsumerProtocolAssignment;
use headwater_kafka::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
use headwater_kafka::{ErrorCode, RequestHeader, Str};
use uuid::Uuid;

use super::error::{Failure, coordinator_failure, failure};
use super::group_ids::new_instance_id;
use super::members::client;
use super::partition_lists::{by_topic_id, partition_keys};
use super::{Caller, names, offsets_topic};

/// From this version on, the client chooses its member id (KIP-1082).
const CLIENT_MEMBER_ID_SINCE: i16 = 1;

/// Kafka's names of the server-side assignors.
pub(super) const ASSIGNORS: [(&str, Assignor); 2] =
    [("uniform", Assignor::Sticky), ("range", Assignor::Range)];

/// Their members do not depend on an assignment's user data, although librdkafka copies the
/// subscription's into it.
const STANDARD_CLASSIC_ASSIGNORS: [&str; 4] =
    ["range", "roundrobin", "sticky", "cooperative-sticky"];

pub(super) async fn heartbeat(
    caller: &Caller,
    header: &RequestHeader,
    request: ConsumerGroupHeartbeatRequest,
) -> ConsumerGroupHeartbeatResponse {
    let result = async {
        let to_failure = |error| coordinator_failure(caller, &error);
        let group = caller.group(&request.group_id).map_err(to_failure)?;
        let authorized =
            caller
                .broker
                .authorize(&caller.principal, Action::Read, Resource::Group(&group));
        authorized.map_err(to_failure)?;
        let heartbeat = read_heartbeat(caller, header, request)?;
        let member = heartbeat.member.clone();
        let response = send(caller, &group, heartbeat).await;
        Ok((
            member,
            response.map_err(|error| heartbeat_failure(caller, &error))?,
        ))
    };
    match result.await {
        Ok((member, response)) => response_to_wire(&member, response),
        Err((error_code, error_message)) => ConsumerGroupHeartbeatResponse {
            error_code,
            error_message,
            ..Default::default()
        },
    }
}

/// Sends the heartbeat. If it joins a classic group, converts that group.
async fn send(
    caller: &Caller,
    group: &GroupKey,
    mut heartbeat: Heartbeat,
) -> Result<HeartbeatResponse, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    if heartbeat.epoch != MemberEpoch::JOIN {
        let member = heartbeat.member.clone();
        let revision = broker.image().security().revision();
        let mut response = broker
            .consumer_heartbeat(principal, group, heartbeat)
            .await?;
        let current = Some((member.clone(), revision));
        if revision.0 > 0 && response.epoch.0 > 0 && *caller.last_heartbeat.lock() != current {
            if response.assignment.is_none() {
                broker
                    .repeat_assignment(principal, group, &member, &mut response)
                    .await?;
            }
            *caller.last_heartbeat.lock() = current;
        }
        return Ok(response);
    }
    match broker
        .consumer_heartbeat(principal, group, heartbeat.clone())
        .await
    {
        Err(BrokerError::Group(rejection))
            if matches!(*rejection, Rejection::GroupKindMismatch { .. }) => {}
        result => return result,
    }
    let classic = broker.describe_group(principal, group).await?;
    if !is_convertible(&classic) {
        let group = group.clone();
        return Err(Rejection::GroupKindMismatch { group }.into());
    }
    heartbeat.converts_epoch = Some(classic.summary.epoch);
    match broker.consumer_heartbeat(principal, group, heartbeat).await {
        // A new generation has started. This error makes the client retry.
        Err(BrokerError::Group(rejection))
            if matches!(*rejection, Rejection::GroupKindMismatch { .. }) =>
        {
            Err(Rejection::NotCoordinator.into())
        }
        result => result,
    }
}

fn is_convertible(group: &GroupDescription) -> bool {
    let payloads = group.members.iter().filter_map(|it| it.classic.as_ref());
    let protocol = group.summary.classic_protocol.as_ref();
    protocol.is_none_or(|it| assigns_only_partitions(it, payloads.map(|it| &it.assignment)))
}

/// Whether the members are consumers that need nothing from an assignment but its partitions. Those of
/// Kafka Streams, for example, need more.
fn assigns_only_partitions<'a>(
    protocol: &ClassicProtocol,
    assignments: impl Iterator<Item = &'a Bytes>,
) -> bool {
    let is_standard = STANDARD_CLASSIC_ASSIGNORS.contains(&protocol.protocol.as_str());
    protocol.protocol_type == CONSUMER_PROTOCOL_TYPE
        && assignments.filter(|it| !it.is_empty()).all(|it| {
            ConsumerProtocolAssignment::read(it.clone())
                .is_ok_and(|parsed| is_standard || parsed.user_data.is_none_or(|it| it.is_empty()))
        })
}

fn heartbeat_failure(caller: &Caller, error: &BrokerError) -> Failure {
    let (code, message) = coordinator_failure(caller, error);
    match error.reason() {
        Reason::GroupProtocolMismatch => (ErrorCode::GroupIdNotFound.into(), message),
        Reason::FeatureLevelTooLow => failure(
            ErrorCode::UnsupportedVersion,
            "group.protocol=consumer needs a higher feature level: upgrade all brokers and run \
             `headwater cluster upgrade`, or set group.protocol=classic",
        ),
        _ => (code, message),
    }
}

fn read_heartbeat(
    caller: &Caller,
    header: &RequestHeader,
    request: ConsumerGroupHeartbeatRequest,
) -> Result<Heartbeat, Failure> {
    let to_failure = |error| coordinator_failure(caller, &error);
    let topics = request.subscribed_topic_names.as_deref();
    let topics = topics.map(|names| subscribed_topics(caller, names));
    let topics = topics.transpose().map_err(to_failure)?;
    if is_partial_join(&request) {
        return Err(failure(
            ErrorCode::FencedMemberEpoch,
            "a join needs all fields; join again",
        ));
    }
    if let Some(message) = invalid_field(header.version, &request) {
        return Err(failure(ErrorCode::InvalidRequest, message));
    }
    let member = match &*request.member_id {
        "" => MemberId::new(&Uuid::new_v4().to_string()),
        id => MemberId::new(id),
    };
    let member = member.map_err(|error| failure(ErrorCode::InvalidRequest, error.to_string()))?;
    let regex = request.subscribed_topic_regex.as_deref();
    let pattern = regex.filter(|regex| !regex.is_empty()).map(|regex| {
        TopicPattern::parse_kafka(regex, &caller.settings.default_namespace)
            .and_then(|it| it.check_feature_level(caller.broker.image().feature_level()))
            .map_err(|error| failure(ErrorCode::InvalidRegularExpression, error.to_string()))
    });
    let owned = request.topic_partitions.as_ref().map(|topics| {
        let keys = topics
            .iter()
            .flat_map(|it| partition_keys(TopicId(it.topic_id), &it.partitions));
        keys.collect()
    });
    let instance = request.instance_id.as_deref().map(new_instance_id);
    Ok(Heartbeat {
        instance: instance.transpose().map_err(to_failure)?,
        client: client(caller, header, request.rack_id.as_deref()),
        rebalance_timeout_ms: u32::try_from(request.rebalance_timeout_ms).ok(),
        topics,
        assignor: request
            .server_assignor
            .as_deref()
            .map(assignor)
            .transpose()?,
        pattern: pattern.transpose()?,
        clears_pattern: regex == Some(""),
        owned,
        ..Heartbeat::new(
            member,
            MemberEpoch(request.member_epoch),
            CONSUMER_SESSION_TIMEOUT_MS,
        )
    })
}

/// Whether a join has only a subscription. librdkafka sends that if it subscribes just after its leave
/// has succeeded. Kafka's `INVALID_REQUEST` is fatal there, whereas a fenced client joins properly.
fn is_partial_join(request: &ConsumerGroupHeartbeatRequest) -> bool {
    MemberEpoch(request.member_epoch) == MemberEpoch::JOIN
        && request.rebalance_timeout_ms < 0
        && request.topic_partitions.is_none()
        && request.subscribed_topic_names.is_some()
}

/// Returns the message for the first field that the protocol forbids in this request.
fn invalid_field(version: i16, request: &ConsumerGroupHeartbeatRequest) -> Option<&'static str> {
    let is_blank = |text: &str| text.trim().is_empty();
    let epoch = MemberEpoch(request.member_epoch);
    let joins = epoch == MemberEpoch::JOIN;
    let needs_id = version >= CLIENT_MEMBER_ID_SINCE || !joins;
    let owned = request.topic_partitions.as_ref();
    let has_subscription =
        request.subscribed_topic_names.is_some() || request.subscribed_topic_regex.is_some();
    let checks = [
        (
            needs_id && is_blank(&request.member_id),
            "member_id is empty",
        ),
        (is_blank(&request.group_id), "group_id is empty"),
        (
            request.instance_id.as_deref().is_some_and(is_blank),
            "instance_id is empty",
        ),
        (
            request.rack_id.as_deref().is_some_and(is_blank),
            "rack_id is empty",
        ),
        (
            joins && request.rebalance_timeout_ms < 0,
            "a join needs rebalance_timeout_ms",
        ),
        (
            joins && owned.is_none_or(|it| !it.is_empty()),
            "topic_partitions must be empty in a join",
        ),
        (
            joins && !has_subscription,
            "a join needs subscribed_topic_names or subscribed_topic_regex",
        ),
        (
            epoch == MemberEpoch::AWAY && request.instance_id.is_none(),
            "member_epoch -2 needs instance_id",
        ),
        (
            epoch.0 < MemberEpoch::AWAY.0,
            "member_epoch must be at least -2",
        ),
    ];
    checks
        .into_iter()
        .find_map(|(is_invalid, message)| is_invalid.then_some(message))
}

fn assignor(name: &str) -> Result<Assignor, Failure> {
    let known = ASSIGNORS.iter().find(|(known, _)| *known == name);
    known.map(|(_, assignor)| *assignor).ok_or_else(|| {
        failure(
            ErrorCode::UnsupportedAssignor,
            "the assignor is unknown; set group.remote.assignor to uniform or range",
        )
    })
}

/// Resolves the names, skipping those that no topic can have. A missing `a.b` may be created in either
/// of two namespaces, and the client would not subscribe again, so it stands for both.
pub(super) fn subscribed_topics(
    caller: &Caller,
    names: &[Str],
) -> Result<Vec<TopicName>, BrokerError> {
    let image = caller.broker.image();
    let default = &caller.settings.default_namespace;
    let mut topics = Vec::new();
    for name in names {
        if offsets_topic::by_name(caller, &image, name).is_some() {
            return Err(offsets_topic::access_error());
        }
        let Ok(topic) = names::from_kafka(caller, &image, name) else {
            continue;
        };
        caller
            .broker
            .authorize(&caller.principal, Action::Describe, Resource::Topic(&topic))?;
        if image.topic(&topic).is_none() {
            let candidates = [name.to_string(), name.replacen('.', "/", 1)];
            let candidates = candidates
                .iter()
                .filter_map(|it| TopicName::parse(it, default).ok());
            topics.extend(candidates.filter(|it| it.for_kafka(default) == **name));
        }
        topics.push(topic);
    }
    topics.sort();
    topics.dedup();
    Ok(topics)
}

fn response_to_wire(
    member: &MemberId,
    response: HeartbeatResponse,
) -> ConsumerGroupHeartbeatResponse {
    let assignment = response.assignment.map(|partitions| {
        let topics = by_topic_id(&partitions).into_iter();
        let topics = topics.map(|(topic_id, partitions)| TopicPartitions {
            topic_id,
            partitions,
        });
        Assignment {
            topic_partitions: topics.collect(),
        }
    });
    ConsumerGroupHeartbeatResponse {
        member_id: Some(member.as_str().into()),
        member_epoch: response.epoch.0,
        heartbeat_interval_ms: response.interval_ms.cast_signed(),
        assignment,
        ..Default::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_join_without_timeout_and_partitions_is_partial() {
        let is_partial = |member_epoch, rebalance_timeout_ms, topic_partitions| {
            is_partial_join(&ConsumerGroupHeartbeatRequest {
                member_epoch,
                rebalance_timeout_ms,
                topic_partitions,
                subscribed_topic_names: Some(vec!["orders".into()]),
                ..Default::default()
            })
        };
        assert!(is_partial(0, -1, None));
        assert!(
            !is_partial(1, -1, None)
                && !is_partial(0, 1, None)
                && !is_partial(0, -1, Some(Vec::new()))
        );
    }

    #[test]
    fn user_data_prevents_a_conversion_only_with_a_custom_assignor() {
        let converts = |protocol: &str, user_data: &'static [u8]| {
            let protocol = ClassicProtocol {
                protocol_type: CONSUMER_PROTOCOL_TYPE.to_owned(),
                protocol: protocol.to_owned(),
            };
            let assignment = ConsumerProtocolAssignment {
                user_data: Some(Bytes::from_static(user_data)),
                ..Default::default()
            };
            assigns_only_partitions(&protocol, [assignment.write().unwrap()].iter())
        };
        assert!(converts("cooperative-sticky", b"previous assignment"));
        assert!(converts("custom", b""));
        assert!(!converts("stream", b"tasks"));
    }
}
