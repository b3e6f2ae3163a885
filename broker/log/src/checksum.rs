//! CRC-32C (Castagnoli), the checksum of every persisted format.

use crc_fast::{CrcAlgorithm, Digest};

pub fn crc32c(bytes: &[u8]) -> u32 {
    crc_fast::crc32_iscsi(bytes)
}

/// Extends `crc`, the checksum of the preceding bytes, over `bytes`.
pub fn crc32c_append(crc: u32, bytes: &[u8]) -> u32 {
    // CRC-32C inverts its state to produce the checksum, so invert `crc` to get the state back.
    let mut digest = Digest::new_with_init_state(CrcAlgorithm::Crc32Iscsi, u64::from(!crc));
    digest.update(bytes);
    digest.finalize() as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksums_match_an_independent_implementation_at_every_length() {
        assert_eq!(crc32c(b"123456789"), 0xE306_9283);
        let data: Vec<u8> = (0..1_100_u32).map(|n| (n * 151 % 251) as u8).collect();
        for len in 0..data.len() {
            let bytes = data.split_at(len).0;
            let expected = ::crc32c::crc32c(bytes);
            assert_eq!(crc32c(bytes), expected, "{len}");
            for split in [0, len / 3, len] {
                let (head, tail) = bytes.split_at(split);
                assert_eq!(crc32c_append(crc32c(head), tail), expected, "{len}");
            }
        }
    }
}
