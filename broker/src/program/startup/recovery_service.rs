//! `RecoveryService`: passes the operator's requests to restore and to recover on to startup.

use std::path::Path;
use std::sync::Arc;

use headwater_broker_grpc::internal::{check_storage_id, parse_uuid};
use headwater_core::ids::ClusterId;
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::recovery_service_server::RecoveryService;
use headwater_tier::lineage::{Lineage, RestoreParameters, Search};
use parking_lot::Mutex;
use tokio::sync::{OnceCell, mpsc};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::managed_recovery;
use crate::config::Settings;
use crate::peer::rpc::status::status_with_reason;
use crate::program::restore;
use crate::runtime::lifecycle::LifecycleHandle;

pub(super) struct RecoveryServer {
    pub(super) settings: Arc<Settings>,
    pub(super) lifecycle: LifecycleHandle,
    pub(super) restore_requests: mpsc::Sender<Search>,
    /// Stops the broker, so that its supervisor starts it again.
    pub(super) restart: CancellationToken,
    /// Held while files of a recovery are written.
    pub(super) files: Arc<Mutex<()>>,
    /// Caches the cluster's lineage (the object with its name and ancestry) once it is stored in
    /// the tier. The operator repeats its request in every reconciliation, and this cache answers
    /// the repeats without a request to the bucket.
    pub(super) lineage: OnceCell<Lineage>,
}

impl RecoveryServer {
    async fn with_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> anyhow::Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        let settings = self.settings.clone();
        let files = self.files.clone();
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
        let cluster = self.lifecycle.status.borrow().cluster;
        if !self.lifecycle.disk_empty || cluster.is_some_and(|it| it != new_cluster) {
            let message = "the data directory is not empty; a restore never overwrites a broker";
            return Err(status_with_reason(Reason::DiskNotEmpty, message));
        }
        // Sending fails while another request is pending, and after the restore.
        let _ = self.restore_requests.try_send(Search {
            new_cluster: new_cluster.0,
            parameters: parse_parameters(&request)?,
            name: Some(request.name).filter(|name| !name.is_empty()),
            is_optional: request.is_optional,
        });
        Ok(Response::new(v1::RestoreClusterResponse {}))
    }

    async fn name_cluster(
        &self,
        request: Request<v1::NameClusterRequest>,
    ) -> Result<Response<v1::NameClusterResponse>, Status> {
        let v1::NameClusterRequest { name, origin } = request.into_inner();
        let origin = origin.unwrap_or_default();
        let declared = Lineage {
            name: Some(name),
            parent: parse_optional_uuid("parent_cluster_id", &origin.parent_cluster_id)?,
            parameters: parse_parameters(&origin.request.unwrap_or_default())?,
            ..Lineage::default()
        };
        let Some(ClusterId(cluster)) = self.lifecycle.status.borrow().cluster else {
            return Err(status_with_reason(
                Reason::InvalidRequest,
                "the broker belongs to no cluster",
            ));
        };
        let record = || restore::name_cluster(&self.settings, cluster, declared);
        let lineage = self.lineage.get_or_try_init(record).await;
        let lineage = lineage
            .map_err(|error| status_with_reason(Reason::TierUnavailable, format!("{error:#}")))?;
        Ok(Response::new(v1::NameClusterResponse {
            origin: origin_of(lineage),
        }))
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

fn parse_optional_uuid(field: &'static str, text: &str) -> Result<Option<Uuid>, Status> {
    (!text.is_empty())
        .then(|| parse_uuid(field, text))
        .transpose()
}

fn parse_parameters(request: &v1::RestoreClusterRequest) -> Result<RestoreParameters, Status> {
    let excluded = request.excluded_cluster_ids.iter();
    Ok(RestoreParameters {
        cluster: parse_optional_uuid("source_cluster_id", &request.source_cluster_id)?,
        excluded: excluded
            .map(|id| parse_uuid("excluded_cluster_ids", id))
            .collect::<Result<_, _>>()?,
        until_ms: request.until_ms,
        adopt: request.adopt,
        drill: request.drill,
    })
}

fn origin_of(lineage: &Lineage) -> Option<v1::Origin> {
    let parameters = &lineage.parameters;
    Some(v1::Origin {
        parent_cluster_id: lineage.parent?.to_string(),
        request: Some(v1::RestoreClusterRequest {
            source_cluster_id: parameters.cluster.map(String::from).unwrap_or_default(),
            excluded_cluster_ids: parameters.excluded.iter().map(Uuid::to_string).collect(),
            until_ms: parameters.until_ms,
            adopt: parameters.adopt,
            drill: parameters.drill,
            ..v1::RestoreClusterRequest::default()
        }),
    })
}
