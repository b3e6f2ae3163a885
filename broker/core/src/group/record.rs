//! The persisted form of changes to groups. These protobuf messages are separate from the public
//! API's.
//!
//! Tags and numbers must not change; `docs/internals/format/groups.md` describes them. Decoding
//! revalidates all names, ids and numbers.

use std::collections::BTreeMap;
use std::num::{NonZeroI64, NonZeroU64};

use headwater_record::{LeaderEpoch, Offset};

use super::assignor::Assignor;
use super::baseline::Baseline;
use super::classic::{generation_message, read_generation};
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::queue::StoredPartition;
use super::state::{
    Change, Client, CommittedOffset, GroupKind, MemberProtocol, Membership, Ownership,
};
use super::subscription::{Subscription, TopicPattern};
use crate::coordinator::record::{encode_envelope, malformed, topic_id};
use crate::ids::PartitionIdx;
use crate::metadata::WireError;
use crate::names::{GroupKey, KeyError, TopicName};
use crate::pb::group as pb;
use crate::pb::group::member::Kafka;
use crate::pb::group::record::Body;

/// Encodes a change as a record value.
pub(super) fn encode(group: &GroupKey, change: &Change) -> Vec<u8> {
    let body = match change {
        Change::Group {
            kind,
            epoch,
            empty_since_ms,
        } => Body::GroupState(pb::GroupState {
            group_type: match kind {
                GroupKind::Consumer => pb::GroupType::Consumer.into(),
                GroupKind::Classic => pb::GroupType::Classic.into(),
                GroupKind::Mixed => pb::GroupType::Shared.into(),
                GroupKind::Queue => pb::GroupType::Queue.into(),
            },
            epoch: epoch.0,
            empty_since_ms: *empty_since_ms,
        }),
        Change::GroupDeleted => Body::GroupDeleted(pb::GroupDeleted {}),
        Change::Generation(generation) => Body::Generation(generation_message(generation)),
        Change::Member(id, membership) => Body::Member(Box::new(member_message(id, membership))),
        Change::MemberRemoved(id) => Body::MemberRemoved(id.as_str().to_owned()),
        Change::Topic {
            topic,
            initial_partitions,
            offsets,
        } => Body::TopicOffsets(pb::TopicOffsets {
            id: topic.0.as_bytes().to_vec(),
            initial_partitions: *initial_partitions,
            offsets: offsets.iter().map(offset_message).collect(),
            abandoned_since_ms: None,
        }),
        Change::TopicAbandoned { topic, since_ms } => Body::TopicOffsets(pb::TopicOffsets {
            id: topic.0.as_bytes().to_vec(),
            abandoned_since_ms: Some(*since_ms),
            ..Default::default()
        }),
        Change::QueuePartition(key, stored) => Body::QueuePartition(stored.encode(*key)),
        Change::TopicRemoved(topic) => Body::TopicRemoved(topic.0.as_bytes().to_vec()),
    };
    encode_envelope(group.as_str().to_owned(), body)
}

fn member_message(id: &MemberId, membership: &Membership) -> pb::Member {
    let mut owned: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    for (key, ownership) in &membership.owned {
        let bucket = (key.topic, ownership.since, ownership.revoked);
        owned.entry(bucket).or_default().push(key.index);
    }
    let ownership = |((topic, since, revoked), partitions): (
        (uuid::Uuid, GroupEpoch, Option<GroupEpoch>),
        Vec<u32>,
    )| pb::OwnedPartitions {
        topic: topic.as_bytes().to_vec(),
        assigned_epoch: since.0,
        revoked_epoch: revoked.map(|epoch| epoch.0),
        partitions,
    };
    pb::Member {
        id: id.as_str().to_owned(),
        instance_id: membership
            .instance
            .as_ref()
            .map(|instance| instance.as_str().to_owned()),
        client_id: membership.client.id.clone(),
        client_address: membership.client.address.clone(),
        client_rack: membership.client.rack.clone(),
        topics: membership
            .subscription
            .topics()
            .iter()
            .map(|name| name.as_str().to_owned())
            .collect(),
        pattern: membership
            .subscription
            .pattern()
            .map(|pattern| pattern.as_str().to_owned()),
        assignor: match membership.assignor {
            Some(Assignor::Sticky) => pb::Assignor::Sticky.into(),
            Some(Assignor::Range) => pb::Assignor::Range.into(),
            Some(Assignor::RoundRobin) => pb::Assignor::RoundRobin.into(),
            None => pb::Assignor::Unspecified.into(),
        },
        session_timeout_ms: membership.session_timeout_ms,
        rebalance_timeout_ms: membership.rebalance_timeout_ms,
        join_epoch: membership.join_epoch.0,
        assignment_epoch: membership.epoch.0,
        owned_partitions: owned.into_iter().map(ownership).collect(),
        kafka: match &membership.protocol {
            MemberProtocol::Grpc => None,
            &MemberProtocol::Consumer { is_away } => {
                Some(Kafka::Consumer(pb::KafkaConsumer { is_away }))
            }
            MemberProtocol::Classic(name) => Some(Kafka::ClassicProtocol(name.clone())),
        },
    }
}

fn offset_message(
    (partition, offset): &(PartitionIdx, Option<CommittedOffset>),
) -> pb::PartitionOffset {
    pb::PartitionOffset {
        partition: partition.0,
        offset: offset.as_ref().map(|committed| committed.offset.get()),
        leader_epoch: offset
            .as_ref()
            .and_then(|committed| Some(committed.leader_epoch?.0)),
        metadata: offset
            .as_ref()
            .map_or(String::new(), |committed| committed.metadata.to_string()),
        sentinel: offset.as_ref().and_then(|it| it.sentinel).map(i64::from),
        checkpoint: offset
            .as_ref()
            .and_then(|it| it.checkpoint)
            .map_or(0, u64::from),
        baseline: offset
            .as_ref()
            .and_then(|it| it.baseline)
            .map(Baseline::to_i64),
    }
}

/// Decodes the content of an envelope.
pub(crate) fn decode(key: &str, body: Body) -> Result<(GroupKey, Change), WireError> {
    let change = match body {
        Body::Transaction(_) => {
            return Err(malformed("the body of a group's record", "a transaction"));
        }
        Body::GroupState(message) => Change::Group {
            kind: match message.group_type.try_into() {
                Ok(pb::GroupType::Consumer) => GroupKind::Consumer,
                Ok(pb::GroupType::Classic) => GroupKind::Classic,
                Ok(pb::GroupType::Shared) => GroupKind::Mixed,
                Ok(pb::GroupType::Queue) => GroupKind::Queue,
                Ok(pb::GroupType::Unspecified) | Err(_) => {
                    return Err(malformed("the kind of a group", message.group_type));
                }
            },
            epoch: epoch(message.epoch)?,
            empty_since_ms: message.empty_since_ms,
        },
        Body::GroupDeleted(_) => Change::GroupDeleted,
        Body::Member(message) => {
            let id = MemberId::new(&message.id).map_err(invalid_key)?;
            Change::Member(id, read_member(*message)?)
        }
        Body::MemberRemoved(id) => Change::MemberRemoved(MemberId::new(&id).map_err(invalid_key)?),
        Body::TopicOffsets(pb::TopicOffsets {
            id,
            abandoned_since_ms: Some(since_ms),
            ..
        }) => Change::TopicAbandoned {
            topic: topic_id(&id)?,
            since_ms,
        },
        Body::TopicOffsets(message) => Change::Topic {
            topic: topic_id(&message.id)?,
            initial_partitions: message.initial_partitions,
            offsets: message.offsets.into_iter().map(read_offset).collect(),
        },
        Body::Generation(message) => Change::Generation(Box::new(read_generation(message)?)),
        Body::QueuePartition(message) => {
            let (key, stored) = StoredPartition::decode(message)?;
            Change::QueuePartition(key, stored)
        }
        Body::TopicRemoved(id) => Change::TopicRemoved(topic_id(&id)?),
    };
    let group = GroupKey::parse(key).map_err(invalid_key)?;
    Ok((group, change))
}

fn read_member(message: pb::Member) -> Result<Membership, WireError> {
    let topics = read_topics(&message.topics)?;
    let pattern = match &message.pattern {
        None => None,
        Some(text) => Some(
            TopicPattern::from_stored(text)
                .ok_or_else(|| malformed("the pattern of a member", text))?,
        ),
    };
    let mut owned = BTreeMap::new();
    for entry in message.owned_partitions {
        let topic = topic_id(&entry.topic)?;
        let ownership = Ownership {
            since: epoch(entry.assigned_epoch)?,
            revoked: entry.revoked_epoch.map(epoch).transpose()?,
        };
        let keys = entry
            .partitions
            .into_iter()
            .map(|index| topic.partition(PartitionIdx(index)));
        owned.extend(keys.map(|key| (key, ownership)));
    }
    let protocol = match message.kafka {
        None => MemberProtocol::Grpc,
        Some(Kafka::Consumer(pb::KafkaConsumer { is_away })) => {
            MemberProtocol::Consumer { is_away }
        }
        Some(Kafka::ClassicProtocol(name)) => MemberProtocol::Classic(name),
    };
    Ok(Membership {
        instance: message
            .instance_id
            .map(|text| InstanceId::new(&text))
            .transpose()
            .map_err(invalid_key)?,
        client: Client {
            id: message.client_id,
            address: message.client_address,
            rack: message.client_rack,
        },
        subscription: Subscription::allowing_empty(topics, pattern)
            .map_err(|error| WireError::Malformed(error.to_string()))?,
        assignor: match message.assignor.try_into() {
            Ok(pb::Assignor::Sticky) => Some(Assignor::Sticky),
            Ok(pb::Assignor::Range) => Some(Assignor::Range),
            Ok(pb::Assignor::RoundRobin) => Some(Assignor::RoundRobin),
            Ok(pb::Assignor::Unspecified) if protocol != MemberProtocol::Grpc => None,
            Ok(pb::Assignor::Unspecified) | Err(_) => {
                return Err(malformed("the assignor of a member", message.assignor));
            }
        },
        session_timeout_ms: message.session_timeout_ms,
        rebalance_timeout_ms: message.rebalance_timeout_ms,
        join_epoch: epoch(message.join_epoch)?,
        epoch: epoch(message.assignment_epoch)?,
        owned,
        protocol,
    })
}

fn read_offset(message: pb::PartitionOffset) -> (PartitionIdx, Option<CommittedOffset>) {
    let committed = message.offset.map(|offset| CommittedOffset {
        offset: Offset::new(offset),
        leader_epoch: message.leader_epoch.map(LeaderEpoch),
        metadata: message.metadata.into(),
        sentinel: message.sentinel.and_then(NonZeroI64::new),
        checkpoint: NonZeroU64::new(message.checkpoint),
        baseline: message.baseline.map(Baseline::from_i64),
    });
    (PartitionIdx(message.partition), committed)
}

pub(super) fn read_topics(names: &[String]) -> Result<Vec<TopicName>, WireError> {
    let name = |text: &String| {
        TopicName::parse(text, "").map_err(|error| WireError::Malformed(error.to_string()))
    };
    names.iter().map(name).collect()
}

/// Validates an epoch. Epochs grow by one, so a value above `i64::MAX` cannot be genuine.
pub(super) fn epoch(number: u64) -> Result<GroupEpoch, WireError> {
    match i64::try_from(number) {
        Ok(_) => Ok(GroupEpoch(number)),
        Err(_) => Err(malformed("an epoch", number)),
    }
}

pub(super) fn invalid_key(error: KeyError) -> WireError {
    WireError::Malformed(error.to_string())
}
