//! The state of a partition that is assigned to a member.

use headwater_proto::v1;

use crate::consumer::PartitionCursor;
use crate::record::Position;

/// An assigned partition.
#[derive(Debug)]
pub(super) struct AssignedPartition {
    /// The application's read position, and the decoder of responses.
    pub(super) cursor: PartitionCursor,
    pub(super) topic_id: String,
    /// The highest end offset (exclusive) of the batches that the application has received.
    pub(super) delivered_end: u64,
    /// All records below this offset were processed.
    pub(super) processed_offset: u64,
    /// The group's committed offset. After the broker has rejected a commit, this is the rejected
    /// offset instead, so that automatic commits do not send it again.
    pub(super) committed_offset: u64,
    /// The group's actual committed offset, while `committed_offset` holds a rejected one.
    offset_before_rejection: Option<u64>,
    /// Set while a start at offset 0 is unconfirmed. An older broker also announces offset 0 if it
    /// could not look up the start. While this is set, the member must neither resume at offset 0
    /// on another stream, nor treat 0 as the group's committed offset.
    pub(super) is_start_in_doubt: bool,
    /// The partition is being reassigned to another member.
    pub(super) is_revoked: bool,
    /// Whether incoming data is discarded. Set while a seek is pending and after a decoding error,
    /// and cleared by the seek response.
    pub(super) is_stopped: bool,
    /// The target of the pending seek. If the stream or the reader is replaced before the seek
    /// completes, the seek is sent again.
    pub(super) seek: Option<Position>,
    /// The seeks on the current stream that have no response yet.
    pub(super) seeks_in_flight: u32,
    /// Set if the partition's leader is not the coordinator's broker, so that its records must be
    /// fetched separately.
    pub(super) remote: Option<RemoteFetch>,
}

/// The state of a partition that is fetched from a remote leader.
#[derive(Debug)]
pub(super) struct RemoteFetch {
    /// Id of the reader's current `Read` command for this partition, or `None` if it is not being
    /// read. Results with any other id are stale and are ignored.
    pub(super) command_id: Option<u64>,
    /// The start position, if the group has no committed offset for the partition. Cleared once it
    /// has been resolved to an offset.
    pub(super) start: Option<Position>,
}

impl AssignedPartition {
    pub(super) fn new(cursor: PartitionCursor, topic_id: String) -> AssignedPartition {
        AssignedPartition {
            delivered_end: cursor.position,
            processed_offset: cursor.position,
            committed_offset: cursor.position,
            offset_before_rejection: None,
            is_start_in_doubt: cursor.position == 0,
            cursor,
            topic_id,
            is_revoked: false,
            is_stopped: false,
            seek: None,
            seeks_in_flight: 0,
            remote: None,
        }
    }

    pub(super) fn on_committed(&mut self, offset: u64) {
        self.committed_offset = offset;
        self.offset_before_rejection = None;
    }

    pub(super) fn on_commit_rejected(&mut self, offset: u64) {
        self.offset_before_rejection
            .get_or_insert(self.committed_offset);
        self.committed_offset = offset;
    }

    pub(super) fn forget_rejected_commit(&mut self) {
        if let Some(offset) = self.offset_before_rejection.take() {
            self.committed_offset = offset;
        }
    }

    /// The read position, or `None` while the start position is not yet resolved to an offset.
    pub(super) fn position(&self) -> Option<u64> {
        let is_resolved = self.remote.as_ref().is_none_or(|it| it.start.is_none());
        is_resolved.then_some(self.cursor.position)
    }

    /// Whether the read position is reliable, so that a new stream or a reader at another broker
    /// may start there.
    pub(super) fn is_resumable(&self) -> bool {
        self.position()
            .is_some_and(|position| position > 0 || !self.is_start_in_doubt)
    }

    /// Moves the read position up to the log start offset. The first batch of a response may begin
    /// with records below that offset, which are deleted.
    pub(super) fn skip_deleted(&mut self, data: &v1::PartitionData) {
        self.skip_to(u64::try_from(data.log_start_offset).unwrap_or_default());
    }

    /// Advances over offsets without records. They count as processed only if all earlier records
    /// do, because the application may still have to mark those.
    pub(super) fn skip_to(&mut self, next_offset: u64) {
        let is_caught_up = self.processed_offset == self.cursor.position;
        self.cursor.advance(next_offset);
        if is_caught_up {
            self.processed_offset = self.cursor.position;
        }
    }
}
