//! One broker's position in the StatefulSet. Its ordinal is unrelated to the broker's id.

use std::sync::Arc;

use headwater_crds::BrokerStatus;
use headwater_proto::internal::v1::{
    BrokerState, GetBrokerResponse, GetMembersResponse, Member, PlanRecoveryResponse,
};
use k8s_openapi::api::core::v1::{
    ContainerStatus, NodeSelector, PersistentVolumeClaim, Pod, PodCondition,
};

use super::build::BROKER_CONTAINER;
use super::nodes::{Lookup, NodeInfo, Nodes, VolumeInfo};
use super::volume::StrandedVolume;
use super::warnings::Warning;
use crate::brokers::{BrokerEndpoint, BrokerError};

/// A pod name and the objects and state associated with it.
#[derive(Default)]
pub(super) struct Slot {
    /// Name of the pod, which is also the broker's node name.
    pub(super) name: String,
    pub(super) pod: Option<Pod>,
    pub(super) claim: Option<PersistentVolumeClaim>,
    /// The entry in the Cluster's status for the broker on this claim, matched by UID.
    pub(super) last_status: BrokerStatus,
    /// The node on which the pod runs or last ran.
    pub(super) node: Lookup<Arc<NodeInfo>>,
    /// The zone of that node. `None` in a cluster of one broker.
    pub(super) zone: Option<String>,
    /// The volume that is bound to the claim.
    pub(super) volume: Lookup<VolumeInfo>,
    /// All Nodes. The slots of a Cluster share one snapshot.
    pub(super) nodes: Lookup<Arc<Nodes>>,
    /// The state of the volume, if the pod's node was deleted and the pod cannot be scheduled on
    /// another node.
    pub(super) stranded: Option<StrandedVolume>,
    /// The broker's internal listener, if it is running.
    pub(super) endpoint: Option<BrokerEndpoint>,
    /// The broker's self-description, if it responded.
    pub(super) broker: Option<GetBrokerResponse>,
    /// The error, if the broker is running but did not respond.
    pub(super) describe_error: Option<BrokerError>,
    /// The API server's reason for rejecting the pod, if it does not exist.
    pub(super) creation_error: Option<String>,
    /// The latest warning about an unbound claim, or about a pod that has no containers yet.
    pub(super) warning: Option<Warning>,
    /// The broker's response about a recovery, if it was asked. The inner value is `None` if it cannot
    /// be the survivor.
    pub(super) recovery_plan: Option<Option<PlanRecoveryResponse>>,
}

impl Slot {
    /// Returns the pod condition of the given type.
    pub(super) fn condition(&self, kind: &str) -> Option<&PodCondition> {
        let conditions = self.pod.as_ref()?.status.as_ref()?.conditions.as_ref()?;
        conditions.iter().find(|condition| condition.type_ == kind)
    }

    /// Whether the pod's readiness probe succeeds.
    pub(super) fn is_ready(&self) -> bool {
        self.condition("Ready")
            .is_some_and(|ready| ready.status == "True")
    }

    /// Returns the scheduler's condition if the pod cannot be scheduled.
    pub(super) fn unschedulable(&self) -> Option<&PodCondition> {
        self.condition("PodScheduled")
            .filter(|scheduled| scheduled.status == "False")
    }

    pub(super) fn node_name(&self) -> Option<&String> {
        self.pod.as_ref()?.spec.as_ref()?.node_name.as_ref()
    }

    /// Returns `None` if any node can mount the volume, and also if the volume is absent or unknown.
    pub(super) fn volume_affinity(&self) -> Option<&NodeSelector> {
        self.volume.found()?.affinity.as_ref()
    }

    pub(super) fn is_pod_terminating(&self) -> bool {
        self.pod
            .as_ref()
            .is_some_and(|pod| pod.metadata.deletion_timestamp.is_some())
    }

    pub(super) fn is_claim_terminating(&self) -> bool {
        self.claim
            .as_ref()
            .is_some_and(|claim| claim.metadata.deletion_timestamp.is_some())
    }

    /// Returns the status of the broker's container. An injected sidecar may come before it.
    pub(super) fn container(&self) -> Option<&ContainerStatus> {
        let containers = self
            .pod
            .as_ref()?
            .status
            .as_ref()?
            .container_statuses
            .as_ref()?;
        containers.iter().find(|it| it.name == BROKER_CONTAINER)
    }

    /// Whether the slot holds no broker's data: its volume is empty, absent or gone with its node.
    pub(super) fn has_lost_volume(&self) -> bool {
        self.claim.is_none()
            || self.stranded == Some(StrandedVolume::LostWithNode)
            || self
                .broker_if(BrokerState::Unformed)
                .is_some_and(|it| it.disk_empty)
    }

    /// Returns the broker if it responded and is in `state`.
    pub(super) fn broker_if(&self, state: BrokerState) -> Option<&GetBrokerResponse> {
        self.broker
            .as_ref()
            .filter(|broker| broker.state() == state)
    }

    /// Returns the UUID of the volume's data directory, as the broker last reported it.
    pub(super) fn storage_id(&self) -> Option<&String> {
        self.broker
            .as_ref()
            .map(|broker| &broker.storage_id)
            .or(self.last_status.storage_id.as_ref())
    }

    /// Returns the cluster member whose data is on this slot's volume, matched by storage id.
    pub(super) fn member<'a>(&self, quorum: &'a GetMembersResponse) -> Option<&'a Member> {
        let storage = self.storage_id()?;
        quorum
            .members
            .iter()
            .find(|member| member.storage_id == *storage)
    }

    /// Returns the members that match this slot by storage id or name. There are two during a
    /// replacement.
    pub(super) fn members<'a>(
        &self,
        quorum: &'a GetMembersResponse,
    ) -> impl Iterator<Item = &'a Member> {
        quorum.members.iter().filter(|member| {
            member.node_name == self.name || Some(&member.storage_id) == self.storage_id()
        })
    }

    /// Returns whether this is a new pod that cannot be created or scheduled yet. Its broker has
    /// never joined, so the cluster does not depend on it.
    pub(super) fn is_pending_capacity(&self, quorum: &GetMembersResponse) -> bool {
        let is_rejected = self.pod.is_none() && self.creation_error.is_some();
        (is_rejected || self.unschedulable().is_some()) && self.members(quorum).next().is_none()
    }

    /// Returns whether the volume belongs to a broker that has permanently left the cluster.
    pub(super) fn is_retired(&self, quorum: &GetMembersResponse) -> bool {
        self.storage_id()
            .is_some_and(|storage| quorum.retired_storage_ids.contains(storage))
    }
}
