//! Follower fetches and ticks, with which a leader tracks its followers' progress.

use std::time::Duration;

use headwater_core::replica::{Fetch, Input, Peer};
use headwater_log::PartitionKey;

use super::Shard;
use crate::runtime::limits::{SHARD_TICK_FOLLOWERS, SHARD_TICK_FULL};

impl Shard {
    /// Handles a follower's fetch. The fetch is also saved and replayed at the next role change,
    /// because it may have arrived too early: the follower may learn of a new leader before the
    /// leader itself does, or may not be a known replica yet.
    pub(super) fn on_follower_fetch(&mut self, key: PartitionKey, follower: Peer, fetch: Fetch) {
        if let Some(slot) = self.slots.get_mut(&key) {
            slot.last_fetches
                .retain(|(peer, _)| peer.broker != follower.broker);
            slot.last_fetches.push((follower, fetch));
            self.push_input(key, Input::FetchReceived { follower, fetch });
        }
    }

    /// Ticks all replicas once per retention interval, and those that need it once per second.
    pub(super) fn tick(&mut self) {
        let now = self.env.clock.now();
        // On a full disk, drop uploaded segments promptly.
        let interval = if self.env.storage.is_full() {
            self.env.retention_interval.min(SHARD_TICK_FULL)
        } else {
            self.env.retention_interval
        };
        let is_due = |ticked_ms, interval: Duration| {
            now.monotonic_ms.saturating_sub(ticked_ms) >= interval.as_millis() as u64
        };
        let tick_all = is_due(self.last_tick_ms, interval);
        if !tick_all && !is_due(self.last_follower_tick_ms, SHARD_TICK_FOLLOWERS) {
            return;
        }
        if tick_all {
            self.last_tick_ms = now.monotonic_ms;
        }
        self.last_follower_tick_ms = now.monotonic_ms;
        let slots = self
            .slots
            .iter()
            .filter(|(_, slot)| tick_all || slot.replica.needs_tick());
        let keys: Vec<PartitionKey> = slots.map(|(key, _)| *key).collect();
        for key in keys {
            self.push_input(key, Input::Tick);
        }
    }
}
