//! `QuorumService`: what brokers ask each other about the metadata.

use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, EncodedCommand, WireError};
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::quorum_service_server::QuorumService;
use tokio::sync::watch;
use tonic::{Request, Response, Status, Streaming};

use super::status::{refused, status};
use crate::metadata::MetadataHandle;
use crate::peers::Peers;

/// Answers other brokers as soon as there is metadata.
pub(super) struct Quorum {
    pub(super) metadata: watch::Receiver<Option<MetadataHandle>>,
    pub(super) peers: Arc<Peers>,
    /// Turns true when the broker stops.
    pub(super) unserved: watch::Receiver<bool>,
}

impl Quorum {
    fn metadata(&self) -> Result<MetadataHandle, Status> {
        let metadata = self.metadata.borrow().clone();
        metadata.ok_or_else(|| refused(Reason::NotServing, "this broker has no metadata yet"))
    }
}

#[tonic::async_trait]
impl QuorumService for Quorum {
    async fn join(
        &self,
        request: Request<v1::JoinRequest>,
    ) -> Result<Response<v1::JoinResponse>, Status> {
        let metadata = self.metadata()?;
        let command = EncodedCommand::read(request.into_inner().command);
        let command = command.and_then(|command| command.decode());
        let Command::RegisterBroker(register) = command.map_err(unreadable)? else {
            return Err(refused(
                Reason::InvalidField,
                "command: it is not a registration",
            ));
        };
        let registered = metadata.propose(register).await;
        let broker = registered.map_err(|error| status(&error))?.broker;
        let cluster = metadata.image().cluster();
        let cluster = cluster.ok_or_else(|| refused(Reason::ClusterNotFormed, "there is none"))?;
        Ok(Response::new(v1::JoinResponse {
            cluster_id: cluster.id.to_string(),
            broker_id: broker.0 as i32,
        }))
    }

    async fn propose(
        &self,
        request: Request<v1::ProposeRequest>,
    ) -> Result<Response<v1::ProposeResponse>, Status> {
        let command = EncodedCommand::read(request.into_inner().command);
        let placed = self.metadata()?.place(command.map_err(unreadable)?).await;
        let position = placed.map(|at| v1::LogPosition {
            term: at.term as i64,
            index: at.index as i64,
        });
        Ok(Response::new(v1::ProposeResponse { position }))
    }

    async fn deliver(
        &self,
        request: Request<Streaming<v1::DeliverRequest>>,
    ) -> Result<Response<v1::DeliverResponse>, Status> {
        let mut messages = request.into_inner();
        let mut unserved = self.unserved.clone();
        loop {
            let message = tokio::select! {
                message = messages.message() => message?,
                _ = unserved.wait_for(|unserved| *unserved) => None,
            };
            let Some(message) = message else { break };
            let from = BrokerId(message.broker_id as u32);
            self.peers.learn(from, &message.address);
            if let Ok(metadata) = self.metadata()
                && [0, metadata.own().0 as i32].contains(&message.recipient_id)
            {
                let delivered = metadata.deliver(from, message.message);
                delivered.map_err(unreadable)?;
            }
        }
        Ok(Response::new(v1::DeliverResponse {}))
    }
}

fn unreadable(error: WireError) -> Status {
    refused(Reason::InvalidRequest, error.to_string())
}
