//! Limits the bytes that uploads have in flight to the amount that the store has recently accepted.
//!
//! Too many uploads on a slow link would all time out together, again and again.

use std::collections::VecDeque;

/// The store should be able to accept all bytes in flight within this time. It is a third of a
/// request's timeout.
const PERIOD_MS: u64 = 10_000;

/// This many concurrent uploads are always allowed, even if the store's rate is unknown. More are
/// allowed as long as their bytes in flight stay within [`WINDOW_BYTES_MIN`].
const UPLOADS_MIN: usize = 2;
const WINDOW_BYTES_MIN: u64 = 4 << 20;

/// The most bytes that one upload has in flight, because it sends two parts at a time.
const UPLOAD_BYTES_IN_FLIGHT_MAX: u64 = 10 << 20;

pub(super) struct UploadQueue<T> {
    waiting: VecDeque<Waiting<T>>,
    running_count: usize,
    bytes_in_flight: u64,
    /// The uploads that succeeded in the last period.
    recent: VecDeque<Finished>,
    recent_bytes: u64,
}

struct Waiting<T> {
    segment_bytes: u64,
    upload: T,
}

struct Finished {
    time_ms: u64,
    /// The size of the upload. If it took longer than [`PERIOD_MS`], this is scaled down to the
    /// bytes sent in one such period.
    bytes: u64,
}

impl<T> UploadQueue<T> {
    pub(super) fn new() -> UploadQueue<T> {
        UploadQueue {
            waiting: VecDeque::new(),
            running_count: 0,
            bytes_in_flight: 0,
            recent: VecDeque::new(),
            recent_bytes: 0,
        }
    }

    /// Returns the number of uploads that are running or waiting.
    pub(super) fn len(&self) -> usize {
        self.running_count + self.waiting.len()
    }

    pub(super) fn push(&mut self, bytes: u64, upload: T) {
        self.waiting.push_back(Waiting {
            segment_bytes: bytes,
            upload,
        });
    }

    /// Returns the oldest waiting upload if it may start.
    pub(super) fn pop(&mut self, now_ms: u64) -> Option<T> {
        while let Some(&Finished { time_ms, bytes }) = self.recent.front()
            && time_ms + PERIOD_MS <= now_ms
        {
            self.recent.pop_front();
            self.recent_bytes -= bytes;
        }
        let bytes = self
            .waiting
            .front()?
            .segment_bytes
            .min(UPLOAD_BYTES_IN_FLIGHT_MAX);
        let window_bytes = self.recent_bytes.max(WINDOW_BYTES_MIN);
        if self.running_count >= UPLOADS_MIN && self.bytes_in_flight + bytes > window_bytes {
            return None;
        }
        self.running_count += 1;
        self.bytes_in_flight += bytes;
        self.waiting.pop_front().map(|it| it.upload)
    }

    /// Ends a running upload. `duration_ms` is `None` if it has failed.
    pub(super) fn finish(&mut self, bytes: u64, duration_ms: Option<u64>, now_ms: u64) {
        self.running_count -= 1;
        self.bytes_in_flight -= bytes.min(UPLOAD_BYTES_IN_FLIGHT_MAX);
        if let Some(duration_ms) = duration_ms {
            let bytes_in_period = bytes * PERIOD_MS / duration_ms.max(PERIOD_MS);
            self.recent.push_back(Finished {
                time_ms: now_ms,
                bytes: bytes_in_period,
            });
            self.recent_bytes += bytes_in_period;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many uploads run at once in successive rounds on a shared link.
    fn rounds(segment_mib: u64, mib_per_second: u64, pause_ms: u64) -> [u64; 4] {
        let mut queue = UploadQueue::new();
        let mut now_ms = 0;
        (0..1_000).for_each(|_| queue.push(segment_mib << 20, ()));
        [(); 4].map(|()| {
            let count = std::iter::from_fn(|| queue.pop(now_ms)).count() as u64;
            let duration_ms = count * segment_mib * 1_000 / mib_per_second;
            now_ms += duration_ms;
            (0..count).for_each(|_| queue.finish(segment_mib << 20, Some(duration_ms), now_ms));
            now_ms += pause_ms;
            count
        })
    }

    #[test]
    fn a_slow_link_gets_few_uploads_at_once() {
        assert_eq!(rounds(128, 1, 0), [2; 4]);
        assert_eq!(rounds(2, 1, 0), [2, 2, 4, 6]);
    }

    #[test]
    fn a_fast_link_gets_many_until_its_rate_is_outdated() {
        assert_eq!(rounds(128, 300, 0)[..2], [2, 25]);
        assert_eq!(rounds(128, 300, PERIOD_MS), [2; 4]);
    }
}
