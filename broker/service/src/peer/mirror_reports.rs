//! `MirrorReportService` and its client. They collect a mirror's progress from all brokers, because
//! only a partition's leader knows how far it is copied.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::TopicId;
use headwater_mirror::BrokerReport;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::mirror_report_service_client::MirrorReportServiceClient;
use headwater_proto::internal::v1::mirror_report_service_server::MirrorReportService;
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::fan_out::RemoteBrokers;
use super::forward::wire::Proto as _;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{REPORT_BYTES_MAX, REPORT_TIMEOUT};

/// The mirrors' tasks on this broker.
pub trait LocalMirrors: Send + Sync {
    fn mirror_report(&self, mirror: &str, topics: &[TopicId]) -> BrokerReport;
}

pub struct MirrorReportServer(pub Arc<dyn LocalMirrors>);

#[boxed]
impl MirrorReportService for MirrorReportServer {
    async fn get_mirror_report(
        &self,
        request: Request<v1::GetMirrorReportRequest>,
    ) -> Result<Response<v1::GetMirrorReportResponse>, Status> {
        let v1::GetMirrorReportRequest { mirror, topic_ids } = request.into_inner();
        let ids = Vec::<Uuid>::from_proto(topic_ids)
            .map_err(|error| BrokerError::invalid("topic_ids", error.to_string()))?;
        let topics = Vec::from_iter(ids.into_iter().map(TopicId));
        Ok(Response::new(
            self.0.mirror_report(&mirror, &topics).to_proto(),
        ))
    }
}

impl RemoteBrokers<'_> {
    /// Returns the reports of the other brokers that respond in time.
    pub(crate) async fn mirror_reports(
        self,
        mirror: &str,
        topics: &[TopicId],
    ) -> Vec<BrokerReport> {
        let request = v1::GetMirrorReportRequest {
            mirror: mirror.to_owned(),
            topic_ids: topics.iter().map(|id| id.0.to_proto()).collect(),
        };
        let call = |channel, request| async move {
            let client = MirrorReportServiceClient::new(channel);
            client
                .max_decoding_message_size(REPORT_BYTES_MAX)
                .get_mirror_report(request)
                .await
        };
        let responses = self
            .fan_out(self.other_brokers(), REPORT_TIMEOUT, request, call)
            .await;
        let reports = responses
            .succeeded
            .into_iter()
            .filter_map(|(broker, report)| {
                BrokerReport::from_proto(report)
                    .inspect_err(
                        |error| tracing::error!(%broker, %error, "cannot decode a mirror's report"),
                    )
                    .ok()
            });
        reports.collect()
    }
}
