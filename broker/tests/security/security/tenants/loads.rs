//! The workloads of two tenants: `shop` tries to exhaust the broker's resources, while `bank` does
//! ordinary work.

use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_api_tests::transactions::COMMIT;
use headwater_record::ProducerIdentity;
use kafka::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kafka::produce_request::PartitionProduceData;
use kafka_protocol::protocol::StrBytes;

use super::*;

pub(super) const LARGE_BYTES: usize = 900_000;
pub(super) const WORKERS: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Protocol {
    Grpc,
    Kafka,
}

pub(super) enum Client {
    Grpc(Channel, Login),
    Kafka(Kafka),
}

pub(super) fn unique(tenant: &str) -> String {
    format!("{tenant}.{:032x}", rand::random::<u128>())
}

pub(super) fn first_batch(id: i64, epoch: i16) -> Batch {
    let identity = ProducerIdentity {
        id,
        epoch,
        base_sequence: 0,
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(identity);
    builder
        .push(&Record {
            timestamp_ms: 1,
            ..Record::default()
        })
        .unwrap();
    builder.build().unwrap()
}

/// The operations of the loads. They take topics by their Kafka names, and return errors instead of
/// panicking.
impl Client {
    pub(super) async fn commit(&mut self, group: &str, topic: &str, partitions: i32) -> String {
        match self {
            Client::Grpc(channel, login) => {
                let offset = |partition: i32| {
                    message!(GroupOffset {
                        topic: topic.replacen('.', "/", 1),
                        partition
                    })
                };
                let request = message!(CommitOffsetsRequest {
                    group,
                    offsets: Vec::from_iter((0..partitions).map(offset))
                });
                grpc_errors(
                    GroupServiceClient::new(channel.clone())
                        .commit_offsets(login.request(request))
                        .await,
                )
            }
            Client::Kafka(client) => {
                let partitions = (0..partitions)
                    .map(|it| OffsetCommitRequestPartition::default().with_partition_index(it));
                let topic = OffsetCommitRequestTopic::default()
                    .with_name(topic_name(topic))
                    .with_partitions(partitions.collect());
                let request = kafka::OffsetCommitRequest::default()
                    .with_group_id(StrBytes::from(group.to_owned()).into())
                    .with_topics(vec![topic]);
                kafka_errors(&client.call(8, &request).await.topics[0].partitions.last())
            }
        }
    }

    /// Returns the producer's id and epoch.
    pub(super) async fn init(
        &mut self,
        transactional_id: Option<&str>,
    ) -> Result<(i64, i16), String> {
        let producer = match (self, transactional_id) {
            (Client::Grpc(channel, login), Some(transactional_id)) => {
                let request = login.request(message!(InitTransactionsRequest { transactional_id }));
                TransactionServiceClient::new(channel.clone())
                    .init_transactions(request)
                    .await
                    .map(|it| it.into_inner().producer)
            }
            (Client::Grpc(channel, login), None) => ProducerServiceClient::new(channel.clone())
                .init_producer(login.request(Default::default()))
                .await
                .map(|it| it.into_inner().producer),
            (Client::Kafka(client), id) => {
                let request = kafka::InitProducerIdRequest::default()
                    .with_transactional_id(id.map(|it| StrBytes::from(it.to_owned()).into()))
                    .with_transaction_timeout_ms(60_000);
                let response = client
                    .try_call(4, &request)
                    .await
                    .map_err(|it| it.to_string())?;
                return match response.error_code {
                    0 => Ok((response.producer_id.0, response.producer_epoch)),
                    code => Err(code.to_string()),
                };
            }
        };
        let producer = producer.map_err(|status| status_reason(&status))?.unwrap();
        Ok((producer.id, producer.epoch as i16))
    }

    /// Writes the batch to each partition, and returns its offset in the last partition.
    pub(super) async fn produce(
        &mut self,
        topic: &str,
        partitions: std::ops::Range<i32>,
        batch: &Batch,
        transactional_id: Option<&str>,
    ) -> Result<i64, String> {
        match self {
            Client::Grpc(channel, login) => {
                let send = async |partition: i32| {
                    let request = message!(ProduceRequest {
                        topic: topic.replacen('.', "/", 1),
                        partition,
                        batch: batch.bytes().clone(),
                        transactional_id: transactional_id.unwrap_or_default()
                    });
                    ProducerServiceClient::new(channel.clone())
                        .produce(login.request(request))
                        .await
                };
                let last = stream::iter(partitions)
                    .map(send)
                    .buffered(32)
                    .collect::<Vec<_>>()
                    .await
                    .pop()
                    .unwrap();
                Ok(last
                    .map_err(|status| status_reason(&status))?
                    .get_ref()
                    .acks[0]
                    .base_offset)
            }
            Client::Kafka(client) => {
                let mut request = kafka_produce(topic, "").with_transactional_id(
                    transactional_id.map(|it| StrBytes::from(it.to_owned()).into()),
                );
                let part = |it| {
                    PartitionProduceData::default()
                        .with_index(it)
                        .with_records(Some(batch.bytes().clone()))
                };
                request.topic_data[0].partition_data = partitions.map(part).collect();
                let mut response = client
                    .try_call(12, &request)
                    .await
                    .map_err(|it| it.to_string())?;
                let last = response.responses[0].partition_responses.pop().unwrap();
                (last.error_code == 0)
                    .then_some(last.base_offset)
                    .ok_or_else(|| last.error_code.to_string())
            }
        }
    }

    pub(super) async fn commit_transaction(
        &mut self,
        transactional_id: &str,
        topic: &str,
    ) -> Result<(), String> {
        let (id, epoch) = self.init(Some(transactional_id)).await?;
        let batch = first_batch(id, epoch).with_transactional(true);
        self.produce(topic, 0..1, &batch, Some(transactional_id))
            .await?;
        let errors = match self {
            Client::Grpc(channel, login) => {
                let request = message!(EndTransactionRequest {
                    transactional_id,
                    producer: message!(Producer { id, epoch }),
                    outcome: COMMIT
                });
                grpc_errors(
                    TransactionServiceClient::new(channel.clone())
                        .end_transaction(login.request(request))
                        .await,
                )
            }
            Client::Kafka(client) => {
                let request = kafka::EndTxnRequest::default()
                    .with_transactional_id(StrBytes::from(transactional_id.to_owned()).into())
                    .with_producer_id(id.into())
                    .with_producer_epoch(epoch)
                    .with_committed(true);
                kafka_errors(&client.call(5, &request).await)
            }
        };
        errors.is_empty().then_some(()).ok_or(errors)
    }

    /// Fetches from offset 0, and returns the size of the response.
    pub(super) async fn fetch(&mut self, topic: &str) -> usize {
        match self {
            Client::Grpc(channel, login) => {
                let request =
                    login.request(fetch_request(&topic.replacen('.', "/", 1), earliest()));
                let response = ConsumerServiceClient::new(channel.clone())
                    .fetch(request)
                    .await;
                prost::Message::encoded_len(response.unwrap().get_ref())
            }
            Client::Kafka(client) => {
                let response = client.call(12, &kafka_fetch(topic, 0)).await;
                response.responses[0].partitions[0]
                    .records
                    .as_ref()
                    .map_or(0, Bytes::len)
            }
        }
    }
}

impl Site {
    pub(super) async fn try_client(&self, protocol: Protocol, login: &Login) -> Option<Client> {
        Some(match protocol {
            Protocol::Grpc => Client::Grpc(self.try_grpc(login).await?, login.clone()),
            Protocol::Kafka => Client::Kafka(self.try_kafka(login).await?),
        })
    }

    pub(super) async fn client(&self, protocol: Protocol, login: &Login) -> Client {
        self.try_client(protocol, login)
            .await
            .expect("the login succeeds")
    }

    /// Returns the connections that the broker has accepted.
    pub(super) async fn clients(
        &self,
        protocol: Protocol,
        login: &Login,
        count: usize,
    ) -> Vec<Client> {
        let attempts = stream::iter(0..count).map(|_| self.try_client(protocol, login));
        attempts
            .buffer_unordered(8)
            .filter_map(std::future::ready)
            .collect()
            .await
    }

    /// Creates the loads' topics. `shop/large` is filled with large batches, and `bank/ledger` with
    /// small ones that add up to one large batch.
    pub(super) async fn create_topics(&self, partitions: i32) {
        let mut admin = self.client(Protocol::Kafka, &ADMIN).await;
        self.create("shop/wide", partitions).await;
        for (topic, count, bytes) in [
            ("shop.large", 20, LARGE_BYTES),
            ("bank.ledger", 10, LARGE_BYTES / 10),
        ] {
            self.create(&topic.replace('.', "/"), 1).await;
            for _ in 0..count {
                admin
                    .produce(topic, 0..1, &batch(&[&"x".repeat(bytes)]), None)
                    .await
                    .unwrap();
            }
        }
    }

    /// Asserts that the tenant `bank` can connect, create a group, commit a transaction and fetch a
    /// large response, all without a retry.
    pub(super) async fn assert_bank_works(&self) {
        for protocol in [Protocol::Grpc, Protocol::Kafka] {
            let mut bank = self.client(protocol, &BANK).await;
            assert_eq!(
                bank.commit(&unique("bank"), "bank.ledger", 1).await,
                "",
                "{protocol:?}"
            );
            bank.commit_transaction(&unique("bank"), "bank.ledger")
                .await
                .unwrap();
            let bytes = bank.fetch("bank.ledger").await;
            assert!(bytes >= LARGE_BYTES, "{protocol:?}: {bytes}");
        }
    }

    /// Makes `count` attempts as `shop`, and returns the number that succeed.
    async fn repeat(
        &self,
        protocol: Protocol,
        count: usize,
        attempt: impl AsyncFn(&mut Client) -> bool,
    ) -> usize {
        let started = AtomicUsize::new(0);
        let succeeded = AtomicUsize::new(0);
        let work = async |mut client: Client| {
            while started.fetch_add(1, Ordering::Relaxed) < count {
                succeeded.fetch_add(usize::from(attempt(&mut client).await), Ordering::Relaxed);
            }
        };
        join_all(
            self.clients(protocol, &SHOP, WORKERS)
                .await
                .into_iter()
                .map(work),
        )
        .await;
        assert!(started.into_inner() >= count);
        succeeded.into_inner()
    }

    pub(super) async fn add_groups(&self, protocol: Protocol, count: usize) -> usize {
        self.repeat(protocol, count, async |it| {
            it.commit(&unique("shop"), "shop.wide", 50).await.is_empty()
        })
        .await
    }

    pub(super) async fn add_transactional_ids(&self, protocol: Protocol, count: usize) -> usize {
        self.repeat(protocol, count, async |it| {
            it.init(Some(&unique("shop"))).await.is_ok()
        })
        .await
    }

    /// Creates `count` producers, and returns the number that are accepted. Each writes to
    /// partition 0 and, if that succeeds, to all others.
    pub(super) async fn add_producers(
        &self,
        protocol: Protocol,
        count: usize,
        partitions: i32,
    ) -> usize {
        self.repeat(protocol, count, async |it| {
            let Ok((id, epoch)) = it.init(None).await else {
                // Reconnect, because the broker closes a Kafka connection after it has rejected too
                // many producers on it.
                *it = self.client(protocol, &SHOP).await;
                return false;
            };
            let batch = first_batch(id, epoch);
            it.produce("shop.wide", 0..1, &batch, None).await.is_ok()
                && it
                    .produce("shop.wide", 1..partitions, &batch, None)
                    .await
                    .is_ok()
        })
        .await
    }
}
