//! What clients can make large, and how large.

/// Bytes of a request that carries no records. It holds the largest assignments of a group.
pub const PLAIN_FRAME_BYTES_MAX: usize = 8 << 20;

/// Bytes of a string. Kafka's bound: older versions have 16 bits for the length, with a sign.
pub const STRING_BYTES_MAX: usize = i16::MAX as usize;

/// Memory that the lists of a decoded message take, at most, for each byte of its frame. Strings and bytes take none, for
/// they are slices of the frame. Names of six letters, without anything else about them, take six.
pub const LIST_BYTES_PER_BYTE: usize = 8;

/// Memory that they take at most in a frame of any size, which is enough for 100,000 partitions. It also bounds the response.
pub const LIST_BYTES_MAX: usize = 8 << 20;

/// Memory that lists may take beyond that, for short messages with shorter names.
pub const LIST_BYTES_FREE: usize = 64 << 10;

/// Values of an answer up to this size are copied into its frame, which is cheaper than a part of their own.
pub(crate) const COPIED_BYTES_MAX: usize = 4 << 10;
