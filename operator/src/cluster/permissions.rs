//! Reports a managed namespace in which the operator has no Role. Kubernetes deletes the Role with
//! the namespace, and only Helm creates it again.

use std::time::Duration;

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use kube::runtime::utils::Backoff;

use super::status;
use crate::apply;
use crate::context::{ALL_NAMESPACES, Context};

const CHECK_INTERVAL: Duration = Duration::from_secs(30);
const WATCH_RETRY_AFTER: Duration = Duration::from_secs(2);

/// A backoff policy that retries a failed watch after a constant delay. With the default policy,
/// each error would delay all watches of a namespace by up to a minute. A restore would then start
/// long after the operator's Role has been recreated.
pub(super) struct WatchBackoff;

impl Iterator for WatchBackoff {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        Some(WATCH_RETRY_AFTER)
    }
}

impl Backoff for WatchBackoff {
    fn reset(&mut self) {}
}

/// Returns a `Readiness` that reports the problem if the operator's Role is missing. The probe is a
/// read, because a write could get the same status code from a quota or an admission rule.
pub(super) async fn check(context: &Context, namespace: &str) -> Option<Readiness> {
    let pods: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    let listed = pods.list_metadata(&ListParams::default().limit(1)).await;
    matches!(listed, Err(kube::Error::Api(status)) if status.code == 403).then(|| Readiness::Stalled {
        reason: Reason::NamespaceForbidden,
        message: format!(
            "the operator has no Role in namespace {namespace}, as after that was deleted and created \
             again; run helm upgrade with --reuse-values on the release in namespace {}",
            context.settings.namespace
        ),
    })
}

/// Reports on the Clusters in namespaces where the operator has no Role. It must poll, because
/// without the Role no watch reveals a new Cluster.
pub(crate) async fn report_forbidden_namespaces(context: &Context) {
    let settings = &context.settings;
    loop {
        for namespace in &settings.cluster_namespaces {
            if namespace != ALL_NAMESPACES
                && *namespace != settings.namespace
                && let Err(error) = report(context, namespace).await
            {
                tracing::warn!(namespace, %error, "cannot report that the operator's Role is missing");
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn report(context: &Context, namespace: &str) -> kube::Result<()> {
    let Some(readiness) = check(context, namespace).await else {
        return Ok(());
    };
    let api: Api<Cluster> = Api::namespaced(context.client.clone(), namespace);
    for cluster in api.list(&ListParams::default()).await? {
        let new = status::with_readiness(&cluster, &readiness);
        apply::update_status(&api, &cluster, cluster.status.as_ref(), &new).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use serde_json::json;

    use super::*;
    use crate::fake;

    #[tokio::test]
    async fn only_a_forbidden_read_stalls_the_clusters_of_a_namespace() {
        for (code, expected) in [(403, Some(json!("NamespaceForbidden"))), (503, None)] {
            let (reasons, written) = mpsc::channel();
            let client = fake::client(move |(method, path, body)| {
                let cluster = json!(fake::deleted_cluster());
                std::future::ready(if path.ends_with("/pods") {
                    (code, json!({"status": "Failure", "code": code}))
                } else if method == "GET" {
                    (200, json!({"metadata": {}, "items": [cluster]}))
                } else {
                    reasons
                        .send(body["status"]["conditions"][0]["reason"].clone())
                        .unwrap();
                    (200, cluster)
                })
            });
            report(&fake::context_with_client(client), "shop")
                .await
                .unwrap();
            assert_eq!(written.try_recv().ok(), expected);
        }
    }
}
