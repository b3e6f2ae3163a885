//! The record that every input form produces.

use bytes::Bytes;
use headwater_client::Header;

/// A record as it stands in the input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ParsedRecord {
    /// The line in which it begins, from one.
    pub(crate) line: u64,
    /// Absent is a null key.
    pub(crate) key: Option<Bytes>,
    /// Absent is a null value.
    pub(crate) value: Option<Bytes>,
    /// In order.
    pub(crate) headers: Vec<Header>,
    /// Absent: when it is sent.
    pub(crate) timestamp_ms: Option<i64>,
}
