//! Health findings of all ready brokers. Each is queried, because only a broker itself knows about
//! its full disk or damaged log.

use futures::{StreamExt as _, stream};
use headwater_client::types::{Finding, GetHealthResponse, Severity};

use super::view::ClusterView;
use crate::kubernetes::ask::{PODS_AT_ONCE, ask_broker};
use crate::kubernetes::{Kubernetes, in_one_line};
use crate::session::Session;

/// Queries each ready broker. A broker that does not respond gets a remark.
pub(super) async fn add_health(
    kubernetes: &Kubernetes,
    session: &Session,
    cluster: &mut ClusterView,
) {
    let namespace = &cluster.namespace;
    let ready = cluster.brokers.iter_mut().filter(|broker| broker.ready);
    let requests = ready.map(|broker| async move {
        let health = ask_broker(kubernetes, session, namespace, &broker.pod, async |admin| {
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
    let answers: Vec<_> = stream::iter(requests)
        .buffered(PODS_AT_ONCE)
        .collect()
        .await;
    if answers.is_empty() {
        cluster.health_unknown = Some("no broker is ready".to_owned());
    } else if answers.iter().all(Option::is_none) {
        cluster.health_unknown = Some("no broker answered".to_owned());
    } else {
        let answers = answers.into_iter().flatten().collect();
        let mut health = merge(answers, cluster.brokers.len());
        health
            .findings
            .extend(cluster.placement.iter().map(warning));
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

/// Deduplicates findings and sorts them by descending severity. A finding names its pods unless all
/// `brokers` report it.
fn merge(answers: Vec<(String, GetHealthResponse)>, brokers: usize) -> GetHealthResponse {
    let healthy = answers.iter().all(|(_, health)| health.healthy);
    let mut found: Vec<(Finding, Vec<String>)> = Vec::new();
    for (pod, health) in answers {
        for finding in health.findings {
            match found.iter_mut().find(|(known, _)| *known == finding) {
                Some((_, pods)) => pods.push(pod.clone()),
                None => found.push((finding, vec![pod.clone()])),
            }
        }
    }
    found.sort_by_key(|(finding, _)| std::cmp::Reverse(finding.severity()));
    let findings = found.into_iter().map(|(mut finding, pods)| {
        if pods.len() < brokers {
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
    fn a_full_disk_of_one_broker_comes_first_and_names_its_pod() {
        let finding = |severity: Severity, message: &str| Finding {
            severity: severity.into(),
            message: message.to_owned(),
            ..Finding::default()
        };
        let answer = |pod: &str, healthy, findings| {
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
        let answers = vec![
            answer("demo-0", true, vec![behind.clone()]),
            answer(
                "demo-1",
                false,
                vec![finding(Severity::Critical, "full"), behind.clone()],
            ),
        ];
        let merged = merge(answers, 2);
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
