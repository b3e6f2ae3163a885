//! `FindingService`, and its caller. Any broker can verify the tier, while the finding is on the broker that met the damage.

use std::collections::HashSet;

use headwater_proto::internal::v1;
use headwater_proto::internal::v1::finding_service_client::FindingServiceClient;
use headwater_proto::internal::v1::finding_service_server::FindingService;
use tonic::{Request, Response, Status};

use super::Service;
use crate::findings::FindingReason;
use crate::limits::REPORT_TIMEOUT;

#[tonic::async_trait]
impl FindingService for Service {
    async fn resolve_lost_objects(
        &self,
        request: Request<v1::ResolveLostObjectsRequest>,
    ) -> Result<Response<v1::ResolveLostObjectsResponse>, Status> {
        self.resolve_here(&request.into_inner().partitions);
        Ok(Response::new(v1::ResolveLostObjectsResponse {}))
    }
}

impl Service {
    /// Resolves `TIER_OBJECT_LOST` for these partitions. A broker that does not answer keeps it until the next verification.
    pub(super) async fn resolve_everywhere(&self, partitions: &[String]) {
        if partitions.is_empty() {
            return;
        }
        self.resolve_here(partitions);
        let request = v1::ResolveLostObjectsRequest {
            partitions: partitions.to_vec(),
        };
        let call = |channel, request| async move {
            let mut client = FindingServiceClient::new(channel);
            client.resolve_lost_objects(request).await
        };
        self.fan_out(self.other_brokers(), REPORT_TIMEOUT, request, call)
            .await;
    }

    fn resolve_here(&self, partitions: &[String]) {
        let intact: HashSet<_> = partitions.iter().collect();
        self.broker.findings.resolve(|finding| {
            finding.reason == FindingReason::TierObjectLost && intact.contains(&finding.subject)
        });
    }
}
