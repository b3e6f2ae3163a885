//! The first bytes of a request: how long it is, and whether it is one.

use crate::ApiKey;
use crate::limits::PLAIN_FRAME_BYTES_MAX;

/// Bytes to read before [`frame_bytes`] can judge a request: its length, its API and its version.
pub const HEAD_BYTES: usize = 8;

/// The shortest request is a header without a name for the client: API, version, correlation id and null.
const FRAME_BYTES_MIN: usize = 10;

/// Why the first bytes do not begin a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// More than the limit for its API.
    #[error("a request of {bytes} bytes is larger than the {max} allowed (API {key})")]
    TooLarge {
        /// Its length.
        bytes: usize,
        /// The limit.
        max: usize,
        /// Kafka's number of the API.
        key: i16,
    },
    /// Less than every request has, or a negative length.
    #[error("a length of {length} is no request's")]
    TooShort {
        /// The length.
        length: i32,
    },
    /// The client begins TLS.
    #[error("the client speaks TLS, this port plain Kafka: set security.protocol=PLAINTEXT there")]
    Tls,
    /// The client speaks HTTP/2, as gRPC does.
    #[error("the client speaks HTTP/2 or gRPC, this port is for Kafka clients")]
    Http2,
    /// The client speaks HTTP.
    #[error("the client speaks HTTP, this port is for Kafka clients")]
    Http,
}

/// How many bytes a request has behind its length, by its first bytes. A produce request has at most
/// `produce_bytes_max`, any other [`PLAIN_FRAME_BYTES_MAX`].
pub fn frame_bytes(head: [u8; HEAD_BYTES], produce_bytes_max: usize) -> Result<usize, FrameError> {
    let [a, b, c, d, key @ .., _, _] = head;
    let (length, key) = (i32::from_be_bytes([a, b, c, d]), i16::from_be_bytes(key));
    let bytes = usize::try_from(length).unwrap_or_default();
    if bytes < FRAME_BYTES_MIN {
        return Err(FrameError::TooShort { length });
    }
    let max = match key == ApiKey::Produce as i16 {
        true => produce_bytes_max,
        false => PLAIN_FRAME_BYTES_MAX,
    };
    if bytes <= max {
        return Ok(bytes);
    }
    // What other protocols begin with reads as a length of hundreds of megabytes.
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

    fn judge(head: &[u8; HEAD_BYTES]) -> Result<usize, FrameError> {
        frame_bytes(*head, PRODUCE_BYTES_MAX)
    }

    #[test]
    fn only_a_produce_request_may_be_large() {
        assert_eq!(judge(&[0, 0x90, 0, 0, 0, 0, 0, 12]), Ok(9 << 20));
        let (bytes, max) = (9 << 20, PLAIN_FRAME_BYTES_MAX);
        let fetch = judge(&[0, 0x90, 0, 0, 0, 1, 0, 12]);
        assert_eq!(fetch, Err(FrameError::TooLarge { bytes, max, key: 1 }));
        let (bytes, max) = (0xa0_00_01, PRODUCE_BYTES_MAX);
        let produce = judge(&[0, 0xa0, 0, 1, 0, 0, 0, 12]);
        assert_eq!(produce, Err(FrameError::TooLarge { bytes, max, key: 0 }));
    }

    #[test]
    fn a_length_below_that_of_a_header_is_refused() {
        assert_eq!(judge(&[0, 0, 0, 10, 0, 18, 0, 0]), Ok(10));
        assert_eq!(
            judge(&[0, 0, 0, 9, 0, 18, 0, 0]),
            Err(FrameError::TooShort { length: 9 })
        );
        let negative = Err(FrameError::TooShort { length: -1 });
        assert_eq!(judge(&[0xff, 0xff, 0xff, 0xff, 0, 18, 0, 0]), negative);
    }

    #[test]
    fn other_protocols_are_recognised() {
        assert_eq!(judge(b"GET / HT"), Err(FrameError::Http));
        assert_eq!(judge(b"POST /v1"), Err(FrameError::Http));
        assert_eq!(judge(b"PRI * HT"), Err(FrameError::Http2));
        // The record of a TLS client hello: type, version, length; then the message.
        assert_eq!(judge(&[0x16, 3, 1, 2, 0, 1, 0, 1]), Err(FrameError::Tls));
    }
}
