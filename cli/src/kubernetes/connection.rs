//! One connection to a port of a pod, through a tunnel of the API server.

use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use k8s_openapi::api::core::v1::Pod;
use kube::api::Portforwarder;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy, split};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::{ApiError, Kubernetes};
use crate::failure::{Failure, Outcome};

/// Timeout for opening a tunnel, and for a broker's first bytes. A pod on a lost node never
/// responds.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time allowed for in-flight bytes after one side has closed.
const LINGER: Duration = Duration::from_secs(1);

const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// A bidirectional byte stream.
pub(crate) trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// A connection to a pod. Dropping it closes the tunnel.
pub(crate) struct PodConnection {
    /// The bytes to and from the port.
    pub(crate) stream: Box<dyn Duplex>,
    pod: String,
    /// The kubelet's error message, if it sends one.
    error: BoxFuture<'static, Option<String>>,
    tunnel: Portforwarder,
}

impl PodConnection {
    /// Opens a tunnel. This succeeds even if nothing listens on the port.
    pub(crate) async fn open(
        kubernetes: &Kubernetes,
        namespace: &str,
        pod: &str,
        port: u16,
    ) -> Result<PodConnection, ApiError> {
        let action = format!("open a tunnel to pod {pod}");
        let (api, ports) = (kubernetes.api::<Pod>(Some(namespace)), [port]);
        let opening = kubernetes.call(&action, api.portforward(pod, &ports));
        let timed_out = |_| Failure::new(format!("cannot {action}")).why(no_response());
        let mut tunnel = timeout(RESPONSE_TIMEOUT, opening)
            .await
            .map_err(timed_out)??;
        let stream = tunnel.take_stream(port).expect("the tunnel has this port");
        let error = tunnel.take_error(port).expect("the tunnel has this port");
        Ok(PodConnection {
            stream: Box::new(stream),
            pod: pod.to_owned(),
            error: error.fuse().boxed(),
            tunnel,
        })
    }

    /// Checks that a broker responds on its gRPC port. A broker that offers TLS sends nothing until
    /// the client does. So the probe must write to the connection, which cannot be used afterwards.
    pub(super) async fn probe_broker(mut self) -> Outcome {
        // Ignore a write error. If the tunnel is closed, the read reports that with a better
        // message.
        let _ = self.stream.write_all(HTTP2_PREFACE).await;
        let why = tokio::select! {
            biased;
            Some(why) = &mut self.error => why.trim().to_owned(),
            first = timeout(RESPONSE_TIMEOUT, self.stream.read_u8()) => match first {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(_)) => "the connection was closed".to_owned(),
                Err(_) => no_response(),
            },
        };
        Err(Failure::new(format!("cannot reach the broker in pod {}", self.pod)).why(why))
    }

    /// Copies bytes both ways until one side ends.
    pub(super) async fn relay(mut self, local: TcpStream) -> Result<(), String> {
        let (mut from_pod, mut to_pod) = split(&mut self.stream);
        let (mut from_local, mut to_local) = local.into_split();
        let copy_to_pod = async {
            // On EOF or error alike, this direction is finished.
            let _ = copy(&mut from_local, &mut to_pod).await;
            let _ = to_pod.shutdown().await;
        };
        let copy_from_pod = copy(&mut from_pod, &mut to_local);
        tokio::pin!(copy_to_pod, copy_from_pod);
        let outcome = tokio::select! {
            _ = &mut copy_from_pod => return Ok(()),
            () = &mut copy_to_pod => Ok(()),
            Some(why) = &mut self.error => Err(why.trim().to_owned()),
        };
        let _ = timeout(LINGER, &mut copy_from_pod).await;
        outcome
    }
}

impl Drop for PodConnection {
    fn drop(&mut self) {
        self.tunnel.abort();
    }
}

fn no_response() -> String {
    format!("no answer within {RESPONSE_TIMEOUT:?}")
}
