//! The steps `tls` and `host name` of `headwater doctor`.

use std::net::SocketAddr;
use std::time::Instant;

use headwater_client::ClientConfig;
use headwater_tls::{Connector, TlsError};
use tokio::net::TcpStream;

use super::Report;
use crate::failure::Failure;

/// Reports two steps from one TLS handshake: the certificate chain, and then the host name. A
/// handshake checks them in that order. Returns `None` if either fails.
pub(super) async fn check(
    config: &ClientConfig,
    server: SocketAddr,
    report: &mut Report,
) -> Option<()> {
    let (started, address) = (Instant::now(), config.address().ok()?);
    let handshake = async {
        let connector = Connector::new(config.ca_file.as_deref())?;
        let tcp = TcpStream::connect(server).await;
        let tcp = tcp.map_err(|error| TlsError::Handshake(error.to_string()))?;
        connector.connect(&address, tcp).await.map(drop)
    };
    let timeout = config.connect_timeout;
    let timed_out = TlsError::Handshake(format!("no TLS handshake within {timeout:?}"));
    let result = tokio::time::timeout(timeout, handshake).await;
    let result = result.unwrap_or(Err(timed_out));
    let roots = match &config.ca_file {
        Some(path) => path.display().to_string(),
        None => "the operating system".to_owned(),
    };
    let failure = |error: &TlsError| Failure::new("no TLS connection").why(error.to_string());
    let chain = match &result {
        Ok(()) | Err(TlsError::HostName(_)) => Ok(((), format!("trusted through {roots}"))),
        Err(error) if error.to_string().contains("trusted CA") => Err(failure(error).fix(format!(
            "the trusted CAs are from {roots}; --ca-file FILE names others"
        ))),
        Err(error) => Err(failure(error)),
    };
    report.record_step("tls", started, chain)?;
    let name = result.map(|()| ((), format!("the certificate is valid for {address}")));
    report.record_step("host name", Instant::now(), name.map_err(|it| failure(&it)))
}
