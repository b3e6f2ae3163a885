//! Opens a connection to a broker: connects with TCP and TLS, negotiates API versions, logs in with
//! SASL, and requests the cluster's metadata.

use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use headwater_auth::{AuthError, ScramClient};
use headwater_kafka::messages::{
    ApiVersionsRequest, MetadataRequest, MetadataResponse, SaslAuthenticateRequest,
    SaslHandshakeRequest,
};
use headwater_kafka::{ApiKey, ErrorCode};
use headwater_mirror::source::SourceError;
use headwater_tls::Stream;
use tokio::net::{TcpStream, lookup_host};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use crate::call::FETCH_MIN;
use crate::config::{Login, SourceConfig};
use crate::connection::Connection;
use crate::error::{CallError, check_code, quoted};
use crate::limits::{ADDRESSES_MAX, CONNECT_STAGGER, CONNECT_TIMEOUT};

/// The first two bytes of a TLS alert. A client without TLS reads them as the start of a response's
/// length.
const TLS_ALERT_PREFIX: usize = 0x1503;

/// Opens a connection. The returned metadata lists the brokers, but no topics.
pub(crate) async fn connect(
    config: &SourceConfig,
    address: &str,
) -> Result<(Connection, MetadataResponse), SourceError> {
    let problem = match timeout(CONNECT_TIMEOUT, open(config, address)).await {
        Ok(Ok(opened)) => return Ok(opened),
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

fn unavailable(problem: impl ToString) -> CallError {
    SourceError::Unavailable(problem.to_string()).into()
}

async fn open(
    config: &SourceConfig,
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
    if connection
        .version(ApiKey::Fetch, FETCH_MIN..=i16::MAX)
        .is_none()
    {
        return Err(unavailable(format!(
            "the broker lacks version {FETCH_MIN} of Fetch; upgrade it to Kafka 2.3 or later"
        )));
    }
    if let Some(login) = &config.login {
        log_in(&mut connection, login).await?;
    }
    let metadata = connection.handshake(brokers_request()).await?;
    Ok((connection, metadata))
}

async fn log_in(connection: &mut Connection, login: &Login) -> Result<(), CallError> {
    let name = login.mechanism();
    let mechanism = name.into();
    let offer = connection
        .handshake(SaslHandshakeRequest { mechanism })
        .await?;
    if offer.error_code != 0 {
        let offered: Vec<&str> = offer.mechanisms.iter().map(|it| &**it).collect();
        return Err(unavailable(format!(
            "the listener rejected {name} and offers [{}]; correct sasl.mechanism or security.protocol",
            quoted(&offered.join(", "))
        )));
    }
    let Some(mechanism) = login.scram else {
        let message = format!("\0{}\0{}", login.username, login.password);
        return authenticate(connection, message).await.map(drop);
    };
    let rejected = |error: AuthError| {
        unavailable(format!("the broker's {name} message was rejected: {error}"))
    };
    let nonce = Uuid::new_v4().simple().to_string();
    let client = ScramClient::new(mechanism, &login.username, &nonce);
    let challenge = authenticate(connection, client.message()).await?;
    let password = login.password.clone();
    let proof = spawn_blocking(move || client.prove(&password, &challenge)).await;
    let proof = proof.map_err(unavailable)?.map_err(rejected)?;
    let signature = authenticate(connection, proof.message().to_owned()).await?;
    proof.finish(&signature).map_err(rejected)
}

async fn authenticate(connection: &mut Connection, message: String) -> Result<Bytes, CallError> {
    let start = Instant::now();
    let auth_bytes = message.into();
    let response = connection
        .handshake(SaslAuthenticateRequest { auth_bytes })
        .await?;
    // The broker's own message is dropped, because it could repeat the credentials.
    if response.error_code == i16::from(ErrorCode::SaslAuthenticationFailed) {
        return Err(unavailable(
            "the login failed; check the user name, the password and sasl.mechanism",
        ));
    }
    check_code(ApiKey::SaslAuthenticate, response.error_code)?;
    if let Ok(lifetime_ms @ 1..) = u64::try_from(response.session_lifetime_ms) {
        connection.expiry = start.checked_add(Duration::from_millis(lifetime_ms / 5 * 4));
    }
    Ok(response.auth_bytes)
}
