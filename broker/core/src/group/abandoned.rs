//! Expires a group's offsets in abandoned topics: the group still has members, but none of them
//! uses the topic any more.

use std::collections::BTreeSet;

use headwater_log::PartitionKey;

use super::classic::{CONSUMER_PROTOCOL_TYPE, Generation};
use super::coordinator::GroupCoordinator;
use super::limits::{ABANDONMENT_CHECKS, EXPIRY_CHECK_MS};
use super::state::{Change, Group};
use crate::ids::TopicId;
use crate::names::GroupKey;

impl Generation {
    pub(super) fn partitions(&self) -> impl Iterator<Item = &PartitionKey> {
        self.members
            .values()
            .flat_map(|it| &it.assignment.partitions)
    }

    /// Whether the broker knows every member's topics. A subscription that it could not parse is
    /// stored as empty.
    fn has_known_subscriptions(&self) -> bool {
        let mut members = self.members.values();
        self.protocol_type == CONSUMER_PROTOCOL_TYPE
            && members.all(|it| !it.info.subscription.topics().is_empty())
    }
}

impl Group {
    /// Clears the abandoned mark of the topics of `assigned`, so that their offsets do not expire.
    pub(super) fn resume_topics<'a>(&mut self, assigned: impl Iterator<Item = &'a PartitionKey>) {
        for partition in assigned {
            if let Some(topic) = self.topics.get_mut(&TopicId(partition.topic)) {
                topic.abandoned_since_ms = None;
            }
        }
    }
}

impl GroupCoordinator<'_> {
    /// Notes which of the group's topics no member uses any more, and removes the offsets of those
    /// that have been unused for the retention period. Does nothing until the group's next check is
    /// due.
    pub(super) fn check_abandoned_topics(&mut self, key: &GroupKey) {
        let now = self.context.now;
        let retention_ms = self.config.abandoned_retention_ms;
        let group = self.state.groups.get_mut(key);
        let Some(group) = group.filter(|it| it.topic_check_ms <= now.monotonic_ms) else {
            return;
        };
        let interval_ms = (retention_ms / ABANDONMENT_CHECKS)
            .clamp(*EXPIRY_CHECK_MS.start(), *EXPIRY_CHECK_MS.end());
        group.topic_check_ms = now.monotonic_ms + interval_ms;
        let topology = &self.state.topology;
        if self.context.wall_clock_suspect
            || topology.is_cleanup_paused
            || topology.is_below_recovery_level
            || self.is_queue(key)
        {
            return;
        }
        let (Some(group), Some(used)) = (self.state.groups.get(key), self.used_topics(key)) else {
            return;
        };
        let existing = group
            .topics
            .iter()
            .filter(|(id, _)| topology.name(**id).is_some());
        let expiry_time = self.context.expiry_time(retention_ms);
        let changes = existing.filter_map(|(&topic, state)| {
            match (used.contains(&topic), state.abandoned_since_ms) {
                (true, None) => None,
                (true, Some(_)) => Some(Change::topic(topic, state.initial_partitions)),
                (false, Some(since_ms)) if !self.context.must_redate(since_ms) => expiry_time
                    .is_expired(Some(since_ms), Some(retention_ms))
                    .then_some(Change::TopicRemoved(topic)),
                (false, _) => Some(Change::TopicAbandoned {
                    topic,
                    since_ms: now.wall_ms,
                }),
            }
        });
        for change in changes.collect::<Vec<_>>() {
            self.write(key, change);
        }
    }

    /// Returns the topics that are subscribed to or assigned, or have a pending offset. Returns
    /// `None` if the subscriptions are unknown, or if the group is empty, because an empty group
    /// expires as a whole.
    fn used_topics(&self, key: &GroupKey) -> Option<BTreeSet<TopicId>> {
        let group = self.state.groups.get(key)?;
        let topology = &self.state.topology;
        let subscribed = match self.state.classic.get(key) {
            Some(classic) if group.generation.as_ref()?.has_known_subscriptions() => {
                classic.subscribed_topics()
            }
            None if !group.members.is_empty() => {
                let members: Vec<_> = group.members.keys().collect();
                group
                    .subscribers_by_topic(&members, topology)
                    .into_keys()
                    .collect()
            }
            _ => return None,
        };
        let subscribed = subscribed
            .into_iter()
            .filter_map(|name| Some(topology.topic(name)?.id));
        let owned = group
            .members
            .values()
            .flat_map(|it| it.membership.owned.keys());
        let assigned = group.generation.iter().flat_map(|it| it.partitions());
        let partitions = owned
            .chain(assigned)
            .copied()
            .chain(self.state.pending.partitions(key));
        Some(
            partitions
                .map(|it| TopicId(it.topic))
                .chain(subscribed)
                .collect(),
        )
    }
}
