//! The values of Kubernetes Secrets.

use std::collections::BTreeMap;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;

const PASSWORD_BYTES_MAX: usize = 1024;

/// Returns 32 random bytes in hexadecimal.
pub(crate) fn generate() -> String {
    let bytes: [u8; 32] = rand::random();
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns `None` for an empty value too.
pub(crate) fn bytes<'a>(secret: &'a Secret, key: &str) -> Option<&'a [u8]> {
    let value = secret.data.as_ref()?.get(key)?;
    (!value.0.is_empty()).then_some(&value.0)
}

pub(crate) fn data<'a>(
    values: impl IntoIterator<Item = (&'a str, String)>,
) -> BTreeMap<String, ByteString> {
    let entry = |(key, value): (&str, String)| (key.to_owned(), ByteString(value.into_bytes()));
    values.into_iter().map(entry).collect()
}

/// Ignores the byte order mark and the line ending that editors add.
pub(crate) fn parse_password(bytes: &[u8]) -> Result<String, String> {
    let text = str::from_utf8(bytes).map_err(|_| "is not UTF-8")?;
    let text = text
        .trim_start_matches('\u{feff}')
        .trim_end_matches(['\r', '\n']);
    if !(1..=PASSWORD_BYTES_MAX).contains(&text.len())
        || text.contains(char::is_control)
        || text.trim() != text
    {
        return Err(format!(
            "must be one line of 1 to {PASSWORD_BYTES_MAX} bytes, without spaces at its ends"
        ));
    }
    Ok(text.to_owned())
}

/// Escapes a value for a Java properties file, which is read as ISO 8859-1.
pub(crate) fn escape_property(value: &str) -> String {
    let escape = |unit: u16| match char::from_u32(unit.into()) {
        Some('\\') => "\\\\".to_owned(),
        Some('\n') => "\\n".to_owned(),
        Some(printable @ ' '..='~') => printable.to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    value.encode_utf16().map(escape).collect()
}
