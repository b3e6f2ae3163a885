//! Executes the requests that other brokers forward to this one.

use std::collections::BTreeSet;

use headwater_boxed::boxed;
use headwater_core::group::queue::{RecentEpochs, recent_epochs};
use headwater_core::group::{Rejection, Response};
use headwater_core::ids::PartitionIdx;
use headwater_core::replica::OrderStream;
use headwater_core::transaction::{Decision, Receipt, TransactionError};
use headwater_log::PartitionKey;
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::{Broker, ProduceRequest, Route};
use crate::peer::forward::{AppendOptions, CoordinatorRequest, ForwardHandler};
use crate::runtime::memory::Reservation;
use crate::storage::partition::read::PartitionRef;
use crate::storage::partition::reply::ReplyRoute;

#[boxed]
impl ForwardHandler for Broker {
    async fn reserve(&self, bytes: usize) -> Reservation {
        self.memory.forwarded.take(bytes).await
    }

    fn partition_by_key(&self, key: PartitionKey) -> Option<PartitionRef> {
        Broker::partition_by_key(self, key)
    }

    fn append(
        &self,
        partition: PartitionRef,
        batch: Batch,
        options: AppendOptions,
        route: ReplyRoute,
        memory: Reservation,
    ) {
        let request = ProduceRequest {
            partition: Route::Local(partition),
            batch,
            acks: options.acks,
            expected_offset: options.expected_offset,
            order: options.order,
            duplicate_match: options.duplicate_match,
            pipeline: options.pipeline,
            transaction: options.transaction,
        };
        Broker::append(self, request, route, memory);
    }

    async fn find_epoch_end(
        &self,
        key: PartitionKey,
        epoch: LeaderEpoch,
        leader_epoch: LeaderEpoch,
    ) -> Option<(Offset, RecentEpochs)> {
        let partition = Broker::partition_by_key(self, key)?;
        let history = self.epoch_history(&partition, epoch).await.ok()?;
        let (_, end) = history.end_of(epoch)?;
        (history.leader_epoch() == leader_epoch).then(|| (end, recent_epochs(&history)))
    }

    fn open_stream(&self) -> OrderStream {
        Broker::open_stream(self)
    }

    fn close_stream(&self, stream: OrderStream, keys: BTreeSet<PartitionKey>) {
        Broker::close_stream(self, stream, keys);
    }

    async fn append_marker(
        &self,
        key: PartitionKey,
        decision: Decision,
        previous: Option<Receipt>,
    ) -> Result<Option<Receipt>, TransactionError> {
        Broker::append_marker(self, key, decision, previous).await
    }

    async fn call_coordinator(
        &self,
        partition: PartitionIdx,
        request: CoordinatorRequest,
    ) -> Result<Response, Rejection> {
        self.query_local_coordinator(partition, request).await
    }
}
