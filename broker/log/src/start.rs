//! The `start` file, which holds the log start offset and the local start offset.

use crate::files::FieldReader;
use crate::frame::{frame, unframe};
use headwater_record::Offset;

const MAGIC: [u8; 4] = *b"HWST";

/// The file holds two copies of one frame. These are the possible sizes of a copy: with only the
/// log start, and with both offsets.
const COPY_BYTES: [usize; 2] = [16 + 8, 16 + 16];

/// The two start offsets of a log: `log <= local`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct StartOffsets {
    /// First readable offset, on this disk or in the tier.
    pub(crate) log: Offset,
    /// First offset on this disk.
    pub(crate) local: Offset,
}

impl StartOffsets {
    pub(crate) fn new(log: Offset, local: Offset) -> StartOffsets {
        StartOffsets {
            log,
            local: local.max(log),
        }
    }

    /// Returns the maximum of each offset.
    pub(crate) fn merge(self, other: StartOffsets) -> StartOffsets {
        StartOffsets::new(self.log.max(other.log), self.local.max(other.local))
    }

    /// Encodes the same frame twice: these offsets are stored nowhere else, so one flipped bit must
    /// not lose them. Omits the local start if it equals the log start, so that releases without
    /// tiering can read the file.
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut payload = self.log.get().to_le_bytes().to_vec();
        if self.local > self.log {
            payload.extend_from_slice(&self.local.get().to_le_bytes());
        }
        let copy = frame(MAGIC, &payload);
        [copy.clone(), copy].concat()
    }

    /// Decodes the first intact copy, of either size.
    pub(crate) fn decode(bytes: &[u8]) -> Option<StartOffsets> {
        COPY_BYTES
            .iter()
            .flat_map(|&copy_bytes| bytes.chunks(copy_bytes))
            .filter_map(StartOffsets::decode_copy)
            .next()
    }

    fn decode_copy(bytes: &[u8]) -> Option<StartOffsets> {
        let mut fields = FieldReader(unframe(MAGIC, bytes).ok()?);
        let log = fields.offset()?;
        let local = if fields.is_empty() {
            log
        } else {
            fields.offset()?
        };
        fields.is_empty().then(|| StartOffsets::new(log, local))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn starts(log: u64, local: u64) -> StartOffsets {
        StartOffsets::new(Offset::new(log), Offset::new(local))
    }

    #[test]
    fn a_file_from_before_tiering_gives_both_start_offsets() {
        let copy = frame(MAGIC, &700_u64.to_le_bytes());
        let bytes = [copy.clone(), copy].concat();
        assert_eq!(StartOffsets::decode(&bytes), Some(starts(700, 700)));
        assert_eq!(
            starts(700, 700).encode(),
            bytes,
            "equal offsets are written in the old format"
        );
    }

    #[test]
    fn damage_to_one_copy_of_either_width_loses_nothing() {
        for original in [starts(700, 700), starts(700, 900)] {
            let bytes = original.encode();
            assert_eq!(StartOffsets::decode(&bytes), Some(original));
            for at in 0..bytes.len() {
                for bit in 0..8 {
                    let mut damaged = bytes.clone();
                    damaged[at] ^= 1 << bit;
                    assert_eq!(
                        StartOffsets::decode(&damaged),
                        Some(original),
                        "byte {at} bit {bit}"
                    );
                }
                let copy_bytes = bytes.len() / 2;
                let mut damaged = bytes.clone();
                damaged[at / copy_bytes * copy_bytes..][..copy_bytes].fill(0);
                assert_eq!(
                    StartOffsets::decode(&damaged),
                    Some(original),
                    "copy of byte {at}"
                );
                let truncated = StartOffsets::decode(&bytes[..at]);
                assert_eq!(
                    truncated,
                    (at >= copy_bytes).then_some(original),
                    "truncated at {at}"
                );
            }
        }
    }

    #[test]
    fn with_both_copies_damaged_there_is_no_start() {
        for original in [starts(700, 700), starts(700, 900)] {
            let bytes = original.encode();
            let copy_bytes = bytes.len() / 2;
            for at in 0..copy_bytes {
                for other in 0..copy_bytes {
                    let mut damaged = bytes.clone();
                    damaged[at] ^= 4;
                    damaged[copy_bytes + other] ^= 32;
                    assert_eq!(StartOffsets::decode(&damaged), None, "{at} {other}");
                }
            }
        }
        assert_eq!(StartOffsets::decode(&[]), None);
        assert_eq!(StartOffsets::decode(&[0; 64]), None);
    }

    #[test]
    fn a_copy_of_any_other_width_is_not_read() {
        for len in (0..40).filter(|len| ![8, 16].contains(len)) {
            let copy = frame(MAGIC, &vec![1; len]);
            assert_eq!(StartOffsets::decode(&[copy.clone(), copy].concat()), None);
        }
    }
}
