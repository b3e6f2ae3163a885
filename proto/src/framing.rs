//! Zero-copy framing of gRPC messages in HTTP/2 frames.
//!
//! tonic's codecs copy each message into a buffer on both sides, and a batch can be a MiB. Here a
//! large `bytes` field is sent as its own frame, and is sliced from the frame it arrived in. On the
//! wire this is the standard [gRPC
//! protocol](https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md), so the peer may use
//! any implementation.

mod buffer;
mod call;
mod receiving;
mod sending;

pub use call::call;
pub use receiving::{Check, Receiving};
pub use sending::Sending;

/// Minimum size at which sending a field as a separate frame is cheaper than copying it.
const LARGE_BYTES: usize = 64 << 10;

/// Size of the prefix of each message: a compression flag and a four-byte length.
const PREFIX_BYTES: usize = 5;

#[cfg(test)]
mod tests;
