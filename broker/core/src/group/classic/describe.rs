//! Descriptions of classic groups.

use super::group::{ClassicGroup, Phase};
use crate::group::description::{
    ClassicPayloads, ClassicProtocol, GroupState, GroupSummary, MemberDescription,
};

impl ClassicGroup {
    /// Completes `summary` with the state and member count of this classic group. The caller builds
    /// `summary` from the protocol-independent state, which does not include classic members.
    pub(in crate::group) fn summary(&self, summary: GroupSummary) -> GroupSummary {
        let state = match self.phase {
            _ if self.members.is_empty() => return summary,
            Phase::Preparing { .. } => GroupState::Preparing,
            Phase::Completing => GroupState::Completing,
            Phase::Stable => GroupState::Stable,
        };
        GroupSummary {
            state,
            member_count: self.members.len(),
            empty_since_ms: None,
            classic_protocol: Some(ClassicProtocol {
                protocol_type: self.protocol_type.clone(),
                protocol: self.protocol.clone(),
            }),
            ..summary
        }
    }

    pub(in crate::group) fn describe(&self) -> Vec<MemberDescription> {
        self.members
            .iter()
            .map(|(id, member)| MemberDescription {
                id: id.clone(),
                instance: member.info.instance.clone(),
                client: member.info.client.clone(),
                subscription: member.info.subscription.clone(),
                session_timeout_ms: member.info.session_timeout_ms,
                rebalance_timeout_ms: member.info.rebalance_timeout_ms,
                epoch: self.epoch,
                assigned: member.assignment.partitions.clone(),
                revoking: Vec::new(),
                incoming: Vec::new(),
                classic: Some(ClassicPayloads {
                    metadata: member.metadata(&self.protocol),
                    assignment: member.assignment.bytes.clone(),
                }),
            })
            .collect()
    }
}
