//! Validates the first bytes of a request and returns its length.

use crate::ApiKey;
use crate::limits::PLAIN_FRAME_BYTES_MAX;

/// Number of bytes that [`frame_bytes`] needs: a request's length, API key and version.
pub const HEAD_BYTES: usize = 8;

/// The shortest request is a header with API key, version, correlation id and a null client id.
const FRAME_BYTES_MIN: usize = 10;

/// The reason why the first bytes are not a valid request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The request exceeds the limit for its API.
    #[error("a request of {bytes} bytes is larger than the {max} allowed (API {key})")]
    TooLarge {
        bytes: usize,
        max: usize,
        /// The API key.
        key: i16,
    },
    /// The length is negative, or shorter than a request header.
    #[error("invalid request length {length}")]
    TooShort { length: i32 },
    /// The client started a TLS handshake.
    #[error(
        "the client speaks TLS, but this port is plaintext Kafka: set \
         tls.cert_file in the broker, or security.protocol=PLAINTEXT in the client"
    )]
    Tls,
    /// The client speaks HTTP/2, as gRPC does.
    #[error("the client speaks HTTP/2 or gRPC, this port is for Kafka clients")]
    Http2,
    /// The client speaks HTTP.
    #[error("the client speaks HTTP, this port is for Kafka clients")]
    Http,
}

/// Returns the length of a request, excluding its length prefix. The limit is `produce_bytes_max`
/// for a produce request and [`PLAIN_FRAME_BYTES_MAX`] for any other.
pub fn frame_bytes(head: [u8; HEAD_BYTES], produce_bytes_max: usize) -> Result<usize, FrameError> {
    let [a, b, c, d, key @ .., _, _] = head;
    let (length, key) = (i32::from_be_bytes([a, b, c, d]), i16::from_be_bytes(key));
    let bytes = usize::try_from(length).unwrap_or_default();
    if bytes < FRAME_BYTES_MIN {
        return Err(FrameError::TooShort { length });
    }
    let max = if key == ApiKey::Produce as i16 {
        produce_bytes_max
    } else {
        PLAIN_FRAME_BYTES_MAX
    };
    if bytes <= max {
        return Ok(bytes);
    }
    // The length exceeds the limit. Check whether the client speaks another protocol, whose first
    // bytes would decode as a length of hundreds of megabytes.
    Err(match &head[..4] {
        [0x16, 3, ..] => FrameError::Tls,
        b"PRI " => FrameError::Http2,
        b"GET " | b"HEAD" | b"POST" | b"PUT " | b"DELE" | b"OPTI" | b"PATC" | b"CONN" => {
            FrameError::Http
        }
        _ => FrameError::TooLarge { bytes, max, key },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRODUCE_BYTES_MAX: usize = 10 << 20;

    fn validate(head: &[u8; HEAD_BYTES]) -> Result<usize, FrameError> {
        frame_bytes(*head, PRODUCE_BYTES_MAX)
    }

    #[test]
    fn only_a_produce_request_may_be_large() {
        assert_eq!(validate(&[0, 0x90, 0, 0, 0, 0, 0, 12]), Ok(9 << 20));
        let (bytes, max) = (9 << 20, PLAIN_FRAME_BYTES_MAX);
        let fetch = validate(&[0, 0x90, 0, 0, 0, 1, 0, 12]);
        assert_eq!(fetch, Err(FrameError::TooLarge { bytes, max, key: 1 }));
        let (bytes, max) = (0xa0_00_01, PRODUCE_BYTES_MAX);
        let produce = validate(&[0, 0xa0, 0, 1, 0, 0, 0, 12]);
        assert_eq!(produce, Err(FrameError::TooLarge { bytes, max, key: 0 }));
    }

    #[test]
    fn a_length_below_that_of_a_header_is_rejected() {
        assert_eq!(validate(&[0, 0, 0, 10, 0, 18, 0, 0]), Ok(10));
        assert_eq!(
            validate(&[0, 0, 0, 9, 0, 18, 0, 0]),
            Err(FrameError::TooShort { length: 9 })
        );
        let negative = Err(FrameError::TooShort { length: -1 });
        assert_eq!(validate(&[0xff, 0xff, 0xff, 0xff, 0, 18, 0, 0]), negative);
    }

    #[test]
    fn other_protocols_are_recognised() {
        assert_eq!(validate(b"GET / HT"), Err(FrameError::Http));
        assert_eq!(validate(b"POST /v1"), Err(FrameError::Http));
        assert_eq!(validate(b"PRI * HT"), Err(FrameError::Http2));
        // A TLS ClientHello record: type, version and length, then the message.
        assert_eq!(validate(&[0x16, 3, 1, 2, 0, 1, 0, 1]), Err(FrameError::Tls));
    }
}
