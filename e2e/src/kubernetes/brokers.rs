//! The brokers behind a Cluster: their pods and their Secret.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::ResourceExt as _;
use kube::api::ListParams;

use super::{Kubernetes, NAMESPACE, Object};

pub fn uid<K: Object>(object: &K) -> String {
    object.uid().expect("every resource has a UID")
}

impl Kubernetes {
    /// Lists the pods or claims of a Cluster, ordered by name.
    pub async fn list_for_cluster<K: Object>(&self, cluster: &str) -> Vec<K> {
        let labels =
            format!("app.kubernetes.io/component=broker,app.kubernetes.io/instance={cluster}");
        let (api, params) = (
            self.api::<K>(NAMESPACE),
            ListParams::default().labels(&labels),
        );
        let listed = self.with_retries(async || api.list(&params).await).await;
        listed.expect("they can be listed").items
    }

    /// Returns the first broker's pod, which must exist.
    pub async fn broker(&self, cluster: &str) -> Pod {
        self.get(NAMESPACE, &format!("{cluster}-0")).await
    }

    /// Waits until the first broker's pod has been replaced (its UID differs from `uid`) and is
    /// ready.
    pub async fn await_replaced(&self, cluster: &str, uid: &str) -> Pod {
        let is_replacement = |pod: &Pod| pod.uid().as_deref() != Some(uid) && is_ready(pod);
        let description = format!("has a UID other than {uid} and is ready");
        self.await_condition(
            NAMESPACE,
            &format!("{cluster}-0"),
            &description,
            is_replacement,
        )
        .await
    }

    /// Returns the entries of the cluster's Secret as text.
    pub async fn secret(&self, cluster: &str) -> BTreeMap<String, String> {
        let name = headwater_crds::internal_secret_name(cluster);
        let secret: Secret = self.get(NAMESPACE, &name).await;
        secret
            .data
            .into_iter()
            .flatten()
            .map(|(key, value)| (key, String::from_utf8_lossy(&value.0).into_owned()))
            .collect()
    }
}

fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.iter().flat_map(|status| &status.conditions);
    pod.metadata.deletion_timestamp.is_none()
        && conditions
            .flatten()
            .any(|condition| condition.type_ == "Ready" && condition.status == "True")
}
