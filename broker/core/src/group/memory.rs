//! Admission of requests that make groups use more memory. Stored groups always load, whatever their size.

use super::coordinator::Coordinator;
use super::messages::Rejection;
use crate::limits::GROUPS_TOPIC_PARTITIONS;

/// New groups leave this fraction of the limit free for members and offsets of existing groups.
const RESERVE_DIVISOR: usize = 4;

/// The state of the broker's other coordinators, which share the memory limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct MemoryContext {
    /// Memory used by their groups.
    pub other_bytes: usize,
    /// Offsets from a backup are being committed. They count as stored, so no limit applies.
    pub is_restoring: bool,
}

impl Coordinator {
    /// Estimated memory of this coordinator's groups.
    pub fn memory_bytes(&self) -> usize {
        self.groups.bytes() + self.classic.bytes()
    }

    /// Applies to all later steps.
    pub fn set_memory_context(&mut self, context: MemoryContext) {
        if self.memory.is_restoring {
            self.loaded_bytes = self.memory_bytes();
        }
        self.memory = context;
    }

    /// Admits a new group.
    pub(super) fn check_new_group(&self) -> Result<(), Rejection> {
        self.check_total(self.config.state_bytes_max - self.reserve_bytes())
    }

    /// Admits a new member or offset of an existing group.
    pub(super) fn check_growth(&self) -> Result<(), Rejection> {
        self.check_either(self.config.state_bytes_max, self.guaranteed_bytes())
    }

    /// Admits a classic member that rejoins with larger metadata. The metadata lists the member's partitions, so it grows in
    /// ordinary rebalances, which must not evict the member.
    pub(super) fn check_rejoin(&self) -> Result<(), Rejection> {
        self.check_either(
            self.config.state_bytes_max / 2 * 3,
            self.guaranteed_bytes() / 2 * 3,
        )
    }

    fn reserve_bytes(&self) -> usize {
        self.config.state_bytes_max / RESERVE_DIVISOR
    }

    /// Existing groups may use this much even on a broker that is above its limit, as after a failover or with a lowered
    /// limit. Otherwise their consumers could not restart.
    fn guaranteed_bytes(&self) -> usize {
        self.loaded_bytes + self.reserve_bytes() / GROUPS_TOPIC_PARTITIONS as usize
    }

    fn check_either(&self, total_max: usize, own_max: usize) -> Result<(), Rejection> {
        if self.memory_bytes() < own_max {
            return Ok(());
        }
        self.check_total(total_max)
    }

    fn check_total(&self, bytes_max: usize) -> Result<(), Rejection> {
        let bytes = self.memory_bytes() + self.memory.other_bytes;
        if bytes < bytes_max || self.memory.is_restoring {
            return Ok(());
        }
        Err(Rejection::TooManyGroups { bytes, bytes_max })
    }
}
