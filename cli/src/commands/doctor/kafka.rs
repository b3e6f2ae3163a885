//! Recognises a Kafka listener that was given in place of the gRPC one.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::Check;

/// ApiVersions v0, which needs no login: length, API key, version, correlation id and a null client id.
const REQUEST: &[u8] = b"\0\0\0\x0a\0\x12\0\0hwdr\xff\xff";

/// A check may have failed because `server` is a Kafka listener and not a gRPC one. If it responds
/// to a Kafka request, this replaces the check's detail and remedy to say so.
pub(super) async fn explain(check: &mut Check, server: SocketAddr, timeout: Duration) {
    let probe = async {
        let mut stream = TcpStream::connect(server).await?;
        let mut response = [0; 8];
        stream.write_all(REQUEST).await?;
        stream.read_exact(&mut response).await?;
        std::io::Result::Ok(response[4..] == REQUEST[8..12])
    };
    if matches!(tokio::time::timeout(timeout, probe).await, Ok(Ok(true))) {
        check.detail = format!("{server} is a port for Kafka clients, and `headwater` uses gRPC");
        check.remedy = Some(
            "give --endpoint the port of the broker's listen.client, 7650 by default".to_owned(),
        );
    }
}
