//! `QueueService`. Any broker serves every call.

mod acknowledge;
mod convert;
mod pull;
mod receipt;
pub(super) mod receive;

use futures::StreamExt as _;
use futures::stream::{self, Empty};
use headwater_boxed::boxed;
use headwater_broker_service::facade::{QueuePlan, RedriveRequest};
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::QUEUE_LIST_PAGE_SIZE_MAX;
use headwater_core::metadata::QueueSettings;
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_proto::v1;
use headwater_proto::v1::queue_service_server::{QueueService, QueueServiceServer};
use tonic::{Request, Response, Status};

use self::convert::queue_key;
use super::convert::non_negative_or;
use super::zero_copy_routes::ZeroCopyRoutes;
use super::{Service, transport};

const DESCRIBE_CONCURRENCY: usize = 8;

pub(super) fn server(service: Service) -> ZeroCopyRoutes<QueueServiceServer<Service>> {
    ZeroCopyRoutes {
        generated: QueueServiceServer::new(service.clone()),
        service,
    }
}

#[boxed]
impl QueueService for Service {
    async fn declare_queue(
        &self,
        request: Request<v1::DeclareQueueRequest>,
    ) -> Result<Response<v1::DeclareQueueResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let request = request.into_inner();
        let key = queue_key(&self.broker, &request.namespace, &request.queue)?;
        let plan = QueuePlan {
            topics: request.topics,
            settings: convert::settings(request.settings.unwrap_or_default())?,
            replaces_settings: request.replace_settings,
        };
        self.broker
            .declare_queue(&principal, &key, plan)
            .await
            .map_err(convert::with_field_name)?;
        let queue = Some(self.describe_queue(&principal, key).await?);
        Ok(Response::new(v1::DeclareQueueResponse { queue }))
    }

    async fn get_queue(
        &self,
        request: Request<v1::GetQueueRequest>,
    ) -> Result<Response<v1::GetQueueResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let request = request.into_inner();
        let key = queue_key(&self.broker, &request.namespace, &request.queue)?;
        let queue = Some(self.describe_queue(&principal, key).await?);
        Ok(Response::new(v1::GetQueueResponse { queue }))
    }

    async fn list_queues(
        &self,
        request: Request<v1::ListQueuesRequest>,
    ) -> Result<Response<v1::ListQueuesResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let request = request.into_inner();
        let namespace = Some(request.namespace.as_str()).filter(|it| !it.is_empty());
        let page_size = non_negative_or("page_size", request.page_size, usize::MAX)?
            .min(QUEUE_LIST_PAGE_SIZE_MAX);
        let after = (!request.page_token.is_empty()).then(|| GroupKey::parse(&request.page_token));
        let after = after.transpose().map_err(|_| {
            let message = "the token is not from ListQueues; leave it empty for the first page";
            BrokerError::invalid("page_token", message)
        })?;
        let listed = self
            .broker
            .list_queues(&principal, namespace, after.as_ref(), page_size)
            .await?;
        let next_page_token = listed
            .get(page_size - 1)
            .map_or_else(String::new, |it| it.key.to_string());
        let mut described = stream::iter(listed)
            .map(|it| self.describe_queue(&principal, it.key))
            .buffered(DESCRIBE_CONCURRENCY);
        let mut queues = Vec::new();
        while let Some(queue) = described.next().await {
            match queue {
                // The queue was deleted after it was listed.
                Err(error)
                    if matches!(
                        error.reason(),
                        Reason::GroupNotFound | Reason::GroupTypeMismatch
                    ) => {}
                queue => queues.push(v1::Queue {
                    partitions: Vec::new(),
                    ..queue?
                }),
            }
        }
        Ok(Response::new(v1::ListQueuesResponse {
            queues,
            next_page_token,
        }))
    }

    async fn delete_queue(
        &self,
        request: Request<v1::DeleteQueueRequest>,
    ) -> Result<Response<v1::DeleteQueueResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let request = request.into_inner();
        let key = queue_key(&self.broker, &request.namespace, &request.queue)?;
        self.broker.delete_queue(&principal, &key).await?;
        Ok(Response::new(v1::DeleteQueueResponse {}))
    }

    async fn pull(
        &self,
        request: Request<v1::PullRequest>,
    ) -> Result<Response<v1::PullResponse>, Status> {
        let principal = self.proxied_principal(&request);
        transport::before_timeout(transport::timeout(request.metadata()), async {
            let response = pull::respond(self.broker.clone(), principal, request).await;
            Ok(response.inspect_err(|error| self.broker.observe_error(error))?)
        })
        .await
    }

    /// A placeholder. `Receive` is served by `ZeroCopyRoutes`, not by this service.
    type ReceiveStream = Empty<Result<v1::ReceiveResponse, Status>>;

    async fn acknowledge(
        &self,
        request: Request<v1::AcknowledgeRequest>,
    ) -> Result<Response<v1::AcknowledgeResponse>, Status> {
        let principal = self.proxied_principal(&request);
        transport::before_timeout(transport::timeout(request.metadata()), async {
            let response = acknowledge::respond(&self.broker, &principal, request).await;
            Ok(response.inspect_err(|error| self.broker.observe_error(error))?)
        })
        .await
    }

    async fn redrive(
        &self,
        request: Request<v1::RedriveRequest>,
    ) -> Result<Response<v1::RedriveResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let request = request.into_inner();
        let key = queue_key(&self.broker, &request.namespace, &request.queue)?;
        let request = RedriveRequest {
            records_max: non_negative_or("max_records", request.max_records, usize::MAX)?,
            page_token: request.page_token,
            is_dry_run: request.dry_run,
            skips_failed: request.skip_failed,
        };
        let result = self.broker.redrive(&principal, &key, request).await?;
        Ok(Response::new(v1::RedriveResponse {
            redriven: result.redriven as i64,
            skipped: result.skipped as i64,
            next_page_token: result.next_page_token,
        }))
    }
}

impl Service {
    async fn describe_queue(
        &self,
        principal: &Principal,
        key: GroupKey,
    ) -> Result<v1::Queue, BrokerError> {
        let view = self.broker.queue_view(principal, &key).await?;
        let stored = self.broker.image().group_settings(&key);
        Ok(convert::queue_to_wire(
            view,
            stored.get(QueueSettings::RESET_POLICY).unwrap_or("latest"),
        ))
    }
}
