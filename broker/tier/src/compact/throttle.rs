//! Limits the rate at which a step reads and writes.

use std::sync::atomic::{AtomicU64, Ordering};

use super::{Pass, PassHost};
use crate::error::TierError;
use crate::limits::THROTTLE_SLICE_MS;

pub(crate) struct Throttle<'a> {
    host: &'a dyn PassHost,
    pass: &'a Pass,
    /// The monotonic time in microseconds at which the rate allows the bytes counted so far.
    allowed_at_us: AtomicU64,
}

impl<'a> Throttle<'a> {
    pub(super) fn new(host: &'a dyn PassHost, pass: &'a Pass) -> Throttle<'a> {
        Throttle {
            host,
            pass,
            allowed_at_us: AtomicU64::new(host.monotonic_ms().saturating_mul(1_000)),
        }
    }

    /// Counts `bytes` and waits until the rate and the live traffic allow them. Fails if the pass is cancelled.
    pub(crate) async fn pace(&self, bytes: u64) -> Result<(), TierError> {
        let rate = self.pass.permit.limits.bytes_per_second.max(1);
        let earliest_ms = self.host.monotonic_ms().saturating_sub(THROTTLE_SLICE_MS);
        let from_us = self.allowed_at_us.load(Ordering::Relaxed);
        let from_us = from_us.max(earliest_ms.saturating_mul(1_000));
        let until_us = from_us.saturating_add(bytes.saturating_mul(1_000_000) / rate);
        self.allowed_at_us.store(until_us, Ordering::Relaxed);
        let yields_until_ms = self.host.monotonic_ms() + self.host.background_wait_ms(bytes);
        let until_ms = yields_until_ms.max(until_us / 1_000);
        while !self.pass.is_cancelled() {
            match until_ms.saturating_sub(self.host.monotonic_ms()) {
                0 => return Ok(()),
                wait_ms => self.host.sleep(wait_ms.min(THROTTLE_SLICE_MS)).await,
            }
        }
        Err(TierError::Cancelled)
    }
}
