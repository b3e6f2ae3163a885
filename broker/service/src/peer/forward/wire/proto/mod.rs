//! Conversions between domain types and the messages of `forward_append.proto` and `forward_group.proto`.
//!
//! One table entry generates both directions. The compiler rejects an entry that omits a field or a case on either side.

use std::borrow::Cow;
use std::num::{NonZeroI64, NonZeroU64};

use bytes::Bytes;
use headwater_core::group::classic::GenerationId;
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{GroupEpoch, InstanceId, MemberId, Subscription, TopicPattern};
use headwater_core::ids::{PartitionIdx, Revision, TopicId};
use headwater_core::names::{GroupKey, TopicName, TransactionalId};
use headwater_core::replica::OrderStream;
use headwater_core::transaction::Serial;
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use super::DecodeError;

/// A lossless conversion to and from the protobuf type `P`.
pub(in crate::peer) trait Proto<P>: Sized {
    fn into_proto(self) -> P;
    fn from_proto(proto: P) -> Result<Self, DecodeError>;
}

/// Lets a mandatory value fill a message field, which protobuf always makes optional.
macro_rules! required {
    ($domain:ty, $proto:ident) => {
        impl Proto<Option<v1::$proto>> for $domain {
            fn into_proto(self) -> Option<v1::$proto> {
                Some(Proto::<v1::$proto>::into_proto(self))
            }

            fn from_proto(proto: Option<v1::$proto>) -> Result<Self, DecodeError> {
                let proto = proto.ok_or(DecodeError::Missing(stringify!($proto)))?;
                Proto::<v1::$proto>::from_proto(proto)
            }
        }
    };
}

/// `Struct { field => proto_field, .. }` as a message.
macro_rules! message {
    ($domain:ty => $proto:ident { $($field:tt => $proto_field:ident),* $(,)? }) => {
        impl Proto<v1::$proto> for $domain {
            fn into_proto(self) -> v1::$proto {
                v1::$proto { $($proto_field: self.$field.into_proto()),* }
            }

            fn from_proto(proto: v1::$proto) -> Result<Self, DecodeError> {
                Ok(Self { $($field: Proto::from_proto(proto.$proto_field)?),* })
            }
        }
        required!($domain, $proto);
    };
}

/// A pair as a message of two fields.
macro_rules! pair {
    ($domain:ty => $proto:ident { $first:ident, $second:ident }) => {
        impl Proto<v1::$proto> for $domain {
            fn into_proto(self) -> v1::$proto {
                v1::$proto {
                    $first: self.0.into_proto(),
                    $second: self.1.into_proto(),
                }
            }

            fn from_proto(proto: v1::$proto) -> Result<Self, DecodeError> {
                Ok((
                    Proto::from_proto(proto.$first)?,
                    Proto::from_proto(proto.$second)?,
                ))
            }
        }
    };
}

/// The variable that `field` or `field: variable` binds.
macro_rules! binding {
    ($field:ident) => {
        $field
    };
    ($field:ident $variable:ident) => {
        $variable
    };
}

/// An enum as a message whose only field is the `oneof kind`. Each right side serves as an expression and as a pattern.
/// An optional field after `;` is not sent.
macro_rules! oneof {
    ($domain:ty => $proto:ident in $module:ident {
        $($variant:ident $(($($item:ident),*))? $({ $($field:ident $(: $variable:ident)?),* $(; $local:ident)? })?
            => $case:ident $payload:tt,)*
    }) => {
        impl Proto<v1::$proto> for $domain {
            fn into_proto(self) -> v1::$proto {
                use v1::$module::*;
                let kind = match self {
                    $(Self::$variant $(($($item),*))? $({ $($field $(: $variable)?),* $(, $local: _)? })? => {
                        $($(let $item = $item.into_proto();)*)?
                        $($(let binding!($field $($variable)?) = binding!($field $($variable)?).into_proto();)*)?
                        Kind::$case $payload
                    })*
                };
                v1::$proto { kind: Some(kind) }
            }

            fn from_proto(proto: v1::$proto) -> Result<Self, DecodeError> {
                use v1::$module::*;
                Ok(match proto.kind.ok_or(DecodeError::Missing(stringify!($proto)))? {
                    $(Kind::$case $payload => Self::$variant
                        $(($(Proto::from_proto($item)?),*))?
                        $({ $($field: Proto::from_proto(binding!($field $($variable)?))?),* $(, $local: None)? })?,)*
                })
            }
        }
        required!($domain, $proto);
    };
}

/// An enum without data as a protobuf enum. A value without an entry is an error.
macro_rules! enumeration {
    ($domain:ty => $proto:ident { $($variant:ident => $value:ident),* $(,)? }) => {
        impl Proto<i32> for $domain {
            fn into_proto(self) -> i32 {
                match self {
                    $(Self::$variant => v1::$proto::$value.into(),)*
                }
            }

            fn from_proto(number: i32) -> Result<Self, DecodeError> {
                match v1::$proto::try_from(number) {
                    $(Ok(v1::$proto::$value) => Ok(Self::$variant),)*
                    _ => Err(DecodeError::invalid(stringify!($proto), format!("unknown value {number}"))),
                }
            }
        }
    };
}

// The tables use the macros above.
mod append;
mod group;
mod mirror;
mod queue;
mod transaction;

/// `Type => Proto: encode, decode;`
macro_rules! scalars {
    ($($domain:ty => $proto:ty: $encode:expr, $decode:expr;)*) => {$(
        impl Proto<$proto> for $domain {
            fn into_proto(self) -> $proto {
                let encode: fn(Self) -> $proto = $encode;
                encode(self)
            }

            fn from_proto(proto: $proto) -> Result<Self, DecodeError> {
                let decode: fn($proto) -> Result<Self, DecodeError> = $decode;
                decode(proto)
            }
        }
    )*};
}

scalars! {
    bool => bool: |it| it, Ok;
    i32 => i32: |it| it, Ok;
    i64 => i64: |it| it, Ok;
    u32 => u32: |it| it, Ok;
    u64 => u64: |it| it, Ok;
    String => String: |it| it, Ok;
    () => v1::Empty: |()| v1::Empty {}, |_| Ok(());
    i16 => i32: i32::from, |it| checked("producer epoch", it.try_into());
    usize => u64: |it| it as u64, |it| checked("size", it.try_into());
    NonZeroI64 => i64: i64::from, |it| checked("sentinel", it.try_into());
    NonZeroU64 => u64: u64::from, |it| checked("serial", it.try_into());
    Box<str> => String: String::from, |it| Ok(it.into());
    Cow<'static, str> => String: String::from, |it| Ok(it.into());
    // A group keeps these bytes, and a slice would keep the whole request in memory.
    Bytes => Bytes: |it| it, |it| Ok(Bytes::copy_from_slice(&it));
    Uuid => Bytes: |it| Bytes::copy_from_slice(it.as_bytes()), |it| checked("topic id", Uuid::from_slice(&it));
    TopicId => Bytes: |it| it.0.into_proto(), |it| Uuid::from_proto(it).map(TopicId);
    Offset => u64: Offset::get, |it| checked("offset", i64::try_from(it)).map(|_| Offset::new(it));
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

fn checked<T>(name: &'static str, result: Result<T, impl ToString>) -> Result<T, DecodeError> {
    result.map_err(|reason| DecodeError::invalid(name, reason))
}

message!(PartitionKey => ReplicaKey { topic => topic_id, index => partition });

impl Proto<v1::PartitionList> for Vec<PartitionKey> {
    fn into_proto(self) -> v1::PartitionList {
        let partitions = self.into_proto();
        v1::PartitionList { partitions }
    }

    fn from_proto(proto: v1::PartitionList) -> Result<Self, DecodeError> {
        Proto::from_proto(proto.partitions)
    }
}

impl Proto<v1::TopicList> for Vec<TopicName> {
    fn into_proto(self) -> v1::TopicList {
        let topics = self.into_proto();
        v1::TopicList { topics }
    }

    fn from_proto(proto: v1::TopicList) -> Result<Self, DecodeError> {
        Proto::from_proto(proto.topics)
    }
}

impl Proto<v1::GroupSubscription> for Subscription {
    fn into_proto(self) -> v1::GroupSubscription {
        v1::GroupSubscription {
            topics: self.topics().to_vec().into_proto(),
            pattern: self.pattern().cloned().into_proto(),
        }
    }

    fn from_proto(proto: v1::GroupSubscription) -> Result<Self, DecodeError> {
        let topics = Proto::from_proto(proto.topics)?;
        let pattern = Proto::from_proto(proto.pattern)?;
        checked(
            "subscription",
            Subscription::allowing_empty(topics, pattern),
        )
    }
}
required!(Subscription, GroupSubscription);

impl<P, T: Proto<P>> Proto<Option<P>> for Option<T> {
    fn into_proto(self) -> Option<P> {
        self.map(T::into_proto)
    }

    fn from_proto(proto: Option<P>) -> Result<Self, DecodeError> {
        proto.map(T::from_proto).transpose()
    }
}

impl<P, T: Proto<P>> Proto<Vec<P>> for Vec<T> {
    fn into_proto(self) -> Vec<P> {
        self.into_iter().map(T::into_proto).collect()
    }

    fn from_proto(proto: Vec<P>) -> Result<Self, DecodeError> {
        proto.into_iter().map(T::from_proto).collect()
    }
}

impl<P, T: Proto<P>> Proto<P> for Box<T> {
    fn into_proto(self) -> P {
        T::into_proto(*self)
    }

    fn from_proto(proto: P) -> Result<Self, DecodeError> {
        T::from_proto(proto).map(Box::new)
    }
}
