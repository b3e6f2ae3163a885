//! The memory that the groups and transactions of one broker share.

use headwater_log::{TenantUsage, tenant_limit};

use crate::coordinator::{MemoryPool, SharedLedger};
use crate::group::NEW_GROUP_EIGHTHS;
use crate::security::TenantCache;
use crate::transaction::limits::MEMORY_DIVISOR;

/// The consumer groups' share.
#[derive(Clone, Debug, Default)]
pub struct GroupMemory {
    limit_bytes: usize,
    pub(super) pool: MemoryPool,
    pub(super) groups: SharedLedger,
    pub(super) transactional_ids: SharedLedger,
    /// The current tenants. The broker updates them.
    pub tenants: TenantCache,
}

impl GroupMemory {
    pub fn new(limit_bytes: u64) -> GroupMemory {
        GroupMemory {
            limit_bytes: usize::try_from(limit_bytes).unwrap_or(usize::MAX / 2),
            ..GroupMemory::default()
        }
    }

    /// Returns each tenant with its used bytes, and the limit for its new groups.
    pub fn group_usage(&self) -> Vec<TenantUsage> {
        let tenants = self.tenants.get();
        let groups = self.groups.lock();
        let ids = self.transactional_ids.lock();
        let usage = |tenant: &str| {
            let own = groups.bytes_of(&tenants, tenant);
            let limit = tenant_limit(self.limit_bytes, groups.total() - own);
            TenantUsage {
                tenant: tenant.to_owned(),
                used: own + ids.bytes_of(&tenants, tenant),
                limit: limit / 8 * NEW_GROUP_EIGHTHS,
            }
        };
        groups.owners(&tenants).into_iter().map(usage).collect()
    }

    /// Like [`GroupMemory::group_usage`], but for transactional ids. `coordinators` is the number
    /// of coordinators whose limits are added up.
    pub fn transaction_usage(&self, coordinators: usize) -> Vec<TenantUsage> {
        let tenants = self.tenants.get();
        let ids = self.transactional_ids.lock();
        let capacity = self.limit_bytes / MEMORY_DIVISOR * 2 * coordinators;
        let usage = |tenant: &str| {
            let own = ids.bytes_of(&tenants, tenant);
            TenantUsage {
                tenant: tenant.to_owned(),
                used: own,
                limit: tenant_limit(capacity, ids.total() - own) / 2,
            }
        };
        ids.owners(&tenants).into_iter().map(usage).collect()
    }

    /// Returns the memory limit. Usage can exceed it, because groups that are already stored are
    /// always loaded.
    pub fn limit_bytes(&self) -> usize {
        self.limit_bytes
    }

    /// The sum over all coordinators, as of their last steps.
    pub fn used_bytes(&self) -> usize {
        self.pool.used_bytes()
    }
}
