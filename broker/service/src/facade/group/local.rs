//! Sends requests to this broker's own coordinators. The requests come from this broker's clients,
//! or are forwarded by other brokers.

use headwater_core::group::{Progress, Rejection, Request, Response};
use headwater_core::ids::PartitionIdx;

use crate::facade::Broker;
use crate::peer::forward::CoordinatorRequest;

impl Broker {
    /// Queries a coordinator on this broker.
    ///
    /// A deposed coordinator lacks its successor's commits, so an exactly-once job that resumed
    /// from its offsets would repeat transactions. Even a broker with a valid lease may be deposed.
    /// So a request for stable offsets first catches up with the metadata, which stops a
    /// coordinator whose leader epoch has changed.
    pub(in crate::facade) async fn query_local_coordinator(
        &self,
        partition: PartitionIdx,
        query: CoordinatorRequest,
    ) -> Result<Response, Rejection> {
        let requires_stable = matches!(
            query,
            CoordinatorRequest::Group(
                _,
                Request::FetchOffsets {
                    requires_stable: true,
                    ..
                }
            )
        );
        let is_unconfirmed =
            requires_stable && !Box::pin(self.metadata.confirm_image_shared()).await;
        let input = move |ticket| query.input(ticket);
        match self.groups.query_partition(partition, input).await? {
            response if !is_unconfirmed => Ok(response),
            // The coordinator could not confirm that it is still current. Report the offsets as
            // pending, so that clients retry. Do not return `NotCoordinator`, after which
            // librdkafka can hang.
            Response::Offsets(offsets) if !offsets.is_empty() => {
                let pending = offsets.into_iter().map(|(key, _)| (key, Progress::Pending));
                Ok(Response::Offsets(pending.collect()))
            }
            _ => Err(Rejection::NotCoordinator),
        }
    }
}
