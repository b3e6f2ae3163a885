//! Removes finalizers so that no deletion waits for an operator that is being uninstalled or no
//! longer watches the resource.

use std::time::Duration;

use anyhow::Context as _;
use headwater_crds::{CLUSTER_FINALIZER, Cluster, TOPIC_FINALIZER, Topic};
use kube::api::{Api, ListParams};
use kube::{Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;

use crate::apply;
use crate::args::Args;
use crate::context::Context;
use crate::lease::Lease;

/// Retry delay after an API server error.
const RETRY_AFTER: Duration = Duration::from_secs(60);

/// Implements `release-finalizers`: stops the active operator by seizing its Lease, then removes
/// the operator's finalizers from all resources. The data that they would have deleted is kept.
///
/// # Errors
/// Fails if the API server is unreachable or rejects a request. Missing CRDs are not an error.
pub async fn remove_all_finalizers(args: &Args) -> anyhow::Result<()> {
    let client = Client::try_default().await?;
    let identity = format!("{}-release-finalizers", args.identity());
    let lease = Lease::new(client.clone(), &args.namespace, &args.lease_name, identity);
    lease.seize().await.context("acquiring the lease")?;
    remove_finalizer_where::<Topic>(&client, TOPIC_FINALIZER, |_| true).await?;
    remove_finalizer_where::<Cluster>(&client, CLUSTER_FINALIZER, |_| true).await?;
    lease.end_seizure().await.context("releasing the lease")
}

/// Removes the finalizer from Clusters in namespaces that are no longer managed, which could
/// otherwise never be deleted. Retries until it succeeds.
pub(crate) async fn remove_in_unmanaged_namespaces(context: &Context) {
    let is_unmanaged = |namespace: &str| context.settings.scope_of(namespace).is_none();
    while let Err(error) =
        remove_finalizer_where::<Cluster>(&context.client, CLUSTER_FINALIZER, is_unmanaged).await
    {
        tracing::warn!(
            %error,
            "Clusters in namespaces that are no longer managed may keep the operator's \
             finalizer, which blocks their deletion: `headwater k8s unstick` removes it"
        );
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

async fn remove_finalizer_where<K>(
    client: &Client,
    finalizer: &str,
    matches_namespace: impl Fn(&str) -> bool,
) -> anyhow::Result<()>
where
    K: Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>
        + Clone
        + DeserializeOwned
        + std::fmt::Debug,
{
    let all: Api<K> = Api::all(client.clone());
    let listed = match all.list(&ListParams::default()).await {
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(()),
        listed => listed?,
    };
    for object in listed {
        let namespace = object.namespace().unwrap_or_default();
        if !matches_namespace(&namespace) || !apply::has_finalizer(&object, finalizer) {
            continue;
        }
        let api: Api<K> = Api::namespaced(client.clone(), &namespace);
        apply::set_finalizer(&api, &object, finalizer, false).await?;
        tracing::info!(kind = %K::kind(&()), %namespace, name = object.name_any(), "removed the finalizer");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fake::{context, deleted_cluster};

    #[tokio::test]
    async fn only_clusters_in_unmanaged_namespaces_lose_their_finalizer() {
        let in_namespace = |namespace: &str| {
            let mut cluster = deleted_cluster();
            cluster.metadata.namespace = Some(namespace.to_owned());
            cluster
        };
        let list = json!({
            "apiVersion": "headwater.dev/v1alpha1", "kind": "ClusterList", "metadata": {},
            "items": [in_namespace("headwater"), in_namespace("former")],
        });
        let former = "/apis/headwater.dev/v1alpha1/namespaces/former/clusters/demo";
        let (context, log) = context(vec![
            ("/apis/headwater.dev/v1alpha1/clusters".to_owned(), list),
            (former.to_owned(), json!(in_namespace("former"))),
        ]);
        remove_in_unmanaged_namespaces(&context).await;
        let writes = log.writes();
        let [(method, path, patch)] = &writes[..] else {
            panic!("{writes:?}");
        };
        assert_eq!((method.as_str(), path.as_str()), ("PATCH", former));
        assert_eq!(patch["metadata"]["finalizers"], json!([]));
    }
}
