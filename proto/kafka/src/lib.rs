//! Kafka's wire protocol: the requests that Headwater serves to Kafka clients, and their responses.
//!
//! A connection carries frames. [`frame_bytes`] validates the first bytes of one, [`Request::read`]
//! decodes it, and [`Response::write`] encodes the response. [`ApiKey`] lists the supported APIs.
//! A client uses [`Request::write`] and [`Response::read`].
//!
//! The strings and bytes of a request are slices of its frame. Copy any that are kept for long, or
//! the whole frame stays in memory. Large values in a response, especially record batches, become
//! separate buffers and are not copied either.
//!
//! Untrusted input never causes a panic, and [`limits`] bounds the memory that it can use.

mod api_versions;
mod consumer_protocol;
mod error;
mod error_code;
mod frame;
pub mod limits;
pub mod messages;
mod reader;
mod request;
mod response;
mod wire;
mod writer;

pub use bytes_utils::Str;
pub use error::{CodecError, CodecErrorKind, RequestError, ResponseError};
pub use error_code::ErrorCode;
pub use frame::{FrameError, HEAD_BYTES, frame_bytes};
pub use messages::{ApiKey, Request, Response};
pub use request::RequestHeader;

#[cfg(test)]
mod tests;
