//! Bounded waits that print diagnostics on timeout.

use headwater_wait::Wait;
use k8s_openapi::api::apps::v1::Deployment;

use super::{Kubernetes, NAMESPACE, Object};

/// Timeout and poll interval of every wait. The timeout is far longer than any wait takes on a
/// healthy cluster.
const WAIT: Wait = Wait::seconds(180).every_ms(100);
/// Time for which transient API server errors are retried.
const API_RETRY: Wait = Wait::seconds(30).every_ms(100);

impl Kubernetes {
    /// Waits until a resource satisfies `predicate`, and returns the resource. API server errors
    /// are retried.
    pub async fn await_condition<K: Object>(
        &self,
        namespace: &str,
        name: &str,
        description: &str,
        predicate: impl Fn(&K) -> bool,
    ) -> K {
        let api = self.api::<K>(namespace);
        let check = async || match api.get_opt(name).await {
            Ok(Some(object)) if predicate(&object) => Ok(object),
            Ok(Some(object)) => Err(to_yaml(&object)),
            Ok(None) => Err("it does not exist".to_owned()),
            Err(error) => Err(error.to_string()),
        };
        let description = format!("{} {namespace}/{name} {description}", K::kind(&()));
        self.until(&description, namespace, check).await
    }

    /// Waits until the single pod of a Deployment is available.
    pub async fn await_available(&self, namespace: &str, deployment: &str) {
        let is_available = |deployment: &Deployment| {
            let status = deployment.status.as_ref();
            status.and_then(|status| status.available_replicas) == Some(1)
        };
        self.await_condition(namespace, deployment, "is available", is_available)
            .await;
    }

    /// Waits until a resource no longer exists.
    pub async fn await_deleted<K: Object>(&self, namespace: &str, name: &str) {
        let api = self.api::<K>(namespace);
        let check = async || match api.get_opt(name).await {
            Ok(None) => Ok(()),
            Ok(Some(object)) => Err(to_yaml(&object)),
            Err(error) => Err(error.to_string()),
        };
        let description = format!("{} {namespace}/{name} is deleted", K::kind(&()));
        self.until(&description, namespace, check).await;
    }

    /// Sends an idempotent request to the API server. Retries connection errors and 5xx responses,
    /// because a connection may break and a restarted server may not serve every API yet.
    pub(super) async fn with_retries<T>(
        &self,
        request: impl AsyncFn() -> kube::Result<T>,
    ) -> kube::Result<T> {
        let mut last_error = None;
        let poll = async || match request().await {
            Err(kube::Error::Api(status)) if status.code < 500 => {
                Some(Err(kube::Error::Api(status)))
            }
            Err(error) => {
                last_error = Some(error);
                None
            }
            response => Some(response),
        };
        API_RETRY
            .try_until("the API server responds", poll)
            .await
            .unwrap_or_else(|_| Err(last_error.expect("a timeout follows an error")))
    }

    /// Polls until the closure returns `Some`.
    pub async fn eventually<T>(&self, description: &str, check: impl AsyncFn() -> Option<T>) -> T {
        let check = async || check().await.ok_or_else(|| "not yet".to_owned());
        self.until(description, NAMESPACE, check).await
    }

    /// Polls until the closure returns `Ok`. Its `Err` describes the observed state for the timeout
    /// message.
    pub(super) async fn until<T>(
        &self,
        description: &str,
        namespace: &str,
        check: impl AsyncFn() -> Result<T, String>,
    ) -> T {
        match WAIT.try_until(description, check).await {
            Ok(found) => found,
            Err(error) => panic!("{error}\n{}", self.diagnostics(namespace).await),
        }
    }
}

/// Formats a resource as YAML, without `managedFields`.
fn to_yaml<K: Object>(object: &K) -> String {
    let mut object = object.clone();
    object.meta_mut().managed_fields = None;
    serde_yaml::to_string(&object).unwrap_or_default()
}
