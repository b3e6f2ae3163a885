//! Conversions to and from the protocol's fields.

use std::time::Duration;

/// Converts a partition number or count. It saturates at `i32::MAX`, which every broker rejects as
/// out of range.
pub(crate) fn partition_number(partition: u32) -> i32 {
    i32::try_from(partition).unwrap_or(i32::MAX)
}

/// Converts an offset, saturating at `i64::MAX`.
pub(crate) fn wire_offset(offset: u64) -> i64 {
    i64::try_from(offset).unwrap_or(i64::MAX)
}

/// Converts a count, saturating at `i32::MAX`.
pub(crate) fn wire_count(count: impl TryInto<i32>) -> i32 {
    count.try_into().unwrap_or(i32::MAX)
}

pub(crate) fn wire_millis(time: Duration) -> i32 {
    wire_count(time.as_millis())
}

pub(crate) fn millis(ms: impl Into<i64>) -> Duration {
    Duration::from_millis(unsigned(ms.into()))
}

pub(crate) fn unsigned(number: i64) -> u64 {
    number.try_into().unwrap_or_default()
}

pub(crate) fn non_empty(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

/// Splits `name` or `namespace/name` into namespace and name.
pub(crate) fn split_group_name(group: &str) -> (String, String) {
    let (namespace, name) = group.split_once('/').unwrap_or(("", group));
    (namespace.to_owned(), name.to_owned())
}
