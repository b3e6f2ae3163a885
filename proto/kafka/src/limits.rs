//! Limits on client-controlled sizes.

/// Maximum size of a request without records. Large enough for the largest group assignments.
pub const PLAIN_FRAME_BYTES_MAX: usize = 8 << 20;

/// Maximum string length. Same as Kafka's: older versions encode it as a signed 16-bit number.
pub const STRING_BYTES_MAX: usize = i16::MAX as usize;

/// Maximum memory of a decoded message's lists, per byte of its frame. Strings and bytes use none,
/// because they are slices of the frame. A list of bare six-letter names uses six.
pub const LIST_BYTES_PER_BYTE: usize = 8;

/// Maximum memory of the lists for any frame size, enough for 100,000 partitions. It also bounds
/// the response.
pub const LIST_BYTES_MAX: usize = 8 << 20;

/// Extra list memory allowed for any message, for short messages with shorter names.
pub const LIST_BYTES_BASE: usize = 64 << 10;

/// Response values up to this size are copied into the frame, which is cheaper than a separate
/// buffer.
pub(crate) const COPIED_BYTES_MAX: usize = 4 << 10;
