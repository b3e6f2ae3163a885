//! Per-test namespaces.

use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use kube::api::PostParams;
use kube::core::params::DeleteParams;
use serde_json::json;

use super::Kubernetes;

/// Marks the namespaces that tests may delete.
const TEST_LABEL: &str = "headwater.dev/e2e";

impl Kubernetes {
    /// Runs a test in its own namespace, which enforces the restricted Pod Security profile. The
    /// namespace is fully deleted before this returns, even if the test panics.
    pub async fn with_namespace<T>(&self, name: &str, test: impl AsyncFnOnce(&str) -> T) -> T {
        let namespace = format!("e2e-{name}-{:04x}", rand::random::<u16>());
        self.create_namespace(&namespace).await;
        let outcome = AssertUnwindSafe(test(&namespace)).catch_unwind().await;
        match outcome {
            Ok(value) => {
                self.delete_namespace(&namespace).await;
                value
            }
            Err(panic) => {
                // A failure to delete the namespace must not mask the test's panic.
                let _ = AssertUnwindSafe(self.delete_namespace(&namespace))
                    .catch_unwind()
                    .await;
                std::panic::resume_unwind(panic)
            }
        }
    }

    pub async fn create_namespace(&self, name: &str) {
        let namespace: Namespace = serde_json::from_value(json!({"metadata": {
            "name": name,
            "labels": {"pod-security.kubernetes.io/enforce": "restricted", TEST_LABEL: "true"},
        }}))
        .expect("a valid Namespace");
        let api = self.cluster_api::<Namespace>();
        if let Err(error) = api.create(&PostParams::default(), &namespace).await {
            panic!("creating namespace {name}: {error}");
        }
    }

    /// Panics if the namespace exists and was not created by a test.
    pub(super) async fn reject_foreign_namespace(&self, name: &str) {
        let found = self
            .cluster_api::<Namespace>()
            .get_opt(name)
            .await
            .expect("namespaces can be read");
        assert!(
            found.is_none_or(|it| it.labels().contains_key(TEST_LABEL)),
            "the tests would delete the namespace {name}, which they did not create: use another cluster"
        );
    }

    pub async fn namespace_exists(&self, name: &str) -> bool {
        self.cluster_api::<Namespace>()
            .get_opt(name)
            .await
            .expect("namespaces can be read")
            .is_some()
    }

    /// Deletes a namespace and waits until it is gone. A missing namespace is not an error.
    pub async fn delete_namespace(&self, name: &str) {
        let api = self.cluster_api::<Namespace>();
        match api.delete(name, &DeleteParams::default()).await {
            Ok(_) => {}
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => panic!("deleting namespace {name}: {error}"),
        }
        let check_deleted = async || match api.get_opt(name).await {
            Ok(None) => Ok(()),
            Ok(Some(namespace)) => Err(format!("{:#?}", namespace.status)),
            Err(error) => Err(error.to_string()),
        };
        self.until(&format!("namespace {name} is deleted"), name, check_deleted)
            .await;
    }
}
