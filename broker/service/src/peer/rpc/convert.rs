//! Conversions of public messages that forwarded reads and reports also use.

use headwater_proto::v1;
use headwater_record::{Header, Offset, Record, StoredRecord};

use crate::runtime::error::BrokerError;
use crate::storage::partition::read::Position;

/// Converts a protobuf enum to a domain type whose variants have the same numbers.
pub fn parse_enum<T>(
    field: &str,
    number: i32,
    from_number: fn(i32) -> Option<T>,
) -> Result<T, BrokerError> {
    from_number(number)
        .ok_or_else(|| BrokerError::invalid(field, format!("{number} is not a valid value")))
}

/// Converts a position that another broker has to resolve.
pub fn position_to_wire(position: Position) -> v1::Position {
    use v1::position::Position as Wire;
    let position = match position {
        Position::Offset(offset) => Wire::Offset(offset),
        Position::Timestamp(timestamp_ms) => Wire::TimestampMs(timestamp_ms),
        Position::Earliest => Wire::Bound(v1::Bound::Earliest.into()),
        Position::Latest => Wire::Bound(v1::Bound::Latest.into()),
        Position::Last(count) => Wire::LastN(i64::try_from(count).unwrap_or(i64::MAX)),
    };
    v1::Position {
        position: Some(position),
    }
}

/// Converts a record fetched from another broker. The limits for produced records do not apply:
/// batches can exceed them.
pub fn stored_record(wire: v1::Record) -> StoredRecord {
    let headers = wire.headers.into_iter().map(|header| Header {
        name: header.name,
        value: header.value,
    });
    let record = Record {
        key: wire.key,
        value: wire.value,
        headers: headers.collect(),
        timestamp_ms: wire.timestamp_ms.unwrap_or_default(),
    };
    let offset = Offset::from_i64(wire.offset).unwrap_or_default();
    StoredRecord { offset, record }
}
