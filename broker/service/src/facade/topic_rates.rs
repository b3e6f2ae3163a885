//! The rate at which each topic grows, from samples of the leaders' high watermarks.

use std::collections::{BTreeMap, VecDeque};

use headwater_boxed::boxed;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::Topic;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use parking_lot::Mutex;

use super::{Broker, SAMPLE_INTERVAL_MS};

/// The number of sample intervals that a rate is averaged over. They add up to one minute.
const INTERVALS_MAX: usize = (60_000 / SAMPLE_INTERVAL_MS) as usize;

/// The high watermarks of the partitions that this broker leads, at one time.
pub(super) struct HighWatermarks {
    wall_ms: i64,
    monotonic_ms: u64,
    offsets: BTreeMap<PartitionKey, Offset>,
}

struct Interval {
    elapsed_ms: u64,
    /// The number of offsets that each topic has gained in the interval. Omits idle topics.
    offsets: BTreeMap<TopicId, u64>,
}

#[derive(Default)]
pub(super) struct TopicGrowth(Mutex<VecDeque<Interval>>);

impl TopicGrowth {
    pub(super) fn rates(&self) -> BTreeMap<TopicId, f64> {
        let intervals = self.0.lock();
        let mut rates = BTreeMap::new();
        let elapsed_ms = intervals.iter().map(|it| it.elapsed_ms).sum::<u64>().max(1);
        for (topic, count) in intervals.iter().flat_map(|it| &it.offsets) {
            *rates.entry(*topic).or_default() += *count as f64 * 1_000.0 / elapsed_ms as f64;
        }
        rates
    }
}

/// For each broker that has responded, the offsets per second that each topic gains in the
/// partitions that this broker leads.
pub struct TopicRates(BTreeMap<BrokerId, BTreeMap<TopicId, f64>>);

impl TopicRates {
    /// Returns the offsets per second, if every partition's leader has responded.
    pub fn of(&self, topic: &Topic) -> Option<f64> {
        let mut leaders = topic.partitions.iter().map(|it| it.leader);
        let is_complete = leaders.all(|leader| leader.is_some_and(|it| self.0.contains_key(&it)));
        is_complete.then(|| self.0.values().filter_map(|it| it.get(&topic.id)).sum())
    }
}

impl Broker {
    #[boxed]
    pub async fn topic_rates(&self) -> TopicRates {
        let mut rates = self.remote_brokers().led_rates().await;
        rates.insert(self.id(), self.shared.topic_growth.rates());
        TopicRates(rates)
    }

    pub(super) fn high_watermarks(&self) -> HighWatermarks {
        let led = self.registry.handles().into_iter().filter_map(|handle| {
            let published = handle.published().filter(|it| it.serving_epoch.is_some())?;
            Some((handle.key, published.high_watermark))
        });
        let now = self.now();
        HighWatermarks {
            wall_ms: now.wall_ms,
            monotonic_ms: now.monotonic_ms,
            offsets: led.collect(),
        }
    }

    /// Records the growth since `before`, and returns the start of the next interval.
    pub(super) fn sample_growth(&self, before: &HighWatermarks) -> HighWatermarks {
        let now = self.high_watermarks();
        let image = self.image();
        let mut offsets = BTreeMap::new();
        for (key, end) in &now.offsets {
            let id = TopicId(key.topic);
            let is_new = image
                .topic_by_id(id)
                .is_some_and(|it| it.create_time_ms >= before.wall_ms - SAMPLE_INTERVAL_MS);
            // If a partition has no earlier sample, this broker has just become its leader. Its
            // existing records are not growth, so skip it. But if the topic is new, all its records
            // are growth, so count from offset 0.
            let start = before
                .offsets
                .get(key)
                .copied()
                .or(is_new.then_some(Offset::ZERO));
            if let Some(start) = start.filter(|start| start < end) {
                *offsets.entry(id).or_default() += image.count_outside_gaps(*key, start..*end);
            }
        }
        let mut intervals = self.shared.topic_growth.0.lock();
        if intervals.len() == INTERVALS_MAX {
            intervals.pop_front();
        }
        let elapsed_ms = now.monotonic_ms.saturating_sub(before.monotonic_ms);
        intervals.push_back(Interval {
            elapsed_ms,
            offsets,
        });
        now
    }
}
