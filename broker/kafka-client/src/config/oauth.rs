//! The keys of an OAuth login, as librdkafka, Java's client and Strimzi spell them.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_tls::Pem;
use url::{Host, Url};

use super::login::Options;
use super::tls;

const ENDPOINT: [&str; 2] = [
    "sasl.oauthbearer.token.endpoint.url",
    "oauth.token.endpoint.uri",
];
const CLIENT_ID: [&str; 4] = [
    "sasl.oauthbearer.client.id",
    "sasl.oauthbearer.client.credentials.client.id",
    "clientId",
    "oauth.client.id",
];
const CLIENT_SECRET: [&str; 4] = [
    "sasl.oauthbearer.client.secret",
    "sasl.oauthbearer.client.credentials.client.secret",
    "clientSecret",
    "oauth.client.secret",
];
const SCOPE: [&str; 3] = ["sasl.oauthbearer.scope", "scope", "oauth.scope"];

/// A login with a token that is granted for client credentials (RFC 6749, section 4.4).
#[derive(Clone, PartialEq, Eq)]
pub struct OAuth {
    pub token_endpoint: Url,
    pub client_id: String,
    pub(crate) client_secret: String,
    pub scope: Option<String>,
    /// SASL extensions, with which Confluent Cloud selects a cluster and an identity pool.
    pub extensions: BTreeMap<String, String>,
    /// The CAs of the token endpoint. By default, the public ones are trusted.
    pub ca: Option<Pem>,
    /// RFC 6749 wants the id and the secret URL-encoded. Kafka's clients do that only on request.
    pub(crate) encodes_credentials: bool,
}

impl OAuth {
    pub(super) fn read(options: &Options, directory: &Path) -> Result<OAuth, String> {
        let required = |names: &[&str]| {
            let key = names.first().copied().unwrap_or_default();
            let value = options.first(names).map(str::to_owned);
            value.ok_or_else(|| format!("OAUTHBEARER needs client credentials; set {key}"))
        };
        let encoding = options.first(&["sasl.oauthbearer.header.urlencode"]);
        Ok(OAuth {
            token_endpoint: endpoint(&required(&ENDPOINT)?)?,
            client_id: required(&CLIENT_ID)?,
            client_secret: required(&CLIENT_SECRET)?,
            scope: options.first(&SCOPE).map(str::to_owned),
            extensions: extensions(options)?,
            ca: tls::read_endpoint_ca(options.properties, directory)?,
            encodes_credentials: encoding.is_some_and(|it| it.eq_ignore_ascii_case("true")),
        })
    }
}

/// Accepts plain HTTP only on this machine, because the request carries the secret.
fn endpoint(text: &str) -> Result<Url, String> {
    let is_usable = |url: &Url| {
        let is_local = match url.host() {
            Some(Host::Domain(name)) => name == "localhost",
            Some(Host::Ipv4(ip)) => ip.is_loopback(),
            Some(Host::Ipv6(ip)) => ip.is_loopback(),
            None => false,
        };
        let is_private = url.scheme() == "https" || (url.scheme() == "http" && is_local);
        is_private && url.username().is_empty() && url.password().is_none()
    };
    let [key, _] = ENDPOINT;
    let url = Url::parse(text).ok().filter(is_usable);
    url.ok_or_else(|| format!("set {key} to an https:// URL without a user name"))
}

fn extensions(options: &Options) -> Result<BTreeMap<String, String>, String> {
    let jaas = options.jaas.iter().filter_map(|(name, value)| {
        let name = name.strip_prefix("extension_")?;
        Some((name, value.as_str()))
    });
    let list = options.first(&["sasl.oauthbearer.extensions"]);
    let listed = list.into_iter().flat_map(|it| it.split(','));
    let listed = listed.map(|it| it.split_once('=').unwrap_or((it, "")));
    let checked = jaas.chain(listed).map(|(name, value)| {
        let name = name.trim();
        let value = value.trim();
        // RFC 7628 allows no other characters, and reserves `auth` for the token.
        let is_name =
            !matches!(name, "" | "auth") && name.bytes().all(|it| it.is_ascii_alphabetic());
        let is_value = !value.is_empty() && value.bytes().all(|it| matches!(it, b' '..=b'~'));
        if is_name && is_value {
            return Ok((name.to_owned(), value.to_owned()));
        }
        Err(
            "write sasl.oauthbearer.extensions as NAME=VALUE,NAME=VALUE in ASCII; a name has only \
             letters, and is not auth"
                .to_owned(),
        )
    });
    checked.collect()
}
