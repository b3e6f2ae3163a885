//! Admission of requests that make groups use more memory. Stored groups always load, whatever
//! their size.
//!
//! Each kind of growth stops at its own threshold, so that it leaves memory for the more important
//! kinds: new groups stop first, then new offsets, then new members. The thresholds are fractions of
//! the limit of the group's tenant.

use headwater_log::tenant_limit;

use super::coordinator::GroupCoordinator;
use super::messages::Rejection;
use crate::names::GroupKey;

/// The threshold for new groups, in eighths of the memory limit.
pub(crate) const NEW_GROUP_EIGHTHS: usize = 6;
const NEW_OFFSET_EIGHTHS: usize = 7;
const NEW_MEMBER_EIGHTHS: usize = 8;
/// A classic member's metadata lists its partitions, so it grows in ordinary rebalances, and these
/// must not evict the member.
const REJOIN_EIGHTHS: usize = 12;

impl GroupCoordinator<'_> {
    pub(super) fn admit_group(&self, key: &GroupKey) -> Result<(), Rejection> {
        self.check_tenant(key, NEW_GROUP_EIGHTHS, 0).map(drop)
    }

    pub(super) fn admit_offset(&self, key: &GroupKey) -> Result<(), Rejection> {
        self.free_offset_bytes(key).map(drop)
    }

    /// Returns the memory that is left below the threshold for new offsets. It is never 0.
    pub(super) fn free_offset_bytes(&self, key: &GroupKey) -> Result<usize, Rejection> {
        self.check_existing_group(key, NEW_OFFSET_EIGHTHS)
    }

    pub(super) fn admit_member(&self, key: &GroupKey) -> Result<(), Rejection> {
        self.check_existing_group(key, NEW_MEMBER_EIGHTHS).map(drop)
    }

    /// Admits a classic member that rejoins with larger metadata.
    pub(super) fn admit_rejoin(&self, key: &GroupKey) -> Result<(), Rejection> {
        self.check_existing_group(key, REJOIN_EIGHTHS).map(drop)
    }

    /// Stored groups above the threshold for new groups raise the other thresholds by their excess.
    /// Otherwise the consumers of those groups could not restart.
    fn check_existing_group(&self, key: &GroupKey, eighths: usize) -> Result<usize, Rejection> {
        let threshold = self.config.state_bytes_max / 8 * NEW_GROUP_EIGHTHS;
        self.check_tenant(
            key,
            eighths,
            self.memory.context.stored_bytes.saturating_sub(threshold),
        )
    }

    /// Returns the memory that is left below the threshold.
    fn check_tenant(
        &self,
        key: &GroupKey,
        eighths: usize,
        excess_bytes: usize,
    ) -> Result<usize, Rejection> {
        if self.memory.context.is_restoring {
            return Ok(usize::MAX);
        }
        let threshold = |limit: usize| {
            (limit / 8)
                .saturating_mul(eighths)
                .saturating_add(excess_bytes)
        };
        let capacity = self.config.state_bytes_max;
        let total = self.state.bytes() + self.memory.context.other_bytes;
        if total < threshold(capacity) {
            return Ok(threshold(capacity) - total);
        }
        let tenants = self.memory.tenants.get();
        // A tenant's limit for groups shrinks as other tenants' groups use memory. Other tenants'
        // transactional ids do not lower it, because transactional ids have a separate limit.
        let [other_groups, other_ids] =
            [self.memory.groups, self.memory.transactional_ids].map(|it| {
                it.lock()
                    .bytes_of_others(&tenants, tenants.owner(key.as_str()))
            });
        let bytes = total.saturating_sub(other_groups + other_ids);
        let bytes_max = threshold(tenant_limit(capacity, other_groups));
        if bytes < bytes_max {
            return Ok(bytes_max - bytes);
        }
        Err(Rejection::MemoryLimitExceeded { bytes, bytes_max })
    }
}
