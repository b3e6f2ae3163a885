//! `RecoveryService`: passes the operator's requests to restore and to recover on to startup.

use std::path::Path;
use std::sync::Arc;

use headwater_core::ids::ClusterId;
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::recovery_service_server::RecoveryService;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::managed_recovery;
use super::managed_restore::RestoreRequest;
use crate::config::Settings;
use crate::peer::rpc::status::status_with_reason;
use crate::protocol::grpc::internal::{check_storage_id, parse_uuid};
use crate::runtime::lifecycle::LifecycleHandle;

pub(super) struct RecoveryServer {
    pub(super) settings: Arc<Settings>,
    pub(super) lifecycle: LifecycleHandle,
    pub(super) restore_requests: mpsc::Sender<RestoreRequest>,
    /// Stops the broker, so that its supervisor starts it again.
    pub(super) restart: CancellationToken,
    /// Held while files of a recovery are written.
    pub(super) files: Arc<Mutex<()>>,
}

impl RecoveryServer {
    async fn with_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> anyhow::Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        let (settings, files) = (self.settings.clone(), self.files.clone());
        let locked = tokio::task::spawn_blocking(move || {
            let _guard = files.lock();
            work(&settings.data_dir)
        });
        let result = locked.await.unwrap_or_else(|error| Err(error.into()));
        result.map_err(|error| status_with_reason(Reason::InvalidRequest, format!("{error:#}")))
    }
}

#[tonic::async_trait]
impl RecoveryService for RecoveryServer {
    async fn restore_cluster(
        &self,
        request: Request<v1::RestoreClusterRequest>,
    ) -> Result<Response<v1::RestoreClusterResponse>, Status> {
        let request = request.into_inner();
        check_storage_id(&self.lifecycle, &request.storage_id)?;
        let new_cluster = ClusterId(parse_uuid("cluster_id", &request.cluster_id)?);
        let source = Some(&request.source_cluster_id).filter(|it| !it.is_empty());
        let source_cluster = source
            .map(|it| parse_uuid("source_cluster_id", it))
            .transpose()?;
        let cluster = self.lifecycle.status.borrow().cluster;
        if !self.lifecycle.disk_empty || cluster.is_some_and(|it| it != new_cluster) {
            let message = "the data directory is not empty; a restore never overwrites a broker";
            return Err(status_with_reason(Reason::DiskNotEmpty, message));
        }
        // Sending fails while another request is pending, and after the restore.
        let _ = self.restore_requests.try_send(RestoreRequest {
            new_cluster,
            source_cluster,
            until_ms: request.until_ms,
            adopt: request.adopt,
        });
        Ok(Response::new(v1::RestoreClusterResponse {}))
    }

    async fn plan_recovery(
        &self,
        _: Request<v1::PlanRecoveryRequest>,
    ) -> Result<Response<v1::PlanRecoveryResponse>, Status> {
        Ok(Response::new(
            self.with_files(managed_recovery::preview).await?,
        ))
    }

    async fn recover_quorum(
        &self,
        request: Request<v1::RecoverQuorumRequest>,
    ) -> Result<Response<v1::RecoverQuorumResponse>, Status> {
        let v1::RecoverQuorumRequest {
            storage_id,
            term,
            index,
        } = request.into_inner();
        check_storage_id(&self.lifecycle, &storage_id)?;
        let restart = self.restart.clone();
        let requested = self.with_files(move |data_dir| {
            let plan = managed_recovery::preview(data_dir)?;
            anyhow::ensure!(
                (plan.term, plan.index) == (term, index),
                "the metadata has changed since the plan; request a new one"
            );
            managed_recovery::request(data_dir, term, index)?;
            tracing::warn!("stopping, to recover the quorum at the next start");
            restart.cancel();
            Ok(())
        });
        requested.await?;
        Ok(Response::new(v1::RecoverQuorumResponse {}))
    }
}
