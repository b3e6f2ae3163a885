//! Comparison of encoded messages with the files in `broker/tests/fixtures/messages`.

use std::fmt::Write as _;

/// Asserts that each value encodes to its line of `<name>.hex`, and that decoding loses nothing.
#[expect(clippy::disallowed_methods, reason = "reads a fixture")]
pub(crate) fn check<T>(
    name: &str,
    values: &[T],
    encode: impl Fn(&T) -> Vec<u8>,
    decode: impl Fn(&[u8]) -> T,
) {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/messages");
    let mut lines = String::new();
    for value in values {
        let bytes = encode(value);
        assert_eq!(encode(&decode(&bytes)), bytes);
        for byte in bytes {
            write!(lines, "{byte:02x}").unwrap();
        }
        lines.push('\n');
    }
    let golden = std::fs::read_to_string(format!("{directory}/{name}.hex")).unwrap();
    assert_eq!(lines, golden, "{name}");
}
