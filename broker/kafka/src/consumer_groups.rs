//! Descriptions of groups with the consumer group protocol: `ConsumerGroupDescribe`.

use std::collections::BTreeSet;

use headwater_broker_service::runtime::auth::Resource;
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{GroupKind, MemberDescription, Subscription};
use headwater_core::metadata::Image;
use headwater_kafka::messages::consumer_group_describe::{
    Assignment, DescribedGroup, Member, TopicPartitions,
};
use headwater_kafka::messages::{ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse};
use headwater_kafka::{ErrorCode, Str};
use headwater_log::PartitionKey;

use super::consumers::ASSIGNORS;
use super::error::{Failure, coordinator_failure, failure};
use super::group_ids::instance_to_wire;
use super::groups::{assignor_name, client_host, state_name};
use super::operations::group_operations;
use super::partition_lists::by_topic_name;
use super::{Caller, distinct, names};

pub(super) async fn describe(
    caller: &Caller,
    request: ConsumerGroupDescribeRequest,
) -> ConsumerGroupDescribeResponse {
    let mut groups = Vec::new();
    for name in distinct(request.group_ids, Str::clone) {
        let described = describe_group(caller, &name, request.include_authorized_operations).await;
        let group = described.unwrap_or_else(|(error_code, error_message)| DescribedGroup {
            error_code,
            error_message,
            ..Default::default()
        });
        groups.push(DescribedGroup {
            group_id: name,
            ..group
        });
    }
    ConsumerGroupDescribeResponse {
        groups,
        ..Default::default()
    }
}

async fn describe_group(
    caller: &Caller,
    name: &str,
    with_operations: bool,
) -> Result<DescribedGroup, Failure> {
    let to_failure = |error| coordinator_failure(caller, &error);
    let (namespace, name) = caller.split_group_id(name);
    let key = caller
        .broker
        .group_key(namespace, name)
        .map_err(to_failure)?;
    let group = caller.broker.describe_group(&caller.principal, &key).await;
    let group = group.map_err(to_failure)?;
    let summary = &group.summary;
    if summary.kind != GroupKind::Mixed {
        // Kafka's tools then send `DescribeGroups`.
        return Err(failure(
            ErrorCode::GroupIdNotFound,
            "the group does not use the consumer protocol",
        ));
    }
    let image = caller.broker.image();
    let assignor = ASSIGNORS.iter().find(|(_, it)| *it == summary.assignor);
    let MemberEpoch(epoch) = summary.epoch.into();
    let members = group.members.into_iter();
    let mut described = DescribedGroup {
        group_state: state_name(summary).into(),
        group_epoch: epoch,
        assignment_epoch: epoch,
        assignor_name: assignor
            .map_or(assignor_name(summary.assignor), |it| it.0)
            .into(),
        members: members
            .map(|it| member_to_wire(caller, &image, it))
            .collect(),
        ..Default::default()
    };
    if with_operations {
        described.authorized_operations = group_operations(caller, &key);
    }
    Ok(described)
}

/// Returns the Kafka names of the topics that the caller may describe.
pub(super) fn subscribed_names(caller: &Caller, subscription: &Subscription) -> Vec<Str> {
    let topics = subscription.topics().iter();
    let topics = topics.filter(|it| {
        caller
            .broker
            .may_describe(&caller.principal, Resource::Topic(it))
    });
    let topics: BTreeSet<String> = topics.map(|it| names::to_kafka(caller, it)).collect();
    topics.into_iter().map(Str::from).collect()
}

fn member_to_wire(caller: &Caller, image: &Image, member: MemberDescription) -> Member {
    let pattern = member.subscription.pattern();
    let mut target = [&member.assigned[..], &member.incoming].concat();
    target.sort();
    Member {
        member_id: member.id.as_str().into(),
        instance_id: member.instance.map(instance_to_wire),
        rack_id: member.client.rack.map(Str::from),
        member_epoch: MemberEpoch::from(member.epoch).0,
        client_id: member.client.id.into(),
        client_host: client_host(&member.client.address),
        subscribed_topic_names: subscribed_names(caller, &member.subscription),
        subscribed_topic_regex: Some(pattern.map_or("", |it| it.expression()).into()),
        assignment: assignment_to_wire(caller, image, &member.assigned),
        target_assignment: assignment_to_wire(caller, image, &target),
        // 0 is a classic member, and 1 a consumer.
        member_type: i8::from(member.classic.is_none()),
    }
}

fn assignment_to_wire(caller: &Caller, image: &Image, partitions: &[PartitionKey]) -> Assignment {
    let topics = by_topic_name(caller, image, partitions).into_iter();
    let topics = topics.map(|(name, (topic_id, partitions))| TopicPartitions {
        topic_id,
        topic_name: name.into(),
        partitions,
    });
    Assignment {
        topic_partitions: topics.collect(),
    }
}
