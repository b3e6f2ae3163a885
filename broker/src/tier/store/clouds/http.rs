//! The HTTP client for all cloud stores. It is built here because opendal panics if it cannot build
//! its default client.

use std::time::Duration;

use anyhow::Context as _;
use opendal::HttpTransporter;
use opendal_http_transport_reqwest::ReqwestTransport;

/// A server that does not accept a connection within this time is considered down.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Builds the HTTP transport. With `needs_tls`, servers are verified against the system's root
/// certificates. If the system has none, as in a container image that holds only our binaries,
/// Mozilla's are used.
pub(super) fn transport(needs_tls: bool) -> anyhow::Result<HttpTransporter> {
    // Fails harmlessly if the process has already installed a provider.
    drop(rustls::crypto::ring::default_provider().install_default());
    let client = if needs_tls {
        builder().build().or_else(|error| {
            tracing::info!(%error, "no system root certificates found; using Mozilla's");
            builder().tls_certs_only(mozilla_roots()).build()
        })
    } else {
        builder().tls_certs_only([]).build()
    };
    let client = client.context("tier.url: cannot set up TLS")?;
    Ok(HttpTransporter::new(ReqwestTransport::new(client)))
}

fn mozilla_roots() -> impl Iterator<Item = reqwest::Certificate> {
    webpki_root_certs::TLS_SERVER_ROOT_CERTS
        .iter()
        .filter_map(|der| reqwest::Certificate::from_der(der).ok())
}

fn builder() -> reqwest::ClientBuilder {
    reqwest::Client::builder()
        .connect_timeout(CONNECT_TIMEOUT)
        // A redirect could bypass the precondition of a conditional write.
        .redirect(reqwest::redirect::Policy::none())
        .user_agent(concat!("headwater/", env!("CARGO_PKG_VERSION")))
}
