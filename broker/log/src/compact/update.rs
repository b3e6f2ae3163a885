//! The messages from a pass to the log's writer.

use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::mpsc::SyncSender;

use headwater_record::Offset;

use super::StoredCompaction;
use crate::segment::Segment;

/// A result of a [`Pass`](super::Pass), for [`Log::install`](crate::Log::install). Dropping it
/// cancels the pass.
pub struct Update {
    pub(super) generation: u64,
    /// The contents of the `compaction` file.
    pub(super) stored: StoredCompaction,
    /// `None` at the end of the pass.
    pub(super) swap: Option<Swap>,
    /// Receives the number of segments that the log has installed so far.
    pub(super) installed: SyncSender<u64>,
}

/// A synced file that replaces the segments in `offsets`.
pub(super) struct Swap {
    pub(super) temporary: PathBuf,
    pub(super) offsets: Range<Offset>,
    pub(super) segment: Segment,
}

impl fmt::Debug for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Update")
            .field("stored", &self.stored)
            .field("swap", &self.swap.as_ref().map(|swap| &swap.offsets))
            .finish_non_exhaustive()
    }
}
