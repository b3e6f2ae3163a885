//! Opens a connection to a broker: connects with TCP and TLS, negotiates API versions, logs in with
//! SASL, and requests the cluster's metadata.

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use headwater_kafka::ApiKey;
use headwater_kafka::messages::{ApiVersionsRequest, MetadataRequest, MetadataResponse};
use headwater_mirror::source::SourceError;
use headwater_tls::Stream;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;

use crate::call::FETCH_MIN;
use crate::config::SourceConfig;
use crate::connection::Connection;
use crate::error::{CallError, check_code, unavailable};
use crate::limits::{ADDRESSES_MAX, CONNECT_STAGGER, CONNECT_TIMEOUT};
use crate::sasl::{Credentials, Presentation};

/// The first two bytes of a TLS alert. A client without TLS reads them as the start of a response's
/// length.
const TLS_ALERT_PREFIX: usize = 0x1503;

/// Opens a connection. The returned metadata lists the brokers, but no topics.
pub(crate) async fn connect(
    config: &SourceConfig,
    credentials: &Credentials,
    address: &str,
) -> Result<(Connection, MetadataResponse), SourceError> {
    let mut presentation = None;
    if let Some(login) = &config.login {
        let result = credentials.present(login, address).await;
        presentation = Some(result.map_err(SourceError::Unavailable)?);
    }
    let problem = match timeout(CONNECT_TIMEOUT, open(config, presentation, address)).await {
        Ok(Ok(opened)) => return Ok(opened),
        Ok(Err(error @ CallError::Rejected(_))) => {
            credentials.distrust();
            error.to_string()
        }
        Ok(Err(CallError::TooLarge { bytes, .. })) if bytes >> 16 == TLS_ALERT_PREFIX => {
            "the listener requires TLS; set security.protocol to SSL or SASL_SSL".to_owned()
        }
        Ok(Err(error @ (CallError::Closed(_) | CallError::TooLarge { .. }))) => format!(
            "{error}; check that this is a Kafka listener, and that security.protocol and any \
             client certificate match it"
        ),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!(
            "connecting timed out after {CONNECT_TIMEOUT:?}; check the address and firewalls"
        ),
    };
    Err(SourceError::Unavailable(format!("{address}: {problem}")))
}

pub(crate) fn brokers_request() -> MetadataRequest {
    MetadataRequest {
        topics: Some(Vec::new()),
        allow_auto_topic_creation: false,
        ..Default::default()
    }
}

/// Returns the first attempt that succeeds. The next attempt starts whenever one fails or is slow,
/// as in Happy Eyeballs (RFC 8305).
pub(crate) async fn first_ok<T, E>(
    attempts: Vec<impl Future<Output = Result<T, E>>>,
) -> Result<T, Vec<E>> {
    let mut attempts = attempts.into_iter().take(ADDRESSES_MAX);
    let mut running = FuturesUnordered::new();
    let mut errors = Vec::new();
    loop {
        running.extend(attempts.next());
        match timeout(CONNECT_STAGGER, running.next()).await {
            Ok(Some(Ok(value))) => return Ok(value),
            Ok(Some(Err(error))) => errors.push(error),
            Ok(None) => return Err(errors),
            Err(_) => {}
        }
    }
}

async fn open(
    config: &SourceConfig,
    presentation: Option<Presentation<'_>>,
    address: &str,
) -> Result<(Connection, MetadataResponse), CallError> {
    let ips = lookup_host(address).await.map_err(unavailable)?;
    let attempts: Vec<_> = ips.map(TcpStream::connect).collect();
    let tcp = first_ok(attempts).await.map_err(|mut errors| {
        errors
            .pop()
            .map_or_else(|| unavailable("the name has no IP address"), unavailable)
    })?;
    tcp.set_nodelay(true).map_err(unavailable)?;
    let stream: Box<dyn Stream> = match &config.tls {
        Some(tls) => tls
            .connector
            .connect(address, tcp)
            .await
            .map_err(unavailable)?,
        None => Box::new(tcp),
    };
    let mut connection = Connection::new(address, stream);
    let versions = connection.handshake(ApiVersionsRequest::default()).await?;
    check_code(ApiKey::ApiVersions, versions.error_code)?;
    connection.versions = versions.api_keys;
    check_fetch_versions(&connection)?;
    if let Some((login, presentation)) = config.login.as_ref().zip(presentation) {
        let mechanism = login.mechanism();
        presentation.log_in(&mut connection, mechanism).await?;
    }
    let metadata = connection.handshake(brokers_request()).await?;
    Ok((connection, metadata))
}

/// Names the product behind a broker whose `Fetch` is too old.
fn check_fetch_versions(connection: &Connection) -> Result<(), CallError> {
    let offers = |versions| connection.version(ApiKey::Fetch, versions).is_some();
    if offers(FETCH_MIN..=i16::MAX) {
        return Ok(());
    }
    // Every Kafka before 4.0 offers version 0. Event Hubs offers 4 to 6.
    let remedy = if offers(0..=0) {
        "upgrade it to Kafka 2.3 or later"
    } else if offers(4..=6) && !offers(7..=i16::MAX) {
        "its versions are those of Azure Event Hubs, which is not supported as a source; move \
         the topics with MirrorMaker 2"
    } else {
        "it is not Apache Kafka, and a source needs the requests of Kafka 2.3; use a release that \
         has them, or move the topics with MirrorMaker 2"
    };
    Err(unavailable(format!(
        "the broker lacks version {FETCH_MIN} of Fetch; {remedy}"
    )))
}
