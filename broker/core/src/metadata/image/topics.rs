//! Creating, updating and deleting topics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Image;
use super::brokers::invalid;
use super::placement::replica_brokers;
use crate::ids::{BrokerId, Revision, TopicId};
use crate::limits::{
    DELETED_TOPIC_HEADS_MAX, DELETED_TOPICS_MAX, KAFKA_LONG_VALUES_BYTES_MAX, NAME_BYTES_MAX,
    NEAREST_NAMES_COMPARED_MAX, NEAREST_NAMES_MAX, REPLICATION_FACTOR_MAX, TOPIC_PARTITIONS_MAX,
    TOPICS_MAX,
};
use crate::metadata::applied::Applied;
use crate::metadata::command::{CreateTopic, DeleteTopic, UpdateTopic};
use crate::metadata::entities::{DeletedTopic, Topic, TopicDefaults};
use crate::metadata::feature_level::{GROUPS_LEVEL, KAFKA_LEVEL, OUTCOMES_LEVEL, SAFETY_LEVEL};
use crate::metadata::rejected::Rejected;
use crate::metadata::tier::TierHead;
use crate::metadata::topic_config::Durability;
use crate::metadata::topic_config::TopicConfig;
use crate::names::TopicName;

impl Image {
    /// Suggests topic names, closest first: the same name in other namespaces, and similar names in
    /// the same namespace. Compares a bounded number of topics.
    pub fn nearest_topics(
        &self,
        name: &TopicName,
        is_visible: impl Fn(&TopicName) -> bool,
    ) -> Vec<String> {
        // Allow at most a third of the letters to differ, or every name would match.
        let distance_max = (name.name().len() / 3).clamp(1, 4);
        let after = self
            .topics
            .range(name.clone()..)
            .take(NEAREST_NAMES_COMPARED_MAX / 2);
        let before = self
            .topics
            .range(..name.clone())
            .rev()
            .take(NEAREST_NAMES_COMPARED_MAX / 2);
        let mut matches: Vec<(usize, &TopicName)> = after
            .chain(before)
            .filter_map(|(other, _)| {
                let length_difference = other.name().len().abs_diff(name.name().len());
                if length_difference > distance_max {
                    return None;
                }
                let namespace_distance = usize::from(other.namespace() != name.namespace());
                let distance = strsim::osa_distance(other.name(), name.name());
                (distance <= distance_max
                    && distance * namespace_distance == 0
                    && is_visible(other))
                .then_some((distance + namespace_distance, other))
            })
            .collect();
        matches.sort();
        matches
            .into_iter()
            .take(NEAREST_NAMES_MAX)
            .map(|(_, name)| name.to_string())
            .collect()
    }

    pub(super) fn set_topic_defaults(
        &mut self,
        defaults: &TopicDefaults,
    ) -> Result<Applied, Rejected> {
        check_partition_count(defaults.partition_count)?;
        defaults.config.validate(REPLICATION_FACTOR_MAX)?;
        if self.topic_defaults.as_ref() == Some(defaults) {
            return Ok(Applied::NoChange);
        }
        let before = self.default_durability();
        self.topic_defaults = Some(defaults.clone());
        if before != self.default_durability() {
            let topics = self.all_topics().map(|it| (it.id, it.durability(before)));
            for (id, durability) in topics.collect::<Vec<_>>() {
                self.record_durability_change(id, durability);
            }
        }
        Ok(Applied::TopicDefaultsSet)
    }

    /// Records a topic's change from `replicated` to `fsync`. Its replicas can lose committed
    /// records with their page cache until they have learned of the change.
    fn record_durability_change(&mut self, id: TopicId, before: Durability) {
        let (default, revision) = (self.default_durability(), self.next_revision());
        let is_fsync = |topic: &Topic| topic.durability(default) == Durability::Fsync;
        if self.feature_level >= OUTCOMES_LEVEL
            && before == Durability::Replicated
            && self.topic_by_id(id).is_some_and(is_fsync)
            && let Some(topic) = self.topic_mut(id)
        {
            Arc::make_mut(topic).fsync_revision = revision;
        }
    }

    pub(super) fn create_topic(&mut self, create: &CreateTopic) -> Result<Applied, Rejected> {
        self.check_new_topic(create)?;
        self.check_kafka_values(create.id, &create.config)?;
        check_partition_count(create.partition_count)?;
        self.check_partition_quota(
            &create.name,
            create.partition_count,
            &create.default_namespace,
        )?;
        let replication_factor = match create.assignments.first() {
            Some(first) => self
                .check_assignment(first, &[])
                .map(|()| first.len() as u32)?,
            None => self.replication_factor(create.replication_factor)?,
        };
        create.config.validate(replication_factor)?;
        let partitions = if create.assignments.is_empty() {
            self.place_partitions(0, create.partition_count, replication_factor)?
        } else {
            self.create_assigned_partitions(
                &create.assignments,
                create.partition_count,
                [replication_factor; 2],
            )?
        };
        self.adjust_replica_counts(replica_brokers(&partitions), usize::saturating_add);
        let topic = Topic {
            id: create.id,
            name: create.name.clone(),
            config: create.config.clone(),
            replication_factor,
            partitions: partitions.into(),
            default_min_in_sync_is_two: self.default_min_in_sync_is_two(replication_factor),
            fsync_revision: Revision::default(),
            is_read_only: false,
            link: None,
            replacement: None,
            create_time_ms: create.create_time_ms,
            revision: self.next_revision(),
        };
        self.topic_names.insert(create.id, create.name.clone());
        self.topics.insert(create.name.clone(), Arc::new(topic));
        Ok(Applied::TopicCreated { id: create.id })
    }

    fn check_new_topic(&self, create: &CreateTopic) -> Result<(), Rejected> {
        if let Some(topic) = self.topic(&create.name) {
            return Err(Rejected::TopicExists {
                name: topic.name.clone(),
                id: topic.id,
            });
        }
        self.check_new_id(create.id)?;
        if create.name.exceeds_legacy_length()
            && create.name.namespace() != create.default_namespace
        {
            let allowed = format!(
                "outside the default namespace, give at most {NAME_BYTES_MAX} bytes with the namespace"
            );
            return Err(invalid("name", create.name.as_str(), &allowed));
        }
        let other = create.name.colliding_name(&create.default_namespace);
        if let Some(other) = other.filter(|other| self.topics.contains_key(other)) {
            return Err(Rejected::TopicNameCollides {
                name: create.name.clone(),
                other,
            });
        }
        if self.topics.len() >= TOPICS_MAX {
            return Err(Rejected::LimitExceeded {
                what: "topics".into(),
                limit: TOPICS_MAX as u64,
                remedy: "delete some, or use more partitions instead of more topics".into(),
            });
        }
        Ok(())
    }

    /// Enforces the cluster-wide limit on the total size of long Kafka setting values. Only lists
    /// of throttled replicas can be that long, so most commands do not need to compute the total.
    fn check_kafka_values(&self, id: TopicId, config: &TopicConfig) -> Result<(), Rejected> {
        let topic_bytes = config.kafka.long_bytes();
        let others = self
            .topics()
            .filter(|topic| topic.id != id)
            .map(|topic| topic.config.kafka.long_bytes());
        if topic_bytes > 0 && topic_bytes + others.sum::<usize>() > KAFKA_LONG_VALUES_BYTES_MAX {
            return Err(Rejected::LimitExceeded {
                what: "bytes in lists of throttled replicas".into(),
                limit: KAFKA_LONG_VALUES_BYTES_MAX as u64,
                remedy: "delete these settings from some topics".into(),
            });
        }
        Ok(())
    }

    pub(super) fn check_new_id(&self, id: TopicId) -> Result<(), Rejected> {
        if self.topic_by_id(id).is_some() || self.deleted_topics.contains_key(&id) {
            return Err(Rejected::TopicIdUsed { id });
        }
        Ok(())
    }

    pub(super) fn update_topic(&mut self, update: &UpdateTopic) -> Result<Applied, Rejected> {
        let UpdateTopic {
            id,
            expected_revision: expected,
            partition_count: partitions,
            replication_factor: requested_factor,
            assignments,
            config,
        } = update;
        let name = self
            .topic_names
            .get(id)
            .ok_or(Rejected::TopicNotFound { id: *id })?
            .clone();
        let topic = self.topic(&name).expect("the id index matches the topics");
        if topic.revision != *expected {
            let (expected, actual) = (*expected, topic.revision);
            return Err(Rejected::RevisionMismatch { expected, actual });
        }
        let replication_factor = match requested_factor {
            Some(_) => self.replication_factor(*requested_factor)?,
            None => topic.replication_factor,
        };
        config.validate(replication_factor)?;
        self.check_kafka_values(*id, config)?;
        let current = topic.partitions.len() as u32;
        let requested = partitions.unwrap_or(current);
        check_partition_count(requested)?;
        if requested < current {
            return Err(Rejected::PartitionsShrink { current, requested });
        }
        // This command does not know the default namespace, so it cannot attribute a name like
        // `shop.orders` to a tenant. The broker that proposes the command checks the quota for such
        // names.
        self.check_partition_quota(&name, requested - current, "")?;
        let config_changed = topic.config != *config;
        let durability = topic.durability(self.default_durability());
        // The two values can differ: a restored topic has fewer replicas than its replication
        // factor.
        let factors = [topic.replication_factor, topic.final_replica_count() as u32];
        let factor_changed = requested_factor.is_some_and(|requested| {
            if self.feature_level >= KAFKA_LEVEL {
                !topic.has_replication_factor(requested)
            } else {
                factors != [requested; 2]
            }
        });
        if !config_changed && !factor_changed && requested == current {
            return Ok(Applied::NoChange);
        }
        let added = if !assignments.is_empty() {
            let factors = requested_factor.map_or(factors, |requested| [requested; 2]);
            self.create_assigned_partitions(assignments, requested - current, factors)?
        } else if requested == current && self.feature_level >= SAFETY_LEVEL {
            Vec::new()
        } else {
            self.place_partitions(current, requested, replication_factor)?
        };
        if factor_changed {
            let plan = self.plan_replicas(&topic.partitions, replication_factor)?;
            self.apply_replica_plan(*id, replication_factor, plan);
        }
        self.adjust_replica_counts(replica_brokers(&added), usize::saturating_add);
        let revision = self.next_revision();
        let topic = self
            .topics
            .get_mut(&name)
            .expect("the id index matches the topics");
        let topic = Arc::make_mut(topic);
        topic.partitions.extend(added);
        topic.config = config.clone();
        topic.revision = revision;
        topic.update_default_min_in_sync();
        topic.apply_min_in_sync();
        self.record_durability_change(*id, durability);
        Ok(Applied::TopicUpdated {
            id: *id,
            config_changed,
            added_partitions: current..requested,
        })
    }

    pub(super) fn delete_topic(&mut self, delete: &DeleteTopic) -> Result<Applied, Rejected> {
        let id = delete.id;
        let name = self
            .topic_names
            .get(&id)
            .ok_or(Rejected::TopicNotFound { id })?
            .clone();
        let heads = self.tier_heads(&name);
        self.check_deleted_topic_limits(heads.len())?;
        let topic = self
            .topics
            .remove(&name)
            .expect("the id index matches the topics");
        self.topic_names.remove(&id);
        self.remove_findings_of(id);
        self.adjust_replica_counts(replica_brokers(&topic.partitions), usize::saturating_sub);
        // Queued moves may have been waiting for this topic's replicas to catch up.
        self.advance_moves();
        if self.feature_level >= GROUPS_LEVEL {
            self.exceed_leader_epochs(&topic);
        }
        let replicas = topic
            .partitions
            .iter()
            .flat_map(|partition| &partition.replicas);
        let brokers: BTreeSet<BrokerId> = replicas.copied().collect();
        let partitions = topic.partitions.len() as u32;
        let deleted = DeletedTopic {
            name,
            partition_count: partitions,
            pending_brokers: brokers,
            tiered: delete.tiered || !heads.is_empty(),
            heads,
        };
        self.deleted_topics.insert(id, Arc::new(deleted));
        self.drop_if_confirmed(id);
        Ok(Applied::TopicDeleted {
            id,
            partition_count: partitions,
        })
    }

    fn check_deleted_topic_limits(&self, head_count: usize) -> Result<(), Rejected> {
        if self.deleted_topics.len() >= DELETED_TOPICS_MAX {
            return Err(Rejected::LimitExceeded {
                what: "topics whose deletion is still in progress".into(),
                limit: DELETED_TOPICS_MAX as u64,
                remedy: "bring back the brokers that hold replicas of them, and the tier".into(),
            });
        }
        // A topic without tier heads cannot exceed the limit, so the total is computed only if it
        // has some.
        let head_counts = || {
            self.deleted_topics
                .values()
                .map(|deleted| deleted.heads.len())
        };
        if head_count > 0 && head_counts().sum::<usize>() + head_count > DELETED_TOPIC_HEADS_MAX {
            return Err(Rejected::LimitExceeded {
                what: "partitions of deleted topics that are in the tier".into(),
                limit: DELETED_TOPIC_HEADS_MAX as u64,
                remedy: "restore access to the object store, so that their objects can be deleted"
                    .into(),
            });
        }
        Ok(())
    }

    /// Returns a topic's tier heads by partition index.
    fn tier_heads(&self, name: &TopicName) -> BTreeMap<u32, TierHead> {
        let partitions = self.topic(name).map(|topic| &topic.partitions);
        (0..)
            .zip(partitions.into_iter().flatten())
            .filter_map(|(index, partition)| Some((index, partition.tier?)))
            .collect()
    }

    pub(super) fn confirm_topic_deleted(&mut self, id: TopicId, broker: BrokerId) -> Applied {
        let Some(deleted) = self.deleted_topics.get_mut(&id).map(Arc::make_mut) else {
            return Applied::NoChange;
        };
        if !deleted.pending_brokers.remove(&broker) {
            return Applied::NoChange;
        }
        self.drop_if_confirmed(id)
    }

    /// Drops the deleted-topic marker once all brokers and the tier have confirmed.
    pub(super) fn drop_if_confirmed(&mut self, id: TopicId) -> Applied {
        let is_confirmed =
            |deleted: &Arc<DeletedTopic>| deleted.pending_brokers.is_empty() && !deleted.tiered;
        let last = self.deleted_topics.get(&id).is_some_and(is_confirmed);
        if last {
            self.deleted_topics.remove(&id);
        }
        Applied::TopicDeletionConfirmed {
            was_last_confirmation: last,
        }
    }
}

fn check_partition_count(partitions: u32) -> Result<(), Rejected> {
    if (1..=TOPIC_PARTITIONS_MAX).contains(&partitions) {
        return Ok(());
    }
    let allowed = format!("give 1 to {TOPIC_PARTITIONS_MAX}");
    Err(invalid("partitions", &partitions.to_string(), &allowed))
}
