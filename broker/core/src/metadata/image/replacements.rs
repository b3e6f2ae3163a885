//! Replaces a topic with an empty one of the same name, and deletes the replaced topic (ADR 68).

use std::sync::Arc;

use headwater_record::LeaderEpoch;

use super::Image;
use super::brokers::invalid;
use crate::ids::TopicId;
use crate::limits::COUNTER_MAX;
use crate::metadata::replacement::replaced_name;
use crate::metadata::{
    Applied, CreateTopic, DeleteTopic, Rejected, ReplaceTopic, Replacement, Topic,
};

impl Image {
    /// Returns the topic that `successor` has replaced, until that topic is deleted or made writable.
    pub fn predecessor(&self, successor: &Topic) -> Option<&Topic> {
        let topic = self.topic(&replaced_name(&successor.name, successor.id))?;
        let replacement = topic.replacement.as_deref()?;
        (replacement.successor == successor.id).then_some(topic)
    }

    /// Fails if the topic could not be replaced once it is read-only, as for a lack of brokers.
    pub fn check_replacement(
        &self,
        id: TopicId,
        replacement: Replacement,
        default_namespace: &str,
    ) -> Result<(), Rejected> {
        let mut image = self.clone();
        image.set_read_only(id, true)?;
        let topic = image.user_topic(id)?;
        let command = ReplaceTopic {
            id,
            expected_revision: topic.revision,
            replacement,
            default_namespace: default_namespace.to_owned(),
            create_time_ms: topic.create_time_ms,
        };
        image.replace_topic(&command).map(drop)
    }

    pub(super) fn replace_topic(&mut self, command: &ReplaceTopic) -> Result<Applied, Rejected> {
        let topic = self.user_topic(command.id)?.clone();
        check_replaceable(&topic, command)?;
        let successor = command.replacement.successor;
        let name = replaced_name(&topic.name, successor);
        if let Some(other) = self.topic(&name) {
            return Err(Rejected::TopicExists { name, id: other.id });
        }
        // Creating the successor can fail, and a rejected command must change nothing.
        let mut image = self.clone();
        image.topics.remove(&topic.name);
        image.topic_names.insert(topic.id, name.clone());
        let replaced = Topic {
            name: name.clone(),
            revision: self.next_revision(),
            link: None,
            replacement: Some(Arc::new(command.replacement.clone())),
            ..topic.clone()
        };
        image.topics.insert(name, Arc::new(replaced));
        image.exceed_leader_epochs(&topic);
        let applied = image.create_successor(&topic, command)?;
        image.set_read_only(successor, true)?;
        *self = image;
        Ok(applied)
    }

    /// Creates the successor on the brokers of `topic`, so that they can copy its records without
    /// the network. If those brokers cannot take new replicas, the cluster places them.
    fn create_successor(
        &mut self,
        topic: &Topic,
        command: &ReplaceTopic,
    ) -> Result<Applied, Rejected> {
        let partition_count = command.replacement.shared_ends.len();
        let mut create = CreateTopic {
            id: command.replacement.successor,
            name: topic.name.clone(),
            default_namespace: command.default_namespace.clone(),
            partition_count: partition_count as u32,
            replication_factor: Some(topic.replication_factor),
            assignments: Vec::new(),
            config: topic.config.clone(),
            create_time_ms: command.create_time_ms,
        };
        if topic.has_replication_factor(topic.replication_factor) {
            let partitions = topic.partitions.iter().take(partition_count);
            create.assignments = partitions.map(|it| it.final_replicas().to_vec()).collect();
            if let Ok(applied) = self.create_topic(&create) {
                return Ok(applied);
            }
            create.assignments.clear();
        }
        self.create_topic(&create)
    }

    /// Makes new partitions start above the leader epochs of `topic`, whose name is free again.
    pub(super) fn exceed_leader_epochs(&mut self, topic: &Topic) {
        let epochs = topic.partitions.iter().map(|it| it.leader_epoch);
        let last_epoch = epochs.max().unwrap_or_default().0.min(COUNTER_MAX / 2);
        self.first_leader_epoch = self.first_leader_epoch.max(LeaderEpoch(last_epoch + 1));
    }

    pub(super) fn delete_replaced(&mut self, delete: &DeleteTopic) -> Result<Applied, Rejected> {
        let topic = self.user_topic(delete.id)?;
        let replacement = topic.replacement.as_deref();
        let successor = replacement.and_then(|it| self.topic_by_id(it.successor));
        if !successor.is_some_and(Topic::has_caught_up) {
            let allowed = "give a replaced topic whose successor has caught up with its source";
            return Err(invalid("topic", topic.name.as_str(), allowed));
        }
        self.delete_topic(delete)
    }
}

fn check_replaceable(topic: &Topic, command: &ReplaceTopic) -> Result<(), Rejected> {
    if topic.revision != command.expected_revision {
        return Err(Rejected::RevisionMismatch {
            expected: command.expected_revision,
            actual: topic.revision,
        });
    }
    let allowed = if !topic.is_read_only {
        "make it read-only first"
    } else if topic.unpromoted_link().is_some() {
        "a mirror writes it"
    } else if topic.replacement.is_some() {
        "it has been replaced already"
    } else {
        return Ok(());
    };
    Err(invalid("topic", topic.name.as_str(), allowed))
}
