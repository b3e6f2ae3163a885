use futures::StreamExt as _;
use headwater_core::replica::{Acks, DuplicateMatch, Order, PipelinePosition};
use headwater_proto::framing::Sending;
use headwater_record::{BatchBuilder, Compression, Record};

use super::*;

const LOCAL_STREAM: OrderStream = OrderStream(7);

/// A broker without replicas, which reports the streams that it closes.
struct EmptyBroker(mpsc::UnboundedSender<OrderStream>);

#[tonic::async_trait]
impl ForwardHandler for EmptyBroker {
    async fn reserve(&self, _: usize) -> Reservation {
        crate::runtime::memory::Pool::new(1).charge(&None, 1)
    }

    fn partition_by_key(&self, _: PartitionKey) -> Option<PartitionRef> {
        None
    }

    fn append(&self, _: PartitionRef, _: Batch, _: AppendOptions, _: ReplyRoute, _: Reservation) {
        unreachable!("there is no partition");
    }

    async fn find_epoch_end(
        &self,
        _: PartitionKey,
        _: LeaderEpoch,
        _: LeaderEpoch,
    ) -> Option<(Offset, RecentEpochs)> {
        None
    }

    fn open_stream(&self) -> OrderStream {
        LOCAL_STREAM
    }

    fn close_stream(&self, stream: OrderStream, _: BTreeSet<PartitionKey>) {
        self.0.send(stream).unwrap();
    }

    async fn append_marker(
        &self,
        _: PartitionKey,
        _: Decision,
        _: Option<Receipt>,
    ) -> Result<Option<Receipt>, TransactionError> {
        Err(TransactionError::Unavailable)
    }

    async fn call_coordinator(
        &self,
        _: PartitionIdx,
        _: CoordinatorRequest,
    ) -> Result<group::Response, group::Rejection> {
        Err(group::Rejection::NotCoordinator)
    }
}

fn ordered_batch() -> v1::AppendRequest {
    let mut batch = BatchBuilder::new(Compression::None);
    let record = Record {
        key: None,
        value: None,
        headers: Vec::new(),
        timestamp_ms: 0,
    };
    batch.push(&record).unwrap();
    let (options, _) = Encoding::Protobuf.encode(AppendOptions {
        transaction: None,
        acks: Acks::All,
        expected_offset: None,
        order: Some(Order {
            stream: OrderStream(1),
            window: 0,
            position: 0,
        }),
        duplicate_match: DuplicateMatch::SameBytes,
        pipeline: PipelinePosition::Unknown,
    });
    v1::AppendRequest {
        number: 1,
        topic_id: vec![1; 16].into(),
        options,
        batch: batch.build().unwrap().bytes().clone(),
        ..v1::AppendRequest::default()
    }
}

#[tokio::test]
async fn a_broken_connection_closes_the_streams_of_its_clients() {
    let (sender, mut closed) = mpsc::unbounded_channel();
    let (_serving, stop_serving) = watch::channel(false);
    let server = ForwardServer {
        broker: Arc::new(EmptyBroker(sender)),
        stop_serving,
    };
    let requests = streams::iter([Ok(ordered_batch())]).chain(streams::pending());
    let mut responses = server.append(Body::new(Sending::request(requests)));
    responses.next().await.unwrap().unwrap();
    // The HTTP/2 server drops the response when its connection breaks.
    drop(responses);
    assert_eq!(closed.recv().await, Some(LOCAL_STREAM));
}
