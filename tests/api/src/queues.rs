//! Declares queues, and pulls and acknowledges their records.

use headwater_proto::v1::queue_service_client::QueueServiceClient;
use headwater_proto::v1::{self, DeliveryOutcome};
use headwater_wait::{Wait, observe};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::Status;
use tonic::transport::Channel;

use crate::Harness;

const WAIT: Wait = Wait::seconds(60).every_ms(10);

impl Harness {
    pub fn queues(&self) -> QueueServiceClient<Channel> {
        QueueServiceClient::new(self.channel.clone())
    }

    pub async fn declare(
        &self,
        queue: &str,
        topics: &[&str],
        settings: v1::QueueSettings,
    ) -> Result<v1::Queue, Status> {
        let declared = self
            .queues()
            .declare_queue(declare_request(queue, topics, settings))
            .await?;
        Ok(declared.into_inner().queue.unwrap())
    }

    pub async fn create_jobs(&mut self, values: &[&str], settings: v1::QueueSettings) -> v1::Queue {
        self.create("jobs", 1).await;
        self.produce("jobs", 0, values).await;
        self.declare("jobs", &["jobs"], settings).await.unwrap()
    }

    pub async fn queue(&self, queue: &str) -> v1::Queue {
        let response = self
            .queues()
            .get_queue(message!(GetQueueRequest { queue }))
            .await;
        response.unwrap().into_inner().queue.unwrap()
    }

    /// Waits for exactly `count` deliveries.
    pub async fn pull(&self, queue: &str, count: usize) -> Vec<v1::Delivery> {
        let mut deliveries = Vec::new();
        while deliveries.len() < count {
            let max_records = (count - deliveries.len()) as i32;
            let request = message!(PullRequest {
                queue,
                max_records,
                max_wait_ms: 30_000
            });
            let response = self.queues().pull(request).await.unwrap().into_inner();
            assert!(!response.deliveries.is_empty(), "{response:?}");
            deliveries.extend(response.deliveries);
        }
        deliveries
    }

    /// Acknowledges the deliveries with `outcome`. Returns the reason for each acknowledgement that
    /// has failed.
    pub async fn acknowledge(
        &self,
        queue: &str,
        deliveries: &[v1::Delivery],
        outcome: DeliveryOutcome,
    ) -> Vec<String> {
        let response = self
            .queues()
            .acknowledge(acknowledge_request(queue, deliveries, outcome))
            .await;
        let failures = response.unwrap().into_inner().failures;
        failures
            .into_iter()
            .map(|it| it.error.unwrap().reason)
            .collect()
    }

    /// Pulls the next `count` deliveries, and acknowledges them with this outcome.
    pub async fn process(
        &self,
        queue: &str,
        count: usize,
        outcome: DeliveryOutcome,
    ) -> Vec<v1::Delivery> {
        let deliveries = self.pull(queue, count).await;
        assert_eq!(self.acknowledge(queue, &deliveries, outcome).await, [""; 0]);
        deliveries
    }

    pub async fn await_backlog(&self, queue: &str, backlog: i64) {
        WAIT.until("the queue has this backlog", async || {
            observe(self.queue(queue).await, |it| it.backlog == Some(backlog))
        })
        .await;
    }

    pub async fn delete_jobs_before(&mut self, before_offset: i64) {
        let partitions = [message!(DeleteRecordsPartition { before_offset })];
        self.topics
            .delete_records(message!(DeleteRecordsRequest {
                topic: "jobs",
                partitions
            }))
            .await
            .unwrap();
    }
}

/// Helpers for the queue `q`, which usually reads the topic `t`.
impl Harness {
    /// Declares `q` without a backoff, and with locks that outlast the test.
    pub async fn declare_q(&self) {
        self.declare_q_on("t").await;
    }

    pub async fn declare_q_on(&self, topic: &str) {
        let settings = message!(QueueSettings {
            backoff_ms: 0,
            lock_duration_ms: 600_000
        });
        self.declare("q", &[topic], settings).await.unwrap();
    }

    pub async fn create_q(&mut self, partitions: i32) {
        self.create("t", partitions).await;
        self.declare_q().await;
    }

    /// Pulls without waiting for new records.
    pub async fn pull_now(&self, max_records: i32) -> v1::PullResponse {
        let request = message!(PullRequest {
            queue: "q",
            max_records,
            max_wait_ms: 0
        });
        self.queues().pull(request).await.unwrap().into_inner()
    }

    pub async fn finish(&self, deliveries: &[v1::Delivery], outcome: v1::DeliveryOutcome) {
        assert_eq!(self.acknowledge("q", deliveries, outcome).await, [""; 0]);
    }

    pub async fn delete_t_before(&mut self, before_offset: i64) {
        let partitions = [message!(DeleteRecordsPartition { before_offset })];
        let request = message!(DeleteRecordsRequest {
            topic: "t",
            partitions
        });
        self.topics.delete_records(request).await.unwrap();
    }

    /// Pulls until the backlog is 0, and asserts that nothing is delivered. Use it if the remaining
    /// offsets have no records.
    pub async fn await_only_gaps(&self) {
        WAIT.until("the backlog is empty", async || {
            assert_eq!(self.pull_now(1).await.deliveries, []);
            observe(self.queue("q").await, |it| it.backlog == Some(0))
        })
        .await;
    }

    pub async fn await_dead_letter_error(&self, text: &str) {
        WAIT.until("the dead letters are blocked", async || {
            observe(self.queue("q").await, |it| {
                it.partitions[0].dead_letter_error.contains(text)
            })
        })
        .await;
    }
}

pub fn declare_request(
    queue: &str,
    topics: &[&str],
    settings: v1::QueueSettings,
) -> v1::DeclareQueueRequest {
    let topics = Vec::from_iter(topics.iter().map(ToString::to_string));
    message!(DeclareQueueRequest {
        queue,
        topics,
        settings
    })
}

pub fn acknowledge_request(
    queue: &str,
    deliveries: &[v1::Delivery],
    outcome: DeliveryOutcome,
) -> v1::AcknowledgeRequest {
    let entries = deliveries.iter().map(|it| {
        message!(Acknowledgement {
            receipt: it.receipt.clone(),
            outcome
        })
    });
    message!(AcknowledgeRequest {
        queue,
        acknowledgements: Vec::from_iter(entries)
    })
}

/// Returns the sender and the stream for the requests of a `Receive` call. The first request is
/// already queued.
pub fn receive_requests(
    queue: &str,
    credit: i32,
) -> (
    mpsc::UnboundedSender<v1::ReceiveRequest>,
    UnboundedReceiverStream<v1::ReceiveRequest>,
) {
    let (sender, receiver) = mpsc::unbounded_channel();
    sender
        .send(message!(ReceiveRequest { queue, credit }))
        .unwrap();
    (sender, receiver.into())
}

pub fn dead_letters_in(topic: &str) -> v1::QueueSettings {
    message!(QueueSettings {
        dead_letter_topic: topic.to_owned()
    })
}

pub fn delivered_records(deliveries: &[v1::Delivery]) -> impl Iterator<Item = &v1::Record> {
    deliveries.iter().map(|it| it.record.as_ref().unwrap())
}

pub fn delivered_offsets(deliveries: &[v1::Delivery]) -> Vec<i64> {
    delivered_records(deliveries).map(|it| it.offset).collect()
}

pub fn delivered_values(deliveries: &[v1::Delivery]) -> Vec<&str> {
    delivered_records(deliveries)
        .map(|it| str::from_utf8(it.value.as_ref().unwrap()).unwrap())
        .collect()
}
