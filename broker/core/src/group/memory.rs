//! Admission of requests that make groups use more memory. Stored groups always load, whatever their size.

use super::coordinator::Coordinator;
use super::messages::Rejection;
use crate::limits::GROUPS_TOPIC_PARTITIONS;

/// A new group is admitted only while `1 / RESERVE_DIVISOR` of the memory limit is free. That part
/// is reserved for new members and offsets of existing groups.
const RESERVE_DIVISOR: usize = 4;

/// Broker-wide inputs to the memory check. All coordinators on a broker share one memory limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct MemoryContext {
    /// Memory used by the groups of the broker's other coordinators.
    pub other_bytes: usize,
    /// Whether offsets from a backup are being committed. They are treated like groups loaded from
    /// the log, so the limit does not apply.
    pub is_restoring: bool,
}

impl Coordinator {
    /// Estimated memory of this coordinator's groups.
    pub fn memory_bytes(&self) -> usize {
        self.groups.bytes() + self.classic.bytes()
    }

    /// Sets the memory context that all later steps use.
    pub fn set_memory_context(&mut self, context: MemoryContext) {
        if self.memory.is_restoring {
            self.loaded_bytes = self.memory_bytes();
        }
        self.memory = context;
    }

    /// Checks that there is enough memory for a new group.
    pub(super) fn check_new_group(&self) -> Result<(), Rejection> {
        self.check_total(self.config.state_bytes_max - self.reserve_bytes())
    }

    /// Checks that there is enough memory for a new member or offset in an existing group.
    pub(super) fn check_growth(&self) -> Result<(), Rejection> {
        self.check_total_unless_guaranteed(self.config.state_bytes_max, self.guaranteed_bytes())
    }

    /// Checks that there is enough memory for a classic member that rejoins with larger metadata.
    /// The limits are 50% higher here: the metadata lists the member's partitions, so it grows in
    /// ordinary rebalances, and these must not evict the member.
    pub(super) fn check_rejoin(&self) -> Result<(), Rejection> {
        self.check_total_unless_guaranteed(
            self.config.state_bytes_max / 2 * 3,
            self.guaranteed_bytes() / 2 * 3,
        )
    }

    fn reserve_bytes(&self) -> usize {
        self.config.state_bytes_max / RESERVE_DIVISOR
    }

    /// Returns the memory that this coordinator's existing groups may use even if the broker is
    /// above its limit, as it can be after a failover or after the limit was lowered. Without this
    /// guarantee, the consumers of those groups could not restart.
    fn guaranteed_bytes(&self) -> usize {
        self.loaded_bytes + self.reserve_bytes() / GROUPS_TOPIC_PARTITIONS as usize
    }

    fn check_total_unless_guaranteed(
        &self,
        total_bytes_max: usize,
        guaranteed_bytes: usize,
    ) -> Result<(), Rejection> {
        if self.memory_bytes() < guaranteed_bytes {
            return Ok(());
        }
        self.check_total(total_bytes_max)
    }

    fn check_total(&self, bytes_max: usize) -> Result<(), Rejection> {
        let bytes = self.memory_bytes() + self.memory.other_bytes;
        if bytes < bytes_max || self.memory.is_restoring {
            return Ok(());
        }
        Err(Rejection::MemoryLimitExceeded { bytes, bytes_max })
    }
}
