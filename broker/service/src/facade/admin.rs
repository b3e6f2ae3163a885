//! Topic administration: create, describe, update and delete.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::{BrokerId, Revision, TopicId};
use headwater_core::metadata::{
    Applied, Command, CreateTopic, DeleteTopic, EffectiveConfig, Image, Rejected, Topic,
    TopicConfig, UpdateTopic,
};
use headwater_core::replica::Outcome;
use headwater_record::{Compression, Offset};
use tokio::time::Instant;
use uuid::Uuid;

use super::{Broker, Route};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::findings::FindingReason;
use crate::runtime::limits::CONFLICT_RETRY_TIMEOUT;
use crate::storage::partition::published::PublishedState;

/// A topic to be created.
pub struct TopicPlan {
    /// `name` or `namespace/name`.
    pub name: String,
    /// `None` selects the broker's default.
    pub partitions: Option<u32>,
    /// `None` selects the cluster's default.
    pub replication_factor: Option<u32>,
    /// The replicas of each partition. If it is empty, the cluster places them.
    pub assignments: Vec<Vec<BrokerId>>,
    /// Settings that override the defaults.
    pub config: TopicConfig,
}

/// An update of a topic.
#[derive(Clone)]
pub struct TopicChange {
    /// `name` or `namespace/name`.
    pub name: String,
    /// Expected topic id. If empty, any topic with this name matches.
    pub topic_id: String,
    /// Expected revision; the update is rejected if the topic has another.
    pub revision: Option<u64>,
    /// Grow to this many partitions.
    pub partitions: Option<u32>,
    /// New number of replicas per partition.
    pub replication_factor: Option<u32>,
    /// New values of the settings named in `settings`.
    pub config: TopicConfig,
    /// Names of the settings that change; those without a new value return to the default.
    pub settings: Vec<&'static str>,
}

impl TopicChange {
    /// Returns the permissions that the update needs, which may be the same twice.
    pub fn actions(&self) -> [Action; 2] {
        let changes_layout = self.partitions.is_some() || self.replication_factor.is_some();
        match (changes_layout, self.settings.is_empty()) {
            (true, true) => [Action::Alter; 2],
            (true, false) => [Action::Alter, Action::AlterConfigs],
            (false, _) => [Action::AlterConfigs; 2],
        }
    }
}

impl Broker {
    /// Creates a topic. Its partitions are writable when this returns.
    #[boxed]
    pub async fn create_topic(
        &self,
        principal: &Principal,
        plan: TopicPlan,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        let name = self.topic_name("topic.name", &plan.name)?;
        self.authorize(principal, Action::Create, Resource::Topic(&name))?;
        // Kafka clients write topic `orders` of namespace `shop` as `shop.orders`. A topic that is
        // named `shop.orders` in the default namespace would take that Kafka name. So if `shop` is
        // a tenant, the caller must also be allowed to create `shop/orders`.
        let owned = name.colliding_name(self.default_namespace());
        if let Some(owned) = owned.filter(|it| {
            self.tenants().contains(it.namespace()) && self.image().topic(&name).is_none()
        }) {
            self.authorize(principal, Action::Create, Resource::Topic(&owned))?;
        }
        let partitions = plan.partitions.unwrap_or_else(|| self.default_partitions());
        let create = |image: &Image| {
            // Skip the partition limit if the topic exists, so that the client gets "already
            // exists" even from a broker that is at its limit.
            if image.topic(&name).is_none() {
                self.check_partition_limit(partitions as usize)?;
            }
            Ok(Command::CreateTopic(CreateTopic {
                id: TopicId(Uuid::new_v4()),
                name: name.clone(),
                default_namespace: self.settings.default_namespace.clone(),
                partition_count: partitions,
                replication_factor: plan.replication_factor,
                assignments: plan.assignments.clone(),
                config: plan.config.clone(),
                create_time_ms: self.clock.now().wall_ms,
            }))
        };
        self.change_topic(validate_only, &create).await
    }

    /// Returns the partition count for a new topic that specifies none.
    pub fn default_partitions(&self) -> u32 {
        let local_default = self.settings.topics.partitions;
        self.image()
            .topic_defaults()
            .map_or(local_default, |defaults| defaults.partition_count)
    }

    /// Updates a topic's settings, replication factor or partition count. Without an expected
    /// revision, all concurrent updates apply.
    #[boxed]
    pub async fn update_topic(
        &self,
        principal: &Principal,
        change: TopicChange,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        let edit = |_: &Topic| Ok(change.clone());
        self.edit_topic(
            principal,
            change.actions(),
            &change.name,
            validate_only,
            &edit,
        )
        .await
    }

    /// Like `update_topic`, for an update that depends on the current topic. `edit` runs again
    /// after each conflicting update.
    #[boxed]
    pub async fn edit_topic(
        &self,
        principal: &Principal,
        actions: [Action; 2],
        name: &str,
        validate_only: bool,
        edit: &(dyn Fn(&Topic) -> Result<TopicChange, BrokerError> + Sync),
    ) -> Result<Topic, BrokerError> {
        let update = |image: &Image| {
            let topic = self.topic(image, principal, actions[0], name)?;
            if actions[1] != actions[0] {
                self.authorize(principal, actions[1], Resource::Topic(&topic.name))?;
            }
            self.update_command(topic, &edit(topic)?)
        };
        self.change_topic(validate_only, &update).await
    }

    fn update_command(&self, topic: &Topic, change: &TopicChange) -> Result<Command, BrokerError> {
        check_id(topic, &change.topic_id)?;
        // The command replaces all settings, including the unchanged ones copied from `topic`. It
        // must therefore expect exactly the revision of `topic`.
        let actual = topic.revision;
        if let Some(expected) = change.revision.map(Revision).filter(|it| *it != actual) {
            return Err(Rejected::RevisionMismatch { expected, actual }.into());
        }
        let requested_partitions = change.partitions.unwrap_or_default() as usize;
        let added = requested_partitions.saturating_sub(topic.partitions.len());
        self.check_partition_limit(added)?;
        self.image()
            .check_partition_quota(&topic.name, added as u32, self.default_namespace())?;
        // Omit the replication factor if it is unchanged. A cluster at an older feature level
        // cannot change it, but must still accept a request that repeats the current value.
        let replication_factor = change
            .replication_factor
            .filter(|it| !topic.has_replication_factor(*it));
        let current_factor = topic
            .replication_factor
            .min(topic.final_replica_count() as u32);
        if replication_factor > Some(current_factor) {
            self.check_tier_is_shared("topic.replication_factor", topic)?;
        }
        let mut config = topic.config.clone();
        config.copy_settings(&change.settings, &change.config);
        Ok(Command::UpdateTopic(UpdateTopic {
            id: topic.id,
            expected_revision: actual,
            partition_count: change.partitions,
            replication_factor,
            assignments: Vec::new(),
            config,
        }))
    }

    /// Grows a topic to `count` partitions, which must be more than it has. `assignments` names the replicas of the new ones.
    #[boxed]
    pub async fn add_partitions(
        &self,
        principal: &Principal,
        name: &str,
        count: u32,
        assignments: Option<Vec<Vec<BrokerId>>>,
        validate_only: bool,
    ) -> Result<Topic, BrokerError> {
        let update = |image: &Image| {
            let topic = self.topic(image, principal, Action::Alter, name)?;
            let current_count = topic.partitions.len();
            let added = (count as usize).saturating_sub(current_count);
            if added == 0 {
                let message = format!(
                    "the topic already has {current_count} partitions; the new count must be higher"
                );
                return Err(BrokerError::invalid("count", message));
            }
            if assignments
                .as_ref()
                .is_some_and(|lists| lists.len() != added)
            {
                let message =
                    format!("specify one assignment for each of the {added} new partitions");
                return Err(BrokerError::invalid("assignments", message));
            }
            self.check_partition_limit(added)?;
            image.check_partition_quota(&topic.name, added as u32, self.default_namespace())?;
            Ok(Command::UpdateTopic(UpdateTopic {
                id: topic.id,
                expected_revision: topic.revision,
                partition_count: Some(count),
                replication_factor: None,
                assignments: assignments.clone().unwrap_or_default(),
                config: topic.config.clone(),
            }))
        };
        self.change_topic(validate_only, &update).await
    }

    /// Checks that other brokers can read all tiered records of a topic that is about to get new
    /// replicas.
    pub(super) fn check_tier_is_shared(
        &self,
        field: &str,
        topic: &Topic,
    ) -> Result<(), BrokerError> {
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
            "topic {} has records in a tier that not all brokers reach, such as fs: in a data \
             directory; stop the broker that has it, move its objects to a shared store under \
             the same keys, and set tier.url on every broker",
            topic.name
        );
        Err(BrokerError::invalid(field, message))
    }

    /// Checks that `added` more partitions stay within this broker's limit.
    pub(super) fn check_partition_limit(&self, added: usize) -> Result<(), BrokerError> {
        let (current_count, max) = (self.registry.count(), self.settings.limits.partitions_max);
        if current_count + added <= max {
            return Ok(());
        }
        let message = format!(
            "{added} new and {current_count} existing partitions would exceed this broker's limit of \
             {max}; delete topics, or raise limits.partitions_max"
        );
        Err(BrokerError::invalid("topic.partitions", message))
    }

    /// Creates or updates a topic, and returns it.
    async fn change_topic(
        &self,
        validate_only: bool,
        build: &(dyn Fn(&Image) -> Result<Command, BrokerError> + Sync),
    ) -> Result<Topic, BrokerError> {
        let (image_before, command) = self.submit(validate_only, build).await?;
        let id = match &command {
            Command::CreateTopic(CreateTopic { id, .. })
            | Command::UpdateTopic(UpdateTopic { id, .. }) => *id,
            other => unreachable!("{other:?} leaves no topic"),
        };
        if let Some(topic) = self.image().topic_by_id(id).filter(|_| !validate_only) {
            return Ok(topic.clone());
        }
        // The request is a dry run, or the topic was deleted right after the change. In both cases,
        // compute the resulting topic from the earlier image and report success.
        let image = preview(&image_before, &command)?;
        let topic = image.topic_by_id(id).expect("the command was accepted");
        Ok(topic.clone())
    }

    /// Builds a command from the image and proposes it, retrying if the topic changed in between.
    /// If building fails, catches up with the quorum and tries once more, so that a stale image
    /// causes no error.
    ///
    /// Returns the command and the image it was built from, after this broker has opened or closed
    /// the affected partitions.
    async fn submit(
        &self,
        validate_only: bool,
        build: &(dyn Fn(&Image) -> Result<Command, BrokerError> + Sync),
    ) -> Result<(Arc<Image>, Command), BrokerError> {
        let deadline = Instant::now() + CONFLICT_RETRY_TIMEOUT;
        let mut is_image_current = false;
        loop {
            let image = self.image();
            let built = build(&image).and_then(|mut command| {
                let level = image.adapt_topic_command(&mut command)?;
                if validate_only || level > image.feature_level() {
                    preview(&image, &command)?;
                }
                Ok((command, level))
            });
            match built {
                Ok((command, _)) if validate_only => return Ok((image, command)),
                Ok((command, level)) => match self.propose_at(level, command.clone()).await {
                    Err(BrokerError::Metadata(
                        Rejected::RevisionMismatch { .. } | Rejected::TopicNotFound { .. },
                    )) if Instant::now() < deadline => {}
                    Err(error) => return Err(error),
                    Ok(()) => {
                        self.metadata.wait_reconciled().await;
                        return Ok((image, command));
                    }
                },
                Err(error @ (BrokerError::Denied { .. } | BrokerError::InvalidName { .. })) => {
                    return Err(error);
                }
                Err(error) if is_image_current => return Err(error),
                Err(_) => self.metadata.catch_up().await,
            }
            is_image_current = true;
        }
    }

    /// Proposes a command, first raising the feature level if the command requires it. Raising the
    /// level rules out a downgrade.
    pub(super) async fn propose_at_level(&self, command: Command) -> Result<(), BrokerError> {
        self.propose_at(command.feature_level(), command).await
    }

    /// Proposes a command of a feature that the cluster may not have used yet.
    ///
    /// Raising the feature level rules out a downgrade. So below the command's level, this tries it
    /// on a copy of the metadata first, and leaves the level as it is if it fails or has no effect.
    pub(super) async fn propose_if_effective(
        &self,
        command: Command,
    ) -> Result<Applied, BrokerError> {
        let image = self.image();
        let level = command.feature_level();
        if image.feature_level() < level {
            let mut raised = preview(&image, &Command::RaiseFeatureLevel { level })?;
            if raised.apply(&command)? == Applied::NoChange {
                return Ok(Applied::NoChange);
            }
            image.check_implicit_raise(level)?;
            self.metadata.raise_feature_level(level).await?;
        }
        self.metadata.propose(command).await
    }

    async fn propose_at(&self, level: u32, command: Command) -> Result<(), BrokerError> {
        self.metadata.raise_feature_level(level).await?;
        self.metadata.propose(command).await.map(drop)
    }

    /// Deletes a topic. Its records are unreadable when this returns; its files are removed soon
    /// after.
    #[boxed]
    pub async fn delete_topic(
        &self,
        principal: &Principal,
        name: &str,
        topic_id: &str,
    ) -> Result<(), BrokerError> {
        let delete = |image: &Image| {
            let topic = self.topic(image, principal, Action::Delete, name)?;
            check_id(topic, topic_id)?;
            // The topic may have objects from before `tier.url` was unset. Marking it as tiered
            // ensures that they are deleted once a tier is configured again.
            let has_objects = topic.partitions.iter().any(|it| it.tier.is_some());
            Ok(Command::DeleteTopic(DeleteTopic {
                id: topic.id,
                tiered: self.tier.is_some() || has_objects,
            }))
        };
        self.submit(false, &delete).await.map(drop)
    }

    pub fn get_topic(&self, principal: &Principal, name: &str) -> Result<Topic, BrokerError> {
        self.topic(&self.image(), principal, Action::Describe, name)
            .cloned()
    }

    /// Lists up to `count` topics whose names sort after `after`. An empty `namespace` matches all
    /// namespaces.
    pub fn list_topics(
        &self,
        principal: &Principal,
        namespace: &str,
        after: &str,
        count: usize,
    ) -> Vec<Topic> {
        let image = self.image();
        image
            .topics()
            .filter(|topic| {
                topic.name.as_str() > after
                    && (namespace.is_empty() || topic.name.namespace() == namespace)
                    && self.may_describe(principal, Resource::Topic(&topic.name))
            })
            .take(count)
            .cloned()
            .collect()
    }

    /// Returns the topic's effective settings.
    pub fn effective_config(&self, topic: &Topic) -> EffectiveConfig {
        self.image()
            .effective_config(topic, &self.settings.topics.effective())
    }

    pub(super) fn compression_of(&self, topic: &Topic) -> Compression {
        self.effective_config(topic).compression
    }

    /// Returns the published state of a partition, if it is open.
    pub fn published_state(&self, topic: &Topic, index: usize) -> Option<Arc<PublishedState>> {
        let partition = self.partition_of(topic, index as i32).ok()?;
        partition.handle.published()
    }

    /// Advances the log start offset to `before`, or to the high watermark if it is `None`.
    #[boxed]
    pub async fn delete_records(
        &self,
        principal: &Principal,
        topic: &str,
        partition: i32,
        before: Option<Offset>,
    ) -> Result<Offset, BrokerError> {
        let partition = match self.authorized_route(principal, Action::Delete, topic, partition)? {
            Route::Local(partition) => partition,
            Route::Remote(remote) => {
                return self.forwarding().delete_records(&remote, before).await;
            }
        };
        let is_damaged = || Some(partition.handle.published()?.view.is_damaged());
        let was_damaged = is_damaged();
        match partition.handle.delete_records(before).await {
            Ok(Outcome::StartMoved(start)) => {
                if (was_damaged, is_damaged()) == (Some(true), Some(false)) {
                    let subject = format!("{}/{}", partition.topic, partition.partition);
                    self.findings.remove(FindingReason::DataLoss, &subject);
                }
                Ok(start)
            }
            Ok(Outcome::Appended { .. } | Outcome::Marked { .. }) => {
                unreachable!("delete-records appends nothing")
            }
            Err(rejection) => Err(BrokerError::Rejected {
                topic: partition.topic.to_string(),
                partition: partition.partition,
                rejection,
            }),
        }
    }
}

/// Returns the image that results from applying `command` at the feature level it requires.
pub(super) fn preview(image: &Image, command: &Command) -> Result<Image, Rejected> {
    let mut image = image.clone();
    let level = command.feature_level();
    image.apply(&Command::RaiseFeatureLevel { level })?;
    image.apply(command)?;
    Ok(image)
}

/// Checks that the topic has the expected id, unless that is empty.
fn check_id(topic: &Topic, expected_id: &str) -> Result<(), BrokerError> {
    if expected_id.is_empty() || expected_id == topic.id.to_string() {
        return Ok(());
    }
    Err(BrokerError::TopicNotFound {
        topic: format!("{} with id {expected_id}", topic.name),
        similar_topics: Vec::new(),
    })
}
