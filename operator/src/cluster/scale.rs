//! Executes the decisions of `members.rs`.

use std::collections::VecDeque;

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_proto::internal::v1::{
    JoinClusterRequest, Member, Rebalance, Repair, Replace, ScaleIn, SetRack,
};
use headwater_settings::reason::Reason as BrokerReason;
use kube::ResourceExt as _;

use super::dereference::ObservedState;
use super::members::{self, Step};
use super::slot::Slot;
use super::{Error, build, disk};
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::Context;
use crate::{apply, events};

/// The result of executing the membership steps.
#[derive(Default)]
pub(super) struct ScaleOutcome {
    /// The readiness that describes the last step that was not rejected. That step has either
    /// succeeded, or is waiting for an update of the Cluster's status.
    pub(super) applied: Option<Readiness>,
    /// The readiness that describes the last step that was rejected.
    pub(super) rejected: Option<Readiness>,
    /// The new `status.balancedOver`.
    pub(super) balanced_over: Option<String>,
}

/// Deletes the claims of brokers that have left the cluster. Kubernetes keeps each claim until its
/// pod has stopped.
pub(super) async fn delete_unused_claims(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<(), Error> {
    for slot in members::reclaimable_slots(cluster, observed) {
        delete_claim(context, cluster, slot).await?;
    }
    Ok(())
}

async fn delete_claim(context: &Context, cluster: &Cluster, slot: &Slot) -> Result<(), Error> {
    if let Some(claim) = &slot.claim
        && build::belongs_to_cluster(claim, &cluster.name_any())
        && disk::delete_if_unchanged(context, cluster, claim).await?
    {
        let note = format!(
            "deleted claim {}, which the cluster no longer uses",
            claim.name_any()
        );
        events::normal(context, cluster, "ClaimDeleted", note).await;
    }
    Ok(())
}

/// Executes the steps that are due.
pub(super) async fn scale(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<ScaleOutcome, Error> {
    let mut scaled = ScaleOutcome::default();
    let Some(endpoint) = observed.serving.first() else {
        return Ok(scaled);
    };
    let now = crate::clock::now();
    let mut steps = VecDeque::from(members::plan(cluster, observed, now));
    while let Some(step) = steps.pop_front() {
        let (reason, event, message) = describe_step(&step);
        if step.removes_unrecorded_member(&observed.slots) {
            scaled.applied = Some(Readiness::Reconciling { reason, message });
            continue;
        }
        if let Err(error) = send_step(context, cluster, observed, endpoint, &step).await {
            if matches!(step, Step::Repair(_)) && error.has_reason(BrokerReason::LimitExceeded) {
                steps.extend(members::plan_without_space(cluster, observed, now));
            }
            scaled.rejected = Some(rejection_readiness(&step, &error));
            continue;
        }
        match step {
            Step::Abandon(..) | Step::Repair(_) | Step::Replace { new: None, .. } => {
                events::warning(context, cluster, event, message.clone()).await;
            }
            _ => events::normal(context, cluster, event, message.clone()).await,
        }
        scaled.applied = Some(Readiness::Reconciling { reason, message });
        match step {
            Step::Rebalance(digest) => scaled.balanced_over = Some(digest),
            Step::Abandon(slot, _) => {
                delete_claim(context, cluster, slot).await?;
                let namespace = cluster.namespace().unwrap_or_default();
                let uid = slot
                    .pod
                    .as_ref()
                    .and_then(|pod| pod.uid())
                    .unwrap_or_default();
                apply::ignore_not_found(
                    apply::evict(&context.client, &namespace, &slot.name, &uid).await,
                )?;
            }
            _ => {}
        }
    }
    Ok(scaled)
}

async fn send_step(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    endpoint: &BrokerEndpoint,
    step: &Step<'_>,
) -> Result<(), BrokerError> {
    let replace = |old: &Member, new: Option<&Member>, keep_last_copies| {
        Change::Replace(Replace {
            broker_id: old.broker_id,
            replacement_id: new.map(|new| new.broker_id),
            keep_last_copies,
        })
    };
    let change = match step {
        Step::Join(slot) => return join(context, cluster, observed, endpoint, slot).await,
        Step::Replace { old, new } => replace(old, *new, true),
        // The claim is deleted next, so it must hold no last copy.
        Step::Abandon(_, old) => replace(old, None, false),
        Step::Move { member, .. } => Change::ScaleIn(ScaleIn {
            broker_ids: vec![member.broker_id],
        }),
        Step::ScaleIn(members) => Change::ScaleIn(ScaleIn {
            broker_ids: members.iter().map(|member| member.broker_id).collect(),
        }),
        Step::Repair(members) => Change::Repair(Repair {
            broker_ids: members.iter().map(|member| member.broker_id).collect(),
        }),
        Step::CancelRemoval(member) => Change::Keep(member.broker_id),
        Step::SetRack(member, zone) => Change::SetRack(SetRack {
            broker_id: member.broker_id,
            rack: (*zone).to_owned(),
        }),
        Step::Rebalance(_) | Step::AddReplicas => Change::Rebalance(Rebalance {
            leaders_only: false,
        }),
        Step::ElectPreferredLeaders => Change::Rebalance(Rebalance { leaders_only: true }),
    };
    context.brokers.change_members(endpoint, change).await
}

async fn join(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    endpoint: &BrokerEndpoint,
    slot: &Slot,
) -> Result<(), BrokerError> {
    // Pass the joining broker one member's IP address, which works immediately, and the DNS names
    // of all members, which still work after their pods restart.
    let members = observed.quorum.iter().flat_map(|quorum| &quorum.members);
    let dns_addresses = members.map(|member| build::internal_address(cluster, &member.node_name));
    let request = JoinClusterRequest {
        cluster_id: observed
            .secret
            .as_ref()
            .and_then(|secret| secret.cluster_id.clone())
            .unwrap_or_default(),
        storage_id: slot.storage_id().cloned().unwrap_or_default(),
        members: [endpoint.address.clone()]
            .into_iter()
            .chain(dns_addresses)
            .collect(),
    };
    let joining_endpoint = slot.endpoint.as_ref().expect("its broker has responded");
    context
        .brokers
        .join_cluster(joining_endpoint, request)
        .await
}

/// Returns the condition reason, the event reason and their shared message.
fn describe_step(step: &Step<'_>) -> (Reason, &'static str, String) {
    match step {
        Step::Join(slot) => (
            Reason::Scaling,
            "BrokerJoining",
            format!("pod {} is joining the cluster", slot.name),
        ),
        Step::Replace { old, new: None } => (
            Reason::Replacing,
            "VolumeLost",
            format!(
                "pod {} has another volume; replacing broker {}",
                old.node_name, old.broker_id
            ),
        ),
        Step::Replace {
            old,
            new: Some(new),
        } => (
            Reason::Replacing,
            "BrokerReplacing",
            format!(
                "broker {} is taking over the replicas of broker {}",
                new.broker_id, old.broker_id
            ),
        ),
        Step::Abandon(slot, old) => (
            Reason::Replacing,
            "NodeLost",
            format!(
                "the volume of pod {} was bound to a deleted node; deleting its claim and \
                 replacing broker {}",
                slot.name, old.broker_id
            ),
        ),
        Step::Repair(members) => {
            let pods: Vec<&str> = members.iter().map(|member| &*member.node_name).collect();
            (
                Reason::Replicating,
                "Repairing",
                format!(
                    "copying the partitions of {} to other brokers; no volume is deleted",
                    pods.join(", ")
                ),
            )
        }
        Step::ScaleIn(members) => {
            let pods: Vec<&str> = members.iter().map(|member| &*member.node_name).collect();
            (
                Reason::Scaling,
                "ScalingIn",
                format!("moving partitions off {}", pods.join(", ")),
            )
        }
        Step::Move {
            member,
            changes_class,
        } => (
            Reason::Replacing,
            if *changes_class {
                "ChangingStorageClass"
            } else {
                "MovingBroker"
            },
            format!(
                "moving partitions off pod {}, which then gets a new volume",
                member.node_name
            ),
        ),
        Step::AddReplicas => (
            Reason::Replicating,
            "AddingReplicas",
            "copying the restored topics to the other brokers".to_owned(),
        ),
        Step::CancelRemoval(member) => (
            Reason::Scaling,
            "ScaleInCancelled",
            format!("pod {} stays in the cluster", member.node_name),
        ),
        Step::SetRack(member, zone) => (
            Reason::Applying,
            "RackSet",
            format!("pod {} is in rack {zone}", member.node_name),
        ),
        Step::Rebalance(_) => (
            Reason::Replicating,
            "Rebalancing",
            "rebalancing partitions across the brokers".to_owned(),
        ),
        Step::ElectPreferredLeaders => (
            Reason::Replicating,
            "LeadersElected",
            "elected the preferred leaders".to_owned(),
        ),
    }
}

fn rejection_readiness(step: &Step<'_>, error: &BrokerError) -> Readiness {
    match (step, error) {
        (Step::ScaleIn(_) | Step::Move { .. }, BrokerError::Rejected { .. }) => {
            Readiness::Stalled {
                reason: Reason::ScaleInRefused,
                message: format!(
                    "{error}. All brokers keep running; lower spec.replicationFactor of these Topics, or raise spec.replicas"
                ),
            }
        }
        (Step::Repair(_), _) if error.has_reason(BrokerReason::LimitExceeded) => {
            Readiness::Reconciling {
                reason: Reason::Replicating,
                message: format!(
                    "the repair cannot start: {error} (spec.replicas, spec.storage.size)"
                ),
            }
        }
        // Older brokers do not keep last copies, and reject the replacement.
        (Step::Replace { old, new }, _) if error.has_reason(BrokerReason::LastCopy) => {
            let command = format!("`headwater broker replace {} --accept-loss`", old.broker_id);
            let remedy = match new {
                None => format!(
                    "Restore the volume of claim {}, or run {command}",
                    build::claim_name(&old.node_name)
                ),
                Some(_) => format!(
                    "The new broker has joined; run {command} again to assign these partitions \
                     to it"
                ),
            };
            Readiness::Stalled {
                reason: Reason::StorageLost,
                message: format!(
                    "pod {} has lost its volume: {error}. {remedy}",
                    old.node_name
                ),
            }
        }
        _ => Readiness::error(error),
    }
}
