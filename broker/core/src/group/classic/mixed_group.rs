//! Serves members that use Kafka's classic protocol in a mixed group, which also has members of the
//! newer consumer protocol. A group can thus change its protocol one member at a time.
//!
//! The coordinator assigns the partitions, so no classic member is the leader and none waits for
//! another. A classic member's generation is its join epoch. When its assignment has changed, the
//! response to its heartbeat asks it to rejoin. Its join request then reports the partitions that
//! it still reads.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::group::Phase;
use super::join::{check_protocol_list, check_session_timeout};
use super::messages::{
    CONSUMER_PROTOCOL_TYPE, Caller, JoinRequest, JoinResponse, LeavingMember, Request, Response,
    SyncResponse,
};
use crate::group::coordinator::GroupCoordinator;
use crate::group::key::{GroupEpoch, MemberId};
use crate::group::messages::Rejection;
use crate::group::state::{Change, GroupKind, Member, MemberProtocol, Membership, Ownership};
use crate::names::GroupKey;

/// The member id that join responses name as the group's leader, so that no client computes an
/// assignment. No member can have this id, because member ids end in a UUID.
pub const PLACEHOLDER_LEADER: &str = "(coordinator)";

impl GroupCoordinator<'_> {
    /// Turns a classic group into a mixed group, which accepts members of both Kafka group
    /// protocols. The classic members keep their partitions. Fails unless `checked_epoch` is the
    /// group's current epoch.
    pub(in crate::group) fn convert_classic(
        &mut self,
        key: &GroupKey,
        checked_epoch: Option<GroupEpoch>,
    ) -> Result<(), Rejection> {
        let is_convertible = self.state.classic.get(key).is_some_and(|group| {
            group.protocol_type == CONSUMER_PROTOCOL_TYPE && checked_epoch == Some(self.epoch(key))
        });
        if !is_convertible {
            return Err(Rejection::GroupKindMismatch { group: key.clone() });
        }
        let mut group = self.state.classic.take(key);
        let members = std::mem::take(&mut group.members);
        let (epoch, phase, protocol) = (group.epoch, group.phase, group.protocol.clone());
        self.state.classic.put(key, group);
        self.set_kind(key, GroupKind::Mixed);
        let mut taken = BTreeSet::new();
        for (id, member) in members {
            if let Some(ticket) = member.pending_request {
                let rejection = Rejection::RebalanceInProgress { group: key.clone() };
                self.complete_request(key, ticket, Err(rejection));
            }
            if !member.id_delivered {
                continue;
            }
            let partitions = member.assignment.partitions.into_iter();
            let owned = partitions.filter(|partition| taken.insert(*partition));
            let membership = Membership {
                protocol: MemberProtocol::Classic(protocol.clone()),
                instance: member.info.instance,
                client: member.info.client,
                subscription: member.info.subscription,
                assignor: None,
                session_timeout_ms: member.info.session_timeout_ms,
                rebalance_timeout_ms: member.info.rebalance_timeout_ms,
                join_epoch: epoch,
                epoch,
                owned: owned.map(|it| (it, Ownership::granted(epoch))).collect(),
            };
            self.track_new_topics(key, &membership.subscription);
            self.write(key, Change::Member(id.clone(), membership));
            self.renew(key, &id).known_epoch = (phase == Phase::Stable).then_some(epoch);
        }
        Ok(())
    }

    /// Whether the group is a mixed group with members. Classic requests to such a group are
    /// handled in this module. An empty mixed group does not count, because it becomes classic
    /// again.
    pub(in crate::group) fn hosts_classic_members(&self, key: &GroupKey) -> bool {
        let group = self.state.groups.get(key);
        group.is_some_and(|group| group.kind == GroupKind::Mixed && !group.members.is_empty())
    }

    pub(super) fn handle_in_mixed_group(
        &mut self,
        key: &GroupKey,
        request: Request,
    ) -> Result<Response, Rejection> {
        self.rebalance_if_topology_changed(key);
        match request {
            Request::Join { join, new_id } => self.join_mixed_group(key, *join, new_id),
            Request::Sync(sync) => self.sync_mixed_group(key, &sync.caller),
            Request::Heartbeat(caller) => {
                let member = self.renew_classic_member_session(key, &caller)?;
                let is_current = member.known_epoch == Some(member.membership.epoch);
                if is_current && member.revoking_since_ms.is_none() {
                    Ok(Response::Done)
                } else {
                    Err(Rejection::RebalanceInProgress { group: key.clone() })
                }
            }
            Request::Leave(leaving) => {
                self.check_storage()?;
                let results = leaving.into_iter().map(|it| self.remove_leaving(key, it));
                let results = results.collect();
                self.rebalance(key);
                Ok(Response::Left(results))
            }
            Request::Commit { caller, offsets } => {
                let results = self.commit_mixed(key, &caller, offsets)?;
                Ok(Response::Committed(results))
            }
        }
    }

    fn join_mixed_group(
        &mut self,
        key: &GroupKey,
        join: JoinRequest,
        new_id: MemberId,
    ) -> Result<Response, Rejection> {
        check_session_timeout(join.session_timeout_ms)?;
        check_protocol_list(&join)?;
        self.check_storage()?;
        if join.protocol_type != CONSUMER_PROTOCOL_TYPE {
            return Err(Rejection::GroupKindMismatch { group: key.clone() });
        }
        let mut instance = join.instance;
        let id = match join.member {
            None if join.require_known_member_id && instance.is_none() => {
                return Ok(Response::MemberIdRequired(new_id));
            }
            None => new_id,
            Some(id) => {
                match self.member_mut(key, &id, instance.as_ref()) {
                    Ok(member) if member.membership.is_classic() => {
                        instance = instance.or_else(|| member.membership.instance.clone());
                    }
                    Ok(_) => return Err(Rejection::unknown_member(key, &id)),
                    // The ids that were handed out are not stored.
                    Err(_) if instance.is_none() => {}
                    Err(rejection) => return Err(rejection),
                }
                id
            }
        };
        let preferred = join.protocols.into_iter().next();
        let protocol = preferred.map(|it| it.name).unwrap_or_default();
        let membership = Membership {
            protocol: MemberProtocol::Classic(protocol.clone()),
            instance,
            client: join.client,
            subscription: join.subscription,
            assignor: None,
            session_timeout_ms: join.session_timeout_ms,
            rebalance_timeout_ms: join.rebalance_timeout_ms,
            join_epoch: GroupEpoch::default(),
            epoch: GroupEpoch::default(),
            owned: BTreeMap::new(),
        };
        self.check_join_limits(key, &id, &membership)?;
        let owned: BTreeSet<_> = join.owned.into_iter().collect();
        let join_epoch = self.add_member(key, &id, membership, |it| owned.contains(it));
        Ok(Response::Joined(Box::new(JoinResponse {
            member: id,
            generation: join_epoch.into(),
            protocol_type: join.protocol_type,
            protocol,
            leader: MemberId::new(PLACEHOLDER_LEADER).expect("the id is valid"),
            skip_assignment: false,
            members: Vec::new(),
        })))
    }

    fn sync_mixed_group(&mut self, key: &GroupKey, caller: &Caller) -> Result<Response, Rejection> {
        let member = self.renew_classic_member_session(key, caller)?;
        member.known_epoch = Some(member.membership.epoch);
        let MemberProtocol::Classic(protocol) = &member.membership.protocol else {
            unreachable!("the member is classic");
        };
        Ok(Response::Synced(SyncResponse {
            protocol_type: CONSUMER_PROTOCOL_TYPE.to_owned(),
            protocol: protocol.clone(),
            assignment: Bytes::new(),
            partitions: Some(member.membership.assigned().collect()),
        }))
    }

    /// Validates a classic member and renews its session.
    pub(in crate::group) fn renew_classic_member_session(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
    ) -> Result<&mut Member, Rejection> {
        let member = self.member_mut(key, &caller.member, caller.instance.as_ref())?;
        if !member.membership.is_classic() {
            return Err(Rejection::unknown_member(key, &caller.member));
        }
        let current = member.membership.join_epoch.into();
        if caller.generation != current {
            return Err(Rejection::IllegalGeneration {
                member: caller.member.clone(),
                generation: caller.generation,
                current,
            });
        }
        Ok(self.renew(key, &caller.member))
    }

    /// Administrators also remove the members of other protocols in this way.
    fn remove_leaving(&mut self, key: &GroupKey, leaving: LeavingMember) -> Result<(), Rejection> {
        let id = match leaving {
            LeavingMember::Member { id, instance } => {
                self.member_mut(key, &id, instance.as_ref())?;
                id
            }
            LeavingMember::Instance(instance) => {
                let group = self.state.groups.get(key);
                let holder = group.and_then(|group| group.member_with_instance_id(&instance));
                let group = key.clone();
                let unknown = Rejection::UnknownInstance { group, instance };
                holder.cloned().ok_or(unknown)?
            }
        };
        self.write(key, Change::MemberRemoved(id));
        Ok(())
    }
}
