//! The persisted form of admin states, racks and disruption tokens.

use prost::UnknownEnumValue;

use super::{WireError, malformed};
use crate::metadata::parts::Duty;
use crate::pb::metadata as pb;

pub(super) fn duty_number(duty: Duty) -> i32 {
    match duty {
        Duty::Full => pb::AdminState::Active.into(),
        Duty::Drained => pb::AdminState::Drained.into(),
        Duty::Leaving => pb::AdminState::Decommissioning.into(),
    }
}

pub(super) fn read_duty(number: i32) -> Result<Duty, WireError> {
    match number.try_into() {
        Ok(pb::AdminState::Active) => Ok(Duty::Full),
        Ok(pb::AdminState::Drained) => Ok(Duty::Drained),
        Ok(pb::AdminState::Decommissioning) => Ok(Duty::Leaving),
        Err(UnknownEnumValue(other)) => Err(malformed("duty", other)),
    }
}
