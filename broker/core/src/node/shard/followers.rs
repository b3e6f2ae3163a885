//! Follower fetches and ticks, with which a leader tracks its followers' progress.

use headwater_log::PartitionKey;

use super::{Shard, ShardHost};
use crate::limits::{
    DELAYED_FETCH_BYTES_MAX, EARLY_FETCH_MS_MAX, SHARD_TICK_FOLLOWERS_MS, SHARD_TICK_FULL_MS,
};
use crate::monitor::FollowerLags;
use crate::replica::{Fetch, Input, Peer};

/// Whether a follower that has handled these inputs may omit its next fetch until it has synced.
/// One fetch then both reports the records as stored and requests more. A follower that catches up
/// fetches at once, so that the transfer overlaps the sync.
pub(super) fn may_delay_fetch(inputs: &[Input]) -> bool {
    inputs.iter().all(|input| {
        matches!(input, Input::Replicate(records) if records.batch_bytes() <= DELAYED_FETCH_BYTES_MAX)
    }) && !inputs.is_empty()
}

impl<H: ShardHost> Shard<H> {
    /// Handles a follower's fetch. The fetch is also saved and replayed at the next role change,
    /// because it may have arrived too early: the follower may learn of a new leader before the
    /// leader itself does, or may not be a known replica yet.
    pub fn on_follower_fetch(&mut self, key: PartitionKey, follower: Peer, fetch: Fetch) {
        let last_fetches = match self.slots.get_mut(&key) {
            Some(slot) => &mut slot.last_fetches,
            None => {
                let (arrived_ms, last_fetches) = self.early_fetches.entry(key).or_default();
                *arrived_ms = self.host.now().monotonic_ms;
                last_fetches
            }
        };
        last_fetches.retain(|(peer, _)| peer.broker != follower.broker);
        last_fetches.push((follower, fetch));
        self.push_input(key, Input::FetchReceived { follower, fetch });
    }

    pub(super) fn replay_fetches(&mut self, key: PartitionKey) {
        let last_fetches = self.slots.get(&key).map(|slot| slot.last_fetches.clone());
        for (follower, fetch) in last_fetches.unwrap_or_default() {
            self.push_input(key, Input::FetchReceived { follower, fetch });
        }
    }

    /// Returns the lag of the followers of the partitions that this shard leads.
    pub fn follower_lags(&self) -> FollowerLags {
        let now_ms = self.host.now().monotonic_ms;
        let mut lags = FollowerLags::default();
        for slot in self.slots.values() {
            slot.replica.add_lags(now_ms, &mut lags);
        }
        lags
    }

    /// Ticks all replicas once per retention interval, and those that need it once per second.
    pub(super) fn tick(&mut self) {
        let now_ms = self.host.now().monotonic_ms;
        // On a full disk, drop uploaded segments promptly.
        let interval_ms = if self.storage.is_full() {
            self.retention_interval_ms.min(SHARD_TICK_FULL_MS)
        } else {
            self.retention_interval_ms
        };
        let is_due = |ticked_ms, interval_ms| now_ms.saturating_sub(ticked_ms) >= interval_ms;
        let tick_all = is_due(self.last_tick_ms, interval_ms);
        if !tick_all && !is_due(self.last_follower_tick_ms, SHARD_TICK_FOLLOWERS_MS) {
            return;
        }
        if tick_all {
            self.last_tick_ms = now_ms;
            self.early_fetches
                .retain(|_, (arrived_ms, _)| !is_due(*arrived_ms, EARLY_FETCH_MS_MAX));
        }
        self.last_follower_tick_ms = now_ms;
        let context = self.context();
        let slots = self.slots.iter().filter(|(_, slot)| {
            tick_all || slot.replica.needs_tick() || slot.replica.has_due_work(&context)
        });
        let keys: Vec<PartitionKey> = slots.map(|(key, _)| *key).collect();
        for key in keys {
            self.push_input(key, Input::Tick);
        }
    }
}
