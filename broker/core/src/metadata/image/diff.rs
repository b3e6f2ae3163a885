//! The differences between two images, and the derived fields that are maintained from them.

use std::sync::Arc;

use super::Image;
use crate::ids::TopicId;
use crate::metadata::entities::{DeletedTopic, Partition, Topic};
use crate::metadata::wire::Digest;
use crate::shared_vec::SharedVec;

/// A topic that differs between two images. At least one side is set, and both have the same id.
#[derive(Clone, Copy, Debug)]
pub struct TopicChange<'a> {
    /// `None` if the topic was created.
    pub before: Option<&'a Topic>,
    /// `None` if the topic was deleted.
    pub after: Option<&'a Topic>,
}

impl<'a> TopicChange<'a> {
    pub fn id(self) -> TopicId {
        self.after.or(self.before).expect("one side is set").id
    }

    /// Returns the index, old state and new state of each partition that differs.
    pub fn partitions(
        self,
    ) -> impl Iterator<Item = (u32, Option<&'a Partition>, Option<&'a Partition>)> {
        static NONE: SharedVec<Partition> = SharedVec::new();
        let partitions = |topic: Option<&'a Topic>| topic.map_or(&NONE, |it| &it.partitions);
        let changes = partitions(self.after).changes_since(partitions(self.before));
        changes.map(|(index, before, after)| (index as u32, before, after))
    }
}

impl Image {
    /// Returns the topics that differ from `before`, in the order of [`Image::all_topics`]. If one
    /// image derives from the other, the cost follows the number of changes.
    pub fn changed_topics<'a>(
        &'a self,
        before: &'a Image,
    ) -> impl Iterator<Item = TopicChange<'a>> {
        let groups = (before.groups_topic.as_ref(), self.groups_topic.as_ref());
        let user_topics = self.topics.changes_since(&before.topics);
        user_topics
            .map(|(_, before, after)| (before, after))
            .chain((groups.0 != groups.1).then_some(groups))
            .flat_map(|(before, after)| {
                let (before, after) = (before.map(Arc::as_ref), after.map(Arc::as_ref));
                let change = |before, after| Some(TopicChange { before, after });
                match before.zip(after) {
                    // The name was reused.
                    Some((old, new)) if old.id != new.id => {
                        [change(before, None), change(None, after)]
                    }
                    _ => [change(before, after), None],
                }
            })
            .flatten()
            // A renamed topic is missing under one name and new under another. It is one change:
            // a caller that saw a deletion would remove the topic's records.
            .filter_map(move |change| match (change.before, change.after) {
                (Some(old), None) if self.topic_by_id(old.id).is_some() => None,
                (None, Some(new)) => Some(TopicChange {
                    before: before.topic_by_id(new.id),
                    after: Some(new),
                }),
                _ => Some(change),
            })
    }

    /// Returns the deleted-topic markers that `before` does not have, in id order.
    pub fn newly_deleted_topics<'a>(
        &'a self,
        before: &'a Image,
    ) -> impl Iterator<Item = (TopicId, &'a DeletedTopic)> {
        let changes = self.deleted_topics.changes_since(&before.deleted_topics);
        changes
            .filter(|(_, before, _)| before.is_none())
            .filter_map(|(id, _, after)| Some((*id, after?.as_ref())))
    }

    /// Returns the topics that may have an unsettled partition, in the order of
    /// [`Image::all_topics`]. Changes by the current command are not considered.
    pub(super) fn unsettled_topics(&self) -> impl Iterator<Item = &Topic> {
        let user_topics = self.unsettled.keys().filter_map(|name| self.topic(name));
        user_topics.chain(self.groups_topic.as_deref())
    }

    /// Updates the derived fields, which must still be those of `before`.
    pub(in crate::metadata) fn update_derived(&mut self, before: &Image) {
        let mut digest = self.entity_digest;
        digest.update(before, self);
        self.entity_digest = digest;
        for (name, old, new) in self.topics.changes_since(&before.topics) {
            let is_unsettled = |new: &Arc<Topic>| match old {
                Some(old) if !before.unsettled.contains_key(name) => {
                    let mut changes = new.partitions.changes_since(&old.partitions);
                    changes.any(|(_, _, it)| it.is_some_and(Partition::is_unsettled))
                }
                _ => new.partitions.iter().any(Partition::is_unsettled),
            };
            if new.is_some_and(is_unsettled) {
                self.unsettled.insert(name.clone(), ());
            } else {
                self.unsettled.remove(name);
            }
        }
    }

    /// Computes the derived fields from scratch.
    pub(in crate::metadata) fn rebuild_derived(&mut self) {
        let empty = Image::default();
        self.unsettled.clone_from(&empty.unsettled);
        self.entity_digest = empty.entity_digest;
        self.update_derived(&empty);
    }

    /// Whether the digest still matches the contents. Visits the whole image.
    pub(crate) fn is_intact(&self) -> bool {
        let mut digest = Digest::default();
        digest.update(&Image::default(), self);
        digest == self.entity_digest
    }
}

impl Partition {
    /// Whether the partition is moving, has no leader, or has replicas that may have lost writes.
    fn is_unsettled(&self) -> bool {
        !self.moving_to.is_empty() || self.leader.is_none() || !self.last_known.is_empty()
    }
}
