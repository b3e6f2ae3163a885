//! Applies the spec in a safe order: disk, configuration, children, broken pods, identity, members,
//! restarts. The decisions are made by the pure sibling modules.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::dereference::{Found, InternalSecret};
use super::outcome::{Outcome, Pinned};
use super::restart::{self, Step};
use super::validate::{self, ValidCluster};
use super::{Error, admission, children, claims, disk, disruption, form, members, observe, scale};
use crate::apply::{self, Whose};
use crate::context::Context;

/// Reconciles the children with the spec and reports the progress.
pub(super) async fn converge(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
) -> Result<Outcome, Error> {
    let applied = apply_spec(context, cluster, found).await;
    // Node drains need an accurate budget even while the spec is paused, invalid or cannot be
    // applied.
    let reason = applied
        .as_ref()
        .map_or(Reason::Error, |outcome| outcome.restart_reason);
    let guarded = disruption::guard(context, cluster, found, reason).await;
    let mut outcome = applied?;
    if let Some(verdict) = guarded? {
        outcome.verdict = verdict;
    }
    Ok(outcome)
}

async fn apply_spec(context: &Context, cluster: &Cluster, found: &Found) -> Result<Outcome, Error> {
    if cluster.spec.paused {
        return Ok(Outcome::of(validate::paused()));
    }
    let disk = disk::resize(context, cluster, found).await?;
    let outcome = match admission::admit(context, cluster, found).await {
        Ok(valid) => Outcome {
            valid_spec: Some(serde_json::to_string(&cluster.spec)?),
            ..enforce(context, cluster, valid, found, &disk.template).await?
        },
        Err(rejection) => Outcome {
            is_configuration_rejected: rejection.reason() == Reason::InvalidConfiguration,
            ..keep_last_valid(context, cluster, found, rejection).await?
        },
    };
    Ok(Outcome {
        verdict: disk.judge(outcome.verdict),
        ..outcome
    })
}

/// Reconciles the last valid spec in place of a rejected one.
async fn keep_last_valid(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
    rejection: Readiness,
) -> Result<Outcome, Error> {
    let set = found.stateful_set.as_ref();
    let mut kept = cluster.clone();
    let Some(spec) = cluster.last_valid_spec() else {
        // The status was lost, or an older operator wrote it. Keep every existing pod.
        kept.spec.replicas = set.and_then(|set| set.spec.as_ref()?.replicas).unwrap_or(1);
        return operate_unchanged(context, &kept, found, rejection).await;
    };
    kept.spec = spec;
    let Ok(valid) = validate::validate_spec(&kept, found, &context.settings) else {
        return operate_unchanged(context, &kept, found, rejection).await;
    };
    let claim_size = set.and_then(claims::template_size);
    let claim_size = claim_size.unwrap_or(&kept.spec.storage.size.0);
    let outcome = enforce(context, &kept, valid, found, claim_size).await?;
    Ok(outcome.despite(rejection))
}

/// Applies the children of a valid spec and manages their brokers.
async fn enforce(
    context: &Context,
    cluster: &Cluster,
    valid: ValidCluster,
    found: &Found,
    claim_size: &str,
) -> Result<Outcome, Error> {
    let secret = match &found.secret {
        Some(secret) => secret.clone(),
        None => form::create_secret(context, &valid).await?,
    };
    scale::release_claims(context, cluster, found).await?;
    let set = match children::ensure_all(context, cluster, &valid, found, claim_size).await? {
        Ok(set) => set,
        Err(taken @ Readiness::Stalled { .. }) => {
            return operate_unchanged(context, cluster, found, taken).await;
        }
        Err(verdict) => return Ok(Outcome::of(verdict)),
    };
    let outcome = operate(context, cluster, &set, &secret, found).await?;
    Ok(Outcome {
        pinned: pins(cluster, &outcome.verdict).then_some(Pinned {
            image: valid.image,
            version: valid.version,
        }),
        ..outcome
    })
}

/// Manages the brokers of the existing StatefulSet while no child can be applied.
async fn operate_unchanged(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
    blocked: Readiness,
) -> Result<Outcome, Error> {
    let set = found.stateful_set.as_ref();
    let set = set.filter(|set| apply::whose(*set, cluster) == Whose::Ours);
    let secret = found.secret.as_ref().filter(|secret| secret.is_usable());
    let Some((set, secret)) = set.zip(secret) else {
        return Ok(Outcome::of(blocked));
    };
    scale::release_claims(context, cluster, found).await?;
    let outcome = operate(context, cluster, set, secret, found).await?;
    Ok(outcome.despite(blocked))
}

/// Forms the pods into one cluster and keeps them up to date.
async fn operate(
    context: &Context,
    cluster: &Cluster,
    set: &StatefulSet,
    secret: &InternalSecret,
    found: &Found,
) -> Result<Outcome, Error> {
    let slots = restart::slots_of(set, found);
    let restart = restart::plan(set, found);
    let evict = async |eviction| disruption::evict(context, cluster, found, eviction).await;
    if let Step::Evict(eviction) = &restart
        && eviction.token_for.is_none()
    {
        return Ok(Outcome::of(evict(eviction).await?));
    }
    if let Some(verdict) = form::identified(context, cluster, secret, slots).await? {
        return Ok(Outcome::of(verdict));
    }
    let scaled = scale::scale(context, cluster, found).await?;
    let verdict = match (scaled.taken, &restart) {
        (Some(taken), _) => taken,
        (None, Step::Evict(eviction)) => evict(eviction).await?,
        (None, Step::Hold(verdict)) => verdict.clone(),
        (None, Step::Nothing) => scaled
            .refused
            .or_else(|| members::returned_volume(slots, found))
            .or_else(|| observe::worst_obstacle(slots).map(|obstacle| with_quorum(obstacle, found)))
            .or_else(|| members::progress(cluster, found))
            .unwrap_or_else(|| serves(found)),
    };
    Ok(Outcome {
        balanced_over: scaled.balanced_over,
        ..Outcome::of(verdict)
    })
}

/// Replaces the result with `QuorumLost` if the unready pods have caused a loss of quorum.
fn with_quorum(obstacle: Readiness, found: &Found) -> Readiness {
    if found.quorum.is_some() || found.serving.is_empty() || found.is_too_old() {
        return obstacle;
    }
    Readiness::Reconciling {
        reason: Reason::QuorumLost,
        message: format!(
            "the quorum has no leader until a majority of voters are up with their original \
             volumes; {}",
            obstacle.message()
        ),
    }
}

/// Returns whether to record the applied image and version as the defaults for when the spec sets
/// neither. An explicit value is recorded only once the cluster is ready with it, so removing a bad
/// image from the spec rolls back.
pub(super) fn pins(cluster: &Cluster, verdict: &Readiness) -> bool {
    let spec = &cluster.spec;
    let image = spec
        .image
        .as_ref()
        .and_then(|image| image.reference.as_ref());
    let unsaid = image.is_none() && spec.version.is_none();
    unsaid || matches!(verdict, Readiness::Ready { .. })
}

fn serves(found: &Found) -> Readiness {
    let brokers = match found.serving.len() {
        1 => "1 broker is serving".to_owned(),
        2 => "2 brokers are serving, which is no safer than 1: the quorum needs 3 to tolerate a \
             broker failure"
            .to_owned(),
        count => format!("{count} brokers are serving"),
    };
    let broker = found.brokers().next();
    let id = broker
        .map(|broker| broker.cluster_id.as_str())
        .unwrap_or_default();
    let version = broker
        .map(|broker| broker.version.as_str())
        .unwrap_or_default();
    Readiness::Ready {
        message: format!("{brokers}, version {version}, cluster {id}"),
    }
}
