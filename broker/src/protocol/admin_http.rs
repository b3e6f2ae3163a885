//! HTTP endpoints for monitoring: metrics, liveness, readiness and version.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Router};
use futures::StreamExt as _;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::timeout;

use crate::facade::Broker;
use crate::facade::authorization_header::log_in;
use crate::runtime::auth::{Action, ClientInfo, Resource};
use crate::runtime::lifecycle::Readiness;
use crate::runtime::net::{Admission, Connection, ConnectionLimit, Incoming, TlsOffer};

/// Grace period for in-flight scrapes at shutdown.
const STOP_GRACE: Duration = Duration::from_secs(1);

/// The broker that checks the logins of `/metrics`, once it serves.
pub type MetricsGate = Arc<OnceLock<Weak<Broker>>>;

/// State shared by the HTTP handlers.
#[derive(Clone, Debug)]
pub struct HttpState {
    pub registry: Arc<Registry>,
    /// Served at `/readyz`.
    pub readiness: watch::Receiver<Readiness>,
    /// `None` serves metrics without a login.
    pub metrics_gate: Option<MetricsGate>,
}

/// Serves until `stop` completes, then gives in-flight requests one more second.
pub(crate) async fn serve(
    listener: TcpListener,
    tls: Option<TlsOffer>,
    state: HttpState,
    connections_max: usize,
    connection_timeout: Duration,
    stop: impl Future<Output = ()>,
) {
    let app = Router::new()
        .route("/metrics", get(metrics))
        .route("/livez", get(|| async { "ok\n" }))
        .route("/readyz", get(readyz))
        .route("/version", get(version))
        .with_state(state);
    // The spare permit admits a connection while the oldest one is being closed.
    let connection_limit =
        ConnectionLimit::new(connections_max + 1, Default::default(), Default::default());
    let mut incoming = Incoming::new(listener, connection_limit, tls, Admission::Immediate);
    let mut connections = JoinSet::new();
    let mut oldest_first = VecDeque::new();
    tokio::pin!(stop);
    loop {
        tokio::select! {
            Some(Ok(connection)) = incoming.next(), if connections.len() <= connections_max => {
                let served = serve_connection(connection, app.clone(), connection_timeout);
                oldest_first.retain(|task: &AbortHandle| !task.is_finished());
                oldest_first.push_back(connections.spawn(served));
                // Closing the oldest connection keeps idle clients from locking out the probes.
                if oldest_first.len() > connections_max
                    && let Some(oldest) = oldest_first.pop_front()
                {
                    oldest.abort();
                }
            }
            Some(_) = connections.join_next() => {}
            () = &mut stop => break,
        }
    }
    drop(incoming);
    let finished = async { while connections.join_next().await.is_some() {} };
    drop(timeout(STOP_GRACE, finished).await);
}

/// Serves one request, and closes the connection after `lifetime` at the latest.
async fn serve_connection(connection: Connection, app: Router, lifetime: Duration) {
    let app = app.layer(Extension(ClientInfo {
        address: Some(connection.peer_address),
        protocol: "http",
        status: connection.status.clone(),
    }));
    let served = http1::Builder::new()
        .keep_alive(false)
        .serve_connection(TokioIo::new(connection), TowerToHyperService::new(app));
    if let Ok(Err(error)) = timeout(lifetime, served).await {
        tracing::debug!(%error, "an HTTP connection failed");
    }
}

async fn metrics(
    State(state): State<HttpState>,
    Extension(client): Extension<ClientInfo>,
    headers: HeaderMap,
) -> Response {
    if let Some(gate) = &state.metrics_gate
        && let Err((status, message)) = check_login(gate, client, &headers).await
    {
        let challenge = [(header::WWW_AUTHENTICATE, "Basic realm=\"headwater\"")];
        return (status, challenge, message + "\n").into_response();
    }
    let mut text = String::new();
    encode(&mut text, &state.registry).expect("writing to a string does not fail");
    let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    ([(header::CONTENT_TYPE, kind)], text).into_response()
}

async fn check_login(
    gate: &MetricsGate,
    client: ClientInfo,
    headers: &HeaderMap,
) -> Result<(), (StatusCode, String)> {
    let broker = gate.get().and_then(Weak::upgrade);
    let broker = broker.ok_or((
        StatusCode::SERVICE_UNAVAILABLE,
        "the broker is not serving".to_owned(),
    ))?;
    let principal = log_in(&broker, client, headers.get(header::AUTHORIZATION)).await;
    let principal = principal.map_err(|error| (StatusCode::UNAUTHORIZED, error.message()))?;
    if principal.identity().is_anonymous() {
        return Err((
            StatusCode::UNAUTHORIZED,
            "security.metrics_login is set; log in".to_owned(),
        ));
    }
    let allowed = broker.authorize(&principal, Action::Describe, Resource::Cluster);
    allowed.map_err(|error| (StatusCode::FORBIDDEN, error.message()))
}

async fn readyz(State(state): State<HttpState>) -> impl IntoResponse {
    match &*state.readiness.borrow() {
        Readiness::Ready => (StatusCode::OK, "ready\n".to_owned()),
        Readiness::NotReady(reason) => (StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")),
    }
}

async fn version() -> impl IntoResponse {
    let version = serde_json::json!({ "version": env!("CARGO_PKG_VERSION") });
    (
        [(header::CONTENT_TYPE, "application/json")],
        format!("{version}\n"),
    )
}
