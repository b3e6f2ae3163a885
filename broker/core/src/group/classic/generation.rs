//! The persisted state of a generation. It is written as one record, so a replay never sees part of
//! it.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::PartitionKey;

use super::messages::MemberAssignment;
use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::group::state::Client;
use crate::group::subscription::Subscription;

/// A generation whose partitions are assigned.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Generation {
    pub(in crate::group) epoch: GroupEpoch,
    pub(in crate::group) protocol_type: String,
    pub(in crate::group) protocol: String,
    pub(in crate::group) leader: MemberId,
    pub(in crate::group) members: BTreeMap<MemberId, GenerationMember>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::group) struct GenerationMember {
    pub(in crate::group) info: MemberInfo,
    /// The member's metadata for the generation's protocol.
    pub(in crate::group) metadata: Bytes,
    pub(in crate::group) assignment: MemberAssignment,
}

/// The properties of a member that do not depend on the selected assignment protocol.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::group) struct MemberInfo {
    pub(in crate::group) instance: Option<InstanceId>,
    pub(in crate::group) client: Client,
    pub(in crate::group) session_timeout_ms: u32,
    pub(in crate::group) rebalance_timeout_ms: u32,
    pub(in crate::group) subscription: Subscription,
}

/// Upper bound on a member's memory use, excluding its strings and byte buffers.
const MEMBER_BYTES: usize = 512;

impl Generation {
    /// Approximate memory use. The encoded form is smaller.
    pub(in crate::group) fn bytes(&self) -> usize {
        let members = self.members.values().map(|member_state| {
            member_state.info.bytes() + member_state.metadata.len() + member_state.assignment.size()
        });
        self.protocol_type.len() + self.protocol.len() + members.sum::<usize>()
    }
}

impl MemberInfo {
    /// Approximate memory use of a member, excluding its metadata and assignment.
    pub(super) fn bytes(&self) -> usize {
        let instance = self.instance.as_ref();
        let instance = instance.map_or(0, |instance| instance.as_str().len());
        let strings = instance + self.client.bytes();
        MEMBER_BYTES + strings + self.subscription.bytes()
    }
}

impl MemberAssignment {
    /// Size of the opaque bytes plus the decoded partitions.
    pub(super) fn size(&self) -> usize {
        self.bytes.len() + self.partitions.len() * size_of::<PartitionKey>()
    }
}
