//! The `ssl.*` keys, in librdkafka's and in Java's spelling.

use std::path::Path;

use headwater_tls::{Connector, Pem};

use super::properties::Properties;

/// The keys that can provide one PEM text, in order of precedence.
struct Keys {
    file: &'static str,
    inline: &'static str,
    java_inline: &'static str,
    java_store: &'static str,
}

const CA: Keys = Keys {
    file: "ssl.ca.location",
    inline: "ssl.ca.pem",
    java_inline: "ssl.truststore.certificates",
    java_store: "ssl.truststore",
};
const CERTIFICATE: Keys = Keys {
    file: "ssl.certificate.location",
    inline: "ssl.certificate.pem",
    java_inline: "ssl.keystore.certificate.chain",
    java_store: "ssl.keystore",
};
const KEY: Keys = Keys {
    file: "ssl.key.location",
    inline: "ssl.key.pem",
    java_inline: "ssl.keystore.key",
    java_store: "ssl.keystore",
};

/// The TLS settings of a source.
pub struct Tls {
    pub(crate) connector: Connector,
    /// Whether the file configures a CA. If not, the public CAs are trusted.
    pub has_ca: bool,
    pub has_client_certificate: bool,
}

impl Tls {
    pub(super) fn read(properties: &Properties, directory: &Path) -> Result<Tls, String> {
        let read = |keys: Keys| keys.read(properties, directory);
        let ca = read(CA)?;
        let client = match (read(CERTIFICATE)?, read(KEY)?) {
            (Some(certificate), Some(key)) => Some((certificate, key)),
            (None, None) => None,
            _ => return Err(format!("set both {} and {}", CERTIFICATE.file, KEY.file)),
        };
        let connector = Connector::from_pem(ca.as_ref(), client.as_ref());
        Ok(Tls {
            connector: connector.map_err(|it| it.to_string())?.without_alpn(),
            has_ca: ca.is_some(),
            has_client_certificate: client.is_some(),
        })
    }
}

impl Keys {
    fn read(&self, properties: &Properties, directory: &Path) -> Result<Option<Pem>, String> {
        if let Some(path) = properties.get(self.file) {
            return read_file(self.file, &directory.join(path)).map(Some);
        }
        for key in [self.inline, self.java_inline] {
            if let Some(text) = properties.get(key) {
                let pem = Pem::new(key, with_line_breaks(text).as_bytes());
                return pem.map(Some).map_err(|it| it.to_string());
            }
        }
        let store = self.java_store;
        let file = self.file;
        let key = format!("{store}.location");
        let Some(path) = properties.get(&key) else {
            return Ok(None);
        };
        let kind = properties.get(&format!("{store}.type"));
        if !kind.is_some_and(|it| it.eq_ignore_ascii_case("PEM")) {
            return Err(format!(
                "{key}: JKS and PKCS#12 are not supported; convert the store with `keytool \
                 -importkeystore -srckeystore STORE -destkeystore store.p12 -deststoretype PKCS12` \
                 and `openssl pkcs12 -in store.p12 -nodes -out store.pem`, then set {file}, or \
                 {store}.type=PEM"
            ));
        }
        read_file(&key, &directory.join(path)).map(Some)
    }
}

/// Reads the CAs of an OAuth token endpoint.
pub(super) fn read_endpoint_ca(
    properties: &Properties,
    directory: &Path,
) -> Result<Option<Pem>, String> {
    const KEY: &str = "https.ca.location";
    let path = properties.get(KEY).map(|it| directory.join(it));
    let pem = path.map(|it| read_file(KEY, &it)).transpose()?;
    if let Some(pem) = &pem {
        pem.fingerprints().map_err(|it| format!("{KEY}: {it}"))?;
    }
    Ok(pem)
}

/// The error quotes the path only if the file exists. A user may have pasted a private key in place
/// of the path, and that must not be printed.
fn read_file(key: &str, path: &Path) -> Result<Pem, String> {
    if !path.is_file() {
        return Err(format!(
            "{key} names no readable file; a relative path starts at this file's directory"
        ));
    }
    Pem::read(path).map_err(|error| format!("{key}: {error}"))
}

/// Restores the line breaks of a PEM text. A properties file loses them when it joins continuation
/// lines.
fn with_line_breaks(text: &str) -> String {
    let parts = text.split("-----").map(|part| {
        if part.starts_with("BEGIN ") || part.starts_with("END ") {
            format!("-----{part}-----\n")
        } else {
            part.split_whitespace().flat_map(|it| [it, "\n"]).collect()
        }
    });
    parts.collect()
}
