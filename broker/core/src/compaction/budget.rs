//! The memory and bandwidth of compaction, which the passes over disks and over the tier share.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_log::compact::CompactionLimits;

/// Admits one pass at a time. Clones share the state.
#[derive(Clone, Debug)]
pub struct CompactionBudget {
    limits: CompactionLimits,
    is_taken: Arc<AtomicBool>,
}

/// The right to run a pass, until it is dropped.
#[derive(Debug)]
pub struct CompactionPermit {
    pub limits: CompactionLimits,
    is_taken: Arc<AtomicBool>,
}

impl CompactionBudget {
    pub fn new(limits: CompactionLimits) -> CompactionBudget {
        CompactionBudget {
            limits,
            is_taken: Arc::default(),
        }
    }

    /// Returns `None` while another pass runs.
    pub fn try_acquire(&self) -> Option<CompactionPermit> {
        let was_taken = self.is_taken.swap(true, Ordering::AcqRel);
        (!was_taken).then(|| CompactionPermit {
            limits: self.limits,
            is_taken: Arc::clone(&self.is_taken),
        })
    }
}

impl Drop for CompactionPermit {
    fn drop(&mut self) {
        self.is_taken.store(false, Ordering::Release);
    }
}
