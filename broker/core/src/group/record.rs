//! The persisted form of changes: protobuf messages of their own, never the wire contract's. Tags and
//! numbers are frozen; `docs/format/groups.md` describes them.
//!
//! Reading never trusts: names, ids and numbers are checked again.

use std::collections::BTreeMap;

use headwater_record::{LeaderEpoch, Offset};
use prost::Message as _;

use super::assignor::Assignor;
use super::classic::{GenerationMessage, generation_message, read_generation};
use super::key::{GroupEpoch, GroupKey, InstanceId, KeyError, MemberId};
use super::state::{Change, Client, CommittedOffset, GroupKind, Hold, Membership};
use super::subscription::{Subscription, TopicPattern};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::WireError;
use crate::names::TopicName;

/// The version of all records that this program writes, and the highest that it can read.
const VERSION: u32 = 1;

#[derive(Clone, PartialEq, prost::Message)]
struct Envelope {
    /// Who knows less must not go on.
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(string, tag = "2")]
    group: String,
    #[prost(oneof = "Body", tags = "3, 4, 5, 6, 7, 8, 9")]
    body: Option<Body>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Body {
    #[prost(message, tag = "3")]
    Group(GroupMessage),
    #[prost(message, tag = "4")]
    GroupDeleted(GroupDeletedMessage),
    #[prost(message, tag = "5")]
    Member(Box<MemberMessage>),
    #[prost(string, tag = "6")]
    MemberRemoved(String),
    #[prost(message, tag = "7")]
    Topic(TopicMessage),
    #[prost(bytes = "vec", tag = "8")]
    TopicForgotten(Vec<u8>),
    #[prost(message, tag = "9")]
    Generation(GenerationMessage),
}

#[derive(Clone, PartialEq, prost::Message)]
struct GroupMessage {
    /// 1 consumer, 2 classic.
    #[prost(uint32, tag = "1")]
    kind: u32,
    #[prost(uint64, tag = "2")]
    epoch: u64,
    #[prost(int64, optional, tag = "3")]
    empty_since_ms: Option<i64>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct GroupDeletedMessage {}

#[derive(Clone, PartialEq, prost::Message)]
struct MemberMessage {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(string, optional, tag = "2")]
    instance: Option<String>,
    #[prost(string, tag = "3")]
    client_id: String,
    #[prost(string, tag = "4")]
    client_address: String,
    #[prost(string, repeated, tag = "5")]
    topics: Vec<String>,
    #[prost(string, optional, tag = "6")]
    pattern: Option<String>,
    /// 1 sticky, 2 range, 3 round-robin.
    #[prost(uint32, tag = "7")]
    assignor: u32,
    #[prost(uint32, tag = "8")]
    session_timeout_ms: u32,
    #[prost(uint32, tag = "9")]
    rebalance_timeout_ms: u32,
    #[prost(uint64, tag = "10")]
    joined: u64,
    #[prost(uint64, tag = "11")]
    epoch: u64,
    #[prost(message, repeated, tag = "12")]
    holds: Vec<HoldMessage>,
}

/// Partitions of one topic that came and went together.
#[derive(Clone, PartialEq, prost::Message)]
struct HoldMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint64, tag = "2")]
    since: u64,
    #[prost(uint64, optional, tag = "3")]
    revoked: Option<u64>,
    #[prost(uint32, repeated, tag = "4")]
    partitions: Vec<u32>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct TopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partitions_at_first: u32,
    #[prost(message, repeated, tag = "3")]
    offsets: Vec<OffsetMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct OffsetMessage {
    #[prost(uint32, tag = "1")]
    partition: u32,
    /// Absent: there is none any more.
    #[prost(uint64, optional, tag = "2")]
    offset: Option<u64>,
    #[prost(uint32, optional, tag = "3")]
    leader_epoch: Option<u32>,
    #[prost(string, tag = "4")]
    metadata: String,
    #[prost(sint64, optional, tag = "5")]
    sentinel: Option<i64>,
}

/// The value of the record that says so.
pub(super) fn encode(group: &GroupKey, change: &Change) -> Vec<u8> {
    let body = match change {
        Change::Group {
            kind,
            epoch,
            empty_since_ms,
        } => Body::Group(GroupMessage {
            kind: match kind {
                GroupKind::Consumer => 1,
                GroupKind::Classic => 2,
            },
            epoch: epoch.0,
            empty_since_ms: *empty_since_ms,
        }),
        Change::GroupDeleted => Body::GroupDeleted(GroupDeletedMessage {}),
        Change::Generation(generation) => Body::Generation(generation_message(generation)),
        Change::Member(id, kept) => Body::Member(Box::new(member_message(id, kept))),
        Change::MemberRemoved(id) => Body::MemberRemoved(id.as_str().to_owned()),
        Change::Topic {
            topic,
            partitions_at_first,
            offsets,
        } => Body::Topic(TopicMessage {
            id: topic.0.as_bytes().to_vec(),
            partitions_at_first: *partitions_at_first,
            offsets: offsets.iter().map(offset_message).collect(),
        }),
        Change::TopicForgotten(topic) => Body::TopicForgotten(topic.0.as_bytes().to_vec()),
    };
    let envelope = Envelope {
        version: VERSION,
        group: group.as_str().to_owned(),
        body: Some(body),
    };
    envelope.encode_to_vec()
}

fn member_message(id: &MemberId, kept: &Membership) -> MemberMessage {
    let mut holds: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    for (key, hold) in &kept.holds {
        let alike = (key.topic, hold.since, hold.revoked);
        holds.entry(alike).or_default().push(key.index);
    }
    let hold = |((topic, since, revoked), partitions): (
        (uuid::Uuid, GroupEpoch, Option<GroupEpoch>),
        Vec<u32>,
    )| HoldMessage {
        topic: topic.as_bytes().to_vec(),
        since: since.0,
        revoked: revoked.map(|epoch| epoch.0),
        partitions,
    };
    MemberMessage {
        id: id.as_str().to_owned(),
        instance: kept
            .instance
            .as_ref()
            .map(|instance| instance.as_str().to_owned()),
        client_id: kept.client.id.clone(),
        client_address: kept.client.address.clone(),
        topics: kept
            .subscription
            .topics()
            .iter()
            .map(|name| name.as_str().to_owned())
            .collect(),
        pattern: kept
            .subscription
            .pattern()
            .map(|pattern| pattern.as_str().to_owned()),
        assignor: match kept.assignor {
            Assignor::Sticky => 1,
            Assignor::Range => 2,
            Assignor::RoundRobin => 3,
        },
        session_timeout_ms: kept.session_timeout_ms,
        rebalance_timeout_ms: kept.rebalance_timeout_ms,
        joined: kept.joined.0,
        epoch: kept.epoch.0,
        holds: holds.into_iter().map(hold).collect(),
    }
}

fn offset_message((partition, offset): &(PartitionIdx, Option<CommittedOffset>)) -> OffsetMessage {
    OffsetMessage {
        partition: partition.0,
        offset: offset.as_ref().map(|committed| committed.offset.get()),
        leader_epoch: offset
            .as_ref()
            .and_then(|committed| Some(committed.leader_epoch?.0)),
        metadata: offset
            .as_ref()
            .map_or(String::new(), |committed| committed.metadata.to_string()),
        sentinel: offset.as_ref().and_then(|committed| committed.sentinel),
    }
}

/// What a record's value says.
pub(super) fn decode(value: &[u8]) -> Result<(GroupKey, Change), WireError> {
    let envelope = Envelope::decode(value)?;
    if envelope.version > VERSION {
        return Err(WireError::Newer {
            what: "the version of a group's record,",
            found: envelope.version.into(),
            known: VERSION.into(),
        });
    }
    let group = GroupKey::parse(&envelope.group).map_err(bad_key)?;
    let change = match envelope.body {
        None => return Err(malformed("the body of a group's record", "missing")),
        Some(Body::Group(message)) => Change::Group {
            kind: match message.kind {
                1 => GroupKind::Consumer,
                2 => GroupKind::Classic,
                other => return Err(malformed("the kind of a group", other)),
            },
            epoch: epoch(message.epoch)?,
            empty_since_ms: message.empty_since_ms,
        },
        Some(Body::GroupDeleted(_)) => Change::GroupDeleted,
        Some(Body::Member(message)) => {
            let id = MemberId::new(&message.id).map_err(bad_key)?;
            Change::Member(id, read_member(*message)?)
        }
        Some(Body::MemberRemoved(id)) => {
            Change::MemberRemoved(MemberId::new(&id).map_err(bad_key)?)
        }
        Some(Body::Topic(message)) => Change::Topic {
            topic: topic_id(&message.id)?,
            partitions_at_first: message.partitions_at_first,
            offsets: message.offsets.into_iter().map(read_offset).collect(),
        },
        Some(Body::Generation(message)) => Change::Generation(Box::new(read_generation(message)?)),
        Some(Body::TopicForgotten(id)) => Change::TopicForgotten(topic_id(&id)?),
    };
    Ok((group, change))
}

fn read_member(message: MemberMessage) -> Result<Membership, WireError> {
    let topics = read_topics(&message.topics)?;
    let pattern = match &message.pattern {
        None => None,
        Some(text) => Some(
            TopicPattern::stored(text).ok_or_else(|| malformed("the pattern of a member", text))?,
        ),
    };
    let mut holds = BTreeMap::new();
    for held in message.holds {
        let topic = topic_id(&held.topic)?;
        let hold = Hold {
            since: epoch(held.since)?,
            revoked: held.revoked.map(epoch).transpose()?,
        };
        let keys = held
            .partitions
            .into_iter()
            .map(|index| topic.partition(PartitionIdx(index)));
        holds.extend(keys.map(|key| (key, hold)));
    }
    Ok(Membership {
        instance: message
            .instance
            .map(|text| InstanceId::new(&text))
            .transpose()
            .map_err(bad_key)?,
        client: Client {
            id: message.client_id,
            address: message.client_address,
        },
        subscription: Subscription::new(topics, pattern)
            .map_err(|error| WireError::Malformed(error.to_string()))?,
        assignor: match message.assignor {
            1 => Assignor::Sticky,
            2 => Assignor::Range,
            3 => Assignor::RoundRobin,
            other => return Err(malformed("the assignor of a member", other)),
        },
        session_timeout_ms: message.session_timeout_ms,
        rebalance_timeout_ms: message.rebalance_timeout_ms,
        joined: epoch(message.joined)?,
        epoch: epoch(message.epoch)?,
        holds,
    })
}

fn read_offset(message: OffsetMessage) -> (PartitionIdx, Option<CommittedOffset>) {
    let committed = message.offset.map(|offset| CommittedOffset {
        offset: Offset::new(offset),
        leader_epoch: message.leader_epoch.map(LeaderEpoch),
        metadata: message.metadata.into(),
        sentinel: message.sentinel,
    });
    (PartitionIdx(message.partition), committed)
}

pub(super) fn read_topics(names: &[String]) -> Result<Vec<TopicName>, WireError> {
    let name = |text: &String| {
        TopicName::parse(text, "").map_err(|error| WireError::Malformed(error.to_string()))
    };
    names.iter().map(name).collect()
}

/// Epochs rise by one, so that one near the end of its type is not ours.
pub(super) fn epoch(number: u64) -> Result<GroupEpoch, WireError> {
    match i64::try_from(number) {
        Ok(_) => Ok(GroupEpoch(number)),
        Err(_) => Err(malformed("an epoch", number)),
    }
}

pub(super) fn topic_id(bytes: &[u8]) -> Result<TopicId, WireError> {
    TopicId::from_slice(bytes).ok_or_else(|| malformed("the id of a topic", bytes))
}

pub(super) fn bad_key(error: KeyError) -> WireError {
    WireError::Malformed(error.to_string())
}

fn malformed(what: &str, value: impl std::fmt::Debug) -> WireError {
    WireError::Malformed(format!("{what} is {value:?}"))
}
