//! Helpers that build and read the most common gRPC messages.

use bytes::Bytes;
use headwater_proto::v1;
use headwater_record::{Batch, BatchBuilder, Compression, Record};
use tonic::Status;
use tonic_types::StatusExt as _;

pub fn record(value: &str) -> v1::Record {
    v1::Record {
        value: Some(Bytes::from(value.to_owned())),
        ..v1::Record::default()
    }
}

pub fn batch(values: &[&str]) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    for value in values {
        let value = Some(Bytes::from((*value).to_owned()));
        builder
            .push(&Record {
                value,
                timestamp_ms: 1,
                ..Record::default()
            })
            .unwrap();
    }
    builder.build().unwrap()
}

pub fn position(position: v1::position::Position) -> v1::Position {
    v1::Position {
        position: Some(position),
    }
}

pub fn earliest() -> v1::Position {
    position(v1::position::Position::Bound(v1::Bound::Earliest.into()))
}

pub fn offset(offset: i64) -> v1::Position {
    position(v1::position::Position::Offset(offset))
}

/// Returns the stable error reason of a status.
pub fn reason(status: &Status) -> String {
    let details = status.get_error_details();
    details
        .error_info()
        .map(|info| info.reason.clone())
        .unwrap_or_default()
}
