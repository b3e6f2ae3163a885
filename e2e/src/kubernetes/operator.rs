//! Inspecting and disrupting the operator.

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::ListParams;
use kube::core::params::DeleteParams;
use serde_json::json;

use super::{Kubernetes, NAMESPACE};

/// Selects the operator's pods.
const OPERATOR_LABELS: &str = "app.kubernetes.io/component=operator";
/// Name of the leader election Lease.
const LEASE: &str = "headwater-operator";
/// Lease duration, in seconds, that `depose_operator` sets when it assigns the Lease to a fake
/// holder.
const FAKE_LEASE_SECONDS: u32 = 5;

impl Kubernetes {
    /// Returns the operator's pods that are not terminating.
    pub async fn operator_pods(&self) -> Vec<Pod> {
        let params = ListParams::default().labels(OPERATOR_LABELS);
        let api = self.api::<Pod>(NAMESPACE);
        let pods = self.with_retries(async || api.list(&params).await).await;
        let mut pods = pods.expect("pods can be listed").items;
        pods.retain(|pod| pod.metadata.deletion_timestamp.is_none());
        pods
    }

    /// Waits until one of the operator's pods holds the Lease, and returns it.
    pub async fn active_operator(&self) -> Pod {
        self.eventually("an operator pod holds the Lease", async || {
            let lease = self.api::<Lease>(NAMESPACE).get(LEASE).await.ok()?;
            let holder = lease.spec?.holder_identity?;
            let mut pods = self.operator_pods().await.into_iter();
            pods.find(|pod| pod.name_any() == holder)
        })
        .await
    }

    /// Returns the total restart count of the containers in the operator's current pods.
    pub async fn operator_restart_count(&self) -> i32 {
        let pods = self.operator_pods().await.into_iter();
        let containers = pods.filter_map(|pod| pod.status?.container_statuses);
        containers.flatten().map(|it| it.restart_count).sum()
    }

    /// Deletes the operator's pods with no grace period. Their Deployment creates new ones.
    pub async fn kill_operator(&self) {
        for pod in self.operator_pods().await {
            let immediately = DeleteParams::default().grace_period(0);
            self.delete_with::<Pod>(NAMESPACE, &pod.name_any(), &immediately)
                .await;
        }
    }

    /// Takes the Lease from the operator, which then stops without finishing its work and must wait
    /// for the Lease to expire.
    pub async fn depose_operator(&self) {
        let fake_holder = json!({"spec": {
            "holderIdentity": "idle-fake-holder",
            "leaseDurationSeconds": FAKE_LEASE_SECONDS,
        }});
        self.patch::<Lease>(NAMESPACE, LEASE, fake_holder).await;
    }
}
