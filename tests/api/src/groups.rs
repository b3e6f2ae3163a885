//! A member of a consumer group, over gRPC.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::StreamExt as _;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as ClientMessage;
use headwater_proto::v1::consume_response::Message;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Status, Streaming};

use crate::{Harness, earliest};

/// A group member that confirms each assignment immediately.
pub struct Member {
    pub requests: mpsc::UnboundedSender<v1::ConsumeRequest>,
    pub responses: Streaming<v1::ConsumeResponse>,
    pub opened: v1::ConsumeOpened,
    pub epoch: i64,
    /// The flow-control credit that the received messages have used, and whether the last message
    /// reported that none was left.
    pub credit: (i64, bool),
    /// The assigned partitions, with the next offset in each.
    pub positions: BTreeMap<(String, i32), i64>,
    pub values: Vec<String>,
}

pub fn open(group: &str, topics: &[&str]) -> v1::ConsumeOpen {
    v1::ConsumeOpen {
        group: group.to_owned(),
        topics: topics.iter().map(|topic| (*topic).to_owned()).collect(),
        start: Some(earliest()),
        ..Default::default()
    }
}

impl Member {
    pub async fn join(harness: &Harness, open: v1::ConsumeOpen) -> Result<Member, Status> {
        let (requests, outgoing) = mpsc::unbounded_channel();
        let mut consumer = harness.consumer.clone();
        let stream = consumer.consume(UnboundedReceiverStream::new(outgoing));
        let mut responses = stream.await?.into_inner();
        let message = Some(ClientMessage::Open(open));
        requests.send(v1::ConsumeRequest { message }).unwrap();
        let Some(Message::Opened(opened)) = responses.next().await.unwrap()?.message else {
            panic!("the first response is not Opened");
        };
        Ok(Member {
            requests,
            responses,
            opened,
            epoch: 0,
            credit: (0, false),
            positions: BTreeMap::new(),
            values: Vec::new(),
        })
    }

    /// Sends a message. It is dropped if the stream has ended.
    pub fn send(&self, message: ClientMessage) {
        let message = Some(message);
        drop(self.requests.send(v1::ConsumeRequest { message }));
    }

    /// Receives and applies the next message; `None` at the end of the stream.
    pub async fn receive(&mut self) -> Option<Result<Message, Status>> {
        let next = timeout(Duration::from_secs(20), self.responses.next());
        let message = match next
            .await
            .expect("timed out waiting for a message from the broker")?
        {
            Ok(response) => {
                self.credit = (
                    self.credit.0 + response.charged_bytes,
                    response.awaits_credit,
                );
                response.message.unwrap()
            }
            Err(status) => return Some(Err(status)),
        };
        match &message {
            Message::Assignment(assignment) => {
                self.epoch = assignment.epoch;
                let reads = assignment
                    .partitions
                    .iter()
                    .map(|read| ((read.topic.clone(), read.partition), read.next_offset));
                self.positions = reads.collect();
                let epoch = self.epoch;
                self.send(ClientMessage::Heartbeat(v1::ConsumeHeartbeat { epoch }));
            }
            Message::Data(data) => {
                let entry = self
                    .positions
                    .get_mut(&(data.topic.clone(), data.partition));
                *entry.expect("the partition is assigned") = data.next_offset;
                let values = data
                    .records
                    .iter()
                    .map(|record| record.value.clone().unwrap())
                    .map(|value| String::from_utf8(value.to_vec()).unwrap());
                self.values.extend(values);
            }
            _ => {}
        }
        Some(Ok(message))
    }

    pub async fn receive_until(&mut self, condition: impl Fn(&Member) -> bool) {
        while !condition(self) {
            self.receive()
                .await
                .expect("the stream is still open")
                .unwrap();
        }
    }

    pub async fn wait_for_values(&mut self, count: usize) {
        self.receive_until(|member| member.values.len() >= count)
            .await;
    }

    /// Commits the current positions, and returns the errors.
    pub async fn commit(&mut self) -> Vec<v1::Error> {
        let offsets = self
            .positions
            .iter()
            .map(|((topic, partition), offset)| v1::GroupOffset {
                topic: topic.clone(),
                partition: *partition,
                offset: *offset,
                ..Default::default()
            })
            .collect();
        self.commit_offsets(offsets).await
    }

    pub async fn commit_offsets(&mut self, offsets: Vec<v1::GroupOffset>) -> Vec<v1::Error> {
        self.send(ClientMessage::Commit(v1::ConsumeCommit {
            request_seq: 7,
            offsets,
        }));
        loop {
            if let Message::Committed(committed) = self.receive().await.unwrap().unwrap() {
                assert_eq!(committed.request_seq, 7);
                return committed
                    .offsets
                    .into_iter()
                    .filter_map(|offset| offset.error)
                    .collect();
            }
        }
    }

    pub async fn leave(mut self) {
        self.send(ClientMessage::Leave(v1::ConsumeLeave {}));
        while let Some(message) = self.receive().await {
            message.unwrap();
        }
    }
}
