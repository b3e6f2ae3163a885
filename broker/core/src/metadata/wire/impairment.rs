//! The persisted form of a broker's impairment.

use prost::UnknownEnumValue;

use super::{WireError, malformed};
use crate::metadata::impairment::Impairment;
use crate::pb::metadata as pb;

pub(super) fn impairment_number(impairment: Option<Impairment>) -> i32 {
    match impairment {
        None => pb::Impairment::None.into(),
        Some(Impairment::DiskFull) => pb::Impairment::DiskFull.into(),
        Some(Impairment::DiskStalled) => pb::Impairment::DiskStalled.into(),
        Some(Impairment::Replication) => pb::Impairment::Replication.into(),
        Some(Impairment::Recovering) => pb::Impairment::Recovering.into(),
    }
}

pub(super) fn read_impairment(number: i32) -> Result<Option<Impairment>, WireError> {
    match number.try_into() {
        Ok(pb::Impairment::None) => Ok(None),
        Ok(pb::Impairment::DiskFull) => Ok(Some(Impairment::DiskFull)),
        Ok(pb::Impairment::DiskStalled) => Ok(Some(Impairment::DiskStalled)),
        Ok(pb::Impairment::Replication) => Ok(Some(Impairment::Replication)),
        Ok(pb::Impairment::Recovering) => Ok(Some(Impairment::Recovering)),
        Err(UnknownEnumValue(other)) => Err(malformed("impairment", other)),
    }
}
