//! What a leader needs beside its turns to see how its followers get on.

use std::time::Duration;

use headwater_core::replica::{Fetch, Input, Peer};
use headwater_log::PartitionKey;

use super::Shard;
use crate::limits::{SHARD_TICK_FOLLOWERS, SHARD_TICK_FULL};

impl Shard {
    /// A follower says what it needs and how far it has got. It may have heard of a new leader before that one has, or not
    /// count yet: so this is kept, and said again when the replica is told another role.
    pub(super) fn fetched(&mut self, key: PartitionKey, by: Peer, fetch: Fetch) {
        if let Some(slot) = self.slots.get_mut(&key) {
            slot.reports.retain(|(peer, _)| peer.broker != by.broker);
            slot.reports.push((by, fetch));
            self.push(key, Input::Fetched { by, fetch });
        }
    }

    /// Has every replica look at the time when that is due, and in between those that need it each second.
    pub(super) fn tick(&mut self) {
        let now = self.env.clock.now();
        // On a full disk what is safe in the tier goes at once.
        let interval = match self.env.storage.is_full() {
            true => self.env.retention_interval.min(SHARD_TICK_FULL),
            false => self.env.retention_interval,
        };
        let is_due = |ticked_ms, interval: Duration| {
            now.monotonic_ms.saturating_sub(ticked_ms) >= interval.as_millis() as u64
        };
        let all = is_due(self.ticked_ms, interval);
        if !all && !is_due(self.followers_ticked_ms, SHARD_TICK_FOLLOWERS) {
            return;
        }
        if all {
            self.ticked_ms = now.monotonic_ms;
        }
        self.followers_ticked_ms = now.monotonic_ms;
        let slots = self.slots.iter();
        let slots = slots.filter(|(_, slot)| all || slot.replica.needs_tick());
        let keys: Vec<PartitionKey> = slots.map(|(key, _)| *key).collect();
        for key in keys {
            self.push(key, Input::Tick);
        }
    }
}
