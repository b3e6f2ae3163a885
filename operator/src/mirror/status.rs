//! Computes and writes a Mirror's status.

use headwater_crds::{
    CoverageCounts, InventoryStatus, Mirror, MirrorStatus, PROMOTED, PromotionStatus, Readiness,
    Reason, TopicCounts, set_condition, set_conditions,
};
use headwater_proto::v1::{self, MirrorState};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::{Api, ResourceExt as _};

use super::converge::Outcome;
use super::promotion;
use crate::context::Context;
use crate::{apply, events};

/// Limits of each list of messages, which keep the resource small.
const MESSAGES_MAX: usize = 16;
const MESSAGE_CHARS_MAX: usize = 1024;

pub(super) async fn report(
    context: &Context,
    mirror: &Mirror,
    outcome: Outcome,
) -> kube::Result<Readiness> {
    let (new, readiness) = status(mirror, outcome, &Time(Timestamp::now()));
    let api = Api::namespaced(
        context.client.clone(),
        &mirror.namespace().unwrap_or_default(),
    );
    let old = mirror.status.as_ref();
    apply::ignore_not_found(apply::update_status(&api, mirror, old, &new).await)?;
    let conditions = old.map_or(&[][..], |it| &it.conditions);
    events::warn_if_newly_stalled(context, mirror, &readiness, conditions).await;
    if let Some(result) = new.promotion.filter(|it| it.completed_at.is_some())
        && promotion::recorded(mirror).is_none_or(|it| it.completed_at.is_none())
    {
        let kind = if result.request.accept_loss {
            "forced"
        } else {
            "planned"
        };
        let note = format!("{kind} promotion of {}", result.request.topics.join(", "));
        events::normal(context, mirror, "MirrorPromoted", note).await;
    }
    Ok(readiness)
}

fn status(mirror: &Mirror, outcome: Outcome, now: &Time) -> (MirrorStatus, Readiness) {
    let old = mirror.status.clone().unwrap_or_default();
    let generation = mirror.metadata.generation;
    let result = outcome.promotion.or_else(|| promotion::recorded(mirror));
    let result = result.map(|it| PromotionStatus {
        blockers: bounded(it.blockers),
        warnings: bounded(it.warnings),
        ..it
    });
    let promoting = mirror
        .spec
        .promote
        .as_ref()
        .and_then(|_| pending_promotion(result.as_ref()));
    let (mut new, readiness) = match outcome.actual {
        Ok(actual) => {
            let counts = count(&actual);
            let new = MirrorStatus {
                conditions: old.conditions,
                ..progress(actual, counts)
            };
            let cause = outcome.unapplied.or(promoting.clone());
            let readiness = cause.unwrap_or_else(|| readiness(mirror, &new, counts));
            (new, readiness)
        }
        Err(cause) => (
            MirrorStatus {
                lag: None,
                inventory: None,
                ..old
            },
            cause,
        ),
    };
    new.observed_generation = generation;
    new.promotion = result;
    set_conditions(&mut new.conditions, &readiness, generation, now);
    if mirror.spec.promote.is_some() {
        let (status, reason, message) = match &promoting {
            Some(cause) => ("False", cause.reason().as_str(), cause.message()),
            None => ("True", PROMOTED, "the topics of spec.promote are promoted"),
        };
        let promoted = Condition {
            type_: PROMOTED.to_owned(),
            status: status.to_owned(),
            reason: reason.to_owned(),
            message: message.to_owned(),
            observed_generation: generation,
            last_transition_time: now.clone(),
        };
        set_condition(&mut new.conditions, promoted);
    } else {
        new.conditions.retain(|it| it.type_ != PROMOTED);
    }
    (new, readiness)
}

fn count(actual: &v1::Mirror) -> TopicCounts {
    let count = |state| {
        actual
            .topics
            .iter()
            .filter(|it| it.state() == state)
            .count() as i32
    };
    TopicCounts {
        total: actual.topics.len() as i32,
        first_copy: count(MirrorState::FirstCopy),
        mirroring: count(MirrorState::Mirroring),
        paused: count(MirrorState::Paused),
        failed: count(MirrorState::Failed),
        promoted: count(MirrorState::Promoted),
    }
}

fn progress(mut actual: v1::Mirror, counts: TopicCounts) -> MirrorStatus {
    actual
        .topics
        .retain(|it| it.state() != MirrorState::Promoted);
    let lag = actual
        .topics
        .iter()
        .try_fold(0_i64, |sum, it| Some(sum.saturating_add(it.lag?)));
    // The status lists only the first few problems. Sort failed topics first, because only they
    // need a decision from the user.
    actual
        .topics
        .sort_by_key(|it| it.state() != MirrorState::Failed);
    let errors = actual.topics.iter().filter(|it| !it.error.is_empty());
    let errors = errors.map(|it| format!("topic {}: {}", it.source_topic, it.error));
    let checkpoint = actual
        .checkpoint_time_ms
        .and_then(|ms| Timestamp::from_second(ms / 1_000).ok());
    MirrorStatus {
        source_cluster_id: Some(actual.source_cluster_id).filter(|it| !it.is_empty()),
        topics: Some(counts),
        inventory: actual.inventory.as_ref().map(inventory),
        lag: lag.filter(|_| !actual.topics.is_empty()),
        checkpoint_time: checkpoint.map(Time),
        problems: bounded(actual.problems.into_iter().chain(errors)),
        ignored: bounded(actual.ignored),
        ..MirrorStatus::default()
    }
}

fn inventory(inventory: &v1::MirrorInventory) -> InventoryStatus {
    let counts = |counts: Option<v1::MirrorCounts>| {
        let counts = counts.unwrap_or_default();
        CoverageCounts {
            copied: counts.copied,
            different: counts.different,
            unknown: counts.unknown,
        }
    };
    InventoryStatus {
        topics: counts(inventory.topics),
        partitions: counts(inventory.partitions),
        groups: counts(inventory.groups),
        queues: counts(inventory.queues),
    }
}

/// Shortens a list to [`MESSAGES_MAX`] entries, of which the last says how many were omitted. A
/// list that was shortened before stays as it is.
fn bounded(messages: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut messages = Vec::from_iter(messages);
    if messages.len() > MESSAGES_MAX {
        let omitted = messages.drain(MESSAGES_MAX - 1..).count();
        messages.push(format!(
            "and {omitted} more; see `headwater mirror describe -o json`, or `headwater mirror promote --dry-run`"
        ));
    }
    let shorten = |it: String| it.chars().take(MESSAGE_CHARS_MAX).collect();
    messages.into_iter().map(shorten).collect()
}

/// Describes a promotion that is in progress or blocked. Returns `None` once it is complete.
fn pending_promotion(result: Option<&PromotionStatus>) -> Option<Readiness> {
    let (reason, message) = match result {
        None => (
            Reason::Promoting,
            "promoting the topics of spec.promote".to_owned(),
        ),
        Some(result) => (
            Reason::PromotionBlocked,
            format!(
                "{}; see status.promotion.blockers",
                result.blockers.first()?
            ),
        ),
    };
    Some(Readiness::Reconciling { reason, message })
}

fn readiness(mirror: &Mirror, status: &MirrorStatus, counts: TopicCounts) -> Readiness {
    let reconciling = |reason, message| Readiness::Reconciling { reason, message };
    let stalled = |reason, message| Readiness::Stalled { reason, message };
    let share = |count: i32| format!("{count} of {} topics", counts.total);
    let problem = status.problems.first();
    if counts.total > 0 && counts.promoted == counts.total {
        // After the promotion, a problem no longer affects readiness. The source is not needed any
        // more, and may be gone.
        let problem = problem.map(|it| format!("; {it}")).unwrap_or_default();
        Readiness::Ready {
            message: format!("all topics are promoted{problem}"),
        }
    } else if counts.failed > 0 {
        let remedy = "see status.problems; promote them, or delete them to copy them again";
        stalled(
            Reason::MirrorFailed,
            format!("{} have failed, {remedy}", share(counts.failed)),
        )
    } else if mirror.spec.paused {
        stalled(
            Reason::Paused,
            "nothing is copied; set spec.paused to false to resume".to_owned(),
        )
    } else if counts.paused > 0 {
        let remedy = format!("run `headwater mirror resume {}`", mirror.name_any());
        stalled(
            Reason::Paused,
            format!("{} are paused; {remedy}", share(counts.paused)),
        )
    } else if status.source_cluster_id.is_none() {
        let problem = problem.map(|it| format!(": {it}")).unwrap_or_default();
        let message = format!(
            "no contact with the source yet, whose files reach the pods within about two minutes{problem}"
        );
        reconciling(Reason::Connecting, message)
    } else if let Some(problem) = problem {
        reconciling(Reason::MirrorDegraded, problem.clone())
    } else if counts.total == 0 {
        reconciling(
            Reason::Copying,
            "no readable topic of the source matches spec.topics yet".to_owned(),
        )
    } else if counts.first_copy > 0 {
        reconciling(
            Reason::Copying,
            format!("{} are in their first copy", share(counts.first_copy)),
        )
    } else if status.lag.is_none() {
        reconciling(
            Reason::MirrorDegraded,
            "some partitions have no contact with the source".to_owned(),
        )
    } else {
        Readiness::Ready {
            message: format!("{} follow the source", share(counts.mirroring)),
        }
    }
}
