//! `FindingService` and its client. Any broker can verify the tier, but the finding is stored on
//! the broker that detected the damage.

use std::collections::HashSet;

use headwater_boxed::boxed;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::finding_service_client::FindingServiceClient;
use headwater_proto::internal::v1::finding_service_server::FindingService;
use tonic::{Request, Response, Status};

use super::fan_out::RemoteBrokers;
use crate::runtime::findings::{FindingReason, Findings};
use crate::runtime::limits::REPORT_TIMEOUT;

pub struct FindingServer(pub Findings);

#[boxed]
impl FindingService for FindingServer {
    async fn resolve_lost_objects(
        &self,
        request: Request<v1::ResolveLostObjectsRequest>,
    ) -> Result<Response<v1::ResolveLostObjectsResponse>, Status> {
        resolve_locally(&self.0, &request.into_inner().partitions);
        Ok(Response::new(v1::ResolveLostObjectsResponse {}))
    }
}

impl RemoteBrokers<'_> {
    /// Clears the `TIER_OBJECT_LOST` finding for these partitions on all brokers. A broker that
    /// does not respond keeps the finding until the next verification.
    pub(crate) async fn resolve_on_all_brokers(self, findings: &Findings, partitions: &[String]) {
        if partitions.is_empty() {
            return;
        }
        resolve_locally(findings, partitions);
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
}

fn resolve_locally(findings: &Findings, partitions: &[String]) {
    let intact: HashSet<_> = partitions.iter().collect();
    findings.resolve(|finding| {
        finding.reason == FindingReason::TierObjectLost && intact.contains(&finding.subject)
    });
}
