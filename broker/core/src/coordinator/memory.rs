//! Counts the memory of a broker's coordinators, which share one limit. [`MemoryContext`] passes
//! the current usage to the code that checks this limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Broker-wide inputs to the memory check. All coordinators on a broker share one memory limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct MemoryContext {
    /// Memory used by the broker's other coordinators.
    pub other_bytes: usize,
    /// How much memory the coordinators have needed for the state that they loaded. Loading ignores
    /// the memory limit, so this value can exceed the limit, for example after a failover or an
    /// upgrade.
    ///
    /// Each time that a coordinator has loaded or restored its state, the value rises to the total
    /// usage of the broker's coordinators. When a coordinator stops, it drops to the remaining
    /// usage, if that is lower.
    pub stored_bytes: usize,
    /// Whether offsets from a backup are being committed. They are treated like state loaded from
    /// the log, so the limit does not apply.
    pub is_restoring: bool,
}

/// The total memory usage of a broker's coordinators. Clones share the same total.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryPool {
    used_bytes: Arc<AtomicUsize>,
    stored_bytes: Arc<AtomicUsize>,
}

impl MemoryPool {
    /// The sum over all coordinators, as of their last steps.
    pub(crate) fn used_bytes(&self) -> usize {
        self.used_bytes.load(Ordering::Relaxed)
    }

    /// Returns a handle through which one more coordinator reports its memory usage. `loaded_bytes`
    /// is the size of the state that it has read from its log.
    pub(crate) fn new_account(&self, loaded_bytes: usize) -> Account {
        let mut account = Account {
            memory: self.clone(),
            own_bytes: 0,
        };
        account.set(loaded_bytes);
        account.count_as_stored();
        account
    }
}

/// One coordinator's usage, counted until this is dropped.
pub(crate) struct Account {
    memory: MemoryPool,
    own_bytes: usize,
}

impl Account {
    /// Replaces the usage reported before.
    pub(crate) fn set(&mut self, bytes: usize) {
        let change = bytes.wrapping_sub(std::mem::replace(&mut self.own_bytes, bytes));
        self.memory.used_bytes.fetch_add(change, Ordering::Relaxed);
    }

    /// Records the current usage of all coordinators as [`MemoryContext::stored_bytes`].
    pub(crate) fn count_as_stored(&self) {
        let memory = &self.memory;
        memory
            .stored_bytes
            .fetch_max(memory.used_bytes(), Ordering::Relaxed);
    }

    /// See [`MemoryContext::stored_bytes`].
    pub(crate) fn stored_bytes(&self) -> usize {
        self.memory.stored_bytes.load(Ordering::Relaxed)
    }

    /// Usage of the other coordinators.
    pub(crate) fn other_bytes(&self) -> usize {
        self.memory.used_bytes() - self.own_bytes
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        self.set(0);
        let memory = &self.memory;
        memory
            .stored_bytes
            .fetch_min(memory.used_bytes(), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coordinator_counts_until_it_stops() {
        let memory = MemoryPool::default();
        let (mut first, mut second) = (memory.new_account(70), memory.new_account(40));
        second.set(50);
        first.set(60);
        assert_eq!(first.stored_bytes(), 110);
        assert_eq!((first.other_bytes(), second.other_bytes()), (50, 60));
        drop(first);
        assert_eq!((memory.used_bytes(), second.stored_bytes()), (50, 50));
    }
}
