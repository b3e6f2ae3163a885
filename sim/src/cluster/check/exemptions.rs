//! The cases in which a check accepts what it otherwise rejects. Each is counted whenever it decides a
//! check, so that one which hides too much stands out. `sim/README.md` describes them.

use std::cell::RefCell;
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::cluster) enum Exemption {
    AbandonedPartition,
    DamagedReplicaUnread,
    DeletedBeforeDisaster,
    DeletionUndoneByLoss,
    DisturbedCall,
    LostRecordOfQueue,
    LostTransactionMarker,
    LateRequestOfVersion1,
    LostCoordinatorRecord,
    OffsetsReused,
    ProducerStateLost,
    RewoundGroup,
    UnrecordedLoss,
    ValueReplacedByLostRecord,
}

thread_local! {
    /// A run has its own thread, and many checks cannot borrow its counters.
    static APPLIED: RefCell<BTreeMap<Exemption, u64>> = const { RefCell::new(BTreeMap::new()) };
}

impl Exemption {
    /// Returns `condition`, and counts the exemption if it holds. Call it only after the strict check
    /// has failed.
    pub(in crate::cluster) fn applies_if(self, condition: bool) -> bool {
        if condition {
            self.count();
        }
        condition
    }

    pub(in crate::cluster) fn count(self) {
        APPLIED.with_borrow_mut(|applied| *applied.entry(self).or_default() += 1);
    }

    /// Returns and resets the counts of this thread.
    pub(in crate::cluster) fn take_counts() -> BTreeMap<Exemption, u64> {
        APPLIED.take()
    }
}
