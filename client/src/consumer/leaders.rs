//! Follows leader changes.

use super::Consumer;
use crate::brokers::leaders;
use crate::error::Error;
use crate::types::Metadata;

impl Consumer {
    /// Updates every partition's leader from `metadata` and restarts the streams.
    pub(super) fn follow(&mut self, metadata: &Metadata) {
        for topic in &metadata.topics {
            let leaders = leaders(&metadata.brokers, topic);
            let readings = self.readings.iter_mut();
            for reading in readings.filter(|reading| *reading.full_name == *topic.name) {
                if let Some(leader) = leaders.get(reading.partition as usize) {
                    reading.leader.clone_from(leader);
                }
            }
        }
        self.streams.restart();
    }

    /// Switches a partition to the leader named in a `NOT_LEADER` error.
    pub(super) fn led_elsewhere(&mut self, error: &Error) {
        let named = || {
            let broker = error.broker()?;
            let partition = broker.metadata.get("partition")?.parse().ok()?;
            let index = self.find(broker.metadata.get("topic")?, partition)?;
            Some((index, error.leader()?))
        };
        if let Some((index, leader)) = named() {
            let leader = Some(leader.into());
            self.streams.restart_from(&leader);
            self.readings[index].leader = leader;
        }
    }
}
