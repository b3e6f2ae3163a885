//! The brokers' health findings as published in the Cluster's status.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::{join_all, try_join_all};
use futures::stream::{self, Stream};
use headwater_crds::{Cluster, ClusterStatus, Finding, Severity, is_ready};
use headwater_proto::v1;
use kube::runtime::reflector::ObjectRef;

use super::fields::{self, Config};
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::{ClusterLookup, Context};
use crate::directory::{ClusterKey, Endpoints};

/// Interval between polls of the brokers. Polling makes no API server requests.
const POLL_INTERVAL: Duration = Duration::from_secs(15);
/// Maximum number of findings in a status.
const FINDINGS_MAX: usize = 16;
/// Maximum length of a finding's subject, message and remedy. Without a limit, one of them could
/// list every topic.
const TEXT_CHARS_MAX: usize = 1_000;

/// Collects the findings of all `brokers` for the status.
pub(super) async fn collect(
    context: &Context,
    brokers: &[BrokerEndpoint],
    config: &Config,
) -> Result<Vec<Finding>, BrokerError> {
    let responses = try_join_all(
        brokers
            .iter()
            .map(|endpoint| context.brokers.findings(endpoint)),
    )
    .await?;
    Ok(select_for_status(responses.concat(), config))
}

/// Selects the findings that need attention, most severe first.
fn select_for_status(findings: Vec<v1::Finding>, config: &Config) -> Vec<Finding> {
    let text = |text: &str| truncate(fields::translate_settings(text, config));
    let convert = |finding: v1::Finding| {
        let severity = match finding.severity() {
            v1::Severity::Critical => Severity::Critical,
            v1::Severity::Warning => Severity::Warning,
            v1::Severity::Info | v1::Severity::Unspecified => return None,
        };
        Some(Finding {
            severity,
            reason: finding.reason,
            subject: truncate(finding.subject),
            message: text(&finding.message),
            remedy: text(&finding.remedy),
        })
    };
    let mut selected: Vec<_> = findings.into_iter().filter_map(convert).collect();
    selected.sort_by(|one, other| finding_key(one).cmp(&finding_key(other)));
    // Remove duplicates, because every broker reports the cluster-wide findings.
    selected.dedup_by(|one, other| finding_key(one) == finding_key(other));
    selected.truncate(FINDINGS_MAX);
    selected
}

fn truncate(text: String) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

/// Returns the key that identifies and orders a finding. `kubectl get` shows only the first
/// finding, so `TIER_BACKLOG` sorts after the findings that may explain the backlog.
fn finding_key(finding: &Finding) -> (Severity, bool, &str, &str) {
    let is_backlog = finding.reason == "TIER_BACKLOG";
    (
        finding.severity,
        is_backlog,
        &finding.reason,
        &finding.subject,
    )
}

/// Returns the findings to write to the status: `old` if `current` has the same severities, reasons
/// and subjects, otherwise `current`. Messages contain durations and byte counts, so keeping their
/// text up to date would rewrite the status constantly. A finding about lost records is the
/// exception: its remedy is a command that clears only the losses up to a given metadata revision.
/// After a further loss, the status must therefore show the new command.
pub(super) fn findings_to_publish(old: &[Finding], current: Vec<Finding>) -> Vec<Finding> {
    let is_same = |(old, new): (&Finding, &Finding)| {
        finding_key(old) == finding_key(new) && (old.reason != "DATA_LOSS_POSSIBLE" || old == new)
    };
    if old.len() == current.len() && old.iter().zip(&current).all(is_same) {
        old.to_vec()
    } else {
        current
    }
}

/// Returns the findings in a status that came from brokers.
pub(super) fn from_brokers(status: &ClusterStatus) -> Vec<Finding> {
    let mut findings = status.findings.clone();
    findings.retain(|finding| !finding.is_from_operator());
    findings
}

/// Streams the Clusters in a namespace whose brokers are unreachable or report findings that differ
/// from the status.
pub(super) fn changes(
    context: Arc<Context>,
    namespace: String,
) -> impl Stream<Item = ObjectRef<Cluster>> + Send + 'static {
    stream::unfold((context, namespace), |(context, namespace)| async move {
        tokio::time::sleep(POLL_INTERVAL).await;
        let clusters = context.directory.clusters().into_iter();
        let in_namespace = clusters.filter(|(cluster_namespace, _)| {
            context.settings.scope_of(cluster_namespace) == Some(&namespace)
        });
        let results =
            join_all(in_namespace.map(|cluster| poll_for_change(&context, cluster))).await;
        Some((
            stream::iter(results.into_iter().flatten()),
            (context, namespace),
        ))
    })
    .flatten()
}

async fn poll_for_change(context: &Context, cluster: ClusterKey) -> Option<ObjectRef<Cluster>> {
    let Endpoints::Serving(brokers) = context.directory.get(&cluster) else {
        return None;
    };
    let ClusterLookup::Present(cluster) = context.cluster(&cluster.0, &cluster.1) else {
        return None;
    };
    let status = cluster.status.as_ref()?;
    let needs_reconcile = match collect(context, &brokers, &cluster.spec.config).await {
        Ok(current) => {
            let old = from_brokers(status);
            findings_to_publish(&old, current) != old
        }
        // Reconcile a Cluster that is still marked ready. The pod may look healthy to Kubernetes,
        // so no watch event would reveal that the broker is unreachable.
        Err(BrokerError::Unreachable(_)) => {
            is_ready(&status.conditions, cluster.metadata.generation)
        }
        Err(_) => false,
    };
    needs_reconcile.then(|| ObjectRef::from_obj(&*cluster))
}

#[cfg(test)]
mod tests {
    use headwater_crds::{Readiness, Reason, set_conditions};
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use k8s_openapi::jiff::Timestamp;
    use kube::runtime::{reflector, watcher};

    use super::*;
    use crate::fake;

    fn finding(severity: v1::Severity, reason: &str, message: &str) -> v1::Finding {
        v1::Finding {
            severity: severity.into(),
            brokers: Vec::new(),
            reason: reason.to_owned(),
            subject: "demo".to_owned(),
            message: message.to_owned(),
            remedy: String::new(),
        }
    }

    fn reasons(findings: &[Finding]) -> Vec<&str> {
        findings.iter().map(|finding| &*finding.reason).collect()
    }

    #[test]
    fn an_unavailable_tier_precedes_its_backlog() {
        let expected = ["TIER_UNAVAILABLE", "TIER_BACKLOG"];
        let findings = expected.map(|reason| finding(v1::Severity::Warning, reason, ""));
        let selected = select_for_status(findings.into(), &Config::default());
        assert_eq!(reasons(&selected), expected);
    }

    #[test]
    fn status_lists_actionable_findings_most_severe_first() {
        let all = vec![
            finding(v1::Severity::Info, "DRAINING", ""),
            finding(v1::Severity::Warning, "TIER_BACKLOG", ""),
            finding(v1::Severity::Critical, "STORAGE_FULL", ""),
            finding(v1::Severity::Warning, "TIER_BACKLOG", "says another broker"),
        ];
        assert_eq!(
            reasons(&select_for_status(all, &Config::new())),
            ["STORAGE_FULL", "TIER_BACKLOG"]
        );
    }

    #[test]
    fn a_status_stays_small() {
        let long = |number: u32| {
            finding(
                v1::Severity::Warning,
                &format!("REASON_{number}"),
                &"ä".repeat(99_999),
            )
        };
        let selected = select_for_status((0..99).map(long).collect(), &Config::new());
        assert_eq!(selected.len(), FINDINGS_MAX);
        assert_eq!(selected[0].message.chars().count(), TEXT_CHARS_MAX + 1);
    }

    #[test]
    fn status_changes_with_the_set_of_findings_but_not_with_their_text() {
        let unavailable_for = |seconds: u32| {
            let message = format!("for {seconds} s");
            let finding = finding(v1::Severity::Warning, "TIER_UNAVAILABLE", &message);
            select_for_status(vec![finding], &Config::new())
        };
        let first = findings_to_publish(&[], unavailable_for(30));
        assert_eq!(first, unavailable_for(30));
        assert_eq!(findings_to_publish(&first, unavailable_for(45)), first);
        assert_eq!(findings_to_publish(&first, Vec::new()), []);
    }

    #[test]
    fn status_changes_with_a_second_loss_in_the_same_topic() {
        let [first, second] = ["1 loss", "2 losses"].map(|message| {
            let finding = finding(v1::Severity::Warning, "DATA_LOSS_POSSIBLE", message);
            select_for_status(vec![finding], &Config::new())
        });
        assert_eq!(findings_to_publish(&first, second.clone()), second);
    }

    #[tokio::test]
    async fn a_ready_cluster_is_reconciled_when_its_broker_is_unreachable() {
        // Closes every connection immediately.
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });

        let poll = async |readiness: Readiness| {
            let (context, _) = fake::context(Vec::new());
            let mut cluster = fake::deleted_cluster();
            let status = cluster.status.get_or_insert_default();
            let now = Time(Timestamp::now());
            set_conditions(&mut status.conditions, &readiness, None, &now);
            let (store, mut writer) = reflector::store();
            for event in [
                watcher::Event::Init,
                watcher::Event::InitApply(cluster),
                watcher::Event::InitDone,
            ] {
                writer.apply_watcher_event(&event);
            }
            context.clusters["headwater"].set(store).unwrap();
            let key = ("headwater".to_owned(), "demo".to_owned());
            let broker = BrokerEndpoint {
                address: address.clone(),
                secret: "s".to_owned(),
                trust: None,
            };
            context.directory.update(key.clone(), vec![broker]);
            poll_for_change(&context, key).await.is_some()
        };
        let message = String::new();
        let reason = Reason::BrokerNotReady;
        assert!(
            poll(Readiness::Ready {
                message: message.clone()
            })
            .await
        );
        assert!(!poll(Readiness::Reconciling { reason, message }).await);
    }
}
