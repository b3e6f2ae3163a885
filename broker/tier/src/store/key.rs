//! Validates keys against the subset that every store accepts unchanged.

use super::{StoreError, StoreErrorKind};

/// S3 allows 1,024 bytes, of which the bucket prefix may use 256 plus a slash.
const KEY_BYTES_MAX: usize = 767;

/// The file name limit of common file systems.
const NAME_BYTES_MAX: usize = 255;

/// The directory in which a file store writes objects before they are linked to their keys.
pub(super) const TEMP_DIR: &str = "tmp";

/// Rejects a key that a store might interpret differently, such as `a//b`, `../a` or a name of more
/// than 255 bytes.
pub(super) fn check(action: &'static str, key: &str) -> Result<(), StoreError> {
    let mut names = key.split('/');
    if key.len() <= KEY_BYTES_MAX && names.all(is_name) && first_component(key) != TEMP_DIR {
        return Ok(());
    }
    let detail = format!(
        "not a key: write up to {KEY_BYTES_MAX} bytes of names joined by '/', none of them empty, '.' or '..', each of \
         at most {NAME_BYTES_MAX} letters, digits, '-', '_' and '.', the first not '{TEMP_DIR}'"
    );
    Err(StoreError::new(
        StoreErrorKind::Unsupported,
        action,
        key,
        detail,
    ))
}

fn first_component(key: &str) -> &str {
    key.split('/').next().unwrap_or(key)
}

fn is_name(name: &str) -> bool {
    let fits = (1..=NAME_BYTES_MAX).contains(&name.len()) && name != "." && name != "..";
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    fits && name.bytes().all(plain)
}
