//! Adapts read-ahead to the object store. The higher the store's latency, the more bytes are loaded
//! ahead. When the network link is saturated, fewer requests run at once.

use std::sync::{Mutex, MutexGuard, PoisonError};

use super::Clock;
use crate::limits::{
    CHUNK_BYTES, READ_AHEAD_BYTES_PER_MS, READ_AHEAD_CONGESTED_MS, READ_AHEADS_MAX,
};

const INITIAL_LATENCY_MS: u64 = 32;
const INITIAL_LIMIT: usize = 16;
const WINDOW_BYTES_MIN: u64 = 8 * CHUNK_BYTES;
const WINDOW_BYTES_MAX: u64 = READ_AHEADS_MAX as u64 * CHUNK_BYTES;

pub(super) struct Pacer(Mutex<State>);

struct State {
    /// The size of a read-ahead window: the target throughput times a moving average of the store's
    /// latency.
    window_bytes: u64,
    in_flight: usize,
    limit: usize,
}

/// The right to send one request.
pub(super) struct Permit<'a> {
    pacer: &'a Pacer,
    started: Option<(u64, Clock<'a>)>,
}

impl Default for Pacer {
    fn default() -> Pacer {
        Pacer(Mutex::new(State {
            window_bytes: INITIAL_LATENCY_MS * READ_AHEAD_BYTES_PER_MS,
            in_flight: 0,
            limit: INITIAL_LIMIT,
        }))
    }
}

impl Pacer {
    pub(super) fn window_bytes(&self) -> u64 {
        self.lock()
            .window_bytes
            .clamp(WINDOW_BYTES_MIN, WINDOW_BYTES_MAX)
    }

    pub(super) fn try_acquire(&self) -> Option<Permit<'_>> {
        let mut state = self.lock();
        (state.in_flight < state.limit).then(|| {
            state.in_flight += 1;
            Permit {
                pacer: self,
                started: None,
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<'a> Permit<'a> {
    /// Starts to measure the request's latency. The measurement ends when the permit is dropped, so
    /// that a request that times out counts too.
    pub(super) fn start(mut self, now_ms: Clock<'a>) -> Permit<'a> {
        self.started = Some((now_ms(), now_ms));
        self
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        let latency_ms = self
            .started
            .map(|(started_ms, now_ms)| now_ms().saturating_sub(started_ms));
        let mut state = self.pacer.lock();
        match latency_ms {
            None => {}
            Some(READ_AHEAD_CONGESTED_MS..) => state.limit = (state.limit * 7 / 8).max(2),
            Some(latency_ms) => {
                state.limit = READ_AHEADS_MAX.min(state.limit + 1);
                state.window_bytes =
                    (7 * state.window_bytes + latency_ms * READ_AHEAD_BYTES_PER_MS) / 8;
            }
        }
        state.in_flight -= 1;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    /// Returns the window in MiB and the number of permits after many requests of this latency.
    fn settle(pacer: &Pacer, latency_ms: u64) -> (u64, usize) {
        let clock = AtomicU64::new(0);
        let now_ms = || clock.fetch_add(latency_ms, Ordering::Relaxed);
        for _ in 0..200 {
            drop(pacer.try_acquire().unwrap().start(&now_ms));
        }
        let permits: Vec<_> = std::iter::from_fn(|| pacer.try_acquire()).collect();
        ((pacer.window_bytes() + (1 << 19)) >> 20, permits.len())
    }

    #[test]
    fn the_window_follows_the_latency_and_a_saturated_link_gets_few_requests() {
        let pacer = Pacer::default();
        assert_eq!(settle(&pacer, 1), (8, 64));
        assert_eq!(settle(&pacer, 40), (40, 64));
        assert_eq!(settle(&pacer, 5_000), (40, 2));
        assert_eq!(settle(&pacer, 300), (64, 64));
    }
}
