//! The User controller: declares the password, rules and quotas, then writes the Secret.

mod configuration;
mod secret;
#[cfg(test)]
mod tests;
mod validate;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt as _;
use futures::channel::mpsc::UnboundedReceiver;
use headwater_crds::{Readiness, Reason, User, UserStatus, set_conditions};
use headwater_proto::v1::SecurityChange;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::Api;
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::reflector::ObjectRef;
use tokio::sync::watch;

use crate::access::{self, Declarer as _, PASSWORD_OWNER_SUFFIX, RESYNC_INTERVAL, changes};
use crate::context::{ClusterLookup, Context};
use crate::directory::Endpoints;
use crate::{RECONCILE_TIMEOUT, apply, events, wait_for_stop};

const CONCURRENCY: u16 = 8;
/// Requeue delay while the Cluster is not serving. Waiting makes no API server requests.
const WAIT_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Runs the controller until stopped.
pub(crate) async fn run(
    context: Arc<Context>,
    triggered: UnboundedReceiver<ObjectRef<User>>,
    stopped: watch::Receiver<bool>,
) {
    let (store, changes) = access::watch(context.clone(), |context| &context.users);
    Controller::for_stream(changes, store)
        .with_config(Config::default().concurrency(CONCURRENCY))
        .reconcile_on(triggered)
        .graceful_shutdown_on(wait_for_stop(stopped))
        .run(reconcile, error_policy, context)
        .for_each(async |outcome| {
            if let Err(error) = outcome {
                tracing::debug!(%error, "a User was not reconciled");
            }
        })
        .await;
}

fn error_policy(user: Arc<User>, error: &kube::Error, _: Arc<Context>) -> Action {
    tracing::warn!(user = user.principal(), %error, "reconciliation failed; retrying");
    Action::requeue(RETRY_AFTER)
}

async fn reconcile(user: Arc<User>, context: Arc<Context>) -> kube::Result<Action> {
    let (namespace, name) = user.cluster();
    let cluster = context.cluster(namespace, name);
    let brokers = context
        .directory
        .get(&(namespace.to_owned(), name.to_owned()));
    match &cluster {
        _ if user.metadata.deletion_timestamp.is_some() => return Ok(Action::await_change()),
        // Another operator manages the Cluster and writes this status.
        ClusterLookup::NamespaceNotManaged if user.status.is_some() => {
            return Ok(Action::await_change());
        }
        ClusterLookup::CacheNotSynced => return Ok(Action::requeue(WAIT_INTERVAL)),
        ClusterLookup::Present(_) if brokers == Endpoints::Unknown => {
            return Ok(Action::requeue(WAIT_INTERVAL));
        }
        _ => {}
    }
    let (readiness, delay) = match validate::validate(&user, &cluster, &brokers) {
        Ok(valid) => {
            let started = Instant::now();
            let converged =
                tokio::time::timeout(RECONCILE_TIMEOUT, converge(&context, &user, &valid)).await;
            let readiness = converged
                .unwrap_or_else(|elapsed| Err(Readiness::error(&elapsed)))
                .unwrap_or_else(|it| it);
            let is_ok = readiness.reason() != Reason::Error;
            context
                .metrics
                .record_reconciliation("User", is_ok, started.elapsed());
            let is_transient = matches!(readiness, Readiness::Reconciling { .. });
            (
                readiness,
                if is_transient {
                    RETRY_AFTER
                } else {
                    RESYNC_INTERVAL
                },
            )
        }
        Err(readiness @ Readiness::Stalled { .. }) => (readiness, RETRY_AFTER),
        Err(readiness) => (readiness, WAIT_INTERVAL),
    };
    report(&context, &user, &readiness).await?;
    Ok(Action::requeue(delay))
}

async fn converge(
    context: &Context,
    user: &User,
    valid: &validate::ValidUser<'_>,
) -> Result<Readiness, Readiness> {
    let declare = async |owner: String, changes: Vec<SecurityChange>| {
        let declared =
            context
                .brokers
                .declare_security(valid.endpoint, owner, changes, Default::default());
        if declared.await.map_err(|it| it.readiness())? {
            // The User may have been deleted in the meantime.
            context.access_changed.notify_one();
        }
        Ok(())
    };
    // The rules come first, so that a problem with a Secret cannot delay a revocation.
    let rules = changes::of_user(user).map_err(|message| Readiness::Stalled {
        reason: Reason::InvalidSpec,
        message,
    })?;
    declare(user.owner(), rules).await?;
    let password = secret::password(context, user).await?;
    let secret = secret::build(user, configuration::files(user, valid, password.as_deref()));
    // An application may start as soon as its Secret exists, so the login must work before that.
    // The dry run keeps a Secret that cannot be written from causing a new password each time.
    secret::write(context, user, &secret, true).await?;
    let set_password = password.iter().map(|it| changes::of_password(user, it));
    declare(user.owner() + PASSWORD_OWNER_SUFFIX, set_password.collect()).await?;
    secret::write(context, user, &secret, false).await?;
    let message = format!(
        "{} can log in with Secret {}",
        user.principal(),
        user.secret_name()
    );
    Ok(Readiness::Ready { message })
}

async fn report(context: &Context, user: &User, readiness: &Readiness) -> kube::Result<()> {
    let old = user.status.clone().unwrap_or_default();
    let is_ready = matches!(readiness, Readiness::Ready { .. });
    let mut new = UserStatus {
        observed_generation: user.metadata.generation,
        conditions: old.conditions.clone(),
        principal: Some(user.principal()),
        secret_name: is_ready.then(|| user.secret_name()).or(old.secret_name),
    };
    set_conditions(
        &mut new.conditions,
        readiness,
        user.metadata.generation,
        &Time(Timestamp::now()),
    );
    let api = Api::namespaced(
        context.client.clone(),
        &user.namespace().unwrap_or_default(),
    );
    apply::update_status(&api, user, user.status.as_ref(), &new).await?;
    events::warn_if_newly_stalled(context, user, readiness, &old.conditions).await;
    Ok(())
}
