//! Admission of requests that make groups use more memory. Stored groups always load, whatever
//! their size.
//!
//! Each kind of growth stops at its own threshold, so that it leaves memory for the more important
//! kinds: new groups stop first, then new offsets, then new members.

use super::coordinator::Coordinator;
use super::messages::Rejection;

/// The threshold for new groups, in eighths of the memory limit.
const NEW_GROUP_EIGHTHS: usize = 6;
const NEW_OFFSET_EIGHTHS: usize = 7;
const NEW_MEMBER_EIGHTHS: usize = 8;
/// A classic member's metadata lists its partitions, so it grows in ordinary rebalances, and these
/// must not evict the member.
const REJOIN_EIGHTHS: usize = 12;

/// Broker-wide inputs to the memory check. All coordinators on a broker share one memory limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct MemoryContext {
    /// Memory used by the groups of the broker's other coordinators.
    pub other_bytes: usize,
    /// Memory used by all of the broker's groups when it last loaded or restored any. It can exceed
    /// the limit after a failover, an upgrade, or a reduction of the limit.
    pub stored_bytes: usize,
    /// Whether offsets from a backup are being committed. They are treated like groups loaded from
    /// the log, so the limit does not apply.
    pub is_restoring: bool,
}

impl Coordinator {
    /// Estimated memory of this coordinator's groups and transactions.
    pub fn memory_bytes(&self) -> usize {
        self.groups.bytes() + self.classic.bytes() + self.transactions.bytes()
    }

    /// Sets the memory context that all later steps use.
    pub fn set_memory_context(&mut self, context: MemoryContext) {
        self.memory = context;
    }

    pub(super) fn admit_group(&self) -> Result<(), Rejection> {
        self.check_total(self.threshold(NEW_GROUP_EIGHTHS))
    }

    pub(super) fn admit_offset(&self) -> Result<(), Rejection> {
        self.check_existing_group(NEW_OFFSET_EIGHTHS)
    }

    pub(super) fn admit_member(&self) -> Result<(), Rejection> {
        self.check_existing_group(NEW_MEMBER_EIGHTHS)
    }

    /// Admits a classic member that rejoins with larger metadata.
    pub(super) fn admit_rejoin(&self) -> Result<(), Rejection> {
        self.check_existing_group(REJOIN_EIGHTHS)
    }

    /// Stored groups above the threshold for new groups raise the other thresholds by their excess.
    /// Otherwise the consumers of those groups could not restart.
    fn check_existing_group(&self, eighths: usize) -> Result<(), Rejection> {
        let excess_bytes = self
            .memory
            .stored_bytes
            .saturating_sub(self.threshold(NEW_GROUP_EIGHTHS));
        self.check_total(self.threshold(eighths).saturating_add(excess_bytes))
    }

    fn threshold(&self, eighths: usize) -> usize {
        (self.config.state_bytes_max / 8).saturating_mul(eighths)
    }

    fn check_total(&self, bytes_max: usize) -> Result<(), Rejection> {
        let bytes = self.memory_bytes() + self.memory.other_bytes;
        if bytes < bytes_max || self.memory.is_restoring {
            return Ok(());
        }
        Err(Rejection::MemoryLimitExceeded { bytes, bytes_max })
    }
}
