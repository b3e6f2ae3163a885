//! The client's side of each kind of login.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures::StreamExt as _;
use headwater_api_tests::{groups, produce};
use headwater_auth::Mechanism;
use headwater_tls::Stream;
use hyper_util::rt::TokioIo;
use ring::{digest, hmac};
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::*;

/// Kafka's error codes.
pub(super) const TOPIC_AUTHORIZATION_FAILED: &str = "29";
pub(super) const GROUP_AUTHORIZATION_FAILED: &str = "30";
pub(super) const CLUSTER_AUTHORIZATION_FAILED: &str = "31";
pub(super) const SASL_AUTHENTICATION_FAILED: i16 = 58;
pub(super) const DISCONNECTED: i16 = -1;

#[derive(Clone, Debug)]
pub(super) enum Login {
    /// The connection's certificate, if it has one.
    None,
    /// A user and a password: PLAIN on Kafka's protocol, and Basic on gRPC.
    Plain(&'static str, &'static str),
    /// Like `Plain` on gRPC.
    Scram(Mechanism, &'static str, &'static str),
    Token(String),
}

impl Login {
    pub(super) fn header(&self) -> Option<String> {
        match self {
            Login::None => None,
            Login::Plain(user, password) | Login::Scram(_, user, password) => Some(format!(
                "Basic {}",
                STANDARD.encode(format!("{user}:{password}"))
            )),
            Login::Token(token) => Some(format!("Bearer {token}")),
        }
    }

    pub(super) fn request<T>(&self, message: T) -> tonic::Request<T> {
        let mut request = tonic::Request::new(message);
        if let Some(header) = self.header() {
            request
                .metadata_mut()
                .insert("authorization", header.parse().unwrap());
        }
        request
    }

    /// Returns the principal, or the reason of the error.
    pub(super) async fn principal(&self, channel: &Channel) -> String {
        let mut client = SecurityServiceClient::new(channel.clone());
        match client
            .get_identity(self.request(v1::GetIdentityRequest {}))
            .await
        {
            Ok(identity) => identity.into_inner().principal,
            Err(status) => status_reason(&status),
        }
    }
}

pub(super) async fn tcp(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).await.unwrap();
    stream.set_nodelay(true).unwrap();
    stream
}

/// Returns a channel that fails instead of reconnecting.
pub(super) async fn channel(stream: Box<dyn Stream>) -> Channel {
    try_channel(stream).await.unwrap()
}

pub(super) async fn try_channel(
    stream: Box<dyn Stream>,
) -> Result<Channel, tonic::transport::Error> {
    let mut stream = Some(stream);
    let once = tower::service_fn(move |_| {
        std::future::ready(stream.take().map(TokioIo::new).ok_or("it was closed"))
    });
    let endpoint = Channel::from_static("http://unused");
    endpoint.connect_with_connector(once).await
}

/// Completes when the broker has closed a connection.
pub(super) async fn closed(stream: &mut (impl tokio::io::AsyncRead + Unpin)) {
    drop(stream.read_to_end(&mut Vec::new()).await);
}

pub(super) fn status_reason(status: &Status) -> String {
    let reason = Some(reason(status)).filter(|it| !it.is_empty());
    reason.unwrap_or_else(|| status.to_string())
}

/// Returns the distinct error reasons of a call and of the entries in its response.
pub(super) fn grpc_errors(result: Result<impl Debug, Status>) -> String {
    match result {
        Ok(response) => field_values(&response, "reason: \""),
        Err(status) => status_reason(&status),
    }
}

/// Returns the distinct error codes at all levels of a response.
pub(super) fn kafka_errors(response: &dyn Debug) -> String {
    field_values(response, "error_code: ")
}

fn field_values(message: &dyn Debug, start: &str) -> String {
    let text = format!("{message:?}");
    let values = text
        .split(start)
        .skip(1)
        .filter_map(|it| it.split(['"', ',', ' ']).next());
    let values: BTreeSet<&str> = values.filter(|it| *it != "0").collect();
    Vec::from_iter(values).join(" ")
}

/// A gRPC stream in both directions.
pub(super) struct Duplex<Q, R> {
    requests: mpsc::UnboundedSender<Q>,
    pub(super) responses: tonic::Streaming<R>,
}

pub(super) type ProduceStream = Duplex<v1::ProduceStreamRequest, v1::ProduceStreamResponse>;
pub(super) type ConsumeStream = Duplex<v1::ConsumeRequest, v1::ConsumeResponse>;

impl ProduceStream {
    pub(super) async fn open(
        channel: &Channel,
        login: &Login,
        topic: &str,
    ) -> Result<Self, Status> {
        let (requests, outgoing) = mpsc::unbounded_channel();
        let open = message!(ProduceStreamOpen {
            default_topic: topic
        });
        let message = v1::produce_stream_request::Message::Open(open);
        requests
            .send(message!(ProduceStreamRequest { message }))
            .unwrap();
        let request = login.request(UnboundedReceiverStream::new(outgoing));
        let mut client = ProducerServiceClient::new(channel.clone());
        let mut responses = client.produce_stream(request).await?.into_inner();
        responses.message().await?;
        Ok(Duplex {
            requests,
            responses,
        })
    }

    /// Sends one record, and returns the errors of its acknowledgement.
    pub(super) async fn produce(&mut self, request_seq: i64, value: &str) -> String {
        let batch = produce::streamed(request_seq, &[value]);
        let message = v1::produce_stream_request::Message::Batch(batch);
        drop(
            self.requests
                .send(message!(ProduceStreamRequest { message })),
        );
        grpc_errors(self.responses.message().await.map(Option::unwrap))
    }
}

impl ConsumeStream {
    /// Joins a group, and waits for the first records.
    pub(super) async fn open(
        channel: &Channel,
        login: &Login,
        group: &str,
        topic: &str,
    ) -> Result<Self, Status> {
        use v1::consume_response::Message;
        let (requests, outgoing) = mpsc::unbounded_channel();
        let message = v1::consume_request::Message::Open(groups::open(group, &[topic]));
        requests.send(message!(ConsumeRequest { message })).unwrap();
        let request = login.request(UnboundedReceiverStream::new(outgoing));
        let mut client = ConsumerServiceClient::new(channel.clone());
        let mut responses = client.consume(request).await?.into_inner();
        loop {
            match responses.message().await?.unwrap().message.unwrap() {
                Message::Data(data) => {
                    assert_eq!(data.error, None);
                    return Ok(Duplex {
                        requests,
                        responses,
                    });
                }
                Message::Assignment(v1::ConsumeAssignment { epoch, .. }) => {
                    let heartbeat = v1::ConsumeHeartbeat { epoch };
                    let message = v1::consume_request::Message::Heartbeat(heartbeat);
                    requests.send(message!(ConsumeRequest { message })).unwrap();
                }
                _ => {}
            }
        }
    }
}

/// Reads a stream until its first error, and returns the reason.
pub(super) async fn first_error<R: Debug>(stream: &mut tonic::Streaming<R>) -> String {
    while let Some(message) = stream.next().await {
        let errors = grpc_errors(message);
        if !errors.is_empty() {
            return errors;
        }
    }
    String::new()
}

pub(super) fn subscribe_request(topic: &str) -> v1::SubscribeRequest {
    message!(SubscribeRequest {
        subscriptions: [message!(Subscription {
            topic,
            start: earliest()
        })]
    })
}

pub(super) fn fetch_request(topic: &str, position: v1::Position) -> v1::FetchRequest {
    message!(FetchRequest {
        partitions: [message!(FetchPartition { topic, position })]
    })
}

pub(super) type Kafka = crate::kafka::Client<Box<dyn Stream>>;

/// A Kafka error code with its message.
pub(super) type SaslError = (i16, String);

pub(super) async fn connect_kafka(address: SocketAddr) -> Kafka {
    Kafka::new(Box::new(tcp(address).await))
}

/// The client's side of a SASL login.
pub(super) trait Sasl {
    /// Returns the session's lifetime in milliseconds.
    async fn log_in(&mut self, login: &Login) -> Result<i64, SaslError>;

    async fn handshake(&mut self, mechanism: &'static str) -> Result<(), SaslError>;

    /// Returns the broker's message and the session's lifetime.
    async fn authenticate(&mut self, message: String) -> Result<(String, i64), SaslError>;

    /// The exchange of RFC 5802, which also verifies the broker's signature.
    async fn scram(
        &mut self,
        mechanism: Mechanism,
        user: &str,
        password: &str,
    ) -> Result<i64, SaslError>;

    /// Returns the names of the visible topics, or `None` if the broker closes the connection.
    async fn topics(&mut self) -> Option<Vec<String>>;
}

impl Sasl for Kafka {
    async fn log_in(&mut self, login: &Login) -> Result<i64, SaslError> {
        let (mechanism, message) = match login {
            Login::None => return Ok(0),
            Login::Scram(mechanism, user, password) => {
                return self.scram(*mechanism, user, password).await;
            }
            Login::Plain(user, password) => ("PLAIN", format!("\0{user}\0{password}")),
            Login::Token(token) => ("OAUTHBEARER", format!("n,,\x01auth=Bearer {token}\x01\x01")),
        };
        self.handshake(mechanism).await?;
        Ok(self.authenticate(message).await?.1)
    }

    async fn handshake(&mut self, mechanism: &'static str) -> Result<(), SaslError> {
        let request = kafka::SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        match self
            .try_call(1, &request)
            .await
            .map_or(DISCONNECTED, |it| it.error_code)
        {
            0 => Ok(()),
            code => Err((code, String::new())),
        }
    }

    async fn authenticate(&mut self, message: String) -> Result<(String, i64), SaslError> {
        let request = kafka::SaslAuthenticateRequest::default().with_auth_bytes(message.into());
        let response = self.try_call(2, &request).await;
        let response = response.map_err(|error| (DISCONNECTED, error.to_string()))?;
        let reply = String::from_utf8(response.auth_bytes.to_vec()).unwrap();
        match response.error_code {
            0 => Ok((reply, response.session_lifetime_ms)),
            code => Err((code, response.error_message.unwrap().to_string())),
        }
    }

    async fn scram(
        &mut self,
        mechanism: Mechanism,
        user: &str,
        password: &str,
    ) -> Result<i64, SaslError> {
        self.handshake(mechanism.name()).await?;
        let first = format!("n={user},r=client-nonce");
        let (challenge, _) = self.authenticate(format!("n,,{first}")).await?;
        let fields: Vec<&str> = challenge.split(',').map(|it| &it[2..]).collect();
        let (salt, iterations) = (
            STANDARD.decode(fields[1]).unwrap(),
            fields[2].parse().unwrap(),
        );
        let salted = mechanism.salt_password(password.as_bytes(), &salt, iterations);
        let algorithm = match mechanism {
            Mechanism::Sha256 => hmac::HMAC_SHA256,
            Mechanism::Sha512 => hmac::HMAC_SHA512,
        };
        let sign = |key: &[u8], text: &str| {
            hmac::sign(&hmac::Key::new(algorithm, key), text.as_bytes())
                .as_ref()
                .to_vec()
        };
        let last = format!("c=biws,r={}", fields[0]);
        let signed = format!("{first},{challenge},{last}");
        let client_key = sign(&salted, "Client Key");
        let stored_key = digest::digest(algorithm.digest_algorithm(), &client_key);
        let signature = sign(stored_key.as_ref(), &signed);
        let proof: Vec<u8> = client_key
            .iter()
            .zip(signature)
            .map(|(a, b)| a ^ b)
            .collect();
        let (reply, lifetime_ms) = self
            .authenticate(format!("{last},p={}", STANDARD.encode(proof)))
            .await?;
        let expected = sign(&sign(&salted, "Server Key"), &signed);
        assert_eq!(reply, format!("v={}", STANDARD.encode(expected)));
        Ok(lifetime_ms)
    }

    async fn topics(&mut self) -> Option<Vec<String>> {
        let request = kafka::MetadataRequest::default().with_topics(None);
        let topics = self.try_call(12, &request).await.ok()?.topics;
        Some(
            topics
                .into_iter()
                .map(|it| it.name.unwrap().to_string())
                .collect(),
        )
    }
}

pub(super) fn kafka_produce(topic: &str, value: &str) -> kafka::ProduceRequest {
    use kafka::produce_request::{PartitionProduceData, TopicProduceData};
    let partition =
        PartitionProduceData::default().with_records(Some(batch(&[value]).bytes().clone()));
    let topic = TopicProduceData::default()
        .with_name(topic_name(topic))
        .with_partition_data(vec![partition]);
    kafka::ProduceRequest::default()
        .with_acks(-1)
        .with_topic_data(vec![topic])
}

pub(super) fn kafka_fetch(topic: &str, offset: i64) -> kafka::FetchRequest {
    use kafka::fetch_request::{FetchPartition, FetchTopic};
    let partition = FetchPartition::default()
        .with_fetch_offset(offset)
        .with_partition_max_bytes(1 << 20);
    let topic = FetchTopic::default()
        .with_topic(topic_name(topic))
        .with_partitions(vec![partition]);
    kafka::FetchRequest::default().with_topics(vec![topic])
}

pub(super) fn kafka_metadata(topic: &str) -> kafka::MetadataRequest {
    let topic =
        kafka::metadata_request::MetadataRequestTopic::default().with_name(Some(topic_name(topic)));
    kafka::MetadataRequest::default().with_topics(Some(vec![topic]))
}

pub(super) fn kafka_create(topic: &str, partitions: i32) -> kafka::CreateTopicsRequest {
    let topic = kafka::create_topics_request::CreatableTopic::default()
        .with_name(topic_name(topic))
        .with_num_partitions(partitions)
        .with_replication_factor(1);
    kafka::CreateTopicsRequest::default().with_topics(vec![topic])
}

pub(super) fn unix_seconds() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs()
}

/// Returns the claims of a token of the issuer `corp` that lasts an hour.
pub(super) fn claims(subject: &str) -> Value {
    json!({"iss": ISSUER_URL, "aud": AUDIENCE, "sub": subject, "exp": unix_seconds() + 3_600})
}
