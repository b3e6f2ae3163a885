//! Batches on their way to the leaders of their partitions.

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
use crate::peer::Traffic;
use crate::runtime::limits::FORWARD_RESPONSE_BYTES_MAX;
use crate::storage::partition::reply::ReplyTo;

/// What is handed on to one broker. Bounded by the memory that the batches hold.
pub(super) enum Outbound {
    Batch(Box<OutboundBatch>),
    /// A client's stream has ended.
    StreamEnded(OrderStream),
}

pub(super) struct OutboundBatch {
    key: PartitionKey,
    terms: AppendOptions,
    encoding: Encoding,
    batch: Batch,
    reply: ReplyTo,
}

impl Forwarding {
    /// Hands a batch on. Its outcome comes as if it had been appended here; if the other broker is lost on the way, nobody
    /// knows it.
    pub fn append(
        self: &Arc<Self>,
        leader: BrokerId,
        key: PartitionKey,
        append: Append,
        reply: ReplyTo,
    ) {
        let terms = AppendOptions {
            acks: append.acks,
            expected_offset: append.expected_offset,
            order: append.order,
            duplicate_if: append.duplicate_match,
            pipeline: append.pipeline,
        };
        let outbound = Outbound::Batch(Box::new(OutboundBatch {
            key,
            terms,
            encoding: self.encoding(),
            batch: append.batch,
            reply,
        }));
        let mut appends = self.appends.lock();
        let queue = appends.entry(leader).or_insert_with(|| {
            let (queue, outbound) = mpsc::unbounded_channel();
            // Ends with what keeps the queue.
            tokio::spawn(run(Arc::downgrade(self), leader, outbound));
            queue
        });
        drop(queue.send(outbound));
    }

    /// A client's stream has ended; other brokers forget its order.
    pub fn end_stream(&self, stream: OrderStream) {
        for queue in self.appends.lock().values() {
            drop(queue.send(Outbound::StreamEnded(stream)));
        }
    }
}

/// Keeps a stream to one broker while there is something for it.
async fn run(
    forwarding: std::sync::Weak<Forwarding>,
    leader: BrokerId,
    mut outbound: mpsc::UnboundedReceiver<Outbound>,
) {
    while let Some(first) = outbound.recv().await {
        let Some(forwarding) = forwarding.upgrade() else {
            return;
        };
        let opened = open(&forwarding, leader).await;
        drop(forwarding);
        let ended = match opened {
            Ok((requests, responses)) => {
                send(leader, first, &mut outbound, requests, responses).await
            }
            Err(error) => {
                fail_unsent(first);
                while let Ok(waiting) = outbound.try_recv() {
                    fail_unsent(waiting);
                }
                error
            }
        };
        tracing::info!(%leader, error = %ended, "cannot forward requests to this broker");
    }
}

/// It was never sent: whoever looks for the leader again may try again.
fn fail_unsent(outbound: Outbound) {
    if let Outbound::Batch(outbound) = outbound {
        outbound.reply.send(Err(Rejection::NotLeader));
    }
}

type Requests = mpsc::Sender<v1::AppendRequest>;

async fn open(
    forwarding: &Forwarding,
    leader: BrokerId,
) -> Result<(Requests, Receiving<v1::AppendResponse>), Status> {
    let channel = forwarding.channel_for(leader, Traffic::Appends)?;
    let (requests, body) = mpsc::channel(1);
    let body = ReceiverStream::new(body);
    let responses = call(channel, APPEND, body, FORWARD_RESPONSE_BYTES_MAX);
    Ok((requests, responses.await?))
}

/// Sends, and takes outcomes, until the stream ends. Who waits for an outcome then is told that nobody knows it.
async fn send(
    leader: BrokerId,
    first: Outbound,
    outbound: &mut mpsc::UnboundedReceiver<Outbound>,
    requests: Requests,
    mut responses: Receiving<v1::AppendResponse>,
) -> Status {
    let mut waiting: HashMap<u64, ReplyTo> = HashMap::new();
    let mut next = Some(first);
    let mut number = 0;
    loop {
        tokio::select! {
            permit = requests.reserve(), if next.is_some() => {
                let (Ok(permit), Some(outbound)) = (permit, next.take()) else {
                    return Status::unavailable("the connection is closed");
                };
                number += 1;
                permit.send(match outbound {
                    Outbound::StreamEnded(stream) => v1::AppendRequest {
                        ended_stream: Some(stream.0),
                        ..v1::AppendRequest::default()
                    },
                    Outbound::Batch(outbound) => {
                        let OutboundBatch { key, terms, encoding, batch, reply } = *outbound;
                        let (options, terms) = encoding.encode(terms);
                        waiting.insert(number, reply);
                        v1::AppendRequest {
                            number,
                            topic_id: key.topic.into_bytes().to_vec().into(),
                            partition: key.index as i32,
                            terms,
                            options,
                            ended_stream: None,
                            batch: batch.bytes().clone(),
                        }
                    }
                });
            }
            outbound = outbound.recv(), if next.is_none() => match outbound {
                None => return Status::unavailable("this broker stops"),
                outbound => next = outbound,
            },
            response = responses.message() => match response {
                Err(error) => return error,
                Ok(None) => return Status::unavailable("it has ended the stream"),
                Ok(Some(response)) => {
                    for v1::AppendOutcome { number, outcome, result } in response.outcomes {
                        if let Some(reply) = waiting.remove(&number) {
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
