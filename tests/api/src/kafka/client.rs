//! A minimal Kafka client.

use std::io;

use bytes::{Buf as _, Bytes, BytesMut};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::produce_response::PartitionProduceResponse;
use kafka_protocol::messages::{ApiKey, ProduceRequest, RequestHeader, ResponseHeader, TopicName};
use kafka_protocol::protocol::{Decodable as _, Encodable as _, Request, StrBytes};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::Harness;

pub struct Client<S = TcpStream> {
    pub stream: S,
    pub client_id: Option<StrBytes>,
    next_id: i32,
}

pub fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

impl Client {
    pub async fn connect(harness: &Harness) -> Client {
        let address = harness.broker.kafka_address().unwrap();
        let stream = TcpStream::connect(address).await.unwrap();
        // Turn off Nagle's algorithm. Otherwise a request's body waits for the delayed
        // acknowledgement of its length.
        stream.set_nodelay(true).unwrap();
        Client::new(stream)
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Client<S> {
    pub fn new(stream: S) -> Client<S> {
        Client {
            stream,
            client_id: None,
            next_id: 1,
        }
    }

    /// Sends a request without waiting for the response, and returns its correlation id.
    pub async fn send<R: Request>(&mut self, version: i16, request: &R) -> i32 {
        self.try_send(version, request).await.unwrap()
    }

    pub async fn try_send<R: Request>(&mut self, version: i16, request: &R) -> io::Result<i32> {
        let mut body = BytesMut::new();
        request.encode(&mut body, version).unwrap();
        let api = ApiKey::try_from(R::KEY).unwrap();
        self.send_body(api, version, &body).await
    }

    async fn send_body(&mut self, api: ApiKey, version: i16, body: &[u8]) -> io::Result<i32> {
        let id = self.next_id;
        self.next_id += 1;
        let header = RequestHeader::default()
            .with_request_api_key(api as i16)
            .with_request_api_version(version)
            .with_client_id(self.client_id.clone())
            .with_correlation_id(id);
        let mut bytes = BytesMut::new();
        header
            .encode(&mut bytes, api.request_header_version(version))
            .unwrap();
        bytes.extend_from_slice(body);
        self.stream.write_i32(bytes.len() as i32).await?;
        self.stream.write_all(&bytes).await?;
        self.stream.flush().await?;
        Ok(id)
    }

    /// Receives the next response, which must have the correlation id `id`.
    pub async fn receive<R: Request>(&mut self, version: i16, id: i32) -> R::Response {
        self.try_receive::<R>(version, id).await.unwrap()
    }

    async fn try_receive<R: Request>(&mut self, version: i16, id: i32) -> io::Result<R::Response> {
        let api = ApiKey::try_from(R::KEY).unwrap();
        let mut body = self.receive_body(api, version, id).await?;
        let response = R::Response::decode(&mut body, version).unwrap();
        assert!(!body.has_remaining());
        Ok(response)
    }

    async fn receive_body(&mut self, api: ApiKey, version: i16, id: i32) -> io::Result<Bytes> {
        let length = self.stream.read_i32().await?;
        let mut frame = vec![0; length as usize];
        self.stream.read_exact(&mut frame).await?;
        let mut frame = Bytes::from(frame);
        let header = ResponseHeader::decode(&mut frame, api.response_header_version(version));
        assert_eq!(header.unwrap().correlation_id, id);
        Ok(frame)
    }

    /// For versions that the `kafka-protocol` crate cannot encode.
    pub async fn call_with_body(&mut self, api: ApiKey, version: i16, body: &[u8]) -> Bytes {
        let id = self.send_body(api, version, body).await.unwrap();
        self.receive_body(api, version, id).await.unwrap()
    }

    pub async fn call<R: Request>(&mut self, version: i16, request: &R) -> R::Response {
        self.try_call(version, request).await.unwrap()
    }

    /// Fails if the broker closes the connection.
    pub async fn try_call<R: Request>(
        &mut self,
        version: i16,
        request: &R,
    ) -> io::Result<R::Response> {
        let id = self.try_send(version, request).await?;
        self.try_receive::<R>(version, id).await
    }
}

/// Pipelines batches to partition 0, and returns the error code and offset of each.
pub async fn produce(client: &mut Client, topic: &str, batches: &[Bytes]) -> Vec<(i16, i64)> {
    let responses = produce_responses(client, topic, batches).await.into_iter();
    responses
        .map(|it| (it.error_code, it.base_offset))
        .collect()
}

/// Like [`produce`], with the whole responses.
pub async fn produce_responses(
    client: &mut Client,
    topic: &str,
    batches: &[Bytes],
) -> Vec<PartitionProduceResponse> {
    const VERSION: i16 = 12;
    let mut ids = Vec::new();
    for batch in batches {
        let partition = PartitionProduceData::default().with_records(Some(batch.clone()));
        let topic = TopicProduceData::default()
            .with_name(topic_name(topic))
            .with_partition_data(vec![partition]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_topic_data(vec![topic]);
        ids.push(client.send(VERSION, &request).await);
    }
    let mut stored = Vec::new();
    for id in ids {
        let mut response = client.receive::<ProduceRequest>(VERSION, id).await;
        stored.push(response.responses[0].partition_responses.remove(0));
    }
    stored
}
