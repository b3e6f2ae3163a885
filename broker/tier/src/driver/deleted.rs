//! Tracks the deletion of deleted topics' objects: deletes them, checks again after the grace
//! period, then forgets the topic.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::TopicId;

/// Backoff for a topic after a failed store request.
const RETRY_MS: u64 = 10_000;

/// Deleted topics that may still have objects.
#[derive(Default)]
pub(super) struct TopicDeletions {
    topics: BTreeMap<TopicId, DeletionState>,
    /// The topic whose objects are being deleted. One at a time is enough, because no client waits
    /// for the deletion.
    running: Option<TopicId>,
}

#[derive(Clone, Copy, Default)]
struct DeletionState {
    /// Monotonic time since which no object of the topic has been found.
    empty_since_ms: Option<u64>,
    /// Earliest time to retry after a failure.
    retry_at_ms: u64,
}

impl TopicDeletions {
    /// Chooses the next topic whose objects to delete, among `deleted_topics` (deleted topics that
    /// may still have objects in the tier). `is_busy` returns whether a write for the topic is
    /// still in flight. Such a write may yet create an object, so an empty listing does not count
    /// as final.
    pub(super) fn plan(
        &mut self,
        deleted_topics: impl Iterator<Item = TopicId>,
        grace_ms: u64,
        now_ms: u64,
        is_busy: impl Fn(TopicId) -> bool,
    ) -> Option<TopicId> {
        let deleted_topics: BTreeSet<TopicId> = deleted_topics.collect();
        self.topics.retain(|id, _| deleted_topics.contains(id));
        for id in deleted_topics {
            let topic = self.topics.entry(id).or_default();
            if is_busy(id) {
                topic.empty_since_ms = None;
            }
        }
        if self.running.is_some() {
            return None;
        }
        let due = self.topics.iter().find(|(_, topic)| {
            let waited = topic
                .empty_since_ms
                .is_none_or(|since_ms| now_ms.saturating_sub(since_ms) >= grace_ms);
            waited && topic.retry_at_ms <= now_ms
        });
        self.running = due.map(|(&id, _)| id);
        self.running
    }

    /// Records the number of objects deleted, or `None` if a store request failed. Returns whether
    /// the topic's objects are all gone, so that its deletion no longer waits for the tier.
    pub(super) fn record_result(
        &mut self,
        id: TopicId,
        deleted_count: Option<usize>,
        now_ms: u64,
    ) -> bool {
        self.running = None;
        let Some(topic) = self.topics.get_mut(&id) else {
            return false;
        };
        match (deleted_count, topic.empty_since_ms) {
            (Some(0), Some(_)) => return true,
            (Some(0), None) => topic.empty_since_ms = Some(now_ms),
            // There may be more objects.
            (Some(_), _) => topic.empty_since_ms = None,
            // Start over after a backoff, and let other topics run meanwhile.
            (None, _) => {
                topic.empty_since_ms = None;
                topic.retry_at_ms = now_ms + RETRY_MS;
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    const GRACE_MS: u64 = 1_000;

    fn id(n: u128) -> TopicId {
        TopicId(Uuid::from_u128(n))
    }

    fn plan(deleted: &mut TopicDeletions, now_ms: u64, busy: bool) -> Option<TopicId> {
        deleted.plan([id(1)].into_iter(), GRACE_MS, now_ms, |_| busy)
    }

    #[test]
    fn a_topic_is_gone_after_two_empty_listings_a_grace_period_apart() {
        let mut deleted = TopicDeletions::default();
        assert_eq!(plan(&mut deleted, 0, false), Some(id(1)));
        assert_eq!(plan(&mut deleted, 0, false), None, "one at a time");
        assert!(!deleted.record_result(id(1), Some(7), 10));
        assert_eq!(
            plan(&mut deleted, 10, false),
            Some(id(1)),
            "more may be there"
        );
        assert!(!deleted.record_result(id(1), Some(0), 20));
        assert_eq!(plan(&mut deleted, 1_019, false), None);
        assert_eq!(plan(&mut deleted, 1_020, false), Some(id(1)));
        assert!(
            !deleted.record_result(id(1), Some(1), 1_020),
            "an object was written late"
        );
        assert_eq!(plan(&mut deleted, 1_020, false), Some(id(1)));
        assert!(!deleted.record_result(id(1), Some(0), 1_030));
        assert_eq!(plan(&mut deleted, 2_030, false), Some(id(1)));
        assert!(deleted.record_result(id(1), Some(0), 2_030));
    }

    #[test]
    fn deletion_waits_for_writes_in_flight() {
        let mut deleted = TopicDeletions::default();
        for now_ms in [0, 500, 1_000, 5_000] {
            assert_eq!(plan(&mut deleted, now_ms, true), Some(id(1)));
            assert!(
                !deleted.record_result(id(1), Some(0), now_ms),
                "a write may still complete"
            );
        }
        assert_eq!(plan(&mut deleted, 5_999, false), None);
        assert_eq!(plan(&mut deleted, 6_000, false), Some(id(1)));
        assert!(deleted.record_result(id(1), Some(0), 6_000));
    }

    #[test]
    fn a_failing_deletion_does_not_block_other_topics() {
        let mut deleted = TopicDeletions::default();
        let both = || [id(1), id(2)].into_iter();
        let mut seen = BTreeSet::new();
        for now_ms in 0..2 {
            let next = deleted.plan(both(), GRACE_MS, now_ms, |_| false).unwrap();
            assert!(!deleted.record_result(next, None, now_ms));
            seen.insert(next);
        }
        assert_eq!(seen.len(), 2);
        assert_eq!(deleted.plan(both(), GRACE_MS, 2, |_| false), None);
        let later = deleted.plan(both(), GRACE_MS, RETRY_MS + 1, |_| false);
        assert!(later.is_some());
    }
}
