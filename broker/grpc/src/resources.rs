//! `ResourceService`.

use headwater_boxed::boxed;
use headwater_broker_service::facade::ManagedResources;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::resource_service_server::ResourceService;
use tonic::{Request, Response, Status};

use super::Service;

#[boxed]
impl ResourceService for Service {
    async fn report_resources(
        &self,
        request: Request<v1::ReportResourcesRequest>,
    ) -> Result<Response<v1::ReportResourcesResponse>, Status> {
        let v1::ReportResourcesRequest { digest, resources } = request.into_inner();
        if let Some(resources) = resources {
            let entry = |it: v1::ManagedName| (it.name, it.resource);
            self.broker.set_managed_resources(ManagedResources {
                digest: digest.clone(),
                cluster: Some(resources.cluster),
                topics: resources.topics.into_iter().map(entry).collect(),
                groups: resources.groups.into_iter().map(entry).collect(),
            });
        }
        let current = self.broker.managed_resources().digest == digest;
        Ok(Response::new(v1::ReportResourcesResponse { current }))
    }
}
