//! A proxy that makes a broker's Kafka listener respond like another product's.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use headwater_kafka::messages::api_versions::ApiVersion;
use headwater_kafka::messages::describe_configs::DescribeConfigsResourceResult;
use headwater_kafka::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use headwater_kafka::{ApiKey, ErrorCode, Request, RequestHeader, Response};
use headwater_tls::{Authority, Pem, ServerCertificate, Stream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

/// Short enough that every connection logs in several times during a promotion.
const SESSION_LIFETIME: Duration = Duration::from_secs(4);
const DEFAULT_CONFIG: i8 = 5;

/// The differences between a product and Headwater.
#[derive(Default)]
pub(super) struct Product {
    /// Replaces the offered versions of these requests.
    pub(super) versions: &'static [(ApiKey, i16, i16)],
    pub(super) missing: &'static [ApiKey],
    /// If not empty, these are the only settings of each topic.
    pub(super) settings: &'static [(&'static str, &'static str)],
    /// A listener with a login also has TLS.
    pub(super) login: Option<Arc<dyn Login>>,
}

pub(super) trait Login: Send + Sync {
    fn mechanism(&self) -> &'static str;

    fn check(&self, message: &str) -> Verdict;
}

pub(super) struct Verdict {
    pub(super) is_accepted: bool,
    pub(super) code: ErrorCode,
    pub(super) reply: &'static str,
}

/// Runs servers on loopback, with a certificate of its own CA.
pub(super) struct Servers {
    runtime: Runtime,
    certificate: ServerCertificate,
    pub(super) ca: String,
}

impl Servers {
    pub(super) fn new() -> Servers {
        let now = SystemTime::now();
        let (authority, ca) = Authority::generate(now).unwrap();
        let day = Duration::from_secs(86_400);
        let issued = authority.issue(&["127.0.0.1".into()], now, day).unwrap();
        let pem = |text: &str| Pem::new("test", text.as_bytes()).unwrap();
        let certificate = ServerCertificate::new(&pem(&issued.certificate), &pem(&issued.key));
        Servers {
            runtime: Runtime::new().unwrap(),
            certificate: certificate.unwrap(),
            ca: ca.certificate,
        }
    }

    /// Passes each connection and the port to `serve`, and returns the address.
    pub(super) fn listen<F: Future<Output = io::Result<()>> + Send>(
        &self,
        has_tls: bool,
        serve: impl Fn(Box<dyn Stream>, u16) -> F + Clone + Send + 'static,
    ) -> String {
        let listener = self.runtime.block_on(TcpListener::bind("127.0.0.1:0"));
        let listener = listener.unwrap();
        let address = listener.local_addr().unwrap();
        let acceptor = self.certificate.acceptor(None, &[]);
        self.runtime.spawn(async move {
            while let Ok((tcp, _)) = listener.accept().await {
                let serve = serve.clone();
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    tcp.set_nodelay(true)?;
                    let stream: Box<dyn Stream> = if has_tls {
                        Box::new(acceptor.accept(tcp).await?)
                    } else {
                        Box::new(tcp)
                    };
                    let served = serve(stream, address.port());
                    served.await
                });
            }
        });
        address.to_string()
    }

    pub(super) fn proxy(&self, product: Product, broker: &str) -> String {
        let product = Arc::new(product);
        let broker = broker.to_owned();
        self.listen(product.login.is_some(), move |client, port| {
            product.clone().serve(client, port, broker.clone())
        })
    }
}

impl Product {
    async fn serve(
        self: Arc<Self>,
        mut client: Box<dyn Stream>,
        port: u16,
        broker: String,
    ) -> io::Result<()> {
        let mut broker = TcpStream::connect(broker).await?;
        broker.set_nodelay(true)?;
        let mut session_end = None;
        loop {
            let (mut header, request) = Request::read(read_frame(&mut client).await?).unwrap();
            let has_session = session_end.is_some_and(|it| Instant::now() < it);
            let response = match (request, &self.login) {
                (Request::SaslHandshake(request), Some(login)) => {
                    assert_eq!(&*request.mechanism, login.mechanism());
                    Response::SaslHandshake(SaslHandshakeResponse::default())
                }
                (Request::SaslAuthenticate(request), Some(login)) => {
                    let verdict = login.check(str::from_utf8(&request.auth_bytes).unwrap());
                    session_end = verdict
                        .is_accepted
                        .then(|| Instant::now() + SESSION_LIFETIME);
                    Response::SaslAuthenticate(SaslAuthenticateResponse {
                        error_code: verdict.code.into(),
                        auth_bytes: verdict.reply.into(),
                        session_lifetime_ms: SESSION_LIFETIME.as_millis() as i64,
                        ..Default::default()
                    })
                }
                // Like Kafka, close the connection at a request that is not allowed.
                (_, Some(_)) if header.api != ApiKey::ApiVersions && !has_session => return Ok(()),
                _ if !self.offers(&header) => return Ok(()),
                (request, _) => {
                    // Without the mirror's client id, Headwater offers none of its extensions.
                    header.client_id = None;
                    broker
                        .write_all(&request.write(&header).unwrap().concat())
                        .await?;
                    let frame = read_frame(&mut broker).await?;
                    self.rewrite(Response::read(&header, frame, 1 << 24).unwrap(), port)
                }
            };
            client
                .write_all(&response.write(&header).unwrap().concat())
                .await?;
            client.flush().await?;
        }
    }

    fn offers(&self, header: &RequestHeader) -> bool {
        let range = self.versions.iter().find(|it| it.0 == header.api);
        !self.missing.contains(&header.api)
            && range.is_none_or(|(_, min, max)| (*min..=*max).contains(&header.version))
    }

    fn rewrite(&self, mut response: Response, port: u16) -> Response {
        match &mut response {
            Response::ApiVersions(body) => {
                let replaced = self.versions.iter().map(|it| &it.0).chain(self.missing);
                let replaced = Vec::from_iter(replaced.map(|it| *it as i16));
                body.api_keys.retain(|it| !replaced.contains(&it.api_key));
                body.api_keys
                    .extend(self.versions.iter().map(|&(api, min, max)| ApiVersion {
                        api_key: api as i16,
                        min_version: min,
                        max_version: max,
                    }));
            }
            Response::Metadata(body) => {
                body.brokers.iter_mut().for_each(|it| it.port = port.into());
                for topic in &mut body.topics {
                    if topic.name.as_deref() == Some(STAND_IN) {
                        topic.name = Some("__amazon_msk_canary".into());
                    }
                }
            }
            Response::DescribeConfigs(body) if !self.settings.is_empty() => {
                let setting = |&(name, value): &(&str, &str)| DescribeConfigsResourceResult {
                    name: name.into(),
                    value: Some(value.into()),
                    config_source: DEFAULT_CONFIG,
                    ..Default::default()
                };
                for result in &mut body.results {
                    result.error_code = 0;
                    result.configs = self.settings.iter().map(setting).collect();
                }
            }
            _ => {}
        }
        response
    }
}

/// Headwater reserves names that start with `__`, so the proxy lists this topic as MSK's canary.
pub(super) const STAND_IN: &str = "canary";

async fn read_frame(stream: &mut impl Stream) -> io::Result<bytes::Bytes> {
    let mut frame = vec![0; stream.read_u32().await? as usize];
    stream.read_exact(&mut frame).await?;
    Ok(frame.into())
}
