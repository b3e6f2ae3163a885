//! Merges the findings of all brokers into one report.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::recorded::CLEAR_COMMAND;
use super::{Finding, FindingReason as Reason, Severity};
use crate::ids::BrokerId;

/// Reasons of findings that every broker derives from its copy of the metadata. To avoid duplicates
/// and stale findings, a report takes them from a single broker that is in contact with the quorum.
const FROM_METADATA: &[Reason] = &[
    Reason::CleanupPaused,
    Reason::QuorumLost,
    Reason::NoLeader,
    Reason::TooFewInSync,
    Reason::BrokerFenced,
    Reason::BrokerDrained,
    Reason::ReplicasBehind,
    Reason::TopicUnreplicated,
];

/// A [`Finding`] in a report.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReportedFinding {
    /// The reason's name. A newer broker may report a reason that this one does not know.
    pub reason: String,
    pub severity: Severity,
    pub subject: String,
    pub message: String,
    pub remedy: String,
    /// The brokers that have this finding. Empty if it concerns the whole cluster.
    pub brokers: Vec<BrokerId>,
}

impl From<Finding> for ReportedFinding {
    fn from(finding: Finding) -> ReportedFinding {
        ReportedFinding {
            reason: finding.reason.name().to_owned(),
            severity: finding.severity,
            subject: finding.subject,
            message: finding.message,
            remedy: finding.remedy,
            brokers: Vec::new(),
        }
    }
}

impl ReportedFinding {
    fn has_reason(&self, reason: Reason) -> bool {
        self.reason == reason.name()
    }

    /// Whether this finding is derived from the metadata, so that every broker reports it. For most
    /// findings, the reason tells. But a past event in the metadata can have the same reason as a
    /// problem with one broker's disk. Such events are recognised by their remedy, which contains
    /// `CLEAR_COMMAND`.
    fn is_from_metadata(&self) -> bool {
        FROM_METADATA.iter().any(|it| self.has_reason(*it)) || self.remedy.contains(CLEAR_COMMAND)
    }
}

/// The findings of one broker, or of the whole cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HealthReport {
    pub findings: Vec<ReportedFinding>,
}

impl FromIterator<Finding> for HealthReport {
    fn from_iter<I: IntoIterator<Item = Finding>>(findings: I) -> HealthReport {
        let findings = findings.into_iter().map(Into::into).collect();
        HealthReport { findings }
    }
}

impl HealthReport {
    /// Whether no finding is critical.
    pub fn is_healthy(&self) -> bool {
        let is_critical = |finding: &ReportedFinding| finding.severity == Severity::Critical;
        !self.findings.iter().any(is_critical)
    }

    fn is_in_quorum(&self) -> bool {
        let is_quorum_lost = |finding: &ReportedFinding| finding.has_reason(Reason::QuorumLost);
        !self.findings.iter().any(is_quorum_lost)
    }

    /// Merges the `reports` that broker `own_id` has collected, its own first. `failed` holds the
    /// brokers that did not respond, each with the error. The most severe findings come first.
    pub fn merge(
        own_id: BrokerId,
        reports: Vec<(BrokerId, HealthReport)>,
        failed: &[(BrokerId, &str)],
        node_name: impl Fn(BrokerId) -> String,
    ) -> HealthReport {
        let in_quorum = reports.iter().find(|(_, report)| report.is_in_quorum());
        let in_quorum_id = in_quorum.map(|(id, _)| *id);
        let mut findings: Vec<ReportedFinding> = Vec::new();
        let mut positions = BTreeMap::new();
        for (id, report) in reports {
            if let Some(in_quorum_id) = in_quorum_id.filter(|_| !report.is_in_quorum()) {
                let message = format!(
                    "broker {id} has lost contact with the metadata quorum, which broker {in_quorum_id} still reaches"
                );
                findings.push(Finding::new(Reason::BrokerIsolated, node_name(id), message).into());
            }
            for finding in report.findings {
                if !finding.is_from_metadata() {
                    let position = *positions.entry(finding).or_insert_with_key(|finding| {
                        findings.push(finding.clone());
                        findings.len() - 1
                    });
                    let merged = findings.get_mut(position).expect("it was pushed");
                    merged.brokers.push(id);
                } else if id == in_quorum_id.unwrap_or(own_id) {
                    findings.push(finding);
                }
            }
        }
        for (id, error) in failed {
            let name = node_name(*id);
            let is_fenced =
                |it: &ReportedFinding| it.has_reason(Reason::BrokerFenced) && it.subject == name;
            if !findings.iter().any(is_fenced) {
                let message = format!("broker {id} did not respond to broker {own_id}: {error}");
                findings.push(Finding::new(Reason::BrokerUnreachable, name, message).into());
            }
        }
        findings.iter_mut().for_each(|it| it.brokers.sort());
        findings.sort_by_key(|finding| Reverse(finding.severity));
        HealthReport { findings }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each finding as `REASON subject [brokers]`.
    fn merged(succeeded: &[(u32, &[(Reason, &str)])], unresponsive: &[u32]) -> Vec<String> {
        let report = |(id, findings): &(u32, &[(Reason, &str)])| {
            let finding = |(reason, subject): &(Reason, &str)| Finding::new(*reason, *subject, "");
            (BrokerId(*id), findings.iter().map(finding).collect())
        };
        let own_id = BrokerId(succeeded.first().unwrap().0);
        let reports = succeeded.iter().map(report).collect();
        let failed: Vec<_> = unresponsive.iter().map(|id| (BrokerId(*id), "")).collect();
        let merged = HealthReport::merge(own_id, reports, &failed, |id| format!("n{id}"));
        let format_finding = |it: &ReportedFinding| {
            let brokers: Vec<_> = it.brokers.iter().map(|id| id.0).collect();
            format!("{} {} {brokers:?}", it.reason, it.subject)
        };
        merged.findings.iter().map(format_finding).collect()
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
