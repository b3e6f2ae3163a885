//! Reads a local segment for upload.

use std::sync::Arc;

use async_trait::async_trait;
use headwater_log::{LogError, LogView, ReadSlice, SegmentContext};
use headwater_record::Offset;
use headwater_tier::SegmentSource;
use headwater_tier::limits::UPLOAD_PIECE_BYTES;

use crate::storage::partition::handle::PartitionHandle;

/// Reads a sealed segment on the blocking thread pool.
pub(super) struct LocalSegment {
    pub(super) handle: Arc<PartitionHandle>,
    pub(super) view: LogView,
    pub(super) base: Offset,
    pub(super) end: Offset,
}

#[async_trait]
impl SegmentSource for LocalSegment {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        let context = self.handle.segment_context(self.base, self.end).await;
        // `None` means that the partition was closed.
        context.unwrap_or(Err(LogError::Failed))
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let (view, end) = (self.view.clone(), self.end);
        let read = move || view.read_sealed(from, end, UPLOAD_PIECE_BYTES);
        tokio::task::spawn_blocking(read)
            .await
            .unwrap_or(Err(LogError::Failed))
    }
}
