//! The encodings of forwarded appends and group requests.
//!
//! Each message has a protobuf field and a legacy JSON field, of which the sender fills one. A response has the encoding of
//! its request, so brokers need not learn of a new feature level at the same time.

mod legacy;
mod proto;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use headwater_core::metadata::SAFETY_LEVEL;
use headwater_core::replica::{Acks, DuplicateMatch, Order, PipelinePosition};
use headwater_core::transaction::TransactionRef;
use headwater_record::Offset;

use self::legacy::Legacy;
pub(in crate::peer) use self::proto::Proto;

pub(crate) const APPEND: &str = "/headwater.internal.v1.ForwardService/Append";

/// The parameters of a forwarded append.
#[derive(Debug)]
pub struct AppendOptions {
    pub(crate) acks: Acks,
    pub(crate) expected_offset: Option<Offset>,
    pub(crate) order: Option<Order>,
    pub(crate) duplicate_match: DuplicateMatch,
    pub(crate) pipeline: PipelinePosition,
    pub(crate) transaction: Option<TransactionRef>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Protobuf,
    LegacyJson,
}

impl Encoding {
    /// Returns the encoding for requests at this feature level. Protobuf is safe from
    /// [`SAFETY_LEVEL`] on, because a broker that reads only JSON cannot run at that level and the
    /// level is never lowered.
    pub(super) fn for_level(feature_level: u32) -> Encoding {
        if feature_level >= SAFETY_LEVEL {
            Encoding::Protobuf
        } else {
            Encoding::LegacyJson
        }
    }

    /// Returns the values of the protobuf field and the JSON field.
    pub(super) fn encode<P, T: Proto<P> + Legacy>(self, value: T) -> (Option<P>, Bytes) {
        match self {
            Encoding::Protobuf => (Some(value.to_proto()), Bytes::new()),
            Encoding::LegacyJson => (None, legacy::encode(value)),
        }
    }
}

/// Decodes the field that the sender has filled.
pub(super) fn decode<P, T: Proto<P> + Legacy>(
    message: Option<P>,
    json: &[u8],
) -> Result<(T, Encoding), WireError> {
    match message {
        Some(message) => Ok((T::from_proto(message)?, Encoding::Protobuf)),
        None => Ok((legacy::decode(json)?, Encoding::LegacyJson)),
    }
}

#[derive(Debug, thiserror::Error)]
pub(in crate::peer) enum WireError {
    /// A field is absent, or holds a `oneof` case that this version does not know. Protobuf drops
    /// unknown cases, so the two are indistinguishable.
    #[error("{0} is missing or of an unknown kind")]
    Missing(&'static str),
    #[error("invalid {name}: {reason}")]
    Invalid { name: &'static str, reason: String },
    #[error("invalid JSON: {0}")]
    Json(#[from] serde_json::Error),
}

impl WireError {
    fn missing(name: &'static str) -> WireError {
        WireError::Missing(name)
    }

    fn unknown_number(name: &'static str, number: i32) -> WireError {
        WireError::invalid(name, format!("unknown value {number}"))
    }

    fn invalid(name: &'static str, reason: impl ToString) -> WireError {
        let reason = reason.to_string();
        WireError::Invalid { name, reason }
    }
}
