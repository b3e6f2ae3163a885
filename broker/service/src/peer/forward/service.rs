//! Serves requests that other brokers have forwarded to this one.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::{Stream, stream as streams};
use headwater_core::group;
use headwater_core::group::queue::RecentEpochs;
use headwater_core::ids::PartitionIdx;
use headwater_core::peer::AppendReceiver;
use headwater_core::reason::Reason;
use headwater_core::replica::{OrderStream, Rejection};
use headwater_core::transaction::{Decision, Receipt, TransactionError};
use headwater_log::PartitionKey;
use headwater_proto::framing::Receiving;
use headwater_proto::internal::v1;
use headwater_record::{Batch, LeaderEpoch, Offset};
use tokio::sync::{mpsc, watch};
use tokio_util::task::AbortOnDropHandle;
use tonic::body::Body;
use tonic::{Response, Status};
use uuid::Uuid;

use super::CoordinatorRequest;
use super::wire::{self, APPEND, AppendOptions, Encoding, Proto as _};
use crate::peer::rpc::{RawService, into_http_response, status_with_reason};
use crate::runtime::limits::{
    FORWARD_GROUP_REQUEST_BYTES_MAX, MESSAGE_BYTES_MAX, REQUEST_BYTES_MAX,
    STREAM_ACKS_PER_MESSAGE_MAX,
};
use crate::runtime::memory::Reservation;
use crate::storage::partition::read::PartitionRef;
use crate::storage::partition::reply::{ReplyRoute, StreamReply, StreamSlot};

const ASK_COORDINATOR: &str = "/headwater.internal.v1.ForwardService/AskCoordinator";
const WRITE_MARKER: &str = "/headwater.internal.v1.ForwardService/WriteMarker";
const FIND_EPOCH_END: &str = "/headwater.internal.v1.ForwardService/FindEpochEnd";

/// Executes forwarded requests on this broker. It never forwards them again.
#[tonic::async_trait]
pub trait ForwardHandler: Send + Sync {
    /// Reserves `bytes` from the memory budget for forwarded batches, waiting until they are
    /// available.
    async fn reserve(&self, bytes: usize) -> Reservation;

    /// `None` if this broker has no replica of the partition.
    fn partition_by_key(&self, key: PartitionKey) -> Option<PartitionRef>;

    fn append(
        &self,
        partition: PartitionRef,
        batch: Batch,
        options: AppendOptions,
        route: ReplyRoute,
        memory: Reservation,
    );

    /// Returns the end offset of `epoch` and the log's most recent leader epochs, if this broker
    /// leads in `leader_epoch`.
    async fn find_epoch_end(
        &self,
        key: PartitionKey,
        epoch: LeaderEpoch,
        leader_epoch: LeaderEpoch,
    ) -> Option<(Offset, RecentEpochs)>;

    fn open_stream(&self) -> OrderStream;

    /// `keys` are the partitions that the stream has written to.
    fn close_stream(&self, stream: OrderStream, keys: BTreeSet<PartitionKey>);

    /// Returns whether the marker is committed.
    async fn append_marker(
        &self,
        key: PartitionKey,
        decision: Decision,
        previous: Option<Receipt>,
    ) -> Result<Option<Receipt>, TransactionError>;

    /// `partition` is a partition of the groups topic.
    async fn call_coordinator(
        &self,
        partition: PartitionIdx,
        request: CoordinatorRequest,
    ) -> Result<group::Response, group::Rejection>;
}

/// A hand-written server for `ForwardService`. The server that tonic generates would copy each
/// batch.
#[derive(Clone)]
pub struct ForwardServer {
    pub broker: Arc<dyn ForwardHandler>,
    /// Becomes `true` when this broker stops serving clients, which ends the streams.
    pub stop_serving: watch::Receiver<bool>,
}

impl RawService for ForwardServer {
    const NAME: &'static str = "headwater.internal.v1.ForwardService";

    async fn handle(self, request: http::Request<Body>) -> http::Response<Body> {
        match request.uri().path() {
            APPEND => into_http_response(Ok(Response::new(self.append(request.into_body())))),
            ASK_COORDINATOR => {
                let message = self.serve_coordinator_request(request.into_body()).await;
                into_http_response(
                    message.map(|response| Response::new(streams::iter([Ok(response)]))),
                )
            }
            WRITE_MARKER => {
                let message = self.serve_marker(request.into_body()).await;
                into_http_response(
                    message.map(|response| Response::new(streams::iter([Ok(response)]))),
                )
            }
            FIND_EPOCH_END => {
                let message = self.serve_epoch_end(request.into_body()).await;
                into_http_response(
                    message.map(|response| Response::new(streams::iter([Ok(response)]))),
                )
            }
            _ => Status::unimplemented("unknown method").into_http(),
        }
    }
}

impl ForwardServer {
    fn append(
        self,
        body: Body,
    ) -> impl Stream<Item = Result<v1::AppendResponse, Status>> + Send + Unpin + 'static {
        let (replies, outcomes) = mpsc::unbounded_channel();
        let reader = tokio::spawn(async move {
            let requests = Receiving::new(body, REQUEST_BYTES_MAX);
            let mut streams = OpenStreams {
                broker: self.broker.clone(),
                receiver: AppendReceiver::default(),
            };
            if let Err(status) = self.read(requests, &mut streams.receiver, replies).await {
                tracing::info!(%status, "a broker's forwarding stream has ended");
            }
        });
        let outcomes = (outcomes, AbortOnDropHandle::new(reader));
        Box::pin(streams::unfold(outcomes, |(mut outcomes, reader)| async {
            let mut replies = Vec::new();
            let count = outcomes.recv_many(&mut replies, STREAM_ACKS_PER_MESSAGE_MAX);
            if count.await == 0 {
                return None;
            }
            let response = v1::AppendResponse {
                outcomes: replies.into_iter().map(encode_reply).collect(),
            };
            Some((Ok(response), (outcomes, reader)))
        }))
    }

    async fn read(
        &self,
        mut requests: Receiving<v1::AppendRequest>,
        streams: &mut AppendReceiver,
        replies: mpsc::UnboundedSender<StreamReply>,
    ) -> Result<(), Status> {
        let mut stop_serving = self.stop_serving.clone();
        loop {
            let request = tokio::select! {
                request = requests.message() => request?,
                _ = stop_serving.wait_for(|stop_serving| *stop_serving) => None,
            };
            let Some(request) = request else {
                return Ok(());
            };
            if let Some(ended) = request.ended_stream {
                if let Some((stream, keys)) = streams.end_stream(OrderStream(ended)) {
                    self.broker.close_stream(stream, keys);
                }
                continue;
            }
            let (key, options, encoding) = decode_options(&request)?;
            let slot = reply_slot(request.number, encoding);
            let memory = self.broker.reserve(request.batch.len()).await;
            let batch = Batch::verify_produced(request.batch, MESSAGE_BYTES_MAX as usize)
                .map_err(|error| status_with_reason(Reason::InvalidBatch, error.to_string()))?;
            let local_order = |order| streams.local_order(order, key, || self.broker.open_stream());
            let order = options.order.map(local_order);
            let options = AppendOptions { order, ..options };
            let Some(partition) = self.broker.partition_by_key(key) else {
                let result = Err(Rejection::NotLeader);
                drop(replies.send(StreamReply { slot, result }));
                continue;
            };
            let route = ReplyRoute::Stream(replies.clone(), slot);
            self.broker.append(partition, batch, options, route, memory);
        }
    }

    async fn serve_marker(&self, body: Body) -> Result<v1::WriteMarkerResponse, Status> {
        let mut requests = Receiving::new(body, FORWARD_GROUP_REQUEST_BYTES_MAX);
        let request: v1::WriteMarkerRequest = requests.message().await?.unwrap_or_default();
        let key = PartitionKey::from_proto(request.partition).map_err(malformed)?;
        let decision = Decision::from_proto(request.decision).map_err(malformed)?;
        let previous = Option::from_proto(request.previous).map_err(malformed)?;
        let result = self.broker.append_marker(key, decision, previous).await;
        Ok(v1::WriteMarkerResponse {
            is_committed: result.is_ok(),
            receipt: result.ok().flatten().to_proto(),
        })
    }

    async fn serve_epoch_end(&self, body: Body) -> Result<v1::FindEpochEndResponse, Status> {
        let mut requests = Receiving::new(body, FORWARD_GROUP_REQUEST_BYTES_MAX);
        let request: v1::FindEpochEndRequest = requests.message().await?.unwrap_or_default();
        let key = PartitionKey::from_proto(request.partition).map_err(malformed)?;
        let epoch = LeaderEpoch(request.epoch);
        let leader_epoch = LeaderEpoch(request.leader_epoch);
        let (end, epochs) = self
            .broker
            .find_epoch_end(key, epoch, leader_epoch)
            .await
            .unzip();
        Ok(v1::FindEpochEndResponse {
            end_offset: end.to_proto(),
            epochs: epochs.unwrap_or_default().to_proto(),
        })
    }

    async fn serve_coordinator_request(
        &self,
        body: Body,
    ) -> Result<v1::AskCoordinatorResponse, Status> {
        let mut requests = Receiving::new(body, FORWARD_GROUP_REQUEST_BYTES_MAX);
        let message: v1::AskCoordinatorRequest = requests.message().await?.unwrap_or_default();
        let (request, encoding) =
            wire::decode(message.request, &message.question).map_err(malformed)?;
        let partition = PartitionIdx(message.partition as u32);
        let response = self.broker.call_coordinator(partition, request).await;
        let (result, json) = encoding.encode(response);
        Ok(v1::AskCoordinatorResponse {
            answer: json,
            result,
        })
    }
}

/// Closes the remote clients' streams when dropped, because a broken connection aborts its reader.
struct OpenStreams {
    broker: Arc<dyn ForwardHandler>,
    receiver: AppendReceiver,
}

impl Drop for OpenStreams {
    fn drop(&mut self) {
        for (stream, keys) in self.receiver.disconnect() {
            self.broker.close_stream(stream, keys);
        }
    }
}

fn decode_options(
    request: &v1::AppendRequest,
) -> Result<(PartitionKey, AppendOptions, Encoding), Status> {
    let key = PartitionKey {
        topic: Uuid::from_slice(&request.topic_id).map_err(malformed)?,
        index: u32::try_from(request.partition).map_err(malformed)?,
    };
    let (options, encoding) =
        wire::decode(request.options.clone(), &request.terms).map_err(malformed)?;
    Ok((key, options, encoding))
}

/// Builds the reply slot for a forwarded batch, and stores the request's encoding in its `queue`
/// field. Each reply must use the encoding of its request, and that can change within a stream when
/// the feature level is raised.
fn reply_slot(number: u64, encoding: Encoding) -> StreamSlot {
    StreamSlot {
        queue: encoding as usize,
        index: number,
    }
}

fn encode_reply(reply: StreamReply) -> v1::AppendOutcome {
    let encoding = if reply.slot.queue == Encoding::Protobuf as usize {
        Encoding::Protobuf
    } else {
        Encoding::LegacyJson
    };
    let (result, outcome) = encoding.encode(reply.result);
    v1::AppendOutcome {
        number: reply.slot.index,
        outcome,
        result,
    }
}

fn malformed(error: impl std::fmt::Display) -> Status {
    tracing::error!(%error, "cannot decode a forwarded request");
    let message = format!("malformed message from a broker: {error}");
    status_with_reason(Reason::InvalidRequest, message)
}

#[cfg(test)]
mod tests;
