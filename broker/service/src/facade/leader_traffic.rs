//! Moving averages of the clients' traffic in each partition that this broker leads.

use std::collections::HashMap;

use headwater_log::PartitionKey;

/// The time constant of the averages. It evens out bursts, so that they do not move leaders.
const TIME_CONSTANT_MS: f64 = 120_000.0;
/// A large burst would stay in the average for longer than the balancer's delay. So a leader's rate
/// is at most [`RECENT_FACTOR_MAX`] times a second average with this time constant.
const RECENT_TIME_CONSTANT_MS: f64 = 20_000.0;
const RECENT_FACTOR_MAX: f64 = 4.0;

/// The counters of one local replica.
pub(super) struct Counters {
    pub(super) key: PartitionKey,
    pub(super) is_leader: bool,
    /// All bytes appended to the log, and all that clients have read from it.
    pub(super) total_bytes: u64,
}

struct Average {
    /// `None` if the replica did not lead at the last sample.
    total_bytes: Option<u64>,
    bytes_per_second: f64,
    recent_bytes_per_second: f64,
}

/// After a change of leader, the old leader's average falls as the new leader's rises. Their sum
/// stays the partition's rate, so a move does not make its partition look idle.
#[derive(Default)]
pub(super) struct LeaderTraffic {
    sampled_ms: u64,
    averages: HashMap<PartitionKey, Average>,
}

impl LeaderTraffic {
    /// Updates the averages. Forgets the replicas that are not in `replicas`.
    pub(super) fn sample(&mut self, replicas: impl IntoIterator<Item = Counters>, now_ms: u64) {
        let elapsed_ms = now_ms.saturating_sub(self.sampled_ms).max(1) as f64;
        let blend = |old: f64, rate: f64, time_constant_ms: f64| {
            let decay = (-elapsed_ms / time_constant_ms).exp();
            old * decay + rate * (1.0 - decay)
        };
        let update = |replica: Counters| {
            let previous = self.averages.get(&replica.key);
            let total_bytes = replica.is_leader.then_some(replica.total_bytes);
            // A follower's appends are not client traffic, so only an interval that the replica
            // has both started and ended as the leader counts.
            let interval = previous.and_then(|it| it.total_bytes).zip(total_bytes);
            let bytes = interval.map_or(0, |(start, end)| end.saturating_sub(start));
            let rate = bytes as f64 * 1_000.0 / elapsed_ms;
            let old_average = previous.map_or(0.0, |it| it.bytes_per_second);
            let old_recent = previous.map_or(0.0, |it| it.recent_bytes_per_second);
            let recent = blend(old_recent, rate, RECENT_TIME_CONSTANT_MS);
            let mut bytes_per_second = blend(old_average, rate, TIME_CONSTANT_MS);
            if replica.is_leader {
                bytes_per_second = bytes_per_second.min(recent * RECENT_FACTOR_MAX);
            }
            let average = Average {
                total_bytes,
                bytes_per_second,
                recent_bytes_per_second: recent,
            };
            (replica.key, average)
        };
        self.averages = replicas.into_iter().map(update).collect();
        self.sampled_ms = now_ms;
    }

    pub(super) fn bytes_per_second(&self, key: PartitionKey) -> u64 {
        let average = self.averages.get(&key);
        average.map_or(0, |it| it.bytes_per_second.round() as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: PartitionKey = PartitionKey {
        topic: uuid::Uuid::nil(),
        index: 0,
    };

    /// Samples a replica that grows by 1,000 bytes per second.
    fn sample(traffic: &mut LeaderTraffic, is_leader: bool, second: u64) -> u64 {
        let counters = Counters {
            key: KEY,
            is_leader,
            total_bytes: second * 1_000,
        };
        traffic.sample([counters], second * 1_000);
        traffic.bytes_per_second(KEY)
    }

    #[test]
    fn the_sum_over_the_replicas_survives_a_change_of_leader() {
        let mut old = LeaderTraffic::default();
        let mut new = LeaderTraffic::default();
        for second in (0..2_000).step_by(5) {
            let has_changed = second >= 1_000;
            let old_rate = sample(&mut old, !has_changed, second);
            let new_rate = sample(&mut new, has_changed, second);
            assert!(has_changed || new_rate == 0, "a follower has no traffic");
            let sum = old_rate + new_rate;
            assert!(second < 900 || (950..=1_001).contains(&sum), "{sum}");
        }
        assert_eq!(new.bytes_per_second(KEY), 1_000);
    }

    #[test]
    fn a_burst_is_forgotten_within_the_default_delay() {
        let mut traffic = LeaderTraffic::default();
        for second in (0..=300).step_by(5) {
            let counters = Counters {
                key: KEY,
                is_leader: true,
                total_bytes: second.min(20) * (100 << 20),
            };
            traffic.sample([counters], second * 1_000);
        }
        assert!(traffic.bytes_per_second(KEY) < 1_000);
    }

    #[test]
    fn existing_records_are_not_traffic_and_a_removed_replica_is_forgotten() {
        let mut traffic = LeaderTraffic::default();
        assert_eq!(sample(&mut traffic, true, 1_000_000), 0);
        assert!(sample(&mut traffic, true, 1_000_005) > 0);
        traffic.sample([], 1_000_010_000);
        assert!(traffic.averages.is_empty());
    }
}
