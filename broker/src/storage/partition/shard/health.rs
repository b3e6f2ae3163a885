//! A shard's part of the broker's self-check.

use headwater_core::monitor::FollowerLags;

use super::Shard;
use crate::storage::partition::message::ShardHealth;

impl Shard {
    pub(super) fn health(&self) -> ShardHealth {
        let now_ms = self.env.clock.now().monotonic_ms;
        let mut followers = FollowerLags::default();
        for slot in self.slots.values() {
            slot.replica.add_lags(now_ms, &mut followers);
        }
        let syncing_for = self
            .is_round_running
            .then(|| self.round_started_at.elapsed());
        ShardHealth {
            followers,
            syncing_for: syncing_for.unwrap_or_default(),
        }
    }
}
