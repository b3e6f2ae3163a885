//! An endless queue that never delivers a record twice. A receipt is the record's offset.

use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::BoxStream;
use headwater_proto::v1;
use headwater_proto::v1::queue_service_server::QueueService;
use tonic::{Request, Response, Status, Streaming};

use super::Shared;

const LOCK_DURATION_MS: i32 = 60_000;

#[derive(Default)]
pub(crate) struct FakeQueue {
    pub(crate) delivered: i64,
    /// The acknowledgements of each call, in order of arrival.
    pub(crate) calls: Vec<Vec<v1::Acknowledgement>>,
    /// A stack of errors to inject. Each message from a worker pops one, which fails its stream.
    pub(crate) stream_faults: Vec<Status>,
    /// Counts the open streams: each holds a clone of this `Arc`.
    streams: Arc<()>,
}

impl FakeQueue {
    pub(crate) fn offsets(&self, outcome: v1::DeliveryOutcome) -> Vec<u64> {
        let all = self.calls.iter().flatten();
        all.filter(|it| it.outcome() == outcome)
            .map(|it| u64::from_be_bytes(it.receipt[..].try_into().unwrap()))
            .collect()
    }

    pub(crate) fn open_streams(&self) -> usize {
        Arc::strong_count(&self.streams) - 1
    }

    fn respond(&mut self, request: &v1::ReceiveRequest) -> Result<v1::ReceiveResponse, Status> {
        self.stream_faults.pop().map_or(Ok(()), Err)?;
        let start = self.delivered;
        self.delivered += i64::from(request.credit);
        let deliveries = (start..self.delivered).map(|offset| v1::Delivery {
            topic: "default/t".to_owned(),
            record: Some(v1::Record {
                offset,
                ..v1::Record::default()
            }),
            delivery_count: 1,
            receipt: offset.to_be_bytes().to_vec().into(),
        });
        Ok(v1::ReceiveResponse {
            deliveries: deliveries.collect(),
            lock_duration_ms: LOCK_DURATION_MS,
            warnings: Vec::new(),
            drained: request.drain,
            run_alone: false,
        })
    }
}

pub(super) struct Queues(pub(super) Arc<Shared>);

type Reply<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
impl QueueService for Queues {
    type ReceiveStream = BoxStream<'static, Result<v1::ReceiveResponse, Status>>;

    async fn receive(
        &self,
        request: Request<Streaming<v1::ReceiveRequest>>,
    ) -> Reply<Self::ReceiveStream> {
        let shared = Arc::clone(&self.0);
        let open = Arc::clone(&shared.state().queue.streams);
        let responses = request.into_inner().map(move |request| {
            let _open = &open;
            shared.state().queue.respond(&request?)
        });
        Ok(Response::new(responses.boxed()))
    }

    async fn acknowledge(
        &self,
        request: Request<v1::AcknowledgeRequest>,
    ) -> Reply<v1::AcknowledgeResponse> {
        let call = request.into_inner().acknowledgements;
        self.0.state().queue.calls.push(call);
        loop {
            let changed = self.0.changed.notified();
            if !self.0.state().hold_acks {
                return Ok(Response::new(v1::AcknowledgeResponse {
                    failures: Vec::new(),
                    lock_duration_ms: LOCK_DURATION_MS,
                }));
            }
            changed.await;
        }
    }

    /// Simulates a redrive that takes three pages, each with ten dead letters.
    async fn redrive(&self, request: Request<v1::RedriveRequest>) -> Reply<v1::RedriveResponse> {
        let request = request.into_inner();
        let token = Some(request.page_token + "x").filter(|it| it.len() < 3);
        Ok(Response::new(v1::RedriveResponse {
            redriven: match request.max_records {
                0 => 10,
                max => max.min(10).into(),
            },
            skipped: 1,
            next_page_token: token.unwrap_or_default(),
        }))
    }

    async fn declare_queue(
        &self,
        _: Request<v1::DeclareQueueRequest>,
    ) -> Reply<v1::DeclareQueueResponse> {
        Err(Status::unimplemented(""))
    }

    async fn get_queue(&self, _: Request<v1::GetQueueRequest>) -> Reply<v1::GetQueueResponse> {
        Err(Status::unimplemented(""))
    }

    async fn list_queues(
        &self,
        _: Request<v1::ListQueuesRequest>,
    ) -> Reply<v1::ListQueuesResponse> {
        Err(Status::unimplemented(""))
    }

    async fn delete_queue(
        &self,
        _: Request<v1::DeleteQueueRequest>,
    ) -> Reply<v1::DeleteQueueResponse> {
        Err(Status::unimplemented(""))
    }

    async fn pull(&self, _: Request<v1::PullRequest>) -> Reply<v1::PullResponse> {
        Err(Status::unimplemented(""))
    }
}
