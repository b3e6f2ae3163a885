//! Renders `spec.source` and its Secrets as the files that a broker reads.

use std::collections::BTreeMap;

use headwater_crds::{
    Mirror, PasswordSecret, Readiness, Reason, SourceMskIam, SourceOAuth, SourceTls,
};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, ResourceExt as _};

use crate::context::Context;
use crate::secrets::{self, escape_property, parse_password};

/// Maximum size of a PEM file. A bundle of all public CAs fits. All sources of a Cluster share one
/// Secret, which holds at most 1 MiB.
const PEM_BYTES_MAX: usize = 256 << 10;

/// AWS names no limit for a session token. It is usually below 4 KiB.
const SESSION_TOKEN_BYTES_MAX: usize = 16 << 10;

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
    let has_login = source.sasl.is_some() || source.oauth.is_some() || source.msk_iam.is_some();
    let protocol = match (has_login, &source.tls) {
        (false, None) => "PLAINTEXT",
        (false, Some(_)) => "SSL",
        (true, None) => "SASL_PLAINTEXT",
        (true, Some(_)) => "SASL_SSL",
    };
    let mut properties = property("bootstrap.servers", &source.bootstrap_servers.join(","));
    properties += &property("security.protocol", protocol);
    if let Some(sasl) = &source.sasl {
        let password = password(&api, &sasl.password_secret).await?;
        properties += &property("sasl.mechanism", &sasl.mechanism);
        properties += &property("sasl.username", &sasl.username);
        properties += &property("sasl.password", &password);
    }
    let mut pems = Vec::new();
    if let Some(oauth) = &source.oauth {
        properties += &oauth_properties(&api, oauth).await?;
        if let Some(name) = &oauth.ca_secret {
            pems.push(PemFile {
                property: "https.ca.location",
                suffix: "issuer.crt",
                text: ca(&api, name).await?,
            });
        }
    }
    if let Some(iam) = &source.msk_iam {
        properties += &iam_properties(&api, iam).await?;
    }
    if let Some(tls) = &source.tls {
        pems.extend(pem_files(&api, tls).await?);
    }
    let mut files = Files::new();
    for file in pems {
        let file_name = format!("{name}.{}", file.suffix);
        properties += &property(file.property, &file_name);
        files.insert(file_name, file.text);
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

async fn oauth_properties(api: &Api<Secret>, oauth: &SourceOAuth) -> Result<String, Readiness> {
    let secret = password(api, &oauth.client_secret).await?;
    let mut text = property("sasl.mechanism", "OAUTHBEARER");
    text += &property("sasl.oauthbearer.token.endpoint.url", &oauth.token_url);
    text += &property("sasl.oauthbearer.client.id", &oauth.client_id);
    text += &property("sasl.oauthbearer.client.secret", &secret);
    if let Some(scope) = &oauth.scope {
        text += &property("sasl.oauthbearer.scope", scope);
    }
    if !oauth.extensions.is_empty() {
        let pairs = oauth.extensions.iter();
        let pairs = Vec::from_iter(pairs.map(|(name, value)| format!("{name}={value}")));
        text += &property("sasl.oauthbearer.extensions", &pairs.join(","));
    }
    Ok(text)
}

/// Never writes `sasl.aws.trusted.hosts`. A Mirror's author could otherwise direct the brokers' own
/// identity to any host.
async fn iam_properties(api: &Api<Secret>, iam: &SourceMskIam) -> Result<String, Readiness> {
    let mut text = property("sasl.mechanism", "AWS_MSK_IAM");
    if let Some(region) = &iam.region {
        text += &property("sasl.aws.region", region);
    }
    let Some(name) = &iam.credentials_secret else {
        return Ok(text);
    };
    let secret = get(api, name).await?;
    let read = |key, parse| parse_key(&secret, name, key, Reason::PasswordMissing, parse);
    let id = read("access_key_id", parse_password)?;
    let key = read("secret_access_key", parse_password)?;
    text += &property("sasl.aws.access.key.id", &id);
    text += &property("sasl.aws.secret.access.key", &key);
    if secrets::bytes(&secret, "session_token").is_some() {
        let token = read("session_token", parse_session_token)?;
        text += &property("sasl.aws.security.token", &token);
    }
    Ok(text)
}

fn parse_session_token(bytes: &[u8]) -> Result<String, String> {
    match str::from_utf8(bytes) {
        Ok(text) if text.len() <= SESSION_TOKEN_BYTES_MAX => Ok(text.trim().to_owned()),
        _ => Err(format!(
            "must be text of at most {SESSION_TOKEN_BYTES_MAX} bytes"
        )),
    }
}

async fn ca(api: &Api<Secret>, name: &str) -> Result<String, Readiness> {
    let secret = get(api, name).await?;
    parse_key(
        &secret,
        name,
        "ca.crt",
        Reason::CertificateUnusable,
        parse_pem,
    )
}

async fn pem_files(api: &Api<Secret>, tls: &SourceTls) -> Result<Vec<PemFile>, Readiness> {
    let mut files = Vec::new();
    if let Some(name) = &tls.ca_secret {
        files.push(PemFile {
            property: "ssl.ca.location",
            suffix: "ca.crt",
            text: ca(api, name).await?,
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
