//! The Secret with all sources of a Cluster, which every broker mounts.

use std::collections::BTreeMap;

use headwater_crds::{Cluster, Mirror, Readiness, Reason};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, ResourceExt as _};

use super::source::Files;
use crate::apply::{self, ApplyOutcome, Ownership};
use crate::cluster::{mirror_secret_name, owned_secret};
use crate::context::Context;

/// The suffix of the key that holds the UID of a source's Mirror.
const UID_SUFFIX: &str = ".uid";

/// The contents of the Secret. Each key starts with the name of its Mirror and a dot. A Mirror's
/// name cannot contain a dot.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct SourcesSecret(BTreeMap<String, String>);

impl SourcesSecret {
    /// Reads the Cluster's Secret. A Secret that has another owner counts as empty.
    pub(super) async fn read(
        context: &Context,
        cluster: &Cluster,
    ) -> Result<SourcesSecret, Readiness> {
        let api: Api<Secret> = Api::namespaced(
            context.client.clone(),
            &cluster.namespace().unwrap_or_default(),
        );
        let secret = api.get_opt(&mirror_secret_name(&cluster.name_any())).await;
        let secret = secret.map_err(|error| Readiness::error(&error))?;
        let own = secret.filter(|it| apply::ownership(it, cluster) == Ownership::Ours);
        let data = own.and_then(|it| it.data).unwrap_or_default().into_iter();
        let texts = data.map(|(key, value)| (key, String::from_utf8_lossy(&value.0).into_owned()));
        Ok(SourcesSecret(texts.collect()))
    }

    /// Returns the names of the sources in the Secret whose Mirror was deleted. Such a Mirror is
    /// missing from `mirrors`, or was recreated with a new UID.
    pub(super) fn deleted_mirrors(&self, mirrors: &[&Mirror]) -> Vec<String> {
        let deleted = self.0.iter().filter_map(|(key, uid)| {
            let name = key.strip_suffix(UID_SUFFIX)?;
            let exists = mirrors
                .iter()
                .any(|it| it.metadata.uid.as_ref() == Some(uid));
            (!exists).then(|| name.to_owned())
        });
        deleted.collect()
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.0.retain(|key, _| key.split('.').next() != Some(name));
    }

    pub(super) fn insert(&mut self, mirror: &Mirror, files: Files) {
        self.remove(&mirror.name_any());
        self.0.extend(files);
        self.0.insert(
            mirror.name_any() + UID_SUFFIX,
            mirror.uid().unwrap_or_default(),
        );
    }

    pub(super) async fn write(
        &self,
        context: &Context,
        cluster: &Cluster,
    ) -> Result<(), Readiness> {
        let values = self
            .0
            .iter()
            .map(|(key, text)| (key.as_str(), text.clone()));
        let secret = owned_secret(cluster, &mirror_secret_name(&cluster.name_any()), values);
        let secret = serde_json::to_value(secret).map_err(|error| Readiness::error(&error))?;
        match apply::ensure(&context.client, cluster, &secret).await {
            Ok(ApplyOutcome::Applied(_)) => Ok(()),
            Ok(ApplyOutcome::NameTaken { name, .. }) => Err(Readiness::Stalled {
                reason: Reason::NameTaken,
                message: format!(
                    "Secret {name} exists and does not belong to the Cluster; delete or rename it"
                ),
            }),
            Ok(ApplyOutcome::PendingDeletion { name, .. }) => Err(Readiness::Reconciling {
                reason: Reason::Applying,
                message: format!("waiting for Secret {name} of the previous Cluster to be deleted"),
            }),
            Err(error) => Err(Readiness::error(&error)),
        }
    }
}
