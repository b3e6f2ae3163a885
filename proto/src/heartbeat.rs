//! Aligns the heartbeats of a process's streams, so that they share wake-ups and socket writes.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Several slots keep the bursts small, and the first heartbeat close to its interval.
const SLOTS_PER_INTERVAL: u32 = 8;

static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Returns the start of the last slot within `interval`, which must be at least a millisecond.
pub fn next_heartbeat<T: From<Instant> + Into<Instant>>(now: T, interval: Duration) -> T {
    let (latest, slot) = (now.into() + interval, interval / SLOTS_PER_INTERVAL);
    let excess_ns = latest.duration_since(*ORIGIN).as_nanos() % slot.as_nanos();
    T::from(latest - Duration::from_nanos(excess_ns as u64))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn heartbeats_share_slots_and_are_neither_late_nor_more_frequent() {
        let (interval, mut slots) = (Duration::from_millis(3_333), BTreeSet::new());
        for now in (0..3_333).map(|ms| *ORIGIN + Duration::from_millis(ms)) {
            let first = next_heartbeat(now, interval);
            assert!(now < first && first <= now + interval);
            let sent = first + Duration::from_millis(20);
            assert_eq!(next_heartbeat(sent, interval), first + interval);
            slots.insert(first);
        }
        assert_eq!(slots.len(), SLOTS_PER_INTERVAL as usize);
    }
}
