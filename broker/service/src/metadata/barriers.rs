//! Limits the rate of barriers. A barrier is a metadata entry that a broker commits to make sure
//! that its own copy of the metadata is up to date.

use tokio::time::Instant;

use crate::runtime::limits::{SHARED_BARRIER_BURST, SHARED_BARRIER_INTERVAL};

/// Tracks the barriers that this broker has committed. Readers that wait at the same time share one
/// barrier.
#[derive(Default)]
pub(super) struct SharedBarriers {
    last_started_at: Option<Instant>,
    /// The time at which the rate limit again allows [`SHARED_BARRIER_BURST`] barriers in a row.
    refilled_at: Option<Instant>,
}

impl SharedBarriers {
    pub(super) fn has_one_since(&self, requested_at: Instant) -> bool {
        self.last_started_at > Some(requested_at)
    }

    /// Returns `None` if the next barrier may start now.
    pub(super) fn throttled_until(&self, now: Instant) -> Option<Instant> {
        let burst = SHARED_BARRIER_INTERVAL * (SHARED_BARRIER_BURST - 1);
        let start = self.refilled_at?.checked_sub(burst)?;
        (start > now).then_some(start)
    }

    pub(super) fn record(&mut self, started_at: Instant) {
        self.last_started_at = Some(started_at);
        let refilled_at = self.refilled_at.max(Some(started_at));
        self.refilled_at = refilled_at.map(|at| at + SHARED_BARRIER_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_burst_is_followed_by_one_barrier_per_interval() {
        let mut barriers = SharedBarriers::default();
        let mut now = Instant::now();
        for _ in 0..2 {
            for _ in 0..SHARED_BARRIER_BURST {
                assert_eq!(barriers.throttled_until(now), None);
                barriers.record(now);
            }
            for _ in 0..3 {
                let next = now + SHARED_BARRIER_INTERVAL;
                assert_eq!(barriers.throttled_until(now), Some(next));
                now = next;
                barriers.record(now);
            }
            now += SHARED_BARRIER_INTERVAL * SHARED_BARRIER_BURST * 10;
        }
    }

    #[test]
    fn a_barrier_confirms_only_earlier_requests() {
        let mut barriers = SharedBarriers::default();
        let earlier = Instant::now();
        assert!(!barriers.has_one_since(earlier));
        let started_at = earlier + SHARED_BARRIER_INTERVAL;
        barriers.record(started_at);
        assert!(barriers.has_one_since(earlier));
        assert!(!barriers.has_one_since(started_at));
    }
}
