//! Expandable and non-expandable volumes on any test cluster.

use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use k8s_openapi::api::storage::v1::StorageClass;
use kube::ResourceExt as _;
use kube::api::{ListParams, Patch, PatchParams, PostParams};
use kube::core::params::DeleteParams;
use serde_json::json;

use super::{Kubernetes, NAMESPACE};

/// Marks the default StorageClass.
const DEFAULT_CLASS_ANNOTATION: &str = "storageclass.kubernetes.io/is-default-class";

/// Whether a StorageClass allows volume expansion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expansion {
    Allowed,
    Rejected,
}

impl Kubernetes {
    /// Creates a copy of the default StorageClass with the given expansion setting.
    pub async fn create_storage_class(&self, name: &str, expansion: Expansion) {
        let api = self.cluster_api::<StorageClass>();
        let classes = api
            .list(&ListParams::default())
            .await
            .expect("StorageClasses can be listed")
            .items;
        let is_default = |class: &StorageClass| {
            let annotation = class.annotations().get(DEFAULT_CLASS_ANNOTATION);
            annotation.is_some_and(|annotation| annotation == "true")
        };
        let mut class = classes
            .into_iter()
            .find(is_default)
            .expect("there is a default StorageClass");
        class.metadata = kube::core::ObjectMeta {
            name: Some(name.to_owned()),
            ..kube::core::ObjectMeta::default()
        };
        class.allow_volume_expansion = Some(expansion == Expansion::Allowed);
        self.delete_storage_class(name).await;
        api.create(&PostParams::default(), &class)
            .await
            .expect("a StorageClass can be made");
    }

    /// Deletes a StorageClass that a test created.
    pub async fn delete_storage_class(&self, name: &str) {
        let api = self.cluster_api::<StorageClass>();
        match api.delete(name, &DeleteParams::default()).await {
            Ok(_) => {}
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => panic!("deleting StorageClass {name}: {error}"),
        }
    }

    /// Sets the capacity of a claim and its volume to the requested size, as a volume resizer
    /// would. Simple provisioners back volumes with directories and never resize them. If the
    /// cluster has a real resizer, the result is the same.
    pub async fn resize_to_request(&self, claim: &str) {
        let claims = self.api::<PersistentVolumeClaim>(NAMESPACE);
        let found: PersistentVolumeClaim = self.get(NAMESPACE, claim).await;
        let spec = found.spec.unwrap_or_default();
        let requests = spec.resources.and_then(|resources| resources.requests);
        let capacity = json!({"storage": requests.expect("it requests storage")["storage"]});
        let volume = spec.volume_name.expect("it is bound");
        let (params, volumes) = (
            PatchParams::default(),
            self.cluster_api::<PersistentVolume>(),
        );
        let patch = Patch::Merge(json!({"spec": {"capacity": capacity}}));
        let patched = volumes.patch(&volume, &params, &patch).await;
        patched.expect("a volume's capacity can be patched");
        let patch = Patch::Merge(json!({"status": {"capacity": capacity}}));
        let patched = claims.patch_status(claim, &params, &patch).await;
        patched.expect("a claim's status can be patched");
    }
}
