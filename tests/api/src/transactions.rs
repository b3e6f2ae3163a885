//! Transactions over gRPC.

use std::collections::HashMap;

use headwater_proto::v1;
pub use headwater_proto::v1::Isolation::{Committed, Uncommitted};
pub use headwater_proto::v1::TransactionOutcome::{Aborted as ABORT, Committed as COMMIT};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_proto::v1::transaction_service_client::TransactionServiceClient;
use headwater_wait::Wait;
use tonic::Status;
use tonic::transport::Channel;

use crate::{Harness, earliest, offset, record};

/// A transactional producer that writes to the topic `t`.
#[derive(Clone)]
pub struct Till {
    id: &'static str,
    pub channel: Channel,
    producer: v1::Producer,
    sequences: HashMap<i32, i32>,
}

/// Repeats a call while its error is temporary.
pub async fn retry<T>(
    call: impl AsyncFn() -> Result<tonic::Response<T>, Status>,
) -> Result<T, Status> {
    let result = Wait::seconds(30).until("the call is served", async || match call().await {
        Err(status) if status.code() == tonic::Code::Unavailable => Err(status.to_string()),
        result => Ok(result),
    });
    result.await.map(tonic::Response::into_inner)
}

impl Till {
    pub async fn start(harness: &Harness, id: &'static str) -> Till {
        Till::with_timeout(harness, id, 0).await.unwrap()
    }

    pub async fn with_timeout(
        harness: &Harness,
        id: &'static str,
        timeout_ms: i32,
    ) -> Result<Till, Status> {
        let channel = harness.channel.clone();
        let request = message!(InitTransactionsRequest {
            transactional_id: id,
            timeout_ms
        });
        let response = retry(async || {
            TransactionServiceClient::new(channel.clone())
                .init_transactions(request.clone())
                .await
        })
        .await?;
        Ok(Till {
            id,
            channel,
            producer: response.producer.unwrap(),
            sequences: HashMap::new(),
        })
    }

    fn service(&self) -> TransactionServiceClient<Channel> {
        TransactionServiceClient::new(self.channel.clone())
    }

    /// The value's first word is the key.
    pub async fn send(&mut self, partition: i32, value: &str) -> Result<(), Status> {
        let base_sequence = self.sequences.get(&partition).copied().unwrap_or(0);
        let key = value.split(' ').next().map(|key| key.to_owned().into());
        let records = [v1::Record {
            key,
            ..record(value)
        }];
        let request = message!(ProduceRequest {
            topic: "t",
            partition,
            transactional_id: self.id,
            producer: self.producer,
            base_sequence,
            records
        });
        retry(async || {
            ProducerServiceClient::new(self.channel.clone())
                .produce(request.clone())
                .await
        })
        .await?;
        self.sequences.insert(partition, base_sequence + 1);
        Ok(())
    }

    pub async fn add_offset(&self, offset: i64) {
        let offsets = [message!(TransactionOffset { topic: "t", offset })];
        let request = message!(AddTransactionOffsetsRequest {
            transactional_id: self.id,
            producer: self.producer,
            group: "billing",
            offsets
        });
        retry(async || {
            self.service()
                .add_transaction_offsets(request.clone())
                .await
        })
        .await
        .unwrap();
    }

    pub async fn end(
        &mut self,
        outcome: v1::TransactionOutcome,
    ) -> Result<v1::TransactionOutcome, Status> {
        let request = message!(EndTransactionRequest {
            transactional_id: self.id,
            producer: self.producer,
            outcome
        });
        let response =
            retry(async || self.service().end_transaction(request.clone()).await).await?;
        self.producer = response.producer.unwrap();
        self.sequences.clear();
        Ok(response.outcome())
    }

    pub async fn write(&mut self, value: &str, outcome: v1::TransactionOutcome) {
        self.send(0, value).await.unwrap();
        assert_eq!(self.end(outcome).await.unwrap(), outcome);
    }
}

impl Harness {
    /// Reads a partition of `t` up to the end that the isolation allows.
    pub async fn read_with(&mut self, partition: i32, isolation: v1::Isolation) -> Vec<String> {
        let mut values = Vec::new();
        let mut position = earliest();
        loop {
            let partitions = [message!(FetchPartition {
                topic: "t",
                partition,
                position
            })];
            let response = self
                .consumer
                .fetch(message!(FetchRequest {
                    partitions,
                    isolation
                }))
                .await;
            let data = response.unwrap().into_inner().partitions.remove(0);
            assert_eq!(data.error, None);
            let end = if isolation == Committed {
                data.stable_end.unwrap()
            } else {
                data.high_watermark
            };
            values.extend(data.records.iter().map(|it| {
                String::from_utf8_lossy(it.value.as_deref().unwrap_or_default()).into_owned()
            }));
            if data.next_offset >= end {
                return values;
            }
            position = offset(data.next_offset);
        }
    }

    pub async fn billing_offsets(&self) -> Vec<i64> {
        let request = message!(FetchOffsetsRequest { group: "billing" });
        let response = retry(async || {
            GroupServiceClient::new(self.channel.clone())
                .fetch_offsets(request.clone())
                .await
        });
        response
            .await
            .unwrap()
            .offsets
            .iter()
            .map(|it| it.offset)
            .collect()
    }
}
