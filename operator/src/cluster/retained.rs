//! The labels and annotations of the objects that outlive a Cluster: its claims and two Secrets.

use headwater_crds::{Cluster, StorageSpec};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::dereference::ObservedState;
use super::{build, omission, security, status};
use crate::apply;
use crate::context::Context;

/// Annotation with the [`DeclaredKeys`] of a claim.
const DECLARED_ANNOTATION: &str = "headwater.dev/declared";

/// Annotation with the last `spec.topicDefaults.retention.time`.
pub(super) const RETENTION_ANNOTATION: &str = "headwater.dev/default-retention";

/// Annotation with the comma-separated fingerprints of the CAs that clients trust, up to
/// [`RECORDED_CAS_MAX`].
pub(super) const CA_ANNOTATION: &str = "headwater.dev/ca";
/// Maximum number of CAs in [`CA_ANNOTATION`]. A bundle that the user provides may have hundreds.
/// The operator's own CAs are among the first, so they are always recorded.
const RECORDED_CAS_MAX: usize = 8;

/// Returns the values of an annotation on the volume claims. The claims outlive their Cluster, so a
/// recreated Cluster finds these values too.
pub(super) fn recorded<'a>(
    observed: &'a ObservedState,
    annotation: &'a str,
) -> impl Iterator<Item = &'a String> {
    let claims = observed
        .claims()
        .filter(|claim| claim.metadata.deletion_timestamp.is_none());
    claims.filter_map(move |claim| claim.annotations().get(annotation))
}

/// The keys that came from `spec.storage`. Server-side apply cannot track them, because the
/// StatefulSet controller creates the claim.
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(super) struct DeclaredKeys {
    labels: Vec<String>,
    annotations: Vec<String>,
}

impl DeclaredKeys {
    pub(super) fn of(storage: &StorageSpec) -> DeclaredKeys {
        DeclaredKeys {
            labels: storage.labels.keys().cloned().collect(),
            annotations: storage.annotations.keys().cloned().collect(),
        }
    }

    pub(super) fn annotation(&self) -> Option<(String, String)> {
        (*self != DeclaredKeys::default())
            .then(|| (DECLARED_ANNOTATION.to_owned(), json!(self).to_string()))
    }
}

/// Returns the merge patch that gives a claim the declared metadata, unless it has it.
fn claim_patch(
    cluster: &Cluster,
    observed: &ObservedState,
    claim: &PersistentVolumeClaim,
) -> Option<Value> {
    let desired = build::claim_metadata(cluster);
    let mut annotations = build::retention_annotations();
    annotations.extend(desired.annotations.unwrap_or_default());
    let retention = omission::default_retention(&cluster.spec);
    annotations.extend(retention.map(|time| (RETENTION_ANNOTATION.to_owned(), time.clone())));
    if let Some(mut trusted) = observed.certificates.published_cas() {
        trusted.truncate(RECORDED_CAS_MAX);
        annotations.insert(CA_ANNOTATION.to_owned(), trusted.join(","));
    }
    let mut metadata = json!({"labels": desired.labels, "annotations": annotations});
    if let Some(previous) = claim.annotations().get(DECLARED_ANNOTATION) {
        let mut keys: DeclaredKeys = serde_json::from_str(previous).unwrap_or_default();
        keys.annotations.push(DECLARED_ANNOTATION.to_owned());
        for (field, keys) in [("labels", keys.labels), ("annotations", keys.annotations)] {
            let entries = metadata[field].as_object_mut()?;
            // In a merge patch, null removes a key.
            keys.into_iter()
                .for_each(|key| _ = entries.entry(key).or_insert(Value::Null));
        }
    }
    if apply::is_subset(&metadata, &json!(claim.metadata)) {
        return None;
    }
    metadata["uid"] = json!(claim.uid());
    Some(json!({"metadata": metadata}))
}

pub(super) async fn update_claims(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    dry_run: bool,
) -> kube::Result<()> {
    let namespace = cluster.namespace().unwrap_or_default();
    let api: Api<PersistentVolumeClaim> = Api::namespaced(context.client.clone(), &namespace);
    let parameters = PatchParams {
        dry_run,
        ..PatchParams::default()
    };
    for claim in observed
        .claims()
        .filter(|it| it.metadata.deletion_timestamp.is_none())
    {
        if let Some(patch) = claim_patch(cluster, observed, claim) {
            let patched = api
                .patch(&claim.name_any(), &parameters, &Patch::Merge(patch))
                .await;
            apply::ignore_not_found(patched)?;
        }
    }
    Ok(())
}

pub(super) fn is_annotated(secret: &Secret) -> bool {
    let annotations = build::retention_annotations();
    annotations
        .keys()
        .all(|key| secret.annotations().contains_key(key))
}

/// Annotates the Secrets that an older operator has created.
pub(super) async fn update_secrets(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> kube::Result<()> {
    let internal = observed.secret.as_ref().filter(|it| it.lacks_annotations);
    let authority = observed
        .certificates
        .authority_secret
        .as_ref()
        .filter(|it| !is_annotated(it));
    let names = [
        internal.map(|_| status::secret_name(cluster)),
        authority.map(|_| security::authority_secret_name(&cluster.name_any())),
    ];
    let api: Api<Secret> = Api::namespaced(
        context.client.clone(),
        &cluster.namespace().unwrap_or_default(),
    );
    let patch = Patch::Merge(json!({"metadata": {"annotations": build::retention_annotations()}}));
    for name in names.into_iter().flatten() {
        apply::ignore_not_found(api.patch(&name, &PatchParams::default(), &patch).await)?;
    }
    Ok(())
}
