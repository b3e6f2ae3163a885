//! Handles errors of single partitions, so that the other partitions keep being read.

use std::sync::Arc;
use std::time::Instant;

use super::partition::{Damage, Reading};
use super::{Consumer, OnOutOfRange, start};
use crate::error::{BrokerError, Error};
use crate::limits;

impl Consumer {
    /// Handles invalid data from the broker: excludes the partition for now, and fetches it again
    /// later.
    pub(super) fn unreadable(&mut self, index: usize, error: Error) -> Error {
        self.streams.restart();
        let reading = &self.readings[index];
        let (topic, partition) = (Arc::clone(&reading.full_name), reading.partition);
        self.leave_out(&topic, Some(partition));
        error
    }

    /// Handles a stream error by resetting, stopping or temporarily excluding the affected
    /// partition. Transient errors are swallowed.
    pub(super) async fn failed(&mut self, error: Error) -> Result<(), Error> {
        if let Error::Broker(broker) = &error {
            if broker.reason == "OFFSET_OUT_OF_RANGE" {
                return self.out_of_range().await;
            }
            if broker.reason == "DATA_LOSS"
                && let Some((index, damage)) = self.damaged_range(broker)
            {
                return self.data_loss(index, damage);
            }
            if broker.reason == "NOT_LEADER" {
                self.led_elsewhere(&error);
            } else if let Some(topic) = broker.metadata.get("topic") {
                let partition = broker.metadata.get("partition");
                self.leave_out(topic, partition.and_then(|number| number.parse().ok()));
            }
        }
        if !error.is_transient() {
            return Err(error);
        }
        tracing::info!(%error, "the subscription has ended; reconnecting");
        Ok(())
    }

    /// Temporarily excludes a partition, or a whole topic, from the subscription.
    fn leave_out(&mut self, topic: &str, partition: Option<u32>) {
        let mut is_new = false;
        for reading in &mut self.readings {
            let is_meant = partition.is_none_or(|partition| partition == reading.partition);
            if *reading.full_name == *topic && is_meant && reading.is_asked_for() {
                reading.left_out = true;
                is_new = true;
            }
        }
        if is_new && self.readings.iter().any(Reading::is_asked_for) {
            self.streams.skip_pause();
            self.ask_again_at = Some(Instant::now() + limits::PARTITION_PAUSE);
        }
    }

    /// Subscribes to all partitions again, including the excluded ones.
    pub(super) fn ask_again(&mut self) {
        self.ask_again_at = None;
        for reading in &mut self.readings {
            reading.left_out = false;
        }
        self.streams.restart();
    }

    /// Handles `OFFSET_OUT_OF_RANGE` by checking every position against its partition's current
    /// bounds.
    async fn out_of_range(&mut self) -> Result<(), Error> {
        let same_topic = |a: &Reading, b: &Reading| a.full_name == b.full_name;
        for readings in self.readings.chunk_by_mut(same_topic) {
            let bounds = start::bounds(&self.admin, readings).await?;
            for (reading, (log_start_offset, high_watermark)) in readings.iter_mut().zip(bounds) {
                let is_there = (log_start_offset..=high_watermark).contains(&reading.position);
                // A stopped partition has already been reported.
                if is_there || !reading.is_wanted() {
                    continue;
                }
                let error = reading.out_of_range(log_start_offset, high_watermark);
                match self.on_out_of_range {
                    OnOutOfRange::Earliest => reading.position = log_start_offset,
                    OnOutOfRange::Latest => reading.position = high_watermark,
                    OnOutOfRange::Error => {
                        reading.stopped = Some(error.clone());
                        return Err(error);
                    }
                }
                let position = reading.position;
                tracing::warn!(%error, position, "resetting the position, as configured");
            }
        }
        Ok(())
    }

    fn damaged_range(&self, error: &BrokerError) -> Option<(usize, Damage)> {
        let fact = |name: &str| error.metadata.get(name);
        let partition = fact("partition")?.parse().ok()?;
        let index = self.find_wire(fact("topic")?, partition)?;
        let damage = Damage {
            start_offset: fact("from_offset")?.parse().ok()?,
            end_offset: fact("to_offset")?.parse().ok()?,
            object: fact("object").cloned(),
        };
        Some((index, damage))
    }

    fn data_loss(&mut self, index: usize, damage: Damage) -> Result<(), Error> {
        let reading = &mut self.readings[index];
        let end = damage.end_offset;
        let error = reading.data_loss(damage);
        if self.skip_data_loss && end > reading.position {
            tracing::warn!(%error, "skipping the damaged range, as configured");
            reading.advance(end);
            return Ok(());
        }
        reading.stopped = Some(error.clone());
        Err(error)
    }
}
