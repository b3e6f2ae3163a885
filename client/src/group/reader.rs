//! Fetches a member's remote partitions, which are those not led by the coordinator's broker, from
//! their leaders.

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
pub(super) enum ReaderCommand {
    /// Starts reading a partition at a position. Its results carry the command's id.
    Read {
        id: u64,
        partition: GroupPartition,
        position: Position,
    },
    /// Stops reading a partition.
    Stop(GroupPartition),
}

/// A result of a `Read` command.
#[derive(Debug)]
pub(super) struct ReadResult {
    pub(super) command_id: u64,
    pub(super) partition: GroupPartition,
    pub(super) event: ReadEvent,
}

#[derive(Debug)]
pub(super) enum ReadEvent {
    /// The start position was resolved to this offset.
    Started(u64),
    Batch(ConsumerBatch),
    Failed(Error),
}

/// Handle of the reader task, which stops on drop. It prefetches one batch.
#[derive(Debug)]
pub(super) struct Reader {
    client: Client,
    decoded_bytes_max: usize,
    task: Option<ReaderTask>,
}

#[derive(Debug)]
struct ReaderTask {
    commands: mpsc::UnboundedSender<ReaderCommand>,
    results: mpsc::Receiver<ReadResult>,
    _task: Task<()>,
}

impl Reader {
    /// Creates a reader. Its task is not started until the first command is submitted.
    pub(super) fn new(client: Client, decoded_bytes_max: usize) -> Reader {
        Reader {
            client,
            decoded_bytes_max,
            task: None,
        }
    }

    pub(super) fn submit(&mut self, commands: Vec<ReaderCommand>) -> Result<(), Error> {
        if commands.is_empty() {
            return Ok(());
        }
        if self.task.is_none() {
            self.task = Some(self.start()?);
        }
        let running = self.task.as_ref().expect("it was started above");
        for command in commands {
            // The send cannot fail: the task runs until this handle is dropped.
            drop(running.commands.send(command));
        }
        Ok(())
    }

    fn start(&self) -> Result<ReaderTask, Error> {
        let consumer = self.client.consumer();
        let consumer = consumer.decoded_bytes_max(self.decoded_bytes_max).empty()?;
        let (commands, command_rx) = mpsc::unbounded_channel();
        let (result_tx, results) = mpsc::channel(1);
        let worker = Worker {
            consumer,
            pending: VecDeque::new(),
            command_ids: BTreeMap::new(),
            result_tx,
        };
        Ok(ReaderTask {
            commands,
            results,
            _task: Task::spawn(worker.run(command_rx)),
        })
    }

    /// Waits for the next result. Cancel-safe.
    pub(super) async fn next(&mut self) -> ReadResult {
        let result = match &mut self.task {
            Some(running) => running.results.recv().await,
            None => None,
        };
        match result {
            Some(result) => result,
            None => std::future::pending().await,
        }
    }
}

struct Worker {
    consumer: Consumer,
    /// Commands not yet executed.
    pending: VecDeque<ReaderCommand>,
    /// The id of the current `Read` command of each partition.
    command_ids: BTreeMap<GroupPartition, u64>,
    result_tx: mpsc::Sender<ReadResult>,
}

impl Worker {
    async fn run(mut self, mut commands: mpsc::UnboundedReceiver<ReaderCommand>) {
        loop {
            while let Ok(command) = commands.try_recv() {
                self.pending.push_back(command);
            }
            if let Some(command) = self.pending.pop_front() {
                self.execute(command).await;
                continue;
            }
            let batch = tokio::select! {
                command = commands.recv() => match command {
                    Some(command) => {
                        self.pending.push_back(command);
                        continue;
                    }
                    None => return,
                },
                batch = self.consumer.next_progress(), if self.consumer.is_reading() => batch,
            };
            match batch {
                Ok(Some(batch)) => {
                    let (topic, partition) = (batch.topic.clone(), batch.partition);
                    self.send_result(GroupPartition { topic, partition }, ReadEvent::Batch(batch))
                        .await;
                }
                Ok(None) => {}
                Err(error) => self.on_error(error).await,
            }
        }
    }

    async fn execute(&mut self, command: ReaderCommand) {
        let (command_id, partition, position) = match command {
            ReaderCommand::Stop(partition) => {
                self.command_ids.remove(&partition);
                self.consumer
                    .remove_partition(&partition.topic, partition.partition);
                return;
            }
            ReaderCommand::Read {
                id: command_id,
                partition,
                position,
            } => (command_id, partition, position),
        };
        let GroupPartition {
            topic,
            partition: index,
        } = &partition;
        self.command_ids.insert(partition.clone(), command_id);
        match self.consumer.seek(topic, *index, position).await {
            Ok(()) => {
                let offset = self.consumer.position(topic, *index).unwrap_or_default();
                self.send_result(partition, ReadEvent::Started(offset))
                    .await;
            }
            // The leader is changing or has just failed, so retry the command after a delay.
            Err(error) if error.is_transient() => {
                tracing::debug!(%error, ?partition, "cannot start reading the partition yet");
                self.pending.push_back(ReaderCommand::Read {
                    id: command_id,
                    partition,
                    position,
                });
                sleep(limits::LEADER_LOOKUP_INTERVAL).await;
            }
            Err(error) => self.send_result(partition, ReadEvent::Failed(error)).await,
        }
    }

    async fn on_error(&mut self, error: Error) {
        if let Error::OffsetOutOfRange {
            topic,
            partition,
            offset,
            log_start_offset,
            high_watermark,
        } = &error
        {
            // Retention deleted the records before the member read them. Resume at the nearest
            // readable offset.
            let partition = GroupPartition {
                topic: topic.as_str().into(),
                partition: *partition,
            };
            let offset = (*offset).clamp(*log_start_offset, *high_watermark);
            if let Some(command_id) = self.command_ids.get(&partition) {
                self.pending.push_back(ReaderCommand::Read {
                    id: *command_id,
                    partition,
                    position: Position::Offset(offset),
                });
            }
            return;
        }
        if let Some((topic, partition)) = error.topic_partition() {
            let topic = topic.into();
            self.send_result(
                GroupPartition { topic, partition },
                ReadEvent::Failed(error),
            )
            .await;
        }
        sleep(limits::LEADER_LOOKUP_INTERVAL).await;
    }

    async fn send_result(&self, partition: GroupPartition, event: ReadEvent) {
        if let Some(command_id) = self.command_ids.get(&partition) {
            let result = ReadResult {
                command_id: *command_id,
                partition,
                event,
            };
            // The send fails only if the member is gone, in which case this task is about to be
            // aborted.
            drop(self.result_tx.send(result).await);
        }
    }
}
