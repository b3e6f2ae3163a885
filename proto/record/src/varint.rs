//! Zigzag varints, like protobuf's `sint32` and `sint64`: 7 bits per byte, lowest first.

use bytes::BufMut;

/// Returns the encoded size of `value`: 1 to 10 bytes.
pub(crate) fn size(value: i64) -> usize {
    let bits = 64 - (zigzag(value) | 1).leading_zeros() as usize;
    bits.div_ceil(7)
}

/// Appends `value`.
pub(crate) fn put(out: &mut impl BufMut, value: i64) {
    let mut rest = zigzag(value);
    while rest >= 0x80 {
        out.put_u8(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.put_u8(rest as u8);
}

/// Reads a value from the front of `bytes` and advances them. Returns `None` if it is truncated or
/// exceeds 64 bits.
pub(crate) fn take_i64(bytes: &mut &[u8]) -> Option<i64> {
    read_i64(|| bytes.split_off_first().copied().ok_or(())).ok()?
}

/// Reads a value byte by byte; `None` if it does not fit 64 bits.
#[inline]
pub(crate) fn read_i64<E>(mut next: impl FnMut() -> Result<u8, E>) -> Result<Option<i64>, E> {
    let mut zigzag: u64 = 0;
    for shift in (0..64).step_by(7) {
        let byte = next()?;
        if shift == 63 && byte > 1 {
            break;
        }
        zigzag |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(Some((zigzag >> 1) as i64 ^ -((zigzag & 1) as i64)));
        }
    }
    Ok(None)
}

/// As [`take_i64`]; `None` also if the value does not fit 32 bits.
pub(crate) fn take_i32(bytes: &mut &[u8]) -> Option<i32> {
    take_i64(bytes)?.try_into().ok()
}

fn zigzag(value: i64) -> u64 {
    ((value << 1) ^ (value >> 63)) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_width_round_trips_with_the_predicted_size() {
        let edges = (0..64).flat_map(|bit| {
            let power = 1i64 << bit;
            [power, power.wrapping_sub(1), power.wrapping_neg(), !power]
        });
        for value in edges.chain([0, -1, i64::MIN, i64::MAX]) {
            let mut out = Vec::new();
            put(&mut out, value);
            assert_eq!(out.len(), size(value), "{value}");
            let mut rest = out.as_slice();
            assert_eq!(take_i64(&mut rest), Some(value));
            assert!(rest.is_empty());
            let mut rest = out.as_slice();
            assert_eq!(take_i32(&mut rest), i32::try_from(value).ok());
        }
    }

    #[test]
    fn truncated_and_overlong_varints_are_rejected() {
        for bytes in [&[][..], &[0x80], &[0xff; 9], &[0xff; 11], &[0x80; 64]] {
            assert_eq!(take_i64(&mut &*bytes), None, "{bytes:?}");
        }
    }
}
