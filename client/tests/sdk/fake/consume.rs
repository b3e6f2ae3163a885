//! ConsumerService: subscriptions with whole batches.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use headwater_proto::v1;
use headwater_proto::v1::consume_response::Message as ConsumeMessage;
use headwater_proto::v1::consumer_service_server::ConsumerService;
use headwater_proto::v1::position::Position;
use headwater_proto::v1::subscribe_response::Message;
use tokio::sync::mpsc;
use tonic::{Code, Request, Response, Status};
use tonic_types::{ErrorDetails, StatusExt};

use super::{FakePartition, Shared, State};

pub(crate) struct Consumer(pub(crate) Arc<Shared>, pub(crate) i32);

type SubscribeResult = Result<v1::SubscribeResponse, Status>;

/// Builds a status with Headwater's error details.
pub(crate) fn status(
    code: Code,
    reason: &str,
    metadata_pairs: &[(&str, &str)],
    retriable: bool,
) -> Status {
    let mut details = ErrorDetails::new();
    let metadata_pairs = metadata_pairs
        .iter()
        .map(|(name, value)| (name.to_string(), value.to_string()));
    details.set_error_info(
        reason,
        "headwater.dev",
        metadata_pairs.collect::<std::collections::HashMap<_, _>>(),
    );
    if retriable {
        details.set_retry_info(Some(Duration::from_millis(1)));
    }
    Status::with_error_details(code, "the fake says so", details)
}

/// Converts a per-entry error to the status of a whole call.
pub(crate) fn from_entry(error: v1::Error) -> Status {
    let details: Vec<_> = error.metadata.iter().map(|(a, b)| (&**a, &**b)).collect();
    status(Code::Unavailable, &error.reason, &details, error.retriable)
}

#[tonic::async_trait]
impl ConsumerService for Consumer {
    type SubscribeStream = Pin<Box<dyn Stream<Item = SubscribeResult> + Send>>;

    type ConsumeStream = Pin<Box<dyn Stream<Item = Result<v1::ConsumeResponse, Status>> + Send>>;

    /// A group whose members are assigned no partitions.
    async fn consume(
        &self,
        request: Request<tonic::Streaming<v1::ConsumeRequest>>,
    ) -> Result<Response<Self::ConsumeStream>, Status> {
        let id = super::broker_id_if_direct(&request, self.1);
        let mut state = self.0.state();
        if let Some(fault) = state.join_faults.pop_front() {
            return Ok(Response::new(Box::pin(futures::stream::iter([Err(fault)]))));
        }
        if id.is_some_and(|id| id != state.coordinator) {
            let address = &state.brokers[state.coordinator as usize - 1];
            let details = [("leader_address", address.as_str())];
            return Err(status(Code::Unavailable, "NOT_COORDINATOR", &details, true));
        }
        let response = |message| {
            Ok(v1::ConsumeResponse {
                charged_bytes: 0,
                awaits_credit: false,
                message: Some(message),
            })
        };
        let opened = v1::ConsumeOpened {
            member_id: format!("at-{}", self.1),
            heartbeat_interval_ms: 10,
            ..v1::ConsumeOpened::default()
        };
        let first = [
            response(ConsumeMessage::Opened(opened)),
            response(ConsumeMessage::Assignment(v1::ConsumeAssignment::default())),
        ];
        // Ends when the member leaves.
        let requests = request.into_inner().take_while(|request| {
            let is_leave = |request: &v1::ConsumeRequest| {
                matches!(
                    &request.message,
                    Some(v1::consume_request::Message::Leave(_))
                )
            };
            std::future::ready(!request.as_ref().is_ok_and(is_leave))
        });
        let heartbeat =
            move |_| response(ConsumeMessage::Heartbeat(v1::SubscribeHeartbeat::default()));
        let responses = futures::stream::iter(first).chain(requests.map(heartbeat));
        Ok(Response::new(Box::pin(responses)))
    }

    async fn subscribe(
        &self,
        request: Request<v1::SubscribeRequest>,
    ) -> Result<Response<Self::SubscribeStream>, Status> {
        let id = super::broker_id_if_direct(&request, self.1);
        let request = request.into_inner();
        let mut cursors = Vec::new();
        {
            let mut state = self.0.state();
            for subscription in &request.subscriptions {
                for cursor in &subscription.partitions {
                    let position = cursor.position.expect("clients keep offsets").position;
                    let Some(Position::Offset(offset)) = position else {
                        panic!("clients keep offsets")
                    };
                    let partition = cursor.partition;
                    if let Some(error) = state.not_leader_error(id, &subscription.topic, partition)
                    {
                        return Err(from_entry(error));
                    }
                    let until = request.until_latest.then(|| {
                        state.topics[&subscription.topic][cursor.partition as usize].end()
                    });
                    let topic = subscription.topic.clone();
                    cursors.push(Cursor {
                        topic,
                        partition: cursor.partition,
                        offset: offset as u64,
                        until,
                    });
                }
            }
            state.subscriptions.push(request);
        }
        let (sender, receiver) = mpsc::channel(1);
        tokio::spawn(serve(Arc::clone(&self.0), id, cursors, sender));
        Ok(Response::new(Box::pin(
            tokio_stream::wrappers::ReceiverStream::new(receiver),
        )))
    }
}

struct Cursor {
    topic: String,
    partition: i32,
    offset: u64,
    until: Option<u64>,
}

async fn serve(
    shared: Arc<Shared>,
    id: Option<i32>,
    mut cursors: Vec<Cursor>,
    sender: mpsc::Sender<SubscribeResult>,
) {
    let mut draining = shared.draining.subscribe();
    loop {
        let changed = shared.changed.notified();
        let mut progress = false;
        for cursor in &mut cursors {
            let response = read(&mut shared.state(), id, cursor);
            let Some(response) = response else { continue };
            progress = true;
            let last = response.is_err();
            if sender.send(response).await.is_err() || last {
                return;
            }
        }
        if cursors
            .iter()
            .all(|cursor| cursor.until.is_some_and(|until| cursor.offset >= until))
        {
            return;
        }
        if *draining.borrow_and_update() {
            let message = Message::Draining(v1::SubscribeDraining {
                reconnect_after_ms: 100,
            });
            let _ = sender
                .send(Ok(v1::SubscribeResponse {
                    message: Some(message),
                }))
                .await;
            return;
        }
        if !progress {
            tokio::select! {
                () = changed => {}
                _ = draining.changed() => {}
                () = tokio::time::sleep(Duration::from_millis(20)) => {
                    let message = Message::Heartbeat(v1::SubscribeHeartbeat::default());
                    let response = v1::SubscribeResponse { message: Some(message) };
                    if sender.send(Ok(response)).await.is_err() {
                        return;
                    }
                }
            }
        }
    }
}

/// The next message of a partition, if there is one.
fn read(state: &mut State, id: Option<i32>, cursor: &mut Cursor) -> Option<SubscribeResult> {
    if let Some(error) = state.not_leader_error(id, &cursor.topic, cursor.partition) {
        return Some(Err(from_entry(error)));
    }
    let log = &state.topics[&cursor.topic][cursor.partition as usize];
    let (start, end) = (log.log_start.to_string(), log.end().to_string());
    if cursor.offset < log.log_start || cursor.offset > log.end() {
        let details = [
            ("log_start_offset", start.as_str()),
            ("high_watermark", end.as_str()),
        ];
        return Some(Err(status(
            Code::OutOfRange,
            "OFFSET_OUT_OF_RANGE",
            &details,
            false,
        )));
    }
    if let Some((reason, retriable)) = log.unreadable {
        let partition = cursor.partition.to_string();
        let details = [("topic", &*cursor.topic), ("partition", &*partition)];
        return Some(Err(status(Code::Unavailable, reason, &details, retriable)));
    }
    if let Some((from, to)) = log.damaged
        && (from..to).contains(&cursor.offset)
    {
        let (from, to, partition) = (
            from.to_string(),
            to.to_string(),
            cursor.partition.to_string(),
        );
        let details = [
            ("topic", cursor.topic.as_str()),
            ("partition", partition.as_str()),
            ("from_offset", from.as_str()),
            ("to_offset", to.as_str()),
        ];
        return Some(Err(status(Code::DataLoss, "DATA_LOSS", &details, false)));
    }
    let (batches, next_offset) = batches_at(log, cursor.offset, state.batches_per_message_max)?;
    if let Some(fault) = state.subscribe_faults.pop_front()
        && fault.code() != Code::Ok
    {
        return Some(Err(fault));
    }
    let log = &state.topics[&cursor.topic][cursor.partition as usize];
    cursor.offset = next_offset;
    let data = v1::PartitionData {
        topic: cursor.topic.clone(),
        partition: cursor.partition,
        log_start_offset: log.log_start as i64,
        high_watermark: log.end() as i64,
        next_offset: next_offset as i64,
        batches,
        ..v1::PartitionData::default()
    };
    Some(Ok(v1::SubscribeResponse {
        message: Some(Message::Data(data)),
    }))
}

/// Returns up to `count` batches, starting with the one that holds `offset`, and the offset after
/// them.
fn batches_at(log: &FakePartition, offset: u64, count: usize) -> Option<(Bytes, u64)> {
    let end = |batch: &headwater_record::Batch| batch.header().end_offset().get();
    let remaining = log.batches.iter().skip_while(|batch| end(batch) <= offset);
    let batches: Vec<_> = remaining.take(count).collect();
    let next_offset = end(batches.last()?);
    let bytes: Vec<_> = batches.iter().map(|batch| batch.bytes().as_ref()).collect();
    Some((bytes.concat().into(), next_offset))
}
