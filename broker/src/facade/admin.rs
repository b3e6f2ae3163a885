//! Topics: create, look up, change, delete.

use std::sync::Arc;

use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::{
    Command, CreateTopic, DeleteTopic, EffectiveConfig, Topic, TopicConfig, UpdateTopic,
};
use headwater_core::names::TopicName;
use headwater_core::replica::Outcome;
use headwater_record::{Compression, Offset};
use uuid::Uuid;

use super::{Broker, Route};
use crate::auth::{Action, Principal, Resource};
use crate::error::BrokerError;
use crate::partition::shown::Published;

/// A topic to be created.
pub struct TopicPlan {
    /// `name` or `namespace/name`.
    pub name: String,
    /// `None` is the broker's default.
    pub partitions: Option<u32>,
    /// `None` is the cluster's rule.
    pub replication_factor: Option<u32>,
    /// Settings that are not the defaults.
    pub config: TopicConfig,
}

/// A change of a topic.
#[derive(Clone)]
pub struct TopicChange {
    /// `name` or `namespace/name`.
    pub name: String,
    /// Refuse unless it is this one; empty: whichever has the name.
    pub topic_id: String,
    /// Refuse unless the topic is at this revision.
    pub revision: Option<u64>,
    /// Grow to this many partitions.
    pub partitions: Option<u32>,
    /// Hold each partition on so many brokers.
    pub replication_factor: Option<u32>,
    /// New values.
    pub config: TopicConfig,
    /// Names of the settings that change; those without a new value return to the default.
    pub settings: Vec<&'static str>,
}

impl Broker {
    /// Creates a topic; its partitions can be written to when this returns.
    pub async fn create_topic(
        &self,
        principal: &Principal,
        plan: TopicPlan,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        let name = self.topic_name("topic.name", &plan.name)?;
        self.authorize(principal, Action::Administer, Resource::Topic(&name))?;
        let partitions = plan.partitions.unwrap_or_else(|| self.default_partitions());
        self.check_room(partitions as usize)?;
        let command = Command::CreateTopic(CreateTopic {
            id: TopicId(Uuid::new_v4()),
            name: name.clone(),
            default_namespace: self.settings.default_namespace.clone(),
            partitions,
            replication_factor: plan.replication_factor,
            config: plan.config,
            create_time_ms: self.clock.now().wall_ms,
        });
        self.change(&name, command, validate_only).await
    }

    /// The partitions of a new topic that asks for no number.
    pub fn default_partitions(&self) -> u32 {
        let own = self.settings.topics.partitions;
        self.image()
            .topic_defaults()
            .map_or(own, |defaults| defaults.partitions)
    }

    /// Changes a topic's settings or how many replicas it has, or grows it.
    pub async fn update_topic(
        &self,
        principal: &Principal,
        change: TopicChange,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        self.edit_topic(principal, &change.name, validate_only, |_| {
            Ok(change.clone())
        })
        .await
    }

    /// The same for a change that depends on the topic.
    pub async fn edit_topic(
        &self,
        principal: &Principal,
        name: &str,
        validate_only: bool,
        edit: impl Fn(&Topic) -> Result<TopicChange, BrokerError>,
    ) -> Result<Topic, BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, Action::Administer, name)?;
        let change = edit(topic)?;
        check_id(topic, &change.topic_id)?;
        let wanted = change.partitions.unwrap_or_default() as usize;
        self.check_room(wanted.saturating_sub(topic.partitions.len()))?;
        if change.replication_factor > Some(topic.replicas() as u32) {
            self.check_reach("topic.replication_factor", topic)?;
        }
        let mut config = topic.config.clone();
        config.take(&change.settings, &change.config);
        let command = Command::UpdateTopic(UpdateTopic {
            id: topic.id,
            // What was read is what is changed: another change in between is not overwritten.
            expected_revision: change.revision.map_or(topic.revision, Revision),
            partitions: change.partitions,
            // Clusters of older brokers cannot change it, but may be told what it is.
            replication_factor: change
                .replication_factor
                .filter(|asked| [topic.replication_factor, topic.replicas() as u32] != [*asked; 2]),
            config,
        });
        self.change(&topic.name, command, validate_only).await
    }

    /// Whether other brokers reach all records of a topic that is to get new replicas.
    pub(super) fn check_reach(&self, field: &str, topic: &Topic) -> Result<(), BrokerError> {
        if self.tier.as_ref().is_some_and(|tier| !tier.is_private) {
            return Ok(());
        }
        let mut heads = topic
            .partitions
            .iter()
            .filter_map(|partition| partition.tier);
        if heads.all(|head| head.start == head.end) {
            return Ok(());
        }
        let message = format!(
            "topic {} has records in a tier that not all brokers reach, such as fs: in a data directory; stop the broker \
             that has it, move its objects to a shared store under the same keys, and set tier.url on every broker",
            topic.name
        );
        Err(BrokerError::invalid(field, message))
    }

    /// Whether this broker may hold that many more partitions.
    fn check_room(&self, added: usize) -> Result<(), BrokerError> {
        let (present, max) = (self.registry.count(), self.settings.limits.partitions_max);
        if present + added <= max {
            return Ok(());
        }
        let message = format!(
            "{added} new and {present} existing partitions would exceed this broker's limit of \
             {max}; delete topics, or raise limits.partitions_max"
        );
        Err(BrokerError::invalid("topic.partitions", message))
    }

    async fn change(
        &self,
        name: &TopicName,
        command: Command,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        let present = self.image();
        let level = command.feature_level();
        // Whoever asks for a newer setting gives up the way back to a version that does not know it.
        let raise =
            (level > present.feature_level()).then_some(Command::RaiseFeatureLevel { level });
        let image = if validate_only {
            let mut image = (*present).clone();
            for command in raise.iter().chain([&command]) {
                image.apply(command)?;
            }
            Arc::new(image)
        } else {
            if let Some(raise) = raise {
                self.metadata.propose(raise).await?;
            }
            self.metadata.propose(command).await?;
            self.metadata.carried_out().await;
            self.image()
        };
        image
            .topic(name)
            .cloned()
            .ok_or_else(|| BrokerError::TopicNotFound {
                topic: name.to_string(),
                nearest: Vec::new(),
            })
    }

    /// Deletes a topic. Its records cannot be read when this returns; its files go soon after.
    pub async fn delete_topic(
        &self,
        principal: &Principal,
        name: &str,
        topic_id: &str,
    ) -> Result<(), BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, Action::Administer, name)?;
        check_id(topic, topic_id)?;
        // Objects that were put there before tier.url was taken away go when it is back.
        let has_objects = topic
            .partitions
            .iter()
            .any(|partition| partition.tier.is_some());
        self.metadata
            .propose(Command::DeleteTopic(DeleteTopic {
                id: topic.id,
                tiered: self.tier.is_some() || has_objects,
            }))
            .await?;
        self.metadata.carried_out().await;
        Ok(())
    }

    /// One topic.
    pub fn get_topic(&self, principal: &Principal, name: &str) -> Result<Topic, BrokerError> {
        self.topic(&self.image(), principal, Action::Describe, name)
            .cloned()
    }

    /// Topics by name, behind `after`, of one namespace or (if it is empty) of all.
    pub fn list_topics(
        &self,
        principal: &Principal,
        namespace: &str,
        after: &str,
        count: usize,
    ) -> Vec<Topic> {
        let image = self.image();
        let topics = image.topics().filter(|topic| {
            topic.name.as_str() > after
                && (namespace.is_empty() || topic.name.namespace() == namespace)
                && self.may_describe(principal, Resource::Topic(&topic.name))
        });
        topics.take(count).cloned().collect()
    }

    /// Settings in force.
    pub fn effective(&self, topic: &Topic) -> EffectiveConfig {
        self.image()
            .effective(topic, &self.settings.topics.effective())
    }

    pub(super) fn compression_of(&self, topic: &Topic) -> Compression {
        self.effective(topic).compression
    }

    /// What one partition shows, if it is open.
    pub fn published(&self, topic: &Topic, index: usize) -> Option<Arc<Published>> {
        let partition = self.partition_of(topic, index as i32).ok()?;
        partition.handle.published()
    }

    /// Moves a log start; `None` is the high watermark.
    pub async fn delete_records(
        &self,
        principal: &Principal,
        topic: &str,
        partition: i32,
        before: Option<Offset>,
    ) -> Result<Offset, BrokerError> {
        let partition = match self.way(principal, Action::Administer, topic, partition)? {
            Route::Here(partition) => partition,
            Route::At(elsewhere) => {
                return self.forwarding().delete_records(&elsewhere, before).await;
            }
        };
        match partition.handle.delete_records(before).await {
            Ok(Outcome::StartMoved(start)) => Ok(start),
            Ok(Outcome::Appended { .. }) => unreachable!("delete-records appends nothing"),
            Err(refusal) => Err(BrokerError::Refused {
                topic: partition.topic.to_string(),
                partition: partition.partition,
                refusal,
            }),
        }
    }
}

/// Whether a topic is the one that was asked for by its id, if it was.
fn check_id(topic: &Topic, asked: &str) -> Result<(), BrokerError> {
    if asked.is_empty() || asked == topic.id.to_string() {
        return Ok(());
    }
    Err(BrokerError::TopicNotFound {
        topic: format!("{} with id {asked}", topic.name),
        nearest: Vec::new(),
    })
}
