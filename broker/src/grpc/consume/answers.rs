//! Reads a member's assigned partitions as fast as its client consumes them.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use futures::Stream;
use headwater_core::group::GroupEpoch;
use headwater_core::reason::Reason;
use headwater_core::replica::Rejection;
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_proto::v1::consume_response::Message;
use headwater_record::Offset;
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tonic::Status;

use super::super::cursors::{Cursor, Cursors, Reading};
use super::super::fetched::{self, Named};
use super::super::{convert, status};
use super::news::News;
use crate::contact::Contact;
use crate::error::BrokerError;
use crate::facade::{Beginning, Broker, FetchedPartition, ReadElsewhere, Route};
use crate::limits::{DRAIN_RECONNECT, HEARTBEAT_DEFAULT};
use crate::partition::read::Position;

/// The response side of a `Consume` stream.
pub(super) struct Answers {
    broker: Arc<Broker>,
    reading: Reading,
    draining: watch::Receiver<bool>,
    contact: watch::Receiver<Contact>,
    news: mpsc::Receiver<News>,
    /// Messages to send before more records are read.
    said: VecDeque<Message>,
    cursors: Cursors,
    /// Not read until the client resumes them.
    paused: Vec<Cursor>,
    /// Not read until the client seeks to another offset.
    failed: Vec<Cursor>,
    /// Read by the client directly from their leaders.
    elsewhere: Vec<ReadElsewhere>,
    /// Bytes of records that the client can still accept.
    credit_bytes: i64,
}

impl Answers {
    pub(super) fn new(
        broker: Arc<Broker>,
        opened: v1::ConsumeOpened,
        reading: Reading,
        credit_bytes: i64,
        news: mpsc::Receiver<News>,
    ) -> Answers {
        Answers {
            draining: broker.draining(),
            contact: broker.contact(),
            broker,
            reading,
            news,
            said: VecDeque::from([Message::Opened(opened)]),
            cursors: Cursors::default(),
            paused: Vec::new(),
            failed: Vec::new(),
            elsewhere: Vec::new(),
            credit_bytes,
        }
    }

    /// Returns the response stream. It ends after an error or a `Draining` message.
    pub(super) fn into_stream(
        self,
    ) -> impl Stream<Item = Result<v1::ConsumeResponse, Status>> + Send {
        futures::stream::unfold(Some(self), |answers| async move {
            let mut answers = answers?;
            let message = answers.next().await.transpose()?;
            let is_last = matches!(message, Err(_) | Ok(Message::Draining(_)));
            let response = message.map(|message| v1::ConsumeResponse {
                message: Some(message),
            });
            let response = response.map_err(|error| status::status(&error));
            Some((response, Some(answers).filter(|_| !is_last)))
        })
    }

    /// Returns the next message, or `None` at the end of the stream.
    async fn next(&mut self) -> Result<Option<Message>, BrokerError> {
        let heartbeat_at = Instant::now() + HEARTBEAT_DEFAULT;
        loop {
            // If this broker is isolated, the group already has another coordinator.
            if *self.draining.borrow() || *self.contact.borrow() == Contact::Isolated {
                let reconnect_after_ms = DRAIN_RECONNECT.as_millis() as i64;
                let draining = v1::SubscribeDraining { reconnect_after_ms };
                return Ok(Some(Message::Draining(draining)));
            }
            while let Ok(news) = self.news.try_recv() {
                self.take(news)?;
            }
            if let Some(message) = self.said.pop_front() {
                return Ok(Some(message));
            }
            let has_room = self.credit_bytes > 0;
            if has_room && let Some(data) = self.read().await {
                return Ok(Some(Message::Data(data)));
            }
            tokio::select! {
                news = self.news.recv() => match news {
                    Some(news) => self.take(news)?,
                    None => return Ok(None),
                },
                () = self.cursors.news(), if has_room => {}
                () = tokio::time::sleep_until(heartbeat_at) => {
                    return Ok(Some(Message::Heartbeat(v1::SubscribeHeartbeat { partitions: Vec::new(), quorum_lost: self.broker.has_lost_quorum() })));
                }
                _ = self.draining.changed() => {}
                _ = self.contact.changed() => {}
            }
        }
    }

    fn take(&mut self, news: News) -> Result<(), BrokerError> {
        match news {
            News::Assigned {
                epoch,
                partitions,
                beginning,
            } => self.assign(epoch, &partitions, beginning),
            News::Credit(bytes) => {
                self.credit_bytes = self.credit_bytes.saturating_add(bytes.max(0))
            }
            News::Seek(partition, offset) => self.seek(partition, offset),
            News::Pause(partitions) => self.pause(&partitions),
            News::Tell(message) => self.said.push_back(message),
            News::Failed(error) => {
                self.broker.observe_error(&error);
                return Err(error);
            }
        }
        Ok(())
    }

    fn all(&self) -> impl Iterator<Item = &Cursor> {
        self.cursors.iter().chain(&self.paused).chain(&self.failed)
    }

    fn assign(
        &mut self,
        epoch: GroupEpoch,
        partitions: &BTreeSet<PartitionKey>,
        beginning: Beginning,
    ) {
        self.elsewhere.retain(|it| partitions.contains(&it.key));
        self.elsewhere.extend(beginning.elsewhere);
        let keys = self.all().map(|cursor| cursor.partition.key());
        let gone: Vec<_> = keys.filter(|key| !partitions.contains(key)).collect();
        for key in gone {
            drop(self.cursors.remove(key));
            for resting in [&mut self.paused, &mut self.failed] {
                resting.retain(|cursor| cursor.partition.key() != key);
            }
        }
        let mut errors = Vec::new();
        for (partition, offset) in beginning.read {
            let cursor = |next_offset| Cursor::new(partition.clone(), next_offset, None);
            match offset {
                Ok(offset) => self.cursors.add(cursor(offset)),
                Err(error) => {
                    self.failed.push(cursor(Offset::ZERO));
                    errors.push(self.error(&partition, Offset::ZERO, error));
                }
            }
        }
        let assigned = self.all().map(|cursor| {
            let Named {
                topic,
                topic_id,
                partition,
            } = Named::from(&cursor.partition);
            v1::AssignedPartition {
                topic,
                topic_id,
                partition,
                next_offset: cursor.next_offset.to_i64(),
                ..v1::AssignedPartition::default()
            }
        });
        let elsewhere = self.elsewhere.iter().map(elsewhere_to_wire);
        let mut partitions: Vec<_> = assigned.chain(elsewhere).collect();
        partitions.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
        self.said
            .push_back(Message::Assignment(v1::ConsumeAssignment {
                epoch: epoch.0 as i64,
                partitions,
            }));
        self.said.extend(errors.into_iter().map(Message::Data));
    }

    fn seek(&mut self, partition: PartitionKey, offset: Offset) {
        let is_it = |cursor: &Cursor| cursor.partition.key() == partition;
        let sought = match self.paused.iter_mut().find(|cursor| is_it(cursor)) {
            Some(paused) => {
                paused.next_offset = offset;
                Named::from(&paused.partition)
            }
            None => {
                let failed = self.failed.extract_if(.., |cursor| is_it(cursor)).next();
                let Some(mut cursor) = failed.or_else(|| self.cursors.remove(partition)) else {
                    return;
                };
                cursor.next_offset = offset;
                let named = Named::from(&cursor.partition);
                self.cursors.add(cursor);
                named
            }
        };
        self.said.push_back(Message::Sought(v1::ConsumeSought {
            topic: sought.topic,
            partition: sought.partition,
            next_offset: offset.to_i64(),
            error: None,
        }));
    }

    fn pause(&mut self, partitions: &BTreeSet<PartitionKey>) {
        for cursor in std::mem::take(&mut self.paused) {
            self.cursors.add(cursor);
        }
        let paused = partitions
            .iter()
            .filter_map(|key| self.cursors.remove(*key));
        self.paused = paused.collect();
    }

    /// Reads from the next partition that has data, round-robin.
    async fn read(&mut self) -> Option<v1::PartitionData> {
        loop {
            let number = self.cursors.next_behind()?;
            let read = self.reading.read(&self.broker, &mut self.cursors, number);
            let Some(fetched) = read.await else {
                continue;
            };
            let cursor = self.cursors.get_mut(number);
            match fetched.result {
                // Retention deleted records before the member read them.
                Err(BrokerError::OffsetOutOfRange { start, .. }) if cursor.next_offset < start => {
                    cursor.next_offset = start;
                }
                Err(error) => {
                    let key = cursor.partition.key();
                    // Members look up the leader again after NOT_LEADER, but report other errors to
                    // the application.
                    let error = match self.broker.is_failover(&error)
                        && error.reason() != Reason::NotLeader
                    {
                        true => BrokerError::Refused {
                            topic: cursor.partition.topic().to_string(),
                            partition: key.index,
                            refusal: Rejection::NotLeader,
                        },
                        false => error,
                    };
                    return Some(self.fail(key, error));
                }
                Ok(_) => {
                    cursor.next_offset = fetched.next_offset;
                    let data = fetched::data((&cursor.partition).into(), fetched);
                    self.credit_bytes -= charged_bytes(&data);
                    return Some(data);
                }
            }
        }
    }

    /// Suspends a partition that cannot be read, so that it does not block the others.
    fn fail(&mut self, partition: PartitionKey, error: BrokerError) -> v1::PartitionData {
        let cursor = self
            .cursors
            .remove(partition)
            .expect("the partition was just read");
        let data = self.error(&cursor.partition, cursor.next_offset, error);
        self.failed.push(cursor);
        data
    }

    fn error(
        &self,
        partition: &Route,
        next_offset: Offset,
        error: BrokerError,
    ) -> v1::PartitionData {
        self.broker.observe_error(&error);
        let failed = FetchedPartition {
            bounds: partition.bounds(),
            next_offset,
            result: Err(error),
        };
        fetched::data(partition.into(), failed)
    }
}

fn elsewhere_to_wire(partition: &ReadElsewhere) -> v1::AssignedPartition {
    let (next_offset, start) = match partition.place {
        Position::Offset(offset) => (offset, None),
        place => (-1, Some(convert::position_to_wire(place))),
    };
    v1::AssignedPartition {
        topic: partition.topic.clone(),
        topic_id: partition.key.topic.to_string(),
        partition: partition.key.index as i32,
        next_offset,
        leader_address: Some(partition.leader_address.clone()),
        start,
    }
}

/// Returns the credit that `data` consumes: the encoded size of `batches` and `records`, without
/// the enclosing fields.
fn charged_bytes(data: &v1::PartitionData) -> i64 {
    let records = data.records.iter().map(|record| record.encoded_len());
    (data.batches.len() + records.sum::<usize>()) as i64
}
