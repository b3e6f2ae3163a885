//! Faults of group members and of their connections.

use clap::ValueEnum;
use headwater_core::ids::PartitionIdx;

use super::{GroupEvent, MemberRef};
use crate::cluster::simulation::Simulation;
use crate::rng::Rng;

/// Long enough for every member to expire.
const OUTAGE_MS: u64 = 18_000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, ValueEnum)]
pub(in crate::cluster) enum GroupFault {
    /// Requests and responses are lost until the member reconnects.
    BrokenConnection,
    SlowRequest,
    MemberCrash,
    MemberRestart,
    MemberPause,
    /// All members crash, which lets the operator edit the group.
    GroupCrash,
    GroupRestart,
    /// All members crash as a new coordinator loads, and the group gets no request for a while.
    GroupOutage,
    /// A coordinator's broker is killed as the start of its log advances.
    CoordinatorCrash,
}

impl GroupFault {
    /// Picks the faults of a run. A fault that is always present hides bugs that only show without
    /// it.
    pub(super) fn draw(rng: &mut Rng) -> Vec<GroupFault> {
        let all = GroupFault::value_variants().iter().copied();
        let chance = |fault| match fault {
            GroupFault::CoordinatorCrash => 300,
            _ => 650,
        };
        all.filter(|fault| rng.per_mille(chance(*fault))).collect()
    }
}

impl Simulation {
    /// Decides whether a fault occurs now, with a chance of `per_mille` if the run has it.
    pub(super) fn has_group_fault(&mut self, fault: GroupFault, per_mille: u64) -> bool {
        let occurs = self.groups.enabled_faults.contains(&fault) && self.rng.per_mille(per_mille);
        if occurs {
            self.check.counts.count_group_fault(fault);
            self.note(format_args!("{fault:?}"));
        }
        occurs
    }

    pub(super) fn inject_member_fault(&mut self) {
        if self.groups.is_calm {
            return;
        }
        let delay_ms = self.rng.within(100, 1_500);
        self.after_group_event(delay_ms, GroupEvent::Fault);
        let group = self.rng.below(self.groups.groups.len() as u64) as usize;
        let is_down = self.now_ms < self.groups.groups[group].outage_until_ms;
        let Some(member) = self.any_group_member(group).filter(|_| !is_down) else {
            return;
        };
        if self.has_group_fault(GroupFault::MemberCrash, 120) {
            self.stop_member(member, false);
        } else if self.has_group_fault(GroupFault::MemberPause, 150) {
            let until_ms = self.now_ms + self.rng.within(500, 20_000);
            self.groups.consumer_mut(member).paused_until_ms = until_ms;
        } else if self.has_group_fault(GroupFault::MemberRestart, 80) {
            self.stop_member(member, false);
            self.start_member(member);
        } else if self.has_group_fault(GroupFault::GroupCrash, 30) {
            for member in self.groups.members(group) {
                self.stop_member(member, false);
            }
        } else if self.has_group_fault(GroupFault::GroupRestart, 30) {
            for member in self.groups.members(group) {
                self.stop_member(member, false);
                self.start_member(member);
            }
        } else {
            self.start_member(member);
        }
    }

    pub(super) fn inject_group_outage(&mut self, partition: PartitionIdx) {
        for index in 0..self.groups.groups.len() {
            let group = &self.groups.groups[index];
            let has_members = group
                .last_description
                .as_ref()
                .is_some_and(|it| it.summary.member_count > 0);
            if has_members
                && group.partition() == partition
                && self.has_group_fault(GroupFault::GroupOutage, 150)
            {
                self.groups.groups[index].outage_until_ms = self.now_ms + OUTAGE_MS;
                for member in self.groups.members(index) {
                    self.stop_member(member, false);
                }
            }
        }
    }

    /// Stops the faults of members, and leaves each group at least one.
    pub(in crate::cluster) fn end_group_faults(&mut self) {
        self.groups.is_calm = true;
        self.groups.enabled_faults.clear();
        for group in 0..self.groups.groups.len() {
            self.groups.groups[group].outage_until_ms = 0;
            for member in self.groups.members(group) {
                self.groups.consumer_mut(member).paused_until_ms = 0;
            }
            if let Some(member) = self.any_group_member(group) {
                self.start_member(member);
            }
            // Without it, classic and native members would exclude each other.
            if self.groups.groups[group].is_shared() {
                self.start_member(MemberRef { group, index: 0 });
            }
        }
    }
}
