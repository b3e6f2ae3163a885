//! The place of one broker in the StatefulSet. Its ordinal says nothing about the broker's id.

use headwater_crds::BrokerStatus;
use headwater_proto::internal::v1::{BrokerState, GetBrokerResponse, GetMembersResponse, Member};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, PodCondition};

use super::volume::Stranded;
use crate::brokers::{BrokerEndpoint, BrokerError};

/// A pod's name, and what exists under it.
#[derive(Default)]
pub(super) struct Slot {
    /// Name of the pod, which is also the broker's node name.
    pub(super) name: String,
    pub(super) pod: Option<Pod>,
    pub(super) claim: Option<PersistentVolumeClaim>,
    /// What the Cluster's status says about the broker on this very claim.
    pub(super) known: BrokerStatus,
    /// The node that the pod runs on, or ran on last.
    pub(super) node: Node,
    /// Set if that node was deleted and the pod finds no other.
    pub(super) stranded: Option<Stranded>,
    /// Where the broker listens for the operator, if it runs.
    pub(super) endpoint: Option<BrokerEndpoint>,
    /// What the broker says of itself, if it answers.
    pub(super) broker: Option<GetBrokerResponse>,
    /// Why it does not, if it runs and does not.
    pub(super) silence: Option<BrokerError>,
}

/// What matters about a node.
#[derive(Default, PartialEq, Eq)]
pub(super) enum Node {
    /// It was not looked up, or has no zone.
    #[default]
    Unknown,
    InZone(String),
    Deleted,
}

impl Slot {
    /// A condition of the pod.
    pub(super) fn condition(&self, kind: &str) -> Option<&PodCondition> {
        let conditions = self.pod.as_ref()?.status.as_ref()?.conditions.as_ref()?;
        conditions.iter().find(|condition| condition.type_ == kind)
    }

    /// Whether the pod's readiness probe succeeds.
    pub(super) fn is_ready(&self) -> bool {
        self.condition("Ready")
            .is_some_and(|ready| ready.status == "True")
    }

    /// What the scheduler says about a pod that it cannot place.
    pub(super) fn unschedulable(&self) -> Option<&PodCondition> {
        self.condition("PodScheduled")
            .filter(|scheduled| scheduled.status == "False")
    }

    pub(super) fn node_name(&self) -> Option<&String> {
        self.pod.as_ref()?.spec.as_ref()?.node_name.as_ref()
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

    /// The broker, if it answers and is in this state.
    pub(super) fn broker_if(&self, state: BrokerState) -> Option<&GetBrokerResponse> {
        self.broker
            .as_ref()
            .filter(|broker| broker.state() == state)
    }

    /// UUID of the data directory on the volume: as the broker says, or said last.
    pub(super) fn storage_id(&self) -> Option<&String> {
        let said = self.broker.as_ref().map(|broker| &broker.storage_id);
        said.or(self.known.storage_id.as_ref())
    }

    /// The member whose data is on the volume.
    pub(super) fn member<'a>(&self, quorum: &'a GetMembersResponse) -> Option<&'a Member> {
        let storage = self.storage_id()?;
        quorum
            .members
            .iter()
            .find(|member| member.storage_id == *storage)
    }

    /// The members that belong here by their data or their name: two while one replaces the other.
    pub(super) fn members<'a>(
        &self,
        quorum: &'a GetMembersResponse,
    ) -> impl Iterator<Item = &'a Member> {
        let members = quorum.members.iter();
        members.filter(|member| {
            member.node_name == self.name || Some(&member.storage_id) == self.storage_id()
        })
    }

    /// Whether this is a new pod that no node has room for. The cluster does not miss it.
    pub(super) fn waits_for_room(&self, quorum: &GetMembersResponse) -> bool {
        self.unschedulable().is_some() && self.members(quorum).next().is_none()
    }

    /// Whether the volume is that of a broker that has left the cluster for good.
    pub(super) fn is_retired(&self, quorum: &GetMembersResponse) -> bool {
        self.storage_id()
            .is_some_and(|storage| quorum.retired_storage_ids.contains(storage))
    }
}
