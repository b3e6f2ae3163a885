//! Unary calls as JSON over HTTP/1.

use std::net::SocketAddr;

use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::Harness;

pub const PRODUCE: &str = "ProducerService/ProduceRecords";

/// Sends a request on a new connection. `headers` replace those with the same name.
pub async fn exchange(
    address: SocketAddr,
    method: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> (u16, Vec<u8>) {
    let length = body.len().to_string();
    let mut all = std::collections::BTreeMap::from([
        ("host", "localhost"),
        ("content-type", "application/json"),
        ("content-length", &length),
    ]);
    all.extend(headers.iter().copied());
    let headers: String = all
        .iter()
        .map(|(name, value)| format!("{name}: {value}\r\n"))
        .collect();
    // Use HTTP/1.0, so that the response is not chunked and simply ends when the connection closes.
    let head = format!("POST /headwater.v1.{method} HTTP/1.0\r\n{headers}\r\n");
    let mut stream = TcpStream::connect(address).await.unwrap();
    let mut response = Vec::new();
    stream
        .write_all(&[head.as_bytes(), body].concat())
        .await
        .unwrap();
    // Ignore a read error. The broker may reset a connection whose request it has not read
    // completely.
    drop(stream.read_to_end(&mut response).await);
    let start = response
        .windows(4)
        .position(|it| it == b"\r\n\r\n")
        .unwrap()
        + 4;
    let status = std::str::from_utf8(&response[9..12])
        .unwrap()
        .parse()
        .unwrap();
    (status, response.split_off(start))
}

/// Returns the HTTP status and the body.
pub async fn post(
    harness: &Harness,
    method: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> (u16, String) {
    let (status, body) = exchange(
        harness.broker.client_address(),
        method,
        headers,
        body.as_bytes(),
    )
    .await;
    (status, String::from_utf8(body).unwrap())
}

pub async fn call(harness: &Harness, method: &str, body: Value) -> Value {
    let (status, text) = post(harness, method, &[], &body.to_string()).await;
    assert_eq!(status, 200, "{text}");
    serde_json::from_str(&text).unwrap()
}
