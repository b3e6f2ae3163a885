//! Limits the rate at which this broker sends records to the new replicas of a reassignment.
//!
//! Only the backlog is throttled: the records that the log held when the copy started. Later
//! records are not, so that a move completes even if its partition grows faster than the limit.

use std::sync::Mutex;

use headwater_log::PartitionKey;

use crate::ids::{BrokerId, TopicId};
use crate::metadata::Image;
use crate::node::lock;

/// Maximum idle time whose unused budget can be spent later as a burst. It covers the delay before
/// a throttled fetch is retried.
const BURST_MS: u64 = 1_000;

/// A rate limit shared by all followers of a broker.
pub struct MoveThrottle {
    bytes_per_second: u64,
    /// Monotonic time, in microseconds, at which sending all bytes so far would have finished at
    /// the configured rate. Nothing more may be sent before it.
    next_send_at_us: Mutex<u64>,
}

impl MoveThrottle {
    /// Creates a throttle with a full budget.
    pub fn new(bytes_per_second: u64) -> MoveThrottle {
        MoveThrottle {
            bytes_per_second: bytes_per_second.max(1),
            next_send_at_us: Mutex::new(0),
        }
    }

    /// Whether the follower is copying for a move and is thus throttled. A partition below its
    /// minimum ISR needs every replica urgently, and is exempt.
    pub(super) fn applies(image: &Image, key: PartitionKey, follower: BrokerId) -> bool {
        image.partition(key).is_some_and(|partition| {
            let is_writable = || {
                let topic = image.topic_by_id(TopicId(key.topic));
                topic.is_some_and(|topic| partition.isr.len() >= topic.min_in_sync() as usize)
            };
            partition.moving_to.contains(&follower)
                && !partition.isr.contains(&follower)
                && is_writable()
        })
    }

    pub(super) fn has_budget(&self, now_ms: u64) -> bool {
        *lock(&self.next_send_at_us) <= now_ms * 1_000
    }

    pub(super) fn charge(&self, bytes: usize, now_ms: u64) {
        let mut paid_until_us = lock(&self.next_send_at_us);
        let from_us = (*paid_until_us).max(now_ms.saturating_sub(BURST_MS) * 1_000);
        *paid_until_us = from_us + bytes as u64 * 1_000_000 / self.bytes_per_second;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sender_that_retries_twice_a_second_gets_the_rate() {
        let throttle = MoveThrottle::new(10_000);
        let mut sent = 0;
        for now_ms in (5_000..=15_000).step_by(500) {
            while throttle.has_budget(now_ms) {
                throttle.charge(1_000, now_ms);
                sent += 1_000;
            }
        }
        assert_eq!(sent, 111_000, "ten seconds, the burst and one message");
    }
}
