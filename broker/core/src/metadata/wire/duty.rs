//! The persisted form of what a broker is there for.

use super::{WireError, malformed};
use crate::metadata::parts::Duty;

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct SetDutyMessage {
    #[prost(uint32, tag = "1")]
    pub(super) broker: u32,
    #[prost(uint32, tag = "2")]
    pub(super) duty: u32,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct BrokerIdMessage {
    #[prost(uint32, tag = "1")]
    pub(super) broker: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct SetRackMessage {
    #[prost(uint32, tag = "1")]
    pub(super) broker: u32,
    #[prost(string, tag = "2")]
    pub(super) rack: String,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct TokenMessage {
    #[prost(uint32, tag = "1")]
    pub(super) broker: u32,
    /// In a command the time of the request, in an image the time of expiry.
    #[prost(int64, tag = "2")]
    pub(super) time_ms: i64,
}

pub(super) fn duty_number(duty: Duty) -> u32 {
    match duty {
        Duty::Full => 0,
        Duty::Drained => 1,
        Duty::Leaving => 2,
    }
}

pub(super) fn read_duty(number: u32) -> Result<Duty, WireError> {
    match number {
        0 => Ok(Duty::Full),
        1 => Ok(Duty::Drained),
        2 => Ok(Duty::Leaving),
        other => Err(malformed("duty", other)),
    }
}
