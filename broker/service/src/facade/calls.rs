//! Executes the calls that local replicas and coordinators make for transactions and dead letters.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use headwater_core::ids::PartitionIdx;
use headwater_core::replica::{Append, Input, Outcome};
use headwater_core::transaction::limits::CALL_TIMEOUT_MS;
use headwater_core::transaction::{
    Call, CallResult, CallTarget, Decision, Receipt, Request, Response, TransactionError,
};
use headwater_core::{group, groups_topic};
use headwater_log::PartitionKey;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::Broker;
use crate::peer::forward::CoordinatorRequest;
use crate::runtime::auth::Principal;
use crate::storage::calls::{CallOrigin, CallQueue, QueuedCall};
use crate::storage::partition::message::Message;
use crate::storage::partition::reply::{ReplyRoute, ReplyTo};

impl Broker {
    /// Executes calls concurrently until `stopped` completes.
    pub fn run_calls(
        self: Arc<Self>,
        queue: Arc<CallQueue>,
        stopped: BoxFuture<'static, ()>,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut calls = JoinSet::new();
            let principal = Principal::local();
            tokio::pin!(stopped);
            loop {
                tokio::select! {
                    call = queue.next() => match call {
                        QueuedCall::Transaction(call, origin) => {
                            calls.spawn(self.clone().execute_call(principal.clone(), call, origin));
                        }
                        QueuedCall::DeadLetters(call, results) => {
                            let written = self.clone().write_dead_letters(call);
                            calls.spawn(async move {
                                let result = Box::new(written.await);
                                drop(results.send(groups_topic::Input::DeadLettersWritten(result)));
                            });
                        }
                    },
                    Some(_) = calls.join_next() => {}
                    () = &mut stopped => return,
                }
            }
        })
    }

    async fn execute_call(self: Arc<Self>, principal: Principal, call: Call, origin: CallOrigin) {
        let result = async {
            match call.target.clone() {
                CallTarget::Coordinator(partition, request) => {
                    self.call_coordinator(&principal, partition, request).await
                }
                CallTarget::Marker(key, decision, previous) => {
                    self.send_marker(key, decision, previous).await
                }
            }
        };
        let result = timeout(Duration::from_millis(CALL_TIMEOUT_MS), result).await;
        let result = result.unwrap_or(Err(TransactionError::Unavailable));
        let result = CallResult { call, result };
        match origin {
            CallOrigin::Partition(key) => {
                let input = Input::CallCompleted(Box::new(result));
                self.registry.shard_of(key).send(Message::Input(key, input));
            }
            CallOrigin::Coordinator(sender) => {
                drop(sender.send(groups_topic::Input::CallCompleted(Box::new(result))));
            }
        }
    }

    async fn call_coordinator(
        &self,
        principal: &Principal,
        partition: PartitionIdx,
        request: Request,
    ) -> Result<Response, TransactionError> {
        let request = CoordinatorRequest::Transaction(request);
        match self.query_coordinator(principal, partition, request).await {
            Ok(group::Response::Transaction(response)) => Ok(response),
            Ok(_) => Err(TransactionError::Unavailable),
            Err(error) => Err(error
                .transaction_error()
                .unwrap_or(TransactionError::Unavailable)),
        }
    }

    async fn send_marker(
        &self,
        key: PartitionKey,
        decision: Decision,
        previous: Option<Receipt>,
    ) -> Result<Response, TransactionError> {
        // This broker may not know yet of a partition that another has added to the transaction.
        if self.image().partition(key).is_none()
            && self.metadata.confirm_image().await
            && self.image().partition(key).is_none()
        {
            return Ok(Response::Marked(None));
        }
        let leader = self
            .image()
            .partition(key)
            .and_then(|partition| partition.leader);
        let receipt = match (leader, &self.forwarding) {
            (Some(leader), _) if leader == self.id() => {
                self.append_marker(key, decision, previous).await
            }
            (Some(leader), Some(forwarding)) => {
                forwarding
                    .write_marker(leader, key, decision, previous)
                    .await
            }
            _ => Err(TransactionError::Unavailable),
        };
        receipt.map(Response::Marked)
    }

    /// Appends a transaction marker to a local partition, and succeeds once it is committed. It
    /// reserves no memory, because the batches that hold the budget may themselves be waiting for
    /// this marker.
    pub(super) async fn append_marker(
        &self,
        key: PartitionKey,
        decision: Decision,
        previous: Option<Receipt>,
    ) -> Result<Option<Receipt>, TransactionError> {
        let Some(handle) = self.registry.get(key) else {
            return Err(TransactionError::Unavailable);
        };
        let append = Append::marker(&decision, previous);
        let (sender, outcome) = oneshot::channel();
        self.storage.charge(append.batch.bytes().len());
        handle.append(append, ReplyTo::new(ReplyRoute::Call(sender), None));
        let Ok(Ok(Outcome::Marked {
            receipt,
            skipped_in,
            ..
        })) = outcome.await
        else {
            return Err(TransactionError::Unavailable);
        };
        // Normally, the replication of a marker proves that this broker still leads. But the leader
        // of a read-only partition may skip the marker, and then no follower confirms anything. A
        // valid lease is no proof of leadership either (ADR 37). So after a skip, confirm the
        // leader epoch with the quorum.
        let is_confirmed = skipped_in.is_none()
            || (Box::pin(self.metadata.confirm_image_shared()).await
                && self.image().partition(key).map(|it| it.leader_epoch) == skipped_in);
        is_confirmed
            .then_some(receipt)
            .ok_or(TransactionError::Unavailable)
    }
}
