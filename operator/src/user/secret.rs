//! Reads a User's password and writes its Secret.

use std::collections::BTreeMap;

use headwater_crds::{FIELD_MANAGER, PasswordSecret, Readiness, Reason, User};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::{Api, Resource as _, ResourceExt as _};

use super::configuration::PASSWORD_KEY;
use crate::apply::{self, ApplyOutcome, Ownership};
use crate::context::Context;
use crate::secrets;

const COMPONENT_LABEL: &str = "app.kubernetes.io/component";
const COMPONENT: &str = "user";

/// Returns the password, or `None` for a ServiceAccount. Fails if the User's Secret is another's.
pub(super) async fn password(context: &Context, user: &User) -> Result<Option<String>, Readiness> {
    let api: Api<Secret> = Api::namespaced(
        context.client.clone(),
        &user.namespace().unwrap_or_default(),
    );
    let get = async |name: &str| {
        api.get_opt(name)
            .await
            .map_err(|error| failed(user, &error))
    };
    let existing = get(&user.secret_name()).await?;
    if let Some(existing) = &existing {
        // A cluster's own Secrets have no owner either.
        let is_of_user = existing
            .labels()
            .get(COMPONENT_LABEL)
            .is_some_and(|it| it == COMPONENT);
        match apply::ownership(existing, user) {
            Ownership::Ours if is_of_user => {}
            Ownership::FormerOwner => return Err(pending_deletion(user)),
            Ownership::Ours | Ownership::Foreign => return Err(name_taken(user)),
        }
    }
    if user.spec.service_account.is_some() {
        return Ok(None);
    }
    let (name, key, source) = match &user.spec.password_secret {
        Some(PasswordSecret { name, key }) => (name.clone(), key.as_deref(), get(name).await?),
        None => (user.secret_name(), None, existing),
    };
    let key = key.unwrap_or(PASSWORD_KEY);
    let password = match source.as_ref().and_then(|it| secrets::bytes(it, key)) {
        Some(bytes) => secrets::parse_password(bytes),
        None if user.spec.password_secret.is_none() => Ok(secrets::generate()),
        None => Err("does not exist; create it".to_owned()),
    };
    password
        .map(Some)
        .map_err(|problem| Readiness::Reconciling {
            reason: Reason::PasswordMissing,
            message: format!("key {key} of Secret {name} {problem}"),
        })
}

pub(super) fn build(user: &User, files: BTreeMap<&str, String>) -> Secret {
    let labels = [
        ("app.kubernetes.io/managed-by", FIELD_MANAGER),
        (COMPONENT_LABEL, COMPONENT),
    ];
    Secret {
        metadata: ObjectMeta {
            name: Some(user.secret_name()),
            namespace: user.namespace(),
            labels: Some(
                labels
                    .map(|(key, value)| (key.to_owned(), value.to_owned()))
                    .into(),
            ),
            owner_references: user.controller_owner_ref(&()).map(|owner| vec![owner]),
            ..ObjectMeta::default()
        },
        data: Some(secrets::data(files)),
        ..Secret::default()
    }
}

pub(super) async fn write(
    context: &Context,
    user: &User,
    secret: &Secret,
    dry_run: bool,
) -> Result<(), Readiness> {
    let secret = serde_json::to_value(secret).map_err(|error| Readiness::error(&error))?;
    match apply::write(&context.client, user, &secret, dry_run).await {
        Ok(ApplyOutcome::Applied(_)) => Ok(()),
        Ok(ApplyOutcome::NameTaken { .. }) => Err(name_taken(user)),
        Ok(ApplyOutcome::PendingDeletion { .. }) => Err(pending_deletion(user)),
        Err(error) => Err(failed(user, &error)),
    }
}

fn name_taken(user: &User) -> Readiness {
    Readiness::Stalled {
        reason: Reason::NameTaken,
        message: format!(
            "Secret {} exists and does not belong to this User; set another spec.secretName",
            user.secret_name()
        ),
    }
}

fn pending_deletion(user: &User) -> Readiness {
    Readiness::Reconciling {
        reason: Reason::Applying,
        message: format!(
            "waiting for Secret {} of the previous User to be deleted",
            user.secret_name()
        ),
    }
}

fn failed(user: &User, error: &kube::Error) -> Readiness {
    match error {
        kube::Error::Api(status) if status.code == 403 => Readiness::Stalled {
            reason: Reason::SecretForbidden,
            message: format!(
                "the operator may not use Secrets in namespace {}; add it to userNamespaces in the \
                 chart's values, or repeat helm upgrade if the namespace was recreated ({})",
                user.namespace().unwrap_or_default(),
                status.message
            ),
        },
        error => Readiness::error(error),
    }
}
