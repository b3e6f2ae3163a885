//! Detects that uploads to the object store cannot keep up with the producers. A large backlog
//! alone does not show that, because partitions often seal their segments at the same time.

use std::collections::VecDeque;

use crate::state::{Backlog, Shortfall};

/// If the store keeps up, each segment is uploaded within this time.
const UPLOAD_DELAY_MS_MAX: u64 = 10_000;

/// Minimum and maximum length of the period over which the rates of producing and uploading are
/// measured. A period counts only if there is a backlog throughout.
const PERIOD_MS_MIN: u64 = 20_000;
const PERIOD_MS_MAX: u64 = 60_000;

#[derive(Clone, Copy)]
struct Sample {
    time_ms: u64,
    uploaded_bytes: u64,
    backlog: Backlog,
}

#[derive(Default)]
pub(super) struct BacklogTrend {
    uploaded_bytes: u64,
    samples: VecDeque<Sample>,
}

impl BacklogTrend {
    pub(super) fn record_upload(&mut self, bytes: u64) {
        self.uploaded_bytes += bytes;
    }

    /// Records a sample. Returns the rates if the store is too slow: uploads are late, and either
    /// the untiered bytes have grown, or no upload has finished.
    pub(super) fn observe(&mut self, backlog: Backlog, now_ms: u64) -> Option<Shortfall> {
        let uploaded_bytes = self.uploaded_bytes;
        let age_ms = |sample: &Sample| now_ms.saturating_sub(sample.time_ms);
        self.samples.push_back(Sample {
            time_ms: now_ms,
            uploaded_bytes,
            backlog,
        });
        self.samples
            .retain(|it| backlog.bytes > 0 && age_ms(it) <= PERIOD_MS_MAX);
        let first = self
            .samples
            .front()
            .filter(|it| age_ms(it) >= PERIOD_MS_MIN)?;
        let due = self
            .samples
            .iter()
            .rfind(|it| age_ms(it) >= UPLOAD_DELAY_MS_MAX)?;
        let is_late = uploaded_bytes - due.uploaded_bytes < due.backlog.bytes;
        let untiered = |backlog: Backlog| backlog.bytes + backlog.active_bytes;
        let rate = |bytes: u64| bytes * 1_000 / age_ms(first);
        let shortfall = Shortfall {
            uploaded_bytes_per_second: rate(uploaded_bytes - first.uploaded_bytes),
            growth_bytes_per_second: rate(
                untiered(backlog).saturating_sub(untiered(first.backlog)),
            ),
        };
        let is_stalled = self
            .samples
            .iter()
            .any(|it| age_ms(it) >= PERIOD_MS_MIN && it.uploaded_bytes == uploaded_bytes);
        (is_late && (is_stalled || shortfall.growth_bytes_per_second > 0)).then_some(shortfall)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates producing and uploading at these rates per second. Returns the first reported
    /// shortfall, and the second at which it occurs. Segments are sealed in bursts of `sealed`
    /// bytes.
    fn first_shortfall(produced: u64, uploaded: u64, sealed: u64) -> Option<(u64, Shortfall)> {
        let mut trend = BacklogTrend::default();
        let mut backlog = Backlog::default();
        (0..1_000).find_map(|second| {
            trend.record_upload(uploaded.min(backlog.bytes));
            backlog.active_bytes += produced;
            backlog.bytes =
                backlog.bytes.saturating_sub(uploaded) + backlog.active_bytes / sealed * sealed;
            backlog.active_bytes %= sealed;
            Some((second, trend.observe(backlog, second * 1_000)?))
        })
    }

    #[test]
    fn a_slow_store_is_found_within_30_seconds() {
        for uploaded in [0, 10, 60] {
            let (second, shortfall) = first_shortfall(100, uploaded, 128).unwrap();
            assert!(second < 30, "{second}");
            assert_eq!(shortfall.uploaded_bytes_per_second, uploaded);
            assert_eq!(shortfall.growth_bytes_per_second, 100 - uploaded);
        }
    }

    #[test]
    fn a_stalled_backlog_is_found_without_producers() {
        let mut trend = BacklogTrend::default();
        let backlog = Backlog {
            bytes: 1,
            ..Backlog::default()
        };
        let second = (0..100).find(|&second| {
            trend.record_upload(u64::from(second <= 50));
            trend.observe(backlog, second * 1_000).is_some()
        });
        assert_eq!(second, Some(70));
    }

    #[test]
    fn a_store_that_keeps_up_with_bursts_has_no_shortfall() {
        for sealed in [1, 128, 48 * 128] {
            assert_eq!(first_shortfall(100, 110, sealed), None, "{sealed}");
        }
    }
}
