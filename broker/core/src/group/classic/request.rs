//! Dispatches the requests of classic members.

use super::group::ClassicGroup;
use super::join::fenced_instance;
use super::messages::{Caller, Request};
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::{self, Rejection};
use crate::names::GroupKey;
use crate::step::Ticket;

impl GroupCoordinator<'_> {
    /// Handles a classic request. Returns `None` if the response must wait for other members.
    pub(in crate::group) fn handle_classic(
        &mut self,
        ticket: Ticket,
        key: &GroupKey,
        mut request: Request,
    ) -> Result<Option<messages::Response>, Rejection> {
        if let Request::Join { join, .. } = &mut request {
            join.client = self.storable_client(std::mem::take(&mut join.client));
        }
        if self.hosts_classic_members(key) {
            let response = self.handle_in_mixed_group(key, request)?;
            return Ok(Some(messages::Response::Classic(response)));
        }
        let response = match request {
            Request::Join { join, new_id } => self.join_classic(key, *join, new_id, ticket),
            Request::Sync(sync) => self.sync_classic(key, *sync, ticket),
            Request::Heartbeat(caller) => self.heartbeat_classic(key, &caller).map(Some),
            Request::Leave(leavers) => self.leave_classic(key, leavers).map(Some),
            Request::Commit { caller, offsets } => {
                self.commit_classic(key, &caller, offsets).map(Some)
            }
        };
        Ok(response?.map(messages::Response::Classic))
    }
}

impl ClassicGroup {
    /// Rejects a caller that is not a member or has the wrong generation.
    pub(super) fn check_caller(&self, key: &GroupKey, caller: &Caller) -> Result<(), Rejection> {
        if let Some(instance) = &caller.instance {
            match self.find_static_member(instance) {
                Some(current) if *current != caller.member => {
                    return Err(fenced_instance(instance, current));
                }
                Some(_) => {}
                None => return Err(Rejection::unknown_member(key, &caller.member)),
            }
        }
        if !self.members.contains_key(&caller.member) {
            return Err(Rejection::unknown_member(key, &caller.member));
        }
        match self.epoch.into() {
            current if current == caller.generation => Ok(()),
            current => Err(Rejection::IllegalGeneration {
                member: caller.member.clone(),
                generation: caller.generation,
                current,
            }),
        }
    }
}
