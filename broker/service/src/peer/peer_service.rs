//! `PeerService`: state that brokers compare directly, without the quorum.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, EncodedCommand};
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::peer_service_server::PeerService;
use tokio::sync::watch;
use tonic::{Request, Response, Status};

use crate::config::Settings;
use crate::metadata::MetadataHandle;
use crate::peer::rpc::status::{status, status_with_reason};

pub struct PeerServer {
    pub settings: Arc<Settings>,
    pub metadata: watch::Receiver<Option<MetadataHandle>>,
}

impl PeerServer {
    /// Returns the metadata handle. Fails if this broker has no metadata yet, or belongs to a
    /// cluster other than `cluster_id`.
    fn metadata(&self, cluster_id: &str) -> Result<MetadataHandle, Status> {
        let starting = || status_with_reason(Reason::NotServing, "this broker has no metadata yet");
        let metadata = self.metadata.borrow().clone().ok_or_else(starting)?;
        let own_cluster = metadata.image().cluster().ok_or_else(starting)?.id;
        if own_cluster.to_string() != cluster_id {
            let message = format!("cluster_id: this broker belongs to cluster {own_cluster}");
            return Err(status_with_reason(Reason::WrongCluster, message));
        }
        Ok(metadata)
    }
}

#[boxed]
impl PeerService for PeerServer {
    async fn get_topic_defaults(
        &self,
        request: Request<v1::GetTopicDefaultsRequest>,
    ) -> Result<Response<v1::GetTopicDefaultsResponse>, Status> {
        let request = request.into_inner();
        let metadata = self.metadata(&request.cluster_id)?;
        if metadata.own_id().0 as i32 != request.broker_id {
            let message = format!("broker_id: this is broker {}", metadata.own_id());
            return Err(status_with_reason(Reason::InvalidField, message));
        }
        let image = metadata.image();
        let command =
            Command::SetTopicDefaults(self.settings.topics.for_cluster().proposal(&image));
        let command = EncodedCommand::encode(&command, &image)
            .map_err(|rejected| status(&rejected.into()))?
            .into();
        Ok(Response::new(v1::GetTopicDefaultsResponse { command }))
    }

    async fn check_retired(
        &self,
        request: Request<v1::CheckRetiredRequest>,
    ) -> Result<Response<v1::CheckRetiredResponse>, Status> {
        let request = request.into_inner();
        let image = self.metadata(&request.cluster_id)?.image();
        let retired = image.is_retired(BrokerId(request.broker_id as u32));
        Ok(Response::new(v1::CheckRetiredResponse { retired }))
    }
}
