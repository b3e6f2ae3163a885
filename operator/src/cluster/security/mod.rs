//! Applies `spec.security`: certificates, the move to TLS, the cluster's secret and the declarations.

mod authority;
mod certificates;
mod declare;
mod lost_ca;
mod publish;
pub(super) mod rollout;
pub(super) mod rotation;

use headwater_crds::{Cluster, Login, Readiness, Reason};

pub(super) use self::certificates::Certificates;
pub(super) use self::publish::{
    authority_secret_name, ensure_certificates, published_secret_name, read_certificates,
};
use self::rollout::InternalTls;
use super::dereference::{InternalSecret, ObservedState};
use super::validate::ValidCluster;
use super::{Error, form};
use crate::context::Context;

/// Takes the next steps that need running brokers. Returns a `Readiness` until all are done.
pub(super) async fn advance(
    context: &Context,
    cluster: &Cluster,
    valid: &ValidCluster,
    secret: &InternalSecret,
    observed: &ObservedState,
) -> Result<Option<Readiness>, Error> {
    let securing = |message: &str| {
        Some(Readiness::Reconciling {
            reason: Reason::Securing,
            message: message.to_owned(),
        })
    };
    let Some(spec) = &cluster.spec.security else {
        return Ok(None);
    };
    let Some(security) = &valid.security else {
        return Ok(match rollout::too_old_version(observed) {
            Some(version) => Some(Readiness::Stalled {
                reason: Reason::InvalidSpec,
                message: format!(
                    "spec.security has no effect yet: brokers of version {version} have no logins; set a newer spec.version"
                ),
            }),
            None => securing("waiting for all brokers before the move to TLS"),
        });
    };
    let Some(endpoint) = observed
        .serving
        .first()
        .filter(|_| observed.quorum.is_some())
    else {
        return Ok(securing("waiting for the quorum"));
    };
    let declared = declare::declare(context, valid, spec, endpoint).await;
    if !rollout::all_serve_with(Some(InternalTls::Require), observed) {
        return Ok(securing(
            "restarting the brokers to move their traffic to TLS",
        ));
    }
    let step = rotation::next_step(secret, observed.brokers());
    if let rotation::Step::Write(data) = &step {
        form::patch_secret(
            context,
            cluster,
            secret.resource_version.clone(),
            data.clone(),
        )
        .await?;
    }
    let login = if security.requires_login {
        Login::Required
    } else {
        Login::Optional
    };
    Ok(match declared {
        Err(readiness) => Some(readiness),
        Ok(()) if step != rotation::Step::Done => securing(
            "replacing the cluster's secret; the pods see each change within about a minute",
        ),
        Ok(()) if observed.login != Some(login) => securing("applying spec.security.login"),
        Ok(()) => None,
    })
}
