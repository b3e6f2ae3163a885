//! Sends Kafka protocol requests directly, because a client library would hide error codes and choose
//! the version of the transaction protocol.

use std::io;

use bytes::{Bytes, BytesMut};
use headwater_e2e::{Broker, BrokerOptions, free_port, start_cluster};
use headwater_record::{BatchBuilder, Compression, ProducerIdentity, Record};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{
    AddPartitionsToTxnRequest, ApiKey, EndTxnRequest, InitProducerIdRequest, ProduceRequest,
    RequestHeader, ResponseHeader, TopicName, TransactionalId,
};
use kafka_protocol::protocol::{Decodable as _, Encodable as _, Request};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::fixture::{WAIT, wait_until_live};

const TOPIC: &str = "t";
/// The maximum, so that no transaction expires.
const TIMEOUT_MS: i32 = 900_000;

/// Adds a Kafka listener to the settings.
pub(crate) fn options(settings: &[&str]) -> BrokerOptions {
    let listener = format!("listen.kafka=127.0.0.1:{}", free_port());
    let settings = settings.iter().map(ToString::to_string).chain([listener]);
    BrokerOptions {
        settings: settings.collect(),
        ..BrokerOptions::default()
    }
}

/// Like [`crate::fixture::start`], with Kafka listeners.
pub(crate) fn start(count: usize, settings: &[&str]) -> (Vec<Broker>, TempDir) {
    let (brokers, secret) = start_cluster((0..count).map(|_| options(settings)));
    wait_until_live(&brokers[0], count);
    (brokers, secret)
}

/// The version of the transaction protocol (KIP-890).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Version {
    V1,
    V2,
}

/// Writes transactions to partition 0 of the topic `t`.
pub(crate) struct TransactionalProducer {
    endpoints: Vec<String>,
    id: TransactionalId,
    version: Version,
    identity: ProducerIdentity,
}

impl TransactionalProducer {
    pub(crate) async fn start(brokers: &[Broker], id: &str, version: Version) -> Self {
        let endpoints: Vec<String> = brokers
            .iter()
            .map(|broker| broker.setting("listen.kafka").to_owned())
            .collect();
        let id = TransactionalId(id.to_owned().into());
        let init = InitProducerIdRequest::default()
            .with_transactional_id(Some(id.clone()))
            .with_transaction_timeout_ms(TIMEOUT_MS);
        let response = call_any(&endpoints, 4, &init, |response| response.error_code)
            .await
            .unwrap();
        let identity = ProducerIdentity {
            id: response.producer_id.0,
            epoch: response.producer_epoch,
            base_sequence: 0,
        };
        TransactionalProducer {
            endpoints,
            id,
            version,
            identity,
        }
    }

    pub(crate) async fn add_partition(&self) -> Result<(), ResponseError> {
        let topic = AddPartitionsToTxnTopic::default()
            .with_name(TopicName(TOPIC.into()))
            .with_partitions(vec![0]);
        let add = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(self.id.clone())
            .with_v3_and_below_producer_id(self.identity.id.into())
            .with_v3_and_below_producer_epoch(self.identity.epoch)
            .with_v3_and_below_topics(vec![topic]);
        let added = call_any(&self.endpoints, 3, &add, |response| {
            response.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code
        });
        added.await.map(drop)
    }

    pub(crate) async fn send(&mut self, value: &str) -> Result<(), ResponseError> {
        let version = match self.version {
            Version::V1 => self.add_partition().await.map(|()| 9)?,
            Version::V2 => 12,
        };
        let mut builder = BatchBuilder::new(Compression::None).producer(self.identity);
        let record = Record {
            value: Some(value.to_owned().into()),
            timestamp_ms: jiff::Timestamp::now().as_millisecond(),
            ..Record::default()
        };
        builder.push(&record).unwrap();
        let batch = builder.build().unwrap().with_transactional(true);
        let partition = PartitionProduceData::default().with_records(Some(batch.bytes().clone()));
        let topic = TopicProduceData::default()
            .with_name(TopicName(TOPIC.into()))
            .with_partition_data(vec![partition]);
        let produce = ProduceRequest::default()
            .with_transactional_id(Some(self.id.clone()))
            .with_acks(-1)
            .with_timeout_ms(30_000)
            .with_topic_data(vec![topic]);
        call_any(&self.endpoints, version, &produce, |response| {
            response.responses[0].partition_responses[0].error_code
        })
        .await?;
        self.identity.base_sequence += 1;
        Ok(())
    }

    fn end_request(&self, commits: bool) -> (i16, EndTxnRequest) {
        let request = EndTxnRequest::default()
            .with_transactional_id(self.id.clone())
            .with_producer_id(self.identity.id.into())
            .with_producer_epoch(self.identity.epoch)
            .with_committed(commits);
        (if self.version == Version::V1 { 3 } else { 5 }, request)
    }

    /// Requests a commit, and returns whether the coordinator has told the producer to retry it.
    pub(crate) async fn is_commit_deferred(&self) -> bool {
        let (version, end) = self.end_request(true);
        let busy = ResponseError::ConcurrentTransactions.code();
        let response = call_any(&self.endpoints, version, &end, |response| {
            if response.error_code == busy {
                0
            } else {
                response.error_code
            }
        });
        response.await.unwrap().error_code == busy
    }

    pub(crate) async fn end(&mut self, commits: bool) -> Result<(), ResponseError> {
        let (version, end) = self.end_request(commits);
        let response = call_any(&self.endpoints, version, &end, |response| {
            response.error_code
        })
        .await?;
        if self.version == Version::V2 {
            self.identity.epoch = response.producer_epoch;
            self.identity.base_sequence = 0;
        }
        Ok(())
    }

    /// Runs a transaction of one record.
    pub(crate) async fn transact(
        &mut self,
        value: &str,
        commits: bool,
    ) -> Result<(), ResponseError> {
        self.send(value).await?;
        self.end(commits).await
    }
}

/// Tries the brokers in turn, until one responds without a retriable error.
async fn call_any<R: Request>(
    endpoints: &[String],
    version: i16,
    request: &R,
    error_code: impl Fn(&R::Response) -> i16,
) -> Result<R::Response, ResponseError> {
    let call_one = async |endpoint: &String| {
        let stream = TcpStream::connect(endpoint).await;
        let response = call(
            &mut stream.map_err(|error| error.to_string())?,
            version,
            request,
        )
        .await?;
        match ResponseError::try_from_code(error_code(&response)) {
            None => Ok(Ok(response)),
            Some(error)
                if error.is_retriable() || error == ResponseError::ConcurrentTransactions =>
            {
                Err(error.to_string())
            }
            Some(error) => Ok(Err(error)),
        }
    };
    WAIT.until("a broker serves the request", async || {
        let mut errors = Vec::new();
        for endpoint in endpoints {
            match call_one(endpoint).await {
                Ok(result) => return Ok(result),
                Err(error) => errors.push(error),
            }
        }
        Err(errors.join("; "))
    })
    .await
}

/// Sends one request and returns its response. Fails if the broker closes the connection.
pub(crate) async fn call<R: Request>(
    stream: &mut TcpStream,
    version: i16,
    request: &R,
) -> Result<R::Response, String> {
    let api = ApiKey::try_from(R::KEY).unwrap();
    let header = RequestHeader::default()
        .with_request_api_key(R::KEY)
        .with_request_api_version(version);
    let mut frame = BytesMut::zeroed(4);
    header
        .encode(&mut frame, api.request_header_version(version))
        .unwrap();
    request.encode(&mut frame, version).unwrap();
    let length = frame.len() as u32 - 4;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    let exchange = async {
        stream.write_all(&frame).await?;
        let mut response = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut response).await?;
        io::Result::Ok(Bytes::from(response))
    };
    let mut response = exchange
        .await
        .map_err(|error| format!("{api:?}: {error}"))?;
    ResponseHeader::decode(&mut response, api.response_header_version(version)).unwrap();
    Ok(R::Response::decode(&mut response, version).unwrap())
}
