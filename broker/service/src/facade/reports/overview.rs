//! Collects the figures of the console's first page and of `headwater top`.

use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::health::summarize;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;

use super::Reports;
use super::health::{from_wire, severity_to_wire};
use crate::facade::SAMPLE_INTERVAL_MS;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::REPORT_BYTES_MAX;

impl Reports<'_> {
    #[boxed]
    pub async fn overview(
        &self,
        principal: &Principal,
        request: v1::GetOverviewRequest,
        timeout: Duration,
    ) -> Result<v1::GetOverviewResponse, BrokerError> {
        let mut brokers = vec![self.own_activity(principal, request.samples_max)?];
        let call = |channel, request| async move {
            let mut client =
                ClusterServiceClient::new(channel).max_decoding_message_size(REPORT_BYTES_MAX);
            client.get_overview(request).await
        };
        let remote = self.broker.remote_brokers();
        let others = if principal.is_direct() {
            Vec::new()
        } else {
            remote.other_brokers()
        };
        let (health, responses) = tokio::join!(
            self.health(principal, timeout),
            remote.fan_out(others, timeout, request, call)
        );
        let health = health?;
        brokers.extend(
            responses
                .succeeded
                .into_iter()
                .flat_map(|(_, it)| it.brokers),
        );
        brokers.sort_by_key(|it| it.broker_id);
        let findings: Vec<_> = health.findings.iter().cloned().map(from_wire).collect();
        let (severity, summary) =
            summarize(&self.broker.image(), self.broker.in_quorum(), &findings);
        Ok(v1::GetOverviewResponse {
            summary,
            severity: severity.map(severity_to_wire).unwrap_or_default().into(),
            health: Some(health),
            brokers,
            sample_interval_ms: SAMPLE_INTERVAL_MS as i32,
        })
    }

    fn own_activity(
        self,
        principal: &Principal,
        samples_max: i32,
    ) -> Result<v1::BrokerActivity, BrokerError> {
        let (samples, connections) = self
            .broker
            .traffic(principal, samples_max.max(0) as usize)?;
        let samples = samples.into_iter().map(|sample| {
            let [
                produced_records,
                produced_bytes,
                fetched_records,
                fetched_bytes,
            ] = sample.amounts.map(|it| it as i64);
            v1::TrafficSample {
                end_time_ms: sample.end_ms,
                produced_records,
                produced_bytes,
                fetched_records,
                fetched_bytes,
            }
        });
        let space = self.broker.disk_space();
        Ok(v1::BrokerActivity {
            broker_id: self.broker.id().0 as i32,
            disk_total_bytes: space.total_bytes as i64,
            disk_free_bytes: space.free_bytes as i64,
            connections,
            samples: samples.collect(),
        })
    }
}
