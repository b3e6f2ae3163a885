//! Schedules the deletion of a topic's superseded metadata objects. A topic is checked after it
//! changes, and again after each grace period for as long as such objects remain.

use std::collections::BTreeMap;

use headwater_core::ids::TopicId;

/// Topics that may have superseded objects.
#[derive(Default)]
pub(super) struct SupersededObjects {
    /// The monotonic time at which each topic is due for a check.
    due_at_ms: BTreeMap<TopicId, u64>,
    /// Whether a check is in flight. One at a time is enough, because no client waits for it.
    is_running: bool,
}

impl SupersededObjects {
    /// Records that newer objects were written for these topics.
    pub(super) fn record_changes(&mut self, topics: impl Iterator<Item = TopicId>, now_ms: u64) {
        self.due_at_ms.extend(topics.map(|id| (id, now_ms)));
    }

    /// Returns the topic that has been due longest. Forgets the topics for which `exists` is false.
    pub(super) fn plan(
        &mut self,
        now_ms: u64,
        exists: impl Fn(TopicId) -> bool,
    ) -> Option<TopicId> {
        self.due_at_ms.retain(|&id, _| exists(id));
        if self.is_running {
            return None;
        }
        let due = self
            .due_at_ms
            .iter()
            .filter(|&(_, &due_ms)| due_ms <= now_ms);
        let id = due.min_by_key(|&(_, due_ms)| due_ms).map(|(&id, _)| id)?;
        self.due_at_ms.remove(&id);
        self.is_running = true;
        Some(id)
    }

    /// Records a completed check. `next_check_ms` is the time of the next one, if objects remain.
    pub(super) fn record_check(&mut self, id: TopicId, next_check_ms: Option<u64>) {
        self.is_running = false;
        if let Some(next_check_ms) = next_check_ms {
            // If the topic changed during the check, it already has an earlier due time. Keep that
            // one.
            self.due_at_ms.entry(id).or_insert(next_check_ms);
        }
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn id(n: u128) -> TopicId {
        TopicId(Uuid::from_u128(n))
    }

    #[test]
    fn a_topic_is_checked_until_no_superseded_object_remains() {
        let mut replaced = SupersededObjects::default();
        assert_eq!(replaced.plan(0, |_| true), None);
        replaced.record_changes([id(1)].into_iter(), 0);
        assert_eq!(replaced.plan(0, |_| true), Some(id(1)));
        replaced.record_changes([id(2)].into_iter(), 5);
        assert_eq!(replaced.plan(5, |_| true), None, "one at a time");
        replaced.record_check(id(1), Some(100));
        assert_eq!(replaced.plan(5, |_| true), Some(id(2)));
        replaced.record_check(id(2), None);
        assert_eq!(replaced.plan(99, |_| true), None);
        assert_eq!(replaced.plan(100, |_| true), Some(id(1)));
        replaced.record_changes([id(1)].into_iter(), 101);
        replaced.record_check(id(1), Some(900));
        assert_eq!(replaced.plan(101, |_| true), Some(id(1)), "it has changed");
        replaced.record_check(id(1), Some(200));
        assert_eq!(replaced.plan(200, |_| false), None, "it is deleted");
        assert_eq!(replaced.plan(200, |_| true), None);
    }
}
