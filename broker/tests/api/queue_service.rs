//! `QueueService`. Unless a test says otherwise, the queue `jobs` reads the topic `jobs`.

mod admin;
mod deliveries;
mod monitoring;
mod redrive;

use headwater_proto::v1::DeliveryOutcome::{self, Accept, Reject, Release, Renew, Return};
use headwater_proto::v1::queue_service_client::QueueServiceClient;
use headwater_wait::{Wait, observe};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::*;

const WAIT: Wait = Wait::seconds(60).every_ms(10);

impl Harness {
    pub(super) fn queues(&self) -> QueueServiceClient<Channel> {
        QueueServiceClient::new(self.channel.clone())
    }

    pub(super) async fn declare(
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

    async fn create_jobs(&mut self, values: &[&str], settings: v1::QueueSettings) -> v1::Queue {
        self.create("jobs", 1).await;
        self.produce("jobs", 0, values).await;
        self.declare("jobs", &["jobs"], settings).await.unwrap()
    }

    pub(super) async fn queue(&self, queue: &str) -> v1::Queue {
        let response = self
            .queues()
            .get_queue(message!(GetQueueRequest { queue }))
            .await;
        response.unwrap().into_inner().queue.unwrap()
    }

    /// Waits for exactly `count` deliveries.
    pub(super) async fn pull(&self, queue: &str, count: usize) -> Vec<v1::Delivery> {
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

    /// Returns the reasons of the failures.
    pub(super) async fn acknowledge(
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

    /// Ends the next `count` deliveries with this outcome.
    pub(super) async fn process(
        &self,
        queue: &str,
        count: usize,
        outcome: DeliveryOutcome,
    ) -> Vec<v1::Delivery> {
        let deliveries = self.pull(queue, count).await;
        assert_eq!(self.acknowledge(queue, &deliveries, outcome).await, [""; 0]);
        deliveries
    }

    pub(super) async fn await_backlog(&self, queue: &str, backlog: i64) {
        WAIT.until("the queue has this backlog", async || {
            observe(self.queue(queue).await, |it| it.backlog == Some(backlog))
        })
        .await;
    }

    async fn delete_jobs_before(&mut self, before_offset: i64) {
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

pub(super) fn declare_request(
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

pub(super) fn acknowledge_request(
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

/// Returns both ends of a stream's requests.
pub(super) fn receive_requests(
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

pub(super) fn dead_letters_in(topic: &str) -> v1::QueueSettings {
    message!(QueueSettings {
        dead_letter_topic: topic.to_owned()
    })
}

/// Returns each delivery's offset and delivery count.
fn counts(deliveries: &[v1::Delivery]) -> Vec<(i64, i32)> {
    deliveries
        .iter()
        .map(|it| (it.record.as_ref().unwrap().offset, it.delivery_count))
        .collect()
}

#[track_caller]
fn assert_rejected(result: Result<impl std::fmt::Debug, Status>, expected: &str, text: &str) {
    let status = result.unwrap_err();
    assert!(
        reason(&status) == expected && status.message().contains(text),
        "{}: {}",
        reason(&status),
        status.message()
    );
}
