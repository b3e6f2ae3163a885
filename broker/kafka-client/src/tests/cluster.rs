//! Two brokers whose responses a script can change.

use std::sync::Arc;

use headwater_core::ids::TopicId;
use headwater_kafka::{ApiKey, Request, RequestHeader, Response};
use headwater_mirror::source::{FetchRequest, Memory, SourcePartition};
use headwater_record::Offset;
use headwater_tls::{ClientAuthorities, ServerCertificate, Stream};
use parking_lot::Mutex;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;

use super::responses::{Session, TOPIC_ID};
use crate::{KafkaSource, Reserve};

pub(super) const PASSWORD: &str = "hunter2";

pub(super) struct Exchange {
    pub(super) node: usize,
    pub(super) header: RequestHeader,
    pub(super) request: Request,
    pub(super) response: Response,
    /// If set, these bytes are sent instead of the response.
    pub(super) raw: Option<Vec<u8>>,
    pub(super) closes: bool,
}

impl Exchange {
    pub(super) fn frame(&self) -> Vec<u8> {
        self.response.clone().write(&self.header).unwrap().concat()
    }
}

type Script = Box<dyn FnMut(&mut Exchange) + Send>;

pub(super) struct Cluster {
    pub(super) ports: [u16; 2],
    pub(super) directory: TempDir,
    pub(super) tls: Mutex<Option<(ServerCertificate, ClientAuthorities)>>,
    pub(super) reserved: Arc<Mutex<Vec<usize>>>,
    /// Notified when the script leaves a request without a response.
    pub(super) stalled: Notify,
    script: Mutex<Script>,
    headers: Mutex<Vec<RequestHeader>>,
}

impl Cluster {
    /// Runs until the runtime ends.
    pub(super) async fn start() -> (Arc<Cluster>, KafkaSource) {
        let listeners = [listen().await, listen().await];
        let cluster = Arc::new(Cluster {
            ports: listeners
                .each_ref()
                .map(|it| it.local_addr().unwrap().port()),
            directory: tempfile::tempdir().unwrap(),
            tls: Mutex::default(),
            reserved: Arc::default(),
            stalled: Notify::new(),
            script: Mutex::new(Box::new(|_| {})),
            headers: Mutex::default(),
        });
        for (node, listener) in listeners.into_iter().enumerate() {
            let cluster = cluster.clone();
            tokio::spawn(async move {
                while let Ok((tcp, _)) = listener.accept().await {
                    tokio::spawn(cluster.clone().serve(node, tcp));
                }
            });
        }
        cluster.configure("");
        let source = cluster.source(None);
        (cluster, source)
    }

    pub(super) fn configure(&self, lines: &str) {
        let text = format!("bootstrap.servers=127.0.0.1:{}\n{lines}", self.ports[0]);
        std::fs::write(self.directory.path().join("source"), text).unwrap();
    }

    pub(super) fn source(&self, cluster_id: Option<&str>) -> KafkaSource {
        let reserved = self.reserved.clone();
        let reserve: Reserve = Arc::new(move |bytes| {
            reserved.lock().push(bytes);
            Box::pin(async { Arc::new(()) as Memory })
        });
        let file = self.directory.path().join("source");
        KafkaSource::new(file, cluster_id.map(str::to_owned), reserve)
    }

    pub(super) fn script(&self, script: impl FnMut(&mut Exchange) + Send + 'static) {
        *self.script.lock() = Box::new(script);
    }

    /// Returns the version of each request so far.
    pub(super) fn versions(&self, api: ApiKey) -> Vec<i16> {
        let headers = self.headers.lock();
        headers
            .iter()
            .filter(|it| it.api == api)
            .map(|it| it.version)
            .collect()
    }

    async fn serve(self: Arc<Self>, node: usize, tcp: TcpStream) -> std::io::Result<()> {
        tcp.set_nodelay(true)?;
        let tls = self.tls.lock().clone();
        let mut stream: Box<dyn Stream> = match tls {
            Some((certificate, clients)) => {
                // Accept only the ALPN protocol `kafka`, so that a client that offers HTTP/2 fails
                // the handshake.
                let stream = certificate
                    .acceptor(Some(&clients), &[b"kafka"])
                    .accept(tcp)
                    .await?;
                if stream.get_ref().1.peer_certificates().is_none() {
                    return Ok(());
                }
                Box::new(stream)
            }
            None => Box::new(tcp),
        };
        let mut session = Session::new(node, self.ports);
        loop {
            let mut frame = vec![0; stream.read_u32().await? as usize];
            stream.read_exact(&mut frame).await?;
            let (header, request) = Request::read(frame.into()).unwrap();
            self.headers.lock().push(header.clone());
            let response = session.respond(request.clone());
            let mut exchange = Exchange {
                node,
                header,
                request,
                response,
                raw: None,
                closes: false,
            };
            self.script.lock()(&mut exchange);
            let bytes = exchange.raw.take().unwrap_or_else(|| exchange.frame());
            if bytes.is_empty() {
                self.stalled.notify_one();
            }
            stream.write_all(&bytes).await?;
            stream.flush().await?;
            if exchange.closes {
                return Ok(());
            }
        }
    }
}

pub(super) async fn listen() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").await.unwrap()
}

pub(super) fn partition(index: u32) -> SourcePartition {
    SourcePartition {
        topic: "orders".into(),
        topic_id: Some(TopicId(TOPIC_ID)),
        index,
    }
}

pub(super) fn fetch_request(indexes: &[u32]) -> FetchRequest {
    FetchRequest {
        partitions: indexes
            .iter()
            .map(|it| (partition(*it), Offset::ZERO))
            .collect(),
        wait_ms_max: 0,
        bytes_max: 1 << 20,
        partition_bytes_max: 1 << 20,
    }
}

/// A script that lowers the versions to those of Kafka 2.3.
pub(super) fn kafka_2_3(exchange: &mut Exchange) {
    use ApiKey::*;
    let versions = [
        (Fetch, 11),
        (ListOffsets, 5),
        (Metadata, 8),
        (OffsetFetch, 5),
        (FindCoordinator, 2),
        (DescribeGroups, 3),
        (ListGroups, 2),
        (DescribeAcls, 1),
        (DescribeConfigs, 2),
    ];
    if let Response::ApiVersions(response) = &mut exchange.response {
        response.api_keys.retain_mut(|offer| {
            let old = versions.iter().find(|it| it.0 as i16 == offer.api_key);
            old.inspect(|it| offer.max_version = it.1).is_some()
        });
    }
}
