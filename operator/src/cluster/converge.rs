//! Applies the spec in a safe order: disk, configuration, children, broken pods, identity, members,
//! restarts. The decisions are made by the pure sibling modules.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::dereference::{InternalSecret, ObservedState};
use super::outcome::{Outcome, PinnedImage};
use super::restart::{self, Step};
use super::validate::{self, ValidCluster};
use super::{
    Error, admission, children, claims, disk, disruption, form, lineage, members, moving, observe,
    progress, recovery, repair, retained, scale, security, upgrade,
};
use crate::apply::{self, Ownership};
use crate::context::Context;
use crate::tiering::field_needing_tier;

/// Reconciles the children with the spec and reports the progress.
pub(super) async fn converge(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<Outcome, Error> {
    let applied = apply_spec(context, cluster, observed).await;
    // Node drains need an accurate budget even while the spec is paused, invalid or cannot be
    // applied.
    let budget_update = match &applied {
        Ok(outcome) if outcome.is_evicting => Ok(None),
        _ => disruption::update_budget(context, cluster, observed).await,
    };
    let mut outcome = applied?;
    if let Some(readiness) = budget_update? {
        outcome.readiness = readiness;
    }
    Ok(outcome)
}

async fn apply_spec(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<Outcome, Error> {
    if cluster.spec.paused {
        return Ok(Outcome::from_readiness(validate::paused_readiness()));
    }
    let disk = disk::resize(context, cluster, observed).await?;
    let admitted = match security::ensure_certificates(context, cluster, observed).await? {
        Ok(()) => admission::admit(context, cluster, observed).await,
        Err(rejection) => Err(rejection),
    };
    let outcome = match admitted {
        Ok(valid) => Outcome {
            valid_spec: Some(serde_json::to_string(&cluster.spec)?),
            ..enforce(context, cluster, valid, observed, &disk.template_size).await?
        },
        Err(rejection) => Outcome {
            is_configuration_rejected: rejection.reason() == Reason::InvalidConfiguration,
            ..enforce_last_valid_spec(context, cluster, observed, rejection).await?
        },
    };
    Ok(Outcome {
        readiness: disk.combine(outcome.readiness),
        ..outcome
    })
}

/// Reconciles the last valid spec in place of a rejected one.
async fn enforce_last_valid_spec(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    rejection: Readiness,
) -> Result<Outcome, Error> {
    let set = observed.stateful_set.as_ref();
    let mut effective = cluster.clone();
    let Some(spec) = cluster.last_valid_spec() else {
        // No last valid spec is recorded: the status was lost, or an older operator wrote it. Take
        // the replica count from the StatefulSet so that no existing pod is removed.
        effective.spec.replicas =
            Some(set.and_then(|set| set.spec.as_ref()?.replicas).unwrap_or(1));
        effective.spec.storage.class_name = None;
        return manage_existing_brokers(context, &effective, observed, rejection).await;
    };
    effective.spec = spec;
    let Ok(valid) = validate::validate_spec(&effective, observed, &context.settings) else {
        // The StatefulSet cannot be changed, so no volume would get the new class.
        effective.spec.storage.class_name = None;
        return manage_existing_brokers(context, &effective, observed, rejection).await;
    };
    let claim_size = set
        .and_then(claims::template_size)
        .unwrap_or(&effective.spec.storage.size.0);
    let outcome = enforce(context, &effective, valid, observed, claim_size).await?;
    Ok(outcome.with_blocked_change(rejection))
}

/// Applies the child resources of a valid spec, then manages the brokers.
async fn enforce(
    context: &Context,
    cluster: &Cluster,
    valid: ValidCluster,
    observed: &ObservedState,
    claim_size: &str,
) -> Result<Outcome, Error> {
    let secret = match &observed.secret {
        Some(secret) => secret.clone(),
        None => form::create_secret(context, cluster, &valid, observed).await?,
    };
    scale::delete_unused_claims(context, cluster, observed).await?;
    let mut pod_counts = observed
        .stateful_set
        .iter()
        .filter_map(|it| it.spec.as_ref()?.replicas);
    if observed.budget.allows_for_pending_pods() && pod_counts.any(|it| it > valid.pod_count) {
        disruption::close_budget(context, cluster).await?;
    }
    let set = match children::ensure_all(context, cluster, &valid, observed, claim_size).await? {
        Ok(set) => set,
        Err(conflict @ Readiness::Stalled { .. }) => {
            return manage_existing_brokers(context, cluster, observed, conflict).await;
        }
        Err(readiness) => return Ok(Outcome::from_readiness(readiness)),
    };
    let mut outcome = manage_brokers(context, cluster, &set, &secret, observed).await?;
    let securing = security::advance(context, cluster, &valid, &secret, observed).await?;
    retained::update_claims(context, cluster, observed, false).await?;
    retained::update_secrets(context, cluster, observed).await?;
    let is_pinned = should_pin(cluster, &outcome.readiness);
    if let (Readiness::Ready { .. }, Some(securing)) = (&outcome.readiness, securing) {
        outcome.readiness = securing;
    }
    if matches!(outcome.readiness, Readiness::Ready { .. })
        && let Some(upgrading) = upgrade::advance(context, cluster, observed).await
    {
        outcome.readiness = upgrading;
    }
    if matches!(outcome.readiness, Readiness::Ready { .. })
        && let Some(ignored) = lineage::reconcile(context, cluster, observed)
            .await
            .or_else(|| default_without_tier(cluster))
    {
        outcome.readiness = ignored;
    }
    Ok(Outcome {
        pinned_image: is_pinned.then_some(PinnedImage {
            image: valid.image,
            version: valid.version,
        }),
        ..outcome
    })
}

/// Manages the brokers of the existing StatefulSet without applying any child resource. Used when
/// the spec is rejected or conflicts with another object; `blocked` describes that problem.
async fn manage_existing_brokers(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    blocked: Readiness,
) -> Result<Outcome, Error> {
    let set = observed.stateful_set.as_ref();
    let set = set.filter(|set| apply::ownership(*set, cluster) == Ownership::Ours);
    let secret = observed.secret.as_ref().filter(|secret| secret.is_usable());
    let Some((set, secret)) = set.zip(secret) else {
        return Ok(Outcome::from_readiness(blocked));
    };
    scale::delete_unused_claims(context, cluster, observed).await?;
    let outcome = manage_brokers(context, cluster, set, secret, observed).await?;
    Ok(outcome.with_blocked_change(blocked))
}

/// Forms the pods into one cluster and keeps them up to date.
async fn manage_brokers(
    context: &Context,
    cluster: &Cluster,
    set: &StatefulSet,
    secret: &InternalSecret,
    observed: &ObservedState,
) -> Result<Outcome, Error> {
    let outcome = take_next_step(context, cluster, set, secret, observed).await?;
    let readiness = progress::describe(cluster, set, observed, outcome.readiness);
    let readiness = repair::report::append(cluster, observed, crate::clock::now(), readiness);
    let (readiness, running_readiness) = match (members::report_last_copies(observed), readiness) {
        (None, readiness) | (Some(readiness), Readiness::Ready { .. }) => (readiness, None),
        (Some(lost), other) => (
            lost.map_message(|it| format!("{it}. Also: {}", other.message())),
            Some(other),
        ),
    };
    Ok(Outcome {
        readiness,
        running_readiness,
        ..outcome
    })
}

async fn take_next_step(
    context: &Context,
    cluster: &Cluster,
    set: &StatefulSet,
    secret: &InternalSecret,
    observed: &ObservedState,
) -> Result<Outcome, Error> {
    let slots = restart::slots_of(set, observed);
    let restart = restart::plan(cluster, set, observed);
    let evict = async |eviction| disruption::evict(context, cluster, observed, eviction).await;
    if let Step::Evict(eviction) = &restart
        && eviction.token_broker_id.is_none()
    {
        return evict(eviction).await;
    }
    if let Some(readiness) = form::reconcile_identity(context, cluster, set, secret, slots).await? {
        return Ok(Outcome::from_readiness(readiness));
    }
    if let Some(readiness) = recovery::advance(context, cluster, observed).await {
        return Ok(Outcome::from_readiness(readiness));
    }
    let scale_outcome = scale::scale(context, cluster, observed).await?;
    let readiness = match (scale_outcome.applied, &restart) {
        (Some(applied), _) => applied,
        (None, Step::Evict(eviction)) => return evict(eviction).await,
        (None, Step::Hold(readiness)) => readiness.clone(),
        (None, Step::Nothing) => scale_outcome
            .rejected
            .or_else(|| form::report_changed_secret(cluster, slots))
            .or_else(|| members::report_former_broker_volume(slots, observed))
            .or_else(|| moving::report_blocked(cluster, observed, crate::clock::now()))
            .or_else(|| {
                observe::worst_blocker(slots).map(|blocker| with_quorum_loss(blocker, observed))
            })
            .or_else(|| members::progress(cluster, observed))
            .unwrap_or_else(|| ready_summary(observed)),
    };
    Ok(Outcome {
        balanced_over: scale_outcome.balanced_over,
        ..Outcome::from_readiness(readiness)
    })
}

/// Replaces the readiness with `QuorumLost` if the unready pods have caused a loss of quorum.
fn with_quorum_loss(blocker: Readiness, observed: &ObservedState) -> Readiness {
    // A broker that starts without a quorum never gets beyond opening its log.
    let members_up = observed.brokers().filter(|it| !it.disk_empty).count();
    let is_waiting = members_up > 0
        && 2 * members_up <= observed.slots.len()
        && observed
            .slots
            .iter()
            .any(|it| it.last_status.joined && it.broker.is_some());
    if observed.quorum.is_some()
        || observed.serving.is_empty() && !is_waiting
        || observed.is_broker_version_too_old()
    {
        return blocker;
    }
    Readiness::Reconciling {
        reason: Reason::QuorumLost,
        message: format!(
            "the quorum has no leader until a majority of voters are up with their original \
             volumes; {}",
            blocker.message()
        ),
    }
}

/// Returns whether to record the applied image and version in the status, where they serve as
/// defaults whenever the spec sets neither. A value from the spec is recorded only once the cluster
/// is ready with it. Removing a bad image from the spec therefore rolls back to the last one that
/// worked.
pub(super) fn should_pin(cluster: &Cluster, readiness: &Readiness) -> bool {
    let spec = &cluster.spec;
    let image = spec
        .image
        .as_ref()
        .and_then(|image| image.reference.as_ref());
    let is_unspecified = image.is_none() && spec.version.is_none();
    is_unspecified || matches!(readiness, Readiness::Ready { .. })
}

fn ready_summary(observed: &ObservedState) -> Readiness {
    let brokers = match observed.serving.len() {
        1 => "1 broker is serving".to_owned(),
        2 => "2 brokers are serving, which is no safer than 1: the quorum needs 3 to tolerate a \
             broker failure"
            .to_owned(),
        count => format!("{count} brokers are serving"),
    };
    let broker = observed.brokers().next();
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

fn default_without_tier(cluster: &Cluster) -> Option<Readiness> {
    let defaults = cluster.spec.topic_defaults.as_ref()?;
    let field = field_needing_tier(defaults.tiering, defaults.local_retention.as_ref())?;
    cluster.spec.tier.is_none().then(|| Readiness::Stalled {
        reason: Reason::TierNotEnabled,
        message: format!(
            "spec.topicDefaults.{field} has no effect without spec.tier; add that, or remove the field"
        ),
    })
}
