//! Forwards batches to the leaders of their partitions.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::replica::{Append, OrderStream, Rejection};
use headwater_log::PartitionKey;
use headwater_proto::framing::{Receiving, call};
use headwater_proto::internal::v1;
use headwater_record::Batch;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::Forwarding;
use super::wire::{self, APPEND, AppendOptions, Encoding};
use crate::peer::TrafficClass;
use crate::runtime::limits::FORWARD_RESPONSE_BYTES_MAX;
use crate::storage::partition::reply::ReplyTo;

/// An entry in the queue for one broker. The memory reserved for the batches bounds the queue.
pub(super) enum Outbound {
    Batch(Box<OutboundBatch>),
    /// A client's stream has ended.
    StreamEnded(OrderStream),
}

pub(super) struct OutboundBatch {
    key: PartitionKey,
    options: AppendOptions,
    encoding: Encoding,
    batch: Batch,
    reply: ReplyTo,
}

impl Forwarding {
    /// Forwards a batch. `reply` receives the outcome as for a local append. If the connection
    /// fails while the batch is in flight, the outcome is unknown.
    pub fn append(
        self: &Arc<Self>,
        leader: BrokerId,
        key: PartitionKey,
        append: Append,
        reply: ReplyTo,
    ) {
        let options = AppendOptions {
            acks: append.acks,
            expected_offset: append.expected_offset,
            order: append.order,
            duplicate_match: append.duplicate_match,
            pipeline: append.pipeline,
        };
        let outbound = Outbound::Batch(Box::new(OutboundBatch {
            key,
            options,
            encoding: self.encoding(),
            batch: append.batch,
            reply,
        }));
        let mut appends = self.append_queues.lock();
        let queue = appends.entry(leader).or_insert_with(|| {
            let (queue, outbound) = mpsc::unbounded_channel();
            // The task ends when `Forwarding`, which owns the sender, is dropped.
            tokio::spawn(run(Arc::downgrade(self), leader, outbound));
            queue
        });
        drop(queue.send(outbound));
    }

    /// Notifies other brokers that a client's stream has ended, so they drop its ordering state.
    pub fn end_stream(&self, stream: OrderStream) {
        for queue in self.append_queues.lock().values() {
            drop(queue.send(Outbound::StreamEnded(stream)));
        }
    }
}

/// Forwards the queued entries to one broker. Opens the stream on demand, and again after a
/// failure.
async fn run(
    forwarding: std::sync::Weak<Forwarding>,
    leader: BrokerId,
    mut outbound: mpsc::UnboundedReceiver<Outbound>,
) {
    while let Some(first) = outbound.recv().await {
        let Some(forwarding) = forwarding.upgrade() else {
            return;
        };
        let stream = open_stream(&forwarding, leader).await;
        drop(forwarding);
        let error = match stream {
            Ok((requests, responses)) => {
                run_stream(leader, first, &mut outbound, requests, responses).await
            }
            Err(error) => {
                fail_unsent(first);
                while let Ok(queued) = outbound.try_recv() {
                    fail_unsent(queued);
                }
                error
            }
        };
        tracing::info!(%leader, %error, "cannot forward requests to this broker");
    }
}

/// Rejects a batch that was never sent, so the client can safely look up the leader and retry.
fn fail_unsent(outbound: Outbound) {
    if let Outbound::Batch(outbound) = outbound {
        outbound.reply.send(Err(Rejection::NotLeader));
    }
}

type Requests = mpsc::Sender<v1::AppendRequest>;

async fn open_stream(
    forwarding: &Forwarding,
    leader: BrokerId,
) -> Result<(Requests, Receiving<v1::AppendResponse>), Status> {
    let channel = forwarding.channel_for(leader, TrafficClass::Appends)?;
    let (requests, body) = mpsc::channel(1);
    let body = ReceiverStream::new(body);
    let responses = call(channel, APPEND, body, FORWARD_RESPONSE_BYTES_MAX);
    Ok((requests, responses.await?))
}

/// Sends batches and receives their outcomes until the stream ends. Pending replies are then
/// dropped, which reports an unknown outcome.
async fn run_stream(
    leader: BrokerId,
    first: Outbound,
    outbound: &mut mpsc::UnboundedReceiver<Outbound>,
    requests: Requests,
    mut responses: Receiving<v1::AppendResponse>,
) -> Status {
    let mut pending: HashMap<u64, ReplyTo> = HashMap::new();
    let mut next_entry = Some(first);
    let mut request_number = 0;
    loop {
        tokio::select! {
            permit = requests.reserve(), if next_entry.is_some() => {
                let (Ok(permit), Some(outbound)) = (permit, next_entry.take()) else {
                    return Status::unavailable("the connection is closed");
                };
                request_number += 1;
                permit.send(match outbound {
                    Outbound::StreamEnded(stream) => v1::AppendRequest {
                        ended_stream: Some(stream.0),
                        ..v1::AppendRequest::default()
                    },
                    Outbound::Batch(outbound) => {
                        let OutboundBatch { key, options, encoding, batch, reply } = *outbound;
                        let (options, legacy_json) = encoding.encode(options);
                        pending.insert(request_number, reply);
                        v1::AppendRequest {
                            number: request_number,
                            topic_id: key.topic.into_bytes().to_vec().into(),
                            partition: key.index as i32,
                            terms: legacy_json,
                            options,
                            ended_stream: None,
                            batch: batch.bytes().clone(),
                        }
                    }
                });
            }
            outbound = outbound.recv(), if next_entry.is_none() => match outbound {
                None => return Status::unavailable("this broker is stopping"),
                outbound => next_entry = outbound,
            },
            response = responses.message() => match response {
                Err(error) => return error,
                Ok(None) => return Status::unavailable("the leader closed the stream"),
                Ok(Some(response)) => {
                    for v1::AppendOutcome { number: request_number, outcome, result } in response.outcomes {
                        if let Some(reply) = pending.remove(&request_number) {
                            reply.send(match wire::decode(result, &outcome) {
                                Ok((result, _)) => result,
                                Err(error) => {
                                    tracing::error!(%leader, %error, "cannot decode the result of a forwarded append");
                                    Err(Rejection::OutcomeUnknown)
                                }
                            });
                        }
                    }
                }
            },
        }
    }
}
