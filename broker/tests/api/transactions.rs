//! Transactions over gRPC.

use std::collections::HashMap;

use headwater_broker::runtime::findings::FindingReason;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::transaction_service_client::TransactionServiceClient;
use headwater_wait::{Wait, observe};
pub(crate) use v1::Isolation::{Committed, Uncommitted};
pub(crate) use v1::TransactionOutcome::{Aborted as ABORT, Committed as COMMIT};

use crate::repair::has_finding;
use crate::*;

/// A transactional producer that writes to the topic `t`.
#[derive(Clone)]
pub(crate) struct Till {
    id: &'static str,
    channel: Channel,
    producer: v1::Producer,
    sequences: HashMap<i32, i32>,
}

/// Repeats a call while its error is temporary.
async fn retry<T>(call: impl AsyncFn() -> Result<tonic::Response<T>, Status>) -> Result<T, Status> {
    let result = Wait::seconds(30).until("the call is served", async || match call().await {
        Err(status) if status.code() == tonic::Code::Unavailable => Err(status.to_string()),
        result => Ok(result),
    });
    result.await.map(tonic::Response::into_inner)
}

impl Till {
    pub(crate) async fn start(harness: &Harness, id: &'static str) -> Till {
        Till::with_timeout(harness, id, 0).await.unwrap()
    }

    pub(crate) async fn with_timeout(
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
    pub(crate) async fn send(&mut self, partition: i32, value: &str) -> Result<(), Status> {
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

    pub(crate) async fn add_offset(&self, offset: i64) {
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

    pub(crate) async fn end(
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

    pub(crate) async fn write(&mut self, value: &str, outcome: v1::TransactionOutcome) {
        self.send(0, value).await.unwrap();
        assert_eq!(self.end(outcome).await.unwrap(), outcome);
    }
}

impl Harness {
    /// Reads a partition of `t` up to the end that the isolation allows.
    pub(crate) async fn read_with(
        &mut self,
        partition: i32,
        isolation: v1::Isolation,
    ) -> Vec<String> {
        let (mut values, mut position) = (Vec::new(), earliest());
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

    pub(crate) async fn billing_offsets(&self) -> Vec<i64> {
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_broker_serves_transactions_across_partitions_and_offsets() {
    let mut brokers = cluster::start((0..3).map(|_| cluster::empty_dir()).collect()).await;
    brokers[0].create_replicated("t", 3, 3).await;
    for broker in &brokers {
        cluster::wait_for_partitions(broker, "t", |it| it.leader.is_some()).await;
    }
    for (broker, value, outcome) in [
        (0, "first", COMMIT),
        (1, "second", ABORT),
        (2, "third", COMMIT),
    ] {
        let mut till = Till::start(&brokers[broker], value).await;
        for partition in 0..3 {
            till.send(partition, value).await.unwrap();
        }
        till.add_offset(value.len() as i64 + broker as i64).await;
        let before = brokers[0].billing_offsets().await;
        assert!(
            !brokers[0]
                .read_with(1, Committed)
                .await
                .contains(&value.to_owned())
        );
        assert_eq!(till.end(outcome).await.unwrap(), outcome);
        assert_eq!(
            brokers[0].billing_offsets().await == before,
            outcome == ABORT
        );
    }
    for partition in 0..3 {
        assert_eq!(
            brokers[0].read_with(partition, Committed).await,
            ["first", "third"]
        );
        assert_eq!(
            brokers[0].read_with(partition, Uncommitted).await,
            ["first", "second", "third"]
        );
    }
}

#[tokio::test]
async fn an_open_transaction_survives_a_restart_and_a_new_instance_fences_it() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let mut till = Till::start(&harness, "till").await;
    till.send(0, "resumed").await.unwrap();
    harness.produce("t", 0, &["plain"]).await;
    let mut harness = harness.restart(&[]).await;
    till.channel = harness.channel.clone();
    assert!(harness.read_with(0, Committed).await.is_empty());
    till.write("after", COMMIT).await;

    till.send(0, "zombie").await.unwrap();
    Till::start(&harness, "till")
        .await
        .write("successor", COMMIT)
        .await;
    assert_eq!(reason(&till.send(0, "late").await.unwrap_err()), "FENCED");
    assert_eq!(reason(&till.end(COMMIT).await.unwrap_err()), "FENCED");
    assert_eq!(
        harness.read_with(0, Committed).await,
        ["resumed", "plain", "after", "successor"]
    );
}

#[tokio::test]
async fn a_stalled_last_stable_offset_is_reported_until_the_timeout_aborts_the_transaction() {
    let mut harness = Harness::start_with(&[("transactions.timeout_max", "3s")]).await;
    harness.create("t", 1).await;
    let too_long = Till::with_timeout(&harness, "till", 3_001)
        .await
        .err()
        .unwrap();
    assert!(
        too_long.message().contains("choose 1 to 3000"),
        "{too_long}"
    );
    let mut till = Till::with_timeout(&harness, "till", 3_000).await.unwrap();
    till.send(0, "slow").await.unwrap();
    for is_reported in [true, false] {
        let finding = async || {
            observe(
                has_finding(&harness, FindingReason::StableOffsetStalled),
                |it| *it == is_reported,
            )
        };
        Wait::seconds(30)
            .until("the finding changes", finding)
            .await;
    }
    assert_eq!(till.end(COMMIT).await.unwrap(), ABORT);
    till.write("next", COMMIT).await;
    assert_eq!(harness.read_with(0, Committed).await, ["next"]);
}

#[tokio::test]
async fn a_deleted_topic_does_not_block_the_commit_and_markers_are_no_lag() {
    let mut harness = Harness::start().await;
    harness.create("t", 1).await;
    let mut till = Till::start(&harness, "till").await;
    till.send(0, "deleted").await.unwrap();
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "t" }))
        .await
        .unwrap();
    assert_eq!(till.end(COMMIT).await.unwrap(), COMMIT);

    harness.create("t", 1).await;
    till.add_offset(1).await;
    till.write("read", COMMIT).await;
    till.write("aborted", ABORT).await;
    let group = GroupServiceClient::new(harness.channel.clone())
        .get_group(message!(GetGroupRequest { group: "billing" }))
        .await;
    let partition = group.unwrap().into_inner().partitions.remove(0);
    assert_eq!((partition.high_watermark, partition.lag), (4, Some(0)));
}

#[tokio::test]
async fn a_lag_is_not_zero_behind_an_open_transaction_or_beyond_the_end() {
    for (committed, lag) in [(1, Some(2)), (1_000, None)] {
        let mut harness = Harness::start().await;
        harness.create("t", 1).await;
        let mut till = Till::start(&harness, "till").await;
        till.add_offset(committed).await;
        till.write("read", COMMIT).await;
        till.send(0, "open").await.unwrap();
        let group = GroupServiceClient::new(harness.channel.clone())
            .get_group(message!(GetGroupRequest { group: "billing" }))
            .await;
        let partition = group.unwrap().into_inner().partitions.remove(0);
        assert_eq!((partition.high_watermark, partition.lag), (3, lag));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_keeps_its_isolation_when_the_leader_changes() {
    let mut brokers = cluster::start((0..3).map(|_| cluster::empty_dir()).collect()).await;
    let harness = &mut brokers[0];
    harness.create_replicated("t", 1, 3).await;
    cluster::wait_for_partitions(harness, "t", |it| it.leader.is_some()).await;
    let mut till = Till::start(harness, "till").await;
    till.send(0, "before").await.unwrap();
    let subscriptions = [message!(Subscription {
        topic: "t",
        start: earliest()
    })];
    let request = message!(SubscribeRequest {
        subscriptions,
        isolation: Uncommitted
    });
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut next_value = async || loop {
        let message = stream.message().await.unwrap().unwrap().message;
        if let Some(v1::subscribe_response::Message::Data(data)) = message {
            return data.records[0].value.clone().unwrap();
        }
    };
    assert_eq!(next_value().await, "before");

    let image = harness.broker.image();
    let name = harness.broker.facade().topic_name("topic", "t").unwrap();
    let leader = image
        .topic(&name)
        .unwrap()
        .partitions
        .iter()
        .find_map(|it| it.leader)
        .unwrap();
    let request = message!(DrainBrokerRequest {
        broker_id: leader.0 as i32
    });
    harness.cluster.drain_broker(request).await.unwrap();
    cluster::wait_for_partitions(harness, "t", |it| it.leader != Some(leader)).await;
    till.send(0, "after").await.unwrap();
    let value = tokio::time::timeout(std::time::Duration::from_secs(20), next_value());
    assert_eq!(value.await.expect("the open transaction is read"), "after");
}
