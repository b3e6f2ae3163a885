//! `headwater cluster health`.

use headwater_client::types::{Finding, GetHealthResponse, Severity};
use serde::Serialize;

use crate::commands::operation::format_brokers;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable};
use crate::session::Session;

/// Findings that are not critical, but mean that a broker or a replica is out of service.
const DEGRADING_REASONS: [&str; 3] = ["BROKER_FENCED", "BROKER_UNREACHABLE", "REPLICAS_BEHIND"];

pub(super) async fn run(args: OutputArgs, session: &Session) -> Outcome {
    let action = "ask the cluster";
    let (admin, _, coverage) = session.connect_for_report(action).await?;
    let mut health = admin
        .health()
        .await
        .map_err(|error| Failure::from_client(action, &error))?;
    let coverage = coverage.with_unanswered(std::mem::take(&mut health.unanswered));
    for finding in &mut health.findings {
        finding.remedy = session.with_connection_flags(&finding.remedy);
    }
    let mut health = HealthView::from(health);
    if !coverage.is_complete() {
        health.status = health.status.max(Status::Degraded);
    }
    coverage.print(session, args.output, &health)?;
    if health.healthy {
        Ok(())
    } else {
        Err(Failure::new("the cluster is not healthy")
            .why("at least one finding is critical")
            .fix("see the remedies above"))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Healthy,
    Degraded,
    Critical,
}

/// The cluster's health, as reported by its brokers.
#[derive(Debug, Serialize)]
pub(crate) struct HealthView {
    /// True if no finding is critical.
    pub(crate) healthy: bool,
    status: Status,
    findings: Vec<FindingView>,
}

#[derive(Debug, Serialize)]
struct FindingView {
    severity: &'static str,
    reason: String,
    subject: String,
    message: String,
    remedy: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    brokers: Vec<i32>,
}

impl From<GetHealthResponse> for HealthView {
    fn from(health: GetHealthResponse) -> HealthView {
        let finding = |finding: Finding| FindingView {
            severity: match finding.severity() {
                Severity::Critical => "critical",
                Severity::Warning => "warning",
                Severity::Info => "info",
                Severity::Unspecified => "unknown",
            },
            reason: finding.reason,
            subject: finding.subject,
            message: finding.message,
            remedy: finding.remedy,
            brokers: finding.brokers,
        };
        let degrades = |finding: &Finding| DEGRADING_REASONS.contains(&finding.reason.as_str());
        let status = match (health.healthy, health.findings.iter().any(degrades)) {
            (false, _) => Status::Critical,
            (true, true) => Status::Degraded,
            (true, false) => Status::Healthy,
        };
        let findings = health.findings.into_iter().map(finding).collect();
        HealthView {
            healthy: health.healthy,
            status,
            findings,
        }
    }
}

impl Printable for HealthView {
    fn table(&self) -> String {
        let has_warning = self.findings.iter().any(|it| it.severity != "info");
        let mut text = match (self.status, self.findings.len()) {
            (Status::Healthy, 0) => "✓ healthy: nothing to report".to_owned(),
            (Status::Healthy, _) if has_warning => "! needs attention".to_owned(),
            (Status::Healthy, _) => "✓ healthy".to_owned(),
            (Status::Degraded, _) => "! degraded".to_owned(),
            (Status::Critical, _) => "✗ not healthy".to_owned(),
        };
        for finding in &self.findings {
            let FindingView {
                severity,
                reason,
                subject,
                message,
                remedy,
                brokers,
            } = finding;
            let source = match brokers.len() {
                0 => String::new(),
                1 => format!(", on broker {}", format_brokers(brokers)),
                _ => format!(", on brokers {}", format_brokers(brokers)),
            };
            text.push_str(&format!(
                "\n\n{severity}: {subject} ({reason}){source}\n  why: {message}"
            ));
            if !remedy.is_empty() {
                text.push_str(&format!("\n  fix: {remedy}"));
            }
        }
        text
    }

    fn names(&self) -> Vec<String> {
        self.findings
            .iter()
            .map(|finding| finding.reason.clone())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finding_shows_subject_cause_and_remedy() {
        let finding = FindingView {
            severity: "critical",
            reason: "STORAGE_FULL".into(),
            subject: "/data".into(),
            message: "the disk is full".into(),
            remedy: "free some space".into(),
            brokers: vec![3],
        };
        let health = HealthView {
            healthy: false,
            status: Status::Critical,
            findings: vec![finding],
        };
        assert_eq!(
            health.table(),
            "✗ not healthy\n\ncritical: /data (STORAGE_FULL), on broker 3\n  why: the disk is full\n  \
             fix: free some space"
        );
    }

    #[test]
    fn a_warning_is_not_headed_by_healthy() {
        for (severity, heading) in [
            (Severity::Info, "✓ healthy\n"),
            (Severity::Warning, "! needs attention\n"),
        ] {
            let finding = Finding {
                severity: severity.into(),
                ..Finding::default()
            };
            let health = HealthView::from(GetHealthResponse {
                healthy: true,
                findings: vec![finding],
                unanswered: Vec::new(),
            });
            assert!(health.table().starts_with(heading), "{}", health.table());
            assert_eq!((health.healthy, health.status), (true, Status::Healthy));
        }
    }
}
