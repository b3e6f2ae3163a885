//! `QuorumService`: requests between brokers about the metadata.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{Command, EncodedCommand, WireError};
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::quorum_service_server::QuorumService;
use tokio::sync::watch;
use tonic::{Request, Response, Status, Streaming};

use super::origin::Origin;
use crate::metadata::MetadataHandle;
use crate::peer::Peers;
use crate::peer::rpc::status::{status, status_with_reason};
use crate::runtime::log_limit::LogLimit;

/// The server for `QuorumService`. It rejects requests until this broker has metadata.
pub struct QuorumServer {
    pub metadata: watch::Receiver<Option<MetadataHandle>>,
    pub peers: Arc<Peers>,
    /// Becomes `true` when the broker stops.
    pub stopped_serving: watch::Receiver<bool>,
    /// Limits the warnings about brokers of another cluster.
    pub warnings: LogLimit,
}

impl QuorumServer {
    fn metadata(&self) -> Result<(MetadataHandle, ClusterId), Status> {
        let metadata = self.metadata.borrow().clone().zip(self.peers.cluster_id());
        metadata.ok_or_else(|| {
            status_with_reason(Reason::NotServing, "this broker has no metadata yet")
        })
    }

    /// Accepts a stream if its first message is addressed to this broker and comes from its
    /// cluster.
    async fn accept(
        &self,
        origin: Origin,
        first: &v1::DeliverRequest,
    ) -> Result<MetadataHandle, Status> {
        let (metadata, own_cluster) = self.metadata()?;
        let (own_id, address) = (metadata.own_id(), &first.address);
        if ![0, own_id.0 as i32].contains(&first.recipient_id) {
            let message = format!("recipient_id: this is broker {own_id}");
            return Err(status_with_reason(Reason::BrokerNotFound, message));
        }
        let cluster = match origin {
            Origin::Broker(cluster) => cluster,
            // The request carries no cluster id, so query the sender for it. The local feature
            // level cannot show whether a missing id is acceptable, because a starting broker has
            // an old image, or none.
            Origin::UnidentifiedBroker | Origin::Operator => {
                let identity = self.peers.query_identity(address).await;
                let message = format!("address: {address} does not report a cluster id");
                let (cluster, _) =
                    identity.ok_or_else(|| status_with_reason(Reason::WrongCluster, message))?;
                cluster
            }
        };
        if let Err(status) = Origin::Broker(cluster).check(own_cluster, &metadata.image()) {
            self.warn_foreign_cluster(cluster, address);
            metadata.report_claimed_by(cluster);
            return Err(status);
        }
        Ok(metadata)
    }

    fn warn_foreign_cluster(&self, cluster: ClusterId, address: &str) {
        if self.warnings.is_due() {
            tracing::warn!(%cluster, address, "rejected a broker of another cluster");
        }
    }
}

#[boxed]
impl QuorumService for QuorumServer {
    async fn join(
        &self,
        request: Request<v1::JoinRequest>,
    ) -> Result<Response<v1::JoinResponse>, Status> {
        let (metadata, cluster) = self.metadata()?;
        // Check the cluster id only if there is one, because a new broker has none yet. Brokers too
        // old to send an id are rejected later, by the version check of their registration.
        if let origin @ Origin::Broker(_) = Origin::of(&request) {
            origin.check(cluster, &metadata.image())?;
        }
        let command = EncodedCommand::from_bytes(request.into_inner().command);
        let command = command.and_then(|command| command.decode());
        let Command::RegisterBroker(register) = command.map_err(malformed)? else {
            return Err(status_with_reason(
                Reason::InvalidField,
                "command: expected a broker registration",
            ));
        };
        let registered = metadata.propose(register).await;
        let broker = registered.map_err(|error| status(&error))?.broker;
        Ok(Response::new(v1::JoinResponse {
            cluster_id: cluster.to_string(),
            broker_id: broker.0 as i32,
        }))
    }

    async fn propose(
        &self,
        request: Request<v1::ProposeRequest>,
    ) -> Result<Response<v1::ProposeResponse>, Status> {
        let (metadata, cluster) = self.metadata()?;
        let origin = Origin::of(&request);
        if origin == Origin::UnidentifiedBroker && metadata.quorum().fresh_as_of_ms.is_none() {
            // This broker has not caught up with the quorum, so its feature level may be too old to
            // decide whether a cluster id is required. Report the command as not appended, so that
            // the sender retries.
            return Ok(Response::new(v1::ProposeResponse { position: None }));
        }
        origin.check(cluster, &metadata.image())?;
        let command = EncodedCommand::from_bytes(request.into_inner().command);
        let appended = metadata.append(command.map_err(malformed)?).await;
        let position = appended.map(|at| v1::LogPosition {
            term: at.term as i64,
            index: at.index as i64,
        });
        Ok(Response::new(v1::ProposeResponse { position }))
    }

    async fn deliver(
        &self,
        request: Request<Streaming<v1::DeliverRequest>>,
    ) -> Result<Response<v1::DeliverResponse>, Status> {
        let origin = Origin::of(&request);
        let mut accepted = None;
        let mut messages = request.into_inner();
        let mut stopped_serving = self.stopped_serving.clone();
        loop {
            let message = tokio::select! {
                message = messages.message() => message?,
                _ = stopped_serving.wait_for(|stopped_serving| *stopped_serving) => None,
            };
            let Some(message) = message else { break };
            let from = BrokerId(message.broker_id as u32);
            let (metadata, _open) = match &accepted {
                Some(accepted) => accepted,
                None => {
                    let metadata = self.accept(origin, &message).await?;
                    accepted.insert((metadata, self.peers.inbound.open(from)))
                }
            };
            self.peers
                .record_address(&metadata.image(), from, &message.address);
            metadata.deliver(from, message.message).map_err(malformed)?;
        }
        Ok(Response::new(v1::DeliverResponse {}))
    }
}

fn malformed(error: WireError) -> Status {
    status_with_reason(Reason::InvalidRequest, error.to_string())
}
