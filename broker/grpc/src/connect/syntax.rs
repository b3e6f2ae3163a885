//! Checks of JSON text, and the messages for its errors.

use std::fmt;

use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// The number of bytes that [`shorten`] keeps at each end of a long error message.
const MESSAGE_END_BYTES: usize = 200;

/// Omits the middle of a long message. Serde quotes the input, which may have megabytes.
pub(super) fn shorten(message: &str) -> String {
    if message.len() <= 2 * MESSAGE_END_BYTES {
        return message.to_owned();
    }
    let head = &message[..message.floor_char_boundary(MESSAGE_END_BYTES)];
    let tail = &message[message.ceil_char_boundary(message.len() - MESSAGE_END_BYTES)..];
    format!("{head}…{tail}")
}

/// Returns the error's text without its line and column. They would mislead, because only a part of
/// the body was parsed.
pub(super) fn without_position(error: &serde_json::Error) -> String {
    let position = format!(" at line {} column {}", error.line(), error.column());
    shorten(error.to_string().trim_end_matches(&position))
}

/// Whether common JSON parsers accept the text: it has no lone surrogate, no number beyond a
/// double's range, and fewer than 128 levels. Embedding a value that fails this check would make
/// the whole response unreadable.
pub(super) fn is_portable(text: &str) -> bool {
    serde_json::from_str::<Decoded>(text).is_ok()
}

/// A JSON value that is fully decoded and then discarded. Serde's `IgnoredAny` would skip the value
/// without decoding it, and so miss the errors that [`is_portable`] looks for.
struct Decoded;

impl<'a> Deserialize<'a> for Decoded {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Decoded, D::Error> {
        deserializer.deserialize_any(Decoded)
    }
}

impl<'a> Visitor<'a> for Decoded {
    type Value = Decoded;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_str<E>(self, _: &str) -> Result<Decoded, E> {
        Ok(Decoded)
    }

    fn visit_seq<A: SeqAccess<'a>>(self, mut array: A) -> Result<Decoded, A::Error> {
        while array.next_element::<Decoded>()?.is_some() {}
        Ok(Decoded)
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Decoded, A::Error> {
        while object.next_entry::<Decoded, Decoded>()?.is_some() {}
        Ok(Decoded)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lone_surrogates_and_deep_nesting_are_not_portable() {
        assert!(is_portable(
            r#"{"a": [null, true, -1, 1.5, 12345678901234567890123, "\ud83d\ude00"]}"#
        ));
        let deep = "[".repeat(200) + &"]".repeat(200);
        for text in [r#""\ud83d""#, r#"{"\ud83d": 1}"#, &deep] {
            assert!(!is_portable(text), "{text}");
        }
    }
}
