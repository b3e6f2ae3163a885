//! The parts of a forwarded request that sender and receiver share.

use headwater_core::replica::{Acks, DuplicateIf, Order, PipelinePosition};
use headwater_record::Offset;
use serde::{Deserialize, Serialize};

pub(crate) const APPEND: &str = "/headwater.internal.v1.ForwardService/Append";

/// How a batch is to be appended.
#[derive(Serialize, Deserialize)]
pub(crate) struct Terms {
    pub(crate) acks: Acks,
    pub(crate) expected_offset: Option<Offset>,
    pub(crate) order: Option<Order>,
    pub(crate) duplicate_if: DuplicateIf,
    /// Older brokers neither send nor read it.
    #[serde(default)]
    pub(crate) pipeline: PipelinePosition,
}

/// What brokers say of their own types.
pub(crate) fn json(value: &impl Serialize) -> bytes::Bytes {
    serde_json::to_vec(value).expect("it has no maps").into()
}
