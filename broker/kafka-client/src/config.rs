//! Parses the properties file that says how to connect to a mirror's source cluster
//! (`docs/reference/mirror-sources.md`).

mod login;
mod msk_iam;
mod oauth;
mod properties;
mod tls;

use std::fs::File;
use std::io::{self, Read as _};
use std::net::Ipv6Addr;
use std::path::{Path, PathBuf};

pub use self::login::{Login, Password};
pub use self::msk_iam::MskIam;
pub use self::oauth::OAuth;
use self::properties::Properties;
pub use self::tls::Tls;
use crate::limits::CONFIG_BYTES_MAX;

/// The addresses and the credentials of a source.
pub struct SourceConfig {
    /// Each is `host:port`. Never empty.
    pub bootstrap_servers: Vec<String>,
    pub tls: Option<Tls>,
    pub login: Option<Login>,
}

/// The error for a properties file that cannot be used. Its message names keys, but never quotes a
/// secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {problem}", path.display())]
pub struct ConfigError {
    path: PathBuf,
    problem: String,
}

impl SourceConfig {
    /// Reads a properties file, and the PEM files that it names. Blocking.
    pub fn read(path: &Path) -> Result<SourceConfig, ConfigError> {
        read_file(path)
            .map_err(|error| error.to_string())
            .and_then(|bytes| SourceConfig::parse(&bytes, path.parent().unwrap_or(path)))
            .map_err(|problem| ConfigError {
                path: path.to_owned(),
                problem,
            })
    }

    pub(crate) fn parse(bytes: &[u8], directory: &Path) -> Result<SourceConfig, String> {
        let properties = Properties::parse(bytes)?;
        let protocol = properties.get("security.protocol");
        // TLS or SASL keys without `security.protocol` are an error. A forgotten protocol must not
        // lead to a connection without encryption.
        let has_security = properties.has_prefix("ssl.") || properties.has_prefix("sasl.");
        let (has_tls, has_login) = match protocol.map(str::to_ascii_uppercase).as_deref() {
            None if !has_security => (false, false),
            Some("PLAINTEXT") => (false, false),
            Some("SSL") => (true, false),
            Some("SASL_PLAINTEXT") => (false, true),
            Some("SASL_SSL") => (true, true),
            _ => {
                let protocols = "SASL_SSL, SSL, SASL_PLAINTEXT or PLAINTEXT";
                return Err(format!("set security.protocol to {protocols}"));
            }
        };
        let bootstrap_servers = bootstrap_servers(&properties)?;
        let login = has_login.then(|| Login::read(&properties, directory));
        let login = login.transpose()?;
        if matches!(login, Some(Login::MskIam(_))) && !has_tls {
            return Err("MSK's IAM login needs TLS; set security.protocol=SASL_SSL".into());
        }
        Ok(SourceConfig {
            bootstrap_servers,
            login,
            tls: has_tls
                .then(|| Tls::read(&properties, directory))
                .transpose()?,
        })
    }
}

fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    if !path.metadata()?.is_file() {
        return Err(io::Error::other(
            "must be a regular file, because each connection reads it",
        ));
    }
    let mut bytes = Vec::new();
    File::open(path)?
        .take(CONFIG_BYTES_MAX + 1)
        .read_to_end(&mut bytes)?;
    if bytes.len() as u64 > CONFIG_BYTES_MAX {
        return Err(io::Error::other(
            "is larger than 1 MiB; move PEM text into files",
        ));
    }
    Ok(bytes)
}

fn bootstrap_servers(properties: &Properties) -> Result<Vec<String>, String> {
    let list = properties.get("bootstrap.servers").unwrap_or_default();
    let entries = list.split(',').map(str::trim).filter(|it| !it.is_empty());
    let servers = entries.zip(1..).map(|(entry, number)| {
        // Kafka's clients ignore a prefix such as `SSL://`, so we do too.
        let entry = entry.split_once("://").map_or(entry, |(_, rest)| rest);
        entry
            .rsplit_once(':')
            .and_then(|(host, port)| address(host, port.parse().ok()?))
            .ok_or_else(|| format!("bootstrap.servers: write entry {number} as HOST:PORT"))
    });
    let servers: Vec<String> = servers.collect::<Result<_, _>>()?;
    if servers.is_empty() {
        return Err("add a line bootstrap.servers=HOST:PORT".into());
    }
    Ok(servers)
}

/// Returns the host of a `host:port`.
pub(crate) fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

/// Returns `host:port` if both are valid. The result is safe to print.
pub(crate) fn address(host: &str, port: i32) -> Option<String> {
    let port = u16::try_from(port).ok().filter(|it| *it > 0)?;
    if let Ok(ip) = host.trim_matches(['[', ']']).parse::<Ipv6Addr>() {
        return Some(format!("[{ip}]:{port}"));
    }
    let is_valid = |it: u8| it.is_ascii_alphanumeric() || b".-_".contains(&it);
    ((1..=255).contains(&host.len()) && host.bytes().all(is_valid))
        .then(|| format!("{host}:{port}"))
}
