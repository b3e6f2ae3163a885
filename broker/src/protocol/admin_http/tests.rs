use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use prometheus_client::registry::Registry;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::{HttpState, Readiness, serve};
use crate::runtime::limits::{HTTP_CONNECTION_TIMEOUT, HTTP_CONNECTIONS_MAX};
use crate::runtime::metrics::Metrics;

struct Server {
    address: SocketAddr,
    readiness: watch::Sender<Readiness>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

async fn start() -> Server {
    start_with_timeout(HTTP_CONNECTION_TIMEOUT).await
}

async fn start_with_timeout(connection_timeout: Duration) -> Server {
    let mut registry = Registry::default();
    Metrics::register(&mut registry);
    let (readiness, watched) = watch::channel(Readiness::NotReady("opening logs".to_owned()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let state = HttpState {
        registry: Arc::new(registry),
        readiness: watched,
        metrics_gate: None,
    };
    let (stop, stopped) = oneshot::channel();
    let stopped = async { stopped.await.unwrap() };
    let task = tokio::spawn(serve(
        listener,
        None,
        state,
        HTTP_CONNECTIONS_MAX,
        connection_timeout,
        stopped,
    ));
    Server {
        address,
        readiness,
        stop,
        task,
    }
}

/// Returns the status code and body.
async fn get(server: &Server, path: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(server.address).await.unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    (
        head.split(' ').nth(1).unwrap().parse().unwrap(),
        body.to_owned(),
    )
}

#[tokio::test]
async fn readyz_follows_the_readiness_and_livez_does_not() {
    let server = start().await;
    assert_eq!(
        get(&server, "/readyz").await,
        (503, "opening logs\n".to_owned())
    );
    assert_eq!(get(&server, "/livez").await, (200, "ok\n".to_owned()));
    server.readiness.send_replace(Readiness::Ready);
    assert_eq!(get(&server, "/readyz").await, (200, "ready\n".to_owned()));
    server
        .readiness
        .send_replace(Readiness::NotReady("stopping".to_owned()));
    assert_eq!(
        get(&server, "/readyz").await,
        (503, "stopping\n".to_owned())
    );
    assert_eq!(get(&server, "/livez").await, (200, "ok\n".to_owned()));
}

#[tokio::test]
async fn metrics_and_version_are_served_and_other_paths_are_not() {
    let server = start().await;
    let (status, text) = get(&server, "/metrics").await;
    assert_eq!(status, 200);
    assert!(
        text.contains("headwater_produced_records_total 0\n"),
        "{text}"
    );
    assert!(text.ends_with("# EOF\n"));
    let version = format!("{{\"version\":\"{}\"}}\n", env!("CARGO_PKG_VERSION"));
    assert_eq!(get(&server, "/version").await, (200, version));
    assert_eq!(get(&server, "/").await.0, 404);
}

#[tokio::test]
async fn a_stalled_client_does_not_delay_shutdown() {
    let server = start_with_timeout(Duration::MAX).await;
    let mut stalled = TcpStream::connect(server.address).await.unwrap();
    stalled.write_all(b"GET /metr").await.unwrap();
    // Connections are accepted in order, so a response on a later one proves that the stalled one
    // was accepted.
    get(&server, "/livez").await;
    server.stop.send(()).unwrap();
    let stopped = tokio::time::timeout(Duration::from_secs(60), server.task).await;
    stopped.expect("it does not wait for the client").unwrap();
}

#[tokio::test]
async fn idle_connections_do_not_lock_out_a_probe() {
    let server = start().await;
    let mut idle = Vec::new();
    for _ in 0..HTTP_CONNECTIONS_MAX + 10 {
        idle.push(TcpStream::connect(server.address).await.unwrap());
    }
    assert_eq!(get(&server, "/livez").await.0, 200);
    assert_eq!(idle[0].read(&mut [0]).await.unwrap(), 0);
    let still_open = idle[20].try_read(&mut [0]).unwrap_err();
    assert_eq!(still_open.kind(), std::io::ErrorKind::WouldBlock);
}

#[tokio::test]
async fn an_idle_connection_is_closed() {
    let server = start_with_timeout(Duration::from_millis(10)).await;
    let mut idle = TcpStream::connect(server.address).await.unwrap();
    assert_eq!(idle.read(&mut [0]).await.unwrap(), 0);
}
