//! TLS on the listeners, and the reload of its files.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use headwater_proto::internal::v1::GetBrokerRequest;
use headwater_proto::internal::v1::broker_service_client::BrokerServiceClient;
use headwater_tls::{Authority, Connector, TlsError};
use headwater_wait::{Wait, observe};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;

const DAY: Duration = Duration::from_secs(86_400);
const WAIT: Wait = Wait::seconds(30).every_ms(10);

/// A CA, and the files of a broker.
struct Files {
    dir: TempDir,
    authority: Authority,
}

impl Files {
    fn new() -> Files {
        let (authority, ca) = Authority::generate(SystemTime::now() - 400 * DAY).unwrap();
        let dir = tempfile::tempdir().unwrap();
        let files = Files { dir, authority };
        files.write("ca.crt", &ca.certificate);
        files.write("secret", &"7".repeat(64));
        files.issue("127.0.0.1", 0);
        files
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).to_str().unwrap().to_owned()
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path("new"), text).unwrap();
        std::fs::rename(self.path("new"), self.path(name)).unwrap();
    }

    /// Replaces the certificate with one that is valid for a year and has this age.
    fn issue(&self, host: &str, age_days: u32) {
        let issued = SystemTime::now() - age_days * DAY;
        let files = self.authority.issue(&[host.to_owned()], issued, 365 * DAY);
        let files = files.unwrap();
        self.write("tls.pem", &(files.certificate + &files.key));
    }

    fn settings(&self, dir: &Path, internal: &str) -> Settings {
        let [pem, ca, secret] = ["tls.pem", "ca.crt", "secret"].map(|it| self.path(it));
        let values = [
            ("tls.cert_file", &*pem),
            ("tls.key_file", &*pem),
            ("tls.ca_file", &*ca),
            ("internal.secret_file", &*secret),
            ("internal.tls", internal),
            ("listen.internal", "127.0.0.1:0"),
            ("listen.kafka", "127.0.0.1:0"),
        ];
        let mut settings = broker_settings(dir, &values).unwrap();
        settings.tls.as_mut().unwrap().reload_interval = Duration::from_millis(10);
        settings
    }

    async fn start(&self, internal: &str) -> Harness {
        let dir = tempfile::tempdir().unwrap();
        let broker = headwater_broker::start(self.settings(dir.path(), internal)).await;
        Harness::connect(dir, broker.unwrap()).await
    }

    fn connector(&self) -> Connector {
        Connector::new(Some(self.path("ca.crt").as_ref())).unwrap()
    }

    async fn handshake(&self, address: SocketAddr, host: &str) -> Result<(), TlsError> {
        let (connector, tcp) = (self.connector(), TcpStream::connect(address).await.unwrap());
        connector.connect(&format!("{host}:1"), tcp).await.map(drop)
    }

    /// Returns a channel with a single TLS connection, which fails instead of reconnecting.
    async fn channel(&self, address: SocketAddr) -> Channel {
        let (connector, tcp) = (self.connector(), TcpStream::connect(address).await.unwrap());
        let mut stream = connector.connect("127.0.0.1:1", tcp).await.ok();
        let once = tower::service_fn(move |_| {
            std::future::ready(stream.take().map(TokioIo::new).ok_or("it was closed"))
        });
        let endpoint = Channel::from_static("http://unused");
        endpoint.connect_with_connector(once).await.unwrap()
    }
}

async fn await_finding(harness: &Harness, expected: Option<&str>) {
    WAIT.until("the TLS finding", async || {
        let findings = harness.broker.facade().all_findings().into_iter();
        let tls = findings.filter(|it| it.reason.name().starts_with("TLS_"));
        let text: String = tls.map(|it| format!("{it:?}")).collect();
        observe(text, |text| {
            expected.map_or(text.is_empty(), |part| text.contains(part))
        })
    })
    .await;
}

#[tokio::test]
async fn the_client_port_serves_tls_and_plain_text() {
    let files = Files::new();
    let mut harness = files.start("accept").await;
    let address = harness.broker.client_address();
    harness.create("t", 1).await;
    harness.producer = ProducerServiceClient::new(files.channel(address).await);
    harness.produce("t", 0, &[&"a".repeat(900_000)]).await;

    // An SDK with several addresses waits for the server's SETTINGS frame before it sends.
    let mut head = [0; 4];
    let mut silent = TcpStream::connect(address).await.unwrap();
    silent.read_exact(&mut head).await.unwrap();
    assert_eq!(head[3], 4);
}

#[tokio::test]
async fn the_kafka_port_serves_tls_beside_stalled_and_broken_handshakes() {
    let files = Files::new();
    let harness = files.start("accept").await;
    let address = harness.broker.kafka_address().unwrap();
    let mut stalled = TcpStream::connect(address).await.unwrap();
    stalled.write_all(&[0x16, 3, 1]).await.unwrap();
    let mut broken = TcpStream::connect(address).await.unwrap();
    broken.write_all(&[0x16; 100]).await.unwrap();
    harness
        .await_samples(&["tls_handshakes_failed_total 1"])
        .await;

    let (connector, tcp) = (files.connector(), TcpStream::connect(address).await);
    let stream = connector.connect("127.0.0.1:1", tcp.unwrap()).await;
    let mut stream = stream.unwrap();
    let api_versions = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 77, 255, 255];
    stream.write_all(&api_versions.repeat(2)).await.unwrap();
    for _ in 0..2 {
        let mut response = vec![0; stream.read_u32().await.unwrap() as usize];
        stream.read_exact(&mut response).await.unwrap();
        assert_eq!(response[..6], [0, 0, 0, 77, 0, 0]);
    }
}

#[tokio::test]
async fn a_new_certificate_takes_effect_and_a_bad_one_does_not() {
    let files = Files::new();
    let harness = files.start("accept").await;
    let address = harness.broker.client_address();
    let mut open = ClusterServiceClient::new(files.channel(address).await);
    files.issue("renewed.example.com", 340);
    await_finding(&harness, Some("TlsCertificateExpiring")).await;
    let old_name = files.handshake(address, "127.0.0.1").await;
    assert!(matches!(old_name, Err(TlsError::HostName(_))));

    files.write("tls.pem", "oops");
    await_finding(&harness, Some("tls.pem: has no BEGIN CERTIFICATE")).await;
    files.issue("expired.example.com", 366);
    await_finding(&harness, Some("tls.pem has expired")).await;
    assert_eq!(
        files.handshake(address, "renewed.example.com").await,
        Ok(())
    );

    files.issue("127.0.0.1", 0);
    await_finding(&harness, None).await;
    assert_eq!(files.handshake(address, "127.0.0.1").await, Ok(()));
    open.get_cluster(v1::GetClusterRequest {}).await.unwrap();
}

#[tokio::test]
async fn a_certificate_that_other_brokers_would_reject_is_not_used() {
    let files = Files::new();
    let harness = files.start("prefer").await;
    files.issue("other.example.com", 0);
    await_finding(&harness, Some("would reject tls.cert_file at 127.0.0.1")).await;
    let address = harness.broker.internal_address().unwrap();
    assert_eq!(files.handshake(address, "127.0.0.1").await, Ok(()));

    let dir = tempfile::tempdir().unwrap();
    let started = headwater_broker::start(files.settings(dir.path(), "prefer")).await;
    let error = format!("{:#}", started.err().unwrap());
    assert!(error.contains("other.example.com"), "{error}");
}

#[tokio::test]
async fn only_require_rejects_plain_text_on_the_internal_port() {
    let files = Files::new();
    let reason = async |channel: Channel| {
        let mut client = BrokerServiceClient::new(channel);
        let status = client
            .get_broker(GetBrokerRequest::default())
            .await
            .unwrap_err();
        status.get_details_error_info().unwrap().reason
    };
    for (mode, expected) in [("prefer", "SECRET_WRONG"), ("require", "TLS_REQUIRED")] {
        let harness = files.start(mode).await;
        let address = harness.broker.internal_address().unwrap();
        let plain = Channel::from_shared(format!("http://{address}")).unwrap();
        assert_eq!(reason(plain.connect_lazy()).await, expected);
        assert_eq!(reason(files.channel(address).await).await, "SECRET_WRONG");
    }
}
