//! Limits on client-controlled sizes.

/// Maximum size of a request without records. Large enough for the largest group assignments.
pub const PLAIN_FRAME_BYTES_MAX: usize = 8 << 20;

/// Maximum string length. Same as Kafka's: older versions encode it as a signed 16-bit number.
pub const STRING_BYTES_MAX: usize = i16::MAX as usize;

/// Maximum memory that the lists of a decoded message may use, per byte of its frame. Strings and
/// bytes use none, because they are slices of the frame. For comparison, a list that holds only
/// six-letter names uses six bytes per byte.
pub const LIST_BYTES_PER_BYTE: usize = 8;

/// Upper bound on the memory of a decoded message's lists, however large its frame is. It is enough
/// for 100,000 partitions, and thereby also limits the size of the response.
pub const LIST_BYTES_MAX: usize = 8 << 20;

/// List memory that every message may use in addition to its size-dependent allowance, so that a
/// small message with very short names is not rejected.
pub const LIST_BYTES_BASE: usize = 64 << 10;

/// Response values up to this size are copied into the frame, which is cheaper than a separate
/// buffer.
pub(crate) const COPIED_BYTES_MAX: usize = 4 << 10;
