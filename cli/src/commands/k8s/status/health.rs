//! Collects the health findings of all ready brokers. Every broker is queried, because some
//! problems, such as a full disk or a damaged log, are known only to the affected broker.

use futures::{StreamExt as _, stream};
use headwater_client::types::{Finding, GetHealthResponse, Severity};

use super::view::ClusterView;
use crate::kubernetes::request::{CONCURRENT_PODS_MAX, call_broker};
use crate::kubernetes::{Kubernetes, in_one_line};
use crate::session::Session;

/// Queries each ready broker. If a broker does not respond, the error is added to that broker's
/// `remarks`.
pub(super) async fn add_health(
    kubernetes: &Kubernetes,
    session: &Session,
    cluster: &mut ClusterView,
) {
    let ready = cluster.brokers.iter_mut().filter(|broker| broker.ready);
    let requests = ready.map(|broker| async move {
        let pod = broker.resource.as_ref()?;
        let health = call_broker(kubernetes, session, pod, async |admin| {
            admin.broker_health().await
        });
        match health.await {
            Ok(health) => Some((broker.pod.clone(), health)),
            Err(failure) => {
                broker.remarks.push(in_one_line(&failure));
                None
            }
        }
    });
    let responses: Vec<_> = stream::iter(requests)
        .buffered(CONCURRENT_PODS_MAX)
        .collect()
        .await;
    if responses.is_empty() {
        cluster.health_unknown = Some("no broker is ready".to_owned());
    } else if responses.iter().all(Option::is_none) {
        cluster.health_unknown = Some("no broker answered".to_owned());
    } else {
        let responses = responses.into_iter().flatten().collect();
        let mut health = merge(responses, cluster.brokers.len());
        health
            .findings
            .extend(cluster.operator_findings.iter().map(warning));
        cluster.health = Some(health.into());
    }
}

fn warning(finding: &headwater_crds::Finding) -> Finding {
    Finding {
        severity: Severity::Warning.into(),
        reason: finding.reason.clone(),
        subject: finding.subject.clone(),
        message: finding.message.clone(),
        remedy: finding.remedy.clone(),
        ..Finding::default()
    }
}

/// Merges the findings with the same reason and subject, and sorts them by descending severity. Unless every broker reports a
/// finding, its message lists the pods that reported it.
fn merge(responses: Vec<(String, GetHealthResponse)>, broker_count: usize) -> GetHealthResponse {
    let healthy = responses.iter().all(|(_, health)| health.healthy);
    let mut merged: Vec<(Finding, Vec<String>)> = Vec::new();
    for (pod, health) in responses {
        for finding in health.findings {
            match merged.iter_mut().find(|(known, _)| {
                (known.severity, &known.reason, &known.subject)
                    == (finding.severity, &finding.reason, &finding.subject)
            }) {
                Some((_, pods)) => pods.push(pod.clone()),
                None => merged.push((finding, vec![pod.clone()])),
            }
        }
    }
    merged.sort_by_key(|(finding, _)| std::cmp::Reverse(finding.severity()));
    let findings = merged.into_iter().map(|(mut finding, pods)| {
        if pods.len() < broker_count {
            finding.message += &format!(" (reported by {})", pods.join(", "));
        }
        finding
    });
    GetHealthResponse {
        healthy,
        findings: findings.collect(),
        unanswered: Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_brokers_full_disk_is_listed_first_with_its_pod() {
        let finding = |severity: Severity, message: &str| Finding {
            severity: severity.into(),
            message: message.to_owned(),
            ..Finding::default()
        };
        let response = |pod: &str, healthy, findings| {
            let unanswered = Vec::new();
            (
                pod.to_owned(),
                GetHealthResponse {
                    healthy,
                    findings,
                    unanswered,
                },
            )
        };
        let behind = finding(Severity::Warning, "behind");
        let responses = vec![
            response("demo-0", true, vec![behind.clone()]),
            response(
                "demo-1",
                false,
                vec![finding(Severity::Critical, "full"), behind.clone()],
            ),
        ];
        let merged = merge(responses, 2);
        assert!(!merged.healthy);
        assert_eq!(
            merged.findings,
            [
                finding(Severity::Critical, "full (reported by demo-1)"),
                behind
            ]
        );
    }
}
