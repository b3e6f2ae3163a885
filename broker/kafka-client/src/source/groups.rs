//! Lists groups, and finds the topics of their members.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use headwater_kafka::messages::consumer_protocol_assignment::ConsumerProtocolAssignment;
use headwater_kafka::messages::consumer_protocol_subscription::ConsumerProtocolSubscription;
use headwater_kafka::messages::list_groups::ListedGroup;
use headwater_kafka::messages::{
    ConsumerGroupDescribeRequest, DescribeGroupsRequest, ListGroupsRequest,
    consumer_group_describe, describe_groups,
};
use headwater_kafka::{ApiKey, ErrorCode, Str};
use headwater_mirror::source::SourceError;

use super::coordinators::{PerGroup, for_groups};
use crate::budget::Budget;
use crate::error::{check_code, omitted};
use crate::limits::PARALLEL_BROKERS_MAX;
use crate::pool::{Pool, Target};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupKind {
    /// Uses the classic or the consumer protocol, or only stores offsets.
    Consumer,
    /// Uses the streams protocol (KIP-1071).
    Streams,
    /// Acknowledges single records (KIP-932), and has no committed offsets.
    Share,
    /// Workers of Kafka Connect or of a schema registry, which normally commit no offsets.
    Workers,
}

/// The topics that a group's members use, or `None` if it has no members.
type Topics = Option<BTreeSet<String>>;

/// Lists the groups of all brokers. Each must be asked, because it lists only the groups that it
/// coordinates.
pub(super) async fn list(pool: &Pool) -> Result<BTreeMap<String, GroupKind>, SourceError> {
    let nodes = pool.brokers().await?.into_keys();
    let calls: Vec<_> = nodes.map(|it| list_at(pool, Target::Broker(it))).collect();
    let mut calls = stream::iter(calls).buffer_unordered(PARALLEL_BROKERS_MAX);
    let mut groups = BTreeMap::new();
    let budget = Budget::default();
    while let Some(listed) = calls.next().await {
        for group in listed? {
            let kind = match &*group.protocol_type {
                "share" => GroupKind::Share,
                "streams" => GroupKind::Streams,
                "connect" | "sr" => GroupKind::Workers,
                _ => GroupKind::Consumer,
            };
            groups.insert(budget.copy(&group.group_id)?, kind);
        }
    }
    Ok(groups)
}

async fn list_at(pool: &Pool, target: Target) -> Result<Vec<ListedGroup>, SourceError> {
    let response = pool.call(target, ListGroupsRequest::default()).await?;
    check_code(ApiKey::ListGroups, response.error_code)?;
    Ok(response.groups)
}

pub(super) async fn topics(pool: &Pool, groups: &[String]) -> Result<Vec<Topics>, SourceError> {
    let budget = Budget::default();
    let describe = |target, names| topics_at(pool, target, names, &budget);
    for_groups(pool, groups, describe)
        .await?
        .into_iter()
        .collect()
}

/// Returns the topics of groups that have the same coordinator. This takes up to two describe
/// requests: `ConsumerGroupDescribe` knows only the groups of the consumer protocol, and
/// `DescribeGroups` only the classic groups.
async fn topics_at(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    budget: &Budget,
) -> Result<PerGroup<Topics>, SourceError> {
    let mut known = BTreeMap::new();
    let unknown = |known: &BTreeMap<Str, Topics>| -> Vec<Str> {
        names
            .iter()
            .filter(|it| !known.contains_key(*it))
            .cloned()
            .collect()
    };
    if pool
        .supports(target, ApiKey::ConsumerGroupDescribe, 0)
        .await?
    {
        known.extend(consumer_groups(pool, target, names.clone(), budget).await?);
    }
    let rest = unknown(&known);
    if !rest.is_empty() {
        known.extend(classic_groups(pool, target, rest, budget).await?);
    }
    let rest = unknown(&known);
    if !rest.is_empty() {
        // A group that neither request knows may still have members: a streams group, or one that
        // has just changed its protocol. Do not report it as empty.
        for group in list_at(pool, target).await? {
            if rest.contains(&group.group_id) && !matches!(&*group.group_state, "Empty" | "Dead") {
                known.insert(group.group_id, Some(BTreeSet::new()));
            }
        }
    }
    Ok(names
        .iter()
        .map(|it| Ok(known.get(it).cloned().flatten()))
        .collect())
}

async fn consumer_groups(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    budget: &Budget,
) -> Result<Vec<(Str, Topics)>, SourceError> {
    let request = ConsumerGroupDescribeRequest {
        group_ids: names,
        ..Default::default()
    };
    let other_protocol = [
        ErrorCode::GroupIdNotFound,
        ErrorCode::InvalidGroupId,
        ErrorCode::UnsupportedVersion,
    ];
    let mut described = Vec::new();
    for group in pool.call(target, request).await?.groups {
        if group.error_code == i16::from(ErrorCode::TopicAuthorizationFailed) {
            // Kafka hides all members if one of them uses a topic that our login may not describe.
            // So the group has members, but its topics are unknown.
            described.push((group.group_id, Some(BTreeSet::new())));
        } else if !other_protocol.map(i16::from).contains(&group.error_code) {
            check_code(ApiKey::ConsumerGroupDescribe, group.error_code)?;
            described.push((
                group.group_id,
                union(group.members, consumer_topics, budget)?,
            ));
        }
    }
    Ok(described)
}

async fn classic_groups(
    pool: &Pool,
    target: Target,
    names: Vec<Str>,
    budget: &Budget,
) -> Result<Vec<(Str, Topics)>, SourceError> {
    let request = DescribeGroupsRequest {
        groups: names.clone(),
        ..Default::default()
    };
    let groups = pool.call(target, request).await?.groups;
    if !names
        .iter()
        .all(|name| groups.iter().any(|it| it.group_id == *name))
    {
        return Err(omitted(ApiKey::DescribeGroups));
    }
    let mut described = Vec::new();
    for group in groups {
        check_code(ApiKey::DescribeGroups, group.error_code)?;
        if &*group.group_state != "Dead" {
            described.push((
                group.group_id,
                union(group.members, classic_topics, budget)?,
            ));
        }
    }
    Ok(described)
}

fn union<M>(
    members: Vec<M>,
    topics: fn(M) -> Vec<Str>,
    budget: &Budget,
) -> Result<Topics, SourceError> {
    if members.is_empty() {
        return Ok(None);
    }
    let mut union = BTreeSet::<String>::new();
    for topic in members.into_iter().flat_map(topics) {
        if !union.contains(&*topic) {
            union.insert(budget.copy(&topic)?);
        }
    }
    Ok(Some(union))
}

fn consumer_topics(member: consumer_group_describe::Member) -> Vec<Str> {
    let assignments = [member.assignment, member.target_assignment];
    let assigned = assignments.into_iter().flat_map(|it| it.topic_partitions);
    let assigned = assigned.map(|it| it.topic_name);
    assigned.chain(member.subscribed_topic_names).collect()
}

/// Returns the topics in a member's subscription and assignment. The result is empty during a
/// rebalance, and if the group's protocol is not `consumer`, because those two fields are then
/// empty or cannot be parsed.
fn classic_topics(member: describe_groups::DescribedGroupMember) -> Vec<Str> {
    let subscription = ConsumerProtocolSubscription::read(member.member_metadata);
    let assignment = ConsumerProtocolAssignment::read(member.member_assignment);
    let assigned = assignment.unwrap_or_default().assigned_partitions;
    let assigned = assigned.into_iter().map(|it| it.topic);
    assigned
        .chain(subscription.unwrap_or_default().topics)
        .collect()
}
