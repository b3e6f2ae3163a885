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
use crate::context::{Context, Declared};
use crate::directory::{ClusterKey, Whereabouts};

/// Interval between polls of the brokers. Polling makes no API server requests.
const ASK_INTERVAL: Duration = Duration::from_secs(15);
/// Maximum number of findings in a status.
const SHOWN_MAX: usize = 16;
/// Maximum length of each text, which could otherwise list every topic.
const TEXT_CHARS_MAX: usize = 1_000;

/// Collects the findings of all `brokers` for the status.
pub(super) async fn of_all(
    context: &Context,
    brokers: &[BrokerEndpoint],
    config: &Config,
) -> Result<Vec<Finding>, BrokerError> {
    let answers = try_join_all(brokers.iter().map(|at| context.brokers.findings(at))).await?;
    Ok(shown(answers.concat(), config))
}

/// Selects the findings that need attention, most severe first.
fn shown(findings: Vec<v1::Finding>, config: &Config) -> Vec<Finding> {
    let text = |text: &str| short(fields::of_settings(text, config));
    let needs_somebody = |finding: v1::Finding| {
        let severity = match finding.severity() {
            v1::Severity::Critical => Severity::Critical,
            v1::Severity::Warning => Severity::Warning,
            v1::Severity::Info | v1::Severity::Unspecified => return None,
        };
        Some(Finding {
            severity,
            reason: finding.reason,
            subject: short(finding.subject),
            message: text(&finding.message),
            remedy: text(&finding.remedy),
        })
    };
    let mut shown: Vec<_> = findings.into_iter().filter_map(needs_somebody).collect();
    shown.sort_by(|one, other| about(one).cmp(&about(other)));
    // Every broker reports the cluster-wide findings.
    shown.dedup_by(|one, other| about(one) == about(other));
    shown.truncate(SHOWN_MAX);
    shown
}

fn short(text: String) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

/// Returns the key that identifies a finding.
fn about(finding: &Finding) -> (Severity, &str, &str) {
    (finding.severity, &finding.reason, &finding.subject)
}

/// Returns the findings for the next status, keeping the old ones while their keys are unchanged.
/// Messages contain durations and byte counts, so tracking them would rewrite the status
/// constantly.
pub(super) fn next(old: &[Finding], now: Vec<Finding>) -> Vec<Finding> {
    match old.iter().map(about).eq(now.iter().map(about)) {
        true => old.to_vec(),
        false => now,
    }
}

/// Returns the findings in a status that came from brokers.
pub(super) fn of_brokers(status: &ClusterStatus) -> Vec<Finding> {
    let mut findings = status.findings.clone();
    findings.retain(|finding| !finding.is_placement_finding());
    findings
}

/// Streams the Clusters in a namespace whose brokers are unreachable or report findings that differ
/// from the status.
pub(super) fn changes(
    context: Arc<Context>,
    namespace: String,
) -> impl Stream<Item = ObjectRef<Cluster>> + Send + 'static {
    stream::unfold((context, namespace), |(context, namespace)| async move {
        tokio::time::sleep(ASK_INTERVAL).await;
        let clusters = context.directory.clusters().into_iter();
        let here = clusters.filter(|(place, _)| *place == namespace);
        let asked = join_all(here.map(|cluster| changed(&context, cluster))).await;
        Some((
            stream::iter(asked.into_iter().flatten()),
            (context, namespace),
        ))
    })
    .flatten()
}

async fn changed(context: &Context, cluster: ClusterKey) -> Option<ObjectRef<Cluster>> {
    let Whereabouts::At(brokers) = context.directory.get(&cluster) else {
        return None;
    };
    let Declared::Is(cluster) = context.cluster(&cluster.0, &cluster.1) else {
        return None;
    };
    let status = cluster.status.as_ref()?;
    let is_new = match of_all(context, &brokers, &cluster.spec.config).await {
        Ok(now) => {
            let old = of_brokers(status);
            next(&old, now) != old
        }
        // The pod may be healthy, so no other event reveals that the broker is unreachable.
        Err(BrokerError::Unreachable(_)) => {
            is_ready(&status.conditions, cluster.metadata.generation)
        }
        Err(_) => false,
    };
    is_new.then(|| ObjectRef::from_obj(&*cluster))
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
    fn a_status_shows_what_needs_somebody_the_worst_first() {
        let all = vec![
            finding(v1::Severity::Info, "DRAINING", ""),
            finding(v1::Severity::Warning, "TIER_BACKLOG", ""),
            finding(v1::Severity::Critical, "STORAGE_FULL", ""),
            finding(v1::Severity::Warning, "TIER_BACKLOG", "says another broker"),
        ];
        assert_eq!(
            reasons(&shown(all, &Config::new())),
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
        let shown = shown((0..99).map(long).collect(), &Config::new());
        assert_eq!(shown.len(), SHOWN_MAX);
        assert_eq!(shown[0].message.chars().count(), TEXT_CHARS_MAX + 1);
    }

    #[test]
    fn a_status_is_written_again_when_something_else_is_wrong_and_not_for_each_second() {
        let away = |seconds: u32| {
            let message = format!("for {seconds} s");
            let finding = finding(v1::Severity::Warning, "TIER_UNAVAILABLE", &message);
            shown(vec![finding], &Config::new())
        };
        let first = next(&[], away(30));
        assert_eq!(first, away(30));
        assert_eq!(next(&first, away(45)), first);
        assert_eq!(next(&first, Vec::new()), []);
    }

    #[tokio::test]
    async fn a_cluster_that_says_ready_is_looked_at_again_when_its_broker_does_not_answer() {
        // Closes every connection immediately.
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });

        let look = async |verdict: Readiness| {
            let (context, _) = fake::context(Vec::new());
            let mut cluster = fake::deleted_cluster();
            let status = cluster.status.get_or_insert_default();
            let now = Time(Timestamp::now());
            set_conditions(&mut status.conditions, &verdict, None, &now);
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
            };
            context.directory.looked(key.clone(), vec![broker]);
            changed(&context, key).await.is_some()
        };
        let message = String::new();
        let reason = Reason::BrokerNotReady;
        assert!(
            look(Readiness::Ready {
                message: message.clone()
            })
            .await
        );
        assert!(!look(Readiness::Reconciling { reason, message }).await);
    }
}
