//! Limits the size of batches according to the application's measured speed, so that a slow
//! application finishes each batch before the group's timeouts expire.

use std::time::Duration;

use tokio::time::Instant;

#[derive(Debug)]
pub(super) struct Pace {
    /// The time that a batch should take.
    target: Duration,
    records_max: usize,
    /// The time at which the application received its current batch, and the number of records in
    /// that batch.
    current: Option<(Instant, usize)>,
}

impl Pace {
    /// Aims for batches that take a quarter of `timeout`. That leaves a margin for records that are
    /// slower than the measured ones.
    pub(super) fn new(timeout: Duration) -> Pace {
        Pace {
            target: timeout / 4,
            records_max: usize::MAX,
            current: None,
        }
    }

    /// The size of the next batch: at least 1, and unlimited before the first measurement.
    pub(super) fn records_max(&self) -> usize {
        self.records_max
    }

    pub(super) fn start(&mut self, records: usize, now: Instant) {
        self.current = Some((now, records));
    }

    pub(super) fn finish(&mut self, now: Instant) {
        if let Some((started_at, records)) = self.current.take() {
            let elapsed = (now - started_at).as_nanos().max(1);
            let fitting = self.target.as_nanos() * records as u128 / elapsed;
            self.records_max = usize::try_from(fitting).unwrap_or(usize::MAX).max(1);
        }
    }
}
