//! The JSON encoding of brokers below feature level 7. Delete this module when upgrades from them are no longer supported.
//!
//! The string literals in `names.rs` and the order of its fields are the wire format, and `golden/` pins them. Scalars have
//! the same representation as in protobuf, except for bytes and UUIDs.

use std::borrow::Cow;
use std::num::{NonZeroI64, NonZeroU64};

use bytes::Bytes;
use headwater_core::group::classic::GenerationId;
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{
    Baseline, GroupEpoch, InstanceId, MemberId, Subscription, TopicPattern, queue,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::replica::OrderStream;
use headwater_core::transaction;
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset};
use prost::Message as _;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Proto, WireError};

/// A conversion to and from a frozen serde type.
pub(in crate::peer::forward) trait Legacy: Sized {
    type Json: Serialize + DeserializeOwned;

    fn into_json(self) -> Self::Json;
    fn from_json(json: Self::Json) -> Result<Self, WireError>;
}

pub(super) fn encode(value: impl Legacy) -> Bytes {
    serde_json::to_vec(&value.into_json())
        .expect("only maps can fail, and there are none")
        .into()
}

pub(super) fn decode<T: Legacy>(json: &[u8]) -> Result<T, WireError> {
    T::from_json(serde_json::from_slice(json)?)
}

/// A struct as a JSON object: `"name" => field: Type`.
macro_rules! object {
    ($domain:ty { $($(#[$attribute:meta])* $name:literal => $field:ident: $type:ty),* $(,)? }) => {
        const _: () = {
            #[derive(Serialize, Deserialize)]
            pub(in crate::peer::forward) struct Object {
                $($(#[$attribute])* #[serde(rename = $name)] $field: <$type as Legacy>::Json,)*
            }

            impl Legacy for $domain {
                type Json = Object;

                fn into_json(self) -> Object {
                    Object { $($field: self.$field.into_json()),* }
                }

                fn from_json(json: Object) -> Result<Self, WireError> {
                    Ok(Self { $($field: Legacy::from_json(json.$field)?),* })
                }
            }
        };
    };
}

/// An enum in serde's externally tagged form: `"Name" => Variant`.
macro_rules! tagged {
    ($domain:ty { $(
        $name:literal => $variant:ident
        $(($($item:ident: $item_type:ty),*))?
        $({ $($(#[$attribute:meta])* $field_name:literal => $field:ident: $field_type:ty),* $(,)? })?
    ),* $(,)? }) => {
        const _: () = {
            #[derive(Serialize, Deserialize)]
            #[allow(clippy::enum_variant_names, reason = "the names are those of the domain type")]
            pub(in crate::peer::forward) enum Tagged {$(
                #[serde(rename = $name)]
                $variant
                $(($(<$item_type as Legacy>::Json),*))?
                $({ $($(#[$attribute])* #[serde(rename = $field_name)] $field: <$field_type as Legacy>::Json),* })?,
            )*}

            impl Legacy for $domain {
                type Json = Tagged;

                fn into_json(self) -> Tagged {
                    match self {$(
                        Self::$variant $(($($item),*))? $({ $($field),* })? => Tagged::$variant
                            $(($($item.into_json()),*))?
                            $({ $($field: $field.into_json()),* })?,
                    )*}
                }

                fn from_json(json: Tagged) -> Result<Self, WireError> {
                    Ok(match json {$(
                        Tagged::$variant $(($($item),*))? $({ $($field),* })? => Self::$variant
                            $(($(Legacy::from_json($item)?),*))?
                            $({ $($field: Legacy::from_json($field)?),* })?,
                    )*})
                }
            }
        };
    };
}

// The table uses the macros above.
mod names;

macro_rules! scalars {
    ($($json:ty: $($domain:ty),*;)*) => {$($(
        impl Legacy for $domain {
            type Json = $json;

            fn into_json(self) -> $json {
                self.to_proto()
            }

            fn from_json(json: $json) -> Result<Self, WireError> {
                Self::from_proto(json)
            }
        }
    )*)*};
}

scalars! {
    bool: bool;
    i32: i16, i32, GenerationId, MemberEpoch;
    i64: i64, NonZeroI64, Baseline;
    u32: u32, LeaderEpoch, PartitionIdx;
    u64: u64, NonZeroU64, usize, Offset, OrderStream, GroupEpoch;
    String: String, Box<str>, Cow<'static, str>, GroupKey, MemberId, InstanceId, TopicName, TopicPattern;
}

/// `Type => Json: encode, decode;`
macro_rules! values {
    ($($domain:ty => $json:ty: $encode:expr, $decode:expr;)*) => {$(
        impl Legacy for $domain {
            type Json = $json;

            fn into_json(self) -> $json {
                $encode(self)
            }

            fn from_json(json: $json) -> Result<Self, WireError> {
                Ok($decode(json))
            }
        }
    )*};
}

values! {
    () => (): std::convert::identity, std::convert::identity;
    Uuid => Uuid: std::convert::identity, std::convert::identity;
    Bytes => Vec<u8>: Vec::from, Bytes::from;
}

/// Types that are newer than this encoding, as their protobuf bytes. Only a broker with stale metadata
/// sends them.
macro_rules! embedded {
    ($($domain:ty => $proto:ident,)*) => {$(
        impl Legacy for $domain {
            type Json = Vec<u8>;

            fn into_json(self) -> Vec<u8> {
                Proto::<v1::$proto>::to_proto(&self).encode_to_vec()
            }

            fn from_json(json: Vec<u8>) -> Result<Self, WireError> {
                let message = v1::$proto::decode(&json[..]);
                Self::from_proto(message.map_err(|error| WireError::invalid(stringify!($proto), error))?)
            }
        }
    )*};
}

embedded! {
    transaction::Receipt => MarkerReceipt,
    transaction::Request => TransactionRequest,
    transaction::Response => TransactionResponse,
    transaction::TransactionError => TransactionError,
    transaction::TransactionRef => TransactionRef,
    headwater_core::group::CommitInTransaction => CommitInTransaction,
    headwater_core::group::CommitMirrored => CommitMirrored,
    queue::PartitionStatus => QueueStatus,
    queue::QueueError => QueueError,
    queue::Request => QueueRequest,
    queue::Response => QueueResponse,
}

#[derive(Serialize, Deserialize)]
pub(in crate::peer::forward) struct SubscriptionJson {
    #[serde(rename = "topics")]
    topics: Vec<String>,
    #[serde(rename = "pattern")]
    pattern: Option<String>,
}

impl Legacy for Subscription {
    type Json = SubscriptionJson;

    fn into_json(self) -> SubscriptionJson {
        let v1::GroupSubscription { topics, pattern } = self.to_proto();
        SubscriptionJson { topics, pattern }
    }

    fn from_json(json: SubscriptionJson) -> Result<Self, WireError> {
        let SubscriptionJson { topics, pattern } = json;
        Self::from_proto(v1::GroupSubscription { topics, pattern })
    }
}

impl<T: Legacy> Legacy for Option<T> {
    type Json = Option<T::Json>;

    fn into_json(self) -> Self::Json {
        self.map(T::into_json)
    }

    fn from_json(json: Self::Json) -> Result<Self, WireError> {
        json.map(T::from_json).transpose()
    }
}

impl<T: Legacy> Legacy for Vec<T> {
    type Json = Vec<T::Json>;

    fn into_json(self) -> Self::Json {
        self.into_iter().map(T::into_json).collect()
    }

    fn from_json(json: Self::Json) -> Result<Self, WireError> {
        json.into_iter().map(T::from_json).collect()
    }
}

impl<T: Legacy> Legacy for Box<T> {
    type Json = Box<T::Json>;

    fn into_json(self) -> Self::Json {
        Box::new(T::into_json(*self))
    }

    fn from_json(json: Self::Json) -> Result<Self, WireError> {
        T::from_json(*json).map(Box::new)
    }
}

impl<A: Legacy, B: Legacy> Legacy for (A, B) {
    type Json = (A::Json, B::Json);

    fn into_json(self) -> Self::Json {
        (self.0.into_json(), self.1.into_json())
    }

    fn from_json(json: Self::Json) -> Result<Self, WireError> {
        Ok((A::from_json(json.0)?, B::from_json(json.1)?))
    }
}

impl<T: Legacy, E: Legacy> Legacy for Result<T, E> {
    type Json = Result<T::Json, E::Json>;

    fn into_json(self) -> Self::Json {
        self.map(T::into_json).map_err(E::into_json)
    }

    fn from_json(json: Self::Json) -> Result<Self, WireError> {
        match json {
            Ok(value) => T::from_json(value).map(Ok),
            Err(error) => E::from_json(error).map(Err),
        }
    }
}
