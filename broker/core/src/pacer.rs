//! Slows background work (replays, uploads and compaction) while it delays live traffic (produce,
//! replication and reads at the end of the log). ADR 76 has the reasoning.
//!
//! All background work shares one rate. It falls sharply after each window in which live traffic was
//! delayed, and rises slowly otherwise, like a TCP congestion window.

#[cfg(test)]
mod tests;

const MIB: u64 = 1 << 20;
const RATE_INITIAL: u64 = 64 * MIB;
/// The lowest rate of all background work together, in bytes per second.
const RATE_MIN: u64 = 16 * MIB;
/// No single reader or upload is slowed below this rate, however many share the common one.
const TASK_RATE_MIN: u64 = 4 * MIB;
/// Nor is it slowed below this multiple of the broker's append rate. A reader that lags therefore
/// gains on its log, and uploads keep up with the producers.
const TASK_RATE_TO_APPEND_RATE: u64 = 2;
/// The append rate is also averaged over about this long. A window between two bursts has no appends, so
/// its rate alone would let a reader fall behind a producer that writes in bursts.
const APPEND_RATE_PERIOD_US: u64 = 10_000_000;
/// A timer that fires this late shows that tasks queue for the processor. On an idle machine it is
/// up to 1 ms late.
const SCHEDULING_DELAY_US_MAX: u64 = 2_500;
/// Syncs count as delayed if they take twice their usual time plus this margin.
const SYNC_MARGIN_US: u64 = 2_000;
/// A task earns credit for up to this long while it works, so that its own work does not count
/// against the rate.
const CREDIT_US_MAX: u64 = 10_000;
/// The per-task minimum lets work exceed the common rate. Without this bound, the resulting debt
/// would slow work long after the overload.
const DEBT_US_MAX: u64 = 500_000;

/// The measurements of live traffic since the previous window.
#[derive(Clone, Copy, Debug, Default)]
pub struct Window {
    pub duration_us: u64,
    pub appended_bytes: u64,
    /// The longest time by which a timer of the network threads was late.
    pub scheduling_delay_us: u64,
    /// The mean duration of the sync rounds, if there were any.
    pub sync_us: Option<u64>,
}

/// Decides how long background work waits. The host calls it only while there is live traffic, so
/// an otherwise idle broker has no limit.
#[derive(Debug)]
pub struct Pacer {
    bytes_per_second: u64,
    /// The time at which the rate allows the bytes that were charged so far.
    paid_at_us: u64,
    /// The background bytes of the current window.
    charged_bytes: u64,
    /// The append rate of the last window.
    appended_bytes_per_second: u64,
    mean_appended_bytes_per_second: u64,
    /// The usual duration of a sync round, without background work or with its minimum.
    baseline_sync_us: Option<u64>,
}

impl Default for Pacer {
    fn default() -> Pacer {
        Pacer {
            bytes_per_second: RATE_INITIAL,
            paid_at_us: 0,
            charged_bytes: 0,
            appended_bytes_per_second: 0,
            mean_appended_bytes_per_second: 0,
            baseline_sync_us: None,
        }
    }
}

impl Pacer {
    /// Counts `bytes` of background work, and returns the microseconds for which its task must wait.
    pub fn charge(&mut self, bytes: u64, now_us: u64) -> u64 {
        self.charged_bytes += bytes;
        let from_us = self.paid_at_us.max(now_us.saturating_sub(CREDIT_US_MAX));
        let paid_at_us = from_us + duration_us(bytes, self.bytes_per_second);
        self.paid_at_us = paid_at_us.min(now_us + DEBT_US_MAX);
        let append_rate = self
            .appended_bytes_per_second
            .max(self.mean_appended_bytes_per_second);
        let task_rate = TASK_RATE_MIN.max(TASK_RATE_TO_APPEND_RATE * append_rate);
        let wait_us = paid_at_us.saturating_sub(now_us);
        wait_us.min(duration_us(bytes, task_rate))
    }

    /// Ends a window and adapts the rate. Returns whether the window had any background work.
    pub fn observe(&mut self, window: Window) -> bool {
        let per_second = |bytes: u64| bytes.saturating_mul(1_000_000) / window.duration_us.max(1);
        let used_rate = per_second(std::mem::take(&mut self.charged_bytes));
        self.observe_appends(per_second(window.appended_bytes), window.duration_us);
        let is_delayed =
            window.scheduling_delay_us > SCHEDULING_DELAY_US_MAX || self.are_syncs_slow(window);
        // If background work is absent or at its minimum, slow syncs are due to the live traffic
        // itself. The baseline then follows them, or they would limit background work forever.
        if (used_rate == 0 || self.bytes_per_second == RATE_MIN)
            && let Some(sync_us) = window.sync_us
        {
            let baseline_us = self.baseline_sync_us.unwrap_or(sync_us);
            self.baseline_sync_us = Some((3 * baseline_us + sync_us) / 4);
        }
        if used_rate == 0 {
            return false;
        }
        if is_delayed {
            self.bytes_per_second = RATE_MIN.max(self.bytes_per_second.min(used_rate) / 2);
        } else if 2 * used_rate > self.bytes_per_second {
            // A rate that is far from used is untested, so it does not grow.
            self.bytes_per_second += self.bytes_per_second / 10;
        }
        true
    }

    fn observe_appends(&mut self, bytes_per_second: u64, duration_us: u64) {
        self.appended_bytes_per_second = bytes_per_second;
        let new_us = duration_us.min(APPEND_RATE_PERIOD_US);
        let old_us = APPEND_RATE_PERIOD_US - new_us;
        let sum = self.mean_appended_bytes_per_second * old_us + bytes_per_second * new_us;
        self.mean_appended_bytes_per_second = sum / APPEND_RATE_PERIOD_US;
    }

    fn are_syncs_slow(&self, window: Window) -> bool {
        let durations = window.sync_us.zip(self.baseline_sync_us);
        durations.is_some_and(|(sync_us, baseline_us)| sync_us > 2 * baseline_us + SYNC_MARGIN_US)
    }
}

fn duration_us(bytes: u64, bytes_per_second: u64) -> u64 {
    bytes.saturating_mul(1_000_000) / bytes_per_second
}
