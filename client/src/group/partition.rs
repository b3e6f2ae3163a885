//! The state of a partition that is assigned to a member.

use crate::consumer::PartitionCursor;
use crate::record::Position;

/// An assigned partition.
#[derive(Debug)]
pub(super) struct AssignedPartition {
    /// The application's read position, and the decoder of responses.
    pub(super) cursor: PartitionCursor,
    /// All records below this offset were processed.
    pub(super) processed: u64,
    /// The group's committed offset.
    pub(super) committed: u64,
    /// The partition is being reassigned to another member.
    pub(super) is_revoked: bool,
    /// Incoming data is discarded until a seek response arrives.
    pub(super) is_stopped: bool,
    /// Set if the leader is not the coordinator's broker.
    pub(super) remote: Option<RemoteFetch>,
}

/// The state of a partition that is fetched from a remote leader.
#[derive(Debug)]
pub(super) struct RemoteFetch {
    /// Id of the command under which it is being read, or `None` if it is not.
    pub(super) command_id: Option<u64>,
    /// The start position until it is resolved. Set if the group has no committed offset.
    pub(super) start: Option<Position>,
}

impl AssignedPartition {
    pub(super) fn new(cursor: PartitionCursor) -> AssignedPartition {
        AssignedPartition {
            processed: cursor.position,
            committed: cursor.position,
            cursor,
            is_revoked: false,
            is_stopped: false,
            remote: None,
        }
    }
}
