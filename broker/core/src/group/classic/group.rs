//! A classic group with members: who is there, and what it waits for.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::effect::{Assigned, Join, Joined, JoinedMember, Protocol, Synced};
use super::generation::{Generation, Profile, Share};
use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::names::TopicName;
use crate::replica::Ticket;

/// What a group waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(in crate::group) enum Phase {
    /// For its members to join. Times are by the monotonic clock.
    Preparing {
        /// Who is not there then is left behind.
        until_ms: u64,
        /// Of the first meeting, which waits for members that nobody knows yet: it lasts no longer, however many come.
        first_until_ms: Option<u64>,
    },
    /// For the leader to divide the partitions.
    Completing,
    /// For nothing.
    #[default]
    Stable,
}

/// A classic group with members.
#[derive(Debug, Default)]
pub(in crate::group) struct ClassicGroup {
    pub(super) phase: Phase,
    /// The generation that has begun last.
    pub(super) epoch: GroupEpoch,
    pub(super) protocol_type: String,
    /// How that generation divides partitions.
    pub(super) protocol: String,
    pub(super) leader: Option<MemberId>,
    pub(in crate::group) members: BTreeMap<MemberId, Member>,
    /// Ids that were given to members who have not joined with them yet, and until when they may, by the monotonic clock.
    pub(super) named: BTreeMap<MemberId, u64>,
    /// What the coordinator has counted for it.
    pub(super) counted_bytes: usize,
}

/// A member.
#[derive(Debug)]
pub(in crate::group) struct Member {
    pub(super) profile: Profile,
    pub(super) protocols: Vec<Protocol>,
    pub(super) assigned: Assigned,
    /// The join or sync that it waits for.
    pub(super) waiting: Option<Ticket>,
    /// Its client has heard its id.
    pub(super) knows_its_id: bool,
    /// When it gave the last sign of life, by the monotonic clock.
    pub(super) heard_ms: u64,
    /// It goes then, however alive it is, by the monotonic clock: it has not asked for its assignment, or nobody has heard
    /// its id.
    pub(super) tolerated_until_ms: Option<u64>,
}

/// Nobody can join again in less, in milliseconds.
const REBALANCE_TIMEOUT_LEAST_MS: u32 = 1_000;
/// What an id that was given takes in memory.
const NAMED_BYTES: usize = 160;

impl Member {
    pub(super) fn new(join: Join, now_ms: u64) -> Member {
        Member {
            profile: profile(&join),
            protocols: join.protocols,
            assigned: Assigned::default(),
            waiting: None,
            knows_its_id: false,
            heard_ms: now_ms,
            tolerated_until_ms: None,
        }
    }

    /// Takes over what it says now.
    pub(super) fn update(&mut self, join: Join, now_ms: u64) {
        // As in Kafka, a static member stays static if it joins again without its instance id.
        let instance = self.profile.instance.take();
        self.profile = profile(&join);
        self.profile.instance = join.instance.or(instance);
        self.protocols = join.protocols;
        self.heard_ms = now_ms;
    }

    pub(super) fn knows(&self, protocol: &str) -> bool {
        self.protocols.iter().any(|known| known.name == protocol)
    }

    /// What it said for a protocol.
    pub(super) fn metadata(&self, protocol: &str) -> Bytes {
        let mut known = self.protocols.iter();
        let known = known.find(|known| known.name == protocol);
        known.map_or_else(Bytes::new, |known| known.metadata.clone())
    }

    /// When it counts as gone if nothing is heard of it until then. Nobody has heard signs of life before `heard_from_ms`.
    /// Who waits for an answer is there: its connection is.
    pub(super) fn gone_ms(&self, heard_from_ms: u64) -> Option<u64> {
        if self.waiting.is_some() {
            return None;
        }
        let timeout_ms = u64::from(self.profile.session_timeout_ms);
        let silent_ms = self.heard_ms.max(heard_from_ms) + timeout_ms;
        Some(silent_ms.min(self.tolerated_until_ms.unwrap_or(u64::MAX)))
    }

    /// About what it has to say for one protocol, in bytes.
    pub(super) fn metadata_bytes(&self) -> usize {
        let protocols = self.protocols.iter();
        let longest = protocols.map(|known| known.metadata.len()).max();
        self.profile.bytes() + longest.unwrap_or_default()
    }

    /// About what it takes in memory.
    pub(super) fn bytes(&self) -> usize {
        let protocols = self.protocols.iter();
        let protocols = protocols.map(|known| known.name.len() + known.metadata.len());
        self.profile.bytes() + protocols.sum::<usize>() + self.assigned.size()
    }
}

fn profile(join: &Join) -> Profile {
    Profile {
        instance: join.instance.clone(),
        client: join.client.clone().cut(),
        session_timeout_ms: join.session_timeout_ms,
        rebalance_timeout_ms: join.rebalance_timeout_ms,
        subscription: join.subscription.clone(),
    }
}

impl ClassicGroup {
    /// Goes on with what is written. `epoch` is the group's: if it is behind the generation's, a later one has begun, and
    /// nobody knows what became of it.
    pub(in crate::group) fn restored(
        written: &Generation,
        epoch: GroupEpoch,
        now_ms: u64,
    ) -> ClassicGroup {
        let member = |(id, share): (&MemberId, &Share)| {
            let member = Member {
                profile: share.profile.clone(),
                protocols: vec![Protocol {
                    name: written.protocol.clone(),
                    metadata: share.metadata.clone(),
                }],
                assigned: share.assigned.clone(),
                waiting: None,
                knows_its_id: true,
                heard_ms: now_ms,
                tolerated_until_ms: None,
            };
            (id.clone(), member)
        };
        let mut group = ClassicGroup {
            phase: Phase::Stable,
            epoch,
            protocol_type: written.protocol_type.clone(),
            protocol: written.protocol.clone(),
            leader: Some(written.leader.clone()),
            members: written.members.iter().map(member).collect(),
            named: BTreeMap::new(),
            counted_bytes: 0,
        };
        if epoch != written.epoch {
            group.phase = Phase::Preparing {
                until_ms: now_ms + group.rebalance_timeout_ms(),
                first_until_ms: None,
            };
        }
        group
    }

    /// What is to be written of the present generation.
    pub(super) fn generation(&self) -> Generation {
        let share = |(id, member): (&MemberId, &Member)| {
            let share = Share {
                profile: member.profile.clone(),
                metadata: member.metadata(&self.protocol),
                assigned: member.assigned.clone(),
            };
            (id.clone(), share)
        };
        Generation {
            epoch: self.epoch,
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader().clone(),
            members: self.members.iter().map(share).collect(),
        }
    }

    pub(super) fn leader(&self) -> &MemberId {
        self.leader.as_ref().expect("a generation has a leader")
    }

    pub(super) fn leads(&self, id: &MemberId) -> bool {
        self.leader.as_ref() == Some(id)
    }

    /// Nothing is left of it.
    pub(super) fn is_gone(&self) -> bool {
        self.members.is_empty() && self.named.is_empty()
    }

    /// The member with a static name.
    pub(super) fn instance(&self, instance: &InstanceId) -> Option<&MemberId> {
        let named = |member: &Member| member.profile.instance.as_ref() == Some(instance);
        let mut members = self.members.iter();
        members.find(|(_, member)| named(member)).map(|(id, _)| id)
    }

    /// Whether somebody who knows `protocols` has one in common with all members but `except`.
    pub(super) fn has_common(&self, protocols: &[Protocol], except: Option<&MemberId>) -> bool {
        let others = self.members.iter().filter(|(id, _)| Some(*id) != except);
        let mut protocols = protocols.iter();
        protocols.any(|protocol| {
            others
                .clone()
                .all(|(_, member)| member.knows(&protocol.name))
        })
    }

    /// The protocol that most members like best, of those that all know; of several the first by name.
    pub(super) fn elected_protocol(&self) -> String {
        let Some(first) = self.members.values().next() else {
            return String::new();
        };
        let names = first.protocols.iter().map(|protocol| &protocol.name);
        let common = names.filter(|name| self.members.values().all(|member| member.knows(name)));
        let common: BTreeSet<_> = common.collect();
        let mut votes: BTreeMap<&String, usize> = BTreeMap::new();
        for member in self.members.values() {
            let mut names = member.protocols.iter().map(|protocol| &protocol.name);
            if let Some(best) = names.find(|name| common.contains(name)) {
                *votes.entry(best).or_default() += 1;
            }
        }
        let most = votes.into_iter().rev().max_by_key(|(_, count)| *count);
        let (name, _) = most.expect("who joins has a protocol in common with all");
        name.clone()
    }

    /// Lets a member lead that is there: the same as before, if it is. `false` if nobody is there.
    pub(super) fn elect_leader(&mut self) -> bool {
        let members = self.members.iter();
        let mut there = members.filter(|(_, member)| member.waiting.is_some());
        let again = there.clone().find(|(id, _)| self.leads(id));
        let elected = again.or_else(|| there.next()).map(|(id, _)| id.clone());
        self.leader = elected;
        self.leader.is_some()
    }

    /// How long members are waited for: as long as the slowest may take, and a moment at least.
    pub(super) fn rebalance_timeout_ms(&self) -> u64 {
        let members = self.members.values();
        let timeouts = members.map(|member| member.profile.rebalance_timeout_ms);
        timeouts
            .max()
            .unwrap_or_default()
            .max(REBALANCE_TIMEOUT_LEAST_MS)
            .into()
    }

    /// About what its members but `except` have to say for one protocol, in bytes.
    pub(super) fn metadata_bytes(&self, except: Option<&MemberId>) -> usize {
        let members = self.members.iter().filter(|(id, _)| Some(*id) != except);
        members.map(|(_, member)| member.metadata_bytes()).sum()
    }

    /// When something may next have to be done because time passes.
    pub(in crate::group) fn due_ms(&self, heard_from_ms: u64) -> u64 {
        let members = self.members.values();
        let gone = members.filter_map(|member| member.gone_ms(heard_from_ms));
        let phase = match self.phase {
            Phase::Preparing { until_ms, .. } => Some(until_ms),
            Phase::Completing | Phase::Stable => None,
        };
        let due = gone.chain(self.named.values().copied()).chain(phase);
        due.min().unwrap_or(u64::MAX)
    }

    /// What a member is told that is in the present generation.
    pub(super) fn joined(&self, id: &MemberId) -> Joined {
        Joined {
            member: id.clone(),
            generation: self.epoch.into(),
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader().clone(),
            skip_assignment: false,
            members: match self.leads(id) {
                true => self.joined_members(),
                false => Vec::new(),
            },
        }
    }

    fn joined_members(&self) -> Vec<JoinedMember> {
        let members = self.members.iter().map(|(id, member)| JoinedMember {
            id: id.clone(),
            instance: member.profile.instance.clone(),
            metadata: member.metadata(&self.protocol),
        });
        members.collect()
    }

    /// What a member is told that has its assignment.
    pub(super) fn synced(&self, assigned: &Assigned) -> Synced {
        Synced {
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            assignment: assigned.bytes.clone(),
        }
    }

    /// The topics that its members subscribe to.
    pub(in crate::group) fn subscribed(&self) -> BTreeSet<&TopicName> {
        let members = self.members.values();
        members
            .flat_map(|member| member.profile.subscription.topics())
            .collect()
    }

    /// About what it takes in memory.
    pub(super) fn bytes(&self) -> usize {
        let members = self.members.values().map(Member::bytes).sum::<usize>();
        members + self.named.len() * NAMED_BYTES
    }
}
