//! Applies what the resource asks, in the order in which it is safe: disk, configuration, children,
//! broken pods, identity, members, restarts. Decisions are made in the pure files beside it.

use headwater_crds::{Cluster, Reason, Verdict};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::dereference::{Found, InternalSecret};
use super::outcome::{Outcome, Pinned};
use super::restart::{self, Step};
use super::validate::{self, ValidCluster};
use super::{Error, build, children, disk, disruption, fields, form, members, observe, scale};
use crate::apply;
use crate::brokers::BrokerError;
use crate::context::Context;

/// Brings the children to what the resource asks, and says how far they are.
pub(super) async fn converge(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
) -> Result<Outcome, Error> {
    let applied = apply_spec(context, cluster, found).await;
    // Node drains need a true budget even while the spec is paused, wrong or cannot be applied.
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
    let valid = match validate::validate(cluster, found, &context.settings) {
        Ok(valid) => valid,
        Err(verdict) => return Ok(Outcome::of(disk.judge(verdict))),
    };
    if let Some(verdict) = refused_configuration(context, cluster, &valid, found).await {
        return Ok(Outcome::of(disk.judge(verdict)));
    }
    let secret = match &found.secret {
        Some(secret) => secret.clone(),
        None => form::create_secret(context, &valid).await?,
    };
    scale::release_claims(context, cluster, found).await?;
    let set = match children::ensure_all(context, cluster, &valid, found, &disk).await? {
        Ok(set) => set,
        Err(verdict) => return Ok(Outcome::of(verdict)),
    };
    let outcome = operate(context, cluster, &set, &secret, found).await?;
    Ok(Outcome {
        pinned: pins(cluster, &outcome.verdict).then_some(Pinned {
            image: valid.image,
            version: valid.version,
        }),
        verdict: disk.judge(outcome.verdict),
        ..outcome
    })
}

/// Makes one cluster of the pods, and keeps them up to date.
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

/// Says so if the pods that are not ready have taken the quorum with them.
fn with_quorum(obstacle: Verdict, found: &Found) -> Verdict {
    if found.quorum.is_some() || found.serving.is_empty() || found.is_too_old() {
        return obstacle;
    }
    Verdict::Reconciling {
        reason: Reason::QuorumLost,
        message: format!(
            "the quorum has no leader until most voters are up with their own volumes; {}",
            obstacle.message()
        ),
    }
}

/// Whether what was applied is what shall run while nothing is said: what the resource says counts
/// only once it has served, so that taking a bad image out again is enough.
pub(super) fn pins(cluster: &Cluster, verdict: &Verdict) -> bool {
    let spec = &cluster.spec;
    let image = spec
        .image
        .as_ref()
        .and_then(|image| image.reference.as_ref());
    let unsaid = image.is_none() && spec.version.is_none();
    unsaid || matches!(verdict, Verdict::Ready { .. })
}

fn serves(found: &Found) -> Verdict {
    let brokers = match found.serving.len() {
        1 => "1 broker serves".to_owned(),
        2 => "2 brokers serve, which is no safer than 1: the quorum needs 3 to outlive a broker"
            .to_owned(),
        count => format!("{count} brokers serve"),
    };
    let broker = found.brokers().next();
    let id = broker
        .map(|broker| broker.cluster_id.as_str())
        .unwrap_or_default();
    let version = broker
        .map(|broker| broker.version.as_str())
        .unwrap_or_default();
    Verdict::Ready {
        message: format!("{brokers}, version {version}, cluster {id}"),
    }
}

/// Asks a broker that answers whether it would start with a configuration that is new to it.
async fn refused_configuration(
    context: &Context,
    cluster: &Cluster,
    valid: &ValidCluster,
    found: &Found,
) -> Option<Verdict> {
    let set = found.stateful_set.as_ref()?;
    let same_file = build::configuration_of(set) == Some(&build::digest(&valid.configuration));
    let memory = build::memory_of(set).zip(valid.limits.get("memory"));
    if same_file && memory.is_some_and(|(is, shall)| apply::is_same_amount(is, shall)) {
        return None;
    }
    let endpoint = found
        .slots
        .iter()
        .find(|slot| slot.broker.is_some())?
        .endpoint
        .as_ref()?;
    let checked = context
        .brokers
        .check_configuration(endpoint, valid.configuration_with_memory());
    let problems = match checked.await {
        Ok(problems) => problems,
        Err(BrokerError::Unreachable(why)) => {
            let reason = Reason::BrokerNotReady;
            let message =
                format!("waits for the broker to say whether it would start so changed: {why}");
            return Some(Verdict::Reconciling { reason, message });
        }
        // One that cannot tell, as it is older than the question, does not hold up a change.
        Err(_) => return None,
    };
    if problems.is_empty() {
        return None;
    }
    Some(Verdict::Stalled {
        reason: Reason::InvalidConfiguration,
        message: format!(
            "the broker would not start with this configuration, so nothing was changed: {}",
            fields::of_settings(&problems.join("; "), &cluster.spec.config)
        ),
    })
}
