//! Accounting of the memory that the coordinators of one broker share. `headwater_core::group` enforces the limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The consumer groups' share.
#[derive(Clone)]
pub struct GroupMemory {
    limit_bytes: usize,
    used_bytes: Arc<AtomicUsize>,
}

impl GroupMemory {
    pub(super) fn new(limit_bytes: u64) -> GroupMemory {
        GroupMemory {
            limit_bytes: usize::try_from(limit_bytes).unwrap_or(usize::MAX / 2),
            used_bytes: Arc::default(),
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

    /// Returns a handle through which one more coordinator reports its memory usage.
    pub fn new_account(&self) -> GroupAccount {
        GroupAccount {
            memory: self.clone(),
            own_bytes: 0,
        }
    }
}

/// One coordinator's usage, counted until this is dropped.
pub struct GroupAccount {
    memory: GroupMemory,
    own_bytes: usize,
}

impl GroupAccount {
    /// Replaces the usage reported before.
    pub fn set(&mut self, bytes: usize) {
        let change = bytes.wrapping_sub(std::mem::replace(&mut self.own_bytes, bytes));
        self.memory.used_bytes.fetch_add(change, Ordering::Relaxed);
    }

    /// Usage of the other coordinators.
    pub fn other_bytes(&self) -> usize {
        self.memory.used_bytes() - self.own_bytes
    }
}

impl Drop for GroupAccount {
    fn drop(&mut self) {
        self.set(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coordinator_counts_until_it_stops() {
        let memory = GroupMemory::new(100);
        let (mut first, mut second) = (memory.new_account(), memory.new_account());
        first.set(70);
        second.set(50);
        first.set(60);
        assert_eq!((first.other_bytes(), second.other_bytes()), (50, 60));
        drop(first);
        assert_eq!(memory.used_bytes(), 50);
    }
}
