//! Gives the partitions their turns at compaction, and connects their passes to the host.

use std::collections::BTreeMap;

use async_trait::async_trait;
use headwater_core::metadata::{EffectiveConfig, Image, Topic};
use headwater_log::PartitionKey;

use super::{Driver, DriverParts, Measurement};
use crate::compact::{CompactionPolicy, PassHost};
use crate::error::TierError;
use crate::partition::Action;

impl Driver {
    pub(super) fn compaction_policy(
        &self,
        image: &Image,
        topic: &Topic,
        effective: &EffectiveConfig,
    ) -> Option<CompactionPolicy> {
        let settings = &self.parts.settings;
        let (retention_ms, _) = effective.retention_limits();
        Some(CompactionPolicy {
            config: image.compaction_config(topic, &settings.defaults)?,
            segment_bytes: effective.segment_bytes / settings.segment_bytes_divisor,
            merge_window_ms: retention_ms.map(|_| effective.segment_ms),
        })
    }

    /// Returns the partition's next survey or step. Queues a partition that needs the permit.
    pub(super) fn plan_compaction(&mut self, key: PartitionKey) -> Option<Action> {
        let (host, settings) = (&self.parts.host, &self.parts.settings);
        let state = self.partitions.get_mut(&key)?;
        let (now, compactor) = (host.now(), state.partition.compactor());
        let acquire = || host.try_acquire_compaction();
        let action = compactor.plan(now, &mut || host.new_uuid(), &acquire);
        if compactor.wants_permit() && !std::mem::replace(&mut state.is_queued, true) {
            self.compaction_queue.push_back(key);
        }
        if compactor.depends_on_time() {
            let check_at_ms = now.monotonic_ms + settings.compaction_check_interval_ms;
            state.poll_at_ms = state.poll_at_ms.min(check_at_ms);
        }
        action
    }

    /// Lets the partition that has waited longest ask for the permit again.
    pub(super) fn wake_compaction_queue(&mut self) {
        while let Some(key) = self.compaction_queue.pop_front() {
            if let Some(state) = self.partitions.get_mut(&key) {
                state.is_queued = false;
                return self.wake(key);
            }
        }
    }

    /// Ends the passes that cannot continue, and publishes the progress of all partitions.
    pub(super) fn tick_compaction(&mut self) {
        let now = self.parts.host.now();
        let statuses = self.partitions.iter_mut().filter_map(|(key, state)| {
            let compactor = state.partition.compactor();
            compactor.cancel_if_idle(now);
            Some((*key, compactor.status()?))
        });
        let statuses: BTreeMap<_, _> = statuses.collect();
        let dirty_bytes = statuses.values().map(|status| status.dirty_bytes).sum();
        self.parts.host.record(Measurement::DirtyBytes(dirty_bytes));
        self.parts.state.set_compaction(statuses);
        self.wake_compaction_queue();
    }
}

#[async_trait]
impl PassHost for DriverParts {
    fn monotonic_ms(&self) -> u64 {
        self.now_ms()
    }

    async fn sleep(&self, duration_ms: u64) {
        self.host.sleep(duration_ms).await;
    }

    fn background_wait_ms(&self, bytes: u64) -> u64 {
        self.host.background_wait_ms(bytes)
    }

    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        self.host.run_blocking(work).await;
    }

    fn reserve(&self, bytes: u64) -> Result<Box<dyn Send>, TierError> {
        self.host.reserve_for_upload(bytes).ok_or_else(|| {
            self.unavailable(
                "the disk that the tier shares with the log has no free space for a copy of the \
                 segment",
            )
        })
    }
}
