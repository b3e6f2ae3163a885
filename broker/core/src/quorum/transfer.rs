//! Leadership transfer (section 3.10 of the Raft thesis): the leader stops accepting commands,
//! waits until a voter has its whole log, and sends that voter TimeoutNow.

use super::election::Campaign;
use super::message::Body;
use super::{Context, Quorum, Role};
use crate::ids::BrokerId;
use crate::limits::QUORUM_TRANSFER_MS;
use crate::metadata::SAFETY_LEVEL;

/// A transfer in progress.
#[derive(Clone, Debug)]
pub(super) struct Transfer {
    target: BrokerId,
    pub(super) started_at_ms: u64,
    timeout_now_sent: bool,
}

impl Quorum {
    /// Prepares for shutdown. From the next step on, the broker transfers leadership away if it is
    /// the leader, and rejects transfers to itself. Returns whether it is the leader and a
    /// successor is available.
    pub fn resign(&mut self, context: &Context) -> bool {
        self.is_resigning = true;
        self.successor(context).is_some()
    }

    /// Returns the responsive voter with the longest log. Skips fenced brokers, which may be
    /// shutting down too, and brokers of older versions, which cannot decode [`Body::TimeoutNow`].
    fn successor(&self, context: &Context) -> Option<BrokerId> {
        let Role::Leader(leader_state) = &self.role else {
            return None;
        };
        let is_eligible = |id: &BrokerId| {
            let broker = self.image.broker(*id);
            broker.is_some_and(|it| !it.fenced && it.feature_level_max >= SAFETY_LEVEL)
                && *id != self.id
                && self.is_responsive(context, *id)
        };
        let failed_target = leader_state.failed_transfer.map(|(to, _)| to);
        let match_index = |id| {
            leader_state
                .followers
                .get(&id)
                .map(|follower| follower.match_index)
        };
        self.log
            .voters()
            .current
            .iter()
            .copied()
            .filter(is_eligible)
            .max_by_key(|id| (Some(*id) != failed_target, match_index(*id)))
    }

    /// Starts a transfer or times it out, and returns whether one is in progress. After a transfer
    /// times out, the leader accepts commands for [`QUORUM_TRANSFER_MS`] before it tries again.
    pub(super) fn drive_transfer(&mut self, context: &Context) -> bool {
        let successor = self.successor(context);
        let Role::Leader(leader_state) = &mut self.role else {
            return false;
        };
        let now_ms = context.now_ms;
        let has_elapsed = |since_ms: u64| now_ms.saturating_sub(since_ms) >= QUORUM_TRANSFER_MS;
        if let Some(transfer) = leader_state
            .transfer
            .take_if(|it| has_elapsed(it.started_at_ms))
        {
            leader_state.failed_transfer = Some((transfer.target, now_ms));
        }
        let is_due = leader_state
            .failed_transfer
            .is_none_or(|(_, ms)| has_elapsed(ms));
        if leader_state.transfer.is_none() && is_due {
            leader_state.transfer = successor.map(|to| Transfer {
                target: to,
                started_at_ms: now_ms,
                timeout_now_sent: false,
            });
        }
        leader_state.transfer.is_some()
    }

    pub(super) fn send_timeout_now(&mut self, context: &Context) {
        let Role::Leader(leader_state) = &mut self.role else {
            return;
        };
        let Some(transfer) = leader_state
            .transfer
            .as_mut()
            .filter(|it| !it.timeout_now_sent)
        else {
            return;
        };
        let (to, last) = (transfer.target, self.log.last().index);
        if leader_state
            .followers
            .get(&to)
            .is_some_and(|it| it.match_index == last)
        {
            transfer.timeout_now_sent = true;
            self.send(context, to, self.hard_state.term(), Body::TimeoutNow);
        }
    }

    pub(super) fn receive_timeout_now(&mut self, context: &Context, from: BrokerId, term: u64) {
        let is_current = term == self.hard_state.term() && self.leader == Some(from);
        if is_current && !self.is_resigning && self.log.voters().contains(self.id) {
            self.campaign(context, Campaign::Transfer);
        }
    }
}
