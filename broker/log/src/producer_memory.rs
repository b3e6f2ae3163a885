//! The memory that the logs of one broker share for their producer state.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::Log;
use crate::config::Now;
use crate::limits::{
    IDLE_PARTITION_BYTES, PRODUCER_BYTES, PRODUCER_IDLE_MS_MIN, PRODUCERS_ADMITTED_MIN,
    PRODUCERS_RETAINED_MIN,
};

/// The amount of one resource that a tenant uses, and its limit.
#[derive(Clone, Debug)]
pub struct TenantUsage {
    pub tenant: String,
    pub used: usize,
    pub limit: usize,
}

/// Returns the limit of one tenant of a shared pool. See ADR 46.
///
/// A tenant that is alone gets `capacity`. Other tenants lower its limit by three quarters of what
/// they use. So if one tenant has taken its whole limit, the next still gets a quarter of
/// `capacity`. All tenants together stay below four thirds of `capacity`.
pub fn tenant_limit(capacity: usize, used_by_others: usize) -> usize {
    capacity.saturating_sub(used_by_others - used_by_others / 4)
}

#[derive(Debug)]
pub struct ProducerMemory {
    /// The memory limit. It must also cover [`IDLE_PARTITION_BYTES`] for each log.
    limit_bytes: usize,
    used_bytes: AtomicUsize,
    open_logs: AtomicUsize,
    /// The number of logs, including those that are about to open.
    expected_logs: AtomicUsize,
    by_tenant: Mutex<BTreeMap<String, Arc<AtomicUsize>>>,
}

impl ProducerMemory {
    pub fn new(limit_bytes: u64) -> Arc<ProducerMemory> {
        Arc::new(ProducerMemory {
            limit_bytes: usize::try_from(limit_bytes).unwrap_or(usize::MAX),
            used_bytes: AtomicUsize::default(),
            open_logs: AtomicUsize::default(),
            expected_logs: AtomicUsize::default(),
            by_tenant: Mutex::default(),
        })
    }

    /// Announces that `count` more logs are about to open. Without this, the logs that open first
    /// could use up the memory that the later ones need.
    pub fn expect_logs(&self, count: usize) {
        self.expected_logs
            .store(self.open_logs.load(Relaxed) + count, Relaxed);
    }

    pub fn share(self: &Arc<ProducerMemory>, tenant: &str) -> ProducerShare {
        let mut tenants = self.tenants();
        ProducerShare {
            memory: self.clone(),
            tenant_bytes: tenants.entry(tenant.to_owned()).or_default().clone(),
        }
    }

    /// Returns each tenant with its used bytes and its limit. Forgets the tenants without logs.
    pub fn usage(&self) -> Vec<TenantUsage> {
        let mut tenants = self.tenants();
        tenants.retain(|_, bytes| Arc::strong_count(bytes) > 1);
        let used = Vec::from_iter(
            tenants
                .iter()
                .map(|(name, it)| (name.clone(), it.load(Relaxed))),
        );
        drop(tenants);
        used.into_iter()
            .map(|(tenant, used)| TenantUsage {
                tenant,
                used,
                limit: self.limit_of(used),
            })
            .collect()
    }

    fn tenants(&self) -> MutexGuard<'_, BTreeMap<String, Arc<AtomicUsize>>> {
        self.by_tenant
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the total usage above which producers of the largest tenants are evicted. Only
    /// followers can push the usage this high: a leader rejects new producers earlier, but a
    /// follower must store every producer that its leader has accepted. The threshold does not
    /// depend on the number of partitions.
    fn eviction_bytes(&self) -> usize {
        self.limit_bytes.saturating_add(self.limit_bytes / 3)
    }

    fn even_tenant_bytes(&self) -> usize {
        self.limit_bytes / self.tenants().len().max(1)
    }

    fn log_count(&self) -> usize {
        let open = self.open_logs.load(Relaxed);
        open.max(self.expected_logs.load(Relaxed)).max(1)
    }

    fn pool_bytes(&self) -> usize {
        self.limit_bytes
            .saturating_sub(self.log_count() * IDLE_PARTITION_BYTES)
    }

    fn limit_of(&self, tenant_bytes: usize) -> usize {
        let capacity = self.pool_bytes() / 4 * 3;
        let mut others = self.used_bytes.load(Relaxed).saturating_sub(tenant_bytes);
        if others > capacity {
            // Each new partition lowers the capacity, so a tenant can end up using more than the
            // whole capacity. Count each tenant with at most the capacity, so that its excess does
            // not lower the other tenants' limits.
            let tenants = self.tenants();
            let counted = tenants.values().map(|it| it.load(Relaxed).min(capacity));
            others = counted
                .sum::<usize>()
                .saturating_sub(tenant_bytes.min(capacity));
        }
        tenant_limit(capacity, others)
    }

    /// Returns the number of producers that each log may have, even if its tenant has used up its
    /// share of the memory.
    fn guaranteed_producers(&self) -> usize {
        let eighth = self.pool_bytes() / self.log_count() / 8;
        (eighth / PRODUCER_BYTES).max(PRODUCERS_ADMITTED_MIN)
    }
}

/// One tenant's part of a [`ProducerMemory`].
#[derive(Clone, Debug)]
pub struct ProducerShare {
    memory: Arc<ProducerMemory>,
    tenant_bytes: Arc<AtomicUsize>,
}

impl PartialEq for ProducerShare {
    fn eq(&self, other: &ProducerShare) -> bool {
        Arc::ptr_eq(&self.tenant_bytes, &other.tenant_bytes)
    }
}

impl Eq for ProducerShare {}

/// One log's usage, counted until this is dropped.
pub(crate) struct ProducerAccount {
    share: ProducerShare,
    bytes: usize,
    /// The latest append time of the producers that were evicted for lack of memory.
    evicted_append_ms: Option<i64>,
}

impl ProducerAccount {
    pub(crate) fn new(share: ProducerShare) -> ProducerAccount {
        share.memory.open_logs.fetch_add(1, Relaxed);
        ProducerAccount {
            share,
            bytes: 0,
            evicted_append_ms: None,
        }
    }

    fn set(&mut self, bytes: usize) {
        let change = bytes.wrapping_sub(std::mem::replace(&mut self.bytes, bytes));
        if change != 0 {
            self.share.memory.used_bytes.fetch_add(change, Relaxed);
            self.share.tenant_bytes.fetch_add(change, Relaxed);
        }
    }

    fn other_bytes(&self) -> usize {
        self.share.memory.used_bytes.load(Relaxed) - self.bytes
    }
}

impl Drop for ProducerAccount {
    fn drop(&mut self) {
        self.set(0);
        self.share.memory.open_logs.fetch_sub(1, Relaxed);
    }
}

impl Log {
    /// Whether a leader may accept a producer that this log does not know.
    pub(crate) fn has_producer_memory(&self) -> bool {
        self.producer_account.as_ref().is_none_or(|account| {
            let ProducerShare {
                memory,
                tenant_bytes,
            } = &account.share;
            let used = tenant_bytes.load(Relaxed);
            used < memory.limit_of(used) || self.producers.count() < memory.guaranteed_producers()
        })
    }

    /// Whether the producer may have been evicted for lack of memory before it expired. The log
    /// could then not recognise a retry of its batch as a duplicate.
    pub(crate) fn may_have_evicted(&self, producer_id: i64, now: Now) -> bool {
        let evicted = self
            .producer_account
            .as_ref()
            .and_then(|it| it.evicted_append_ms);
        evicted.is_some_and(|it| now.wall_ms.saturating_sub(it) < PRODUCER_IDLE_MS_MIN)
            && self.producers.may_have_forgotten(producer_id)
    }

    pub(crate) fn has_evicted_producers(&self) -> bool {
        let account = self.producer_account.as_ref();
        account.is_some_and(|it| it.evicted_append_ms.is_some())
    }

    /// A log normally keeps a number of its most recent producers, however long they are idle. If
    /// memory is scarce, this returns a smaller number to keep.
    fn retained_when_scarce(&self) -> Option<usize> {
        let account = self.producer_account.as_ref()?;
        let memory = &account.share.memory;
        let is_scarce = account.other_bytes() + self.producers.bytes() > memory.pool_bytes() / 4;
        is_scarce.then(|| (memory.guaranteed_producers() / 2).min(PRODUCERS_RETAINED_MIN))
    }

    /// Frees the state of idle producers. Call it periodically.
    pub fn expire_producers(&mut self, now: Now) {
        let retained = self
            .retained_when_scarce()
            .unwrap_or(PRODUCERS_RETAINED_MIN);
        self.producers.expire(retained, self.end, now.monotonic_ms);
        if let Some(account) = &mut self.producer_account {
            account
                .evicted_append_ms
                .take_if(|it| now.wall_ms.saturating_sub(*it) >= PRODUCER_IDLE_MS_MIN);
        }
        self.account_producers();
    }

    /// Replaying the log also loads producers that had already expired. This evicts them again if
    /// memory is scarce.
    pub(crate) fn expire_loaded_producers(&mut self, now: Now) {
        if let Some(retained) = self.retained_when_scarce() {
            let idle_ms = Some(PRODUCER_IDLE_MS_MIN.unsigned_abs());
            let times = &self.append_times;
            let mut offsets = self.producers.newest_offsets();
            let active =
                offsets.find(|it| !now.is_expired(times.latest_below(it.plus(1)), idle_ms));
            drop(offsets);
            self.producers.evict(retained, active.unwrap_or(self.end));
        }
        self.account_producers();
    }

    /// Reports the size of the producer state, and shrinks it if it is over the limit. Only a
    /// leader can reject a new producer, so the state can grow past the limit on a follower, and
    /// while the log is replayed.
    pub(crate) fn account_producers(&mut self) {
        let Some(account) = &mut self.producer_account else {
            return;
        };
        account.set(self.producers.bytes());
        let memory = &account.share.memory;
        let used = account.share.tenant_bytes.load(Relaxed);
        let limit = memory.limit_of(used);
        // At the tenant's limit, a leader only rejects new producers. Known producers are affected
        // only once the usage is a sixteenth above that limit: the log then forgets their older
        // batches.
        let excess = used.saturating_sub(limit + limit / 16);
        if excess == 0 {
            return;
        }
        self.producers
            .shrink_history_by(excess, memory.guaranteed_producers());
        let free_bytes = memory
            .eviction_bytes()
            .saturating_sub(account.other_bytes());
        if self.producers.bytes() > free_bytes && used > memory.even_tenant_bytes() {
            let even_bytes = (memory.limit_bytes / memory.log_count()).max(IDLE_PARTITION_BYTES);
            let count = self.producers.count();
            self.producers.shrink_to(free_bytes.max(even_bytes));
            if self.producers.count() < count {
                let oldest = self.producers.newest_offsets().next().unwrap_or(self.end);
                account.evicted_append_ms = self.append_times.latest_below(oldest);
            }
        }
        account.set(self.producers.bytes());
    }
}
