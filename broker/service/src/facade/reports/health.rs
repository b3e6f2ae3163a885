//! Collects the findings of all brokers.

use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::health::{HealthReport, ReportedFinding, Severity};
use headwater_core::ids::BrokerId;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;

use super::Reports;
use crate::peer::fan_out::Responses;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::REPORT_BYTES_MAX;

impl Reports<'_> {
    #[boxed]
    pub async fn health(
        &self,
        principal: &Principal,
        timeout: Duration,
    ) -> Result<v1::GetHealthResponse, BrokerError> {
        let local: HealthReport = self.broker.health(principal)?.into_iter().collect();
        let others = self.broker.remote_brokers().other_brokers();
        // The Kubernetes operator and clients that connect to brokers directly query each broker
        // themselves.
        if principal.is_direct() || principal.is_internal() || others.is_empty() {
            return Ok(response(local, Vec::new()));
        }
        let call = |channel, request| async move {
            let client = ClusterServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.get_health(request).await
        };
        let request = v1::GetHealthRequest {};
        let Responses { succeeded, failed } = self
            .broker
            .remote_brokers()
            .fan_out(others, timeout, request, call)
            .await;
        let (own_id, image) = (self.broker.id(), self.broker.image());
        let mut reports = vec![(own_id, local)];
        reports.extend(succeeded.into_iter().map(|(id, health)| {
            let findings = health.findings.into_iter().map(from_wire).collect();
            (id, HealthReport { findings })
        }));
        let errors: Vec<_> = failed
            .iter()
            .map(|it| (BrokerId(it.broker_id as u32), it.error.as_str()))
            .collect();
        let name = |id| image.broker(id).map(|broker| broker.node_name.clone());
        let merged =
            HealthReport::merge(own_id, reports, &errors, |id| name(id).unwrap_or_default());
        Ok(response(merged, failed))
    }
}

fn response(report: HealthReport, unanswered: Vec<v1::UnansweredBroker>) -> v1::GetHealthResponse {
    v1::GetHealthResponse {
        healthy: report.is_healthy(),
        findings: report.findings.into_iter().map(to_wire).collect(),
        unanswered,
    }
}

pub(super) fn severity_to_wire(severity: Severity) -> v1::Severity {
    match severity {
        Severity::Info => v1::Severity::Info,
        Severity::Warning => v1::Severity::Warning,
        Severity::Critical => v1::Severity::Critical,
    }
}

fn to_wire(finding: ReportedFinding) -> v1::Finding {
    v1::Finding {
        severity: severity_to_wire(finding.severity).into(),
        reason: finding.reason,
        subject: finding.subject,
        message: finding.message,
        remedy: finding.remedy,
        brokers: finding.brokers.iter().map(|id| id.0 as i32).collect(),
    }
}

/// Converts a finding of a single broker's report, which lists no brokers.
pub(super) fn from_wire(finding: v1::Finding) -> ReportedFinding {
    let severity = match finding.severity() {
        v1::Severity::Info => Severity::Info,
        v1::Severity::Warning | v1::Severity::Unspecified => Severity::Warning,
        v1::Severity::Critical => Severity::Critical,
    };
    ReportedFinding {
        severity,
        reason: finding.reason,
        subject: finding.subject,
        message: finding.message,
        remedy: finding.remedy,
        brokers: Vec::new(),
    }
}
