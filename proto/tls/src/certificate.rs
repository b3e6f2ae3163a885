//! A server's certificate chain and key.

use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{InconsistentKeys, ServerConfig};
use tokio_rustls::TlsAcceptor;
use x509_parser::certificate::X509Certificate;
use x509_parser::x509::X509Version;

use crate::{TlsError, pem, provider};

/// A certificate chain with its matching private key.
#[derive(Clone)]
pub struct ServerCertificate {
    pub(crate) key: Arc<CertifiedKey>,
    /// The validity period of the first certificate, in seconds since the Unix epoch.
    pub validity: RangeInclusive<i64>,
}

impl ServerCertificate {
    /// Reads both PEM files, which may be the same file. Blocking.
    pub fn read(cert_file: &Path, key_file: &Path) -> Result<ServerCertificate, TlsError> {
        let chain = pem::read_certificates(cert_file)?;
        let (_, leaf) = x509_parser::parse_x509_certificate(&chain[0])
            .map_err(|_| TlsError::file(cert_file, "has a malformed certificate"))?;
        if let Some(problem) = find_problem(&leaf) {
            let problem = format!("{problem}; `headwater tls generate` makes a usable one");
            return Err(TlsError::file(cert_file, problem));
        }
        let validity = leaf.validity();
        let validity = validity.not_before.timestamp()..=validity.not_after.timestamp();
        let key = CertifiedKey::from_der(chain, pem::read_key(key_file)?, &provider());
        let key = key.map_err(|error| {
            let problem = match error {
                rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => format!(
                    "is not the key of the first certificate in {}",
                    cert_file.display()
                ),
                error => format!(
                    "is unusable ({error}); use RSA with 2048 to 4096 bits, P-256, P-384 or Ed25519"
                ),
            };
            TlsError::file(key_file, problem)
        })?;
        Ok(ServerCertificate {
            key: Arc::new(key),
            validity,
        })
    }

    pub fn has_same_chain(&self, other: &ServerCertificate) -> bool {
        self.key.cert == other.key.cert
    }
}

/// Finds the results of short `openssl` recipes that the Rust SDK and other brokers would reject.
fn find_problem(leaf: &X509Certificate<'_>) -> Option<&'static str> {
    if leaf.version() != X509Version::V3 {
        Some("starts with a certificate that is not X.509 version 3")
    } else if leaf.is_ca() {
        Some("starts with a CA certificate, but the server's own must come first")
    } else if !matches!(leaf.subject_alternative_name(), Ok(Some(_))) {
        Some("starts with a certificate that has no subject alternative names")
    } else {
        None
    }
}

/// Returns an acceptor that calls `certificate` for each handshake. Without `protocols`, it ignores
/// a client's ALPN offer.
pub fn acceptor(
    certificate: impl Fn() -> ServerCertificate + Send + Sync + 'static,
    protocols: &[&[u8]],
) -> TlsAcceptor {
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions")
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(Resolver(Box::new(certificate))));
    config.alpn_protocols = protocols.iter().map(|it| it.to_vec()).collect();
    Arc::new(config).into()
}

struct Resolver(Box<dyn Fn() -> ServerCertificate + Send + Sync>);

impl std::fmt::Debug for Resolver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Resolver").finish_non_exhaustive()
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.0().key)
    }
}
