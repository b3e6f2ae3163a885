//! Recovers a quorum whose majority has lost its volumes. The status first shows what may be lost,
//! and an annotation with the id of that plan starts the recovery.

use headwater_crds::{Cluster, RECOVER_QUORUM_ANNOTATION, Readiness, Reason, RecoveryStatus};
use headwater_proto::internal::v1::{PlanRecoveryResponse, RecoverQuorumRequest, Voter};
use kube::ResourceExt as _;

use super::build;
use super::dereference::ObservedState;
use super::slot::Slot;
use crate::brokers::BrokerError;
use crate::context::Context;
use crate::events;

/// A recovery from the volume with the newest metadata.
pub(super) struct Proposal<'a> {
    survivor: &'a Slot,
    plan: &'a PlanRecoveryResponse,
    lost_voters: Vec<String>,
}

/// Returns `None` unless the quorum cannot return. A volume whose broker does not respond may have
/// the newest metadata, so all must be accounted for.
pub(super) fn propose(observed: &ObservedState) -> Option<Proposal<'_>> {
    let intact: Vec<&Slot> = observed
        .slots
        .iter()
        .filter(|it| !it.has_lost_volume())
        .collect();
    if observed.quorum.is_some() || intact.iter().any(|slot| slot.recovery_plan.is_none()) {
        return None;
    }
    let plans = intact
        .iter()
        .filter_map(|slot| Some((*slot, slot.recovery_plan.as_ref()?.as_ref()?)));
    let (survivor, plan) =
        plans.max_by_key(|(_, plan)| (plan.term, plan.index, plan.complete_partitions))?;
    let is_lost = |voter: &&Voter| {
        !intact
            .iter()
            .any(|slot| slot.storage_id() == Some(&voter.storage_id))
    };
    let lost_voters = [&plan.voters, &plan.outgoing_voters]
        .into_iter()
        .find_map(|voters| {
            let lost: Vec<String> = voters
                .iter()
                .filter(is_lost)
                .map(|it| it.node_name.clone())
                .collect();
            (!lost.is_empty() && 2 * lost.len() >= voters.len()).then_some(lost)
        })?;
    Some(Proposal {
        survivor,
        plan,
        lost_voters,
    })
}

impl Proposal<'_> {
    fn request(&self) -> RecoverQuorumRequest {
        RecoverQuorumRequest {
            storage_id: self.survivor.storage_id().cloned().unwrap_or_default(),
            term: self.plan.term,
            index: self.plan.index,
        }
    }

    pub(super) fn status(&self) -> RecoveryStatus {
        let RecoverQuorumRequest {
            storage_id,
            term,
            index,
        } = self.request();
        RecoveryStatus {
            // An annotation that stays matches no later recovery.
            id: format!(
                "{}-{}",
                self.survivor.name,
                build::digest(&format!("{storage_id} {term} {index}"))
            ),
            survivor: self.survivor.name.clone(),
            lost_volumes: self.lost_voters.clone(),
            retired_brokers: self.plan.retired_broker_ids.clone(),
            complete_partitions: self.plan.complete_partitions,
            incomplete_partitions: self.plan.incomplete_partitions,
            losses: self.plan.losses.clone(),
        }
    }
}

/// Reports a possible recovery, or starts it if it was published and confirmed.
pub(super) async fn advance(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Option<Readiness> {
    let proposal = propose(observed)?;
    let status = proposal.status();
    let published = cluster.status.as_ref().and_then(|it| it.recovery.as_ref());
    let confirmed = cluster.annotations().get(RECOVER_QUORUM_ANNOTATION);
    if published.map(|it| &it.id) != Some(&status.id) || confirmed != Some(&status.id) {
        return Some(offer(cluster, &status));
    }
    let endpoint = proposal.survivor.endpoint.as_ref()?;
    let message = format!(
        "pod {} restarts as the only voter, and brokers {:?} are retired",
        status.survivor, status.retired_brokers
    );
    // The event comes first, because the broker may stop before it responds.
    events::warning(context, cluster, "QuorumRecovering", message.clone()).await;
    let response = context.brokers.recover_quorum(endpoint, proposal.request());
    Some(match response.await {
        Ok(()) | Err(BrokerError::Unreachable(_)) => Readiness::Reconciling {
            reason: Reason::Recovering,
            message,
        },
        Err(error) => Readiness::error(&error),
    })
}

fn offer(cluster: &Cluster, status: &RecoveryStatus) -> Readiness {
    let RecoveryStatus {
        id,
        survivor,
        complete_partitions,
        incomplete_partitions,
        ..
    } = status;
    let (name, namespace) = (cluster.name_any(), cluster.namespace().unwrap_or_default());
    Readiness::Stalled {
        reason: Reason::QuorumLost,
        message: format!(
            "the volumes of {} are lost, and with them the quorum. Restore one if you can. Otherwise recover \
             from {survivor}, which had {complete_partitions} partitions in sync and may lack records of \
             {incomplete_partitions}, see status.recovery: `kubectl annotate clusters.headwater.dev {name} -n \
             {namespace} --overwrite {RECOVER_QUORUM_ANNOTATION}={id}`. Where records are lost, reset \
             the groups that are beyond the log end before producers resume",
            status.lost_volumes.join(" and ")
        ),
    }
}
