//! Producers that keep sending while brokers stop and restart.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_client::{Client, Delivery, Error, Producer, ProducerConfig, ProducerRecord};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::History;

/// Maximum number of unacknowledged records per producer. Enough to keep several batches in flight.
const IN_FLIGHT_MAX: usize = 2_000;

/// Background producers.
pub struct Load {
    producer_tasks: JoinSet<History>,
    stop: watch::Sender<bool>,
}

impl Load {
    /// Starts `producer_count` idempotent producers, each sending round-robin to all partitions.
    pub fn start(
        client: &Client,
        topic: &str,
        partition_count: u32,
        producer_count: usize,
    ) -> Load {
        Load::start_throttled(
            client,
            topic,
            partition_count,
            producer_count,
            Duration::ZERO,
        )
    }

    /// Like `start`, with a pause after each record, for long-running tests.
    pub fn start_throttled(
        client: &Client,
        topic: &str,
        partition_count: u32,
        producer_count: usize,
        pause: Duration,
    ) -> Load {
        let (stop, stopped) = watch::channel(false);
        let mut tasks = JoinSet::new();
        for sender in 0..producer_count {
            let (client, topic, stopped) = (client.clone(), Arc::from(topic), stopped.clone());
            tasks.spawn(send(client, topic, partition_count, sender, pause, stopped));
        }
        Load {
            producer_tasks: tasks,
            stop,
        }
    }

    /// Stops the producers, waits for all outcomes and returns the combined history.
    pub async fn finish(self) -> History {
        self.stop.send_replace(true);
        let mut history = History::default();
        for sender in self.producer_tasks.join_all().await {
            history.merge(sender);
        }
        history
    }
}

async fn send(
    client: Client,
    topic: Arc<str>,
    partition_count: u32,
    sender: usize,
    pause: Duration,
    stopped: watch::Receiver<bool>,
) -> History {
    let new_producer = || {
        client
            .producer(ProducerConfig::new())
            .expect("the defaults work")
    };
    let mut producer: Producer = new_producer();
    let mut history = History::default();
    let mut in_flight: VecDeque<(Bytes, Delivery)> = VecDeque::new();
    for (number, partition) in (0..partition_count).cycle().enumerate() {
        if *stopped.borrow() {
            break;
        }
        let value = Bytes::from(format!("{sender}-{number}"));
        let record = ProducerRecord::new(topic.clone(), value.clone()).partition(partition);
        match producer.send(record).await {
            Ok(delivery) => in_flight.push_back((value, delivery)),
            Err(error) => panic!("a record was rejected: {error}"),
        }
        if !pause.is_zero() {
            tokio::time::sleep(pause).await;
        }
        if IN_FLIGHT_MAX <= in_flight.len() {
            let (value, delivery) = in_flight.pop_front().expect("it is not empty");
            if record_outcome(&mut history, value, delivery.await) {
                producer = new_producer();
            }
        }
    }
    for (value, delivery) in in_flight {
        record_outcome(&mut history, value, delivery.await);
    }
    history
}

/// Records the outcome. Returns true if the producer must be replaced.
fn record_outcome(
    history: &mut History,
    value: Bytes,
    outcome: Result<headwater_client::RecordMetadata, Error>,
) -> bool {
    match outcome {
        Ok(metadata) => {
            let offset = metadata.offset.expect("acks are enabled");
            history.record_acked(metadata.partition, offset, value);
            false
        }
        Err(Error::OutcomeUnknown { .. }) => {
            history.record_unknown_outcome();
            true
        }
        Err(error) => panic!("a record has failed: {error}"),
    }
}
