//! Questions about groups that another broker coordinates.

use std::time::Duration;

use headwater_core::group::{GroupKey, Input, Rejection, Request, Response};
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::replica::Ticket;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::forward_service_client::ForwardServiceClient;
use tonic::Code;

use super::Forwarding;
use super::wire;
use crate::runtime::limits::FORWARD_RESPONSE_BYTES_MAX;

/// What can be asked of a coordinator.
#[derive(Clone, Debug)]
pub enum CoordinatorRequest {
    /// Something of one group.
    Group(GroupKey, Request),
    /// Groups by key, see [`Input::List`].
    List {
        /// Only groups of this namespace.
        namespace: Option<String>,
        /// Only groups behind this one.
        after: Option<GroupKey>,
        /// At most so many.
        max: usize,
    },
}

impl CoordinatorRequest {
    /// In the coordinator's terms.
    pub fn input(self, ticket: Ticket) -> Input {
        match self {
            CoordinatorRequest::Group(group, request) => Input::Request {
                ticket,
                group,
                request,
            },
            CoordinatorRequest::List {
                namespace,
                after,
                max,
            } => Input::List {
                ticket,
                namespace,
                after,
                max,
            },
        }
    }
}

impl Forwarding {
    /// Asks the coordinator of a partition of the groups topic, which may take as long as a group waits for its members. To
    /// give up, drop the future.
    pub async fn call_coordinator(
        &self,
        broker: BrokerId,
        partition: PartitionIdx,
        query: CoordinatorRequest,
    ) -> Result<Response, Rejection> {
        let (request, query) = self.encoding().encode(query);
        let message = v1::AskCoordinatorRequest {
            partition: partition.0 as i32,
            question: query,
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
}

fn is_codec_failure(code: Code) -> bool {
    matches!(
        code,
        Code::InvalidArgument | Code::OutOfRange | Code::ResourceExhausted
    )
}

/// How often a member whose coordinator is elsewhere looks for a new assignment: nobody lets it know.
pub const ASSIGNMENT_POLL_INTERVAL: Duration = Duration::from_secs(1);
