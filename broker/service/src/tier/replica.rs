//! Gives the tier's driver access to a local replica and its segments.

use std::ops::Range;
use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::replica::TierView;
use headwater_log::AbortedTransactions;
use headwater_log::{LogError, LogView, PartitionKey, ReadSlice, SegmentContext};
use headwater_record::Offset;
use headwater_tier::driver::{LocalReplica, ServingState};
use headwater_tier::limits::UPLOAD_PIECE_BYTES;
use headwater_tier::{SegmentSource, UploadJob};

use crate::runtime::priority::Priority;
use crate::storage::partition::handle::PartitionHandle;

pub(super) struct TieredReplica {
    pub(super) handle: Arc<PartitionHandle>,
    pub(super) priority: Arc<Priority>,
}

#[boxed]
impl LocalReplica for TieredReplica {
    fn key(&self) -> PartitionKey {
        self.handle.key
    }

    fn serving_state(&self) -> Option<ServingState> {
        let published = self.handle.published()?;
        Some(ServingState {
            leader_epoch: published.serving_epoch?,
            log_start: published.view.log_start(),
            sealed_end: published.sealed_end,
            high_watermark: published.high_watermark,
        })
    }

    async fn tier_view(&self) -> Option<TierView> {
        self.handle.tier_view().await
    }

    fn segment(self: Arc<Self>, view: LogView, job: &UploadJob) -> Box<dyn SegmentSource> {
        Box::new(LocalSegment {
            replica: self,
            view,
            base: job.base_offset,
            end: job.end_offset,
        })
    }

    fn retain(&self, start: Offset) {
        self.handle.retain(start);
    }
}

/// Reads a sealed segment on the blocking thread pool.
struct LocalSegment {
    replica: Arc<TieredReplica>,
    view: LogView,
    base: Offset,
    end: Offset,
}

#[boxed]
impl SegmentSource for LocalSegment {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        let context = self
            .replica
            .handle
            .segment_context(self.base, self.end)
            .await;
        // `None` means that the partition was closed.
        context.unwrap_or(Err(LogError::Failed))
    }

    async fn aborted(&mut self, offsets: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        let view = self.view.clone();
        let aborted = tokio::task::spawn_blocking(move || view.aborted(offsets));
        aborted.await.unwrap_or(Err(LogError::Failed))
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let (view, end) = (self.view.clone(), self.end);
        let read = move || view.read_sealed(from, end, UPLOAD_PIECE_BYTES);
        let slice = tokio::task::spawn_blocking(read).await;
        let slice = slice.unwrap_or(Err(LogError::Failed))?;
        self.replica.priority.pace(slice.bytes.len()).await;
        Ok(slice)
    }
}
