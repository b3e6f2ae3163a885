//! Applying, patching, reading and deleting resources as a user would.

use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, TypeMeta};
use kube::core::params::DeleteParams;
use serde::Deserialize as _;
use serde_json::Value;

use super::{Kubernetes, Object};

/// Field manager name for server-side apply.
const FIELD_MANAGER: &str = "e2e";

/// The API server's rejection of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// HTTP status.
    pub code: u16,
    pub message: String,
}

impl Kubernetes {
    /// Applies one or more YAML documents with server-side apply, without forcing. Fields omitted
    /// since the last apply are removed, and fields owned by another manager cause a conflict.
    ///
    /// # Errors
    /// Fails if the API server rejects a document.
    pub async fn apply(&self, namespace: &str, yaml: &str) -> Result<(), Rejection> {
        for document in serde_yaml::Deserializer::from_str(yaml) {
            let document = Value::deserialize(document).expect("a test's own YAML can be read");
            self.apply_one(namespace, &document).await?;
        }
        Ok(())
    }

    async fn apply_one(&self, namespace: &str, document: &Value) -> Result<(), Rejection> {
        let types: TypeMeta = serde_json::from_value(document.clone()).expect("it has a kind");
        let kind = GroupVersionKind::try_from(&types).expect("its apiVersion can be read");
        let resource = ApiResource::from_gvk(&kind);
        let api: Api<DynamicObject> =
            Api::namespaced_with(self.client.clone(), namespace, &resource);
        let name = document["metadata"]["name"]
            .as_str()
            .expect("it has a name");
        let params = PatchParams::apply(FIELD_MANAGER).validation_strict();
        let patch = Patch::Apply(document);
        match self
            .with_retries(async || api.patch(name, &params, &patch).await)
            .await
        {
            Ok(_) => Ok(()),
            Err(kube::Error::Api(status)) => Err(Rejection {
                code: status.code,
                message: status.message.clone(),
            }),
            Err(error) => panic!("applying {name}: {error}"),
        }
    }

    /// Changes a resource as `kubectl patch --type=merge` does.
    pub async fn patch<K: Object>(&self, namespace: &str, name: &str, patch: Value) {
        let (api, params) = (self.api::<K>(namespace), PatchParams::default());
        let patch = Patch::Merge(patch);
        let patched = self.with_retries(async || api.patch(name, &params, &patch).await);
        if let Err(error) = patched.await {
            panic!("patching {name}: {error}");
        }
    }

    /// Requests deletion of a resource without waiting for it. A missing resource is not an error.
    pub async fn delete<K: Object>(&self, namespace: &str, name: &str) {
        self.delete_with::<K>(namespace, name, &DeleteParams::default())
            .await;
    }

    /// Like `delete`, with parameters such as a zero grace period.
    pub async fn delete_with<K: Object>(&self, namespace: &str, name: &str, params: &DeleteParams) {
        let api = self.api::<K>(namespace);
        match self
            .with_retries(async || api.delete(name, params).await)
            .await
        {
            Ok(_) => {}
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => panic!("deleting {name}: {error}"),
        }
    }

    /// Gets a resource. Panics if it does not exist.
    pub async fn get<K: Object>(&self, namespace: &str, name: &str) -> K {
        let api = self.api::<K>(namespace);
        self.with_retries(async || api.get(name).await)
            .await
            .unwrap_or_else(|error| panic!("getting {name}: {error}"))
    }

    /// Gets a resource if it exists.
    pub async fn find<K: Object>(&self, namespace: &str, name: &str) -> Option<K> {
        let api = self.api::<K>(namespace);
        self.with_retries(async || api.get_opt(name).await)
            .await
            .unwrap_or_else(|error| panic!("getting {name}: {error}"))
    }
}
