//! The driver's state for a partition that this broker leads.

use headwater_core::ids::{BrokerId, Revision};
use headwater_core::metadata;
use headwater_core::replica::TierView;
use headwater_record::Offset;

use super::ServingState;
use super::untiered::UntieredRecords;
use crate::{Backlog, Head, LogState, Partition};

pub(super) struct PartitionState {
    pub(super) partition: Partition,
    /// Whether a job has completed since the last plan.
    pub(super) is_dirty: bool,
    pub(super) poll_at_ms: u64,
    /// The topic's revision at the last plan.
    pub(super) revision: Revision,
    pub(super) tiering: bool,
    pub(super) backlog: Backlog,
    pub(super) untiered: UntieredRecords,
    pub(super) garbage_objects: u64,
    /// Whether the partition is in the driver's compaction queue.
    pub(super) is_queued: bool,
}

impl PartitionState {
    pub(super) fn new(partition: Partition, revision: Revision) -> PartitionState {
        PartitionState {
            partition,
            is_dirty: true,
            poll_at_ms: 0,
            revision,
            tiering: true,
            backlog: Backlog::default(),
            untiered: UntieredRecords::default(),
            garbage_objects: 0,
            is_queued: false,
        }
    }

    /// Returns whether the metadata names this broker as the partition's leader, under the same
    /// epoch.
    pub(super) fn is_led_by(&self, partition: &metadata::Partition, broker: BrokerId) -> bool {
        let epoch = self.partition.leader_epoch();
        (partition.leader, partition.leader_epoch) == (Some(broker), epoch)
    }

    pub(super) fn is_due(
        &self,
        serving: ServingState,
        head: Option<Head>,
        revision: Revision,
        now_ms: u64,
    ) -> bool {
        let log_start = serving.log_start;
        let uploaded_end = self
            .partition
            .upload_end()
            .unwrap_or(log_start)
            .max(log_start);
        let has_sealed_segments = self.tiering && serving.sealed_end > uploaded_end;
        let has_changed = head != self.partition.head() || revision != self.revision;
        let needs_trim = self.partition.is_trim_due(log_start, now_ms);
        let has_work = self.is_dirty || needs_trim || has_sealed_segments || has_changed;
        now_ms >= self.poll_at_ms || (has_work && !self.is_backing_off(now_ms))
    }

    pub(super) fn is_backing_off(&self, now_ms: u64) -> bool {
        now_ms < self.partition.retry_at_ms()
    }
}

pub(super) fn log_state(view: &TierView) -> LogState {
    LogState {
        log_start: view.log_start,
        local_start: view.local_start,
        high_watermark: view.upload_limit,
        sealed: view.sealed.clone(),
        active_bytes: view.remaining_bytes,
        // A log that was closed without knowing a time reports the lowest value.
        latest_append_ms: view
            .view
            .latest_append_ms(view.end)
            .filter(|ms| *ms > i64::MIN),
    }
}

pub(super) fn backlog(log: &LogState, head: Option<Head>, tiering: bool) -> Backlog {
    if !tiering {
        return Backlog::default();
    }
    let end = head
        .map_or(Offset::ZERO, |head| head.end)
        .max(log.log_start);
    let waiting = log.sealed.iter().filter(|segment| segment.end_offset > end);
    let since_ms = waiting
        .clone()
        .next()
        .and_then(|segment| segment.latest_append_ms);
    let bytes = waiting.clone().map(|segment| segment.size_bytes).sum();
    Backlog {
        bytes,
        segments: waiting.count() as u64,
        since_ms,
        active_bytes: log.active_bytes,
    }
}
