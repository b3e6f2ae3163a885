//! Merges the findings of all brokers into one report.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::time::Duration;

use headwater_core::ids::BrokerId;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;

use super::Service;
use crate::peer::fan_out::Responses;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::{Finding, FindingReason as Reason, Severity};
use crate::runtime::limits::REPORT_BYTES_MAX;

/// Reasons of findings that every broker derives from its copy of the metadata. To avoid duplicates
/// and stale findings, a report takes them from a single broker that is in contact with the quorum.
const FROM_METADATA: [Reason; 6] = [
    Reason::QuorumLost,
    Reason::NoLeader,
    Reason::TooFewInSync,
    Reason::BrokerFenced,
    Reason::BrokerDrained,
    Reason::ReplicasBehind,
];

impl Service {
    pub(super) async fn health(
        &self,
        principal: &Principal,
        timeout: Duration,
    ) -> Result<v1::GetHealthResponse, BrokerError> {
        let local = self.broker.health(principal)?;
        let local = response(local.into_iter().map(to_wire).collect(), Vec::new());
        let others = self.broker.remote_brokers().other_brokers();
        // The Kubernetes operator and clients that connect to brokers directly query each broker
        // themselves.
        if principal.is_direct() || *principal == Principal::operator() || others.is_empty() {
            return Ok(local);
        }
        let call = |channel, request| async move {
            let client = ClusterServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.get_health(request).await
        };
        let request = v1::GetHealthRequest {};
        let mut responses = self
            .broker
            .remote_brokers()
            .fan_out(others, timeout, request, call)
            .await;
        let id = self.broker.id();
        responses.succeeded.insert(0, (id, local));
        let image = self.broker.image();
        let name = |id| image.broker(id).map(|broker| broker.node_name.clone());
        Ok(merge(responses, |id| name(id).unwrap_or_default()))
    }
}

/// Merges the brokers' reports into one. The first response must be this broker's.
fn merge(
    responses: Responses<v1::GetHealthResponse>,
    node_name: impl Fn(BrokerId) -> String,
) -> v1::GetHealthResponse {
    let Responses {
        succeeded,
        failed: unanswered,
    } = responses;
    let has_reason = |finding: &v1::Finding, reason: Reason| finding.reason == reason.name();
    let in_quorum = |health: &v1::GetHealthResponse| {
        !health
            .findings
            .iter()
            .any(|it| has_reason(it, Reason::QuorumLost))
    };
    let own_id = succeeded[0].0;
    let in_quorum_id = succeeded
        .iter()
        .find(|(_, health)| in_quorum(health))
        .map(|(id, _)| *id);
    let mut findings: Vec<v1::Finding> = Vec::new();
    let mut positions = HashMap::new();
    for (id, health) in succeeded {
        if let Some(in_quorum_id) = in_quorum_id.filter(|_| !in_quorum(&health)) {
            let message = format!(
                "broker {id} has lost contact with the metadata quorum, which broker {in_quorum_id} still reaches"
            );
            let isolated = Finding::new(Reason::BrokerIsolated, node_name(id), message);
            findings.push(to_wire(isolated));
        }
        for finding in health.findings {
            if !FROM_METADATA
                .iter()
                .any(|reason| has_reason(&finding, *reason))
            {
                let position = *positions.entry(finding).or_insert_with_key(|finding| {
                    findings.push(finding.clone());
                    findings.len() - 1
                });
                findings[position].brokers.push(id.0 as i32);
            } else if id == in_quorum_id.unwrap_or(own_id) {
                findings.push(finding);
            }
        }
    }
    for v1::UnansweredBroker { broker_id, error } in &unanswered {
        let name = node_name(BrokerId(*broker_id as u32));
        let message = format!("broker {broker_id} did not respond to broker {own_id}: {error}");
        let is_fenced =
            |it: &v1::Finding| has_reason(it, Reason::BrokerFenced) && it.subject == name;
        if !findings.iter().any(is_fenced) {
            let unreachable = Finding::new(Reason::BrokerUnreachable, name, message);
            findings.push(to_wire(unreachable));
        }
    }
    findings.iter_mut().for_each(|it| it.brokers.sort());
    findings.sort_by_key(|finding| Reverse(finding.severity));
    response(findings, unanswered)
}

fn response(
    findings: Vec<v1::Finding>,
    unanswered: Vec<v1::UnansweredBroker>,
) -> v1::GetHealthResponse {
    let is_critical = |finding: &v1::Finding| finding.severity() == v1::Severity::Critical;
    v1::GetHealthResponse {
        healthy: !findings.iter().any(is_critical),
        findings,
        unanswered,
    }
}

fn to_wire(finding: Finding) -> v1::Finding {
    let severity = match finding.severity {
        Severity::Info => v1::Severity::Info,
        Severity::Warning => v1::Severity::Warning,
        Severity::Critical => v1::Severity::Critical,
    };
    v1::Finding {
        severity: severity.into(),
        reason: finding.reason.name().to_owned(),
        subject: finding.subject,
        message: finding.message,
        remedy: finding.remedy,
        brokers: Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each finding as `REASON subject [brokers]`.
    fn merged(succeeded: &[(u32, &[(Reason, &str)])], unresponsive: &[i32]) -> Vec<String> {
        let health = |(id, findings): &(u32, &[(Reason, &str)])| {
            let finding = |(reason, subject): &(Reason, &str)| Finding::new(*reason, *subject, "");
            let findings = findings.iter().map(finding).map(to_wire).collect();
            (BrokerId(*id), response(findings, Vec::new()))
        };
        let unresponsive = unresponsive.iter().map(|id| v1::UnansweredBroker {
            broker_id: *id,
            error: String::new(),
        });
        let responses = Responses {
            succeeded: succeeded.iter().map(health).collect(),
            failed: unresponsive.collect(),
        };
        let findings = merge(responses, |id| format!("n{id}")).findings;
        let format_finding =
            |it: &v1::Finding| format!("{} {} {:?}", it.reason, it.subject, it.brokers);
        findings.iter().map(format_finding).collect()
    }

    #[test]
    fn identical_findings_appear_once_with_their_brokers() {
        let (held, lagging) = ((Reason::TierHeld, "s3"), (Reason::ReplicasBehind, "t"));
        let full = (Reason::StorageFull, "/data");
        assert_eq!(
            merged(&[(2, &[held, lagging]), (1, &[held, full, lagging])], &[]),
            [
                "STORAGE_FULL /data [1]",
                "TIER_HELD s3 [1, 2]",
                "REPLICAS_BEHIND t []"
            ]
        );
    }

    #[test]
    fn the_metadata_of_an_isolated_broker_is_ignored() {
        let stale = [(Reason::QuorumLost, "quorum"), (Reason::NoLeader, "t")];
        assert_eq!(
            merged(&[(1, &stale), (2, &[(Reason::BrokerFenced, "n1")])], &[]),
            ["BROKER_ISOLATED n1 []", "BROKER_FENCED n1 []"]
        );
        assert_eq!(
            merged(&[(1, &stale[..1]), (2, &stale[..1])], &[]),
            ["QUORUM_LOST quorum []"]
        );
    }

    #[test]
    fn an_unresponsive_broker_has_exactly_one_finding() {
        assert_eq!(
            merged(&[(1, &[(Reason::BrokerFenced, "n2")])], &[2, 3]),
            ["BROKER_FENCED n2 []", "BROKER_UNREACHABLE n3 []"]
        );
    }
}
