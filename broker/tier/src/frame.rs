//! Frames the protobuf messages of all objects other than segments.

use bytes::Bytes;
use headwater_log::{frame, unframe};
use prost::Message;

/// Encodes a message in a frame.
pub(crate) fn encode(magic: [u8; 4], message: &impl Message) -> Bytes {
    frame(magic, &message.encode_to_vec()).into()
}

/// Decodes a message from a frame that fills `bytes` exactly, or describes the problem.
pub(crate) fn decode<M: Message + Default>(magic: [u8; 4], bytes: &[u8]) -> Result<M, String> {
    let payload = unframe(magic, bytes).map_err(|error| error.to_string())?;
    M::decode(payload).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire;

    #[test]
    fn any_bit_flip_or_truncation_is_detected() {
        let fence = wire::Fence {
            cluster: vec![7; 16],
        };
        let bytes = encode(*b"HWTX", &fence);
        assert_eq!(decode::<wire::Fence>(*b"HWTX", &bytes), Ok(fence));
        assert!(decode::<wire::Fence>(*b"HWTM", &bytes).is_err());
        for at in 0..bytes.len() {
            assert!(decode::<wire::Fence>(*b"HWTX", &bytes[..at]).is_err());
            for bit in 0..8 {
                let mut damaged = bytes.to_vec();
                damaged[at] ^= 1 << bit;
                assert!(decode::<wire::Fence>(*b"HWTX", &damaged).is_err());
            }
        }
    }
}
