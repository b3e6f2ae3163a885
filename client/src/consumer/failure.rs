//! Handles errors of single partitions, so that the other partitions keep being read.

use std::sync::Arc;
use std::time::Instant;

use super::partition::{DamagedRange, PartitionCursor};
use super::{Consumer, OnOutOfRange, start};
use crate::error::{BrokerError, Error};
use crate::limits;

impl Consumer {
    /// Handles invalid data from the broker: temporarily excludes the partition from the
    /// subscription, so that it is fetched again later. Returns `error`.
    pub(super) fn on_unreadable(&mut self, index: usize, error: Error) -> Error {
        self.streams.restart();
        let cursor = &self.cursors[index];
        let (topic, partition) = (Arc::clone(&cursor.full_name), cursor.partition);
        self.exclude(&topic, Some(partition));
        error
    }

    /// Handles a stream error by resetting, stopping or temporarily excluding the affected
    /// partition. Transient errors are swallowed.
    pub(super) async fn on_stream_error(&mut self, error: Error) -> Result<(), Error> {
        if let Error::Broker(broker) = &error {
            if broker.reason == "OFFSET_OUT_OF_RANGE" {
                return self.on_offset_out_of_range().await;
            }
            if broker.reason == "DATA_LOSS"
                && let Some((index, damage)) = self.damaged_range(broker)
            {
                return self.on_data_loss(index, damage);
            }
            if broker.reason == "NOT_LEADER" {
                self.follow_leader_hint(&error);
            } else if let Some(topic) = broker.metadata.get("topic") {
                let partition = broker.metadata.get("partition");
                self.exclude(topic, partition.and_then(|number| number.parse().ok()));
            }
        }
        if !error.is_transient() {
            return Err(error);
        }
        tracing::info!(%error, "the subscription has ended; reconnecting");
        Ok(())
    }

    /// Temporarily excludes a partition, or a whole topic, from the subscription.
    fn exclude(&mut self, topic: &str, partition: Option<u32>) {
        let mut newly_excluded = false;
        for cursor in &mut self.cursors {
            let is_affected = partition.is_none_or(|partition| partition == cursor.partition);
            if *cursor.full_name == *topic && is_affected && cursor.is_subscribed() {
                cursor.is_excluded = true;
                newly_excluded = true;
            }
        }
        if newly_excluded && self.cursors.iter().any(PartitionCursor::is_subscribed) {
            self.streams.skip_backoff();
            self.retry_at = Some(Instant::now() + limits::PARTITION_RETRY_DELAY);
        }
    }

    /// Subscribes to all partitions again, including the excluded ones.
    pub(super) fn retry_excluded(&mut self) {
        self.retry_at = None;
        for cursor in &mut self.cursors {
            cursor.is_excluded = false;
        }
        self.streams.restart();
    }

    /// Handles `OFFSET_OUT_OF_RANGE` by checking every position against its partition's current
    /// bounds.
    async fn on_offset_out_of_range(&mut self) -> Result<(), Error> {
        let same_topic = |a: &PartitionCursor, b: &PartitionCursor| a.full_name == b.full_name;
        for cursors in self.cursors.chunk_by_mut(same_topic) {
            let bounds = start::bounds(&self.admin, cursors).await?;
            for (cursor, (log_start_offset, high_watermark)) in cursors.iter_mut().zip(bounds) {
                let is_in_range = (log_start_offset..=high_watermark).contains(&cursor.position);
                // Skip inactive partitions: a stopped partition's error has already been returned
                // to the caller.
                if is_in_range || !cursor.is_active() {
                    continue;
                }
                let error = cursor.out_of_range(log_start_offset, high_watermark);
                match self.on_out_of_range {
                    OnOutOfRange::Earliest => cursor.position = log_start_offset,
                    OnOutOfRange::Latest => cursor.position = high_watermark,
                    OnOutOfRange::Error => {
                        cursor.stop_error = Some(error.clone());
                        return Err(error);
                    }
                }
                let position = cursor.position;
                tracing::warn!(%error, position, "resetting the position, as configured");
            }
        }
        Ok(())
    }

    fn damaged_range(&self, error: &BrokerError) -> Option<(usize, DamagedRange)> {
        let detail = |name: &str| error.metadata.get(name);
        let partition = detail("partition")?.parse().ok()?;
        let index = self.cursor_index_from_wire(detail("topic")?, partition)?;
        let damage = DamagedRange {
            start_offset: detail("from_offset")?.parse().ok()?,
            end_offset: detail("to_offset")?.parse().ok()?,
            object: detail("object").cloned(),
        };
        Some((index, damage))
    }

    fn on_data_loss(&mut self, index: usize, damage: DamagedRange) -> Result<(), Error> {
        let cursor = &mut self.cursors[index];
        let end = damage.end_offset;
        let error = cursor.data_loss(damage);
        if self.skip_data_loss && end > cursor.position {
            tracing::warn!(%error, "skipping the damaged range, as configured");
            cursor.advance(end);
            return Ok(());
        }
        cursor.stop_error = Some(error.clone());
        Err(error)
    }
}
