//! Formats a certificate's subject as Java does (RFC 2253). Kafka uses that text as the client's
//! principal.

use x509_parser::asn1_rs::ToDer as _;
use x509_parser::x509::{AttributeTypeAndValue, X509Name};

const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// Returns the names by which Kafka's ACLs may refer to the client. The first is the whole subject,
/// such as `CN=shop,O=corp`. If the subject has exactly one common name among other attributes, the
/// second is that name alone: `CN=shop`.
pub(crate) fn kafka_names(subject: &X509Name<'_>) -> Vec<String> {
    let parts = subject
        .iter_rdn()
        .map(|it| Vec::from_iter(it.iter().map(attribute)).join("+"));
    let mut parts: Vec<String> = parts.collect();
    parts.reverse();
    let mut names = vec![parts.join(",")];
    if let [only] = Vec::from_iter(subject.iter_common_name())[..] {
        names.push(attribute(only));
    }
    names.retain(|it| !it.is_empty());
    names.dedup();
    names
}

fn attribute(attribute: &AttributeTypeAndValue<'_>) -> String {
    let oid = attribute.attr_type().to_id_string();
    let keyword = KEYWORDS.iter().find(|(it, _)| *it == oid);
    let (Some((_, keyword)), Ok(value)) = (keyword, attribute.as_str()) else {
        let der = attribute.attr_value().to_der_vec().unwrap_or_default();
        let hex: String = der.iter().map(|byte| format!("{byte:02x}")).collect();
        return format!("{oid}=#{hex}");
    };
    let mut text = format!("{keyword}=");
    for (position, character) in value.char_indices() {
        let is_outer_space = character == ' ' && [0, value.len() - 1].contains(&position);
        if is_outer_space || ",=+<>#;\"\\".contains(character) {
            text.push('\\');
        }
        text.push(character);
    }
    text
}
