//! All writes of operator-owned objects to the API server.

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::Eviction;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{DeleteOptions, ObjectMeta, Preconditions};
use kube::api::{Api, DynamicObject, Patch, PatchParams, PostParams, ValidationDirective};
use kube::core::gvk::GroupVersionKind;
use kube::core::{ApiResource, TypeMeta};
use kube::{Client, Resource, ResourceExt as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use headwater_crds::{FIELD_MANAGER, Quantity};

/// Annotation with a digest of the last applied object, so that the removal of a field is detected
/// as a change.
const APPLIED_ANNOTATION: &str = "headwater.dev/applied";

/// Result of [`ensure`].
pub(crate) enum Ensured {
    /// The object is in the desired state.
    Is(Box<DynamicObject>),
    /// An object with that name has a different owner.
    Taken { kind: String, name: String },
    /// The object belongs to a deleted owner with the same name, and Kubernetes is about to
    /// garbage-collect it.
    Leaving { kind: String, name: String },
}

/// Applies a child resource. The operator owns the fields in `child` and leaves all others
/// unchanged. Reads first, so that an up-to-date child costs no write and another owner's object is
/// never taken over.
pub(crate) async fn ensure<K>(client: &Client, owner: &K, child: &Value) -> kube::Result<Ensured>
where
    K: Resource<DynamicType = ()>,
{
    write(client, owner, child, false).await
}

/// Like [`ensure`], but as a server-side dry run.
pub(crate) async fn dry_run<K>(client: &Client, owner: &K, child: &Value) -> kube::Result<()>
where
    K: Resource<DynamicType = ()>,
{
    write(client, owner, child, true).await.map(drop)
}

async fn write<K>(client: &Client, owner: &K, child: &Value, dry_run: bool) -> kube::Result<Ensured>
where
    K: Resource<DynamicType = ()>,
{
    let mut child = child.clone();
    let digest = format!("{:x}", Sha256::digest(child.to_string()));
    child["metadata"]["annotations"][APPLIED_ANNOTATION] = json!(digest);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let (kind, name) = (text(&child["kind"]), text(&child["metadata"]["name"]));
    let api = dynamic(client, &child)?;
    if let Some(is) = api.get_opt(&name).await? {
        match whose(&is, owner) {
            Whose::Ours if is_within(&child, &serde_json::to_value(&is).unwrap_or_default()) => {
                return Ok(Ensured::Is(Box::new(is)));
            }
            Whose::Ours => {}
            Whose::Former => return Ok(Ensured::Leaving { kind, name }),
            Whose::Others => return Ok(Ensured::Taken { kind, name }),
        }
    }
    let parameters = PatchParams {
        dry_run,
        field_validation: Some(ValidationDirective::Strict),
        ..PatchParams::apply(FIELD_MANAGER).force()
    };
    let applied = api.patch(&name, &parameters, &Patch::Apply(&child)).await?;
    Ok(Ensured::Is(Box::new(applied)))
}

/// Returns the API for a child, based on its `apiVersion`, kind and namespace.
fn dynamic(client: &Client, child: &Value) -> kube::Result<Api<DynamicObject>> {
    let types: TypeMeta = serde_json::from_value(json!({
        "apiVersion": child["apiVersion"], "kind": child["kind"],
    }))
    .map_err(kube::Error::SerdeError)?;
    let kind = GroupVersionKind::try_from(&types)
        .map_err(|error| kube::Error::Service(format!("a child without a kind: {error}").into()))?;
    let namespace = child["metadata"]["namespace"].as_str().unwrap_or_default();
    let resource = ApiResource::from_gvk(&kind);
    Ok(Api::namespaced_with(client.clone(), namespace, &resource))
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Whose {
    /// Owned by this owner, or an orphan that the operator created and whose owner was deleted.
    Ours,
    /// Owned by an earlier owner of the same kind and name.
    Former,
    /// Any other object.
    Others,
}

/// Classifies the ownership of `object` relative to `owner`.
pub(crate) fn whose<K: Resource<DynamicType = ()>>(
    object: &impl kube::ResourceExt,
    owner: &K,
) -> Whose {
    let references = object.owner_references();
    let controller = references
        .iter()
        .find(|reference| reference.controller == Some(true));
    let managed = object.labels().get("app.kubernetes.io/managed-by");
    match controller {
        Some(reference) if Some(&reference.uid) == owner.meta().uid.as_ref() => Whose::Ours,
        Some(reference)
            if reference.kind == K::kind(&())
                && Some(&reference.name) == owner.meta().name.as_ref() =>
        {
            Whose::Former
        }
        None if managed.is_some_and(|by| by == FIELD_MANAGER) => Whose::Ours,
        _ => Whose::Others,
    }
}

/// Returns whether every field of the desired value is present and equal in the actual one. Allows
/// for the API server normalising quantities and omitting empty values.
fn is_within(shall: &Value, is: &Value) -> bool {
    match (shall, is) {
        (Value::Object(shall), Value::Object(is)) => shall.iter().all(|(key, value)| {
            let is = is.get(key);
            is.map_or_else(|| is_empty(value), |is| is_within(value, is))
        }),
        (Value::Array(shall), Value::Array(is)) => {
            shall.len() == is.len() && shall.iter().zip(is).all(|(shall, is)| is_within(shall, is))
        }
        (Value::String(shall), Value::String(is)) => shall == is || is_same_amount(shall, is),
        (shall, is) => shall == is,
    }
}

fn is_empty(value: &Value) -> bool {
    value.as_array().is_some_and(Vec::is_empty)
        || value.as_object().is_some_and(|map| map.is_empty())
}

/// Returns whether two strings are the same quantity, such as `1Gi` and `1024Mi`.
pub(crate) fn is_same_amount(one: &str, other: &str) -> bool {
    let amount = |text: &str| Quantity(text.to_owned()).amount();
    amount(one).is_some_and(|one| Some(one) == amount(other))
}

/// Replaces the status of a resource if it has changed.
pub(crate) async fn status<K, S>(
    api: &Api<K>,
    object: &K,
    old: Option<&S>,
    new: &S,
) -> kube::Result<()>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + std::fmt::Debug,
    S: Serialize + PartialEq,
{
    if old == Some(new) {
        return Ok(());
    }
    let whole = json!({
        "apiVersion": K::api_version(&()),
        "kind": K::kind(&()),
        // The UID prevents writing the status of another object with the same name.
        "metadata": {"name": object.name_any(), "uid": object.uid()},
        "status": new,
    });
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    api.patch_status(&object.name_any(), &parameters, &Patch::Apply(whole))
        .await?;
    Ok(())
}

/// Re-reads a resource, returning `None` if it was deleted or replaced. Irreversible decisions must
/// use this, because the cached copy may lack the last status update or may have been deleted.
pub(crate) async fn present<K>(api: &Api<K>, seen: &K) -> kube::Result<Option<K>>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + std::fmt::Debug,
{
    let now = api.get_opt(&seen.name_any()).await?;
    Ok(now.filter(|now| now.uid() == seen.uid()))
}

pub(crate) fn has_finalizer<K: Resource>(object: &K, finalizer: &str) -> bool {
    let present = object.meta().finalizers.iter().flatten();
    present.into_iter().any(|present| present == finalizer)
}

/// Treats a 404 as success.
pub(crate) fn or_gone<T>(result: kube::Result<T>) -> kube::Result<()> {
    match result {
        Ok(_) => Ok(()),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        Err(error) => Err(error),
    }
}

/// Returns a precondition that matches only this object, not another with the same name.
pub(crate) fn uid_of<K: Resource>(object: &K) -> kube::api::Preconditions {
    kube::api::Preconditions {
        uid: object.meta().uid.clone(),
        resource_version: None,
    }
}

/// Evicts the pod only if it has this UID. `Api::evict` in kube 5.0 cannot be used, because it
/// sends the precondition under a field name that the API server ignores.
pub(crate) async fn evict(
    client: &Client,
    namespace: &str,
    pod: &str,
    uid: &str,
) -> kube::Result<()> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let eviction = Eviction {
        metadata: ObjectMeta {
            name: Some(pod.to_owned()),
            ..ObjectMeta::default()
        },
        delete_options: Some(DeleteOptions {
            preconditions: Some(Preconditions {
                uid: Some(uid.to_owned()),
                resource_version: None,
            }),
            ..DeleteOptions::default()
        }),
    };
    let answer: Value = pods
        .create_subresource("eviction", pod, &PostParams::default(), &eviction)
        .await?;
    tracing::debug!(pod, uid, %answer, "evicted");
    Ok(())
}

/// Adds or removes a finalizer. A missing object is not an error. Fails with a conflict if the
/// resource has changed since it was read.
pub(crate) async fn finalizer<K>(
    api: &Api<K>,
    object: &K,
    finalizer: &str,
    wanted: bool,
) -> kube::Result<()>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + std::fmt::Debug,
{
    let mut finalizers = object.finalizers().to_vec();
    if has_finalizer(object, finalizer) == wanted {
        return Ok(());
    }
    if wanted {
        finalizers.push(finalizer.to_owned());
    } else {
        finalizers.retain(|present| present != finalizer);
    }
    let patch = json!({"metadata": {
        "finalizers": finalizers,
        "resourceVersion": object.resource_version(),
    }});
    let (name, parameters) = (object.name_any(), PatchParams::default());
    or_gone(api.patch(&name, &parameters, &Patch::Merge(patch)).await)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_as_it_shall_be_if_nothing_that_we_said_is_different() {
        let shall = json!({"spec": {"ports": [{"name": "grpc", "port": 7650}]}});
        let mut is = json!({
            "spec": {"ports": [{"name": "grpc", "port": 7650, "nodePort": 1}], "type": "ClusterIP"},
            "status": {},
        });
        assert!(is_within(&shall, &is));
        is["spec"]["ports"][0]["port"] = json!(1);
        assert!(!is_within(&shall, &is));
        is["spec"]["ports"] = json!([]);
        assert!(!is_within(&shall, &is));
        let asked = json!({"limits": {"cpu": "0.5", "memory": "1024Mi"}, "tolerations": []});
        assert!(is_within(
            &asked,
            &json!({"limits": {"cpu": "500m", "memory": "1Gi"}})
        ));
        assert!(!is_within(
            &asked,
            &json!({"limits": {"cpu": "500m", "memory": "2Gi"}})
        ));
    }

    #[test]
    fn an_object_of_the_same_name_is_ours_or_somebody_elses() {
        let cluster: headwater_crds::Cluster = serde_json::from_value(json!({
            "metadata": {"name": "demo", "uid": "1"}, "spec": {"storage": {"size": "1Gi"}},
        }))
        .unwrap();
        let check = |metadata: Value, expected| {
            let object: DynamicObject =
                serde_json::from_value(json!({"metadata": metadata})).unwrap();
            assert_eq!(whose(&object, &cluster), expected, "{metadata}");
        };
        let owned = |kind: &str, uid: &str| {
            json!({"ownerReferences": [{
                "apiVersion": "headwater.dev/v1alpha1", "kind": kind, "name": "demo", "uid": uid,
                "controller": true,
            }]})
        };
        check(owned("Cluster", "1"), Whose::Ours);
        check(owned("Cluster", "0"), Whose::Former);
        check(owned("Deployment", "0"), Whose::Others);
        check(
            json!({"labels": {"app.kubernetes.io/managed-by": FIELD_MANAGER}}),
            Whose::Ours,
        );
        check(
            json!({"labels": {"app.kubernetes.io/managed-by": "Helm"}}),
            Whose::Others,
        );
        check(json!({}), Whose::Others);
    }
}
