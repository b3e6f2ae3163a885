//! Accounting of the memory that the coordinators of one broker share.
//! [`MemoryContext`](super::MemoryContext) passes it to the check of the limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The consumer groups' share.
#[derive(Clone)]
pub struct GroupMemory {
    limit_bytes: usize,
    used_bytes: Arc<AtomicUsize>,
    stored_bytes: Arc<AtomicUsize>,
}

impl GroupMemory {
    pub fn new(limit_bytes: u64) -> GroupMemory {
        GroupMemory {
            limit_bytes: usize::try_from(limit_bytes).unwrap_or(usize::MAX / 2),
            used_bytes: Arc::default(),
            stored_bytes: Arc::default(),
        }
    }

    /// Returns the memory limit. Usage can exceed it, because groups that are already stored are
    /// always loaded.
    pub fn limit_bytes(&self) -> usize {
        self.limit_bytes
    }

    /// The sum over all coordinators, as of their last steps.
    pub fn used_bytes(&self) -> usize {
        self.used_bytes.load(Ordering::Relaxed)
    }

    /// Returns a handle through which one more coordinator reports its memory usage. `loaded_bytes`
    /// is the size of the groups that it has read from its log.
    pub(super) fn new_account(&self, loaded_bytes: usize) -> GroupAccount {
        let mut account = GroupAccount {
            memory: self.clone(),
            own_bytes: 0,
        };
        account.set(loaded_bytes);
        account.count_as_stored();
        account
    }
}

/// One coordinator's usage, counted until this is dropped.
pub(super) struct GroupAccount {
    memory: GroupMemory,
    own_bytes: usize,
}

impl GroupAccount {
    /// Replaces the usage reported before.
    pub(super) fn set(&mut self, bytes: usize) {
        let change = bytes.wrapping_sub(std::mem::replace(&mut self.own_bytes, bytes));
        self.memory.used_bytes.fetch_add(change, Ordering::Relaxed);
    }

    /// Records the current usage of all coordinators as the size of the stored groups.
    pub(super) fn count_as_stored(&self) {
        let memory = &self.memory;
        memory
            .stored_bytes
            .fetch_max(memory.used_bytes(), Ordering::Relaxed);
    }

    /// See [`super::MemoryContext::stored_bytes`].
    pub(super) fn stored_bytes(&self) -> usize {
        self.memory.stored_bytes.load(Ordering::Relaxed)
    }

    /// Usage of the other coordinators.
    pub(super) fn other_bytes(&self) -> usize {
        self.memory.used_bytes() - self.own_bytes
    }
}

impl Drop for GroupAccount {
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
        let memory = GroupMemory::new(100);
        let (mut first, mut second) = (memory.new_account(70), memory.new_account(40));
        second.set(50);
        first.set(60);
        assert_eq!(first.stored_bytes(), 110);
        assert_eq!((first.other_bytes(), second.other_bytes()), (50, 60));
        drop(first);
        assert_eq!((memory.used_bytes(), second.stored_bytes()), (50, 50));
    }
}
