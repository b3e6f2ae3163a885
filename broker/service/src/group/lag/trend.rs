//! Derives whether a lag grows or shrinks from its last samples. Does no I/O.

use std::collections::{BTreeMap, VecDeque};

use headwater_settings::LagTotal;

use crate::runtime::limits::GROUP_SAMPLE_INTERVAL;
use crate::runtime::metrics::{GroupLag, GroupTopic};

const SAMPLES_MAX: usize = 60 / GROUP_SAMPLE_INTERVAL.as_secs() as usize;

/// The last minute's lag samples, with their times, for each group and topic.
#[derive(Default)]
pub(super) struct Trends(BTreeMap<GroupTopic, VecDeque<(u64, LagTotal)>>);

impl Trends {
    /// Records a sample of all groups, and sets their `growth`.
    pub(super) fn observe(&mut self, now_ms: u64, lags: &mut BTreeMap<GroupTopic, GroupLag>) {
        self.0.retain(|name, _| lags.contains_key(name));
        for (name, lag) in lags {
            let samples = self.0.entry(name.clone()).or_default();
            // Compare only samples with the same number of unknown partitions. Otherwise the lag
            // would seem to shrink when a partition becomes unreachable.
            samples.retain(|(_, it)| it.unknown_count == lag.records.unknown_count);
            lag.growth = samples.front().map(|(then_ms, then)| {
                let change = lag.records.known as f64 - then.known as f64;
                change * 1_000.0 / now_ms.saturating_sub(*then_ms).max(1) as f64
            });
            if samples.len() == SAMPLES_MAX {
                samples.pop_front();
            }
            samples.push_back((now_ms, lag.records));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn growth_covers_the_last_minute_of_comparable_samples() {
        let name = GroupTopic {
            namespace: "shop".to_owned(),
            group: "billing".to_owned(),
            topic: "shop/orders".to_owned(),
        };
        let samples = [
            (0, 0, None),
            (900, 0, Some(60.0)),
            (900, 0, Some(30.0)),
            (900, 0, Some(20.0)),
            (600, 0, Some(10.0)),
            (300, 0, Some(-10.0)),
            (100, 1, None),
            (100, 1, Some(0.0)),
        ];
        let mut trends = Trends::default();
        for (index, (known, unknown_count, growth)) in (0..).zip(samples) {
            let records = LagTotal {
                known,
                unknown_count,
            };
            let lag = GroupLag {
                records,
                ..GroupLag::default()
            };
            let mut lags = BTreeMap::from([(name.clone(), lag)]);
            trends.observe(index * 15_000, &mut lags);
            assert_eq!(lags[&name].growth, growth, "sample {index}");
        }
    }
}
