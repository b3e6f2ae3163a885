//! Follows leader changes.

use super::Consumer;
use crate::brokers::leaders;
use crate::error::Error;
use crate::types::Metadata;

impl Consumer {
    /// Updates every partition's leader from `metadata` and restarts the streams.
    pub(super) fn update_leaders(&mut self, metadata: &Metadata) {
        for topic in &metadata.topics {
            let leaders = leaders(&metadata.brokers, topic);
            let cursors = self.cursors.iter_mut();
            for cursor in cursors.filter(|cursor| *cursor.full_name == *topic.name) {
                if let Some(leader) = leaders.get(cursor.partition as usize) {
                    cursor.leader.clone_from(leader);
                }
            }
        }
        self.streams.restart();
    }

    /// Switches a partition to the leader named in a `NOT_LEADER` error.
    pub(super) fn follow_leader_hint(&mut self, error: &Error) {
        if let Some((index, leader)) = self.cursor_named_in(error).zip(error.leader()) {
            let leader = Some(leader.into());
            self.streams.restart_leader(&leader);
            self.cursors[index].leader = leader;
        }
    }

    /// Returns the index of the partition that a broker's error is about.
    pub(super) fn cursor_named_in(&self, error: &Error) -> Option<usize> {
        let details = &error.broker()?.metadata;
        let partition = details.get("partition")?.parse().ok()?;
        self.cursor_index(details.get("topic")?, partition)
    }
}
