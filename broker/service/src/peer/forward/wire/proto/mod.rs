//! Conversions between domain types and the messages of `forward_append.proto` and `forward_group.proto`.

mod append;
mod group;
mod mirror;
mod queue;
mod transaction;

use std::borrow::Cow;
use std::num::{NonZeroI64, NonZeroU64};

use bytes::Bytes;
use headwater_conversions::{message, proto_trait, required, values};
use headwater_core::group::classic::GenerationId;
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{
    Baseline, GroupEpoch, InstanceId, MemberId, Subscription, TopicPattern,
};
use headwater_core::ids::{PartitionIdx, Revision, TopicId};
use headwater_core::names::{GroupKey, TopicName, TransactionalId};
use headwater_core::replica::OrderStream;
use headwater_core::transaction::Serial;
use headwater_log::PartitionKey;
use headwater_proto::internal::v1 as pb;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use super::WireError;

proto_trait!(pub(in crate::peer));

values! {
    bool => bool: Clone::clone, Ok;
    i32 => i32: Clone::clone, Ok;
    i64 => i64: Clone::clone, Ok;
    u32 => u32: Clone::clone, Ok;
    u64 => u64: Clone::clone, Ok;
    String => String: Clone::clone, Ok;
    () => pb::Empty: |()| pb::Empty {}, |_| Ok(());
    i16 => i32: |it| (*it).into(), |it| checked("producer epoch", it.try_into());
    usize => u64: |it| *it as u64, |it| checked("size", it.try_into());
    NonZeroI64 => i64: |it| it.get(), |it| checked("sentinel", it.try_into());
    NonZeroU64 => u64: |it| it.get(), |it| checked("serial", it.try_into());
    Baseline => i64: |it| it.to_i64(), |it| Ok(Baseline::from_i64(it));
    Box<str> => String: ToString::to_string, |it| Ok(it.into());
    Cow<'static, str> => String: ToString::to_string, |it| Ok(it.into());
    // Copy the bytes when decoding. A group stores them, and a slice would keep the whole request
    // in memory.
    Bytes => Bytes: Clone::clone, |it| Ok(Bytes::copy_from_slice(&it));
    Uuid => Bytes: |it| Bytes::copy_from_slice(it.as_bytes()), |it| checked("topic id", Uuid::from_slice(&it));
    TopicId => Bytes: |it| it.0.to_proto(), |it| Uuid::from_proto(it).map(TopicId);
    Offset => u64: |it| it.get(), |it| checked("offset", i64::try_from(it)).map(|_| Offset::new(it));
    LeaderEpoch => u32: |it| it.0, |it| Ok(LeaderEpoch(it));
    PartitionIdx => u32: |it| it.0, |it| Ok(PartitionIdx(it));
    OrderStream => u64: |it| it.0, |it| Ok(OrderStream(it));
    GroupEpoch => u64: |it| it.0, |it| Ok(GroupEpoch(it));
    GenerationId => i32: |it| it.0, |it| Ok(GenerationId(it));
    MemberEpoch => i32: |it| it.0, |it| Ok(MemberEpoch(it));
    Revision => u64: |it| it.0, |it| Ok(Revision(it));
    Serial => u64: |it| it.0, |it| Ok(Serial(it));
    TransactionalId => String: |it| it.as_str().into(), |it| checked("transactional id", TransactionalId::parse(&it));
    GroupKey => String: |it| it.as_str().into(), |it| checked("group", GroupKey::parse(&it));
    MemberId => String: |it| it.as_str().into(), |it| checked("member id", MemberId::new(&it));
    InstanceId => String: |it| it.as_str().into(), |it| checked("instance id", InstanceId::new(&it));
    TopicName => String: |it| it.as_str().into(), |it| checked("topic", TopicName::parse(&it, ""));
    TopicPattern => String: |it| it.as_str().into(),
        |it| checked("pattern", TopicPattern::from_stored(&it).ok_or("it has no namespace"));
}

fn checked<T>(name: &'static str, result: Result<T, impl ToString>) -> Result<T, WireError> {
    result.map_err(|reason| WireError::invalid(name, reason))
}

message!(PartitionKey => ReplicaKey { topic => topic_id, index => partition });

impl Proto<pb::PartitionList> for Vec<PartitionKey> {
    fn to_proto(&self) -> pb::PartitionList {
        let partitions = self.to_proto();
        pb::PartitionList { partitions }
    }

    fn from_proto(proto: pb::PartitionList) -> Result<Self, WireError> {
        Proto::from_proto(proto.partitions)
    }
}

impl Proto<pb::TopicList> for Vec<TopicName> {
    fn to_proto(&self) -> pb::TopicList {
        let topics = self.to_proto();
        pb::TopicList { topics }
    }

    fn from_proto(proto: pb::TopicList) -> Result<Self, WireError> {
        Proto::from_proto(proto.topics)
    }
}

impl Proto<pb::GroupSubscription> for Subscription {
    fn to_proto(&self) -> pb::GroupSubscription {
        pb::GroupSubscription {
            topics: self.topics().iter().map(TopicName::to_proto).collect(),
            pattern: self.pattern().map(TopicPattern::to_proto),
        }
    }

    fn from_proto(proto: pb::GroupSubscription) -> Result<Self, WireError> {
        let topics = Proto::from_proto(proto.topics)?;
        let pattern = Proto::from_proto(proto.pattern)?;
        checked(
            "subscription",
            Subscription::allowing_empty(topics, pattern),
        )
    }
}
required!(Subscription => GroupSubscription);

impl<P, T: Proto<P>> Proto<P> for Box<T> {
    fn to_proto(&self) -> P {
        T::to_proto(self)
    }

    fn from_proto(proto: P) -> Result<Self, WireError> {
        T::from_proto(proto).map(Box::new)
    }
}
