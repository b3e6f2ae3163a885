//! Safeguards for partitions in which new records can take the offsets of lost ones.
//!
//! From feature level 14, a loss leaves a gap (ADR 62), and most partitions need none of this code.
//! Offsets are still used again in three cases:
//!
//! - below level 14;
//! - in a topic that is being mirrored, which gets the same records again;
//! - in the groups topic, whose offsets no client holds.
//!
//! A restore and a quorum recovery also drop the leader epochs that the metadata has recorded. Until
//! a leader records them again, logs are compared as they are below level 14.

mod ranking;
mod reader_epochs;
mod tier;

pub(crate) use self::ranking::{LogEnds, lacks_committed};
pub(crate) use self::reader_epochs::divergence;
pub use self::reader_epochs::{RecentEpochs, recent_epochs};
pub use self::tier::UncleanElection;
pub(crate) use self::tier::has_open_transaction_below;

/// Whether a clean election could undo a deletion of records that the metadata has not recorded.
///
/// Only the ISR learns of such a deletion. While the ISR is below its minimum size, a replica that
/// has left it can still be elected, and would bring the deleted records back.
pub(crate) fn may_undo_deletion(isr_size: usize, min_in_sync: usize) -> bool {
    isr_size < min_in_sync
}
