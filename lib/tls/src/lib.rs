//! TLS for brokers and clients: PEM files, certificate checks, and errors that name a remedy.

#[cfg(feature = "server")]
mod certificate;
#[cfg(feature = "server")]
mod clients;
mod connector;
mod error;
#[cfg(feature = "server")]
mod generate;
mod pem;
mod roots;
#[cfg(feature = "server")]
mod subject;
#[cfg(test)]
mod tests;

#[cfg(feature = "server")]
pub use certificate::ServerCertificate;
#[cfg(feature = "server")]
pub use clients::{ClientAuthorities, ClientCertificate, certificate_rejection};
pub use connector::{Connector, Stream};
pub use error::TlsError;
#[cfg(feature = "server")]
pub use generate::{Authority, CertificateAndKey};
pub use pem::{Pem, fingerprint};
pub use roots::MOZILLA_ROOTS;

/// The ALPN id of HTTP/2, which gRPC clients insist on.
pub const ALPN_HTTP2: &[u8] = b"h2";

fn provider() -> std::sync::Arc<rustls::crypto::CryptoProvider> {
    rustls::crypto::ring::default_provider().into()
}
