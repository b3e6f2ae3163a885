//! The values of Kubernetes Secrets.

use std::collections::BTreeMap;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;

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
