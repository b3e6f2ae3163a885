//! Conversions to the protocol's signed integers.

/// Converts a partition number or count. It saturates at `i32::MAX`, which every broker rejects as
/// out of range.
pub(crate) fn partition_number(partition: u32) -> i32 {
    i32::try_from(partition).unwrap_or(i32::MAX)
}

/// Converts an offset, saturating at `i64::MAX`.
pub(crate) fn wire_offset(offset: u64) -> i64 {
    i64::try_from(offset).unwrap_or(i64::MAX)
}
