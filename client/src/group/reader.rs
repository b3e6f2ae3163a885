//! Fetches a member's remote partitions from their leaders.

use std::collections::{BTreeMap, VecDeque};

use tokio::sync::mpsc;
use tokio::time::sleep;

use super::GroupPartition;
use crate::client::Client;
use crate::consumer::{Consumer, ConsumerBatch};
use crate::error::Error;
use crate::limits;
use crate::record::Position;
use crate::task::Task;

/// A command for the reader.
#[derive(Debug)]
pub(super) enum Order {
    /// Starts reading a partition at a position. Its results carry the command's id.
    Read {
        number: u64,
        partition: GroupPartition,
        position: Position,
    },
    /// Stops reading a partition.
    Leave(GroupPartition),
}

/// A result of a `Read` command.
#[derive(Debug)]
pub(super) struct Arrival {
    pub(super) number: u64,
    pub(super) partition: GroupPartition,
    pub(super) what: What,
}

#[derive(Debug)]
pub(super) enum What {
    /// The start position was resolved to this offset.
    Began(u64),
    Batch(ConsumerBatch),
    Failed(Error),
}

/// Handle of the reader task, which stops on drop. It prefetches one batch.
#[derive(Debug)]
pub(super) struct Reader {
    client: Client,
    decoded_bytes_max: usize,
    running: Option<Running>,
}

#[derive(Debug)]
struct Running {
    orders: mpsc::UnboundedSender<Order>,
    arrivals: mpsc::Receiver<Arrival>,
    _task: Task<()>,
}

impl Reader {
    /// The task starts with the first command.
    pub(super) fn new(client: Client, decoded_bytes_max: usize) -> Reader {
        Reader {
            client,
            decoded_bytes_max,
            running: None,
        }
    }

    pub(super) fn order(&mut self, orders: Vec<Order>) -> Result<(), Error> {
        if orders.is_empty() {
            return Ok(());
        }
        if self.running.is_none() {
            self.running = Some(self.start()?);
        }
        let running = self.running.as_ref().expect("it was started above");
        for order in orders {
            // The send cannot fail: the task runs until this handle is dropped.
            drop(running.orders.send(order));
        }
        Ok(())
    }

    fn start(&self) -> Result<Running, Error> {
        let consumer = self.client.consumer();
        let consumer = consumer.decoded_bytes_max(self.decoded_bytes_max).empty()?;
        let (orders, ordered) = mpsc::unbounded_channel();
        let (arrived, arrivals) = mpsc::channel(1);
        let work = Work {
            consumer,
            waiting: VecDeque::new(),
            numbers: BTreeMap::new(),
            arrived,
        };
        Ok(Running {
            orders,
            arrivals,
            _task: Task::spawn(work.run(ordered)),
        })
    }

    /// Waits for the next result. Cancel-safe.
    pub(super) async fn next(&mut self) -> Arrival {
        let arrival = match &mut self.running {
            Some(running) => running.arrivals.recv().await,
            None => None,
        };
        match arrival {
            Some(arrival) => arrival,
            None => std::future::pending().await,
        }
    }
}

struct Work {
    consumer: Consumer,
    /// Commands not yet executed.
    waiting: VecDeque<Order>,
    /// The id of the command under which each partition is read.
    numbers: BTreeMap<GroupPartition, u64>,
    arrived: mpsc::Sender<Arrival>,
}

impl Work {
    async fn run(mut self, mut orders: mpsc::UnboundedReceiver<Order>) {
        loop {
            while let Ok(order) = orders.try_recv() {
                self.waiting.push_back(order);
            }
            if let Some(order) = self.waiting.pop_front() {
                self.carry_out(order).await;
                continue;
            }
            let batch = tokio::select! {
                order = orders.recv() => match order {
                    Some(order) => {
                        self.waiting.push_back(order);
                        continue;
                    }
                    None => return,
                },
                batch = self.consumer.next_batch(), if self.consumer.is_reading() => batch,
            };
            match batch {
                Ok(Some(batch)) => {
                    let (topic, partition) = (batch.topic.clone(), batch.partition);
                    self.tell(GroupPartition { topic, partition }, What::Batch(batch))
                        .await;
                }
                Ok(None) => {}
                Err(error) => self.failed(error).await,
            }
        }
    }

    async fn carry_out(&mut self, order: Order) {
        let (number, partition, position) = match order {
            Order::Leave(partition) => {
                self.numbers.remove(&partition);
                self.consumer.forget(&partition.topic, partition.partition);
                return;
            }
            Order::Read {
                number,
                partition,
                position,
            } => (number, partition, position),
        };
        let GroupPartition {
            topic,
            partition: index,
        } = &partition;
        self.numbers.insert(partition.clone(), number);
        match self.consumer.seek(topic, *index, position).await {
            Ok(()) => {
                let offset = self.consumer.position(topic, *index).unwrap_or_default();
                self.tell(partition, What::Began(offset)).await;
            }
            // The leader is changing or has just failed.
            Err(error) if error.is_transient() => {
                tracing::debug!(%error, ?partition, "cannot start reading the partition yet");
                self.waiting.push_back(Order::Read {
                    number,
                    partition,
                    position,
                });
                sleep(limits::LEADER_PAUSE).await;
            }
            Err(error) => self.tell(partition, What::Failed(error)).await,
        }
    }

    async fn failed(&mut self, error: Error) {
        if let Error::OffsetOutOfRange {
            topic,
            partition,
            offset,
            log_start_offset,
            high_watermark,
        } = &error
        {
            // Retention deleted the records before the member read them.
            let partition = GroupPartition {
                topic: topic.as_str().into(),
                partition: *partition,
            };
            let offset = (*offset).clamp(*log_start_offset, *high_watermark);
            if let Some(number) = self.numbers.get(&partition) {
                self.waiting.push_back(Order::Read {
                    number: *number,
                    partition,
                    position: Position::Offset(offset),
                });
            }
            return;
        }
        if let Some((topic, partition)) = error.place() {
            let topic = topic.into();
            self.tell(GroupPartition { topic, partition }, What::Failed(error))
                .await;
        }
        sleep(limits::LEADER_PAUSE).await;
    }

    async fn tell(&self, partition: GroupPartition, what: What) {
        if let Some(number) = self.numbers.get(&partition) {
            let arrival = Arrival {
                number: *number,
                partition,
                what,
            };
            // If the member is gone, this task is about to be dropped.
            drop(self.arrived.send(arrival).await);
        }
    }
}
