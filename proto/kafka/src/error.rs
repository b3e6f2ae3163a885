//! Errors of decoding and encoding messages.

use crate::ApiKey;

/// A frame that is not a supported request. The connection must be closed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// An unsupported API. Clients learn the supported ones from the `ApiVersions` response.
    #[error("API {key} (version {version}) is not supported")]
    UnknownApi { key: i16, version: i16 },
    /// An unsupported version of a supported API.
    #[error("{api:?} is supported in versions {} to {}, not in {version}", .api.versions().start(), .api.versions().end())]
    UnsupportedVersion { api: ApiKey, version: i16 },
    /// The request header is malformed.
    #[error("request header: {0}")]
    Header(CodecError),
    /// The body does not match the schema of its API and version.
    #[error("{api:?} request, version {version}: {error}")]
    Malformed {
        api: ApiKey,
        version: i16,
        error: CodecError,
    },
}

/// A frame that is malformed, or is not the response to the expected request. The connection must
/// be closed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ResponseError {
    #[error("the correlation id is {actual} instead of {expected}")]
    CorrelationId { expected: i32, actual: i32 },
    #[error(transparent)]
    Malformed(#[from] CodecError),
}

/// An error in decoding or encoding a message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field} at byte {position}: {problem}")]
pub struct CodecError {
    /// The path to the field, as in `topics.partitions.partition_index`.
    pub field: String,
    /// Number of bytes read or written before the error.
    pub position: usize,
    pub problem: CodecErrorKind,
}

/// The problem with a field.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CodecErrorKind {
    /// The frame ends too early.
    #[error("{needed} bytes are needed and {remaining} left")]
    Truncated {
        /// Size of the field.
        needed: usize,
        /// Bytes remaining in the frame.
        remaining: usize,
    },
    /// A list has more elements than the rest of the frame can hold.
    #[error("a list of {count} elements has {remaining} bytes left")]
    ListTooLong {
        /// The declared element count.
        count: usize,
        /// Bytes remaining in the frame.
        remaining: usize,
    },
    /// The decoded lists would use too much memory for the size of the frame.
    #[error(
        "the lists of the message take more than the {max} bytes of memory that its size allows"
    )]
    MemoryLimitExceeded {
        /// The limit, see [`limits`](crate::limits).
        max: usize,
    },
    /// A string or byte array is too long for its length field.
    #[error("{bytes} bytes are more than the {max} allowed")]
    TooLong {
        /// Bytes of the value.
        bytes: usize,
        /// The limit.
        max: usize,
    },
    /// A non-nullable field is null.
    #[error("it is null")]
    UnexpectedNull,
    /// A varint is longer than 5 bytes.
    #[error("its length takes more than 5 bytes")]
    VarintTooLong,
}

impl CodecError {
    /// Prepends the name of the enclosing field to the path.
    pub(crate) fn in_field(mut self, name: &str) -> CodecError {
        if !self.field.is_empty() {
            self.field.insert(0, '.');
        }
        self.field.insert_str(0, name);
        self
    }
}
