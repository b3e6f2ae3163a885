//! Renders `spec.source` and its Secrets as the files that a broker reads.

use std::collections::BTreeMap;

use headwater_crds::{Mirror, PasswordSecret, Readiness, Reason, SourceTls};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, ResourceExt as _};

use crate::context::Context;
use crate::secrets::{self, escape_property, parse_password};

/// Maximum size of a PEM file. A bundle of all public CAs fits. All sources of a Cluster share one
/// Secret, which holds at most 1 MiB.
const PEM_BYTES_MAX: usize = 256 << 10;

/// Texts by file name.
pub(super) type Files = BTreeMap<String, String>;

struct PemFile {
    property: &'static str,
    suffix: &'static str,
    text: String,
}

pub(super) async fn render(context: &Context, mirror: &Mirror) -> Result<Files, Readiness> {
    let api = Api::namespaced(
        context.client.clone(),
        &mirror.namespace().unwrap_or_default(),
    );
    let name = mirror.name_any();
    let source = &mirror.spec.source;
    let protocol = match (&source.sasl, &source.tls) {
        (None, None) => "PLAINTEXT",
        (None, Some(_)) => "SSL",
        (Some(_), None) => "SASL_PLAINTEXT",
        (Some(_), Some(_)) => "SASL_SSL",
    };
    let mut properties = property("bootstrap.servers", &source.bootstrap_servers.join(","));
    properties += &property("security.protocol", protocol);
    if let Some(sasl) = &source.sasl {
        let password = password(&api, &sasl.password_secret).await?;
        properties += &property("sasl.mechanism", &sasl.mechanism);
        properties += &property("sasl.username", &sasl.username);
        properties += &property("sasl.password", &password);
    }
    let mut files = Files::new();
    if let Some(tls) = &source.tls {
        for file in pem_files(&api, tls).await? {
            let file_name = format!("{name}.{}", file.suffix);
            properties += &property(file.property, &file_name);
            files.insert(file_name, file.text);
        }
    }
    files.insert(format!("{name}.properties"), properties);
    Ok(files)
}

fn property(key: &str, value: &str) -> String {
    // Escape spaces, because a reader of properties drops those at the start of a value.
    format!("{key}={}\n", escape_property(value).replace(' ', "\\u0020"))
}

/// Reads a Secret. If it does not exist, returns an empty one.
async fn get(api: &Api<Secret>, name: &str) -> Result<Secret, Readiness> {
    let secret = api.get_opt(name).await;
    Ok(secret
        .map_err(|error| Readiness::error(&error))?
        .unwrap_or_default())
}

async fn password(
    api: &Api<Secret>,
    PasswordSecret { name, key }: &PasswordSecret,
) -> Result<String, Readiness> {
    let key = key.as_deref().unwrap_or("password");
    let secret = get(api, name).await?;
    parse_key(&secret, name, key, Reason::PasswordMissing, parse_password)
}

async fn pem_files(api: &Api<Secret>, tls: &SourceTls) -> Result<Vec<PemFile>, Readiness> {
    let mut files = Vec::new();
    if let Some(name) = &tls.ca_secret {
        let secret = get(api, name).await?;
        let text = parse_key(
            &secret,
            name,
            "ca.crt",
            Reason::CertificateUnusable,
            parse_pem,
        )?;
        files.push(PemFile {
            property: "ssl.ca.location",
            suffix: "ca.crt",
            text,
        });
    }
    if let Some(name) = &tls.certificate_secret {
        let secret = get(api, name).await?;
        let is_from_strimzi = secrets::bytes(&secret, "user.crt").is_some();
        for (property, suffix, strimzi_key) in [
            ("ssl.certificate.location", "tls.crt", "user.crt"),
            ("ssl.key.location", "tls.key", "user.key"),
        ] {
            let key = if is_from_strimzi { strimzi_key } else { suffix };
            let text = parse_key(&secret, name, key, Reason::CertificateUnusable, parse_pem)?;
            files.push(PemFile {
                property,
                suffix,
                text,
            });
        }
    }
    Ok(files)
}

fn parse_key(
    secret: &Secret,
    name: &str,
    key: &str,
    reason: Reason,
    parse: fn(&[u8]) -> Result<String, String>,
) -> Result<String, Readiness> {
    let bytes = secrets::bytes(secret, key).ok_or_else(|| "does not exist; create it".to_owned());
    bytes
        .and_then(parse)
        .map_err(|problem| Readiness::Reconciling {
            reason,
            message: format!("spec.source: key {key} of Secret {name} {problem}"),
        })
}

/// Checks only the size and that the bytes look like PEM. The brokers validate the contents, and
/// report any problem in the mirror's status.
fn parse_pem(bytes: &[u8]) -> Result<String, String> {
    match str::from_utf8(bytes) {
        Ok(text) if text.len() <= PEM_BYTES_MAX && text.contains("-----BEGIN ") => {
            Ok(text.to_owned())
        }
        _ => Err(format!("must be PEM text of at most {PEM_BYTES_MAX} bytes")),
    }
}
