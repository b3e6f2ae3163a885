//! Session, rebalance and retention timeouts. Each group has one timer, so a step visits only the
//! groups that are due.

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::coordinator::GroupCoordinator;
use super::key::MemberId;
use super::limits::EXPIRY_CHECK_MS;
use super::state::{Change, Group, GroupKind, Member};
use crate::names::GroupKey;

impl GroupCoordinator<'_> {
    /// Fires all timers that are due. While the disk is full, no records can be written, so the
    /// timers are left to fire in a later step.
    pub(crate) fn fire_due_timers(&mut self) {
        if self.context.storage_full {
            return;
        }
        let now_ms = self.context.now.monotonic_ms;
        while let Some((due_ms, key)) = self.state.timers.first().cloned()
            && due_ms <= now_ms
        {
            self.on_timer(&key);
            self.check_abandoned_topics(&key);
            self.schedule_timer(&key);
        }
    }

    /// Sets a group's timer to its next deadline.
    pub(super) fn schedule_timer(&mut self, key: &GroupKey) {
        self.cancel_timer(key);
        let classic = self
            .state
            .classic
            .get(key)
            .map(|group| group.next_deadline_ms(self.state.sessions_start_ms));
        // A queue never expires, even without members: it may have unfinished records, and gRPC
        // workers are not members.
        let has_deadline = |it: &&Group| it.kind != GroupKind::Queue || it.empty_since_ms.is_none();
        let Some(group) = self.state.groups.get(key).filter(has_deadline) else {
            return;
        };
        let mut due_ms = classic.unwrap_or_else(|| self.next_deadline_ms(group));
        if group.empty_since_ms.is_none() {
            due_ms = due_ms.min(group.topic_check_ms);
        }
        self.state.timers.insert((due_ms, key.clone()));
        if let Some(group) = self.state.groups.get_mut(key) {
            group.timer_deadline_ms = Some(due_ms);
        }
    }

    fn cancel_timer(&mut self, key: &GroupKey) {
        let group = self.state.groups.get_mut(key);
        if let Some(due_ms) = group.and_then(|group| group.timer_deadline_ms.take()) {
            self.state.timers.remove(&(due_ms, key.clone()));
        }
    }

    /// Deletes a group with its timer and classic state.
    pub(super) fn remove_group(&mut self, key: &GroupKey) {
        self.cancel_timer(key);
        self.state.classic.remove(key);
        self.write(key, Change::GroupDeleted);
        let pending: Vec<_> = self.state.pending.partitions(key).collect();
        self.cancel_pending(key, pending.into_iter().map(|it| (it, Offset::MAX)));
    }

    /// Schedules the timers of all groups, and restarts the rebalance timeout of each member that
    /// has not yet released its revoked partitions.
    pub(super) fn schedule_all_timers(&mut self) {
        if planted::substitute(Bug::GroupTimersForgotten, false, true) {
            return;
        }
        let keys: Vec<_> = self
            .state
            .groups
            .after(None)
            .map(|(key, _)| key.clone())
            .collect();
        for key in keys {
            let group = self
                .state
                .groups
                .get_mut(&key)
                .expect("the key was just listed");
            for member in group.members.values_mut() {
                let revoking = member.membership.revoking().next().is_some();
                member.revoking_since_ms = revoking.then_some(self.state.sessions_start_ms);
            }
            self.schedule_timer(&key);
        }
    }

    /// Returns a group's next deadline. Once the group's timer has been handled, the result is
    /// always in the future.
    fn next_deadline_ms(&self, group: &Group) -> u64 {
        let Some(since_ms) = group.empty_since_ms else {
            let members = group
                .members
                .values()
                .map(|member| self.expires_at_ms(member));
            return members.min().unwrap_or_default();
        };
        let left_ms = self.retention_left_ms(since_ms);
        self.context.now.monotonic_ms
            + left_ms.clamp(*EXPIRY_CHECK_MS.start(), *EXPIRY_CHECK_MS.end())
    }

    /// Returns when a member expires unless it sends a heartbeat or releases its revoked
    /// partitions.
    fn expires_at_ms(&self, member: &Member) -> u64 {
        let session_end_ms = member.last_heartbeat_ms.max(self.state.sessions_start_ms)
            + u64::from(member.membership.session_timeout_ms);
        match member.revoking_since_ms {
            None => session_end_ms,
            Some(since_ms) => {
                let timeout_ms = u64::from(member.membership.rebalance_timeout_ms);
                session_end_ms.min(since_ms.max(self.state.sessions_start_ms) + timeout_ms)
            }
        }
    }

    fn retention_left_ms(&self, since_ms: i64) -> u64 {
        let retention_ms = self.config.offsets_retention_ms;
        let wall_ms = self.context.now.wall_ms;
        let delay_ms = self.context.clock_repair.delay_ms(retention_ms, wall_ms);
        let elapsed_ms = u64::try_from(wall_ms.saturating_sub(since_ms)).unwrap_or_default();
        retention_ms.saturating_sub(elapsed_ms.saturating_sub(delay_ms))
    }

    fn on_timer(&mut self, key: &GroupKey) {
        if self.state.classic.get(key).is_some() {
            return self.expire_classic(key);
        }
        let Some(group) = self.state.groups.get(key) else {
            return;
        };
        if let Some(since_ms) = group.empty_since_ms {
            let is_in_use = self.state.pending.partitions(key).next().is_some();
            if self.context.must_redate(since_ms) {
                let now_ms = self.context.now.wall_ms;
                self.write(key, Change::group(group.kind, group.epoch, Some(now_ms)));
            } else if self.retention_left_ms(since_ms) == 0
                && !self.context.wall_clock_suspect
                && !self.state.topology.is_cleanup_paused
                && !is_in_use
            {
                self.remove_group(key);
            }
            return;
        }
        let now_ms = self.context.now.monotonic_ms;
        let expired: Vec<MemberId> = group
            .members
            .iter()
            .filter(|(_, member)| self.expires_at_ms(member) <= now_ms)
            .map(|(id, _)| id.clone())
            .collect();
        let is_empty = group.members.is_empty();
        if is_empty || !expired.is_empty() {
            for id in expired {
                self.write(key, Change::MemberRemoved(id));
            }
            self.rebalance(key);
        }
    }
}
