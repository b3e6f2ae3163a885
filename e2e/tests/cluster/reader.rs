//! Consumers that read the cluster's topic in the background.

use std::collections::BTreeSet;

use headwater_client::{Client, ConsumerRecord, Error, Position};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use crate::harness::{Cluster, WAIT};

pub(crate) struct Reader {
    records: watch::Receiver<Vec<ConsumerRecord>>,
    /// Dropping it stops the task.
    running: oneshot::Sender<()>,
    task: JoinHandle<Result<(), Error>>,
    /// A group delivers at least once.
    may_repeat: bool,
}

impl Reader {
    pub(crate) async fn standalone(client: &Client) -> Reader {
        let consumer = client.consumer().topic(Cluster::TOPIC, Position::Earliest);
        let mut consumer = consumer.build().await.unwrap();
        let ((read, records), (running, mut stopped)) =
            (watch::channel(Vec::new()), oneshot::channel());
        let task = tokio::spawn(async move {
            loop {
                let batch = tokio::select! {
                    batch = consumer.next_batch() => batch?.expect("it has no end"),
                    _ = &mut stopped => return Ok(()),
                };
                read.send_modify(|it| it.extend(batch.records));
            }
        });
        Reader {
            records,
            running,
            task,
            may_repeat: false,
        }
    }

    /// Joins a group. `earlier` holds the records that its previous member has read.
    pub(crate) async fn member(
        client: &Client,
        group: &str,
        earlier: Vec<ConsumerRecord>,
    ) -> Reader {
        let consumer = client.group(group).topic(Cluster::TOPIC);
        let mut consumer = consumer.start(Position::Earliest).build().await.unwrap();
        let ((read, records), (running, mut stopped)) =
            (watch::channel(earlier), oneshot::channel());
        let task = tokio::spawn(async move {
            loop {
                let batch = tokio::select! {
                    batch = consumer.next_batch() => batch?,
                    _ = &mut stopped => break,
                };
                read.send_modify(|it| it.extend(batch.records));
            }
            consumer.close().await
        });
        Reader {
            records,
            running,
            task,
            may_repeat: true,
        }
    }

    /// Asserts that the consumer has had no error, and returns its records.
    pub(crate) async fn finish(self) -> Vec<ConsumerRecord> {
        drop(self.running);
        self.task.await.unwrap().unwrap();
        self.records.borrow().clone()
    }

    /// Waits until the consumer fails.
    pub(crate) async fn error(self) -> Error {
        WAIT.until("the consumer fails", async || self.task.is_finished())
            .await;
        self.task.await.unwrap().unwrap_err()
    }

    /// Waits until the consumer has read exactly `stored`, and stops it.
    pub(crate) async fn assert_reads(self, stored: &[ConsumerRecord]) {
        let set = |records: &[ConsumerRecord]| -> BTreeSet<_> {
            records
                .iter()
                .map(|it| (it.partition, it.offset, it.value.clone()))
                .collect()
        };
        let (expected, may_repeat) = (set(stored), self.may_repeat);
        WAIT.until("the consumer has read every record", async || {
            self.task.is_finished() || expected.len() <= set(&self.records.borrow()).len()
        })
        .await;
        let read = self.finish().await;
        eprintln!(
            "a consumer has read {} of {} records",
            read.len(),
            stored.len()
        );
        assert!(set(&read) == expected);
        assert!(may_repeat || read.len() == stored.len());
    }
}
