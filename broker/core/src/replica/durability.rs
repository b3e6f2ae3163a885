//! Durability classes, which define when a batch counts as stored.

use headwater_record::Offset;

use crate::metadata::Durability;

/// A partition's durability class, and any pending change to it.
#[derive(Debug)]
pub(super) struct DurabilityClass {
    current: Durability,
    /// A requested class, and the offset up to which the log must be synced before that class takes
    /// effect.
    pending: Option<(Durability, Offset)>,
}

impl DurabilityClass {
    pub(super) fn new(current: Durability) -> DurabilityClass {
        DurabilityClass {
            current,
            pending: None,
        }
    }

    /// Returns the end of the stored records, for a log that ends at `end` and is synced up to
    /// `synced_end`.
    pub(super) fn stored_end(&self, end: Offset, synced_end: Offset) -> Offset {
        match self.current {
            Durability::Fsync => synced_end,
            Durability::Replicated => end,
        }
    }

    /// Requests a change to the class `to`. The change takes effect once everything written so far
    /// is synced, so that no acknowledged record has a weaker guarantee than its class promised.
    /// Returns whether a sync is needed.
    pub(super) fn change(&mut self, to: Durability, end: Offset, synced_end: Offset) -> bool {
        self.pending = (to != self.current).then_some((to, end));
        self.on_synced(end, synced_end);
        self.pending.is_some()
    }

    /// Applies a pending change if the synced end now allows it.
    pub(super) fn on_synced(&mut self, end: Offset, synced_end: Offset) {
        if let Some((new_class, sync_target)) = self.pending
            // Records truncated since the request need no sync.
            && synced_end >= sync_target.min(end)
        {
            self.current = new_class;
            self.pending = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(offset: u64) -> Offset {
        Offset::new(offset)
    }

    fn stored(class: &DurabilityClass) -> u64 {
        class.stored_end(at(7), at(3)).get()
    }

    #[test]
    fn fsync_counts_the_synced_end_and_replicated_the_written_one() {
        assert_eq!(stored(&DurabilityClass::new(Durability::Fsync)), 3);
        assert_eq!(stored(&DurabilityClass::new(Durability::Replicated)), 7);
    }

    #[test]
    fn a_stricter_class_takes_effect_only_after_a_full_sync() {
        let mut class = DurabilityClass::new(Durability::Replicated);
        assert!(class.change(Durability::Fsync, at(9), at(0)));
        class.on_synced(at(12), at(8));
        assert_eq!(stored(&class), 7);
        class.on_synced(at(12), at(9));
        assert_eq!(stored(&class), 3);
    }

    #[test]
    fn a_reverted_change_has_no_effect() {
        let mut class = DurabilityClass::new(Durability::Replicated);
        assert!(class.change(Durability::Fsync, at(9), at(0)));
        assert!(!class.change(Durability::Replicated, at(9), at(0)));
        class.on_synced(at(9), at(9));
        assert_eq!(stored(&class), 7);
    }

    #[test]
    fn a_change_does_not_wait_for_truncated_records() {
        let mut class = DurabilityClass::new(Durability::Replicated);
        assert!(class.change(Durability::Fsync, at(9), at(0)));
        class.on_synced(at(5), at(5));
        assert_eq!(stored(&class), 3);
    }
}
