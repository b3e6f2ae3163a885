//! The state of a non-empty classic group: its members and its rebalance phase.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::generation::{Generation, GenerationMember, MemberInfo};
use super::messages::{
    JoinRequest, JoinResponse, JoinedMember, MemberAssignment, Protocol, SyncResponse,
};
use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::names::TopicName;
use crate::step::Ticket;

/// The rebalance phase of a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(in crate::group) enum Phase {
    /// Waiting for members to join. Times are monotonic.
    Preparing {
        /// Deadline of the join phase. Members that have not joined by then are left out.
        deadline_ms: u64,
        /// Upper limit for `deadline_ms`. Set only in the group's initial rebalance, in which each
        /// new member extends `deadline_ms`.
        initial_deadline_ms: Option<u64>,
    },
    /// Waiting for the leader's assignment.
    Completing,
    /// No rebalance is in progress.
    #[default]
    Stable,
}

/// A classic group with members.
#[derive(Debug, Default)]
pub(in crate::group) struct ClassicGroup {
    pub(super) phase: Phase,
    /// Epoch of the latest generation.
    pub(super) epoch: GroupEpoch,
    pub(super) protocol_type: String,
    /// Assignment protocol of the latest generation.
    pub(super) protocol: String,
    pub(super) leader: Option<MemberId>,
    pub(in crate::group) members: BTreeMap<MemberId, Member>,
    /// Ids issued to members that have not yet joined with them, and their monotonic expiry times.
    pub(super) pending_members: BTreeMap<MemberId, u64>,
    /// The size of this group as last added to the memory total of all classic groups.
    pub(super) accounted_bytes: usize,
}

#[derive(Debug)]
pub(in crate::group) struct Member {
    pub(super) info: MemberInfo,
    pub(super) protocols: Vec<Protocol>,
    pub(super) assignment: MemberAssignment,
    /// The member's pending join or sync request.
    pub(super) pending_request: Option<Ticket>,
    /// Whether the member id has been sent to the client.
    pub(super) id_delivered: bool,
    /// Monotonic time of the last heartbeat or other request.
    pub(super) last_heartbeat_ms: u64,
    /// Monotonic time at which the member is removed even if it keeps sending heartbeats. Set while
    /// a member of a new generation has not yet sent its sync request, and when a join is cancelled
    /// before the client has received its member id.
    pub(super) evict_at_ms: Option<u64>,
}

/// Lower bound on the rebalance timeout. No member can rejoin faster.
const REBALANCE_TIMEOUT_MIN_MS: u32 = 1_000;
/// Memory use of a pending member id.
const PENDING_MEMBER_BYTES: usize = 160;

impl Member {
    pub(super) fn new(join: JoinRequest, now_ms: u64) -> Member {
        Member {
            info: member_info(&join),
            protocols: join.protocols,
            assignment: MemberAssignment::default(),
            pending_request: None,
            id_delivered: false,
            last_heartbeat_ms: now_ms,
            evict_at_ms: None,
        }
    }

    /// Updates the member from a new join request.
    pub(super) fn update(&mut self, join: JoinRequest, now_ms: u64) {
        // As in Kafka, a static member stays static if it joins again without its instance id.
        let instance = self.info.instance.take();
        self.info = member_info(&join);
        self.info.instance = join.instance.or(instance);
        self.protocols = join.protocols;
        self.last_heartbeat_ms = now_ms;
    }

    pub(super) fn supports(&self, protocol: &str) -> bool {
        self.protocols
            .iter()
            .any(|supported| supported.name == protocol)
    }

    /// Returns the member's metadata for `protocol`.
    pub(super) fn metadata(&self, protocol: &str) -> Bytes {
        let mut supported = self.protocols.iter();
        let supported = supported.find(|supported| supported.name == protocol);
        supported.map_or_else(Bytes::new, |supported| supported.metadata.clone())
    }

    /// Returns when the member expires unless it sends a heartbeat. The session timeout starts no
    /// earlier than `sessions_start_ms`. A member with a pending request does not expire, because
    /// its connection is alive.
    pub(super) fn expires_at_ms(&self, sessions_start_ms: u64) -> Option<u64> {
        if self.pending_request.is_some() {
            return None;
        }
        let timeout_ms = u64::from(self.info.session_timeout_ms);
        let session_end_ms = self.last_heartbeat_ms.max(sessions_start_ms) + timeout_ms;
        Some(session_end_ms.min(self.evict_at_ms.unwrap_or(u64::MAX)))
    }

    /// Approximate size of the member's properties plus the largest metadata of any of its
    /// protocols.
    pub(super) fn metadata_bytes(&self) -> usize {
        let protocols = self.protocols.iter();
        let longest = protocols.map(|protocol| protocol.metadata.len()).max();
        self.info.bytes() + longest.unwrap_or_default()
    }

    /// Approximate memory use.
    pub(super) fn bytes(&self) -> usize {
        let protocols = self
            .protocols
            .iter()
            .map(|protocol| protocol.name.len() + protocol.metadata.len());
        self.info.bytes() + protocols.sum::<usize>() + self.assignment.size()
    }
}

fn member_info(join: &JoinRequest) -> MemberInfo {
    MemberInfo {
        instance: join.instance.clone(),
        client: join.client.clone(),
        session_timeout_ms: join.session_timeout_ms,
        rebalance_timeout_ms: join.rebalance_timeout_ms,
        subscription: join.subscription.clone(),
    }
}

impl ClassicGroup {
    /// Restores a group from its persisted generation. If the group's `epoch` differs from the
    /// generation's, a later generation had begun and its outcome is unknown, so a rebalance
    /// starts.
    pub(in crate::group) fn restore(
        persisted: &Generation,
        epoch: GroupEpoch,
        now_ms: u64,
    ) -> ClassicGroup {
        let member = |(id, member_state): (&MemberId, &GenerationMember)| {
            let member = Member {
                info: member_state.info.clone(),
                protocols: vec![Protocol {
                    name: persisted.protocol.clone(),
                    metadata: member_state.metadata.clone(),
                }],
                assignment: member_state.assignment.clone(),
                pending_request: None,
                id_delivered: true,
                last_heartbeat_ms: now_ms,
                evict_at_ms: None,
            };
            (id.clone(), member)
        };
        let mut group = ClassicGroup {
            phase: Phase::Stable,
            epoch,
            protocol_type: persisted.protocol_type.clone(),
            protocol: persisted.protocol.clone(),
            leader: Some(persisted.leader.clone()),
            members: persisted.members.iter().map(member).collect(),
            pending_members: BTreeMap::new(),
            accounted_bytes: 0,
        };
        if epoch != persisted.epoch {
            group.phase = Phase::Preparing {
                deadline_ms: now_ms + group.rebalance_timeout_ms(),
                initial_deadline_ms: None,
            };
        }
        group
    }

    /// Returns the current generation in its persistent form.
    pub(super) fn generation(&self) -> Generation {
        let member_state = |(id, member): (&MemberId, &Member)| {
            let member_state = GenerationMember {
                info: member.info.clone(),
                metadata: member.metadata(&self.protocol),
                assignment: member.assignment.clone(),
            };
            (id.clone(), member_state)
        };
        Generation {
            epoch: self.epoch,
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader().clone(),
            members: self.members.iter().map(member_state).collect(),
        }
    }

    pub(super) fn leader(&self) -> &MemberId {
        self.leader.as_ref().expect("a generation has a leader")
    }

    pub(super) fn is_leader(&self, id: &MemberId) -> bool {
        self.leader.as_ref() == Some(id)
    }

    /// Whether the group has neither members nor pending members.
    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty() && self.pending_members.is_empty()
    }

    /// Returns the static member with this instance id.
    pub(super) fn find_static_member(&self, instance: &InstanceId) -> Option<&MemberId> {
        let has_instance = |member: &Member| member.info.instance.as_ref() == Some(instance);
        self.members
            .iter()
            .find(|(_, member)| has_instance(member))
            .map(|(id, _)| id)
    }

    /// Whether one of `protocols` is supported by all members other than `except`.
    pub(super) fn has_common_protocol(
        &self,
        protocols: &[Protocol],
        except: Option<&MemberId>,
    ) -> bool {
        let others = self.members.iter().filter(|(id, _)| Some(*id) != except);
        protocols.iter().any(|protocol| {
            others
                .clone()
                .all(|(_, member)| member.supports(&protocol.name))
        })
    }

    /// Selects the protocol that most members prefer among those that all support. Ties are broken
    /// by name.
    pub(super) fn select_protocol(&self) -> String {
        let Some(first) = self.members.values().next() else {
            return String::new();
        };
        let names = first.protocols.iter().map(|protocol| &protocol.name);
        let common: BTreeSet<_> = names
            .filter(|name| self.members.values().all(|member| member.supports(name)))
            .collect();
        let mut votes: BTreeMap<&String, usize> = BTreeMap::new();
        for member in self.members.values() {
            let mut names = member.protocols.iter().map(|protocol| &protocol.name);
            if let Some(best) = names.find(|name| common.contains(name)) {
                *votes.entry(best).or_default() += 1;
            }
        }
        let winner = votes.into_iter().rev().max_by_key(|(_, count)| *count);
        let (name, _) = winner.expect("members share at least one protocol");
        name.clone()
    }

    /// Elects a leader among the members that have joined, preferring the previous one. Returns
    /// `false` if none has joined.
    pub(super) fn elect_leader(&mut self) -> bool {
        let members = self.members.iter();
        let mut joined = members.filter(|(_, member)| member.pending_request.is_some());
        let previous = joined.clone().find(|(id, _)| self.is_leader(id));
        let elected = previous.or_else(|| joined.next()).map(|(id, _)| id.clone());
        self.leader = elected;
        self.leader.is_some()
    }

    /// Returns the largest rebalance timeout of any member, subject to a lower bound.
    pub(super) fn rebalance_timeout_ms(&self) -> u64 {
        self.members
            .values()
            .map(|member| member.info.rebalance_timeout_ms)
            .max()
            .unwrap_or_default()
            .max(REBALANCE_TIMEOUT_MIN_MS)
            .into()
    }

    /// Approximate metadata size for one protocol, summed over all members other than `except`.
    pub(super) fn metadata_bytes(&self, except: Option<&MemberId>) -> usize {
        self.members
            .iter()
            .filter(|(id, _)| Some(*id) != except)
            .map(|(_, member)| member.metadata_bytes())
            .sum()
    }

    /// Returns the group's earliest deadline.
    pub(in crate::group) fn next_deadline_ms(&self, sessions_start_ms: u64) -> u64 {
        let members = self.members.values();
        let expiries = members.filter_map(|member| member.expires_at_ms(sessions_start_ms));
        let phase = match self.phase {
            Phase::Preparing { deadline_ms, .. } => Some(deadline_ms),
            Phase::Completing | Phase::Stable => None,
        };
        expiries
            .chain(self.pending_members.values().copied())
            .chain(phase)
            .min()
            .unwrap_or(u64::MAX)
    }

    /// Builds the join response for a member of the current generation.
    pub(super) fn join_response(&self, id: &MemberId) -> JoinResponse {
        JoinResponse {
            member: id.clone(),
            generation: self.epoch.into(),
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader().clone(),
            skip_assignment: false,
            members: if self.is_leader(id) {
                self.joined_members()
            } else {
                Vec::new()
            },
        }
    }

    fn joined_members(&self) -> Vec<JoinedMember> {
        self.members
            .iter()
            .map(|(id, member)| JoinedMember {
                id: id.clone(),
                instance: member.info.instance.clone(),
                metadata: member.metadata(&self.protocol),
            })
            .collect()
    }

    /// Builds the sync response for an assignment.
    pub(super) fn sync_response(&self, assigned: &MemberAssignment) -> SyncResponse {
        SyncResponse {
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            assignment: assigned.bytes.clone(),
            partitions: None,
        }
    }

    pub(in crate::group) fn subscribed_topics(&self) -> BTreeSet<&TopicName> {
        self.members
            .values()
            .flat_map(|member| member.info.subscription.topics())
            .collect()
    }

    /// Approximate memory use.
    pub(super) fn bytes(&self) -> usize {
        let members = self.members.values().map(Member::bytes).sum::<usize>();
        members + self.pending_members.len() * PENDING_MEMBER_BYTES
    }
}
