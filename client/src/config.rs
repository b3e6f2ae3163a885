//! Client configuration: endpoints, timeouts and backoff.

use std::net::Ipv6Addr;
use std::path::PathBuf;
use std::time::Duration;

use http::uri::Authority;

use crate::credentials::Credentials;
use crate::error::Error;
use crate::trace::Injector;

/// The environment variable that holds the endpoint: `host:port` or a URL, or a comma-separated
/// list of them.
pub const ENDPOINT_ENV: &str = "HEADWATER_ENDPOINT";

/// The environment variable that holds the path of [`ClientConfig::ca_file`].
pub const CA_FILE_ENV: &str = "HEADWATER_CA_FILE";

/// The environment variable that holds the name of a user with a password.
pub const USER_ENV: &str = "HEADWATER_USER";

/// The environment variable that holds the path of a file with the user's password.
pub const PASSWORD_FILE_ENV: &str = "HEADWATER_PASSWORD_FILE";

/// The environment variable that holds the path of a file with a token.
pub const TOKEN_FILE_ENV: &str = "HEADWATER_TOKEN_FILE";

/// The environment variable that holds [`ClientConfig::rack`](ClientConfig#structfield.rack).
pub const RACK_ENV: &str = "HEADWATER_CLIENT_RACK";

/// The endpoint used if [`ENDPOINT_ENV`] is not set.
pub const ENDPOINT_DEFAULT: &str = "localhost:7650";

/// Port of an endpoint that does not specify one.
const PORT_DEFAULT: u16 = 7650;

/// Connection settings of a [`Client`](crate::Client).
///
/// Any broker can serve as the endpoint; the client discovers the others.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClientConfig {
    /// The bootstrap address, as `host:port`, `http://host:port` or, for TLS, `https://host:port`.
    /// The port defaults to 7650.
    ///
    /// In a comma-separated list, the first broker that responds is used to discover the others.
    /// Default: `HEADWATER_ENDPOINT`, or else `localhost:7650`.
    pub endpoint: String,
    /// A PEM file with the CAs to trust, in place of the operating system's. Setting it turns TLS
    /// on. It is read for each new connection. Default: none.
    pub ca_file: Option<PathBuf>,
    /// PEM files with a client certificate and its key. Setting them turns TLS on. They are read for
    /// each new connection. Default: none.
    pub client_certificate: Option<(PathBuf, PathBuf)>,
    /// A password or a token. Default: none.
    pub credentials: Option<Credentials>,
    /// Sends credentials in plain text to other machines, because a mesh encrypts the traffic.
    /// Default: false.
    pub tls_terminated_elsewhere: bool,
    /// Calls the one broker whose internal listener is the endpoint, with the cluster's secret as
    /// the token. That manages users and topics, but produces nothing. Default: false.
    pub internal_listener: bool,
    /// An identifier sent with every request, for the broker's logs. Default: `headwater-rust`.
    pub client_id: String,
    /// The client's rack or zone. If it is set, consumers read from an in-sync replica in the same
    /// rack, or from the leader if that rack has none. Producers use the rack only if they are
    /// [rack-aware](crate::ProducerConfig#structfield.rack_aware). Default: none.
    pub rack: Option<String>,
    /// Whether consumers also read the records of open and aborted transactions. Default: `false`.
    pub read_uncommitted: bool,
    /// Maximum time to establish a connection. Default: 10 s.
    pub connect_timeout: Duration,
    /// Maximum duration of a request. Also the maximum time a batch waits for its acknowledgement
    /// before the connection is closed. Default: 30 s.
    pub request_timeout: Duration,
    /// Time without a response after which a keepalive ping is sent. The connection is closed if
    /// the ping is not acknowledged within 5 s. Default: 5 s.
    pub keepalive_interval: Duration,
    /// Initial delay before reconnecting. It doubles with each failure and is jittered. Default: 50
    /// ms.
    pub backoff_initial: Duration,
    /// Maximum delay before reconnecting. Default: 2 s.
    pub backoff_max: Duration,
    pub(crate) trace_injector: Option<Injector>,
}

impl ClientConfig {
    /// Creates a configuration with default settings for `endpoint`: `host:port` or a URL, or a
    /// comma-separated list of them.
    pub fn new(endpoint: impl Into<String>) -> ClientConfig {
        ClientConfig {
            endpoint: endpoint.into(),
            ca_file: None,
            client_certificate: None,
            credentials: None,
            tls_terminated_elsewhere: false,
            internal_listener: false,
            client_id: "headwater-rust".to_owned(),
            rack: None,
            read_uncommitted: false,
            connect_timeout: Duration::from_secs(10),
            request_timeout: Duration::from_secs(30),
            keepalive_interval: Duration::from_secs(5),
            backoff_initial: Duration::from_millis(50),
            backoff_max: Duration::from_secs(2),
            trace_injector: None,
        }
    }

    /// Creates a configuration with default settings and the endpoint from `HEADWATER_ENDPOINT`, or
    /// [`ENDPOINT_DEFAULT`] if that is unset or empty. `HEADWATER_CA_FILE` sets the CA file.
    /// `HEADWATER_USER` with `HEADWATER_PASSWORD_FILE`, or else `HEADWATER_TOKEN_FILE`, set the credentials.
    /// `HEADWATER_CLIENT_RACK` sets the rack.
    pub fn from_env() -> ClientConfig {
        let mut config = match std::env::var(ENDPOINT_ENV) {
            Ok(endpoint) if !endpoint.is_empty() => ClientConfig::new(endpoint),
            _ => ClientConfig::new(ENDPOINT_DEFAULT),
        };
        let variable = |name| std::env::var_os(name).filter(|it| !it.is_empty());
        config.ca_file = variable(CA_FILE_ENV).map(PathBuf::from);
        config.rack = variable(RACK_ENV).map(|it| it.to_string_lossy().into_owned());
        config.credentials = match (variable(USER_ENV), variable(PASSWORD_FILE_ENV)) {
            (None, None) => variable(TOKEN_FILE_ENV).map(Credentials::token_file),
            // With only one of the two, the login fails instead of being anonymous.
            (user, file) => Some(Credentials::password_file(
                user.unwrap_or_default().to_string_lossy(),
                file.unwrap_or_else(|| format!("${PASSWORD_FILE_ENV}").into()),
            )),
        };
        config
    }

    /// Turns TLS on, and trusts only the CAs in this PEM file.
    pub fn ca_file(mut self, path: impl Into<PathBuf>) -> ClientConfig {
        self.ca_file = Some(path.into());
        self
    }

    /// Turns TLS on, and logs in with the certificate and the key in these PEM files.
    pub fn client_certificate(
        mut self,
        cert_file: impl Into<PathBuf>,
        key_file: impl Into<PathBuf>,
    ) -> ClientConfig {
        self.client_certificate = Some((cert_file.into(), key_file.into()));
        self
    }

    /// Logs in with a password or a token.
    pub fn credentials(mut self, credentials: Credentials) -> ClientConfig {
        self.credentials = Some(credentials);
        self
    }

    /// Sets the client id that is sent with every request.
    pub fn client_id(mut self, client_id: impl Into<String>) -> ClientConfig {
        self.client_id = client_id.into();
        self
    }

    /// Sets the client's rack, so that consumers read from the nearest replica.
    pub fn rack(mut self, rack: impl Into<String>) -> ClientConfig {
        self.rack = Some(rack.into());
        self
    }

    /// Sets [`read_uncommitted`](ClientConfig#structfield.read_uncommitted).
    pub fn read_uncommitted(mut self, read_uncommitted: bool) -> ClientConfig {
        self.read_uncommitted = read_uncommitted;
        self
    }

    pub(crate) fn isolation(&self) -> i32 {
        use headwater_proto::v1::Isolation::{Committed, Uncommitted};
        if self.read_uncommitted {
            Uncommitted
        } else {
            Committed
        }
        .into()
    }

    /// Sets the maximum time to establish a connection.
    pub fn connect_timeout(mut self, timeout: Duration) -> ClientConfig {
        self.connect_timeout = timeout;
        self
    }

    /// Sets the maximum duration of a request.
    pub fn request_timeout(mut self, timeout: Duration) -> ClientConfig {
        self.request_timeout = timeout;
        self
    }

    /// Sets the initial and maximum delay between connection attempts.
    pub fn backoff(mut self, initial: Duration, max: Duration) -> ClientConfig {
        self.backoff_initial = initial;
        self.backoff_max = max;
        self
    }
}

impl Default for ClientConfig {
    fn default() -> ClientConfig {
        ClientConfig::from_env()
    }
}

impl ClientConfig {
    /// Returns the endpoint's first address as `host:port`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidConfig`] if any of the endpoint's addresses is invalid.
    pub fn address(&self) -> Result<String, Error> {
        Ok(self.addresses()?.swap_remove(0))
    }

    /// Returns all of the endpoint's addresses as `host:port`. The list is never empty.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidConfig`] if any address is invalid.
    pub fn addresses(&self) -> Result<Vec<String>, Error> {
        if self.uses_tls() && self.has_scheme("http") {
            return Err(Error::invalid_config(format!(
                "the endpoint {} has the scheme http, but a CA file or another address asks for \
                 TLS; write https",
                self.endpoint
            )));
        }
        self.endpoint.split(',').map(parse_address).collect()
    }

    /// Whether connections use TLS: a CA file or a certificate is set, or an address has the scheme `https`. That
    /// applies to all brokers, and never falls back to plain text.
    pub fn uses_tls(&self) -> bool {
        self.ca_file.is_some() || self.client_certificate.is_some() || self.has_scheme("https")
    }

    fn has_scheme(&self, scheme: &str) -> bool {
        let mut urls = self
            .endpoint
            .split(',')
            .filter_map(|it| it.split_once("://"));
        urls.any(|(other, _)| other.trim().eq_ignore_ascii_case(scheme))
    }

    /// Returns the same settings for a broker at `host:port`.
    pub(crate) fn for_broker(&self, address: &str) -> ClientConfig {
        let scheme = if self.uses_tls() { "https://" } else { "" };
        ClientConfig {
            endpoint: format!("{scheme}{address}"),
            ..self.clone()
        }
    }
}

/// Parses one address into `host:port`.
fn parse_address(endpoint: &str) -> Result<String, Error> {
    let endpoint = endpoint.trim();
    let address = match endpoint.split_once("://") {
        None => endpoint,
        Some((scheme, address)) if ["http", "https"].contains(&&*scheme.to_ascii_lowercase()) => {
            address
        }
        Some((scheme, _)) => {
            return Err(Error::invalid_config(format!(
                "the endpoint {endpoint} has the scheme {scheme}; only http and https are supported"
            )));
        }
    };
    let address = address.trim_end_matches('/');
    if address.is_empty() {
        return Err(Error::invalid_config(
            "the endpoint is empty; give host:port",
        ));
    }
    if address.parse::<Ipv6Addr>().is_ok() {
        return Ok(format!("[{address}]:{PORT_DEFAULT}"));
    }
    let authority = address
        .parse::<Authority>()
        .ok()
        .filter(|it| !it.host().is_empty() && !it.as_str().contains('@'));
    let port = authority
        .as_ref()
        .map(|it| (it.as_str() == it.host(), it.port_u16()));
    match port {
        Some((true, _)) => Ok(format!("{address}:{PORT_DEFAULT}")),
        Some((false, Some(1..))) => Ok(address.to_owned()),
        _ => Err(Error::invalid_config(format!(
            "the endpoint {endpoint} is not host:port with a port from 1 to 65535"
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoint_without_a_port_uses_the_default_port() {
        let cases = [
            ("localhost", "localhost:7650"),
            ("http://localhost", "localhost:7650"),
            ("HTTP://broker.shop.svc/", "broker.shop.svc:7650"),
            (" 10.0.0.7:80 ", "10.0.0.7:80"),
            ("::1", "[::1]:7650"),
            ("[::1]", "[::1]:7650"),
            ("http://[::1]:9000/", "[::1]:9000"),
        ];
        for (endpoint, address) in cases {
            let got = ClientConfig::new(endpoint).address();
            assert_eq!(got.expect(endpoint), address, "{endpoint}");
        }
    }

    #[test]
    fn invalid_endpoint_is_rejected_with_a_reason() {
        let cases = [
            ("", "empty"),
            ("http://", "empty"),
            ("localhost:", "from 1 to 65535"),
            ("localhost:0", "from 1 to 65535"),
            ("localhost:99999", "from 1 to 65535"),
            (":7650", "host:port"),
            ("me@localhost:7650", "host:port"),
            ("localhost:7650/path", "host:port"),
            ("grpc://localhost:7650", "only http and https are supported"),
            ("https://a,http://b", "write https"),
            ("localhost:7650,", "empty"),
            ("localhost:7650,localhost:0", "localhost:0 is not"),
        ];
        for (endpoint, part) in cases {
            let error = ClientConfig::new(endpoint).address().expect_err(endpoint);
            assert!(error.to_string().contains(part), "{endpoint}: {error}");
        }
    }

    #[test]
    fn tls_applies_to_discovered_brokers() {
        let with_ca = ClientConfig::new("a").ca_file("ca.crt");
        for config in [ClientConfig::new("a, HTTPS://b"), with_ca] {
            let discovered = config.for_broker("c:1");
            assert!(config.uses_tls() && discovered.uses_tls());
            assert_eq!(discovered.address().expect("it is valid"), "c:1");
        }
        assert!(!ClientConfig::new("http://a").for_broker("c:1").uses_tls());
        let contradiction = ClientConfig::new("http://a").ca_file("ca.crt");
        assert!(contradiction.addresses().is_err());
    }

    #[test]
    fn addresses_are_comma_separated() {
        let config = ClientConfig::new("a, http://b:9000/,::1");
        let addresses = config.addresses().expect("all are addresses");
        assert_eq!(addresses, ["a:7650", "b:9000", "[::1]:7650"]);
        assert_eq!(config.address().expect("there is one"), "a:7650");
    }
}
