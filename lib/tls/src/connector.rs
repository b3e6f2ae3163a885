//! The client side of a connection with TLS.

use std::path::Path;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::ServerName;
use rustls::sign::SingleCertAndKey;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::roots::PUBLIC_ROOTS;
use crate::{ALPN_HTTP2, Pem, TlsError, provider};

/// A connection with or without TLS.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Starts TLS on connections, and verifies the servers.
#[derive(Clone)]
pub struct Connector {
    connector: TlsConnector,
    #[cfg(feature = "server")]
    verifier: Arc<WebPkiServerVerifier>,
}

impl Connector {
    /// Trusts every certificate in `ca_file`, or else the operating system's roots, or else
    /// Mozilla's. Blocking.
    pub fn new(ca_file: Option<&Path>) -> Result<Connector, TlsError> {
        Connector::from_pem(ca_file.map(Pem::read).transpose()?.as_ref(), None)
    }

    /// Like `new`. `client` is a certificate chain and its key, for servers that request one.
    pub fn from_pem(ca: Option<&Pem>, client: Option<&(Pem, Pem)>) -> Result<Connector, TlsError> {
        let roots = ca.map_or_else(|| Ok(PUBLIC_ROOTS.clone()), Pem::roots)?;
        let verifier = WebPkiServerVerifier::builder_with_provider(roots, provider())
            .build()
            .map_err(|_| TlsError::NoRoots)?;
        let builder = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .expect("ring supports the default versions")
            .with_webpki_verifier(verifier.clone());
        let mut config = match client {
            Some((certificate, key)) => {
                let resolver = SingleCertAndKey::from(certificate.with_key(key)?);
                builder.with_client_cert_resolver(Arc::new(resolver))
            }
            None => builder.with_no_client_auth(),
        };
        config.alpn_protocols = vec![ALPN_HTTP2.to_vec()];
        Ok(Connector {
            connector: Arc::new(config).into(),
            #[cfg(feature = "server")]
            verifier,
        })
    }

    /// Stops offering HTTP/2, for connections that carry another protocol.
    pub fn without_alpn(mut self) -> Connector {
        let mut config = ClientConfig::clone(self.connector.config());
        config.alpn_protocols.clear();
        self.connector = Arc::new(config).into();
        self
    }

    /// Runs the handshake with the server at `address`, which is `host:port`.
    pub async fn connect(
        &self,
        address: &str,
        tcp: TcpStream,
    ) -> Result<Box<dyn Stream>, TlsError> {
        match self.connector.connect(server_name(address)?, tcp).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => Err(TlsError::from_handshake(&error)),
        }
    }

    /// Checks that a handshake would accept `certificate` from the server at `address`.
    #[cfg(feature = "server")]
    pub fn verify(
        &self,
        certificate: &crate::ServerCertificate,
        address: &str,
    ) -> Result<(), TlsError> {
        use rustls::client::danger::ServerCertVerifier as _;
        let chain = certificate.key.cert.split_first();
        let (leaf, intermediates) = chain.expect("a chain is never empty");
        let (name, now) = (server_name(address)?, rustls::pki_types::UnixTime::now());
        self.verifier
            .verify_server_cert(leaf, intermediates, &name, &[], now)
            .map(drop)
            .map_err(|error| TlsError::from_rustls(&error))
    }
}

fn server_name(address: &str) -> Result<ServerName<'static>, TlsError> {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let host = host.trim_start_matches('[').trim_end_matches(']');
    ServerName::try_from(host.to_owned())
        .map_err(|_| TlsError::Handshake(format!("{host} is neither a DNS name nor an IP address")))
}
