//! ProducerService.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;

use futures::Stream;
use headwater_proto::v1;
use headwater_proto::v1::produce_stream_request::Message as In;
use headwater_proto::v1::produce_stream_response::Message as Out;
use headwater_proto::v1::producer_service_server::ProducerService;
use headwater_record::Batch;
use tokio::sync::mpsc;
use tonic::{Request, Response, Status, Streaming};

use super::partition::rejection;
use super::{Fault, ReceivedBatch, Shared};

pub(crate) struct Producer(pub(crate) Arc<Shared>, pub(crate) i32);

type StreamResult = Result<v1::ProduceStreamResponse, Status>;

fn response(message: Out) -> StreamResult {
    Ok(v1::ProduceStreamResponse {
        message: Some(message),
    })
}

fn ack(partition: i32, result: Result<(u64, bool), v1::Error>, records: u32) -> v1::PartitionAck {
    match result {
        Ok((base, duplicate)) => v1::PartitionAck {
            partition,
            base_offset: base as i64,
            last_offset: (base + u64::from(records)) as i64 - 1,
            append_time_ms: 1,
            duplicate,
            error: None,
        },
        Err(error) => v1::PartitionAck {
            partition,
            base_offset: -1,
            last_offset: -1,
            error: Some(error),
            ..v1::PartitionAck::default()
        },
    }
}

#[tonic::async_trait]
impl ProducerService for Producer {
    type ProduceStreamStream = Pin<Box<dyn Stream<Item = StreamResult> + Send>>;

    async fn produce(
        &self,
        request: Request<v1::ProduceRequest>,
    ) -> Result<Response<v1::ProduceResponse>, Status> {
        let id = super::broker_id_if_direct(&request, self.1);
        let request = request.into_inner();
        let batch =
            Batch::verify(request.batch, 1 << 30).map_err(|e| Status::internal(e.to_string()))?;
        let partition = request.partition.expect("required with a batch");
        let state = &mut *self.0.state();
        let topic = super::topics::full_name(&request.topic);
        if let Some(error) = state.not_leader_error(id, &topic, partition) {
            return Err(super::consume::from_entry(error));
        }
        let log = &mut state.topics.get_mut(&topic).expect("exists")[partition as usize];
        let end = log.end() as i64;
        let result = match request.expected_offset {
            Some(expected) if expected != end => {
                let mut error = rejection("OFFSET_MISMATCH", false);
                error
                    .metadata
                    .insert("actual_offset".to_owned(), end.to_string());
                Err(error)
            }
            _ => log.append(u64::MAX, 0, &batch, None),
        };
        self.0.changed.notify_waiters();
        let acks = vec![ack(partition, result, batch.header().record_count)];
        Ok(Response::new(v1::ProduceResponse {
            acks,
            ..Default::default()
        }))
    }

    async fn produce_stream(
        &self,
        request: Request<Streaming<v1::ProduceStreamRequest>>,
    ) -> Result<Response<Self::ProduceStreamStream>, Status> {
        let (sender, receiver) = mpsc::unbounded_channel();
        let id = super::broker_id_if_direct(&request, self.1);
        let shared = Arc::clone(&self.0);
        tokio::spawn(async move {
            let stream = {
                let mut state = shared.state();
                state.next_stream += 1;
                state.next_stream
            };
            let handler = StreamHandler {
                shared,
                id,
                stream,
                sender,
                pending_acks: Vec::new(),
                opened: false,
            };
            handler.run(request.into_inner()).await;
        });
        let stream = tokio_stream::wrappers::UnboundedReceiverStream::new(receiver);
        Ok(Response::new(Box::pin(stream)))
    }

    async fn init_producer(
        &self,
        request: Request<v1::InitProducerRequest>,
    ) -> Result<Response<v1::InitProducerResponse>, Status> {
        let state = &mut *self.0.state();
        let name = request.into_inner().producer_name;
        let next = state.next_producer;
        let (id, epoch) = if name.is_empty() {
            (next, 0)
        } else {
            let named = state.named_producers.entry(name).or_insert((next, -1));
            named.1 += 1;
            *named
        };
        state.next_producer += 1;
        let producer = Some(v1::Producer { id, epoch });
        Ok(Response::new(v1::InitProducerResponse { producer }))
    }
}

struct StreamHandler {
    shared: Arc<Shared>,
    /// The broker's id, if forwarding is disabled.
    id: Option<i32>,
    stream: u64,
    sender: mpsc::UnboundedSender<StreamResult>,
    pending_acks: Vec<(v1::ProduceStreamAck, i64)>,
    opened: bool,
}

impl StreamHandler {
    async fn run(mut self, mut requests: Streaming<v1::ProduceStreamRequest>) {
        let mut draining = self.shared.draining.subscribe();
        loop {
            let shared = Arc::clone(&self.shared);
            tokio::select! {
                request = requests.message() => match request {
                    Ok(Some(request)) => if !self.on_request(request) { return },
                    _gone => return,
                },
                () = shared.changed.notified() => {}
                Ok(()) = draining.changed() => {
                    if *draining.borrow() {
                        let reconnect_after_ms = 20;
                        let notice = v1::ProduceStreamDraining { reconnect_after_ms };
                        let _ = self.sender.send(response(Out::Draining(notice)));
                    }
                }
            }
            self.send_acks();
        }
    }

    /// Returns false to end the stream.
    fn on_request(&mut self, request: v1::ProduceStreamRequest) -> bool {
        match request.message.expect("set") {
            In::Open(_) => {
                assert!(
                    !std::mem::replace(&mut self.opened, true),
                    "open comes first and once"
                );
                let credit_bytes = self.shared.state().credit_bytes;
                let opened = v1::ProduceStreamOpened {
                    credit_bytes,
                    batch_bytes_max: 64 << 20,
                };
                self.sender.send(response(Out::Opened(opened))).is_ok()
            }
            In::Batch(batch) => self.store(batch),
        }
    }

    fn store(&mut self, request: v1::ProduceStreamBatch) -> bool {
        assert!(self.opened, "open comes first");
        let bytes = request.batch.len() as i64;
        let batch =
            Batch::verify(request.batch.clone(), 1 << 30).expect("clients send valid batches");
        let state = &mut *self.shared.state();
        state.arrivals.push(ReceivedBatch {
            stream: self.stream,
            partition: request.partition,
            window: request.window,
            bytes: request.batch,
        });
        let fault = state.faults.pop_front().unwrap_or(Fault::None);
        if let Fault::DisconnectBeforeAppend = fault {
            return self.disconnect();
        }
        let reject = match fault {
            Fault::Reject { reason, retriable } => Some(rejection(reason, retriable)),
            _ => None,
        };
        let topic = super::topics::full_name(&request.topic);
        let reject = reject.or_else(|| state.not_leader_error(self.id, &topic, request.partition));
        let result = match state.topics.get_mut(&topic) {
            Some(topic) => {
                let log = &mut topic[request.partition as usize];
                log.append(self.stream, request.window, &batch, reject)
            }
            None => Err(rejection("TOPIC_NOT_FOUND", false)),
        };
        if let Fault::DisconnectAfterAppend = fault {
            return self.disconnect();
        }
        if let Fault::DropAck = fault {
            return true;
        }
        let ack = ack(request.partition, result, batch.header().record_count);
        let ack = v1::ProduceStreamAck {
            request_seq: request.request_seq,
            ack: Some(ack),
        };
        self.pending_acks.push((ack, bytes));

        let outstanding: i64 = self.pending_acks.iter().map(|(_, bytes)| bytes).sum();
        if self.pending_acks.len() > 1 {
            state.outstanding_bytes_max = state.outstanding_bytes_max.max(outstanding);
        }
        let mut by_partition = HashMap::new();
        for (ack, _) in &self.pending_acks {
            *by_partition
                .entry(ack.ack.as_ref().expect("set").partition)
                .or_insert(0) += 1;
        }
        let peak = by_partition.into_values().max().unwrap_or(0);
        state.outstanding_batches_max = state.outstanding_batches_max.max(peak);
        true
    }

    fn send_acks(&mut self) {
        if self.pending_acks.is_empty() || self.shared.state().hold_acks {
            return;
        }
        let (acks, bytes): (Vec<_>, Vec<_>) = self.pending_acks.drain(..).unzip();
        let acks = v1::ProduceStreamAcks {
            acks,
            credit_bytes: bytes.iter().sum(),
        };
        let _ = self.sender.send(response(Out::Acks(acks)));
        self.shared.changed.notify_waiters();
    }

    fn disconnect(&self) -> bool {
        let _ = self
            .sender
            .send(Err(Status::unavailable("the fake ends the stream")));
        false
    }
}
