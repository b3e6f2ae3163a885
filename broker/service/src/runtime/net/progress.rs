//! Tells a client on a slow link from one that does not read. See ADR 64.

use std::time::Duration;

use tokio::time::Instant;

use crate::runtime::limits::{
    READER_BYTES_PER_SECOND_MIN, READING_TIME_MIN, RESPONSE_AGE_MAX, UNREAD_RESPONSE_TIMEOUT,
};

/// The time for which a connection's writes have waited for its socket.
///
/// A socket takes data in bursts, which on a slow link are seconds apart. Such a wait counts as
/// transfer time only once the socket has taken enough data after it. The first bytes follow no
/// wait, so a client gains nothing from the buffers that the kernel fills without it.
#[derive(Clone, Copy, Default)]
pub(crate) struct WriteProgress {
    /// The time since which the socket has taken no data, if a write is waiting for it.
    pub(crate) blocked_since: Option<Instant>,
    /// The total of the waits during which the client read at the minimum rate or faster.
    pub(crate) transfer_time: Duration,
    /// Past waits that have not yet been followed by enough data.
    unmatched_wait: Duration,
    /// The end of the last wait of at least [`READING_TIME_MIN`].
    last_long_wait: Option<Instant>,
}

impl WriteProgress {
    /// Whether the client has recently kept a write waiting for long.
    pub(crate) fn is_slow(&self, now: Instant) -> bool {
        self.last_long_wait
            .is_some_and(|it| now < it + RESPONSE_AGE_MAX)
    }

    pub(crate) fn note_blocked(&mut self, now: Instant) {
        self.blocked_since.get_or_insert(now);
    }

    pub(crate) fn note_written(&mut self, now: Instant, bytes: usize) {
        if let Some(since) = self.blocked_since.take() {
            if since + READING_TIME_MIN <= now {
                self.last_long_wait = Some(now);
            }
            // Without the cap, one long pause would excuse the delays of later responses.
            let wait = self.unmatched_wait + now.duration_since(since);
            self.unmatched_wait = wait.min(UNREAD_RESPONSE_TIMEOUT);
        }
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let time_at_minimum_rate = Duration::from_secs(1) * bytes / READER_BYTES_PER_SECOND_MIN;
        let matched = self.unmatched_wait.min(time_at_minimum_rate);
        self.unmatched_wait -= matched;
        self.transfer_time += matched;
    }
}
