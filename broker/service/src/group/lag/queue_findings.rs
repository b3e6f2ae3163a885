//! Derives the findings about queues from their samples. Does no I/O.

use std::collections::BTreeMap;

use headwater_core::group::queue::limits::UNFINISHED_LIMIT_MAX;
use headwater_core::group::queue::{BusiestKey, PartitionStatus};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Image, QueueSettings};
use headwater_core::names::GroupKey;

use super::Positions;
use super::logs::Logs;
use crate::group::queues::Statuses;
use crate::runtime::findings::{Finding, FindingReason};
use crate::runtime::limits::{GROUP_FINDINGS_MAX, QUEUE_REMOVAL_REPORT};

#[derive(Default)]
pub(super) struct QueueFindings {
    removals: BTreeMap<GroupKey, Removals>,
}

/// Tracks the unfinished records of a queue that were removed from the log.
#[derive(Default)]
struct Removals {
    count: u64,
    reported_until_ms: u64,
}

impl Removals {
    /// Stores the current number of removed records, and returns whether a finding should report
    /// it. A reset of the queue's offsets sets the number to 0, which ends the finding.
    fn observe(&mut self, now_ms: u64, count: u64) -> bool {
        if count > std::mem::replace(&mut self.count, count) {
            self.reported_until_ms = now_ms + QUEUE_REMOVAL_REPORT.as_millis() as u64;
        }
        count > 0 && now_ms < self.reported_until_ms
    }
}

impl QueueFindings {
    /// Returns at most one finding of each kind for each queue.
    pub(super) fn observe(
        &mut self,
        now_ms: u64,
        image: &Image,
        groups: &[Positions],
        logs: &Logs,
    ) -> Vec<Finding> {
        let mut findings = Vec::new();
        let mut previous = std::mem::take(&mut self.removals);
        for Positions { key, queue, .. } in groups {
            let Some(queue) = queue else {
                continue;
            };
            let statuses = &queue.started;
            if !queue.has_topics {
                let finding = Finding::new(
                    FindingReason::QueueHasNoTopic,
                    key.as_str(),
                    "the queue reads no topic",
                );
                findings.push(finding.with_arguments([key.as_str()]));
            }
            let settings = image.group_settings(key).queue();
            findings.extend(blocked(key, &settings, statuses));
            findings.extend(statuses.iter().find_map(|(partition, status)| {
                logs.offsets(*partition)
                    .filter(|log| status.end < log.end && is_full(status, &settings))?;
                let topic = image.topic_by_id(TopicId(partition.topic))?;
                Some(full(
                    key,
                    &settings,
                    &format!("{}/{}", topic.name, partition.index),
                    status,
                ))
            }));
            let mut removals = previous.remove(key).unwrap_or_default();
            let count = removed_count(image, statuses, logs);
            if removals.observe(now_ms, count) {
                let message = format!(
                    "{count} offsets were removed from the log before the queue had finished them"
                );
                findings.push(
                    Finding::new(FindingReason::QueueRecordsRemoved, key.as_str(), message)
                        .with_arguments([key.as_str()]),
                );
            }
            self.removals.insert(key.clone(), removals);
            findings.truncate(GROUP_FINDINGS_MAX);
        }
        findings
    }
}

fn blocked(key: &GroupKey, settings: &QueueSettings, statuses: &Statuses) -> Option<Finding> {
    let topic = settings.dead_letter_topic.as_deref()?;
    let error = statuses
        .values()
        .find_map(|it| it.dead_letter_error.as_ref())?;
    let count: u64 = statuses.values().map(|it| it.archiving).sum();
    let message = format!("{count} failed records wait for their dead letters: {error}");
    let finding = Finding::new(FindingReason::DeadLettersBlocked, key.as_str(), message);
    Some(finding.with_arguments([key.as_str(), "--dead-letter-topic", topic]))
}

/// Whether the partition has reached its limit of unfinished records, and waiting or failed records
/// take at least half of it. Reaching the limit with locked records alone is normal, because busy
/// workers always do so.
///
/// Behind a busy key, the count drops with each finished record until the next read. So a sample that
/// is slightly below the limit counts too, if records wait for their keys.
fn is_full(status: &PartitionStatus, settings: &QueueSettings) -> bool {
    let limit = u64::from(settings.unfinished_max);
    status.unfinished() + status.blocked.min(limit / 10) >= limit
        && 2 * (status.delayed + status.archiving + status.blocked) >= limit
}

fn full(
    key: &GroupKey,
    settings: &QueueSettings,
    partition: &str,
    status: &PartitionStatus,
) -> Finding {
    let delayed = status.delayed;
    let failed = status.archiving;
    let blocked = status.blocked;
    let limit = settings.unfinished_max;
    let (reason, message, remedy_at_maximum) = match status.busiest_key {
        Some(BusiestKey { offset, waiting }) if blocked > delayed + failed => (
            FindingReason::QueueBlockedByKey,
            format!(
                "{partition} has {delayed} delayed and {blocked} blocked records, and its limit is {limit}; \
                 {waiting} of them wait for their key behind offset {offset}"
            ),
            "read the record at that offset, which may be failing, delayed or one of very many with its key, and fix that",
        ),
        _ => (
            FindingReason::QueueFull,
            format!(
                "{partition} has {delayed} delayed and {failed} failed records, and its limit is {limit}"
            ),
            "fix the cause of the failures, shorten the backoff or the producers' delays, or add partitions",
        ),
    };
    let finding = Finding::new(reason, key.as_str(), message);
    if limit >= UNFINISHED_LIMIT_MAX {
        return finding.with_remedy(remedy_at_maximum);
    }
    finding.with_arguments([
        key.as_str(),
        "--max-unfinished",
        &UNFINISHED_LIMIT_MAX.to_string(),
    ])
}

/// Counts the records that were removed from the log before the queue finished them. This includes
/// removals that the coordinator has not noticed: it learns a new log start only from a fetch, and
/// a queue may have no workers.
///
/// A mirror copies a log start sooner than a queue's progress. So until the promotion, only the
/// source can tell whether a copied queue has lost records.
fn removed_count(image: &Image, statuses: &Statuses, logs: &Logs) -> u64 {
    let is_mirrored = |topic| {
        let topic = image.topic_by_id(TopicId(topic));
        topic.is_some_and(|it| it.unpromoted_link().is_some())
    };
    let own = statuses
        .iter()
        .filter(|(key, status)| status.copied.is_none() || !is_mirrored(key.topic));
    let counts = own.map(|(key, status)| {
        let undelivered = logs
            .offsets(*key)
            .map_or(0, |log| logs.count(*key, status.end..log.start));
        status.removed.saturating_add(undelivered)
    });
    counts.fold(0, u64::saturating_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removals_are_reported_for_an_hour_after_the_last_or_until_a_reset() {
        let mut removals = Removals::default();
        for (minute, count, is_reported) in [
            (0, 0, false),
            (1, 5, true),
            (60, 5, true),
            (61, 5, false),
            (62, 6, true),
            (63, 0, false),
        ] {
            assert_eq!(
                removals.observe(minute * 60_000, count),
                is_reported,
                "minute {minute}"
            );
        }
    }

    #[test]
    fn a_partition_that_locks_fill_is_not_reported() {
        for (acquired, delayed, expected) in
            [(2_000, 0, false), (0, 1_999, false), (1_000, 1_000, true)]
        {
            let status = PartitionStatus {
                acquired,
                delayed,
                ..PartitionStatus::default()
            };
            assert_eq!(
                is_full(&status, &QueueSettings::default()),
                expected,
                "{status:?}"
            );
        }
    }
}
