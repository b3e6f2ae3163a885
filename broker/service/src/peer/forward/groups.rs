//! Calls a coordinator on another broker, and sends the markers of a local one.

use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::group::{Rejection, Request, Response};
use headwater_core::groups_topic::Input;
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::names::GroupKey;
use headwater_core::step::Ticket;
use headwater_core::transaction::{self, Decision, Receipt, TransactionError};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::forward_service_client::ForwardServiceClient;
use tonic::Code;

use super::Forwarding;
use super::wire::{self, Proto as _};
use crate::runtime::limits::FORWARD_RESPONSE_BYTES_MAX;

/// A request to a group coordinator.
#[derive(Clone, Debug)]
pub enum CoordinatorRequest {
    /// A request for one group.
    Group(GroupKey, Request),
    /// Lists groups in key order, without members and offsets; see [`Input::List`].
    List {
        /// Only groups in this namespace.
        namespace: Option<String>,
        /// Only groups after this key.
        after: Option<GroupKey>,
        /// Maximum number of groups.
        max: usize,
    },
    Transaction(transaction::Request),
}

impl CoordinatorRequest {
    /// Converts the request to an input of the coordinator's state machine.
    pub fn input(self, ticket: Ticket) -> Input {
        match self {
            CoordinatorRequest::Group(group, request) => Input::Request {
                ticket,
                group,
                request,
            },
            CoordinatorRequest::Transaction(request) => Input::Transaction { ticket, request },
            CoordinatorRequest::List {
                namespace,
                after,
                max,
            } => Input::List {
                is_brief: true,
                ticket,
                namespace,
                after,
                max,
            },
        }
    }
}

impl Forwarding {
    /// Calls the coordinator of a partition of the groups topic. The call can block for a whole
    /// rebalance; drop the future to cancel it.
    #[boxed]
    pub async fn call_coordinator(
        &self,
        broker: BrokerId,
        partition: PartitionIdx,
        request: CoordinatorRequest,
    ) -> Result<Response, Rejection> {
        let (request, json) = self.encoding().encode(request);
        let message = v1::AskCoordinatorRequest {
            partition: partition.0 as i32,
            question: json,
            request,
        };
        let Ok(channel) = self.channel(broker) else {
            return Err(Rejection::NotCoordinator);
        };
        let mut service = ForwardServiceClient::new(channel)
            .max_decoding_message_size(FORWARD_RESPONSE_BYTES_MAX);
        match service.ask_coordinator(message).await {
            Ok(response) => {
                let response = response.into_inner();
                match wire::decode(response.result, &response.answer) {
                    Ok((result, _)) => result,
                    Err(error) => {
                        tracing::error!(%broker, %error, "cannot decode the response of a group coordinator");
                        Err(Rejection::NotCoordinator)
                    }
                }
            }
            Err(status) if is_codec_failure(status.code()) => {
                tracing::error!(%broker, %status, "a forwarded group request or its response is malformed or too large");
                Err(Rejection::NotCoordinator)
            }
            Err(status) => {
                tracing::info!(%broker, %status, "cannot reach the group's coordinator");
                Err(Rejection::NotCoordinator)
            }
        }
    }

    /// Sends a marker to the partition's leader. Succeeds once it is committed.
    #[boxed]
    pub async fn write_marker(
        &self,
        leader: BrokerId,
        key: PartitionKey,
        decision: Decision,
        previous: Option<Receipt>,
    ) -> Result<Option<Receipt>, TransactionError> {
        let request = v1::WriteMarkerRequest {
            partition: key.to_proto(),
            decision: decision.to_proto(),
            previous: previous.to_proto(),
        };
        let Ok(channel) = self.channel(leader) else {
            return Err(TransactionError::Unavailable);
        };
        let response = ForwardServiceClient::new(channel)
            .write_marker(request)
            .await;
        let response = response.ok().map(tonic::Response::into_inner);
        response
            .filter(|response| response.is_committed)
            .and_then(|response| Option::from_proto(response.receipt).ok())
            .ok_or(TransactionError::Unavailable)
    }
}

fn is_codec_failure(code: Code) -> bool {
    matches!(
        code,
        Code::InvalidArgument | Code::OutOfRange | Code::ResourceExhausted
    )
}

/// Interval at which a member polls a remote coordinator, which does not push new assignments.
pub const ASSIGNMENT_POLL_INTERVAL: Duration = Duration::from_secs(1);
