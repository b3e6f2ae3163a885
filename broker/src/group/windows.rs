//! Derives group findings from how the groups change over windows of a few minutes. Does no I/O.

use std::collections::BTreeMap;

use headwater_core::group::{GroupEpoch, GroupKey};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::findings::{Finding, FindingReason};
use crate::limits::{GROUP_ASSIGNMENTS_PER_WINDOW_MAX, GROUP_FINDINGS_MAX, GROUP_WINDOW};

/// A sample of a group's progress in one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Place {
    /// `topic/partition`, for messages.
    pub(super) name: String,
    /// Whether the partition is assigned to a member.
    pub(super) is_read: bool,
    pub(super) offset: Offset,
    /// Number of unconsumed records.
    pub(super) lag: u64,
}

/// A sample of a group's progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Look {
    pub(super) epoch: GroupEpoch,
    pub(super) places: BTreeMap<PartitionKey, Place>,
}

/// Statistics of one partition over one window.
struct Course {
    offset_before: Offset,
    /// Whether the partition has been assigned since the window started. False if it was first seen
    /// later.
    is_read_throughout: bool,
    lag_least: u64,
    lag_most: u64,
    /// The maximum lag in the previous window.
    lag_most_before: Option<u64>,
}

struct Group {
    epoch_before: GroupEpoch,
    partitions: BTreeMap<PartitionKey, Course>,
}

/// Statistics of all groups over the current window.
#[derive(Default)]
pub(super) struct Windows {
    groups: BTreeMap<GroupKey, Group>,
    ends_at_ms: u64,
}

impl Windows {
    /// Records a sample of all groups. Returns the findings if the sample ends a window.
    pub(super) fn look(
        &mut self,
        now_ms: u64,
        looks: &BTreeMap<GroupKey, Look>,
    ) -> Option<Vec<Finding>> {
        self.groups.retain(|group, _| looks.contains_key(group));
        for (key, look) in looks {
            let group = self.groups.entry(key.clone()).or_insert_with(|| Group {
                epoch_before: look.epoch,
                partitions: BTreeMap::new(),
            });
            group
                .partitions
                .retain(|partition, _| look.places.contains_key(partition));
            for (partition, place) in &look.places {
                let begin = || Course {
                    is_read_throughout: self.ends_at_ms == 0,
                    ..Course::begin(place, None)
                };
                let course = group.partitions.entry(*partition).or_insert_with(begin);
                course.is_read_throughout &= place.is_read;
                course.lag_least = course.lag_least.min(place.lag);
                course.lag_most = course.lag_most.max(place.lag);
            }
        }
        if now_ms < self.ends_at_ms {
            return None;
        }
        let is_first = self.ends_at_ms == 0;
        self.ends_at_ms = now_ms + GROUP_WINDOW.as_millis() as u64;
        if is_first {
            return None;
        }
        let mut findings = Vec::new();
        for (key, look) in looks {
            let group = self
                .groups
                .get_mut(key)
                .expect("the group was just sampled");
            findings.extend(group.judge(key, look));
            group.epoch_before = look.epoch;
            for (partition, place) in &look.places {
                let course = group
                    .partitions
                    .get_mut(partition)
                    .expect("the partition was just sampled");
                *course = Course::begin(place, Some(course.lag_most));
            }
        }
        findings.truncate(GROUP_FINDINGS_MAX);
        Some(findings)
    }
}

impl Course {
    fn begin(place: &Place, lag_most_before: Option<u64>) -> Course {
        Course {
            offset_before: place.offset,
            is_read_throughout: place.is_read,
            // The current lag belongs to the previous window.
            lag_least: u64::MAX,
            lag_most: place.lag,
            lag_most_before,
        }
    }
}

impl Group {
    fn judge(&self, key: &GroupKey, look: &Look) -> Option<Finding> {
        let minutes = GROUP_WINDOW.as_secs() / 60;
        let assignments = look.epoch.0 - self.epoch_before.0;
        if assignments > GROUP_ASSIGNMENTS_PER_WINDOW_MAX {
            let message = format!("the group rebalanced {assignments} times in {minutes} minutes");
            return Some(Finding::new(
                FindingReason::GroupRestless,
                key.as_str(),
                message,
            ));
        }
        let courses = self.partitions.iter();
        let courses =
            courses.filter_map(|(partition, course)| Some((look.places.get(partition)?, course)));
        let mut worst: Option<(FindingReason, &Place)> = None;
        for (place, course) in courses {
            let waits = course.lag_least > 0 && course.is_read_throughout;
            let reason = match course.lag_most_before {
                _ if waits && place.offset == course.offset_before => FindingReason::GroupStuck,
                Some(before) if waits && course.lag_least > before => FindingReason::GroupLagGrows,
                _ => continue,
            };
            let is_worse = worst.is_none_or(|(known, other)| {
                (reason.severity(), place.lag) > (known.severity(), other.lag)
            });
            if is_worse {
                worst = Some((reason, place));
            }
        }
        let (
            reason,
            Place {
                name, offset, lag, ..
            },
        ) = worst?;
        let what = match reason {
            FindingReason::GroupStuck => {
                format!("has committed nothing after offset {offset} for {minutes} minutes")
            }
            _ => format!("has been falling behind for {} minutes", 2 * minutes),
        };
        let message = format!("{what} in {name}, where the lag is {lag} records");
        Some(Finding::new(reason, key.as_str(), message))
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::ids::{PartitionIdx, TopicId};
    use uuid::Uuid;

    use super::*;

    const MINUTE_MS: u64 = 60_000;

    /// Samples a group once a minute with the given offsets and lags, and returns the last
    /// findings.
    fn after(courses: &[(u64, u64)], assignments_a_minute: u64) -> Vec<String> {
        let mut windows = Windows::default();
        let group = GroupKey::new("shop", "billing").unwrap();
        let partition = TopicId(Uuid::nil()).partition(PartitionIdx(3));
        let mut found = Vec::new();
        for (minute, (offset, lag)) in (1..).zip(courses) {
            let place = Place {
                name: "shop/orders/3".to_owned(),
                is_read: true,
                offset: Offset::new(*offset),
                lag: *lag,
            };
            let look = Look {
                epoch: GroupEpoch(minute * assignments_a_minute),
                places: BTreeMap::from([(partition, place)]),
            };
            let looks = BTreeMap::from([(group.clone(), look)]);
            if let Some(findings) = windows.look(minute * MINUTE_MS, &looks) {
                let texts = findings
                    .iter()
                    .map(|it| format!("{} {}", it.reason.name(), it.message));
                found = texts.collect();
            }
        }
        found
    }

    #[test]
    fn a_group_first_seen_at_the_end_of_a_window_is_not_stuck() {
        let mut windows = Windows::default();
        windows.look(MINUTE_MS, &BTreeMap::new());
        let place = Place {
            name: "shop/orders/0".to_owned(),
            is_read: true,
            offset: Offset::new(7),
            lag: 1,
        };
        let partition = TopicId(Uuid::nil()).partition(PartitionIdx(0));
        let look = Look {
            epoch: GroupEpoch(1),
            places: BTreeMap::from([(partition, place)]),
        };
        let looks = BTreeMap::from([(GroupKey::new("shop", "billing").unwrap(), look)]);
        assert_eq!(windows.look(6 * MINUTE_MS, &looks), Some(Vec::new()));
        assert_eq!(windows.look(11 * MINUTE_MS, &looks).unwrap().len(), 1);
    }

    #[test]
    fn a_group_that_does_not_get_on_is_found() {
        let minutes = || 0..16_u64;
        let stuck: Vec<_> = minutes().map(|minute| (7, 10 * minute + 1)).collect();
        assert_eq!(
            after(&stuck, 0),
            [
                "GROUP_STUCK has committed nothing after offset 7 for 5 minutes in shop/orders/3, where the lag is 151 records"
            ]
        );
        let slow: Vec<_> = minutes().map(|minute| (minute, 10 * minute + 1)).collect();
        assert!(
            after(&slow, 0)[0].starts_with("GROUP_LAG_GROWS has been falling behind"),
            "{:?}",
            after(&slow, 0)
        );
        let well: Vec<_> = minutes().map(|minute| (minute, 100 + minute % 3)).collect();
        assert_eq!(after(&well, 0), Vec::<String>::new());
        assert!(after(&well, 10)[0].starts_with("GROUP_RESTLESS"));
        let idle: Vec<_> = minutes().map(|_| (7, 0)).collect();
        assert_eq!(after(&idle, 0), Vec::<String>::new());
    }
}
