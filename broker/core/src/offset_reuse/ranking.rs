//! Compares logs for an unclean election when the metadata has no leader epochs to compare them with.
//!
//! The longest log may then end with uncommitted records, at offsets where a shorter log has
//! committed ones. So a log must first have the last record that any replica knows to be committed.

use headwater_log::LogView;
use headwater_record::Offset;

use crate::metadata::LogEnd;

/// The end of a log and of its committed part, each with the leader epoch of its last record.
pub(crate) struct LogEnds {
    pub(crate) end: LogEnd,
    /// The first offset of the leader epoch in `end`.
    pub(crate) epoch_start: Offset,
    /// `None` if the replica knows of no committed record.
    pub(crate) committed: Option<LogEnd>,
}

impl LogEnds {
    pub(crate) fn of(view: &LogView, commit_mark: Offset) -> LogEnds {
        let epoch_before =
            |end: Offset| view.epoch_entry_at(Offset::new(end.get().checked_sub(1)?));
        let last = epoch_before(view.end());
        let committed = commit_mark.min(view.end());
        LogEnds {
            end: LogEnd {
                leader_epoch: last.map(|(epoch, _)| epoch).or(view.last_epoch()),
                offset: view.end(),
            },
            epoch_start: last.map_or(view.end(), |(_, start)| start),
            committed: epoch_before(committed).map(|(epoch, _)| LogEnd {
                leader_epoch: Some(epoch),
                offset: committed,
            }),
        }
    }
}

/// Whether a log lacks the committed record that ends at `committed`. The log ends at `end`, and
/// its last leader epoch starts at `epoch_start`.
pub(crate) fn lacks_committed(end: LogEnd, epoch_start: Offset, committed: LogEnd) -> bool {
    let has_later_record_there =
        end.leader_epoch > committed.leader_epoch && epoch_start < committed.offset;
    end.offset < committed.offset || has_later_record_there
}
