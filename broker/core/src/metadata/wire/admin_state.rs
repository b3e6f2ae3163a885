//! The persisted form of admin states, racks and disruption tokens.

use prost::UnknownEnumValue;

use super::{WireError, malformed};
use crate::metadata::entities::AdminState;
use crate::pb::metadata as pb;

pub(super) fn admin_state_number(admin_state: AdminState) -> i32 {
    match admin_state {
        AdminState::Active => pb::AdminState::Active.into(),
        AdminState::Drained => pb::AdminState::Drained.into(),
        AdminState::Leaving => pb::AdminState::Decommissioning.into(),
    }
}

pub(super) fn read_admin_state(number: i32) -> Result<AdminState, WireError> {
    match number.try_into() {
        Ok(pb::AdminState::Active) => Ok(AdminState::Active),
        Ok(pb::AdminState::Drained) => Ok(AdminState::Drained),
        Ok(pb::AdminState::Decommissioning) => Ok(AdminState::Leaving),
        Err(UnknownEnumValue(other)) => Err(malformed("admin state", other)),
    }
}
