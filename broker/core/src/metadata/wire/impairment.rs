//! The persisted form of a broker's impairment.

use super::in_sync::PeerMessage;
use super::{WireError, malformed};
use crate::metadata::impairment::Impairment;

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct SetImpairmentMessage {
    #[prost(message, optional, tag = "1")]
    pub(super) broker: Option<PeerMessage>,
    #[prost(uint32, tag = "2")]
    pub(super) impairment: u32,
}

pub(super) fn impairment_number(impairment: Option<Impairment>) -> u32 {
    match impairment {
        None => 0,
        Some(Impairment::DiskFull) => 1,
        Some(Impairment::DiskStalled) => 2,
        Some(Impairment::Replication) => 3,
        Some(Impairment::Recovering) => 4,
    }
}

pub(super) fn read_impairment(number: u32) -> Result<Option<Impairment>, WireError> {
    match number {
        0 => Ok(None),
        1 => Ok(Some(Impairment::DiskFull)),
        2 => Ok(Some(Impairment::DiskStalled)),
        3 => Ok(Some(Impairment::Replication)),
        4 => Ok(Some(Impairment::Recovering)),
        other => Err(malformed("impairment", other)),
    }
}
